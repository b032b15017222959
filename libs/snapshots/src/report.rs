//! The representation of snapshots in the API and in `--json` output.

use crate::{named, schedule};
use ax_api::snapshots::{SnapshotDetails, SnapshotList, SnapshotShard, SnapshotSummary};
use ax_model::CodedError;
use ax_store::{Snapshot, Snapshots, Store};

/// Lists the `snapshots` of `store`.
pub async fn list(store: &Store, snapshots: &Snapshots) -> Result<SnapshotList, CodedError> {
    let (all, damaged) = snapshots.list().await?;
    let schedule = schedule::read(store).await?;
    Ok(SnapshotList {
        snapshots: all.iter().map(|it| summary(it)).collect(),
        damaged: damaged.iter().map(ToString::to_string).collect(),
        schedule,
    })
}

/// Describes one snapshot.
pub async fn show(store: &Store, name: &str) -> Result<SnapshotDetails, CodedError> {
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
