//! Finds the lines that match a regex using bit streams, with one bit per byte of text.
//!
//! Each character class is a bit stream. So are the markers, which are the positions that partial
//! matches have reached. One regex step advances all markers with a shift, and `*` advances them
//! with an addition. This processes 256 bytes in a few instructions regardless of the number of
//! matches, whereas a DFA needs several instructions per byte. Based on R. Cameron et al., Bitwise
//! Data Parallelism in Regular Expression Matching (2014).
//!
//! For example, the regex `a[0-9]*z` takes three steps. Each row shows the markers after a step. A
//! `1` is a marker, and sits under the next byte to match:
//!
//! ```text
//! text     a12z-a3-
//! start    11111111   a match can start anywhere
//! a        .1....1.   keep the markers on an `a`, and advance them by one byte
//! [0-9]*   .111..11   add every position that a marker can reach through digits
//! z        ....1...   keep the markers on a `z`, and advance them by one byte
//! ```
//!
//! The remaining marker is just after the only match, `a12z`.
//!
//! Bit streams only handle ASCII. Non-ASCII lines and very long lines fall back to the regex
//! engine.

mod program;
mod streams;

use crate::scan::stop_poller::StopPoller;
use memchr::{memchr, memrchr};
use program::Program;
use regex_syntax::hir::Hir;
use std::{cell::RefCell, ops::Range};
use streams::{MAX_BYTES, Streams};

/// If a chunk has more non-ASCII lines than this, the whole chunk goes to the regex engine.
const MAX_DOUBTS: u32 = 16;

thread_local! {
    static STREAMS: RefCell<Streams> = RefCell::default();
}

/// A single-line regex compiled to bit stream operations.
#[derive(Debug)]
pub(super) struct BitStreams {
    program: Program,
    simd: pulp::x86::V3,
}

impl BitStreams {
    /// Compiles a regex. Returns `None` if it cannot be a [`Program`], or if the CPU lacks AVX2.
    pub(super) fn of(hir: &Hir) -> Option<Self> {
        Some(Self { simd: pulp::x86::V3::try_new()?, program: Program::of(hir)? })
    }

    /// Scans whole lines and calls `then` with each finding in order, until it returns false or the
    /// search has to stop. `following` is the text that the caller will read next, if known.
    #[inline]
    pub(super) fn each(
        &self,
        lines: &[u8],
        following: &[u8],
        poller: &StopPoller<'_>,
        mut then: impl FnMut(Finding) -> bool,
    ) {
        STREAMS.with_borrow_mut(|streams| {
            let mut start = 0;
            while start < lines.len() {
                let piece = start..start + piece_len(&lines[start..]);
                start = piece.end;
                let following = if start < lines.len() { &lines[start..] } else { following };
                let goes_on = match piece.len() {
                    ..=MAX_BYTES => self.vectorized(
                        #[inline(always)]
                        || self.each_in(streams, (lines, piece.clone()), following, &mut then),
                    ),
                    _ => then(Finding::Doubt(piece.clone())),
                };
                if !goes_on || !poller.may_continue(piece.len() as u64) {
                    return;
                }
            }
        });
    }

    /// Runs `work` with AVX2 enabled. The `FnOnce` bound matters: other closures would be called
    /// through a shim compiled without AVX2, which turns every intrinsic into a function call.
    #[inline(always)]
    fn vectorized(&self, work: impl FnOnce() -> bool) -> bool {
        self.simd.vectorize(work)
    }

    #[inline(always)]
    fn each_in(
        &self,
        streams: &mut Streams,
        (lines, piece): (&[u8], Range<usize>),
        following: &[u8],
        then: &mut impl FnMut(Finding) -> bool,
    ) -> bool {
        let text = &lines[piece.clone()];
        let (matched, doubted) = streams.run(self.simd, &self.program, text, following);
        if doubted.iter().map(|word| word.count_ones()).sum::<u32>() > MAX_DOUBTS {
            return then(Finding::Doubt(piece));
        }
        let last_end = text.len() - usize::from(text.ends_with(b"\n"));
        for at in 0..matched.len().max(doubted.len()) {
            let doubted = doubted.get(at).copied().unwrap_or(0);
            let mut ends = matched.get(at).copied().unwrap_or(0) | doubted;
            while ends != 0 {
                let bit = ends.trailing_zeros();
                ends &= ends - 1;
                let end = 64 * at + bit as usize;
                if end > last_end {
                    return true;
                }
                let finding = match doubted >> bit & 1 {
                    0 => Finding::Line(piece.start + end),
                    _ => Finding::Doubt(line_ending_at(lines, piece.start + end)),
                };
                if !then(finding) {
                    return false;
                }
            }
        }
        true
    }
}

/// A result of a bit stream scan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Finding {
    /// The line that ends at this offset matches.
    Line(usize),
    /// These lines may match and must be checked by the regex engine.
    Doubt(Range<usize>),
}

