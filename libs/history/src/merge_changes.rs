//! Finds the files that a merge commit may have changed itself.

use crate::{Change, Entry, Graph, changes, divergence, graph::Result};
use gix::ObjectId;
use std::collections::BTreeMap;

/// A file in each parent except the first, and in that parent's merge base with the first.
pub type OtherVersions = Vec<[Option<Entry>; 2]>;

/// Returns a commit's first parent, and then each other parent and its merge base with the first.
pub fn compared_commits(graph: &Graph<'_>, id: ObjectId) -> Result<Vec<Option<ObjectId>>> {
    let parents = graph.parents(id)?;
    let mut earlier = vec![parents.first().copied()];
    for parent in parents.iter().skip(1) {
        earlier.extend([Some(*parent), divergence(graph, parents[0], *parent)?.merge_base]);
    }
    Ok(earlier)
}

/// Returns a commit's changes from its first parent. For a merge, it omits the files that were simply
/// taken from the only side that changed them, and includes those whose changes were discarded.
/// `earlier` is the result of [`compared_commits`].
pub fn own_changes(
    graph: &Graph<'_>,
    id: ObjectId,
    earlier: &[Option<ObjectId>],
) -> Result<Vec<(Change, OtherVersions)>> {
    // For each path, its version in each earlier commit, and then its new version.
    let mut files = BTreeMap::new();
    for (number, commit) in earlier.iter().enumerate() {
        for change in changes(graph, *commit, id, b"")? {
            let versions = files.entry(change.path().to_vec());
            versions.or_insert_with(|| vec![change.new; earlier.len() + 1])[number] = change.old;
        }
    }
    let own = files.into_values().filter_map(|mut versions| {
        let (new, old) = (versions.pop()?, versions.remove(0));
        let others = versions.as_chunks::<2>().0;
        let expected = others.iter().try_fold(&old, |merged, [parent, base]| {
            if parent == base || parent == merged {
                Some(merged)
            } else {
                (merged == base).then_some(parent)
            }
        });
        (expected != Some(&new)).then(|| (Change { old, new }, others.to_vec()))
    });
    Ok(own.collect())
}
