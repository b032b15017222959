//! Reports the commits that a history search cannot see.

use super::Root;
use ax_api::history_search::HistoryIndexBody;
use ax_model::{Code, CodedError, HistoryDepth};
use ax_proto::search::{Advice, CommitMatch, Summary};
use ax_query::{Atom, Query};

/// Maximum number of repositories that a response reports as missing.
const MAX_LISTED: usize = 10;

impl Root {
    /// Marks a history search as partial if a repository's commits are still being indexed.
    pub(super) fn add_history_gaps(&self, summary: &mut Summary, query: &Query) {
        let unfinished = self.history_indexes(query).into_iter().filter_map(|(name, index)| {
            let index = index.filter(|index| !index.complete)?;
            let reason = index.pending().or_else(|| index.warning())?;
            Some(self.missing_repository(&name, &CodedError::new(Code::NoHistory, reason)))
        });
        summary.missing.extend(unfinished.take(MAX_LISTED));
        summary.partial |= !summary.missing.is_empty();
    }

    /// Explains which of the selected repositories have no history index, or only a limited one.
    pub(super) fn about_history(&self, query: &Query) -> Vec<Advice> {
        let all = self.history_indexes(query);
        let names_with = |is_wanted: fn(Option<&HistoryIndexBody>) -> bool| {
            let mut names = all.iter().filter(|(_, index)| is_wanted(index.as_ref()));
            let (first, _) = names.next()?;
            Some(match names.count() {
                0 => first.clone(),
                num => format!("{first} and {num} more"),
            })
        };
        let is_limited = |index: Option<&HistoryIndexBody>| {
            index.is_some_and(|it| it.depth.parse() != Ok(HistoryDepth::ALL))
        };
        let has_branch_pattern = query.revision().is_ok_and(|named| named.is_none())
            && query
                .atoms()
                .iter()
                .any(|(atom, _)| matches!(atom, Atom::Branch(it) if !it.is_head()));
        let notes = [
            names_with(|index| index.is_none()).map(|names| format!("History is not indexed for {names}. To index it, run `ax repos add SOURCE --history all`.")),
            names_with(|index| index.is_some_and(|it| it.complete && !it.failure.is_empty())).map(|names| format!("History is not available for {names}. `ax repos show` gives the reason.")),
            names_with(is_limited).map(|names| format!("Only recent commits are indexed for {names}.")),
            names_with(|index| index.is_some_and(|it| it.num_incomplete > 0)).map(|names| format!("Some oversized or unreadable changes are not indexed for {names}.")),
            has_branch_pattern.then(|| "With a pattern or several branch filters, commits on the default branch belong only to that branch. Name one branch to search its whole history.".to_owned()),
        ];
        notes.into_iter().flatten().map(|text| Advice { text, query: String::new() }).collect()
    }

    /// Returns the readable repositories that a history query selects. Empty for any other query.
    fn history_indexes(&self, query: &Query) -> Vec<(String, Option<HistoryIndexBody>)> {
        let Some(cluster) = self.inner.cluster.as_ref().filter(|_| query.shape.history.is_some())
        else {
            return Vec::new();
        };
        let (registrations, progress) = (cluster.registrations.rows(), cluster.progress.rows());
        let selected = registrations.values().filter(|it| {
            !it.removed && self.may_read(&it.name) && query.expr.may_match_repository(&it.name)
        });
        selected
            .map(|it| {
                let state = progress
                    .get(&it.name)
                    .and_then(|report| report.notes.as_ref()?.history.clone());
                (it.name.clone(), HistoryIndexBody::new(it.history_depth, state))
            })
            .collect()
    }
}

/// Keeps up to `left` lines of a commit, and subtracts them. Returns false if any were removed.
pub(super) fn keep_lines(commit: &mut CommitMatch, left: &mut usize) -> bool {
    let mut is_whole = true;
    let mut take = |num: usize| {
        let taken = num.min(*left);
        (*left, is_whole) = (*left - taken, is_whole && taken == num);
        taken
    };
    commit.message.truncate(take(commit.message.len()));
    commit.files.retain_mut(|file| {
        let num = file.lines.len();
        file.lines.truncate(take(num));
        num == 0 || !file.lines.is_empty()
    });
    is_whole
}
