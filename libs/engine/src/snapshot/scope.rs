//! Restricts a snapshot to the files that an unindexed revision shares with an indexed branch.

use super::{LiveSegment, Snapshot};
use crate::util::bit_set::BitSet;
use ax_proto::search::{BranchScope, FileScope};
use std::sync::Arc;

impl Snapshot {
    /// Returns a copy of this snapshot in which only the files in `scope` are live. It never reveals
    /// a file that a mask hides.
    pub fn within(&self, scope: &FileScope) -> Self {
        let mut restricted = self.clone();
        for part in &mut restricted.parts {
            let mut live = BitSet::none(part.live.len());
            scope.branches.iter().for_each(|branch| part.add_files(branch, &mut live));
            part.live = Arc::new(live);
        }
        restricted
    }
}

impl LiveSegment {
    fn add_files(&self, scope: &BranchScope, files: &mut BitSet) {
        let keys = &self.segment.keys;
        let encoded = |path: &str| [scope.repo.as_bytes(), b"\0", path.as_bytes()].concat();
        let of_repo = keys.with_prefix(&encoded(""));
        if of_repo.is_empty() {
            return;
        }
        let mut is_on_branch = self.shows(&scope.branch);
        for doc in of_repo.flat_map(|key| keys.docs(key)) {
            if self.live.has(doc) && is_on_branch(doc) {
                files.insert(doc);
            }
        }
        for path in &scope.changed_paths {
            let changed = if path.ends_with('/') {
                keys.with_prefix(&encoded(path))
            } else {
                keys.seek(&encoded(path), 0).map_or(0..0, |key| key..key + 1)
            };
            changed.flat_map(|key| keys.docs(key)).for_each(|doc| files.remove(doc));
        }
    }
}
