//! Finds repositories whose changes were lost or reordered in the stream, and has them re-emitted.
//!
//! Records can only be lost when a shard's leader epoch changes or its start offset advances. After
//! either event, the watermarks of every checkpoint are verified, and checkpoints with lost changes
//! are marked. The mark is durable, so another process can continue if this one is killed. Marking
//! twice is harmless.
//!
//! Checkpoints from the first release have no watermarks. They are given the current end offsets of
//! all shards, which cover everything that they emitted.

use crate::{
    Deps, IngestError,
    ports::StoredCheckpoint,
    watermarks::{self, Checked, LeaderEpochs, Watermarks},
};
use ax_git::SourceError;
use ax_model::{Offset, RepoName, ShardId};
use ax_proto::cluster::{IngestCheckpoint, Overtaken};
use futures::{StreamExt, stream};
use std::{collections::BTreeSet, time::Duration};
use tokio::sync::mpsc;

/// Interval between checks of the leader epochs.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// Number of checkpoints read concurrently.
const CONCURRENCY: usize = 32;

/// State carried from one check to the next.
#[derive(Default)]
struct Checks {
    /// ID of the stream that was checked. A recreated stream restarts its epochs.
    log_id: String,
    /// Leader epochs and shard start offsets against which all checkpoints were checked.
    epochs: LeaderEpochs,
    starts: Vec<Offset>,
    /// Repositories to check again, because an emission is in progress or the checkpoint could not
    /// be read or marked. Changes from older epochs can still reach such a checkpoint after a
    /// check.
    unchecked: BTreeSet<String>,
    /// Repositories already reported since the epochs changed.
    returned: BTreeSet<String>,
    /// The error that left the last check incomplete, or empty if there was none.
    failure: String,
}

/// Runs until the receiver is dropped, and sends the names of repositories that must be re-emitted.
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
            tracing::warn!(error, "cannot determine whether the change stream lost records");
        }
        for name in found.into_iter().chain(mark_overtaken(&deps).await) {
            if lost.send(name).await.is_err() {
                return;
            }
        }
    }
}

/// Returns the repositories whose changes the stream has lost since the last check.
async fn find_lost(deps: &Deps, checks: &mut Checks) -> Result<Vec<String>, IngestError> {
    let shards = (0..deps.log.partitions()).map(ShardId).collect();
    let epochs = watermarks::epochs(&*deps.log, shards).await?;
    let starts = watermarks::starts(&*deps.log, &epochs).await?;
    let log_id = deps.log.log_id().await?;
    let is_another = log_id != checks.log_id;
    if is_another || (&epochs, &starts) != (&checks.epochs, &checks.starts) {
        checks.unchecked.extend(deps.records.emitted().await?.into_keys());
        (checks.log_id, checks.epochs, checks.starts) = (log_id.clone(), epochs, starts);
        checks.returned.clear();
    }
    let names: Vec<String> = checks.unchecked.iter().cloned().collect();
    let load = |name: String| async move {
        let found = match RepoName::new(name.as_str()) {
            Ok(of) => deps.records.load_as_saved(&of).await,
            Err(_) => Ok(None), // an invalid name can never be synced
        };
        (name, found)
    };
    let mut checkpoints = stream::iter(names).map(load).buffer_unordered(CONCURRENCY);
    let (mut checked, mut lost, mut unmarked) = (Checked::default(), Vec::new(), Vec::new());
    while let Some((name, found)) = checkpoints.next().await {
        let found = match found {
            Ok(found) => found.filter(|found| found.value.log_id == log_id),
            Err(_) => continue, // the next check retries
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
                break; // the rest would also fail, slowly; the next check retries
            }
        };
        if found.value.lost || is_lost {
            if mark_lost(deps, found).await.is_err() {
                continue;
            }
            if checks.returned.insert(name.clone()) {
                lost.push(name.clone());
            }
        } else if found.value.marks.is_empty() && found.value.at_ms != 0 && !is_under_way {
            unmarked.push(found); // checked again once it has watermarks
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
            "the change stream lost acknowledged records; re-emitting them"
        );
    }
    Ok(lost)
}

/// Sets the watermarks of complete checkpoints to the current end offsets of all shards. If another
/// process writes a checkpoint concurrently, the next check detects it.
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
                tracing::debug!(%error, "cannot add watermarks to a checkpoint; will retry");
            }
        }
    };
    stream::iter(unmarked).map(save).buffer_unordered(CONCURRENCY).collect::<()>().await;
    Ok(())
}

/// Marks repositories where changes from an earlier process landed after those of its successor.
async fn mark_overtaken(deps: &Deps) -> Vec<String> {
    let mut names = Vec::new();
    for found in deps.records.overtaken().await.unwrap_or_default() {
        match emit_again(deps, &found).await {
            Ok(()) => names.push(found.name),
            Err(error) => {
                tracing::debug!(repo = found.name, %error, "cannot mark the checkpoint; will retry")
            }
        }
    }
    names
}

/// Marks the checkpoint as lost, then deletes the `Overtaken` record. The next emission gets a
/// takeover number higher than any in the stream.
async fn emit_again(deps: &Deps, found: &Overtaken) -> Result<(), IngestError> {
    let name = RepoName::new(found.name.as_str())
        .map_err(|error| IngestError::Source(SourceError::BadRegistration(error.to_string())))?;
    if let Some(StoredCheckpoint { value, revision }) = deps.records.load(&name).await? {
        tracing::warn!(repo = %name, "an indexer found out-of-order changes or a missing text; re-emitting the repository");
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
