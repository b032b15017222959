//! A prefilter that rejects texts that lack something a regex requires: a non-ASCII byte, or a long
//! run of one character class, as in `[0-9a-f]{40}`. Trigrams cannot express either, and this check
//! is ten times faster than the DFA.

use regex_syntax::hir::{Class, Hir, HirKind};

/// Minimum run length to check for. Nearly every text contains shorter runs.
const MIN_RUN: u32 = 8;
/// Maximum number of ASCII characters in the class. Nearly every text has runs of larger classes.
const MAX_ASCII: usize = 64;

/// The bytes that every match must contain.
#[derive(Debug)]
pub(super) struct RequiredBytes {
    /// True if a byte above 127 is required.
    non_ascii: bool,
    run: Option<Run>,
}

/// A run of `len` consecutive bytes from a set.
#[derive(Debug)]
struct Run {
    set: [bool; 256],
    len: usize,
}

impl RequiredBytes {
    /// Analyses a regex. Returns `None` if no requirement is found.
    pub(super) fn of(hir: &Hir) -> Option<Self> {
        let (non_ascii, run) = (needs_non_ascii(hir), longest_run(hir));
        (non_ascii || run.is_some()).then_some(Self { non_ascii, run })
    }

    /// Returns whether a non-ASCII byte is required.
    pub(super) fn is_outside_ascii(&self) -> bool {
        self.non_ascii
    }

    /// Checks whether `text` contains the required bytes.
    pub(super) fn is_in(&self, text: &[u8]) -> bool {
        !(self.non_ascii && text.is_ascii()) && self.run.as_ref().is_none_or(|run| run.is_in(text))
    }
}

impl Run {
    fn of(class: &Class, len: u32) -> Option<Self> {
        let mut set = [false; 256];
        let ranges: Vec<(u32, u32)> = match class {
            Class::Unicode(class) => {
                class.ranges().iter().map(|r| (r.start().into(), r.end().into())).collect()
            }
            Class::Bytes(class) => {
                class.ranges().iter().map(|r| (r.start().into(), r.end().into())).collect()
            }
        };
        for (start, end) in ranges {
            (start..=end.min(127)).for_each(|byte| set[byte as usize] = true);
            if end > 127 {
                set[128..].fill(true); // any byte of a multi-byte character
            }
        }
        let num_ascii = set[..128].iter().filter(|is_in| **is_in).count();
        (len >= MIN_RUN && num_ascii <= MAX_ASCII).then_some(Self { set, len: len as usize })
    }

    /// Checks whether `text` contains the run. Probes every `len`-th byte, since a run must cover
    /// one.
    fn is_in(&self, text: &[u8]) -> bool {
        let is_of_it = |at: usize| self.set[usize::from(text[at])];
        let (mut floor, mut probe) = (0, self.len - 1);
        while probe < text.len() {
            if !is_of_it(probe) {
                (floor, probe) = (probe + 1, probe + self.len);
                continue;
            }
            let before = (floor..probe).rev().take_while(|at| is_of_it(*at)).count();
            let wanted = self.len - before;
            let behind = (probe..text.len()).take(wanted).take_while(|at| is_of_it(*at)).count();
            if behind == wanted {
                return true;
            }
            let end = probe + behind; // the first byte after the run, or the end of the text
            (floor, probe) = (end + 1, end + self.len);
        }
        false
    }
}

fn needs_non_ascii(hir: &Hir) -> bool {
    match hir.kind() {
        HirKind::Empty | HirKind::Look(_) => false,
        HirKind::Literal(literal) => !literal.0.is_ascii(),
        HirKind::Class(Class::Unicode(class)) => {
            class.ranges().first().is_some_and(|range| !range.start().is_ascii())
        }
        HirKind::Class(Class::Bytes(class)) => {
            class.ranges().first().is_some_and(|range| !range.start().is_ascii())
        }
        HirKind::Repetition(repetition) => repetition.min > 0 && needs_non_ascii(&repetition.sub),
        HirKind::Capture(capture) => needs_non_ascii(&capture.sub),
        HirKind::Concat(members) => members.iter().any(needs_non_ascii),
        HirKind::Alternation(members) => members.iter().all(needs_non_ascii),
    }
}

