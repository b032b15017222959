//! Finds the events of one push. All functions block.

use super::{ActiveMonitors, Push, catalogue::ParsedMonitor, short_id};
use ax_cluster::monitors::{Event, derive_id};
use ax_engine::{CommitMatcher, CommitSource, SearchOptions, Stop, Trigrams};
use ax_git::tree_diff::git_path;
use ax_git_service::{Changes, CommitReader, Comparison, unlimited_graph};
use ax_history::{Graph, HistoryError, MovedCommit};
use ax_model::{CodedError, now_ms};
use ax_proto::{
    changes::{CommitHeader, DiffPart},
    search::CommitMatch,
};
use gix::{ObjectId, Repository};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

/// Maximum number of events for one monitor in one push. The last one counts the others.
const MAX_EVENTS: usize = 100;
/// The time that one monitor may spend on one commit. A slower one is skipped for the rest of the push.
const MATCH_TIME: Duration = Duration::from_secs(2);

/// The limits for checking a push while the repository's next push waits.
const QUICK_TIME: Duration = Duration::from_millis(200);
const QUICK_COMMITS: usize = 50;

/// How much work a check may do.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effort {
    Quick,
    Unlimited,
}

/// Returns the events of a push. A push that cannot be checked also causes an event, which says why.
/// Returns `None` if a quick check was not enough.
pub(super) fn events(push: &Push, monitors: &ActiveMonitors, effort: Effort) -> Option<Vec<Event>> {
    let deadline = (effort == Effort::Quick).then(|| Instant::now() + QUICK_TIME);
    let relevant = monitors
        .0
        .values()
        .filter(|monitor| monitor.query.expr.may_match_repository(&push.registration.name));
    let mut watches: Vec<_> = relevant
        .map(|monitor| Watch { push, monitor, events: Vec::new(), gap: None, is_too_slow: false })
        .collect();
    if !watches.is_empty()
        && let Err(error) = check_commits(push, &mut watches, deadline)
    {
        if effort == Effort::Quick {
            return None;
        }
        watches.iter_mut().for_each(|watch| watch.gap = Some(error.message.clone()));
    }
    Some(watches.into_iter().flat_map(Watch::into_events).collect())
}

/// Checks whether the push may have dropped commits from the default branch.
pub(super) fn rewrites_default(push: &Push) -> bool {
    let (repo, (name, new)) = (ax_git::source::thread_handle(&push.repo), &push.after[0]);
    let old = push.before.iter().find(|old| old.0 == *name).or(push.before.first());
    old.is_some_and(|(_, old)| {
        !ax_history::divergence(&unlimited_graph(&repo), *new, *old)
            .is_ok_and(|divergence| divergence.commits.is_empty())
    })
}

