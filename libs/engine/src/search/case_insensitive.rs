//! Finds an ASCII literal in either case.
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
use std::ops::ControlFlow;

/// Longer literals are left to a regular expression: in a text that repeats nearly the whole of one, each place would
/// be compared to its end.
const MAX_BYTES: usize = 256;

/// Bytes of source code from common to rare. Others are rarer still.
const COMMON: &[u8] = b" etaoinsrlcdpufm_hgbyvwkx-*().,;/0123456789=>\"\t\n:q{}jz[]&|#'@%!+~?$^";
/// Letters outside of ASCII, each with the one that it equals when case is ignored.
const KELVIN_SIGN: (&[u8], u8) = ("\u{212a}".as_bytes(), b'k');
const LONG_S: (&[u8], u8) = ("\u{17f}".as_bytes(), b's');

/// Finds one literal.
#[derive(Debug, Clone)]
pub(crate) struct CaseInsensitiveFinder {
    /// ASCII in lower case, not empty.
    needle: Box<[u8]>,
    probes: Probes,
    #[cfg(target_arch = "x86_64")]
    avx2: Option<pulp::x86::V3>,
}

/// The end of a search: a match, or none since time is up.
type Ended = ControlFlow<Option<(usize, usize)>>;

impl CaseInsensitiveFinder {
    /// `None` if the literal is empty, very long or not ASCII.
    pub(crate) fn new(literal: &[u8]) -> Option<Self> {
        let needle = literal.to_ascii_lowercase().into_boxed_slice();
        if needle.is_empty() || needle.len() > MAX_BYTES || !needle.is_ascii() {
            return None;
        }
        let rarity = |byte: u8| COMMON.iter().position(|c| *c == byte).unwrap_or(COMMON.len());
        let mut offsets: Vec<usize> = (1..needle.len()).collect();
        // of equals the later one, which depends less on the first byte
        offsets.sort_by_key(|offset| std::cmp::Reverse((rarity(needle[*offset]), *offset)));
        let probe = |offset: Option<&usize>| Probe::of(&needle, offset.copied().unwrap_or(0));
        let partners = [KELVIN_SIGN, LONG_S].map(|it| needle.contains(&it.1).then_some(it.0[0]));
        let probes = Probes {
            bytes: [None, offsets.first(), offsets.get(1)].map(probe),
            // where there is none, a byte that UTF-8 does not have
            partners: partners.map(|it| it.unwrap_or(0xff)),
        };
        Some(Self {
            needle,
            probes,
            #[cfg(target_arch = "x86_64")]
            avx2: pulp::x86::V3::try_new(),
        })
    }

    /// Finds the start and the end of the first match in `text`. Returns `None` if time is up, which the owner of
    /// `poller` can tell.
    pub(crate) fn find(&self, text: &[u8], poller: &StopPoller<'_>) -> Option<(usize, usize)> {
        #[cfg(target_arch = "x86_64")]
        if let Some(avx2) = self.avx2 {
            return avx2.vectorize(
                #[inline(always)]
                || self.find_by(avx2, text, poller),
            );
        }
        self.find_by(Portable, text, poller)
    }

    #[inline(always)]
    fn find_by(
        &self,
        vectors: impl Vectors,
        text: &[u8],
        poller: &StopPoller<'_>,
    ) -> Option<(usize, usize)> {
        self.search(vectors, text, poller).break_value().flatten()
    }

    #[inline(always)]
    fn search(&self, vectors: impl Vectors, text: &[u8], poller: &StopPoller<'_>) -> Ended {
        let (probes, num_places) =
            (self.probes, (text.len() + 1).saturating_sub(self.needle.len()));
        let mut start = 0;
        if let Some(last) = num_places.checked_sub(LANES) {
            while start < num_places {
                // the last places are checked together with some before them
                let from = start.min(last);
                let Some(hits) = vectors.hits(&probes, text, from) else { break };
                let mut hits = hits >> (start - from);
                while hits != 0 {
                    self.look_at(text, start + hits.trailing_zeros() as usize, poller)?;
                    hits &= hits - 1;
                }
                start = from + LANES;
            }
        }
        // a short text, and the end of any: a match that starts before may have a partner there
        for (at, byte) in text.iter().enumerate().skip(start) {
            if (at < num_places && probes.bytes[0].is(*byte)) || probes.partners.contains(byte) {
                self.look_at(text, at, poller)?;
            }
        }
        ControlFlow::Continue(())
    }

    /// Looks for a match that starts here, or whose first partner does.
    #[inline(always)]
    fn look_at(&self, text: &[u8], at: usize, poller: &StopPoller<'_>) -> Ended {
        let len = self.needle.len();
        if !poller.may_continue(len as u64) {
            return ControlFlow::Break(None);
        }
        if !text[at].is_ascii() {
            return self.around_partner(text, at, poller);
        }
        let is_same = |there: &[u8]| {
            there.iter().zip(&self.needle).all(|(a, b)| a.to_ascii_lowercase() == *b)
        };
        match text.get(at..at + len).is_some_and(is_same) {
            true => ControlFlow::Break(Some((at, at + len))),
            false => ControlFlow::Continue(()),
        }
    }

    #[cold]
    fn around_partner(&self, text: &[u8], at: usize, poller: &StopPoller<'_>) -> Ended {
        if partner_at(&text[at..]).is_none() {
            return ControlFlow::Continue(());
        }
        let before = text[..at].iter().rev().take(self.needle.len() - 1);
        for start in at - before.take_while(|byte| byte.is_ascii()).count()..=at {
            if !poller.may_continue(self.needle.len() as u64) {
                return ControlFlow::Break(None);
            }
            if let Some(end) = self.end_of_match(text, start) {
                return ControlFlow::Break(Some((start, end)));
            }
        }
        ControlFlow::Continue(())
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
            (CaseInsensitiveFinder::new(needle.as_bytes()).unwrap(), StopPoller::new(&|| false));
        let found = finder.find(text, &poller);
        assert_eq!(found, finder.find_by(Portable, text, &poller), "on another processor");
        found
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
        }
    }

    #[test]
    fn letters_have_partners_outside_of_ascii() {
        let find = |needle: &str, text: &str| find(needle, text.as_bytes());
        assert_eq!(find("Kernel", "the \u{212a}ernel"), Some((4, 12)));
        assert_eq!(find("Kernel", "KERNEL, not \u{212a}ernel"), Some((0, 6)));
        assert_eq!(find("mode", "\u{212a} mode"), Some((4, 8)));
        assert_eq!(find("ask", "a\u{17f}\u{212a} ask"), Some((0, 6)));
        assert_eq!(find("s", "\u{17e}s"), Some((2, 3)), "its neighbour is none");
        assert_eq!(find("\0", "short"), None, "what fills up a chunk is no text");
        assert!(
            CaseInsensitiveFinder::new(&[b'k'; 257]).is_none()
                && CaseInsensitiveFinder::new(&[b'k'; 256]).is_some()
        );
        assert!(
            CaseInsensitiveFinder::new("é".as_bytes()).is_none()
                && CaseInsensitiveFinder::new(b"").is_none()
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
        let (folded, poller) = (CaseInsensitiveFinder::new(b"k").unwrap(), StopPoller::new(&stop));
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
