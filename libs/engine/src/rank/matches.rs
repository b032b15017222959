//! Signals that need the matches in the text, each from 0 to 1. They are known only for documents that were verified,
//! and order the best of those that the index alone has chosen.

use super::{asked::Asked, cover::Identifiers};
use crate::{RankingParameters, Signal};

/// The most matches per pattern, and the most patterns, that count.
const MAX_SPANS: usize = 256;
const MAX_PATTERNS: usize = 16;
/// Bytes between matches that make the nearness a half: about three lines.
const HALF_NEAR: f32 = 128.0;
/// Files that go by the name of their folder.
const FOLDERS_OWN: [&[u8]; 3] = [b"__init__", b"index", b"mod"];

/// Matches of one pattern in a text, `[start, end)`, ascending.
pub(crate) type Spans<'a> = &'a [(u32, u32)];

/// A document that matches.
pub(crate) struct Matched<'a> {
    pub(crate) path: &'a [u8],
    pub(crate) text: &'a [u8],
    /// Of each pattern that matches in the text.
    pub(crate) patterns: &'a [Spans<'a>],
    /// Of each on a line with all, if that comes after those.
    pub(crate) late: &'a [Spans<'a>],
    /// The number of patterns that must all match, in the text or in the path.
    pub(crate) num_required: usize,
}

/// The signals of a document's matches and of its path. `own` name its repository.
pub(super) fn signals(
    parameters: &RankingParameters,
    asked: &Asked<'_>,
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

/// The share of the file's name, up to its first dot, that is in the query; less if it is little of the query.
pub(super) fn file_name(path: &[u8], asked: &Asked<'_>, own: Identifiers) -> f32 {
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

/// The nearness of the patterns, but for the repository's name. Beside that or the path, a single one is near.
fn nearness_beside(matched: &Matched<'_>, asked: &Asked<'_>, own: Identifiers) -> f32 {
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

/// 1 if one match of each pattern is next to the others; 0 for a single pattern.
fn nearness(patterns: &[Spans<'_>]) -> f32 {
    let patterns = &patterns[..patterns.len().min(MAX_PATTERNS)];
    if patterns.len() < 2 || patterns.iter().any(|spans| spans.is_empty()) {
        return 0.0;
    }
    let gap = smallest_gap(patterns);
    HALF_NEAR / (HALF_NEAR + gap as f32)
}

/// The least number of bytes between one match of each pattern, without the matches themselves.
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
            let asked = Asked::new(&terms, &vec![1.0; terms.identifiers.len()]);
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
