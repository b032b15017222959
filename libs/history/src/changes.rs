//! Lists the files that differ between two commits.

use crate::{Graph, HistoryError, graph::Result};
use gix::{
    ObjectId,
    bstr::BString,
    objs::{TreeRefIter, tree::EntryMode},
};
use std::collections::BTreeMap;

/// Memory limit for the changed entries. A few nested trees can describe billions of paths.
const MAX_BYTES: usize = 128 << 20;

/// A file, symbolic link or submodule in a commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// Path from the top of the repository.
    pub path: BString,
    /// Git's file mode.
    pub mode: EntryMode,
    /// ID of the blob, or of the submodule's commit.
    pub id: ObjectId,
}

/// A changed file. At least one side is present.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Change {
    /// The file before the change, or `None` if it was added.
    pub old: Option<Entry>,
    /// The file after the change, or `None` if it was deleted.
    pub new: Option<Entry>,
}

impl Change {
    /// Returns the new path, or the old path of a deleted file.
    pub fn path(&self) -> &[u8] {
        self.new.as_ref().or(self.old.as_ref()).map_or(&[], |entry| entry.path.as_slice())
    }
}

/// Compares two trees, without rename detection. The changes are sorted by path.
pub fn compare_trees(
    graph: &Graph<'_>,
    old: Option<ObjectId>,
    new: ObjectId,
) -> Result<Vec<Change>> {
    let (mut changes, mut num_bytes) = (Vec::new(), 0);
    let mut directories = vec![(Vec::new(), [old, Some(new)])];
    while let Some((prefix, trees)) = directories.pop() {
        for ((name, is_tree), sides) in differing_entries(graph, trees)? {
            let mut path = [&prefix[..], &name[..]].concat();
            num_bytes += size_of::<Change>() + 2 * path.len();
            if num_bytes > MAX_BYTES {
                return Err(HistoryError::TooLarge("too many files have changed"));
            }
            if is_tree {
                path.push(b'/');
                directories.push((path, sides.map(|side| side.map(|(_, id)| id))));
            } else {
                let entry = |(mode, id)| Entry { path: path.clone().into(), mode, id };
                let [mut old, new] = sides.map(|side| side.map(entry));
                // As in git's patches, a change of type is a deletion and an addition.
                let kind = |entry: &Entry| (entry.mode.is_link(), entry.mode.is_commit());
                let deleted =
                    old.take_if(|old| new.as_ref().is_some_and(|new| kind(new) != kind(old)));
                changes.extend(deleted.map(|old| Change { old: Some(old), new: None }));
                changes.push(Change { old, new });
            }
        }
    }
    changes.sort_by(|a, b| a.path().cmp(b.path()));
    Ok(changes)
}

/// The old and new entries by name and by whether they are directories. A file that replaces a
/// directory is therefore an addition and a deletion.
type Sides = BTreeMap<(BString, bool), [crate::graph::Found; 2]>;

fn differing_entries(graph: &Graph<'_>, trees: [Option<ObjectId>; 2]) -> Result<Sides> {
    let [old, new] = trees.map(|id| id.map(|id| graph.tree(id)).transpose());
    let (loaded, mut lists) = ([old?, new?], [Vec::new(), Vec::new()]);
    for (tree, list) in loaded.iter().zip(&mut lists) {
        let Some(tree) = tree else { continue };
        for entry in TreeRefIter::from_bytes(&tree.data, tree.id.kind()) {
            list.push(entry.map_err(|_| HistoryError::Missing(tree.id))?);
        }
    }
    // Most entries are unchanged, so skip the equal ones at both ends before copying any names.
    let [old, new] = &lists;
    let start = old.iter().zip(new).take_while(|(a, b)| a == b).count();
    let from_end = old[start..].iter().rev().zip(new[start..].iter().rev());
    let num_after = from_end.take_while(|(a, b)| a == b).count();
    let mut all = Sides::new();
    for (side, list) in lists.iter().enumerate() {
        for entry in &list[start..list.len() - num_after] {
            // Old trees have modes such as 100664, which git reads as 100644.
            let found = (EntryMode::from(entry.mode.kind()), entry.oid.to_owned());
            all.entry((entry.filename.to_owned(), entry.mode.is_tree())).or_default()[side] =
                Some(found);
        }
    }
    all.retain(|_, [old, new]| old != new);
    Ok(all)
}
