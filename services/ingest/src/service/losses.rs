//! Finds repositories whose changes the stream lost, or holds in the wrong order, and has them emitted again.
//!
//! Records are lost only when a shard gets another leader epoch, or begins later. After such a change, the watermarks
//! of each checkpoint are checked, and a checkpoint whose changes are lost is marked. The mark is durable, so that
//! another process goes on when this one is killed. A second mark does no harm.
//!
//! The first release (9d89c25) wrote checkpoints without watermarks. They get those of the present ends of all shards,
//! which cover what they emitted.

use crate::{
    Deps, IngestError,
    ports::StoredCheckpoint,
    watermarks::{self, Checked, LeaderEpochs, Watermarks},
};
use ax_model::{Offset, RepoName, ShardId};
use ax_proto::cluster::{IngestCheckpoint, Overtaken};
use futures::{StreamExt, stream};
use std::{collections::BTreeSet, time::Duration};
use tokio::sync::mpsc;

/// Time between two checks of the leader epochs.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// Checkpoints read at the same time.
const CONCURRENCY: usize = 32;

/// State between two checks.
#[derive(Default)]
struct Checks {
    /// The stream that was checked. One that is created again counts its epochs anew.
    log_id: String,
    /// The leader epochs for which all checkpoints were checked, and the starts of the shards.
    epochs: LeaderEpochs,
    starts: Vec<Offset>,
    /// Repositories that have to be checked again: an emission is under way, or the checkpoint could not be read or
    /// marked. Changes from before the new epochs may get into such a checkpoint after a check.
    unchecked: BTreeSet<String>,
    /// Repositories that were returned since the epochs changed.
    returned: BTreeSet<String>,
    /// Why the last check could not tell of every repository; empty when it could.
    failure: String,
}

/// Checks until the receiver is dropped, and sends the names of repositories that have to be emitted again.
pub(super) async fn watch(deps: Deps, lost: mpsc::Sender<String>) {
    let mut checks = Checks::default();
    let mut every = tokio::time::interval(CHECK_EVERY);
    every.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            () = lost.closed() => return,
            _ = every.tick() => {}
        }
        let before = std::mem::take(&mut checks.failure);
        let found = find_lost(&deps, &mut checks).await.unwrap_or_else(|error| {
            checks.failure = error.to_string();
            Vec::new()
        });
        if !checks.failure.is_empty() && checks.failure != before {
            let error = &checks.failure;
            tracing::warn!(error, "whether the change stream lost records is not known");
        }
        for name in found.into_iter().chain(mark_overtaken(&deps).await) {
            if lost.send(name).await.is_err() {
                return;
            }
        }
    }
}

