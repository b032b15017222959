//! Finds the state of a cluster: now, at a point in time, or under a name.
//!
//! Each shard contributes one manifest. A key lives in one shard, so that every file is as it was at that moment.

use crate::time;
use ax_cluster::{Generations, Registration, Shape, replication::read_all};
use ax_model::{Code, Fault, Generation, Manifest, now_ms};
use ax_store::{ShardStore, Snapshot, Store, StoreError, is_snapshot_name};
use futures::{StreamExt, TryStreamExt, stream};

/// Shards read at the same time.
const AT_ONCE: usize = 16;

/// The snapshot of this name.
pub async fn named(store: &Store, name: &str) -> Result<Snapshot, Fault> {
    check_name(name)?;
    let snapshot = store.snapshots().get(name).await?.ok_or_else(|| {
        Fault::new(Code::UnknownSnapshot, format!("there is no snapshot `{name}`"))
            .hint("`ax snapshot list` shows them")
    })?;
    if snapshot.sharding.generation != Generation::FIRST {
        Generations::read(store, snapshot.sharding.partitions).await?; // they say where its segments are
    }
    Ok(snapshot)
}

/// The cluster as it was at `at_ms` (invariant I11), with the checkpoints of today. Nothing pins it but the retention.
pub async fn at_time(store: &Store, at_ms: i64) -> Result<Snapshot, Fault> {
    if at_ms > now_ms() {
        return Err(Fault::new(
            Code::BadRequest,
            format!("{} is in the future", time::show(at_ms)),
        ));
    }
    gather(store, Some(at_ms)).await
}

/// Takes a snapshot, unless `job` has taken it before.
pub(crate) async fn take(
    store: &Store,
    name: &str,
    is_automatic: bool,
    job: &str,
) -> Result<Snapshot, Fault> {
    let snapshots = store.snapshots();
    loop {
        let (snapshot, is_new) = match snapshots.get(name).await? {
            Some(found) if found.job == job || found.is_automatic && is_automatic => {
                (named(store, name).await?, false)
            }
            Some(_) => return Err(exists(name)),
            None => (
                Snapshot {
                    name: name.to_owned(),
                    job: job.to_owned(),
                    is_automatic,
                    ..gather(store, None).await?
                },
                true,
            ),
        };
        if is_new {
            refuse_known_damage(&snapshot)?;
        }
        if is_new && !snapshots.create(&snapshot).await? {
            continue;
        }
        let is_late = is_new && !is_pinned_in_time(store, &snapshot).await?;
        if !is_late && crate::copy::is_whole(store, &snapshot).await? {
            return Ok(snapshot);
        }
        snapshots.delete(name).await?;
        if is_new && !is_late {
            return Err(Fault::new(
                Code::SegmentCorrupt,
                "segments of the index are missing in the store",
            )
            .hint("restore an earlier snapshot, or use `ax shards rebuild --all`"));
        }
    }
}

/// Fails while a shard is being rebuilt because one of the segments that it serves is damaged.
fn refuse_known_damage(snapshot: &Snapshot) -> Result<(), Fault> {
    for Manifest { shard, rebuild, .. } in &snapshot.manifests {
        let reason = rebuild.as_ref().map_or("", |rebuild| &rebuild.reason);
        if reason.starts_with(Code::SegmentCorrupt.as_str()) {
            return Err(Fault::new(
                Code::SegmentCorrupt,
                format!("shard {shard} is damaged ({reason})"),
            )
            .hint("take the snapshot when `ax status` no longer shows the shard's rebuild"));
        }
    }
    Ok(())
}

/// Whether no collector can have passed a manifest of a snapshot that was just stored, without seeing it.
async fn is_pinned_in_time(store: &Store, snapshot: &Snapshot) -> Result<bool, Fault> {
    for manifest in &snapshot.manifests {
        if store.shard(manifest.generation, manifest.shard).boundary().await? > manifest.version {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The cluster that a store belongs to; `None` when it has only copies of snapshots, or nothing.
pub(crate) async fn shape_of(store: &Store) -> Result<Option<Shape>, Fault> {
    Ok(read_all::<Shape>(store, u64::MAX).await?.pop())
}

async fn gather(store: &Store, at_ms: Option<i64>) -> Result<Snapshot, Fault> {
    let shape = shape_of(store).await?.ok_or_else(|| {
        Fault::new(Code::UnknownSnapshot, "this store belongs to no cluster")
            .hint("check its URL; of copies, only snapshots can be restored, by their names")
    })?;
    let latest_ms = at_ms.unwrap_or(i64::MAX);
    let generations = Generations::read(store, shape.shards).await?;
    let sharding = generations.served_at(latest_ms).ok_or_else(|| not_kept(latest_ms))?;
    let shown_ms =
        generations.frozen_as_of_ms(sharding.generation).or(at_ms).unwrap_or_else(now_ms);
    let read = |shard| manifest_of(store.shard(sharding.generation, shard), at_ms);
    let manifests: Vec<_> =
        stream::iter(sharding.all()).map(read).buffered(AT_ONCE).try_collect().await?;
    Ok(Snapshot {
        name: String::new(),
        at_ms: shown_ms,
        cluster: shape.id,
        job: String::new(),
        is_automatic: false,
        sharding,
        schema: generations.entry(sharding.generation).and_then(|entry| entry.schema.clone()),
        manifests,
        // The number of a registration is its time.
        registrations: read_all::<Registration>(store, latest_ms.cast_unsigned()).await?,
        checkpoints: read_all(store, u64::MAX).await?,
        settings: Some(crate::settings::read(store).await?),
    })
}

/// A shard without a manifest is an error: restored, it would look complete and empty.
async fn manifest_of(shard: ShardStore, at_ms: Option<i64>) -> Result<Manifest, Fault> {
    let Some(at_ms) = at_ms else {
        let lacking = || {
            Fault::new(
                Code::NotReady,
                format!(
                    "shard {} has no manifest: no indexer has begun it, or it is lost",
                    shard.shard()
                ),
            )
        };
        return Ok(shard.head().await?.ok_or_else(lacking)?.manifest.clone());
    };
    match shard.manifest_at(at_ms).await {
        Err(StoreError::Collected { .. }) => Err(not_kept(at_ms)),
        found => found?.ok_or_else(|| not_kept(at_ms)),
    }
}

pub(crate) fn check_name(name: &str) -> Result<(), Fault> {
    if is_snapshot_name(name) {
        return Ok(());
    }
    let message = "a snapshot's name has 1 to 128 of a-z, A-Z, 0-9, `.`, `_` and `-`, and begins with a letter or digit";
    Err(Fault::new(Code::BadRequest, message).in_field("name"))
}

pub(crate) fn exists(name: &str) -> Fault {
    Fault::new(Code::SnapshotExists, format!("another snapshot is called `{name}`"))
        .hint("take another name, or delete that one")
}

pub(crate) fn not_kept(at_ms: i64) -> Fault {
    Fault::new(Code::UnknownSnapshot, format!("nothing is kept of {}", time::show(at_ms)))
        .hint("that is before the cluster began, longer ago than `store.retention_seconds`, or was purged; `ax snapshot list` may have a snapshot")
}
