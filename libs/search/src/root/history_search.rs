//! Reports the commits that a history search cannot see.

use super::Root;
use ax_api::history_search::HistoryIndexBody;
use ax_model::{Code, CodedError, HistoryDepth};
use ax_proto::{
    cluster::HistoryProgress,
    search::{Advice, CommitMatch, Summary},
};
use ax_query::{Atom, Query};

/// Maximum number of repositories that a response reports as missing.
const MAX_LISTED: usize = 10;

impl Root {
    /// Marks a history search as partial if a repository's commits are still being indexed.
    pub(super) fn add_history_gaps(&self, summary: &mut Summary, query: &Query) {
        let mut gaps = Vec::new();
        let is_unfinished = |index: &Index<'_>| index.is_enabled() && !index.progress.is_complete;
        self.visit_history_indexes(query, is_unfinished, |name, index| {
            if gaps.len() < MAX_LISTED
                && let Some(body) =
                    HistoryIndexBody::new(index.depth.0, Some(index.progress.clone()))
                && let Some(reason) = body.pending().or_else(|| body.warning())
            {
                gaps.push(self.missing_repository(name, &CodedError::new(Code::NoHistory, reason)));
            }
        });
        summary.missing.extend(gaps);
        summary.partial |= !summary.missing.is_empty();
    }

    /// Explains which of the selected repositories have no history index, or only a limited one.
    pub(super) fn about_history(&self, query: &Query) -> Vec<Advice> {
        let mut groups: [(String, usize); 4] = Default::default();
        self.visit_history_indexes(
            query,
            |index| index.limitations().contains(&true),
            |name, index| {
                for ((first, count), applies) in groups.iter_mut().zip(index.limitations()) {
                    if applies && *count == 0 {
                        name.clone_into(first);
                    }
                    *count += usize::from(applies);
                }
            },
        );
        let [disabled, failed, limited, incomplete] = groups.map(|(first, count)| match count {
            0 => None,
            1 => Some(first),
            _ => Some(format!("{first} and {} more", count - 1)),
        });
        let has_branch_pattern = query.revision().is_ok_and(|named| named.is_none())
            && query
                .atoms()
                .iter()
                .any(|(atom, _)| matches!(atom, Atom::Branch(it) if !it.is_head()));
        let notes = [
            disabled.map(|names| format!("History is not indexed for {names}. To index it, run `ax repos add SOURCE --history all`.")),
            failed.map(|names| format!("History is not available for {names}. `ax repos show` gives the reason.")),
            limited.map(|names| format!("Only recent commits are indexed for {names}.")),
            incomplete.map(|names| format!("Some oversized or unreadable changes are not indexed for {names}.")),
            has_branch_pattern.then(|| "With a pattern or several branch filters, commits on the default branch belong only to that branch. Name one branch to search its whole history.".to_owned()),
        ];
        notes.into_iter().flatten().map(|text| Advice { text, query: String::new() }).collect()
    }

    /// Visits the readable repositories that a history query selects, if their index `is_wanted`.
    /// Does nothing for any other query.
    fn visit_history_indexes(
        &self,
        query: &Query,
        is_wanted: impl Fn(&Index<'_>) -> bool,
        mut visit: impl FnMut(&str, &Index<'_>),
    ) {
        let Some(cluster) = self.inner.cluster.as_ref().filter(|_| query.shape.history.is_some())
        else {
            return;
        };
        let (registrations, reports) = (cluster.registrations.rows(), cluster.progress.rows());
        let not_started = HistoryProgress::default();
        for registration in registrations.values().filter(|it| !it.removed) {
            let (name, depth) = (&registration.name, HistoryDepth(registration.history_depth));
            let report = if depth == HistoryDepth::OFF { None } else { reports.get(name) };
            let progress = report.and_then(|report| report.notes.as_ref()?.history.as_ref());
            let index = Index { depth, progress: progress.unwrap_or(&not_started) };
            if is_wanted(&index) && self.may_read(name) && query.expr.may_match_repository(name) {
                visit(name, &index);
            }
        }
    }
}

/// The state of one repository's history index.
struct Index<'a> {
    depth: HistoryDepth,
    progress: &'a HistoryProgress,
}

impl Index<'_> {
    fn is_enabled(&self) -> bool {
        self.depth != HistoryDepth::OFF
    }

    /// Returns whether the index is disabled, has failed, has only recent commits, and lacks changes.
    fn limitations(&self) -> [bool; 4] {
        [
            !self.is_enabled(),
            self.progress.is_complete && !self.progress.failure.is_empty(),
            self.is_enabled() && self.depth != HistoryDepth::ALL,
            self.progress.num_incomplete > 0,
        ]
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
