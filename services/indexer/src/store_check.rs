//! Checks that the object store still has a shard, and requests a rebuild from the change stream if it does not.
//!
//! | damage | detected by |
//! |---|---|
//! | the newest manifests are lost | a newer version in this process's memory, or in the shard's hint in coordination |
//! | a segment is missing or truncated | one listing in every check |
//! | a segment has wrong bytes | downloading a few segments in every check, each at most once a day |
//!
//! After a rollback, reading on from the older manifest would also restore the content. A rebuild is used instead, because it is
//! recorded in the manifest, so that every query node marks its responses as partial until the shard is complete.

use crate::{IndexerError, worker::Worker};
use ax_cluster::{Published, RebuildRequest, shard_key};
use ax_coordination::Expect;
use ax_model::{Code, Fault, Manifest, SegmentEntry, SegmentId, now_ms};
use ax_store::{ShardStore, StoreError};
use parking_lot::Mutex;
use std::{collections::HashMap, time::Duration};
use tokio::time::{Instant, sleep};

/// Minimum time between two downloads of the same segment.
const VERIFY_EVERY: Duration = Duration::from_secs(86_400);
/// A check stops downloading when it has read this many bytes.
const BYTES_PER_CHECK: u64 = 32 << 20;

/// When each segment was last found intact.
#[derive(Default)]
pub(crate) struct Verified(Mutex<HashMap<SegmentId, Instant>>);

impl Verified {
    /// The segments to download next, starting with those that have waited longest.
    fn due<'a>(&self, entries: &[&'a SegmentEntry]) -> Vec<&'a SegmentEntry> {
        let mut verified = self.0.lock();
        verified.retain(|id, _| entries.iter().any(|entry| entry.id == *id));
        let mut due = entries.to_vec();
        due.retain(|entry| verified.get(&entry.id).is_none_or(|at| at.elapsed() >= VERIFY_EVERY));
        due.sort_by_key(|entry| verified.get(&entry.id).copied());
        let mut num_bytes = 0;
        due.retain(|entry| {
            let fits = num_bytes < BYTES_PER_CHECK;
            num_bytes += entry.stored_bytes();
            fits
        });
        due
    }
}

impl Worker {
    /// Checks the store regularly. Returns when the store was rolled back, because the worker must then start again.
    pub(crate) async fn watch_store(&self, store: &ShardStore) -> IndexerError {
        if self.config.check_store_every.is_zero() {
            return std::future::pending().await;
        }
        loop {
            sleep(self.config.check_store_every).await;
            match self.check_store(store, true).await {
                Ok(()) => {}
                Err(error @ IndexerError::RolledBack) => return error,
                Err(error) => {
                    tracing::debug!(shard = %self.shard, %error, "cannot check the store")
                }
            }
        }
    }

    /// Checks the store before a takeover, which would overwrite the hint that shows a rollback. This also covers a worker
    /// that keeps failing before its first regular check.
    pub(crate) async fn check_store_at_start(&self, store: &ShardStore) {
        let has_failed = self.last_hint.lock().is_some();
        if !self.config.check_store_every.is_zero()
            && let Err(error) = self.check_store(store, has_failed).await
        {
            tracing::debug!(shard = %self.shard, %error, "the check of the store did not pass");
        }
    }

    async fn check_store(&self, store: &ShardStore, download: bool) -> Result<(), IndexerError> {
        // A hint is written after its manifest, so the head that is read after the hint cannot be older.
        let hinted = self.hinted_version().await;
        let (head, was_lost) = match store.head().await {
            Err(StoreError::ManifestCorrupt { .. }) if store.accept_rollback().await? => {
                (store.head().await?, true)
            }
            head => (head?, false),
        };
        let manifest = head.as_deref().map(|link| &link.manifest);
        if was_lost || hinted > manifest.map_or(0, |manifest| manifest.version.0) {
            let fault = Fault::new(Code::StoreRolledBack, IndexerError::RolledBack.to_string());
            if let Err(error) = self.request_rebuild(manifest, &fault).await {
                tracing::warn!(shard = %self.shard, %error, "cannot request a rebuild; reading on instead");
            }
            return Err(IndexerError::RolledBack);
        }
        match manifest {
            Some(manifest) => self.check_segments(store, manifest, download).await,
            None => Ok(()),
        }
    }

    /// The version in the shard's hint. Zero if coordination does not respond, or if a later owner wrote the hint.
    async fn hinted_version(&self) -> u64 {
        let key = shard_key(self.shard.0);
        let read = self.deps.cluster.get::<Published>(&key);
        let Ok(Ok(Some(hint))) = tokio::time::timeout(self.config.lease_ttl, read).await else {
            return 0;
        };
        if hint.value.epoch <= self.epoch.0 { hint.value.version } else { 0 }
    }

    async fn check_segments(
        &self,
        store: &ShardStore,
        manifest: &Manifest,
        download: bool,
    ) -> Result<(), IndexerError> {
        let entries = lasting_segments(manifest);
        let mut damaged = store.find_missing(&entries).await?;
        for entry in self.verified.due(&entries).into_iter().filter(|_| download) {
            if damaged.is_none() && store.is_intact(entry).await? {
                self.verified.0.lock().insert(entry.id.clone(), Instant::now());
            } else {
                damaged.get_or_insert(entry);
            }
        }
        let Some(damaged) = damaged else { return Ok(()) };
        // The collector may have deleted a segment that was merged during this check.
        let Some(head) = store.head().await? else { return Ok(()) };
        if lasting_segments(&head.manifest).iter().all(|entry| entry.id != damaged.id) {
            return Ok(());
        }
        let message =
            format!("the segment {} is missing or damaged in the object store", damaged.id);
        self.request_rebuild(Some(&head.manifest), &Fault::new(Code::SegmentCorrupt, message)).await
    }

    /// Requests a rebuild in the same way as an operator, so that it survives this process, and waits for a complete stream.
    async fn request_rebuild(
        &self,
        head: Option<&Manifest>,
        why: &Fault,
    ) -> Result<(), IndexerError> {
        let cluster = &self.deps.cluster;
        let stored = cluster.get::<RebuildRequest>(&shard_key(self.shard.0)).await?;
        let last_started = head.map_or(0, |manifest| manifest.last_rebuild().0);
        if stored.as_ref().is_some_and(|request| request.value.number > last_started) {
            return Ok(());
        }
        let (number, reason) = (last_started + 1, why.to_string());
        let request = RebuildRequest { shard: self.shard.0, number, at_ms: now_ms(), reason };
        let expect = stored.map_or(Expect::Absent, |stored| Expect::At(stored.revision));
        cluster.put(&request, expect, None).await?;
        // Otherwise the worker could announce the older manifest as healthy before it sees the request.
        let mut requests = self.rebuild_requests.clone();
        let seen = async {
            while requests.rows().get(&shard_key(self.shard.0)).is_none_or(|it| it.number < number)
            {
                requests.changed().await;
            }
        };
        let _ = tokio::time::timeout(self.config.lease_ttl, seen).await;
        tracing::error!(shard = %self.shard, %why, "rebuilding the shard from the change stream");
        metrics::counter!("ax_indexer_store_damage_total", "code" => why.code.as_str())
            .increment(1);
        Ok(())
    }
}

/// The segments that the shard will keep. A rebuild in progress replaces the segments that are being served.
fn lasting_segments(manifest: &Manifest) -> Vec<&SegmentEntry> {
    manifest
        .rebuild
        .as_ref()
        .map_or(&manifest.segments, |rebuild| &rebuild.segments)
        .iter()
        .collect()
}
