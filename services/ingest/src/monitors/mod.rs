//! Matches each pushed commit against the monitors, and submits the events.
//!
//! A push is the difference between the checkpoint's branches and the new ones. Its events are
//! stored before the checkpoint moves on, so a crash can repeat them but not lose them. An import,
//! a rebuild and a re-emission move no branch, and therefore cause no events.

mod catalogue;
mod detect;

pub use catalogue::ActiveMonitors;
pub(crate) use catalogue::MonitorCatalogue;

use crate::{Deps, Filter, IngestError};
use ax_history::Head;
use ax_ingest_git::source::Snapshot;
use ax_model::{ContentHash, RepositoryFacts};
use ax_proto::cluster::{IngestCheckpoint, MonitoredBranches, Registration};
use gix::ObjectId;

/// Limits the size of a checkpoint.
const MAX_TIPS_OVER_LIMIT: usize = 2_000;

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
        let mut before = parse_heads(recorded.heads.iter().map(|it| (&it.name, &it.commit)));
        let after = parse_heads(snapshot.target.branches.iter().map(|it| (&it.name, &it.commit)));
        if is_first_step
            && ![0, branch_selection(registration)].contains(&checkpoint.branch_selection)
        {
            // Branches that new settings select are imported, not pushed.
            let earlier =
                |head: &Head| before.iter().find(|it| it.0 == head.0).unwrap_or(head).clone();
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

    /// Runs the monitors, and stores their events. Returns true if the push dropped a match.
    async fn notify(self, deps: &Deps) -> Result<bool, IngestError> {
        let monitors = deps.records.monitors().await?;
        if monitors.0.is_empty() {
            return Ok(false);
        }
        let events = ax_telemetry::blocking(move || detect::events(&self, &monitors)).await?;
        deps.records.submit_events(&events).await?;
        metrics::counter!("ax_ingest_monitor_events_total").increment(events.len() as u64);
        Ok(events.iter().any(|event| event.dropped))
    }
}

/// Runs the monitors on a push, if there is one. Returns the state for the next checkpoint.
pub(crate) async fn run(
    deps: &Deps,
    push: Option<Push>,
    earlier: Option<&IngestCheckpoint>,
    snapshot: &Snapshot,
) -> Result<Option<MonitoredBranches>, IngestError> {
    let mut num_drops = earlier.and_then(|it| it.monitored.as_ref()).map_or(0, |it| it.num_drops);
    if let Some(push) = push {
        num_drops += u32::from(push.notify(deps).await?);
    }
    let tips_over_limit =
        snapshot.over_limit.iter().take(MAX_TIPS_OVER_LIMIT).map(short_id).collect();
    let state = MonitoredBranches { tips_over_limit, num_drops, ..Default::default() };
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
