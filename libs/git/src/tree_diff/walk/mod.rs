//! Compares the old and new trees of all branches in a single walk.
//!
//! A *state* has one tree per branch. The walk descends into the new state and all old states
//! together, one directory at a time. It reports each path where the new state differs from what an
//! index shows for an old state, along with its contents in all branches. There is one change per
//! path, however many branches changed. It also reports paths with old content that is no longer on
//! any branch. A directory is skipped without being read if it is identical in all states and has
//! the same attribute rules. A rename is reported as a deletion and an addition. Memory use depends
//! on the width of the directories along one path, not on the size of the repository.
//!
//! Diffing each branch separately, and then looking up every changed path in the other branches,
//! would read most trees several times and require holding the set of paths in memory.

use super::{TreeEntry, TreeError, TreeMode, Trees};
use crate::attributes::{Flags, RuleBook, Rules};
use ax_model::FileKind;
use gix::{
    ObjectId,
    bstr::{BString, ByteSlice},
};
use std::collections::{BTreeMap, BTreeSet};

/// One branch's entry at a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Item {
    /// ID of the blob or submodule commit.
    pub id: ObjectId,
    /// Kind of entry.
    pub kind: FileKind,
    /// Attributes from `.gitattributes`.
    pub flags: Flags,
}

/// A changed path. Branches are indexed as in [`Roots`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PathChange {
    /// Path relative to the repository root.
    pub path: BString,
    /// The current entry in each branch. Empty if the path was deleted.
    pub new: Vec<(usize, Item)>,
    /// The entry in each branch of the first old state.
    pub old: Vec<(usize, Item)>,
    /// Whether the path differs from an old state. False if it is only reported because of
    /// `everything` or `also`.
    pub differs: bool,
    /// Whether content was added or removed at this path, compared with any old state. If false,
    /// only the branches differ.
    pub is_news: bool,
}

/// The states to compare. Each has a root tree per branch, or `None` if the branch does not exist.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Roots {
    /// The target state.
    pub new: Vec<Option<ObjectId>>,
    /// States that the stream may contain. There is at least one, and each is as long as `new`.
    pub olds: Vec<OldRoots>,
    /// Paths to report even if they are unchanged.
    pub also: BTreeSet<BString>,
}

/// A state that the stream may contain.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct OldRoots {
    /// Root tree of each branch.
    pub trees: Vec<Option<ObjectId>>,
    /// For each current branch, the branch whose old tree an index shows for it: either the branch
    /// itself, or the branch that it was copied from. `None` if the index shows nothing.
    pub shows: Vec<Option<usize>>,
}

/// Limits and options for a walk.
#[derive(Debug, Clone, Copy)]
pub struct WalkLimits {
    /// Maximum number of tree entries to read.
    pub max_entries: u64,
    /// Maximum directory depth.
    pub max_depth: usize,
    /// Whether to report every path of every state.
    pub everything: bool,
}

/// The reason that a walk ended early.
#[derive(Debug, thiserror::Error)]
pub enum WalkError {
    /// A tree of an old state is missing, so the contents of the stream are unknown.
    #[error("a previously emitted tree is missing: {0}")]
    OldGone(TreeError),
    /// A tree of the new state cannot be read.
    #[error(transparent)]
    NewUnreadable(TreeError),
    /// The repository exceeds the limits, because it is very large or maliciously constructed.
    #[error("the repository exceeds a limit: {0}")]
    TooLarge(String),
    /// The visitor stopped the walk.
    #[error("stopped")]
    Stopped,
}

/// A directory in a tree, with its attribute rules.
#[derive(Clone, PartialEq, Eq)]
struct Dir {
    id: ObjectId,
    rules: Rules,
}

/// A directory to visit, with one column per branch of each state.
struct Frame {
    path: BString,
    depth: usize,
    /// The distinct trees among the columns.
    dirs: Vec<Dir>,
    /// Index into `dirs` for each column.
    cells: Vec<Option<u16>>,
}

