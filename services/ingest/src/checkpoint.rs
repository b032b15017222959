//! Converts [`Known`] and [`RepositoryState`] to and from checkpoints.

use crate::{
    plan::{Known, Unreadable, UnreadableFiles, Written},
    watermarks::Watermarks,
};
use ax_cluster::{facts_from_proto, facts_to_proto};
use ax_git::state::{BranchAt, Limits, RepositoryState, Totals};
use ax_model::{BranchHistory, BranchOrigin, RepoName, VersionToken};
use ax_proto::cluster::{
    BranchAddition, BranchPosition, EmissionLimits, HistoryHead, IngestCheckpoint,
    MonitoredBranches, PendingEmission, RepositoryFacts, UnreadableFile,
};
use bytes::Bytes;
use gix::ObjectId;
use std::collections::BTreeSet;

/// Reads the known state of the stream `log_id` from a checkpoint. The result is empty if the
/// checkpoint is invalid or belongs to another stream. Everything is then re-emitted, which is
/// better than stalling the repository.
pub fn read(checkpoint: Option<&IngestCheckpoint>, log_id: &str) -> Known {
    let Some(checkpoint) = checkpoint.filter(|known| known.log_id == log_id) else {
        return Known::default();
    };
    let mut known = Known { lost: checkpoint.lost, ..Known::default() };
    for PendingEmission { branches, spread, limits, as_of, facts } in &checkpoint.pending {
        match read_state(branches, *spread, *limits, facts) {
            Some(state) => known.pending.push(Written { state, as_of: *as_of }),
            None => return Known::default(),
        }
    }
    if checkpoint.at_ms != 0 {
        let totals = Totals {
            num_files: checkpoint.num_files,
            num_bytes: checkpoint.num_bytes,
            num_skipped: checkpoint.num_skipped,
        };
        let IngestCheckpoint { branches, spread, limits, facts, .. } = checkpoint;
        let at = read_state(branches, *spread, *limits, facts);
        known.complete = at.map(|at| (at, totals));
        known.history = history(checkpoint);
        known.unreadable = unreadable(checkpoint);
    }
    known
}

/// Maximum number of unfinished emissions in a checkpoint. Beyond this, it is cheaper to re-emit
/// the whole repository.
const MAX_PENDING: usize = 8;

/// Builds the checkpoint for a finished emission: `target` is complete and nothing is pending.
pub fn complete(
    name: &RepoName,
    log_id: &str,
    (target, history): (&RepositoryState, &BranchHistory),
    (totals, unreadable): (Totals, &UnreadableFiles),
    (version, watermarks): (&VersionToken, &Watermarks),
    now_ms: i64,
) -> IngestCheckpoint {
    IngestCheckpoint {
        name: name.to_string(),
        branches: branches(target),
        spread: target.spread,
        num_files: totals.num_files,
        num_bytes: totals.num_bytes,
        num_skipped: totals.num_skipped,
        version: version.to_string(),
        at_ms: now_ms.max(1), // zero means that no emission has completed yet
        pending: Vec::new(),
        log_id: log_id.to_owned(),
        limits: Some(limits(target)),
        unreadable: unreadable.listed.iter().map(file).collect(),
        unreadable_more: unreadable.more,
        num_additions: history.number,
        rewritten: history.rewritten,
        additions: history.origins.iter().map(addition).collect(),
        facts: facts_to_proto(target.facts.without_defaults()),
        marks: watermarks.to_proto(),
        ..Default::default() // takeover fields are filled in before saving
    }
}

/// Builds the checkpoint for a removed repository. Any later emission gets a higher branch addition
/// count than all earlier ones.
pub fn removed(
    name: &RepoName,
    log_id: &str,
    target: (&RepositoryState, &BranchHistory),
    reached: (&VersionToken, &Watermarks),
    now_ms: i64,
) -> IngestCheckpoint {
    let found = (Totals::default(), &UnreadableFiles::default());
    let done = complete(name, log_id, target, found, reached, now_ms);
    IngestCheckpoint { removed_at_ms: done.at_ms, ..done }
}

