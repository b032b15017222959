//! Snapshot storage. Each snapshot is one object, which pins the segments that it references.
//!
//! A snapshot's writer creates the object and then reads the GC watermarks. The collector advances
//! a watermark and then lists the snapshots. At least one of them therefore sees the other's write,
//! so no snapshot references a segment that is being deleted.

use crate::{
    ShardStore, Store, StoreError, UploadKey, layout,
    manifest::{self, Kind, packed},
    objects::Objects,
};
use ax_model::{Generation, Manifest, SegmentEntry, SegmentId, Sharding};
use ax_proto::cluster::{self as wire, IngestCheckpoint, Registration, Schema, SnapshotSettings};
use ax_proto::scip::Upload;
use object_store::ObjectMeta;
use prost::Message as _;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use tokio::sync::Mutex;

/// The state of a cluster at a point in time.
#[derive(Debug, Clone, PartialEq)]
pub struct Snapshot {
    /// The snapshot name. Empty for a point-in-time restore.
    pub name: String,
    /// The time of the captured state, in Unix milliseconds.
    pub at_ms: i64,
    /// The cluster ID.
    pub cluster: String,
    /// The ID of the job that took the snapshot.
    pub job: String,
    /// Whether the snapshot was created without a name. Such snapshots expire.
    pub is_automatic: bool,
    /// The generation that was being served.
    pub sharding: Sharding,
    /// The generation's segment schema, if it was recorded.
    pub schema: Option<Schema>,
    /// The manifest of each shard that had one.
    pub manifests: Vec<Manifest>,
    /// The repositories, with their settings.
    pub registrations: Vec<Registration>,
    /// The ingest checkpoint of each repository.
    pub checkpoints: Vec<IngestCheckpoint>,
    /// Plugins, permissions, connections and the schedule. `None` if an older release took the snapshot.
    pub settings: Option<SnapshotSettings>,
}

impl Snapshot {
    /// Returns all segments, each with its manifest.
    pub fn segments(&self) -> impl Iterator<Item = (&Manifest, &SegmentEntry)> {
        self.manifests.iter().flat_map(|it| it.segments.iter().map(move |entry| (it, entry)))
    }

    /// Returns the SCIP uploads.
    pub fn scip_uploads(&self) -> Vec<Upload> {
        let encoded = self.settings.iter().flat_map(|settings| &settings.scip_uploads);
        encoded.filter_map(|bytes| Upload::decode(bytes.clone()).ok()).collect()
    }

    /// Returns the total stored size of the segments.
    pub fn stored_bytes(&self) -> u64 {
        self.segments().map(|(_, entry)| entry.stored_bytes()).sum()
    }
}

/// Checks whether `name` is a valid snapshot name, usable as is in every store and in URLs.
pub fn is_snapshot_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.len() <= 128
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

/// The snapshots in a store. Cheap to clone. Clones share a cache, so a listing only reads new
/// snapshots.
#[derive(Debug, Clone)]
pub struct Snapshots {
    objects: Objects,
    listed: Arc<Mutex<BTreeMap<String, Listed>>>,
}

type Listed = (ObjectMeta, Arc<Snapshot>);

impl Store {
    /// Returns a handle to the store's snapshots.
    pub fn snapshots(&self) -> Snapshots {
        Snapshots { objects: self.objects.clone(), listed: Arc::default() }
    }
}

impl Snapshots {
    /// Stores a snapshot. Returns false if a different snapshot has the same name.
    pub async fn create(&self, snapshot: &Snapshot) -> Result<bool, StoreError> {
        let Snapshot {
            name,
            at_ms,
            cluster,
            job,
            is_automatic,
            sharding,
            schema,
            manifests,
            registrations,
            checkpoints,
            settings,
        } = snapshot.clone();
        let message = wire::Snapshot {
            at_ms,
            cluster,
            job,
            automatic: is_automatic,
            generation: sharding.generation.0,
            shards: sharding.shards,
            partitions: sharding.partitions,
            schema,
            manifests: manifests.iter().map(manifest::encode).collect(),
            registrations,
            checkpoints,
            settings,
        };
        let bytes = packed::encode(Kind::Snapshot, message).await?;
        Ok(self.objects.ensure(&layout::snapshot(&name), bytes).await?
            || self.get(&name).await?.as_ref() == Some(snapshot))
    }