/// Calls `visit` for each changed path, until `visit` returns false.
pub fn walk(
    trees: &impl Trees,
    roots: &Roots,
    limits: WalkLimits,
    visit: &mut dyn FnMut(PathChange) -> bool,
) -> Result<(), WalkError> {
    let book = RuleBook::default();
    let mut walker = Walker { trees, limits, branches: roots.new.len(), roots, book };
    let root_dirs = std::iter::once(&roots.new)
        .chain(roots.olds.iter().map(|old| &old.trees))
        .flatten()
        .map(|id| id.map(|id| Dir { id, rules: Rules::default() }))
        .collect();
    let mut num_entries = 0;
    let mut stack: Vec<Frame> =
        walker.frame(BString::default(), 0, root_dirs).into_iter().collect();
    while let Some(frame) = stack.pop() {
        let entries = walker.read(&frame)?;
        num_entries += entries.iter().map(|listing| listing.entries.len() as u64).sum::<u64>();
        walker.check_limits(&frame, num_entries)?;
        for ((name, _), row) in merge(&entries) {
            let mut path = frame.path.clone();
            path.extend_from_slice(name);
            if let Some(change) = walker.compare(&frame, &row, &path)
                && !visit(change)
            {
                return Err(WalkError::Stopped);
            }
            stack.extend(walker.descend(&frame, &row, path));
        }
    }
    Ok(())
}

/// The entries with a given name, one per distinct directory of a frame.
type Row<'a> = Vec<Option<(&'a TreeEntry, &'a Rules)>>;

struct Walker<'a, T> {
    trees: &'a T,
    limits: WalkLimits,
    branches: usize,
    roots: &'a Roots,
    book: RuleBook,
}

impl<T: Trees> Walker<'_, T> {
    /// Builds a frame from these columns. Returns `None` if the directory can be skipped.
    fn frame(&self, path: BString, depth: usize, columns: Vec<Option<Dir>>) -> Option<Frame> {
        if columns.iter().all(Option::is_none) {
            return None; // also covers having no branches
        }
        let mut states = columns.chunks(self.branches);
        let new = states.next().unwrap_or_default();
        let same = states.zip(&self.roots.olds).all(|(old, as_now)| !differs(new, old, as_now));
        if same && !self.limits.everything && !self.wants_below(&path) {
            return None;
        }
        let mut dirs: Vec<Dir> = Vec::new();
        let mut cells = Vec::with_capacity(columns.len());
        for column in columns {
            cells.push(column.map(|dir| {
                let at = dirs.iter().position(|known| *known == dir).unwrap_or_else(|| {
                    dirs.push(dir);
                    dirs.len() - 1
                });
                u16::try_from(at).expect("max_branches keeps the number of columns below 65,536")
            }));
        }
        Some(Frame { path, depth, dirs, cells })
    }

    /// Checks whether any requested path is under `prefix`. Such paths are adjacent in the sorted
    /// set.
    fn wants_below(&self, prefix: &BString) -> bool {
        self.roots.also.range(prefix.clone()..).next().is_some_and(|path| path.starts_with(prefix))
    }

    /// Reads the directories of a frame, and applies their own attributes files.
    fn read(&mut self, frame: &Frame) -> Result<Vec<Listing>, WalkError> {
        let mut listings = Vec::with_capacity(frame.dirs.len());
        for (at, dir) in frame.dirs.iter().enumerate() {
            let entries = self.trees.tree(dir.id).map_err(|error| self.blame(frame, at, error))?;
            let rules = match entries.iter().find(|entry| is_attributes(entry)) {
                Some(file) => self.book.extend(&dir.rules, frame.path.as_bstr(), file.id, || {
                    self.trees.attributes(file.id)
                }),
                None => dir.rules.clone(),
            };
            listings.push(Listing { entries, rules });
        }
        Ok(listings)
    }

    fn blame(&self, frame: &Frame, at: usize, error: TreeError) -> WalkError {
        let is_new =
            frame.cells[..self.branches].iter().any(|cell| cell.map(usize::from) == Some(at));
        if is_new { WalkError::NewUnreadable(error) } else { WalkError::OldGone(error) }
    }

    fn check_limits(&self, frame: &Frame, num_entries: u64) -> Result<(), WalkError> {
        if num_entries > self.limits.max_entries {
            let most = self.limits.max_entries;
            return Err(WalkError::TooLarge(format!("more than {most} tree entries")));
        }
        if frame.depth > self.limits.max_depth {
            let most = self.limits.max_depth;
            return Err(WalkError::TooLarge(format!(
                "directories nested more than {most} levels deep"
            )));
        }
        Ok(())
    }

    /// Returns the change to the file at `path`, if any.
    fn compare(&self, frame: &Frame, row: &Row<'_>, path: &BString) -> Option<PathChange> {
        let items: Vec<Option<Item>> = row.iter().map(|cell| item(cell, path)).collect();
        if items.iter().all(Option::is_none) {
            return None;
        }
        let columns: Vec<Option<Item>> =
            frame.cells.iter().map(|cell| cell.and_then(|at| items[usize::from(at)])).collect();
        let mut states = columns.chunks(self.branches);
        let new = states.next()?;
        let mut olds = states.clone().zip(&self.roots.olds);
        let differs = olds.any(|(old, as_now)| differs(new, old, as_now));
        if !differs && !self.limits.everything && !self.roots.also.contains(path) {
            return None;
        }
        let is_news = states.clone().any(|old| is_news(new, old));
        let old = states.next().unwrap_or_default();
        let (path, new, old) = (path.clone(), present(new), present(old));
        Some(PathChange { path, new, old, differs, is_news })
    }

    /// Returns the frame for the directory at `path`, if it must be visited.
    fn descend(&self, frame: &Frame, row: &Row<'_>, mut path: BString) -> Option<Frame> {
        let dirs: Vec<Option<Dir>> = row.iter().map(directory).collect();
        if dirs.iter().all(Option::is_none) {
            return None;
        }
        let columns = frame.cells.iter().map(|cell| dirs[usize::from((*cell)?)].clone()).collect();
        path.push(b'/');
        self.frame(path, frame.depth + 1, columns)
    }
}

