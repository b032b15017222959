//! Splits text into lower-case words: each identifier, plus its parts as delimited by case changes,
//! digits and underscores.

use rustc_hash::{FxHashMap, FxHasher};
use std::{hash::Hasher, ops::Range};

/// Anything longer is treated as data rather than a name.
const MAX_WORD_BYTES: usize = 96;
/// Longer identifiers are indexed only by their parts, except in paths. Nearly all of them are
/// rare, and they would make up half of the dictionary.
pub(crate) const MAX_WHOLE: usize = 20;
/// Longer numbers are useless for ranking, and register tables are full of them.
const MAX_NUMBER_BYTES: usize = 5;
/// Maximum number of times a word is repeated in a digest.
const MAX_REPEATS: u32 = 8;
/// Tables shrink to this size between texts. A larger one would not fit in the CPU caches.
const MAX_KEPT_WORDS: usize = 3_000;

/// Builds digests. A digest lists a document's words, one per line, each repeated according to the
/// logarithm of its frequency.
///
/// BM25 saturates at high frequencies anyway, and indexing every occurrence takes several times
/// longer. Digests are built on all cores, whereas the index is built on one.
///
/// Most identifiers repeat, so they are counted first and then split only once each.
#[derive(Debug, Default)]
pub(crate) struct Digester {
    identifiers: Counts,
    words: Counts,
}

impl Digester {
    /// Builds the digest of `text`. Identifiers over `max_whole` bytes contribute only their parts.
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

/// Counts words in order of first appearance. If two words have the same hash, one of them is
/// ignored when ranking this document.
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

/// A mask with the ASCII case bit set in every byte. It also conflates other byte pairs, such as
/// `_` and DEL, but these do not both occur in identifiers.
const EITHER_CASE: u64 = 0x2020_2020_2020_2020;

/// Hashes a word in `text`, OR-ing `set` into each eight-byte chunk.
#[inline]
fn hash(text: &[u8], word: &Range<usize>, set: u64) -> u64 {
    let mut hasher = FxHasher::default();
    let (chunks, rest) = text[word.clone()].as_chunks();
    chunks.iter().for_each(|chunk| hasher.write_u64(u64::from_le_bytes(*chunk) | set));
    let last = match text[word.end - rest.len()..].first_chunk() {
        // Load eight bytes at once, and mask off those beyond the end of the word.
        Some(beyond) => u64::from_le_bytes(*beyond) & ((1 << (8 * rest.len())) - 1),
        None => rest.iter().rev().fold(0, |last, byte| last << 8 | u64::from(*byte)),
    };
    hasher.write_u64(last | set);
    hasher.write_usize(word.len());
    hasher.finish()
}

/// An identifier in a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Identifier {
    /// The identifier as written in the query.
    pub(crate) typed: String,
    /// The whole identifier in lower case.
    pub(crate) whole: String,
    /// The lower-case parts; empty if the identifier cannot be split.
    parts: Vec<String>,
}

impl Identifier {
    /// Returns the distinct parts, excluding the whole identifier.
    pub(crate) fn strict_parts(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().map(String::as_str)
    }

    /// Returns the parts, or the whole identifier if it has none.
    pub(crate) fn parts(&self) -> impl Iterator<Item = &str> {
        let whole = self.parts.is_empty().then_some(self.whole.as_str());
        self.strict_parts().chain(whole)
    }
}

/// Returns the identifiers in a query, in order, except those too long or short to be indexed.
pub(crate) fn query_identifiers(text: &str) -> Vec<Identifier> {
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

/// Returns the parts of the identifiers in `name`. One that cannot be split is returned whole.
pub(crate) fn identifier_parts(name: &[u8]) -> impl Iterator<Item = &[u8]> {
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

/// Iterates over identifier ranges: runs of letters, digits, underscores and non-ASCII characters.
struct Identifiers<'a> {
    text: &'a [u8],
    /// The number of bytes scanned so far, in 64-byte chunks.
    seen: usize,
    /// One bit for each identifier boundary in the current chunk that has not been returned yet.
    edges: u64,
    /// Whether the current chunk ends inside an identifier.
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
            // A boundary is a bit that differs from the one before it. `is_within` carries the
            // last bit of the previous chunk.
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

/// Returns a mask of the identifier bytes among the first 64. Written so that it auto-vectorises.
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
    // Each byte is now 0 or 1. Multiplying moves byte `i` to bit `56 + i`, without any carries.
    let gathered =
        |eight: &[u8; 8]| u64::from_le_bytes(*eight).wrapping_mul(0x0102_0408_1020_4080) >> 56;
    piece.as_chunks().0.iter().rev().fold(0, |bits, eight| bits << 8 | gathered(eight))
}

/// Iterates over the ranges of an identifier's words: the whole, then its parts.
struct IdentifierWords<'a> {
    text: &'a [u8],
    /// The whole identifier; `None` if it is not wanted or has already been returned.
    whole: Option<Range<usize>>,
    len: usize,
    /// The part of the identifier that has not been split yet.
    rest: Range<usize>,
}

impl<'a> IdentifierWords<'a> {
    fn of(text: &'a [u8], identifier: Range<usize>, max_whole: usize) -> Self {
        let (bytes, len) = (&text[identifier.clone()], identifier.len());
        // Parts of numbers and base64 strings would only bloat the dictionary.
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

/// Checks whether an identifier's length allows it, or any of its parts, to be a word.
fn may_have_words(bytes: &[u8]) -> bool {
    let most = if bytes[0].is_ascii_digit() { MAX_NUMBER_BYTES } else { MAX_WORD_BYTES };
    (2..=most).contains(&bytes.len())
}

fn is_word(bytes: &[u8]) -> bool {
    may_have_words(bytes) && bytes.iter().any(|byte| *byte != b'_')
}

/// Byte classes. An identifier is split where the class changes.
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

/// Returns the length of the first part. `XMLHttp2__` splits into `XML`, `Http`, `2` and `__`.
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
        for identifier in query_identifiers(text) {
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
