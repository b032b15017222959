//! Plans an emission from what the stream may hold and what the repository shows. Pure.
//!
//! The stream holds the last *complete* state, and possibly parts of each *pending* one: a state whose emission
//! began and did not end. So the new state is compared with all of them, and a path is emitted when it differs from
//! any. A comparison with the complete one alone would miss a path that an unfinished emission changed, and that was
//! changed back since.
//!
//! | known | the step |
//! |---|---|
//! | complete = target, nothing pending | nothing |
//! | complete and pending states | their differences from the target |
//! | the same, with other facts of the repository | the repository's record |
//! | the same, with another limit on sizes | also the files of sizes between the limits |
//! | the same, with another spread, by other rules, through other filters or after a purge | all paths |
//! | a branch that the complete state does not show | its differences from another one (`branches.rs`) |
//! | complete = target, and an unreadable file can be read | the unreadable files |
//! | nothing, no complete state, or what the stream holds is not known | all paths, and that older ones are gone |
//! | a tree of a known state is gone | the same |
//!
//! Older paths are deleted by the repository's record at the end of such an emission, so that none is missing
//! meanwhile.

use ax_model::{BranchHistory, RepositoryFacts};
use gix::{ObjectId, bstr::BString};
use std::collections::BTreeSet;

/// Most unreadable files that are listed. A partial clone may lack every blob, and such a list would not fit into a
/// checkpoint.
pub const MAX_UNREADABLE: usize = 500;

/// Most branch additions in a history. With more, all paths are emitted again and the history begins anew, since it is
/// part of the repository's record.
pub const MAX_ORIGINS: usize = 200;

/// A branch and what it shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BranchAt {
    /// Name without `refs/heads/`; empty for a plain directory.
    pub name: String,
    /// Commit in hex; empty for a plain directory.
    pub commit: String,
    /// Root tree.
    pub tree: ObjectId,
}

/// Version of the rules by which bytes become text or are left out. Raise it with any change of them: then everything
/// is emitted again.
pub const RULES: u32 = 2;

/// Limits on what is emitted of the branches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Limits {
    /// Largest file whose text is emitted, in bytes.
    pub max_file_bytes: u64,
    /// [`RULES`] of that time; 0 when unknown.
    pub rules: u32,
    /// The stamp of the filters; 0 for none.
    pub filters: u64,
    /// When content was last purged, in milliseconds since 1970; 0 for never.
    pub purged_at_ms: i64,
}

impl Limits {
    /// Limits with the current rules.
    pub fn new(max_file_bytes: u64) -> Self {
        Self { max_file_bytes, rules: RULES, filters: 0, purged_at_ms: 0 }
    }
}

/// A state of a repository. Its branches are in order of preference.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RepositoryState {
    /// Branches.
    pub branches: Vec<BranchAt>,
    /// Number of shards that its paths are spread over.
    pub spread: u32,
    /// Limits by which texts are left out.
    pub limits: Limits,
    /// Facts of the repository. When only they differ, its record is emitted without any path.
    pub facts: RepositoryFacts,
}

impl RepositoryState {
    /// Names of its branches.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.branches.iter().map(|branch| branch.name.as_str())
    }
}

/// A state that the stream may hold, at least in part.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Written {
    /// The state.
    pub state: RepositoryState,
    /// The number of branch additions when it was emitted.
    pub as_of: u32,
}

/// A file that is in a tree and could not be read.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Unreadable {
    /// Path from the root.
    pub path: BString,
    /// Its blob.
    pub blob: ObjectId,
}

/// Unreadable files of a repository. They are tried again.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UnreadableFiles {
    /// The first ones, at most [`MAX_UNREADABLE`].
    pub listed: BTreeSet<Unreadable>,
    /// There are more.
    pub more: bool,
}

impl UnreadableFiles {
    /// Adds a file while there is room.
    pub fn add(&mut self, file: Unreadable) {
        if self.listed.len() < MAX_UNREADABLE {
            self.listed.insert(file);
        } else {
            self.more = true;
        }
    }
}

/// Counts over all branches of a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Totals {
    /// Distinct paths.
    pub num_files: u64,
    /// Bytes of text over all versions.
    pub num_bytes: u64,
    /// Versions whose text is left out.
    pub num_skipped: u64,
}

/// What is known about a repository's changes in the stream.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Known {
    /// The state whose changes are all in the stream.
    pub complete: Option<(RepositoryState, Totals)>,
    /// History of the branches of the complete state, as of its emission.
    pub history: BranchHistory,
    /// States whose changes may be partly in the stream.
    pub pending: Vec<Written>,
    /// Files of the complete state that could not be read.
    pub unreadable: UnreadableFiles,
    /// The stream may hold less, or also something else.
    pub lost: bool,
}

impl Known {
    /// Every state that the stream may hold, the complete one first.
    pub fn states(&self) -> impl Iterator<Item = &RepositoryState> {
        let complete = self.complete.iter().map(|(state, _)| state);
        complete.chain(self.pending.iter().map(|pending| &pending.state))
    }

    /// The spreads with which the stream may hold paths.
    pub fn spreads(&self) -> BTreeSet<u32> {
        self.states().map(|state| state.spread).collect()
    }

