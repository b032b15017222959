//! Chooses among the matched lines of a file that has more than are shown: the definition, then lines with all patterns,
//! then the first ones.

use super::{
    collect::{CollectLimits, Collected, RANKED_LINES, Stretch, collect_lines},
    evaluate::Document,
    finder::FinderCache,
    stop_poller::StopPoller,
};
use memchr::{memchr, memrchr};

/// The most patterns of a query that lines are chosen by.
const MAX_PATTERNS: usize = 16;

/// The ends of the first lines on which all of several patterns match.
pub(super) fn lines_with_all(shown: &[usize], found: &[Collected]) -> Vec<u32> {
    let each = shown.iter().map(|one| &found[*one].lines);
    let fewest = each.clone().min_by_key(|lines| lines.len());
    let fewest = fewest.filter(|_| (2..=MAX_PATTERNS).contains(&shown.len()));
    let has_all = |end: &u32| each.clone().all(|lines| lines.binary_search(end).is_ok());
    fewest.into_iter().flatten().copied().filter(has_all).take(RANKED_LINES).collect()
}

impl Document<'_, '_> {
    /// The matches of each pattern on the first line that has all, if a frequent one has had its ranked lines before.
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

    /// The lines to show with their matches, unless these are the first ones.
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
        // the matches on the first lines of each pattern are known
        let known = all.lines.get(self.max_lines).copied().unwrap_or(u32::MAX);
        for end in lines.iter().filter(|end| **end >= known) {
            let each = shown.iter().filter_map(|one| self.matches_on(*one, *end, caches));
            late.spans.extend(each.flat_map(|it| it.spans));
        }
        late.spans.extend(&all.spans);
        late.spans.sort_unstable();
        late.spans.dedup();
        // without a match, a line would look like context
        lines.retain(|end| {
            let last = late.spans[..late.spans.partition_point(|it| it.0 <= *end)].last();
            *end < known || last.is_some_and(|it| self.is_on_line(it.0, *end))
        });
        let first = all.lines.iter().filter(|end| lines.binary_search(end).is_err());
        late.lines = first.take(max_lines - lines.len()).chain(&lines).copied().collect();
        late.lines.sort_unstable();
        Some(late)
    }

    /// The end of the line that defines a name of the query, if it matches.
    fn line_of_definition(&self, all: &Collected) -> Option<u32> {
        let start = self.plan.definition(self.doc)?;
        let end = *all.lines.get(all.lines.partition_point(|end| *end < start))?;
        self.is_on_line(start, end).then_some(end)
    }

    fn is_on_line(&self, place: u32, end: u32) -> bool {
        self.text.get(place as usize..end as usize).is_some_and(|it| memchr(b'\n', it).is_none())
    }

    /// The matches of a pattern on one line. `None` for symbols, whose matches are all known, and for a pattern that may
    /// span lines.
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
            Stretch { text: self.text, range: line, following: &[] },
            limits,
            &poller,
            &mut found,
        );
        Some(found)
    }
}