/// Adds `target` to the pending states of `checkpoint`. A checkpoint for another stream is
/// replaced. If there are too many states, only the newest for each spread is retained, because the
/// spread determines which shards may contain paths.
pub fn with_pending(
    name: &RepoName,
    log_id: &str,
    checkpoint: Option<IngestCheckpoint>,
    target: &Written,
) -> IngestCheckpoint {
    let monitored = checkpoint.as_ref().and_then(monitored);
    let mut checkpoint = checkpoint.filter(|known| known.log_id == log_id).unwrap_or_else(|| {
        let (name, log_id) = (name.to_string(), log_id.to_owned());
        IngestCheckpoint { name, log_id, monitored, ..Default::default() }
    });
    let pending = pending(&target.state, target.as_of);
    if !checkpoint.pending.contains(&pending) {
        checkpoint.pending.push(pending);
    }
    if checkpoint.pending.len() > MAX_PENDING {
        checkpoint.lost = true;
        let mut spreads = BTreeSet::new();
        let is_newest = |begun: &PendingEmission| spreads.insert(begun.spread);
        checkpoint.pending = checkpoint.pending.into_iter().rev().filter(is_newest).collect();
        checkpoint.pending.reverse();
    }
    checkpoint
}

/// Returns the commits of the complete state's branches. A plain directory has none.
pub fn heads(checkpoint: &IngestCheckpoint) -> Vec<HistoryHead> {
    let branches = checkpoint.branches.iter().filter(|branch| !branch.commit.is_empty());
    branches
        .map(|branch| HistoryHead { name: branch.name.clone(), commit: branch.commit.clone() })
        .collect()
}

/// Returns the branches up to which monitors have run, or `None` before the first import ends.
pub fn monitored(checkpoint: &IngestCheckpoint) -> Option<MonitoredBranches> {
    match checkpoint.at_ms {
        _ if checkpoint.removed_at_ms > 0 => None,
        0 => checkpoint.monitored.clone().filter(|monitored| monitored.at_ms > 0),
        at_ms => Some(MonitoredBranches {
            heads: heads(checkpoint),
            at_ms,
            ..checkpoint.monitored.clone().unwrap_or_default()
        }),
    }
}

fn pending(state: &RepositoryState, as_of: u32) -> PendingEmission {
    PendingEmission {
        branches: branches(state),
        spread: state.spread,
        limits: Some(limits(state)),
        as_of,
        facts: facts_to_proto(state.facts.without_defaults()),
    }
}

fn branches(state: &RepositoryState) -> Vec<BranchPosition> {
    let branch = |at: &BranchAt| BranchPosition {
        name: at.name.clone(),
        commit: at.commit.clone(),
        tree: at.tree.to_string(),
    };
    state.branches.iter().map(branch).collect()
}

fn limits(state: &RepositoryState) -> EmissionLimits {
    let Limits { max_file_bytes, rules, filters, purged_at_ms } = state.limits;
    EmissionLimits { max_file_bytes, rules, filters, purged_at_ms }
}

fn addition(origin: &BranchOrigin) -> BranchAddition {
    let BranchOrigin { number, branch, from } = origin.clone();
    BranchAddition { number, branch, from }
}

fn history(checkpoint: &IngestCheckpoint) -> BranchHistory {
    let origin = |addition: &BranchAddition| {
        let BranchAddition { number, branch, from } = addition.clone();
        BranchOrigin { number, branch, from }
    };
    let origins = checkpoint.additions.iter().map(origin).collect();
    BranchHistory { number: checkpoint.num_additions, rewritten: checkpoint.rewritten, origins }
}

fn file(file: &Unreadable) -> UnreadableFile {
    let bytes = Bytes::copy_from_slice;
    UnreadableFile { path: bytes(&file.path), blob: bytes(file.blob.as_slice()) }
}

fn unreadable(checkpoint: &IngestCheckpoint) -> UnreadableFiles {
    let file = |file: &UnreadableFile| {
        let blob = ObjectId::try_from(&file.blob[..]).ok()?;
        Some(Unreadable { path: file.path.to_vec().into(), blob })
    };
    let listed = checkpoint.unreadable.iter().filter_map(file).collect();
    UnreadableFiles { listed, more: checkpoint.unreadable_more }
}