    /// The largest count of branch additions that the stream may hold.
    pub fn most_additions(&self) -> u32 {
        let pending = self.pending.iter().map(|pending| pending.as_of);
        pending.chain([self.history.number]).max().unwrap_or_default()
    }

    fn is_pending(&self, target: &RepositoryState, as_of: u32) -> bool {
        self.pending.iter().any(|begun| begun.as_of == as_of && begun.state == *target)
    }
}

/// The next step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// The stream holds the target.
    Nothing,
    /// Emit this.
    Emit(Emission),
}

/// What to emit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Emission {
    /// States to compare with, the complete one first. An empty one when none can be compared.
    pub olds: Vec<Written>,
    /// The number of branch additions for the emitted documents: at least the greatest that the stream may hold, and
    /// greater when branches are added.
    pub as_of: u32,
    /// Branches that the complete state does not have.
    pub added: Vec<String>,
    /// At the end, delete all documents with a smaller number of additions.
    pub rewrites: bool,
    /// Also emit unchanged paths.
    pub everything: bool,
    /// Also emit unchanged files with a size in this range: above the smallest limit under which the stream may have
    /// got files, and up to the largest.
    pub sizes: Option<(u64, u64)>,
    /// Count everything again, and do not add to `base`. Only with `everything`.
    pub recount: bool,
    /// The target is not yet recorded as pending.
    pub needs_intent: bool,
    /// Counts that the differences are added to.
    pub base: Totals,
}

/// Decides the next step.
pub fn plan(known: &Known, target: &RepositoryState, now_ms: i64) -> Step {
    let (complete, totals) = match &known.complete {
        Some(complete) if !known.lost => complete,
        // The checkpoint may be lost, and the index have it: nothing is deleted before its successor is there.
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
    // Under other rules nobody knows any more how a file was counted.
    let rules = |state: &RepositoryState| Limits { max_file_bytes: 0, ..state.limits };
    let recount = states().any(|old| rules(old) != rules(target));
    let everything = recount
        || states().any(|old| old.spread != target.spread)
        || known.history.origins.len() > MAX_ORIGINS;
    let sizes = sizes(states(), target);
    let added = added(complete, target);
    let as_of = as_of(known, target, everything || !added.is_empty());
    Step::Emit(Emission {
        everything,
        sizes,
        recount,
        olds,
        as_of,
        added,
        rewrites: false,
        needs_intent: !known.is_pending(target, as_of),
        base: if recount { Totals::default() } else { *totals },
    })
}

/// All that the stream may hold, the complete state first.
fn written(known: &Known) -> Vec<Written> {
    let complete = known
        .complete
        .iter()
        .map(|(state, _)| Written { state: state.clone(), as_of: known.history.number });
    complete.chain(known.pending.iter().cloned()).collect()
}

/// The branches that `target` has and `complete` has not. None for a plain directory.
fn added(complete: &RepositoryState, target: &RepositoryState) -> Vec<String> {
    let is_known = |name: &&str| name.is_empty() || complete.names().any(|known| known == *name);
    target.names().filter(|name| !is_known(name)).map(str::to_owned).collect()
}

/// The number of additions for an emission of `target`. An unfinished emission of the same state is continued with
/// its number. A number that belongs to another state is never used again.
fn as_of(known: &Known, target: &RepositoryState, adds: bool) -> u32 {
    let most = known.most_additions();
    let taken_up = most > known.history.number && known.is_pending(target, most);
    if adds && !taken_up { most.saturating_add(1) } else { most }
}

/// The range of file sizes that one limit allows and another one does not.
fn sizes<'a>(
    olds: impl Iterator<Item = &'a RepositoryState>,
    target: &'a RepositoryState,
) -> Option<(u64, u64)> {
    let limits = olds.chain([target]).map(|state| state.limits.max_file_bytes);
    let (least, most) =
        limits.fold((u64::MAX, 0), |(least, most), limit| (least.min(limit), most.max(limit)));
    (least < most).then_some((least, most))
}

/// Emits the files that could not be read, since at least one of them can be read now. When there are more of them than
/// are listed, everything is emitted.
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
        recount: everything,
        needs_intent: true,
        base: match &known.complete {
            Some((_, totals)) if !everything => *totals,
            _ => Totals::default(),
        },
    }
}

/// Compares with all known states and emits everything. Deletes older documents at the end.
fn rewrite(known: &Known, target: &RepositoryState, now_ms: i64) -> Emission {
    // Known paths are also deleted one by one, so that the stream does not keep them for ever.
    Emission { olds: written(known), ..emit_everything(known, target, now_ms) }
}

/// Emits everything without comparing, and deletes older documents at the end.
pub fn emit_everything(known: &Known, target: &RepositoryState, now_ms: i64) -> Emission {
    // Greater than the number of any path in the stream. The repository may have had an earlier checkpoint, which was
    // lost, and whose numbers nobody knows: so the time has to do.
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
        recount: true,
        needs_intent: true,
        base: Totals::default(),
    }
}

/// Time of the newest commit among the changed branches, in milliseconds since 1970. Freshness is measured from it.
/// `now_ms` when branches were only deleted.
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
