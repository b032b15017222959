//! Captures or looks up the state of a cluster: now, at a point in time, or by snapshot name.
//!
//! Each shard contributes one manifest. A key belongs to exactly one shard, so every file is
//! captured as it was at that moment.

use crate::{errors::exists, restore_points};
use ax_cluster::{Generations, Registration, Shape, replication::read_all};
use ax_common::time;
use ax_model::{Code, CodedError, Generation, Manifest, now_ms};
use ax_store::{ShardStore, Snapshot, Store, StoreError, is_snapshot_name};
use futures::{StreamExt, TryStreamExt, stream};

/// Number of shards read concurrently.
const AT_ONCE: usize = 16;

/// Loads the snapshot with the given name.
pub async fn named(store: &Store, name: &str) -> Result<Snapshot, CodedError> {
    check_name(name)?;
    let snapshot = store.snapshots().get(name).await?.ok_or_else(|| {
        CodedError::new(Code::UnknownSnapshot, format!("snapshot `{name}` does not exist"))
            .hint("run `ax snapshot list` to see the available snapshots")
    })?;
    if snapshot.sharding.generation != Generation::FIRST {
        Generations::read(store, snapshot.sharding.partitions).await?; // mounts the segments' store
    }
    Ok(snapshot)
}

/// Returns the state of the cluster at `at_ms` (invariant I11), with the current checkpoints. Its
/// segments are not pinned: only the retention period protects them.
pub async fn at_time(store: &Store, at_ms: i64) -> Result<Snapshot, CodedError> {
    if at_ms > now_ms() {
        return Err(CodedError::new(
            Code::BadRequest,
            format!("{} is in the future", time::format(at_ms)),
        ));
    }
    match gather(store, Some(at_ms)).await {
        Err(fault) if fault.code == Code::UnknownSnapshot => {
            Err(match suggest_times(store, at_ms).await {
                Ok(Some(times)) => CodedError { hint: format!("{}; {times}", fault.hint), ..fault },
                Ok(None) | Err(_) => fault, // the refusal is valid without a suggestion
            })
        }
        gathered => gathered,
    }
}

/// Names the nearest times before and after `at_ms` that a restore accepts.
async fn suggest_times(store: &Store, at_ms: i64) -> Result<Option<String>, CodedError> {
    let Some(shape) = read_shape(store).await? else { return Ok(None) };
    let generations = Generations::read(store, shape.shards).await?;
    let sharding = generations.served_at(at_ms).unwrap_or_else(|| generations.served());
    let mut times = Vec::new();
    for near_ms in restore_points::nearest(store, sharding, at_ms).await?.into_iter().flatten() {
        // Another generation may have been served then, and a purge may have erased a segment.
        if let Ok(state) = gather(store, Some(near_ms)).await
            && crate::copy::is_whole(store, &state).await?
        {
            times.push(near_ms);
        }
    }
    Ok(restore_points::describe(&times))
}

/// Takes a snapshot, unless `job` has already taken it.
pub(crate) async fn take(
    store: &Store,
    name: &str,
    is_automatic: bool,
    job: &str,
) -> Result<Snapshot, CodedError> {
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
        // Read the GC watermarks only after storing the snapshot. The collector does the reverse,
        // so either it sees the pin, or this check fails and the snapshot is taken again.
        let is_late = is_new && !is_pinned_in_time(store, &snapshot).await?;
        if !is_late && crate::copy::is_whole(store, &snapshot).await? {
            return Ok(snapshot);
        }
        snapshots.delete(name).await?;
        if is_new && !is_late {
            return Err(CodedError::new(
                Code::SegmentCorrupt,
                "some index segments are missing from the store",
            )
            .hint("restore an earlier snapshot, or use `ax shards rebuild --all`"));
        }
    }
}

