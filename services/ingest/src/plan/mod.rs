//! Plans an emission by comparing the repository with the states that the stream may contain. Does
//! no I/O.
//!
//! The stream contains the last *complete* state, and possibly parts of each *pending* state, whose
//! emission started but did not finish. The new state is compared with all of them, and a path is
//! emitted if it differs from any. Comparing with only the complete state would miss a path that an
//! unfinished emission changed and that has since been reverted.
//!
//! | known state | emitted |
//! |---|---|
//! | complete = target, nothing pending | nothing |
//! | complete and pending states | their differences from the target |
//! | as above, with different repository metadata | the repository record |
//! | as above, with a different size limit | also the files with sizes between the limits |
//! | as above, with rules that differ only for notebooks | also the notebooks |
//! | as above, with a different spread, rules or filters, or after a purge | all paths |
//! | a branch is not in the complete state | its differences from another branch (`branches.rs`) |
//! | complete = target, and an unreadable file is now readable | the unreadable files |
//! | no checkpoint, no complete state, or unknown stream contents | all paths, then a deletion of older ones |
//! | a tree of a known state is missing | all paths, then a deletion of older ones |
//!
//! Older paths are deleted by the repository record at the end of the emission, so no path is
//! missing in the meantime.

use ax_git::state::{BranchAt, Limits, RepositoryState, Totals};
use ax_model::BranchHistory;
use gix::{ObjectId, bstr::BString};
use std::collections::BTreeSet;

/// Maximum number of unreadable files to list. A partial clone may lack every blob, and the full
/// list would not fit in a checkpoint.
pub const MAX_UNREADABLE: usize = 500;

/// Maximum number of branch additions in a history, which is stored in the repository record.
/// Beyond this, all paths are re-emitted and the history is reset.
pub const MAX_ORIGINS: usize = 200;

/// A state that the stream may contain, at least in part.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Written {
    /// The repository state.
    pub state: RepositoryState,
    /// Branch addition count when the state was emitted.
    pub as_of: u32,
}

/// A file that appears in a tree but could not be read.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Unreadable {
    /// Path relative to the repository root.
    pub path: BString,
    /// Blob ID.
    pub blob: ObjectId,
}

/// The unreadable files of a repository, which are retried later.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UnreadableFiles {
    /// The first [`MAX_UNREADABLE`] files.
    pub listed: BTreeSet<Unreadable>,
    /// Whether there are more files than are listed.
    pub more: bool,
}

impl UnreadableFiles {
    /// Adds a file, or sets `more` if the list is full.
    pub fn add(&mut self, file: Unreadable) {
        if self.listed.len() < MAX_UNREADABLE {
            self.listed.insert(file);
        } else {
            self.more = true;
        }
    }
}

/// The known state of a repository in the change stream.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Known {
    /// The last state that was fully emitted.
    pub complete: Option<(RepositoryState, Totals)>,
    /// Branch history at the time that the complete state was emitted.
    pub history: BranchHistory,
    /// States that may have been partly emitted.
    pub pending: Vec<Written>,
    /// Files in the complete state that could not be read.
    pub unreadable: UnreadableFiles,
    /// Whether the stream may be missing changes, or may contain unknown ones.
    pub lost: bool,
}

impl Known {
    /// Returns every state that the stream may contain, starting with the complete one.
    pub fn states(&self) -> impl Iterator<Item = &RepositoryState> {
        let complete = self.complete.iter().map(|(state, _)| state);
        complete.chain(self.pending.iter().map(|pending| &pending.state))
    }

    /// Returns the spreads under which the stream may contain paths.
    pub fn spreads(&self) -> BTreeSet<u32> {
        self.states().map(|state| state.spread).collect()
    }

    /// Returns the highest branch addition count that the stream may contain.
    pub fn most_additions(&self) -> u32 {
        let pending = self.pending.iter().map(|pending| pending.as_of);
        pending.chain([self.history.number]).max().unwrap_or_default()
    }

    fn is_pending(&self, target: &RepositoryState, as_of: u32) -> bool {
        self.pending.iter().any(|begun| begun.as_of == as_of && begun.state == *target)
    }
}

/// The action to take next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// The stream already contains the target state.
    Nothing,
    /// Changes must be emitted.
    Emit(Emission),
}

/// The plan for one emission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Emission {
    /// States to compare with, complete state first. One empty state if none can be compared.
    pub olds: Vec<Written>,
    /// Branch addition count for the emitted documents. It is at least the highest count that the
    /// stream may contain, and is higher if branches are added.
    pub as_of: u32,
    /// Branches that are not in the complete state.
    pub added: Vec<String>,
    /// Whether to finish by deleting all documents with a lower branch addition count.
    pub rewrites: bool,
    /// Whether to emit unchanged paths too.
    pub everything: bool,
    /// Size range of unchanged files to emit as well: above the smallest size limit that applies to
    /// any state in the stream, and up to the largest.
    pub sizes: Option<(u64, u64)>,
    /// Whether to emit unchanged notebooks as well.
    pub notebooks: bool,
    /// Whether to recompute the totals instead of adding to `base`. Requires `everything`.
    pub recount: bool,
    /// Whether the target still has to be recorded as pending.
    pub needs_intent: bool,
    /// Totals to add the differences to.
    pub base: Totals,
}

