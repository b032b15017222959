//! Splits text into words: each identifier, and its parts by case, digits and underscores, all in lower case.

use rustc_hash::{FxHashMap, FxHasher};
use std::{hash::Hasher, ops::Range};

/// Longer words are data, not names.
const MAX_WORD_BYTES: usize = 96;
/// Longer identifiers are indexed by their parts only, except in paths. Nearly all of them are rare, and they would be
/// half of the dictionary.
pub(crate) const MAX_WHOLE: usize = 20;
/// Longer numbers tell nothing, and tables of registers have many of them.
const MAX_NUMBER_BYTES: usize = 5;
/// The most times that a word is repeated in a digest.
const MAX_REPEATS: u32 = 8;
/// A larger table is not kept for the next text, whose words would be scattered beyond the processor's caches.
const MAX_KEPT_WORDS: usize = 3_000;

/// Makes digests: the words of a document, one per line, each repeated by the logarithm of its frequency.
///
/// BM25 flattens high frequencies anyway, and the index takes several times longer if it gets every occurrence of a
/// word. Digests are made on all cores, while the index is built on one.
///
/// Identifiers are counted first and then split once each, since most of a text repeats.
#[derive(Debug, Default)]
pub(crate) struct Digester {
    identifiers: Counts,
    words: Counts,
}

impl Digester {
    /// Makes the digest of `text`. Identifiers of more than `max_whole` bytes are in it by their parts only.
    pub(crate) fn digest(&mut self, text: &str, max_whole: usize) -> String {
        let bytes = text.as_bytes();
        self.identifiers.clear();
        self.words.clear();
        for identifier in Identifiers::new(bytes).filter(|it| may_have_words(&bytes[it.clone()])) {
            self.identifiers.add(hash(bytes, &identifier, 0), identifier, 1);
        }
        for (identifier, count) in &self.identifiers.counted {
            for word in IdentifierWords::of(bytes, identifier.clone(), max_whole) {
                self.words.add(hash(bytes, &word, EITHER_CASE), word, *count);
            }
        }
        let mut digest = String::with_capacity(self.words.counted.len() * 10);
        for (range, count) in &self.words.counted {
            let start = digest.len();
            push_lower(&text[range.clone()], &mut digest);
            digest.push('\n');
            let line = start..digest.len();
            for _ in 1..(1 + count.ilog2()).min(MAX_REPEATS) {
                digest.extend_from_within(line.clone());
            }
        }
        digest
    }
}

/// Counts words, in order of first appearance. If the hashes of two words collide, one of them is missing in the
/// ranking of this document.
#[derive(Debug, Default)]
struct Counts {
    places: FxHashMap<u64, u32>,
    counted: Vec<(Range<usize>, u32)>,
}

impl Counts {
    fn clear(&mut self) {
        self.places.clear();
        self.places.shrink_to(MAX_KEPT_WORDS);
        self.counted.clear();
    }

    fn add(&mut self, hash: u64, word: Range<usize>, count: u32) {
        let next = self.counted.len() as u32;
        let place = *self.places.entry(hash).or_insert(next);
        match self.counted.get_mut(place as usize) {
            Some((_, counted)) => *counted = counted.saturating_add(count),
            None => self.counted.push((word, count)),
        }
    }
}

/// Sets in every byte the bit in which upper and lower case differ. Other bytes that become equal by that, as `_` and
/// DEL, are not both in identifiers.
const EITHER_CASE: u64 = 0x2020_2020_2020_2020;

/// Hashes a word of a text, with the bits of `set` set in each eight bytes.
#[inline]
fn hash(text: &[u8], word: &Range<usize>, set: u64) -> u64 {
    let mut hasher = FxHasher::default();
    let (chunks, rest) = text[word.clone()].as_chunks();
    chunks.iter().for_each(|chunk| hasher.write_u64(u64::from_le_bytes(*chunk) | set));
    let last = match text[word.end - rest.len()..].first_chunk() {
        Some(beyond) => u64::from_le_bytes(*beyond) & ((1 << (8 * rest.len())) - 1),
        None => rest.iter().rev().fold(0, |last, byte| last << 8 | u64::from(*byte)),
    };
    hasher.write_u64(last | set);
    hasher.write_usize(word.len());
    hasher.finish()
}

/// An identifier of a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Identifier {
    /// As it is written in the query.
    pub(crate) typed: String,
    /// In lower case.
    pub(crate) whole: String,
    /// In lower case; empty if it has no parts.
    parts: Vec<String>,
}

impl Identifier {
    /// Its distinct parts, without the whole.
    pub(crate) fn strict_parts(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().map(String::as_str)
    }

