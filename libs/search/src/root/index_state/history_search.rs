//! Reports the commits that a history search cannot see.

use super::pending_imports::is_beyond;
use crate::root::index_state::IndexState;
use ax_api::{coverage::MAX_LISTED_REPOSITORIES, history_search::HistoryIndexBody};
use ax_model::{HistoryDepth, VersionToken};
use ax_proto::{
    cluster::HistoryProgress,
    search::{Advice, GapKind},
};
use ax_query::{Atom, Query};
use std::cell::Cell;

impl IndexState<'_> {
    /// Records the commits that version `read` lacks. A repository without a history index is a gap only
    /// if no selected repository has one, because an administrator chose not to index it.
    pub(crate) fn record_history_gaps(&self, query: &Query, read: &VersionToken) {
        let is_live = self.live_cluster().is_some();
        let is_unread = |index: &Index<'_>| {
            is_live
                && index
                    .version
                    .parse()
                    .is_ok_and(|emitted| is_beyond(&self.root.sharding().translate(emitted), read))
        };
        let (has_index, mut num_listed, mut without_index) = (Cell::new(false), 0, None);
        let is_wanted =
            |index: &Index<'_>| !has_index.get() || index.gap(is_unread(index)).is_some();
        self.visit_history_indexes(query, is_wanted, |name, index| {
            let [is_disabled, is_impossible, _] = index.limitations();
            if is_disabled || is_impossible {
                without_index.get_or_insert_with(|| name.to_owned());
                return;
            }
            has_index.set(true);
            if num_listed < MAX_LISTED_REPOSITORIES
                && let Some((kind, reason)) = index.gap(is_unread(index))
            {
                self.root.record_history_gap(name, kind, &reason);
                num_listed += 1;
            }
        });
        if let Some(name) = without_index.filter(|_| !has_index.get()) {
            self.root.record_history_gap(
                &name,
                GapKind::NotIndexed,
                "history is not indexed, so no commits were searched",
            );
        }
    }

    /// Explains which of the selected repositories have no history index, or only a limited one.
    pub(crate) fn about_history(&self, query: &Query) -> Vec<Advice> {
        let mut groups: [(String, usize); 3] = Default::default();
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
        let [disabled, failed, limited] = groups.map(|(first, count)| match count {
            0 => None,
            1 => Some(first),
            _ => Some(format!("{first} and {} more", count - 1)),
        });
        let has_branch_pattern = query.revision().is_ok_and(|named| named.is_none())
            && query
                .atoms()
                .iter()
                .any(|(atom, _)| matches!(atom, Atom::Branch(branch) if !branch.is_head()));
        let notes = [
            disabled.map(|names| format!("History is not indexed for {names}. To index it, run `ax repos add SOURCE --history all`.")),
            failed.map(|names| format!("History is not available for {names}. `ax repos show` gives the reason.")),
            limited.map(|names| format!("Only recent commits are indexed for {names}.")),
            has_branch_pattern.then(|| "With a pattern or a negated branch filter, commits on the default branch belong only to that branch. Name one branch to search its whole history.".to_owned()),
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
        let Some(cluster) = self.root.cluster().filter(|_| query.shape.history.is_some()) else {
            return;
        };
        let (registrations, reports) = (cluster.registrations.rows(), cluster.progress.rows());
        let not_started = HistoryProgress::default();
        for registration in
            self.root.searched_registrations(&registrations, query).filter(|row| !row.removed)
        {
            let (name, depth) = (&registration.name, HistoryDepth(registration.history_depth));
            let report = if depth == HistoryDepth::OFF { None } else { reports.get(name) };
            let progress = report.and_then(|report| report.notes.as_ref()?.history.as_ref());
            let version = report
                .and_then(|report| report.emitted.as_ref())
                .map_or("", |emitted| &emitted.history);
            let is_failing = report.is_some_and(|report| report.failing_since_ms > 0);
            let index =
                Index { is_failing, depth, version, progress: progress.unwrap_or(&not_started) };
            if is_wanted(&index) {
                visit(name, &index);
            }
        }
    }
}

/// The state of one repository's history index.
struct Index<'a> {
    depth: HistoryDepth,
    /// Whether ingest cannot read the repository.
    is_failing: bool,
    progress: &'a HistoryProgress,
    /// The version at which the import of the history ended; empty if it is not known.
    version: &'a str,
}

impl Index<'_> {
    fn is_enabled(&self) -> bool {
        self.depth != HistoryDepth::OFF
    }

    /// Returns the main reason why the index lacks commits that it should have.
    fn gap(&self, is_unread: bool) -> Option<(GapKind, String)> {
        let HistoryProgress { is_complete, num_incomplete, is_shallow, .. } = *self.progress;
        if is_complete && !is_unread && num_incomplete == 0 {
            let reason = "the repository is a shallow clone, and lacks older commits";
            return is_shallow.then(|| (GapKind::ShallowClone, reason.to_owned()));
        }
        if self.is_failing && !is_complete {
            return Some((
                GapKind::Unreadable,
                "the repository cannot be read; `ax repos` gives the reason".to_owned(),
            ));
        }
        let progress =
            HistoryProgress { is_complete: is_complete && !is_unread, ..self.progress.clone() };
        let body = HistoryIndexBody::new(self.depth.0, Some(progress))?;
        body.pending()
            .map(|reason| (GapKind::Indexing, reason))
            .or_else(|| Some((GapKind::Unreadable, body.warning()?)))
    }

    /// Returns whether the index is disabled, has failed, and has only recent commits.
    fn limitations(&self) -> [bool; 3] {
        [
            !self.is_enabled(),
            self.progress.is_complete && !self.progress.failure.is_empty(),
            self.is_enabled() && self.depth != HistoryDepth::ALL,
        ]
    }
}