fn check_commits(
    push: &Push,
    watches: &mut [Watch<'_>],
    deadline: Option<Instant>,
) -> Result<(), CodedError> {
    let repo = ax_git::source::thread_handle(&push.repo);
    let graph = deadline.map_or_else(|| unlimited_graph(&repo), |at| Graph::new(&repo, at));
    let head = push.after.first().map(|(_, id)| *id);
    let mut reader =
        CommitReader::new((&repo, &graph), &push.registration, &push.filter, (head, &push.after));
    if let Some((name, _)) = push.before.first().filter(|(_, id)| !repo.has_object(*id)) {
        let gap = format!("{name} was rewritten, and git no longer has its earlier commits");
        watches.iter_mut().for_each(|watch| watch.gap = Some(gap.clone()));
    }
    let mut commits = pushed_commits(push, &repo, &graph)?;
    let mut atoms = watches.iter().flat_map(|watch| watch.monitor.query.atoms());
    if atoms.any(|(atom, _)| matches!(atom, ax_query::Atom::Branch(branch) if !branch.is_head())) {
        let inherited = inherited_commits(push, &repo, &graph, &commits)?;
        commits.extend(inherited.into_iter().map(|commit| (commit, false)));
    }
    if deadline.is_some() && commits.len() > QUICK_COMMITS {
        return Err(HistoryError::Timeout.into());
    }
    for (moved, is_dropped) in commits {
        let MovedCommit { id, before, after, .. } = moved;
        let (branches, mut earlier) =
            if is_dropped { (before, Vec::new()) } else { (after, before) };
        let mut changes = reader.changes(id, &branches, Comparison::Effective)?;
        let header = reader.header(id, branches)?;
        earlier.retain(|branch| was_checked(push, &reader, branch, &changes.parts));
        let gap = gap(id, &changes, is_dropped).filter(|_| earlier.is_empty());
        if is_dropped {
            reverse(&mut changes.parts);
        }
        let trigrams = Trigrams::new(&header, &changes.parts);
        let commit =
            Commit { id: id.to_string(), header, earlier, parts: changes.parts, is_dropped };
        for watch in watches.iter_mut() {
            if gap.is_some() {
                watch.gap.clone_from(&gap);
            }
            if !watch.is_too_slow && watch.monitor.prefilter.may_match(&trigrams) {
                watch.check(&commit, deadline);
            }
            graph.check_deadline()?; // an interrupted read or match has a wrong result
        }
    }
    Ok(())
}

/// Checks whether monitors saw all files in `parts` when their commit was pushed to `branch`, whose
/// ignore file may have excluded some. A repeated event is harmless, because it has the same ID.
fn was_checked(push: &Push, reader: &CommitReader<'_>, branch: &str, parts: &[DiffPart]) -> bool {
    let head = push.before.iter().skip(1).find(|(name, _)| name == branch);
    let Some(Ok(selection)) = head.map(|(_, id)| reader.selection(*id)) else { return true };
    let mut files = parts.iter().flat_map(|part| &part.files);
    files.all(|file| git_path(&file.path).is_none_or(|path| selection.has_file(&path)))
}

/// Returns why some of a commit's changes cannot be checked.
fn gap(id: ObjectId, changes: &Changes, is_dropped: bool) -> Option<String> {
    let reason = if changes.is_incomplete && !changes.predates_purge {
        "is too large, or has files that cannot be read"
    } else if changes.is_shallow && !is_dropped {
        "has unknown changes, because the shallow clone lacks its parent"
    } else if changes.predates_purge && !is_dropped {
        "changes a purged path, and is not dated after the purge"
    } else {
        return None;
    };
    Some(format!("commit {id} {reason}"))
}

/// Returns the commits that reached a branch, and with a true flag, those that a force push dropped
/// from the default branch.
fn pushed_commits(
    push: &Push,
    repo: &Repository,
    graph: &Graph<'_>,
) -> Result<Vec<(MovedCommit, bool)>, CodedError> {
    let (mut before, default) = (push.before.clone(), &push.after[0].0);
    // The choice of another default branch, or a new name for it, is not a push.
    match before.iter().position(|(name, _)| name == default) {
        Some(place) => before.swap(0, place),
        None => before.iter_mut().take(1).for_each(|(name, _)| name.clone_from(default)),
    }
    // After a force push, git may have deleted an old head. Only the time then shows what is new.
    let mut since = i64::MIN;
    for (name, _) in before.extract_if(.., |(_, id)| !repo.has_object(*id)) {
        if name == *default {
            since = push.recorded.at_ms / 1000;
        }
    }
    let moved = ax_history::moved_commits(graph, &before, &push.after)?;
    let imported = imported_commits(push, graph, &moved)?;
    let is_pushed = |commit: &MovedCommit| commit.time >= since && !imported.contains(&commit.id);
    let pushed = moved.into_iter().filter(is_pushed).filter_map(|commit| {
        let is_dropped = commit.before.contains(default);
        let has_new_branch = commit.after.iter().any(|name| !commit.before.contains(name));
        (is_dropped || has_new_branch).then_some((commit, is_dropped))
    });
    Ok(pushed.collect())
}

/// Returns the default branch's commits that the push merged into other existing branches. `pushed`
/// lists them only for the default branch, if at all.
fn inherited_commits(
    push: &Push,
    repo: &Repository,
    graph: &Graph<'_>,
    pushed: &[(MovedCommit, bool)],
) -> Result<Vec<MovedCommit>, CodedError> {
    let (default, mut found) = (&push.after[0].0, std::collections::BTreeMap::new());
    let unmerged: BTreeSet<_> = pushed
        .iter()
        .filter(|(commit, _)| !commit.after.contains(default))
        .map(|(commit, _)| commit.id)
        .collect();
    for new @ (name, id) in &push.after[1..] {
        let old =
            push.before.iter().find(|old| old.0 == *name && old.1 != *id && repo.has_object(old.1));
        let Some(old) = old else { continue };
        let moved =
            ax_history::moved_commits(graph, std::slice::from_ref(old), std::slice::from_ref(new))?;
        for commit in moved
            .into_iter()
            .filter(|commit| commit.before.is_empty() && !unmerged.contains(&commit.id))
        {
            let on_default = MovedCommit {
                before: vec![default.clone()],
                after: vec![default.clone()],
                ..commit
            };
            found
                .entry((commit.time, commit.id))
                .or_insert(on_default)
                .after
                .insert(0, name.clone());
        }
    }
    Ok(found.into_values().collect())
}

/// Returns the commits that only appear because their branch is no longer over the limit.
fn imported_commits(
    push: &Push,
    graph: &Graph<'_>,
    moved: &[MovedCommit],
) -> Result<BTreeSet<ObjectId>, CodedError> {
    let was_indexed = |branch: &String| push.before.iter().any(|(name, _)| name == branch);
    let appeared = moved
        .iter()
        .filter(|commit| !commit.after.is_empty() && !commit.after.iter().any(was_indexed));
    let appeared: BTreeSet<_> = appeared.map(|commit| commit.id).collect();
    let tips: BTreeSet<_> = push.recorded.tips_over_limit.iter().collect();
    let mut next: Vec<_> =
        appeared.iter().copied().filter(|id| tips.contains(&short_id(id))).collect();
    let mut imported = BTreeSet::new();
    while let Some(id) = next.pop() {
        if appeared.contains(&id) && imported.insert(id) {
            next.extend(graph.parents(id)?);
        }
    }
    Ok(imported)
}

/// Swaps the added and the removed lines.
fn reverse(parts: &mut [DiffPart]) {
    let files = parts.iter_mut().flat_map(|part| &mut part.files);
    files.flat_map(|file| file.runs.iter_mut().step_by(3)).for_each(|start| *start ^= 1);
}

struct Commit {
    id: String,
    header: CommitHeader,
    /// Its branches before the push.
    earlier: Vec<String>,
    parts: Vec<DiffPart>,
    is_dropped: bool,
}

/// One monitor during one push.
struct Watch<'a> {
    push: &'a Push,
    monitor: &'a ParsedMonitor,
    events: Vec<Event>,
    /// Why a part of the push was not checked.
    gap: Option<String>,
    is_too_slow: bool,
}