    /// Its parts, or the whole if it has none.
    pub(crate) fn parts(&self) -> impl Iterator<Item = &str> {
        let whole = self.parts.is_empty().then_some(self.whole.as_str());
        self.strict_parts().chain(whole)
    }
}

/// The identifiers of a query's text, in order, without those that are too long or too short to be words.
pub(crate) fn identifiers_of(text: &str) -> Vec<Identifier> {
    let bytes = text.as_bytes();
    let lower = |range: Range<usize>| {
        let mut word = String::new();
        push_lower(&text[range], &mut word);
        word
    };
    let identifier = |range: Range<usize>| {
        let mut parts = Vec::new();
        for part in IdentifierWords::of(bytes, range.clone(), 0).map(lower) {
            if !parts.contains(&part) {
                parts.push(part);
            }
        }
        let is_known = is_word(&bytes[range.clone()]) || !parts.is_empty();
        is_known.then(|| Identifier {
            typed: text[range.clone()].to_owned(),
            whole: lower(range),
            parts,
        })
    };
    Identifiers::new(bytes).filter_map(identifier).collect()
}

/// The parts of a name's identifiers. An identifier without parts counts as its own part.
pub(crate) fn parts_of(name: &[u8]) -> impl Iterator<Item = &[u8]> {
    Identifiers::new(name).flat_map(move |identifier| {
        let mut parts = IdentifierWords::of(name, identifier.clone(), 0).peekable();
        let whole = parts.peek().is_none().then_some(identifier);
        parts.chain(whole).map(move |part| &name[part])
    })
}

fn push_lower(word: &str, out: &mut String) {
    if word.is_ascii() {
        let start = out.len();
        out.push_str(word);
        out[start..].make_ascii_lowercase();
    } else {
        out.extend(word.chars().flat_map(char::to_lowercase));
    }
}

/// Iterates over the ranges of identifiers: letters, digits, underscores, and characters outside of ASCII.
struct Identifiers<'a> {
    text: &'a [u8],
    /// So many bytes were looked at, in pieces of 64.
    seen: usize,
    /// A bit for each byte of the last piece at which an identifier begins or has ended, as far as it is not returned.
    edges: u64,
    /// The last piece ends within an identifier.
    is_within: bool,
}

impl<'a> Identifiers<'a> {
    fn new(text: &'a [u8]) -> Self {
        Self { text, seen: 0, edges: 0, is_within: false }
    }

    #[inline]
    fn next_edge(&mut self) -> Option<usize> {
        while self.edges == 0 {
            let bits = word_bits(self.text.get(self.seen..)?);
            self.edges = bits ^ (bits << 1 | u64::from(self.is_within));
            (self.seen, self.is_within) = (self.seen + 64, bits >> 63 == 1);
        }
        let at = self.seen - 64 + self.edges.trailing_zeros() as usize;
        self.edges &= self.edges - 1;
        Some(at)
    }
}

impl Iterator for Identifiers<'_> {
    type Item = Range<usize>;

    #[inline]
    fn next(&mut self) -> Option<Range<usize>> {
        Some(self.next_edge()?..self.next_edge()?)
    }
}

/// A bit for each of the first 64 bytes that belongs to an identifier. Written so that it becomes vector instructions.
fn word_bits(text: &[u8]) -> u64 {
    let filled = || {
        let mut piece = [0; 64];
        piece[..text.len()].copy_from_slice(text);
        piece
    };
    let mut piece: [u8; 64] = text.first_chunk().copied().unwrap_or_else(filled);
    for byte in &mut piece {
        let is_letter = (*byte | 0x20).wrapping_sub(b'a') < 26;
        *byte = u8::from(
            is_letter | (byte.wrapping_sub(b'0') < 10) | (*byte == b'_') | (*byte >= 0x80),
        );
    }
    let gathered =
        |eight: &[u8; 8]| u64::from_le_bytes(*eight).wrapping_mul(0x0102_0408_1020_4080) >> 56;
    piece.as_chunks().0.iter().rev().fold(0, |bits, eight| bits << 8 | gathered(eight))
}

/// Iterates over the ranges of an identifier's words: the whole, then its parts.
struct IdentifierWords<'a> {
    text: &'a [u8],
    /// `None` if it was returned already, or is not wanted.
    whole: Option<Range<usize>>,
    len: usize,
    /// The rest of the identifier, which is still to be split.
    rest: Range<usize>,
}

