//! The representation of snapshots in the API and in `--json` output.

use crate::{named, schedule};
use ax_cluster::jobs::Schedule;
use ax_model::Fault;
use ax_store::{Snapshot, Snapshots, Store};
use schemars::JsonSchema;
use serde::Serialize;

/// The snapshots in a store.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SnapshotList {
    /// The snapshots, oldest first.
    snapshots: Vec<SnapshotSummary>,
    /// Errors for unreadable snapshots. Garbage collection is blocked until they are deleted.
    damaged: Vec<String>,
    schedule: Option<Schedule>,
}

/// A snapshot and its contents.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SnapshotDetails {
    snapshot: SnapshotSummary,
    shards: Vec<SnapshotShard>,
    /// The repository names.
    repositories: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SnapshotSummary {
    name: String,
    at_ms: i64,
    /// Whether the snapshot was created without a name. Such snapshots expire.
    automatic: bool,
    generation: u32,
    num_shards: u32,
    num_segments: usize,
    /// Total size of the segments, which are shared with the index and with other snapshots.
    stored_bytes: u64,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SnapshotShard {
    shard: u32,
    manifest_version: u64,
    position: u64,
    num_segments: usize,
}

/// Lists the `snapshots` of `store`.
pub async fn list(store: &Store, snapshots: &Snapshots) -> Result<SnapshotList, Fault> {
    let (all, damaged) = snapshots.list().await?;
    let schedule = schedule::read(store).await?;
    Ok(SnapshotList {
        snapshots: all.iter().map(|it| summary(it)).collect(),
        damaged: damaged.iter().map(ToString::to_string).collect(),
        schedule,
    })
}

/// Describes one snapshot.
pub async fn show(store: &Store, name: &str) -> Result<SnapshotDetails, Fault> {
    let snapshot = named(store, name).await?;
    let shards = snapshot.manifests.iter().map(|it| SnapshotShard {
        shard: it.shard.0,
        manifest_version: it.version.0,
        position: it.position().0,
        num_segments: it.segments.len(),
    });
    let mut repositories: Vec<_> =
        snapshot.registrations.iter().map(|it| it.name.clone()).collect();
    repositories.sort_unstable();
    Ok(SnapshotDetails { snapshot: summary(&snapshot), shards: shards.collect(), repositories })
}

fn summary(snapshot: &Snapshot) -> SnapshotSummary {
    SnapshotSummary {
        name: snapshot.name.clone(),
        at_ms: snapshot.at_ms,
        automatic: snapshot.is_automatic,
        generation: snapshot.sharding.generation.0,
        num_shards: snapshot.sharding.shards,
        num_segments: snapshot.segments().count(),
        stored_bytes: snapshot.stored_bytes(),
    }
}