fn longest_run(hir: &Hir) -> Option<Run> {
    match hir.kind() {
        HirKind::Capture(capture) => longest_run(&capture.sub),
        HirKind::Concat(members) => {
            members.iter().filter_map(longest_run).max_by_key(|run| run.len)
        }
        HirKind::Repetition(repetition) if repetition.min > 0 => match as_class(&repetition.sub) {
            Some(class) => Run::of(class, repetition.min),
            None => longest_run(&repetition.sub),
        },
        _ => None,
    }
}

fn as_class(hir: &Hir) -> Option<&Class> {
    match hir.kind() {
        HirKind::Class(class) => Some(class),
        HirKind::Capture(capture) => as_class(&capture.sub),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};
    use regex::bytes::Regex;

    fn required(regex: &str) -> Option<RequiredBytes> {
        let parser = regex_syntax::ParserBuilder::new().utf8(false).build().parse(regex);
        RequiredBytes::of(&parser.unwrap())
    }

    fn check(regex: &str, holds: &[&str], lacks: &[&str]) {
        let required = required(regex).unwrap();
        holds.iter().for_each(|text| assert!(required.is_in(text.as_bytes()), "{regex} {text:?}"));
        lacks.iter().for_each(|text| assert!(!required.is_in(text.as_bytes()), "{regex} {text:?}"));
    }

    #[test]
    fn runs_and_bytes_outside_of_ascii_are_required() {
        check(r"[^\x00-\x7F]", &["é", "a\u{80}"], &["", "all of ascii\n"]);
        check("(a|[é-ü]+)[à-é]", &["é"], &["a"]);
        check("x[A-Z]{8,}", &["ABCDEFGH", "aABCDEFGH", "-ABCDEFGHI"], &["ABCDEFG-ABCDEFG", "A"]);
        check("(?:([0-9a-f]){8})+z", &["01234567", "zzz01234567"], &["0123456", "0123456z89abcde"]);
        check(r"\d{9}", &["٠١٢٣٤٥٦٧٨"], &["12345678 12345678"]);
    }

    #[test]
    fn what_nearly_every_text_has_is_not_required() {
        for regex in
            ["a", "[A-Z]{7}", ".{80}", "(?:é|a)", "é*", "[A-Z]{0,20}", "(?:[A-Z]{9})?", "^"]
        {
            assert!(required(regex).is_none(), "{regex}");
        }
    }

    const PARTS: &[&str] = &[
        "[ab]{8}",
        "[ab]{9,}",
        "(?:[ab]{10})+",
        "([ab]){8,12}",
        "[é-ü]",
        r"\d{8}",
        "c",
        "c*",
        "(?:c|é)",
        "(?i)k",
        "(?-u:[\\x80-\\xff])",
        "é?",
        ".",
        "[^a]{8}",
    ];
    const PIECES: &[&str] =
        &["a", "b", "ab", "abababa", "bbbbbbbb", "c", "é", "0123456", "٣", "k", "\u{212a}", " "];

    proptest! {
        #![proptest_config(ProptestConfig { cases: 4_000, failure_persistence: None, ..Default::default() })]

        #[test]
        fn no_match_is_passed_over(
            parts in vec(prop::sample::select(PARTS), 1..4),
            text in vec(prop::sample::select(PIECES), 0..16),
        ) {
            let (regex, text) = (parts.concat(), text.concat());
            if let Some(required) = required(&regex) && Regex::new(&regex).unwrap().is_match(text.as_bytes()) {
                prop_assert!(required.is_in(text.as_bytes()), "{} {:?}", regex, text);
            }
        }

        #[test]
        fn runs_are_found_as_by_a_plain_reading(text in vec(prop::sample::select(&b"ab "[..]), 0..80)) {
            let run = Run { set: std::array::from_fn(|byte| byte != usize::from(b' ')), len: 8 };
            let plain = text.split(|byte| *byte == b' ').any(|run| run.len() >= 8);
            prop_assert_eq!(run.is_in(&text), plain);
        }
    }
}
