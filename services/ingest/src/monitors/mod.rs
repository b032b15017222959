//! Matches each pushed commit against the monitors, and submits the events.
//!
//! A push is the difference between the checkpoint's branches and the new ones. Its events are
//! stored before the checkpoint moves on, so a crash can repeat them but not lose them. An import,
//! a rebuild and a re-emission move no branch, and therefore cause no events.
//!
//! A push that takes too long to check is stored in the checkpoint instead, and `DeferredPushes`
//! checks it in the background, so that it does not delay the next push.

mod catalogue;
mod deferred;
mod detect;

pub use catalogue::ActiveMonitors;
pub(crate) use catalogue::MonitorCatalogue;
pub(crate) use deferred::DeferredPushes;

use crate::{Deps, IngestError};
use ax_cluster::monitors::Event;
use ax_content::Filter;
use ax_git::source::Snapshot;
use ax_history::Head;
use ax_model::{ContentHash, RepositoryFacts};
use ax_proto::cluster::{
    DeferredPush, HistoryHead, IngestCheckpoint, MonitoredBranches, Registration,
};
use detect::Effort;
use gix::ObjectId;
use prost::Message as _;

/// Limits the size of a checkpoint.
const MAX_TIPS_OVER_LIMIT: usize = 2_000;
/// The room for deferred pushes in a checkpoint: about 2,000 with one branch. Once it is full, ingest
/// waits for the check of the next push, because the alternative is to lose events.
const MAX_DEFERRED_BYTES: usize = 256 << 10;

/// A movement of a repository's branches.
#[derive(Clone)]
pub(crate) struct Push {
    repo: gix::ThreadSafeRepository,
    registration: Registration,
    filter: Filter,
    facts: RepositoryFacts,
    default_branch: String,
    before: Vec<Head>,
    after: Vec<Head>,
    /// The state that was recorded with `before`.
    recorded: MonitoredBranches,
}

impl Push {
    /// Returns the push since `checkpoint`, or `None` if there was none. Only the first step with a
    /// registration can find branches that its settings have newly selected.
    pub fn since(
        checkpoint: Option<&IngestCheckpoint>,
        snapshot: &Snapshot,
        registration: &Registration,
        filter: &Filter,
        is_first_step: bool,
    ) -> Option<Self> {
        let checkpoint = checkpoint?;
        let recorded = crate::checkpoint::monitored(checkpoint)?;
        let mut before = parse_heads(recorded.heads.iter().map(|head| (&head.name, &head.commit)));
        let after = parse_heads(
            snapshot.target.branches.iter().map(|branch| (&branch.name, &branch.commit)),
        );
        if is_first_step
            && ![0, branch_selection(registration)].contains(&checkpoint.branch_selection)
        {
            // Branches that new settings select are imported, not pushed.
            let earlier =
                |head: &Head| before.iter().find(|old| old.0 == head.0).unwrap_or(head).clone();
            before = after.iter().map(earlier).collect();
        }
        (before != after && !after.is_empty()).then(|| Self {
            repo: snapshot.repo.clone(),
            registration: registration.clone(),
            filter: filter.clone(),
            facts: snapshot.target.facts,
            default_branch: snapshot.default_branch.clone(),
            before,
            after,
            recorded,
        })
    }

    /// Runs the monitors and stores their events, or else adds the push to the deferred ones.
    async fn notify(self, deps: &Deps, state: &mut MonitoredBranches) -> Result<(), IngestError> {
        let monitors = deps.records.monitors().await?;
        if monitors.0.is_empty() {
            return Ok(());
        }
        let effort = if state.encoded_len() < MAX_DEFERRED_BYTES {
            Effort::Quick
        } else {
            Effort::Unlimited
        };
        // A monitor's time comes from another node's clock.
        let times = monitors.0.values().map(|monitor| monitor.record.created_at_ms);
        let (at_ms, push) = (times.fold(ax_model::now_ms(), i64::max), self.clone());
        let may_drop_match =
            match ax_telemetry::blocking(move || detect::events(&push, &monitors, effort)).await? {
                Some(events) => {
                    submit(deps, &events).await?;
                    events.iter().any(|event| event.dropped)
                }
                None => {
                    state.deferred.push(self.to_record(at_ms));
                    ax_telemetry::blocking(move || detect::rewrites_default(&self)).await?
                }
            };
        state.num_drops += u32::from(may_drop_match);
        Ok(())
    }

    fn to_record(&self, at_ms: i64) -> DeferredPush {
        let head = |(name, id): &Head| HistoryHead { name: name.clone(), commit: id.to_string() };
        let [heads, after] = [&self.before, &self.after].map(|all| all.iter().map(head).collect());
        let before = MonitoredBranches { heads, deferred: Vec::new(), ..self.recorded.clone() };
        DeferredPush {
            before: Some(before),
            after,
            default_branch: self.default_branch.clone(),
            at_ms,
        }
    }
}

async fn submit(deps: &Deps, events: &[Event]) -> Result<(), IngestError> {
    deps.records.submit_events(events).await?;
    metrics::counter!("ax_ingest_monitor_events_total").increment(events.len() as u64);
    Ok(())
}

/// Runs the monitors on a push, if there is one. Returns the state for the next checkpoint.
pub(crate) async fn run(
    deps: &Deps,
    push: Option<Push>,
    earlier: Option<&IngestCheckpoint>,
    snapshot: &Snapshot,
) -> Result<Option<MonitoredBranches>, IngestError> {
    let MonitoredBranches { num_drops, deferred, .. } =
        earlier.and_then(|checkpoint| checkpoint.monitored.clone()).unwrap_or_default();
    let tips_over_limit =
        snapshot.over_limit.iter().take(MAX_TIPS_OVER_LIMIT).map(short_id).collect();
    let mut state =
        MonitoredBranches { tips_over_limit, num_drops, deferred, ..Default::default() };
    if let Some(push) = push {
        push.notify(deps, &mut state).await?;
    }
    Ok(Some(state).filter(|state| *state != MonitoredBranches::default()))
}

fn short_id(id: &ObjectId) -> u64 {
    id.as_slice().first_chunk().copied().map_or(0, u64::from_be_bytes)
}

/// Returns a non-zero hash of the settings that select a repository's branches.
pub(crate) fn branch_selection(registration: &Registration) -> u64 {
    ContentHash::of(registration.branches.join("\0").as_bytes()).stamp()
}

/// Parses the commits of branches. A plain directory has none.
pub(crate) fn parse_heads<'a>(
    branches: impl Iterator<Item = (&'a String, &'a String)>,
) -> Vec<Head> {
    branches
        .filter_map(|(name, id)| Some((name.clone(), ObjectId::from_hex(id.as_bytes()).ok()?)))
        .collect()
}
