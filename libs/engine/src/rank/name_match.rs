//! Compares the name of a symbol, file, directory or repository with the words of a query.
//!
//! The comparison ignores case, separators and word boundaries: `websocket reader` covers
//! `WebSocketReader`, and `file writer` covers `filewriter`. A plural `s` in the name is allowed.

use super::{Terms, terms::Identifiers};
use crate::words::identifier_parts;

/// Limits on the number of query words, and on the parts and bytes of a name, that are compared.
const MAX_WORDS: usize = 32;
const MAX_PARTS: usize = 32;
const MAX_BYTES: usize = 128;

/// The words of a query.
#[derive(Debug, Default)]
pub(crate) struct Words<'a> {
    /// Lowercase words, in query order.
    words: Vec<&'a [u8]>,
    /// The words of each identifier, as a bit mask over `words`.
    of_identifiers: Vec<u32>,
    /// The [`alphabet`] of each word.
    alphabets: Vec<u32>,
}

/// The overlap between a name and a query.
#[derive(Debug, Default, Clone, Copy, PartialEq)]
pub(super) struct NameMatch {
    /// Fraction of the name's parts that the query matches completely.
    pub(super) parts: f32,
    /// Fraction of the name's letters that the query matches, including prefixes of parts.
    pub(super) letters: f32,
    /// The identifiers whose words all appear in completely matched parts.
    pub(super) identifiers: Identifiers,
    /// True if the matched words appear in the same order as in the query.
    pub(super) is_in_order: bool,
}

/// Returns a case-insensitive bit mask of the letters in `text`; other bytes share the same bits.
/// Used as a prefilter, since most names lack at least one letter of every query word.
fn alphabet(text: &[u8]) -> u32 {
    text.iter().fold(0, |bits, byte| bits | 1 << (byte % 32))
}

impl<'a> Words<'a> {
    pub(super) fn of(terms: &'a Terms) -> Self {
        let words: Vec<_> = terms.parts().into_iter().take(MAX_WORDS).map(str::as_bytes).collect();
        let bit = |part: &str| Some(1u32 << words.iter().position(|it| *it == part.as_bytes())?);
        let bits = terms.identifiers.iter().map(|term| {
            term.identifier.parts().try_fold(0, |bits, part| Some(bits | bit(part)?)).unwrap_or(0)
        });
        let alphabets = words.iter().map(|word| alphabet(word)).collect();
        Self { of_identifiers: bits.collect(), words, alphabets }
    }

    /// Checks whether some identifier consists only of words in `wanted`.
    pub(super) fn has_identifier_within(&self, wanted: &[&str]) -> bool {
        let is_wanted = |word: &[u8]| wanted.iter().any(|it| it.as_bytes() == word);
        let bits =
            (0..).zip(&self.words).filter(|it| is_wanted(it.1)).fold(0, |all, it| all | 1 << it.0);
        self.identifiers(|words| words & !bits == 0) != 0
    }

    fn identifiers(&self, holds: impl Fn(u32) -> bool) -> Identifiers {
        let each = (0..).zip(&self.of_identifiers).filter(|it| *it.1 != 0 && holds(*it.1));
        each.fold(0, |all, it| all | 1 << it.0)
    }

    /// Matches query words against `name` greedily from left to right, trying at the start of each
    /// part and after each matched word. Prefers the longest word that ends on a part boundary, and
    /// otherwise takes the longest word.
    pub(super) fn cover(&self, name: &[u8]) -> NameMatch {
        let of_name = alphabet(name);
        if self.alphabets.iter().all(|of_word| of_word & !of_name != 0) {
            return NameMatch { is_in_order: true, ..NameMatch::default() };
        }
        let (mut letters, mut ends) = ([0; MAX_BYTES], [0; MAX_PARTS]);
        let (mut len, mut num_parts) = (0, 0);
        for part in identifier_parts(name) {
            let Some(place) =
                letters.get_mut(len..len + part.len()).filter(|_| num_parts < MAX_PARTS)
            else {
                return NameMatch::default();
            };
            place.copy_from_slice(part);
            len += part.len();
            ends[num_parts] = len;
            num_parts += 1;
        }
        letters[..len].make_ascii_lowercase();
        let (letters, ends) = (&letters[..len], &ends[..num_parts]);
        let (mut found, mut is_in_order, mut last) = (0u32, true, 0);
        let (mut part, mut at, mut num_whole, mut num_letters) = (0, 0, 0, 0);
        // Matched words stay pending in `open` until a word ends on a part boundary. `first` is the
        // part in which the pending words began.
        let (mut open, mut first) = (0u32, 0);
        while at < len {
            let fitting =
                self.words.iter().enumerate().filter(|it| letters[at..].starts_with(it.1));
            let Some((i, word)) =
                fitting.max_by_key(|it| (ends.contains(&(at + it.1.len())), it.1.len()))
            else {
                (at, part, open) = (ends[part], part + 1, 0);
                first = part;
                continue;
            };
            let start = at;
            at += word.len();
            part += ends[part..].iter().take_while(|end| **end < at).count();
            if letters[at..ends[part]] == *b"s" {
                at += 1;
            }
            (num_letters, open) = (num_letters + at - start, open | 1 << i);
            (is_in_order, last) = (is_in_order && i >= last, i);
            if at == ends[part] {
                part += 1;
                (found, num_whole) = (found | open, num_whole + part - first);
                (open, first) = (0, part);
            }
        }
        NameMatch {
            parts: num_whole as f32 / num_parts.max(1) as f32,
            letters: num_letters as f32 / len.max(1) as f32,
            identifiers: self.identifiers(|words| words & !found == 0),
            is_in_order,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_counts_by_how_much_of_it_is_asked_for() {
        for (query, name, parts, letters, identifiers, is_in_order) in [
            ("spin lock", "spin_lock", 1.0, 1.0, 0b11, true),
            ("spin lock", "lockSpin", 1.0, 1.0, 0b11, false),
            ("spin_lock", "spin_lock_irqs_save", 0.5, 0.5, 0b1, true),
            ("spin_lock irq", "spin", 1.0, 1.0, 0, true),
            ("spin lock", "spin_locked", 0.5, 0.8, 0b01, true),
            ("textresponse", "TextResponse", 1.0, 1.0, 0b1, true),
            ("textre", "TextResponse", 0.0, 0.5, 0, true),
            ("test websocket reader", "WebSocketReaderTest", 1.0, 1.0, 0b111, false),
            ("health check", "healthchecks", 1.0, 1.0, 0b11, true),
            ("ReadError reader", "ReadError", 1.0, 1.0, 0b1, true),
            ("log", "catalog", 0.0, 0.0, 0, true),
            ("größe", "max_größe_ab", 1.0 / 3.0, 7.0 / 12.0, 0b1, true),
            ("aa", "", 0.0, 0.0, 0, true),
        ] {
            let terms = Terms::of(query);
            let expected = NameMatch { parts, letters, identifiers, is_in_order };
            assert_eq!(Words::of(&terms).cover(name.as_bytes()), expected, "{query}: {name}");
        }
        let terms = Terms::of("aa");
        assert_eq!(Words::of(&terms).cover(&b"aa_".repeat(999)), NameMatch::default());
    }
}
