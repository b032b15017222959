//! Lists the repositories whose home is this shard, in the order of their names.

use crate::Snapshot;
use ax_model::RepositoryInfo;
use std::collections::BTreeSet;

/// The position of a repository's record in a snapshot.
#[derive(Debug, Clone, Copy)]
pub(super) struct RecordPosition {
    part: usize,
    record: u32,
}

impl Snapshot {
    /// Returns the record of every repository that has not been deleted, sorted by name.
    pub fn repositories(&self) -> Vec<RepositoryInfo> {
        self.repositories_from("").cloned().collect()
    }

    /// Like [`Self::repositories`], but skips the names before `first`, and does not copy the records.
    pub fn repositories_from<'a>(
        &'a self,
        first: &str,
    ) -> impl Iterator<Item = &'a RepositoryInfo> + use<'a> {
        let all = self.records_by_name.get_or_init(|| self.sort_records());
        let start = all.partition_point(|at| self.record_at(at).name.as_str() < first);
        let is_visible = |at: &&RecordPosition| {
            self.parts[at.part].mask.as_ref().is_none_or(|mask| mask.records.has(at.record))
        };
        all[start..].iter().filter(is_visible).map(|at| self.record_at(at))
    }

    /// Finds the newest record of each repository. This ignores masks, because the result is shared.
    fn sort_records(&self) -> Vec<RecordPosition> {
        let (mut found, mut deleted) = (Vec::new(), BTreeSet::new());
        for (part, live) in self.parts.iter().enumerate().rev() {
            for (record, info) in (0..).zip(&live.segment.repositories) {
                if !info.is_copy && !deleted.contains(info.name.as_str()) {
                    found.push(RecordPosition { part, record });
                }
            }
            deleted.extend(live.segment.deleted_repositories());
        }
        // The sort is stable, so the newest record of each repository stays first.
        found.sort_by_key(|at| &self.record_at(at).name);
        found.dedup_by_key(|at| &self.record_at(at).name);
        found
    }

    fn record_at(&self, at: &RecordPosition) -> &RepositoryInfo {
        &self.parts[at.part].segment.repositories[at.record as usize]
    }
}
