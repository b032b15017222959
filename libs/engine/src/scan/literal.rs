//! Finds an ASCII literal, with or without case sensitivity.
//!
//! A case-insensitive regex spends most of its time on false starts. This finder instead tests 64
//! positions at a time for three bytes of the literal: the first byte and the two rarest others,
//! each at its own offset. It compares the whole literal only where all three match.
//!
//! Two ASCII letters have a non-ASCII case variant, called a partner here: the Kelvin sign for `k`
//! and the long s for `s`. The same pass looks for the first byte of each partner, and then tries
//! every earlier position at which a match containing it could start.

use super::{
    probes::{LANES, Portable, Probe, Probes, Vectors},
    stop_poller::StopPoller,
};
use crate::util::prefetch::ReadAhead;

/// Maximum literal length. Longer literals use other methods, because a text full of near matches
/// would need an almost complete comparison at every position.
const MAX_BYTES: usize = 256;

/// Bytes ordered from common to rare in source code. Unlisted bytes are rarer still.
const COMMON: &[u8] = b" etaoinsrlcdpufm_hgbyvwkx-*().,;/0123456789=>\"\t\n:q{}jz[]&|#'@%!+~?$^";
/// Non-ASCII letters, each paired with the ASCII letter that it case-folds to.
const KELVIN_SIGN: (&[u8], u8) = ("\u{212a}".as_bytes(), b'k');
const LONG_S: (&[u8], u8) = ("\u{17f}".as_bytes(), b's');

/// A searcher for one literal.
#[derive(Debug, Clone)]
pub(crate) struct LiteralFinder {
    /// The literal: non-empty ASCII, in lower case if case is ignored.
    needle: Box<[u8]>,
    ignores_case: bool,
    /// `needle` in 8-byte words, each with a mask of bits to ignore. Those bits are set in the word
    /// too.
    words: Box<[(u64, u64)]>,
    probes: Probes,
    #[cfg(target_arch = "x86_64")]
    avx2: Option<pulp::x86::V3>,
}

/// A match, as byte offsets in the text.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Match {
    pub(crate) start: usize,
    pub(crate) end: usize,
    /// Offset of the next line feed, or the length of the text.
    pub(crate) line_end: usize,
}

impl LiteralFinder {
    /// Creates a case-insensitive finder. Returns `None` for an empty, very long or non-ASCII
    /// literal.
    pub(crate) fn in_either_case(literal: &[u8]) -> Option<Self> {
        Self::new(literal.to_ascii_lowercase().into(), true)
    }

    /// Creates a case-sensitive finder. Returns `None` for an empty, very long or non-ASCII
    /// literal.
    pub(crate) fn as_written(literal: &[u8]) -> Option<Self> {
        Self::new(literal.into(), false)
    }

    pub(crate) fn needle(&self) -> &[u8] {
        &self.needle
    }

    pub(crate) fn ignores_case(&self) -> bool {
        self.ignores_case
    }

    fn new(needle: Box<[u8]>, ignores_case: bool) -> Option<Self> {
        let fold = |byte: u8| if ignores_case && byte.is_ascii_lowercase() { 0x20 } else { 0 };
        if needle.is_empty() || needle.len() > MAX_BYTES || !needle.is_ascii() {
            return None;
        }
        let rarity = |byte: u8| {
            COMMON.iter().position(|c| c.eq_ignore_ascii_case(&byte)).unwrap_or(COMMON.len())
        };
        let mut offsets: Vec<usize> = (1..needle.len()).collect();
        // On a tie, prefer the later byte, which is less correlated with the first.
        offsets.sort_by_cached_key(|offset| std::cmp::Reverse((rarity(needle[*offset]), *offset)));
        let probe = |offset: Option<&usize>| {
            let offset = offset.copied().unwrap_or(0);
            Probe { offset, byte: needle[offset], fold: fold(needle[offset]) }
        };
        let partners = [KELVIN_SIGN, LONG_S]
            .map(|it| (ignores_case && needle.contains(&it.1)).then_some(it.0[0]));
        let probes = Probes {
            bytes: [None, offsets.first(), offsets.get(1)].map(probe),
            // If there is no partner, use a byte that never occurs in UTF-8.
            partners: partners.map(|it| it.unwrap_or(0xff)),
        };
        let word = |bytes: &[u8]| {
            let (mut word, mut ignored) = ([0xff; 8], [0xff; 8]);
            for (i, byte) in bytes.iter().enumerate() {
                (word[i], ignored[i]) = (*byte, fold(*byte));
            }
            (u64::from_le_bytes(word), u64::from_le_bytes(ignored))
        };
        Some(Self {
            words: needle.chunks(8).map(word).collect(),
            needle,
            ignores_case,
            probes,
            #[cfg(target_arch = "x86_64")]
            avx2: pulp::x86::V3::try_new(),
        })
    }

    /// Returns the start and end of the first match in `text`. Also returns `None` if `poller`
    /// stops the search.
    pub(crate) fn find(&self, text: &[u8], poller: &StopPoller<'_>) -> Option<(usize, usize)> {
        let mut first = None;
        self.each::<false>(text, &[], poller, |found| {
            first = Some((found.start, found.end));
            None
        });
        first
    }

