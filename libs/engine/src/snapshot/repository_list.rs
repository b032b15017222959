//! Lists the repositories whose home is this shard, in the order of their names.

use crate::{NameTrigrams, Snapshot, WantedRepositories};
use ax_model::RepositoryInfo;
use std::{collections::BTreeSet, sync::OnceLock};

/// The current records of a snapshot. Each list is built by the first listing that needs it.
#[derive(Debug, Default)]
pub(super) struct RecordLists {
    by_name: OnceLock<Vec<RecordPosition>>,
    trigrams: OnceLock<NameTrigrams>,
    /// The places in `by_name` of the repositories that have unindexed branches, and of those among them whose
    /// default branch is not indexed.
    with_unindexed: OnceLock<[Vec<u32>; 2]>,
}

/// The position of a repository's record in a snapshot.
#[derive(Debug, Clone, Copy)]
struct RecordPosition {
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
        let all = self.sorted_records();
        let start = all.partition_point(|at| self.record_at(at).name.as_str() < first);
        all[start..].iter().filter_map(|at| self.visible_record(at))
    }

    /// Returns the repositories whose names may pass a filter, sorted by name.
    pub fn repositories_like<'a>(
        &'a self,
        wanted: &WantedRepositories,
    ) -> impl Iterator<Item = &'a RepositoryInfo> + use<'a> {
        let all = self.sorted_records();
        let index =
            || NameTrigrams::new(&mut all.iter().map(|at| self.record_at(at).name.as_str()));
        let places = wanted.among(self.records.trigrams.get_or_init(index));
        places.into_iter().filter_map(|place| self.visible_record(&all[place as usize]))
    }

    /// Returns the repositories that have an unindexed branch, sorted by name. With `only_default`, that must be the
    /// default branch.
    pub fn repositories_with_unindexed(
        &self,
        only_default: bool,
    ) -> impl Iterator<Item = &RepositoryInfo> {
        let all = self.sorted_records();
        let lists = self.records.with_unindexed.get_or_init(|| {
            [false, true].map(|only_default| {
                let has_one = |info: &RepositoryInfo| {
                    info.branches_left_out
                        .iter()
                        .any(|name| !only_default || *name == info.default_branch)
                };
                (0..)
                    .zip(all)
                    .filter(|(_, at)| has_one(self.record_at(at)))
                    .map(|(place, _)| place)
                    .collect()
            })
        });
        lists[usize::from(only_default)]
            .iter()
            .filter_map(|place| self.visible_record(&all[*place as usize]))
    }

    fn sorted_records(&self) -> &[RecordPosition] {
        self.records.by_name.get_or_init(|| self.sort_records())
    }

    fn visible_record(&self, at: &RecordPosition) -> Option<&RepositoryInfo> {
        let is_visible =
            self.parts[at.part].mask.as_ref().is_none_or(|mask| mask.records.has(at.record));
        is_visible.then(|| self.record_at(at))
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