/// The repositories of which the stream lost changes since the last check.
async fn find_lost(deps: &Deps, checks: &mut Checks) -> Result<Vec<String>, IngestError> {
    let shards = (0..deps.log.partitions()).map(ShardId).collect();
    let epochs = watermarks::epochs(&*deps.log, shards).await?;
    let starts = watermarks::starts(&*deps.log, &epochs).await?;
    let log_id = deps.log.log_id().await?;
    let is_another = log_id != checks.log_id && !ax_planted::bug("same-epochs");
    if is_another || (&epochs, &starts) != (&checks.epochs, &checks.starts) {
        checks.unchecked.extend(deps.records.emitted().await?.into_keys());
        (checks.log_id, checks.epochs, checks.starts) = (log_id.clone(), epochs, starts);
        checks.returned.clear();
    }
    let names: Vec<String> = checks.unchecked.iter().cloned().collect();
    let load = |name: String| async move {
        let found = match RepoName::new(name.as_str()) {
            Ok(of) => deps.records.load_as_saved(&of).await,
            Err(_) => Ok(None), // no step is possible with such a name
        };
        (name, found)
    };
    let mut checkpoints = stream::iter(names).map(load).buffer_unordered(CONCURRENCY);
    let (mut checked, mut lost, mut unmarked) = (Checked::default(), Vec::new(), Vec::new());
    while let Some((name, found)) = checkpoints.next().await {
        let found = match found {
            Ok(found) => found.filter(|found| found.value.log_id == log_id),
            Err(_) => continue, // the next check tries again
        };
        let Some(found) = found else {
            checks.unchecked.remove(&name);
            continue;
        };
        let is_under_way = !found.value.pending.is_empty();
        let watermarks = Watermarks::from_proto(&found.value.marks);
        let is_lost = match watermarks.is_any_lost(&mut checked, &*deps.log).await {
            Ok(is_lost) => is_lost,
            Err(error) => {
                checks.failure = error.to_string();
                break; // the stream would say the same of the others, each after a wait; the next check tries again
            }
        };
        if found.value.lost || is_lost && !ax_planted::bug("loss-unseen") {
            if mark_lost(deps, found).await.is_err() {
                continue;
            }
            if checks.returned.insert(name.clone()) {
                lost.push(name.clone());
            }
        } else if found.value.marks.is_empty() && found.value.at_ms != 0 && !is_under_way {
            unmarked.push(found); // checked again, once it has watermarks
            continue;
        }
        if !is_under_way {
            checks.unchecked.remove(&name);
        }
    }
    if !unmarked.is_empty() {
        add_watermarks(deps, &checks.epochs, unmarked).await?;
    }
    if !lost.is_empty() {
        metrics::counter!("ax_ingest_lost_repositories_total").increment(lost.len() as u64);
        tracing::warn!(
            repositories = lost.len(),
            "the change stream lost records that it had acknowledged; they are emitted again"
        );
    }
    Ok(lost)
}

/// Gives complete checkpoints the present ends of all shards as watermarks. Other processes may write the same ones
/// meanwhile; then the next check finds out.
async fn add_watermarks(
    deps: &Deps,
    epochs: &LeaderEpochs,
    unmarked: Vec<StoredCheckpoint>,
) -> Result<(), IngestError> {
    let mut ends = Watermarks::default();
    for &shard in epochs.keys() {
        ends.raise(shard, deps.log.bounds(shard).await?.end, epochs);
    }
    let marks = ends.confirmed(&*deps.log).await?.to_proto();
    let save = |StoredCheckpoint { value, revision }| {
        let value = IngestCheckpoint { marks: marks.clone(), ..value };
        async move {
            if let Err(error) = deps.records.save(value, Some(revision)).await {
                tracing::debug!(%error, "a checkpoint gets its watermarks at the next check");
            }
        }
    };
    stream::iter(unmarked).map(save).buffer_unordered(CONCURRENCY).collect::<()>().await;
    Ok(())
}

/// Marks the repositories for which the stream holds changes of an earlier process after those of a later one.
async fn mark_overtaken(deps: &Deps) -> Vec<String> {
    let mut names = Vec::new();
    for found in deps.records.overtaken().await.unwrap_or_default() {
        match emit_again(deps, &found).await {
            Ok(()) => names.push(found.name),
            Err(error) => {
                tracing::debug!(repo = found.name, %error, "it is marked at the next look")
            }
        }
    }
    names
}

/// Marks the checkpoint, and then deletes the note. The next emission gets a takeover number that is greater than any
/// in the stream.
async fn emit_again(deps: &Deps, found: &Overtaken) -> Result<(), IngestError> {
    let name = RepoName::new(found.name.as_str())
        .map_err(|error| IngestError::BadRegistration(error.to_string()))?;
    if let Some(StoredCheckpoint { value, revision }) = deps.records.load(&name).await? {
        tracing::warn!(repo = %name, "an indexer found late changes or a lost text; the repository is emitted again");
        let takeover = value.takeover.max(found.takeover);
        let value = IngestCheckpoint { lost: true, holder: String::new(), takeover, ..value };
        deps.records.save(value, Some(revision)).await?;
    }
    deps.records.forget_overtaken(&name).await
}

async fn mark_lost(deps: &Deps, found: StoredCheckpoint) -> Result<(), IngestError> {
    let StoredCheckpoint { mut value, revision } = found;
    if std::mem::replace(&mut value.lost, true) {
        return Ok(());
    }
    deps.records.save(value, Some(revision)).await.map(drop)
}