    /// Calls `then` for each match. `then` returns the offset to resume from, or `None` to stop.
    /// The search also ends if `poller` stops it. Line ends are only computed if `LINES` is true.
    /// `following` is the text that the caller will read next, if known.
    #[inline]
    pub(crate) fn each<const LINES: bool>(
        &self,
        text: &[u8],
        following: &[u8],
        poller: &StopPoller<'_>,
        then: impl FnMut(Match) -> Option<usize>,
    ) {
        #[cfg(target_arch = "x86_64")]
        if let Some(avx2) = self.avx2 {
            return avx2.vectorize(
                #[inline(always)]
                || _ = self.each_by::<LINES>(avx2, text, following, poller, then),
            );
        }
        self.each_by::<LINES>(Portable, text, following, poller, then);
    }

    #[inline(always)]
    fn each_by<const LINES: bool>(
        &self,
        vectors: impl Vectors,
        text: &[u8],
        following: &[u8],
        poller: &StopPoller<'_>,
        mut then: impl FnMut(Match) -> Option<usize>,
    ) -> Option<()> {
        let (probes, len, ahead) =
            (self.probes, self.needle.len(), ReadAhead::new(text, following));
        let num_places = (text.len() + 1).saturating_sub(len);
        // No match may start before `floor`. Bit `i` of `hits` marks a candidate at `first + i`,
        // and `next` is the first position that has not been probed yet.
        let (mut floor, mut first, mut hits, mut next, mut line_end) = (0, 0, 0u64, 0, 0);
        loop {
            while hits == 0 {
                next = next.max(floor);
                if num_places >= LANES && next < num_places {
                    (first, hits) = probes
                        .next(vectors, text, next, num_places, ahead)
                        .unwrap_or((num_places, 0));
                    next = (first + LANES).min(num_places);
                } else {
                    // Scan short texts and tails bytewise: an earlier match may have a partner
                    // here.
                    let byte = *text.get(next)?;
                    let is_first = next < num_places && probes.bytes[0].is(byte);
                    (first, hits) = (next, u64::from(is_first || probes.partners.contains(&byte)));
                    next += 1;
                }
            }
            let at = first + hits.trailing_zeros() as usize;
            hits &= hits - 1;
            poller.may_continue(len as u64).then_some(())?;
            let found = match text[at].is_ascii() {
                true => self.is_at(&text[at..]).then_some((at, at + len)),
                false => self.around_partner(text, floor, at, poller)?,
            };
            let Some((start, end)) = found else { continue };
            if LINES && line_end < end {
                line_end = end + vectors.line_end(&text[end..]); // once per line, as lines may be long
            }
            floor = then(Match { start, end, line_end })?;
            hits &= u64::MAX.checked_shl((floor - first).min(LANES) as u32).unwrap_or(0);
        }
    }

    /// Checks whether `text` starts with the literal, ignoring non-ASCII case variants.
    #[inline(always)]
    fn is_at(&self, text: &[u8]) -> bool {
        let Some(there) = text.as_chunks().0.get(..self.words.len()) else {
            return text.get(..self.needle.len()).is_some_and(|it| {
                if self.ignores_case {
                    it.eq_ignore_ascii_case(&self.needle)
                } else {
                    *it == *self.needle
                }
            });
        };
        let mut pairs = there.iter().zip(&self.words);
        pairs.all(|(eight, (word, ignored))| u64::from_le_bytes(*eight) | ignored == *word)
    }

    /// Finds a match that starts at or after `floor` and has its first partner at `at`. The outer
    /// `None` means that the search has to stop.
    #[cold]
    fn around_partner(
        &self,
        text: &[u8],
        floor: usize,
        at: usize,
        poller: &StopPoller<'_>,
    ) -> Option<Option<(usize, usize)>> {
        if partner_at(&text[at..]).is_none() {
            return Some(None);
        }
        let before = text[floor..at].iter().rev().take(self.needle.len() - 1);
        for start in at - before.take_while(|byte| byte.is_ascii()).count()..=at {
            poller.may_continue(self.needle.len() as u64).then_some(())?;
            if let Some(end) = self.end_of_match(text, start) {
                return Some(Some((start, end)));
            }
        }
        Some(None)
    }

    fn end_of_match(&self, text: &[u8], start: usize) -> Option<usize> {
        self.needle.iter().try_fold(start, |at, wanted| {
            let plain = (1, text.get(at)?.to_ascii_lowercase());
            let (len, letter) = partner_at(&text[at..]).map_or(plain, |it| (it.0.len(), it.1));
            (letter == *wanted).then_some(at + len)
        })
    }
}