/// Returns the range of the line that ends at `end`, including its line feed.
pub(super) fn line_ending_at(lines: &[u8], end: usize) -> Range<usize> {
    memrchr(b'\n', &lines[..end]).map_or(0, |at| at + 1)..lines.len().min(end + 1)
}

/// Returns the length of as many whole lines as fit in the streams, and at least one line.
fn piece_len(lines: &[u8]) -> usize {
    if lines.len() <= MAX_BYTES {
        return lines.len();
    }
    let end = memrchr(b'\n', &lines[..MAX_BYTES]).or_else(|| memchr(b'\n', lines));
    end.map_or(lines.len(), |at| at + 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*, sample::select};
    use regex::bytes::Regex;

    fn streams(regex: &str) -> Option<BitStreams> {
        BitStreams::of(
            &regex_syntax::ParserBuilder::new().utf8(false).build().parse(regex).unwrap(),
        )
    }

    fn findings(streams: &BitStreams, text: &[u8]) -> Vec<Finding> {
        let mut all = Vec::new();
        streams.each(text, &[], &StopPoller::new(&|| false), |it| {
            all.push(it);
            true
        });
        all
    }

    #[rustfmt::skip]
    const PARTS: &[&str] = &[
        "a", "b", "ab", "é", "(?i:k)", ".", r"[^b\n]", r"\w", r"\w+", r"[\s--\n]*", "a*", "b+?", "[ab]{3}", "[ab]{65}", "a{2,4}",
        "(?:ab|a|_)", "(?:|b)", "(?:a(?:b|_ ){1,2})?", "^", "$", r"\b", r"\B", r"\b{start}", r"\b{end}", r"\b{start-half}",
        r"\b{end-half}", r"(?-u:\b)", r"(?-u:[\x80-\xff])", "(?:^|x*)", "[0-~]",
    ];
    const PIECES: &[&[u8]] = &[
        b"a",
        b"b",
        b"ab",
        b"K",
        b"_",
        b" ",
        b"\n",
        b"\n",
        b"\r",
        b"~",
        &[b'a'; 61],
        &[b'x'; 700],
    ];
    const UNUSUAL: &[&[u8]] = &["é".as_bytes(), "\u{212a}".as_bytes(), b"\xff", &[b'b'; MAX_BYTES]];

    proptest! {
        #![proptest_config(ProptestConfig { cases: 2_000, failure_persistence: None, ..Default::default() })]

        #[test]
        #[ignore = "needs AVX2"]
        fn lines_are_those_of_the_automaton(
            parts in vec(select(PARTS), 1..5),
            text in vec(prop_oneof![40 => select(PIECES), 1 => select(UNUSUAL)], 0..300),
        ) {
            let (regex, text) = (format!("(?m){}", parts.concat()), text.concat());
            // Proptest fails if it has to reject too many cases.
            let streams = streams(&regex).ok_or(TestCaseError::reject("unsupported regex"))?;
            let automaton = Regex::new(&regex).unwrap();
            let ends = |within: Range<usize>| {
                let mut start = within.start;
                let ends = text[within].split_inclusive(|it| *it == b'\n').filter_map(|whole| {
                    let line = whole.strip_suffix(b"\n").unwrap_or(whole);
                    start += whole.len();
                    automaton.is_match(line).then_some(start - whole.len() + line.len())
                });
                ends.collect::<Vec<_>>()
            };
            let found = findings(&streams, &text).into_iter().flat_map(|it| match it {
                Finding::Line(end) => vec![end],
                Finding::Doubt(lines) => ends(lines),
            });
            prop_assert_eq!(found.collect::<Vec<_>>(), ends(0..text.len()), "{}", regex);
        }
    }

    #[test]
    #[ignore = "needs AVX2"]
    fn only_non_ascii_and_long_lines_are_in_doubt() {
        let of = |regex, text: &str| findings(&streams(regex).unwrap(), text.as_bytes());
        use Finding::{Doubt, Line};
        assert_eq!(of(r"\w+;", "a;\nb\né\nc;"), [Line(2), Doubt(5..8), Line(10)]);
        assert_eq!(of("[a-z]+;", "é\néa;\n"), [Line(7)]);
        assert_eq!(of(r"\w", &"é\n".repeat(17)), [Doubt(0..51)]);
        let long = format!("a\n{}\na", "b".repeat(MAX_BYTES));
        assert_eq!(of("a", &long), [Line(1), Doubt(2..MAX_BYTES + 3), Line(MAX_BYTES + 4)]);
        for regex in [r"a\nb", r"\s", "(ab)*", r"\Aa", "a{200}", "abcdefghijklmnopqrstuvwxyz"] {
            assert!(streams(regex).is_none(), "{regex}");
        }
    }
}