fn read_state(
    branches: &[BranchPosition],
    spread: u32,
    limits: Option<EmissionLimits>,
    facts: &Option<RepositoryFacts>,
) -> Option<RepositoryState> {
    let branch = |at: &BranchPosition| {
        let tree = ObjectId::from_hex(at.tree.as_bytes()).ok()?;
        Some(BranchAt { name: at.name.clone(), commit: at.commit.clone(), tree })
    };
    let branches = branches.iter().map(branch).collect::<Option<Vec<_>>>()?;
    let EmissionLimits { max_file_bytes, rules, filters, purged_at_ms } =
        limits.unwrap_or_default();
    let facts = facts_from_proto(facts.as_ref()).with_defaults();
    Some(RepositoryState {
        branches,
        spread,
        limits: Limits { max_file_bytes, rules, filters, purged_at_ms },
        facts,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::Generation;

    fn somewhere(n: u8) -> RepositoryState {
        let tree = ObjectId::Sha1([n; 20]);
        let branch = BranchAt { name: "main".into(), commit: "c".into(), tree };
        let facts = ax_model::RepositoryFacts { fork: true, rank: n.into(), ..Default::default() };
        RepositoryState { branches: vec![branch], spread: 3, limits: Limits::new(7), facts }
    }

    fn written(n: u8) -> Written {
        Written { state: somewhere(n), as_of: n.into() }
    }

    #[test]
    fn checkpoint_round_trips() {
        let name = RepoName::new("r").unwrap();
        let totals = Totals { num_files: 1, num_bytes: 2, num_skipped: 3 };
        let token = VersionToken::new(Generation(1));
        let mut unreadable = UnreadableFiles { more: true, ..Default::default() };
        unreadable.add(Unreadable { path: b"\xff/a".into(), blob: ObjectId::Sha1([9; 20]) });
        let history = BranchHistory::rewritten(2).with(3, [("main", Some("old"))], &["main"]);
        let target = (&somewhere(1), &history);
        let mut watermarks = Watermarks::default();
        watermarks.raise(ax_model::ShardId(2), ax_model::Offset(7), &Default::default());
        let reached = (&token, &watermarks);
        let done = complete(&name, "log", target, (totals, &unreadable), reached, 5);
        assert_eq!(done.marks, watermarks.to_proto());
        let both = with_pending(&name, "log", Some(done), &written(2));
        let complete = Some((somewhere(1), totals));
        let pending = vec![written(2)];
        let known = Known { complete, history, pending, unreadable, lost: false };
        assert_eq!(read(Some(&both), "log"), known);
        assert_eq!(with_pending(&name, "log", Some(both.clone()), &written(2)), both, "only once");
    }

    #[test]
    fn no_state_is_complete_before_the_first_emission_ends() {
        let name = RepoName::new("r").unwrap();
        let begun = with_pending(&name, "log", None, &written(2));
        assert_eq!(
            read(Some(&begun), "log"),
            Known { pending: vec![written(2)], ..Known::default() }
        );
        assert_eq!(read(None, "log"), Known::default());
    }

    #[test]
    fn overflow_of_pending_states_preserves_their_spreads_and_additions() {
        let name = RepoName::new("r").unwrap();
        let begin = |checkpoint, n: u8| {
            let state = RepositoryState { spread: (n % 2).into(), ..somewhere(n) };
            Some(with_pending(&name, "log", checkpoint, &Written { state, as_of: n.into() }))
        };
        let full = (0..MAX_PENDING as u8).fold(None, begin);
        let known = read(full.as_ref(), "log");
        assert_eq!((known.pending.len(), known.lost), (MAX_PENDING, false));
        let known = read(begin(full, 20).as_ref(), "log");
        assert_eq!((known.pending.len(), known.lost), (2, true));
        assert_eq!(known.spreads(), BTreeSet::from([0, 1]));
        assert_eq!(known.most_additions(), 20);
    }

    #[test]
    fn checkpoint_of_another_stream_is_ignored() {
        let name = RepoName::new("r").unwrap();
        let begun = with_pending(&name, "old", None, &written(2));
        assert_eq!(read(Some(&begun), "new"), Known::default());
        let again = with_pending(&name, "new", Some(begun), &written(3));
        assert_eq!(read(Some(&again), "new").pending, [written(3)]);
    }

    #[test]
    fn malformed_checkpoint_is_ignored() {
        let name = RepoName::new("r").unwrap();
        let mut broken = with_pending(&name, "log", None, &written(2));
        broken.pending[0].branches[0].tree = "not hex".into();
        assert_eq!(read(Some(&broken), "log"), Known::default());
    }
}
