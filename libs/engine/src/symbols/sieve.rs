//! Tells which names of a run contain some words, in any case.
//!
//! The shift-and automaton (R. Baeza-Yates and G. Gonnet, 1992), with all words side by side in one number. Its states
//! after each byte are kept, so that of the next name only what differs from the one before is read.

use super::{MAX_NAME_BYTES, StoredName, Symbols};
use crate::{Result, prefetch::prefetch};

/// Bytes of the places of a run that are loaded early: all, unless its names are defined often.
const PLACES_AHEAD: usize = 256;

/// The words, and the states along the last name.
pub(crate) struct Sieve {
    /// For each byte the places of the words at which it stands.
    places: [u64; 256],
    firsts: u64,
    lasts: u64,
    /// After so many bytes: the places up to which a word has just been read, and all that have been so far.
    states: [(u64, u64); MAX_NAME_BYTES + 1],
    name: [u8; MAX_NAME_BYTES],
    /// The words that the automaton has no room for. They are looked for in the names that it lets pass.
    others: Vec<String>,
}

impl Sieve {
    pub(crate) fn new(words: &[&str]) -> Box<Self> {
        let (places, states) = ([0; 256], [(0, 0); MAX_NAME_BYTES + 1]);
        let (name, others, mut at) = ([0; MAX_NAME_BYTES], Vec::new(), 0);
        let mut this = Box::new(Self { places, firsts: 0, lasts: 0, states, name, others });
        for word in words.iter().filter(|word| !word.is_empty()) {
            if at + word.len() > u64::BITS as usize {
                this.others.push((*word).to_owned());
                continue;
            }
            this.firsts |= 1 << at;
            for byte in word.bytes() {
                let bit = 1 << at;
                this.places[usize::from(byte.to_ascii_lowercase())] |= bit;
                this.places[usize::from(byte.to_ascii_uppercase())] |= bit;
                at += 1;
            }
            this.lasts |= 1 << (at - 1);
        }
        this
    }

    /// Calls `found` with each name of `runs` that has all words, and with its run, until that returns false. Returns
    /// whether it never did.
    pub(crate) fn all(
        &mut self,
        symbols: &Symbols,
        runs: &[u32],
        mut found: impl FnMut(u32, StoredName<'_>) -> Result<bool>,
    ) -> Result<bool> {
        for (i, run) in runs.iter().enumerate() {
            if let Some(next) = runs.get(i + 1).map(|next| symbols.entries(*next)) {
                prefetch(next.text);
                prefetch(&next.places[..next.places.len().min(PLACES_AHEAD)]);
            }
            let (mut entries, mut len) = (symbols.entries(*run), 0);
            while let Some(entry) = entries.next_entry(len)? {
                len = entry.shared + entry.rest.len();
                if self.passes(entry.shared, entry.rest) {
                    let (number, name) = (entries.next - 1, &self.name[..len]);
                    let (places, num_docs) = (entry.places, entries.num_docs);
                    if !found(*run, StoredName { number, name, places, num_docs })? {
                        return Ok(false);
                    }
                }
            }
        }
        Ok(true)
    }

    /// Whether a name has all words. It begins with `shared` bytes of the one before, and goes on with `rest`.
    #[inline(always)]
    fn passes(&mut self, shared: usize, rest: &[u8]) -> bool {
        let (mut now, mut ever) = self.states[shared];
        let kept = self.states[shared + 1..].iter_mut().zip(&mut self.name[shared..]);
        for (byte, (state, of_name)) in rest.iter().zip(kept) {
            now = (now << 1 | self.firsts) & self.places[usize::from(*byte)];
            ever |= now;
            (*state, *of_name) = ((now, ever), *byte);
        }
        let has = |word: &String| {
            let mut places = self.name[..shared + rest.len()].windows(word.len());
            places.any(|there| there.eq_ignore_ascii_case(word.as_bytes()))
        };
        ever & self.lasts == self.lasts && self.others.iter().all(has)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};

    proptest! {
        #[test]
        fn names_pass_that_contain_all_words(
            words in vec("[abé]{1,3}", 1..4), mut names in vec("[aAbBé_]{1,12}", 1..32),
        ) {
            names.sort();
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            let (mut sieve, mut before) = (Sieve::new(&words), "");
            for name in &names {
                let shared = name.bytes().zip(before.bytes()).take_while(|(a, b)| a == b).count();
                let expected = words.iter().all(|word| name.to_ascii_lowercase().contains(word));
                prop_assert_eq!(sieve.passes(shared, &name.as_bytes()[shared..]), expected);
                prop_assert_eq!(&sieve.name[..name.len()], name.as_bytes());
                before = name;
            }
        }
    }

    #[test]
    fn the_longest_words_are_found_in_the_longest_name() {
        let (long, name) = ("a".repeat(63), "A".repeat(MAX_NAME_BYTES - 1) + "b");
        assert!(Sieve::new(&[&long, "b"]).passes(0, name.as_bytes()));
        assert!(!Sieve::new(&[&long, "c"]).passes(0, name.as_bytes()));
        let beyond = |word: &str| Sieve::new(&[&long, word]).passes(0, name.as_bytes());
        assert!(beyond("ab") && beyond(&name.to_lowercase()) && !beyond("ba"));
    }
}
