//! Samples words from a text by frequency, by taking the first word after a random position.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// Accepted word lengths in bytes. Shorter words are noise, and longer ones are data.
const LENGTHS: std::ops::RangeInclusive<usize> = 4..=30;

/// A sampler of positions in a set of files. Every byte is equally likely.
#[derive(Debug)]
pub struct Places {
    /// End offset of each file in the concatenation of all files.
    ends: Vec<u64>,
    rng: ChaCha8Rng,
}

impl Places {
    /// Creates a sampler for files with the given sizes in bytes.
    pub fn new(sizes: &[u64], seed: u64) -> Self {
        let ends = sizes.iter().scan(0, |end, size| {
            *end += size;
            Some(*end)
        });
        Self { ends: ends.collect(), rng: ChaCha8Rng::seed_from_u64(seed ^ 0x0076_0a0d) }
    }

    /// Returns a random file index and an offset in that file, or `None` if there is no text.
    pub fn draw(&mut self) -> Option<(usize, u64)> {
        let total = *self.ends.last().filter(|total| **total > 0)?;
        let at = self.rng.random_range(0..total);
        let file = self.ends.partition_point(|end| *end <= at);
        let start = file.checked_sub(1).map_or(0, |before| self.ends[before]);
        Some((file, at - start))
    }
}

/// Returns the first complete word in `text`. The text may start in the middle of a word, so
/// everything before the first separator is skipped.
pub fn first_word(text: &[u8]) -> Option<&str> {
    let is_word = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let mut words = text.split(|byte| !is_word(byte));
    words.next(); // the tail of a word, or empty
    let mut whole: Vec<&[u8]> = words.collect();
    whole.pop(); // may be truncated
    let word = whole
        .into_iter()
        .find(|word| LENGTHS.contains(&word.len()) && !word.iter().all(u8::is_ascii_digit))?;
    std::str::from_utf8(word).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_words_of_a_useful_length() {
        assert_eq!(first_word(b"alloc(size, flags);"), Some("size"));
        assert_eq!(first_word(b"x if (a) return_it;"), Some("return_it"));
        assert_eq!(first_word(b"x 12345 abc9 y"), Some("abc9"));
        for none in [&b""[..], b"word", b" word", b"a b c d", b"\xff\xfe\xfd"] {
            assert_eq!(first_word(none), None, "{none:?}");
        }
    }

    #[test]
    fn files_are_met_by_their_size() {
        let mut places = Places::new(&[10, 0, 30], 5);
        let drawn: Vec<_> = (0..4000).map(|_| places.draw().unwrap()).collect();
        assert!(drawn.iter().all(|&(file, at)| at < [10, 0, 30][file]));
        let first = drawn.iter().filter(|(file, _)| *file == 0).count();
        assert!((850..1150).contains(&first), "{first} of 4000 where a quarter belongs");
        assert!(Places::new(&[0, 0], 1).draw().is_none() && Places::new(&[], 1).draw().is_none());
    }
}