/// The entries and attribute rules of a directory.
struct Listing {
    entries: Vec<TreeEntry>,
    rules: Rules,
}

/// Merges a frame's listings into rows, sorted by name with files before directories. A
/// hand-crafted tree can contain a file and a directory with the same name, and each gets a row. If
/// two files have the same name, the last one wins, as in git.
fn merge(listings: &[Listing]) -> BTreeMap<(&[u8], bool), Row<'_>> {
    let mut rows: BTreeMap<(&[u8], bool), Row<'_>> = BTreeMap::new();
    for (at, listing) in listings.iter().enumerate() {
        for entry in &listing.entries {
            let name = (entry.name.as_slice(), entry.mode == TreeMode::Directory);
            let row = rows.entry(name).or_insert_with(|| vec![None; listings.len()]);
            row[at] = Some((entry, &listing.rules));
        }
    }
    rows
}

fn item(cell: &Option<(&TreeEntry, &Rules)>, path: &BString) -> Option<Item> {
    let (entry, rules) = (*cell)?;
    match entry.mode {
        TreeMode::File(kind) => {
            Some(Item { id: entry.id, kind, flags: rules.flags(path.as_bstr()) })
        }
        TreeMode::Directory => None,
    }
}

fn directory(cell: &Option<(&TreeEntry, &Rules)>) -> Option<Dir> {
    let (entry, rules) = (*cell)?;
    (entry.mode == TreeMode::Directory).then(|| Dir { id: entry.id, rules: rules.clone() })
}

/// Checks whether a row must be emitted: either an index of the old state shows different content
/// for a branch, or it contains content that is no longer on any branch.
fn differs<T: PartialEq>(new: &[Option<T>], old: &[Option<T>], as_now: &OldRoots) -> bool {
    let shown = as_now.shows.iter().map(|place| old[(*place)?].as_ref());
    !shown.eq(new.iter().map(Option::as_ref))
        || old.iter().any(|item| item.is_some() && !new.contains(item))
}

/// Checks whether either state has content that is on no branch of the other.
fn is_news(new: &[Option<Item>], old: &[Option<Item>]) -> bool {
    let lacks = |state: &[Option<Item>], item: &Item| !state.contains(&Some(*item));
    new.iter().flatten().any(|item| lacks(old, item))
        || old.iter().flatten().any(|item| lacks(new, item))
}

fn present(state: &[Option<Item>]) -> Vec<(usize, Item)> {
    state.iter().enumerate().filter_map(|(branch, item)| Some((branch, (*item)?))).collect()
}

fn is_attributes(entry: &TreeEntry) -> bool {
    entry.name == ".gitattributes"
        && matches!(entry.mode, TreeMode::File(FileKind::Regular | FileKind::Executable))
}

#[cfg(test)]
mod tests;
