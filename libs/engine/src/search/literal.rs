//! Finds an ASCII literal, as it is written or in either case.
//!
//! A regular expression that ignores case spends its time on places that only look like the start of a match. This
//! finder looks for the first byte of the literal and for its two rarest others, at their distances and at 64 places at a
//! time, and compares the rest only where all three are.
//!
//! Two letters have a partner outside of ASCII: `k` the Kelvin sign, `s` the long s. The same pass looks for their first
//! bytes, and tries each place before one at which a match with it could start.

use super::{
    probes::{LANES, Portable, Probe, Probes, Vectors},
    stop_poller::StopPoller,
};
use crate::prefetch::ReadAhead;

/// Longer literals are left to other methods: in a text that repeats nearly the whole of one, each place would
/// be compared to its end.
const MAX_BYTES: usize = 256;

/// Bytes of source code from common to rare. Others are rarer still.
const COMMON: &[u8] = b" etaoinsrlcdpufm_hgbyvwkx-*().,;/0123456789=>\"\t\n:q{}jz[]&|#'@%!+~?$^";
/// Letters outside of ASCII, each with the one that it equals when case is ignored.
const KELVIN_SIGN: (&[u8], u8) = ("\u{212a}".as_bytes(), b'k');
const LONG_S: (&[u8], u8) = ("\u{17f}".as_bytes(), b's');

/// Finds one literal.
#[derive(Debug, Clone)]
pub(crate) struct LiteralFinder {
    /// ASCII, not empty; in lower case if case is ignored.
    needle: Box<[u8]>,
    ignores_case: bool,
    /// The same, eight bytes at a time, and the bits that do not matter. They are set in both.
    words: Box<[(u64, u64)]>,
    probes: Probes,
    #[cfg(target_arch = "x86_64")]
    avx2: Option<pulp::x86::V3>,
}

/// A match, in bytes of the text.
#[derive(Debug, Clone, Copy)]
pub(super) struct Match {
    pub(super) start: usize,
    pub(super) end: usize,
    /// The next line feed, or the end of the text.
    pub(super) line_end: usize,
}

impl LiteralFinder {
    /// `None` if the literal is empty, very long or not ASCII.
    pub(crate) fn in_either_case(literal: &[u8]) -> Option<Self> {
        Self::new(literal.to_ascii_lowercase().into(), true)
    }

    /// Likewise.
    pub(super) fn as_written(literal: &[u8]) -> Option<Self> {
        Self::new(literal.into(), false)
    }

    pub(super) fn ignores_case(&self) -> bool {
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
        // of equals the later one, which depends less on the first byte
        offsets.sort_by_cached_key(|offset| std::cmp::Reverse((rarity(needle[*offset]), *offset)));
        let probe = |offset: Option<&usize>| {
            let offset = offset.copied().unwrap_or(0);
            Probe { offset, byte: needle[offset], fold: fold(needle[offset]) }
        };
        let partners = [KELVIN_SIGN, LONG_S]
            .map(|it| (ignores_case && needle.contains(&it.1)).then_some(it.0[0]));
        let probes = Probes {
            bytes: [None, offsets.first(), offsets.get(1)].map(probe),
            // where there is none, a byte that UTF-8 does not have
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

    /// Finds the start and the end of the first match in `text`. Returns `None` if time is up, which the owner of
    /// `poller` can tell.
    pub(crate) fn find(&self, text: &[u8], poller: &StopPoller<'_>) -> Option<(usize, usize)> {
        let mut first = None;
        self.each::<false>(text, &[], poller, |found| {
            first = Some((found.start, found.end));
            None
        });
        first
    }

    /// Calls `then` with the first match, which returns where the search goes on, and so forth. Ends early if time is up.
    /// Without `LINES`, the ends of lines are not looked for. `following` is what the caller reads next, if it knows.
    #[inline]
    pub(super) fn each<const LINES: bool>(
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
        // No match starts before `floor`. `hits` are of the places from `first` on, and `next` is behind them.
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
                    // a short text, and the end of any: a match that starts before may have a partner there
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
                line_end = end + vectors.line_end(&text[end..]); // once per line, since it may be long
            }
            floor = then(Match { start, end, line_end })?;
            hits &= u64::MAX.checked_shl((floor - first).min(LANES) as u32).unwrap_or(0);
        }
    }

    /// Whether `text` begins with the literal in ASCII.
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

    /// Looks for a match from `floor` on whose first partner is `at`. The outer `None` says that time is up.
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

/// The partner that `text` begins with, and its letter.
fn partner_at(text: &[u8]) -> Option<(&'static [u8], u8)> {
    [KELVIN_SIGN, LONG_S].into_iter().find(|(partner, _)| text.starts_with(partner))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::stop_poller::WORK_PER_CHECK;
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

    /// All matches with the ends of their lines, or the first of each line.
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
        // every line matches, by a letter that the search for ASCII never finds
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
