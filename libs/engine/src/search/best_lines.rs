//! Chooses which lines to show when a file has too many matches: first the definition, then lines
//! that match every pattern, and then the earliest lines.

use super::{
    collect::{CollectLimits, Collected, LineRange, RANKED_LINES, collect_lines},
    document::Document,
    finder::FinderCache,
};
use crate::scan::stop_poller::StopPoller;
use memchr::{memchr, memrchr};

/// Maximum number of patterns for which lines that match every pattern are preferred.
const MAX_PATTERNS: usize = 16;

/// Returns the end offsets of the first lines that match every pattern of a multi-pattern query.
pub(super) fn lines_with_all(shown: &[usize], found: &[Collected]) -> Vec<u32> {
    let each = shown.iter().map(|one| &found[*one].lines);
    let fewest = each.clone().min_by_key(|lines| lines.len());
    let fewest = fewest.filter(|_| (2..=MAX_PATTERNS).contains(&shown.len()));
    let has_all = |end: &u32| each.clone().all(|lines| lines.binary_search(end).is_ok());
    fewest.into_iter().flatten().copied().filter(has_all).take(RANKED_LINES).collect()
}

impl Document<'_, '_> {
    /// Returns each pattern's matches on the first line that matches them all, if a frequent
    /// pattern used up its `RANKED_LINES` before that line.
    pub(super) fn late_matches(
        &self,
        shown: &[usize],
        found: &[Collected],
        together: &[u32],
        caches: &mut [FinderCache],
    ) -> Option<Vec<Collected>> {
        let end = *together.first()?;
        let is_late =
            |one: &usize| found[*one].lines.get(RANKED_LINES - 1).is_some_and(|it| *it < end);
        let on_line = |one: &usize| self.matches_on(*one, end, caches);
        shown.iter().any(is_late).then(|| shown.iter().map(on_line).collect())?
    }

    /// Returns the lines to show and their matches, or `None` if the earliest lines should be
    /// shown.
    pub(super) fn best_lines(
        &self,
        shown: &[usize],
        all: &Collected,
        together: &[u32],
        caches: &mut [FinderCache],
    ) -> Option<Collected> {
        let max_lines = self.search.options.max_lines_per_file;
        if all.lines.len() <= max_lines || max_lines == 0 {
            return None;
        }
        let definition = self.line_of_definition(all);
        let others = together.iter().copied().filter(|end| Some(*end) != definition);
        let mut lines: Vec<u32> = definition.into_iter().chain(others).take(max_lines).collect();
        lines.sort_unstable();
        if lines.last().is_none_or(|last| *last <= all.lines[max_lines - 1]) {
            return None;
        }
        let mut late = Collected::default();
        // Match ranges were only recorded for each pattern's first lines, so search later ones
        // again.
        let known = all.lines.get(self.max_lines).copied().unwrap_or(u32::MAX);
        for end in lines.iter().filter(|end| **end >= known) {
            let each = shown.iter().filter_map(|one| self.matches_on(*one, *end, caches));
            late.spans.extend(each.flat_map(|it| it.spans));
        }
        late.merge_spans(&all.spans);
        // Drop lines that have no match range, because they would look like context lines.
        lines.retain(|end| {
            let last = late.spans[..late.spans.partition_point(|it| it.0 <= *end)].last();
            *end < known || last.is_some_and(|it| self.is_on_line(it.0, *end))
        });
        let first = all.lines.iter().filter(|end| lines.binary_search(end).is_err());
        late.lines = first.take(max_lines - lines.len()).chain(&lines).copied().collect();
        late.lines.sort_unstable();
        Some(late)
    }

    /// Returns the end offset of the line that defines a queried symbol, if that line matches.
    fn line_of_definition(&self, all: &Collected) -> Option<u32> {
        let start = self.plan.definition(self.doc)?;
        let end = *all.lines.get(all.lines.partition_point(|end| *end < start))?;
        self.is_on_line(start, end).then_some(end)
    }

    fn is_on_line(&self, place: u32, end: u32) -> bool {
        self.text.get(place as usize..end as usize).is_some_and(|it| memchr(b'\n', it).is_none())
    }

    /// Returns a pattern's matches on one line. Returns `None` for multi-line patterns, and for
    /// symbol patterns, whose matches are already known.
    fn matches_on(
        &self,
        pattern: usize,
        end: u32,
        caches: &mut [FinderCache],
    ) -> Option<Collected> {
        let atom = self.search.plan.texts.get(pattern).filter(|atom| !atom.multi_line)?;
        let start = memrchr(b'\n', &self.text[..end as usize]).map_or(0, |at| at + 1);
        let line = start..(end as usize + 1).min(self.text.len());
        let stop = || self.search.is_cut();
        let (limits, mut found) =
            (CollectLimits { max_lines: 1, first_only: false }, Collected::default());
        let poller = StopPoller::new(&stop);
        collect_lines(
            &atom.finder,
            &mut caches[pattern],
            LineRange { text: self.text, range: line, following: &[] },
            limits,
            &poller,
            &mut found,
        );
        Some(found)
    }
}