/// Fails if a shard is being rebuilt because one of its served segments is damaged.
fn refuse_known_damage(snapshot: &Snapshot) -> Result<(), CodedError> {
    for Manifest { shard, rebuild, .. } in &snapshot.manifests {
        let reason = rebuild.as_ref().map_or("", |rebuild| &rebuild.reason);
        if reason.starts_with(Code::SegmentCorrupt.as_str()) {
            return Err(CodedError::new(
                Code::SegmentCorrupt,
                format!("shard {shard} is damaged ({reason})"),
            )
            .hint("retry when `ax status` shows that the shard's rebuild has finished"));
        }
    }
    Ok(())
}

/// Checks that a newly stored snapshot was pinned in time. If a GC watermark has already passed one
/// of its manifests, a collector may have run without seeing the snapshot.
async fn is_pinned_in_time(store: &Store, snapshot: &Snapshot) -> Result<bool, CodedError> {
    for manifest in &snapshot.manifests {
        if store.shard(manifest.generation, manifest.shard).boundary().await? > manifest.version {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns the cluster that owns a store, or `None` if the store is empty or only holds copied
/// snapshots.
pub(crate) async fn read_shape(store: &Store) -> Result<Option<Shape>, CodedError> {
    Ok(read_all::<Shape>(store, u64::MAX).await?.pop())
}

async fn gather(store: &Store, at_ms: Option<i64>) -> Result<Snapshot, CodedError> {
    let shape = read_shape(store).await?.ok_or_else(|| {
        CodedError::new(Code::UnknownSnapshot, "this store does not belong to a cluster").hint(
            "check the store URL; from a backup store, you can only restore a snapshot by name",
        )
    })?;
    let latest_ms = at_ms.unwrap_or(i64::MAX);
    let generations = Generations::read(store, shape.shards).await?;
    let sharding = generations.served_at(latest_ms).ok_or_else(|| not_retained_error(latest_ms))?;
    let shown_ms =
        generations.frozen_as_of_ms(sharding.generation).or(at_ms).unwrap_or_else(now_ms);
    let read = |shard| load_manifest(store.shard(sharding.generation, shard), at_ms);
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
        // A registration's version number is its timestamp.
        registrations: read_all::<Registration>(store, latest_ms.cast_unsigned()).await?,
        checkpoints: read_all(store, u64::MAX).await?,
        settings: Some(crate::settings::read(store).await?),
    })
}

/// Returns a shard's manifest at `at_ms`, or its latest one. A missing manifest is an error,
/// because the restored shard would look complete but empty.
async fn load_manifest(shard: ShardStore, at_ms: Option<i64>) -> Result<Manifest, CodedError> {
    let Some(at_ms) = at_ms else {
        let lacking = || {
            CodedError::new(
                Code::NotReady,
                format!(
                    "shard {} has no manifest: either no indexer has initialised it yet, or the \
                     manifest was lost",
                    shard.shard()
                ),
            )
        };
        return Ok(shard.head().await?.ok_or_else(lacking)?.manifest.clone());
    };
    match shard.manifest_at(at_ms).await {
        Err(StoreError::Collected { .. }) => Err(not_retained_error(at_ms)),
        found => found?.ok_or_else(|| not_retained_error(at_ms)),
    }
}

pub(crate) fn check_name(name: &str) -> Result<(), CodedError> {
    if is_snapshot_name(name) {
        return Ok(());
    }
    let message = "a snapshot name must have 1 to 128 characters from a-z, A-Z, 0-9, `.`, `_` \
                   and `-`, and start with a letter or digit";
    Err(CodedError::new(Code::BadRequest, message).in_field("name"))
}

pub(crate) fn not_retained_error(at_ms: i64) -> CodedError {
    CodedError::new(
        Code::UnknownSnapshot,
        format!("no index data is available for {}", time::format(at_ms)),
    )
    .hint(
        "a large import was running, the data was purged, or the time is before the cluster was \
         created or older than `store.retention_seconds`; `ax snapshot list` shows the snapshots",
    )
}
