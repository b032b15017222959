//! Second-phase ranking signals: file name and proximity, each from 0 to 1. They are added only to
//! verified documents, and reorder the best candidates from the first phase.

use super::{query_terms::QueryTerms, terms::Identifiers};
use crate::{RankingParameters, Signal};

/// Maximum number of matches per pattern, and of patterns, used to compute proximity.
const MAX_SPANS: usize = 256;
const MAX_PATTERNS: usize = 16;
/// Gap in bytes at which proximity drops to 0.5: about three lines.
const HALF_NEAR: f32 = 128.0;
/// Stems of files that are scored by their directory's name.
const FOLDERS_OWN: [&[u8]; 3] = [b"__init__", b"index", b"mod"];

/// The matches of one pattern in a text, as `[start, end)` ranges in ascending order.
pub(crate) type Spans<'a> = &'a [(u32, u32)];

/// A matching document.
pub(crate) struct Matched<'a> {
    pub(crate) path: &'a [u8],
    pub(crate) text: &'a [u8],
    /// The matches of each pattern that occurs in the text.
    pub(crate) patterns: &'a [Spans<'a>],
    /// Each pattern's matches on the first line where all patterns match, if that line is beyond
    /// the lines covered by `patterns`.
    pub(crate) late: &'a [Spans<'a>],
    /// The number of patterns that must all match, in the text or in the path.
    pub(crate) num_required: usize,
}

/// Returns the file name and proximity signals. `own` holds the query identifiers that name the
/// document's repository.
pub(super) fn signals(
    parameters: &RankingParameters,
    asked: &QueryTerms<'_>,
    matched: &Matched<'_>,
    own: Identifiers,
) -> [Signal; 2] {
    let signal = |name, weight: f32, strength: &dyn Fn() -> f32| Signal {
        name,
        value: if weight == 0.0 { 0.0 } else { weight * strength() },
    };
    [
        signal("file_name", parameters.file_name, &|| file_name(matched.path, asked, own)),
        signal("nearness", parameters.nearness, &|| nearness_beside(matched, asked, own)),
    ]
}

/// Returns the fraction of the file name, up to its first dot, that the query matches. The result
/// is reduced if the name covers only part of the query.
pub(super) fn file_name(path: &[u8], asked: &QueryTerms<'_>, own: Identifiers) -> f32 {
    fn stem(name: &[u8]) -> &[u8] {
        name.split(|byte| *byte == b'.').find(|part| !part.is_empty()).unwrap_or(name)
    }
    let mut names = path.rsplit(|byte| *byte == b'/').map(stem);
    let name = names.next().unwrap_or(path);
    let cover = asked.words.cover(name);
    let is_folders = cover.letters == 0.0 && FOLDERS_OWN.contains(&name);
    let cover = names.next().filter(|_| is_folders).map_or(cover, |it| asked.words.cover(it));
    cover.letters * (1.0 + asked.share(cover.identifiers, own)) / 2.0
}

/// Returns the proximity of the patterns, ignoring any that name the repository. Returns 1 if only
/// one pattern is left because the others match the repository name or the path.
fn nearness_beside(matched: &Matched<'_>, asked: &QueryTerms<'_>, own: Identifiers) -> f32 {
    if matched.patterns.len() < 2 {
        return f32::from(matched.num_required > 1);
    }
    let is_own = |spans: Spans<'_>| {
        let first = spans.first().and_then(|it| matched.text.get(it.0 as usize..it.1 as usize));
        let cover = asked.words.cover(first.unwrap_or_default());
        cover.identifiers != 0 && cover.identifiers & !own == 0
    };
    let of = |patterns: &[Spans<'_>]| {
        let others: Vec<_> =
            patterns.iter().copied().filter(|it| own == 0 || !is_own(it)).collect();
        if others.len() < 2 && matched.num_required > 1 { 1.0 } else { nearness(&others) }
    };
    of(matched.patterns).max(if matched.late.is_empty() { 0.0 } else { of(matched.late) })
}

/// Returns proximity from 0 to 1, where 1 means adjacent matches. A single pattern scores 0.
fn nearness(patterns: &[Spans<'_>]) -> f32 {
    let patterns = &patterns[..patterns.len().min(MAX_PATTERNS)];
    if patterns.len() < 2 || patterns.iter().any(|spans| spans.is_empty()) {
        return 0.0;
    }
    let gap = smallest_gap(patterns);
    HALF_NEAR / (HALF_NEAR + gap as f32)
}

/// Returns the smallest number of unmatched bytes in a window that has a match of every pattern.
fn smallest_gap(patterns: &[Spans<'_>]) -> u32 {
    let mut rest: Vec<Spans<'_>> =
        patterns.iter().map(|spans| &spans[..spans.len().min(MAX_SPANS)]).collect();
    let mut smallest = u32::MAX;
    loop {
        let firsts = rest.iter().map(|spans| spans[0]);
        let end = firsts.clone().map(|(_, end)| end).max().unwrap_or(0);
        let lens = firsts.clone().map(|(start, end)| end - start);
        let inside = lens.fold(0, u32::saturating_add);
        let Some((earliest, (start, _))) = firsts.enumerate().min_by_key(|(_, (start, _))| *start)
        else {
            return smallest;
        };
        smallest = smallest.min((end - start).saturating_sub(inside));
        // Only dropping the earliest match can shrink the window.
        rest[earliest] = &rest[earliest][1..];
        if rest[earliest].is_empty() {
            return smallest;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_counts_by_the_words_asked_for() {
        for (path, query, expected) in [
            ("net/tcp_timer.c", "tcp timer", 1.0),
            ("net/someTime.test.c", "time", 0.5),
            ("net/timer.c", "tcp timer", 0.75),
            ("tcp/timer/x.c", "tcp timer", 0.0),
            ("tcp/timer/mod.rs", "timer", 1.0),
            (".gitignore", "gitignore", 1.0),
            ("", "aa", 0.0),
        ] {
            let terms = crate::rank::Terms::of(query);
            let asked = QueryTerms::new(&terms, &vec![1.0; terms.identifiers.len()]);
            assert_eq!(file_name(path.as_bytes(), &asked, 0), expected, "{path}");
        }
    }

    #[test]
    fn many_long_matches_are_no_overflow() {
        let whole: Spans<'_> = &[(0, 64 << 20)];
        assert_eq!(nearness(&[whole; 100]), 1.0);
    }

    #[test]
    fn nearness_is_that_of_the_nearest_matches() {
        assert_eq!(nearness(&[&[(0, 4)]]), 0.0);
        assert_eq!(nearness(&[&[(0, 4)], &[(4, 8)]]), 1.0);
        assert_eq!(nearness(&[&[(0, 4), (500, 504)], &[(632, 640), (9_000, 9_010)]]), 0.5);
        assert_eq!(smallest_gap(&[&[(0, 9), (50, 59)], &[(20, 25)], &[(26, 30), (61, 63)]]), 12);
    }
}