    /// Reads a snapshot, or returns `None` if it does not exist.
    pub async fn get(&self, name: &str) -> Result<Option<Snapshot>, StoreError> {
        let path = layout::snapshot(name);
        let read = packed::read::<wire::Snapshot>(&self.objects, Kind::Snapshot, &path).await?;
        let Some(read) = read else { return Ok(None) };
        let manifests: Result<_, _> = read.manifests.iter().map(manifest::decode).collect();
        Ok(Some(Snapshot {
            name: name.to_owned(),
            at_ms: read.at_ms,
            cluster: read.cluster,
            job: read.job,
            is_automatic: read.automatic,
            sharding: Sharding {
                generation: Generation(read.generation),
                shards: read.shards,
                partitions: read.partitions,
            },
            schema: read.schema,
            manifests: manifests.map_err(|error| packed::corrupt(&path, error))?,
            registrations: read.registrations,
            checkpoints: read.checkpoints,
            settings: read.settings,
        }))
    }

    /// Lists all snapshots, oldest first, without their registrations, checkpoints and settings,
    /// apart from a summary of each SCIP upload. Also returns an error for each corrupt snapshot.
    pub async fn list(&self) -> Result<(Vec<Arc<Snapshot>>, Vec<StoreError>), StoreError> {
        let found = self.objects.list(&layout::snapshots(), None).await?;
        let mut listed = self.listed.lock().await;
        let (mut now, mut damaged) = (BTreeMap::new(), Vec::new());
        for meta in found {
            let name = meta.location.filename().and_then(|name| name.strip_suffix(".pb"));
            let Some(name) = name.map(str::to_owned) else { continue };
            let snapshot = match listed.get(&name).filter(|(known, _)| *known == meta) {
                Some((_, known)) => Ok(Some(known.clone())),
                None => self.get(&name).await.map(|read| read.map(without_records)),
            };
            match snapshot {
                Err(error @ StoreError::ManifestCorrupt { .. }) => damaged.push(error),
                snapshot => now.extend(snapshot?.map(|snapshot| (name, (meta, snapshot)))),
            }
        }
        *listed = now;
        let mut all: Vec<_> = listed.values().map(|(_, snapshot)| snapshot.clone()).collect();
        all.sort_by_key(|snapshot| snapshot.at_ms);
        Ok((all, damaged))
    }

    /// Deletes a snapshot, but not its segments.
    pub async fn delete(&self, name: &str) -> Result<(), StoreError> {
        self.objects.delete(&layout::snapshot(name)).await
    }

    /// Returns the segments of a shard that snapshots reference. Fails if any snapshot is corrupt,
    /// because its segments are unknown.
    pub async fn pinned(&self, shard: &ShardStore) -> Result<BTreeSet<SegmentId>, StoreError> {
        let all = self.list_intact().await?;
        let manifests = all.iter().flat_map(|snapshot| &snapshot.manifests);
        let of_shard =
            manifests.filter(|it| (it.generation, it.shard) == (shard.generation(), shard.shard()));
        Ok(of_shard.flat_map(|it| &it.segments).map(|entry| entry.id.clone()).collect())
    }

    /// Returns the SCIP uploads that snapshots reference. Fails if any snapshot is corrupt.
    pub async fn pinned_uploads(&self) -> Result<BTreeSet<UploadKey>, StoreError> {
        let all = self.list_intact().await?;
        Ok(all.iter().flat_map(|snapshot| snapshot.scip_uploads()).map(|it| (&it).into()).collect())
    }

    async fn list_intact(&self) -> Result<Vec<Arc<Snapshot>>, StoreError> {
        let (all, mut damaged) = self.list().await?;
        damaged.pop().map_or(Ok(all), Err)
    }
}

fn without_records(snapshot: Snapshot) -> Arc<Snapshot> {
    let summary = |upload: &Upload| Upload {
        id: upload.id.clone(),
        repo: upload.repo.clone(),
        num_document_parts: upload.num_document_parts,
        ..Upload::default()
    };
    let scip_uploads =
        snapshot.scip_uploads().iter().map(|it| summary(it).encode_to_vec().into()).collect();
    let settings = SnapshotSettings { scip_uploads, ..SnapshotSettings::default() };
    Arc::new(Snapshot {
        registrations: Vec::new(),
        checkpoints: Vec::new(),
        settings: Some(settings).filter(|settings| !settings.scip_uploads.is_empty()),
        ..snapshot
    })
}