impl Watch<'_> {
    fn check(&mut self, commit: &Commit, deadline: Option<Instant>) {
        let stop = Stop::at(deadline.unwrap_or_else(|| Instant::now() + MATCH_TIME));
        match self.new_match(commit, &stop) {
            _ if stop.is_due() => {
                self.gap = Some(format!("the query took too long on commit {}", commit.id));
                self.is_too_slow = true;
            }
            Err(error) => self.gap = Some(error.to_string()),
            Ok(None) => {}
            Ok(Some(_)) if self.events.len() == MAX_EVENTS => {
                self.events[MAX_EVENTS - 1].num_more += 1
            }
            Ok(Some(found)) => self.events.push(Event {
                branches: commit.header.branches.clone(),
                num_added: found.num_added,
                num_removed: found.num_removed,
                dropped: commit.is_dropped,
                ..self.event(&commit.id, if commit.is_dropped { "dropped" } else { "pushed" })
            }),
        }
    }

    /// Returns the match, unless the commit already matched on its earlier branches.
    fn new_match(
        &self,
        commit: &Commit,
        stop: &Stop,
    ) -> ax_engine::Result<Option<Box<CommitMatch>>> {
        let options = SearchOptions { count_only: true, ..SearchOptions::default() };
        let mut matcher = CommitMatcher::new(&self.monitor.query, options, stop)?;
        let Push { registration, facts, default_branch, .. } = self.push;
        let source = CommitSource {
            repo: &registration.name,
            facts: *facts,
            default_branch,
            id: &commit.id,
        };
        let mut find =
            |header: &CommitHeader| matcher.find(source, header, commit.parts.iter().map(Ok));
        let Some(found) = find(&commit.header)? else { return Ok(None) };
        let earlier = CommitHeader { branches: commit.earlier.clone(), ..commit.header.clone() };
        let is_new = commit.earlier.is_empty() || find(&earlier)?.is_none();
        Ok(found.history.filter(|_| is_new))
    }

    fn event(&self, commit: &str, kind: &str) -> Event {
        let (monitor, repo) = (&self.monitor.record, &self.push.registration.name);
        let epoch = format!("{}.{}", monitor.created_at_ms, self.push.recorded.num_drops);
        Event {
            id: derive_id(&[&monitor.id, &epoch, repo, commit, kind]),
            monitor: monitor.id.clone(),
            monitor_created_at_ms: monitor.created_at_ms,
            repo: repo.clone(),
            commit: commit.to_owned(),
            at_ms: now_ms(),
            ..Event::default()
        }
    }

    fn into_events(mut self) -> Vec<Event> {
        let Push { before, after, .. } = self.push;
        if let Some(unchecked) = self.gap.take() {
            let (branch, id) =
                after.iter().find(|head| !before.contains(head)).unwrap_or(&after[0]);
            let event = self.event(&id.to_string(), "unchecked");
            self.events.push(Event { unchecked, branches: vec![branch.clone()], ..event });
        }
        self.events
    }
}