/// Decides the next step.
pub fn plan(known: &Known, target: &RepositoryState, now_ms: i64) -> Step {
    let (complete, totals) = match &known.complete {
        Some(complete) if !known.lost => complete,
        // The checkpoint may have been lost while the index still has the repository, so delete
        // nothing until its replacement is emitted.
        None if known.pending.is_empty() => {
            return Step::Emit(emit_everything(known, target, now_ms));
        }
        _ => return Step::Emit(rewrite(known, target, now_ms)),
    };
    if known.pending.is_empty() && complete == target {
        return Step::Nothing;
    }
    let olds = written(known);
    let states = || olds.iter().map(|old| &old.state);
    // If the rules have changed, there is no way to tell how a file was counted before.
    let rules = |state: &RepositoryState| Limits {
        max_file_bytes: 0,
        rules: state.limits.rules_except_notebooks(),
        ..state.limits
    };
    let recount = states().any(|old| rules(old) != rules(target));
    let everything = recount
        || states().any(|old| old.spread != target.spread)
        || known.history.origins.len() > MAX_ORIGINS;
    let sizes = sizes(states(), target);
    let notebooks =
        states().any(|old| old.limits.converts_notebooks() != target.limits.converts_notebooks());
    let added = added(complete, target);
    let as_of = as_of(known, target, everything || !added.is_empty());
    Step::Emit(Emission {
        everything,
        sizes,
        notebooks,
        recount,
        olds,
        as_of,
        added,
        rewrites: false,
        needs_intent: !known.is_pending(target, as_of),
        base: if recount { Totals::default() } else { *totals },
    })
}

/// Returns all states that the stream may contain, starting with the complete one.
fn written(known: &Known) -> Vec<Written> {
    let complete = known
        .complete
        .iter()
        .map(|(state, _)| Written { state: state.clone(), as_of: known.history.number });
    complete.chain(known.pending.iter().cloned()).collect()
}

/// Returns the branches that are in `target` but not in `complete`. Empty for a plain directory.
fn added(complete: &RepositoryState, target: &RepositoryState) -> Vec<String> {
    let is_known = |name: &&str| name.is_empty() || complete.names().any(|known| known == *name);
    target.names().filter(|name| !is_known(name)).map(str::to_owned).collect()
}

/// Returns the branch addition count for emitting `target`. Resuming an unfinished emission of the
/// same state reuses its count. A count allocated to another state is never reused.
fn as_of(known: &Known, target: &RepositoryState, adds: bool) -> u32 {
    let most = known.most_additions();
    let taken_up = most > known.history.number && known.is_pending(target, most);
    if adds && !taken_up { most.saturating_add(1) } else { most }
}

/// Returns the range of file sizes that some of the limits allow and others do not.
fn sizes<'a>(
    olds: impl Iterator<Item = &'a RepositoryState>,
    target: &'a RepositoryState,
) -> Option<(u64, u64)> {
    let limits = olds.chain([target]).map(|state| state.limits.max_file_bytes);
    let (least, most) =
        limits.fold((u64::MAX, 0), |(least, most), limit| (least.min(limit), most.max(limit)));
    (least < most).then_some((least, most))
}

/// Plans a retry of the unreadable files, once at least one has become readable. If the list was
/// truncated, everything is emitted.
pub fn retry_unreadable(known: &Known, target: &RepositoryState) -> Emission {
    let everything = known.unreadable.more;
    let as_of = known.history.number;
    Emission {
        olds: vec![Written { state: target.clone(), as_of }],
        as_of,
        added: Vec::new(),
        rewrites: false,
        everything,
        sizes: None,
        notebooks: false,
        recount: everything,
        needs_intent: true,
        base: match &known.complete {
            Some((_, totals)) if !everything => *totals,
            _ => Totals::default(),
        },
    }
}

/// Plans a full emission that is compared with all known states and then deletes older documents.
fn rewrite(known: &Known, target: &RepositoryState, now_ms: i64) -> Emission {
    // Also delete known paths individually, so that the stream does not retain them forever.
    Emission { olds: written(known), ..emit_everything(known, target, now_ms) }
}

/// Plans a full emission that skips the comparison and then deletes older documents.
pub fn emit_everything(known: &Known, target: &RepositoryState, now_ms: i64) -> Emission {
    // This must exceed the count on every path in the stream. An earlier checkpoint with unknown
    // counts may have been lost, so use the current time as a lower bound.
    let now = u32::try_from(now_ms / 1000).unwrap_or(0);
    let as_of = known.most_additions().saturating_add(1).max(now);
    let nothing = RepositoryState { branches: Vec::new(), ..target.clone() };
    Emission {
        olds: vec![Written { state: nothing, as_of }],
        as_of,
        added: Vec::new(),
        rewrites: true,
        everything: true,
        sizes: None,
        notebooks: false,
        recount: true,
        needs_intent: true,
        base: Totals::default(),
    }
}

/// Returns the time of the newest commit on the changed branches, in milliseconds since 1970.
/// Freshness is measured from this time. Returns `now_ms` if branches were only deleted.
pub fn moved_at_ms(
    target: &RepositoryState,
    committed_at_ms: &[i64],
    complete: Option<&RepositoryState>,
    now_ms: i64,
) -> i64 {
    let moved = |branch: &BranchAt| {
        complete.is_none_or(|old| !old.branches.iter().any(|known| known == branch))
    };
    let times = target.branches.iter().zip(committed_at_ms);
    times.filter(|(branch, _)| moved(branch)).map(|(_, at)| *at).max().unwrap_or(now_ms)
}

#[cfg(test)]
mod tests;