impl<'a> IdentifierWords<'a> {
    fn of(text: &'a [u8], identifier: Range<usize>, max_whole: usize) -> Self {
        let (bytes, len) = (&text[identifier.clone()], identifier.len());
        // parts of numbers and of base64 would only fill the dictionary
        let has_parts = len <= MAX_WORD_BYTES && !bytes[0].is_ascii_digit();
        let rest = if has_parts { identifier.clone() } else { 0..0 };
        let whole = (is_word(bytes) && len <= max_whole).then_some(identifier);
        Self { text, whole, len, rest }
    }
}

impl Iterator for IdentifierWords<'_> {
    type Item = Range<usize>;

    fn next(&mut self) -> Option<Range<usize>> {
        if let Some(whole) = self.whole.take() {
            return Some(whole);
        }
        while !self.rest.is_empty() {
            let len = part_len(&self.text[self.rest.clone()]);
            let part = self.rest.start..self.rest.start + len;
            self.rest.start = part.end;
            if len < self.len && is_word(&self.text[part.clone()]) {
                return Some(part);
            }
        }
        None
    }
}

/// Whether the length of an identifier allows it or a part of it to be a word.
fn may_have_words(bytes: &[u8]) -> bool {
    let most = if bytes[0].is_ascii_digit() { MAX_NUMBER_BYTES } else { MAX_WORD_BYTES };
    (2..=most).contains(&bytes.len())
}

fn is_word(bytes: &[u8]) -> bool {
    may_have_words(bytes) && bytes.iter().any(|byte| *byte != b'_')
}

/// The kinds of bytes. An identifier is split where the kind changes.
#[derive(PartialEq, Clone, Copy)]
enum Kind {
    Lower,
    Upper,
    Digit,
    Underscore,
}

fn kind(byte: u8) -> Kind {
    static KINDS: [Kind; 256] = {
        let (mut kinds, mut byte) = ([Kind::Lower; 256], 0);
        while byte < 128 {
            kinds[byte] = match byte as u8 {
                b'_' => Kind::Underscore,
                b'0'..=b'9' => Kind::Digit,
                b'A'..=b'Z' => Kind::Upper,
                _ => Kind::Lower,
            };
            byte += 1;
        }
        kinds
    };
    KINDS[usize::from(byte)]
}

/// The length of the first part. The parts of `XMLHttp2__` are `XML`, `Http`, `2` and `__`.
fn part_len(bytes: &[u8]) -> usize {
    let first = kind(bytes[0]);
    let run = bytes.iter().position(|byte| kind(*byte) != first).unwrap_or(bytes.len());
    let next = bytes.get(run).map(|byte| kind(*byte));
    if first != Kind::Upper || next != Some(Kind::Lower) {
        return run;
    }
    if run > 1 {
        return run - 1; // the last capital belongs to the next part
    }
    let lower = bytes[1..].iter().position(|byte| kind(*byte) != Kind::Lower);
    lower.map_or(bytes.len(), |len| len + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, expected: &[&str]) {
        let mut words: Vec<String> = Vec::new();
        for identifier in identifiers_of(text) {
            words.push(identifier.whole.clone());
            words.extend(identifier.strict_parts().map(str::to_owned));
        }
        assert_eq!(words, expected, "{text}");
    }

    #[test]
    fn identifiers_whole_and_in_parts() {
        check("kmalloc(size)", &["kmalloc", "size"]);
        check("XMLHttpRequest2", &["xmlhttprequest2", "xml", "http", "request"]);
        check("__init_once x", &["__init_once", "init", "once"]);
        check("getURL8bit", &["geturl8bit", "get", "url", "bit"]);
        check("GFP_KERNEL|0xdeadbeef 4096", &["gfp_kernel", "gfp", "kernel", "4096"]);
        check("naïve Straße", &["naïve", "straße"]);
        check("_ __ a", &[]);
    }

    #[test]
    fn a_digest_repeats_by_the_logarithm() {
        let digest = Digester::default().digest("foo Foo FOO foo bar fooBar a_longer_one", 6);
        assert_eq!(digest, "foo\nfoo\nfoo\nbar\nbar\nfoobar\nlonger\none\n");
    }

    proptest::proptest! {
        #[test]
        fn identifiers_are_found_across_pieces(text in "([_a-zA-Z0-9é]{0,70}[ -~\n]{0,3}){0,6}") {
            let found = Identifiers::new(text.as_bytes()).map(|it| &text[it]);
            let expected = text.split(|it: char| !it.is_alphanumeric() && it != '_');
            proptest::prop_assert!(found.eq(expected.filter(|it| !it.is_empty())));
        }
    }

    #[test]
    fn data_is_left_out() {
        check(&"QUJD".repeat(40), &[]);
        check("", &[]);
    }
}