/// Returns the partner that `text` starts with, and its ASCII letter.
fn partner_at(text: &[u8]) -> Option<(&'static [u8], u8)> {
    [KELVIN_SIGN, LONG_S].into_iter().find(|(partner, _)| text.starts_with(partner))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scan::stop_poller::WORK_PER_CHECK;
    use proptest::{
        collection::vec,
        prelude::*,
        sample::{Index, select},
    };
    use regex::bytes::Regex;

    const PIECES: &[&str] = &[
        "a", "A", "b", "Z", "_", " ", "0", "k", "K", "s", "S", "\n", "\u{212a}", "\u{17f}",
        "\u{e9}",
    ];

    fn find(needle: &str, text: &[u8]) -> Option<(usize, usize)> {
        let (finder, poller) =
            (LiteralFinder::in_either_case(needle.as_bytes()).unwrap(), StopPoller::new(&|| false));
        finder.find(text, &poller)
    }

    /// Returns each match with its line end. With `by_line`, returns only the first per line.
    fn all(needle: &str, text: &[u8], by_line: bool) -> Vec<(usize, usize, usize)> {
        let (finder, poller) =
            (LiteralFinder::in_either_case(needle.as_bytes()).unwrap(), StopPoller::new(&|| false));
        let (mut all, mut portably) = (Vec::new(), Vec::new());
        let add = |all: &mut Vec<_>, it: Match| {
            all.push((it.start, it.end, it.line_end));
            Some(if by_line { it.line_end + 1 } else { it.end })
        };
        finder.each::<true>(text, &[], &poller, |it| add(&mut all, it));
        finder.each_by::<true>(Portable, text, text, &poller, |it| add(&mut portably, it));
        assert_eq!(all, portably, "on another processor");
        all
    }

    proptest! {
        #[test]
        fn finds_what_a_regular_expression_finds(
            needle in "[aBz_ 0Kks]{1,5}",
            before in 0..2_000usize,
            pieces in vec(select(PIECES), 1..200),
            after in 0..100usize,
            damaged in vec(any::<Index>(), 0..3),
        ) {
            let mut text = (".".repeat(before) + &pieces.concat() + &".".repeat(after)).into_bytes();
            damaged.iter().for_each(|at| *at.get_mut(&mut text) = 0x84);
            let regex = Regex::new(&format!("(?i){}", regex::escape(&needle))).unwrap();
            let expected = regex.find(&text).map(|found| (found.start(), found.end()));
            prop_assert_eq!(find(&needle, &text), expected);
            let exactly = LiteralFinder::as_written(needle.as_bytes()).unwrap();
            let start = exactly.find(&text, &StopPoller::new(&|| false)).map(|it| it.0);
            prop_assert_eq!(start, memchr::memmem::find(&text, needle.as_bytes()));
            let line_end = |at: usize| at + text[at..].iter().take_while(|it| **it != b'\n').count();
            let matches = regex.find_iter(&text).map(|it| (it.start(), it.end(), line_end(it.end())));
            let mut expected: Vec<_> = matches.collect();
            prop_assert_eq!(&all(&needle, &text, false), &expected);
            expected.dedup_by_key(|it| it.2);
            prop_assert_eq!(all(&needle, &text, true), expected);
        }
    }

    #[test]
    fn letters_have_partners_outside_of_ascii() {
        let find = |needle: &str, text: &str| find(needle, text.as_bytes());
        assert_eq!(find("Kernel", "the \u{212a}ernel"), Some((4, 12)));
        assert_eq!(find("Kernel", "KERNEL, not \u{212a}ernel"), Some((0, 6)));
        assert_eq!(find("mode", "\u{212a} mode"), Some((4, 8)));
        assert_eq!(find("ask", "a\u{17f}\u{212a} ask"), Some((0, 6)));
        assert_eq!(find("a_long_name@", "A_LONG_NAME` A_Long_nAme@ and so on"), Some((13, 25)));
        assert_eq!(find("s", "\u{17e}s"), Some((2, 3)), "its neighbour is none");
        assert_eq!(find("\0", "short"), None, "what fills up a chunk is no text");
        assert!(
            LiteralFinder::in_either_case(&[b'k'; 257]).is_none()
                && LiteralFinder::in_either_case(&[b'k'; 256]).is_some()
        );
        assert!(
            LiteralFinder::in_either_case("é".as_bytes()).is_none()
                && LiteralFinder::in_either_case(b"").is_none()
        );
    }

    #[test]
    fn work_grows_with_what_is_looked_at_and_no_faster() {
        // Every line matches through a non-ASCII letter, which the ASCII probes never find.
        let text = "\u{212a}\n".repeat(64 << 10).into_bytes();
        let looks = std::cell::Cell::new(0);
        let stop = || {
            looks.set(looks.get() + 1);
            false
        };
        let (folded, poller) =
            (LiteralFinder::in_either_case(b"k").unwrap(), StopPoller::new(&stop));
        let (mut at, mut num) = (0, 0);
        while let Some((_, end)) = folded.find(&text[at..], &poller) {
            (at, num) = (at + end, num + 1);
        }
        assert_eq!((num, at), (64 << 10, text.len() - 1));
        let units = looks.get() * WORK_PER_CHECK;
        assert!(units < 64 * text.len() as u64, "{units}");

        let never = StopPoller::new(&|| true);
        never.may_continue(WORK_PER_CHECK);
        assert_eq!(folded.find(&text, &never), None, "time is up");
    }
}
