//! Checks that the object store still has a shard, and repairs the shard if it does not.
//!
//! | damage | detected by | repair |
//! |---|---|---|
//! | the newest manifests are lost | a newer version in this process's memory, or in the shard's publish notification | a rebuild |
//! | the newest manifest is corrupt | reading it in every check | the copy in memory, or else a rebuild |
//! | a segment is missing or truncated | a listing, or in an idle shard, one segment per check | a node's copy, or else a rebuild |
//! | a segment is corrupt | downloading the segments in turn, within a budget for each check | a node's copy, or else a rebuild |
//!
//! After a rollback, resuming from the older manifest would also restore the content. A rebuild is
//! used instead because it is recorded in the manifest, so every query node marks its responses as
//! partial until the shard is complete.

use super::{
    Worker,
    segment_repair::{DamagedSegments, lasting_segments},
};
use crate::IndexerError;
use ax_cluster::{Published, RebuildRequest, shard_key};
use ax_coordination::Expect;
use ax_model::{
    Code, CodedError, Epoch, Manifest, ManifestVersion, SegmentEntry, SegmentId, now_ms,
};
use ax_store::{HeadState, Link, ShardStore, StoreError};
use parking_lot::Mutex;
use std::{collections::HashMap, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};

/// Average number of bytes that a check downloads. Segments are verified whole, so the checks after
/// a large segment download nothing.
const BYTES_PER_CHECK: u64 = 32 << 20;

/// An idle shard is listed only once in this many checks, because listings are expensive.
const LIST_ONCE_IN: usize = 120;

/// The progress of verifying a shard's segments.
#[derive(Default)]
pub(crate) struct Verified {
    /// The time when each segment was last verified.
    at: Mutex<HashMap<SegmentId, Instant>>,
    /// Bytes that earlier checks downloaded beyond their budget.
    excess_bytes: Mutex<u64>,
}

impl Verified {
    /// Returns the segments to verify next: those that were damaged in the last check, and those
    /// verified least recently.
    fn due<'a>(
        &self,
        entries: &[&'a SegmentEntry],
        damaged: &DamagedSegments,
        every: Duration,
    ) -> Vec<&'a SegmentEntry> {
        let mut verified = self.at.lock();
        verified
            .retain(|id, _| entries.iter().any(|entry| entry.id == *id) && !damaged.contains(id));
        let mut due = entries.to_vec();
        due.retain(|entry| verified.get(&entry.id).is_none_or(|at| at.elapsed() >= every));
        due.sort_by_key(|entry| verified.get(&entry.id).copied());
        let mut num_bytes = self.excess_bytes.lock();
        due.retain(|entry| {
            if damaged.contains(&entry.id) {
                return true;
            }
            let fits = *num_bytes < BYTES_PER_CHECK;
            if fits {
                *num_bytes += entry.stored_bytes();
            }
            fits
        });
        *num_bytes = num_bytes.saturating_sub(BYTES_PER_CHECK);
        due
    }
}

impl Worker {
    /// Checks the store periodically. Returns if manifests are damaged, because the worker must
    /// then restart.
    pub(crate) async fn watch_store(&self, store: &ShardStore) -> IndexerError {
        if self.config.check_store_every.is_zero() {
            return std::future::pending().await;
        }
        let (mut intact, mut turn) = (None, 0);
        loop {
            sleep(self.config.check_store_every).await;
            turn += 1;
            match self.check_store(store, intact.take(), turn).await {
                Ok(head) => intact = head,
                Err(error @ (IndexerError::RolledBack | IndexerError::HeadUnreadable(_))) => {
                    return error;
                }
                Err(error) => {
                    tracing::debug!(shard = %self.shard, %error, "cannot check the store")
                }
            }
        }
    }

    /// Checks and repairs the chain before a takeover, which would overwrite the notification that
    /// reveals a rollback. A worker that has failed also checks its segments, because it may never
    /// run long enough for a periodic check.
    pub(crate) async fn check_store_at_start(
        &self,
        store: &ShardStore,
    ) -> Result<(), IndexerError> {
        if self.config.check_store_every.is_zero() {
            return Ok(());
        }
        let has_failed = self.last_hint.lock().is_some();
        match self.check_chain(store).await? {
            HeadState::Intact(Some(head)) if has_failed => {
                if let Err(error) = self.check_segments(store, &head.manifest, None).await {
                    tracing::debug!(shard = %self.shard, %error, "cannot check the segments");
                }
            }
            HeadState::Unreadable { version, copy } => {
                self.repair_chain(store, version, copy).await?
            }
            HeadState::Intact(_) | HeadState::RolledBack(_) => {}
        }
        Ok(())
    }

    /// Returns the newest manifest. `last` is the result of the previous check.
    async fn check_store(
        &self,
        store: &ShardStore,
        last: Option<Arc<Link>>,
        turn: usize,
    ) -> Result<Option<Arc<Link>>, IndexerError> {
        if !turn.is_multiple_of(LIST_ONCE_IN)
            && last == store.known_head()
            && let Some(head) = last
            && store.is_still_head(&head).await?
        {
            return self
                .check_segments(store, &head.manifest, Some(turn))
                .await
                .map(|()| Some(head));
        }
        match self.check_chain(store).await? {
            HeadState::Intact(Some(head)) => {
                self.check_segments(store, &head.manifest, None).await.map(|()| Some(head))
            }
            HeadState::Intact(None) => Ok(None),
            HeadState::RolledBack(_) => Err(IndexerError::RolledBack),
            HeadState::Unreadable { version, .. } => Err(IndexerError::HeadUnreadable(version)),
        }
    }

    /// Reads the newest manifest, and requests a rebuild if the store was rolled back.
    async fn check_chain(&self, store: &ShardStore) -> Result<HeadState, IndexerError> {
        // Read the notification before the head. A notification is written after its manifest, so
        // in this order, an older head can only mean a rollback.
        let hint = self.stored_hint().await.filter(|hint| hint.epoch <= self.epoch.0);
        if let Some(hint) = hint.as_ref().filter(|hint| hint.epoch < self.epoch.0) {
            self.damaged.inherit(hint.damaged_segments.clone());
        }
        let head = match store.check_head().await? {
            HeadState::Intact(head)
                if hint.is_some_and(|hint| is_behind(head.as_deref(), &hint)) =>
            {
                head
            }
            HeadState::RolledBack(head) => head,
            state => return Ok(state),
        };
        self.report_lost_manifests(head.as_deref(), &IndexerError::RolledBack).await;
        Ok(HeadState::RolledBack(head))
    }

    /// Continues the chain after an unreadable manifest. Nothing is lost if this process has a copy of it.
    async fn repair_chain(
        &self,
        store: &ShardStore,
        version: ManifestVersion,
        mut base: Option<Arc<Link>>,
    ) -> Result<(), IndexerError> {
        let why = IndexerError::HeadUnreadable(version);
        // The unreadable manifest may belong to a later owner, in which case it can no longer fence
        // this worker. Check the notification's epoch instead.
        if let Some(later) = self.stored_hint().await.filter(|hint| hint.epoch > self.epoch.0) {
            let (shard, epoch, writer) = (self.shard, Epoch(later.epoch), later.indexer);
            return Err(StoreError::Fenced { shard, version, epoch, writer }.into());
        }
        if base.is_none() {
            base = store.last_readable_link().await?.map(Arc::new);
            self.report_lost_manifests(base.as_deref(), &why).await;
        } else {
            count_damage(why.code());
        }
        store
            .continue_after(version, base.as_deref(), (self.epoch, &self.indexer), now_ms())
            .await?;
        tracing::error!(shard = %self.shard, code = %why.code(), %why, "published a new manifest to repair the chain");
        Ok(())
    }

    /// Notifies query nodes that the shard was rolled back to `head`, and requests a rebuild.
    async fn report_lost_manifests(&self, head: Option<&Link>, why: &IndexerError) {
        let failure = format!("{}: {}", Code::StoreRolledBack, IndexerError::RolledBack);
        self.amend_hint(|hint| hint.failure = failure).await;
        let why = CodedError::new(why.code(), why.to_string());
        if let Err(error) = self.request_rebuild(head.map(|link| &link.manifest), &why).await {
            tracing::warn!(shard = %self.shard, %error, "cannot request a rebuild; continuing from the older manifest");
        }
    }

    /// Returns the shard's publish notification, or `None` if it is missing or cannot be read in
    /// time.
    async fn stored_hint(&self) -> Option<Published> {
        let key = shard_key(self.shard.0);
        let read = self.deps.cluster.get::<Published>(&key);
        Some(tokio::time::timeout(self.config.lease_ttl, read).await.ok()?.ok()??.value)
    }

    /// Looks for all segments, or only for the one whose `turn` it is, and verifies those that are due.
    async fn check_segments(
        &self,
        store: &ShardStore,
        manifest: &Manifest,
        turn: Option<usize>,
    ) -> Result<(), IndexerError> {
        let entries = lasting_segments(manifest);
        let is_healthy = !entries.iter().any(|entry| self.damaged.contains(&entry.id));
        let mut damaged = match turn.and_then(|turn| turn.checked_rem(entries.len())) {
            Some(index)
                if is_healthy && store.find_missing(&[entries[index]]).await?.is_empty() =>
            {
                Vec::new()
            }
            _ => store.find_missing(&entries).await?,
        };
        let is_import_stuck = !self.import_warning.lock().is_empty();
        let readable = worth_reading(manifest, is_import_stuck, |id| self.damaged.contains(id));
        for entry in self.verified.due(&readable, &self.damaged, self.config.verify_every) {
            if damaged.contains(&entry) {
                continue;
            }
            if store.is_intact(entry).await? {
                self.verified.at.lock().insert(entry.id.clone(), Instant::now());
            } else {
                damaged.push(entry);
            }
        }
        let damaged = still_needed(store, damaged.into_iter().cloned().collect()).await?;
        let is_new = damaged.iter().any(|entry| !self.damaged.contains(&entry.id));
        if is_new {
            count_damage(Code::SegmentCorrupt);
        }
        let left = still_needed(store, self.repair_segments(store, damaged).await?).await?;
        let Some(first) = left.first() else { return Ok(()) };
        let message = format!("segment {} is missing or damaged in the object store", first.id);
        let head = store.head().await?;
        let why = CodedError::new(Code::SegmentCorrupt, message);
        self.request_rebuild(head.as_ref().map(|link| &link.manifest), &why).await
    }

    /// Requests a rebuild in the same way as an operator, so that the request survives a restart
    /// and the rebuild waits for a complete stream.
    async fn request_rebuild(
        &self,
        head: Option<&Manifest>,
        why: &CodedError,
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
        // Wait until the request is visible locally. Otherwise the worker could announce the older
        // manifest as healthy before it sees the request.
        let mut requests = self.rebuild_requests.clone();
        let seen = async {
            while requests
                .rows()
                .get(&shard_key(self.shard.0))
                .is_none_or(|request| request.number < number)
            {
                requests.changed().await;
            }
        };
        let _ = tokio::time::timeout(self.config.lease_ttl, seen).await;
        tracing::error!(shard = %self.shard, %why, "rebuilding the shard from the change stream");
        if why.code != Code::SegmentCorrupt {
            count_damage(why.code); // A damaged segment was counted before the attempt to repair it.
        }
        Ok(())
    }
}

/// Returns the segments to verify by downloading them. The provisional segments of a large import
/// are about to be replaced, so they are left out unless there is a sign of damage.
fn worth_reading(
    manifest: &Manifest,
    is_import_stuck: bool,
    is_damaged: impl Fn(&SegmentId) -> bool,
) -> Vec<&SegmentEntry> {
    let mut entries = lasting_segments(manifest);
    if manifest.is_import_step() && !is_import_stuck {
        entries.retain(|entry| !entry.is_provisional || is_damaged(&entry.id));
    }
    entries
}

/// Checks whether the store's newest manifest is behind the announced state. It can be behind
/// despite a higher version, if the backup predates an earlier repair.
fn is_behind(head: Option<&Link>, hint: &Published) -> bool {
    let Some(Link { manifest, .. }) = head else { return hint.version > 0 };
    let is_comparable =
        manifest.rebuilt.0 <= hint.rebuilt && manifest.resumptions <= hint.resumptions;
    manifest.version.0 < hint.version || is_comparable && manifest.position().0 < hint.position
}

fn count_damage(code: Code) {
    metrics::counter!("ax_indexer_store_damage_total", "code" => code.as_str()).increment(1);
}

/// Filters out segments that have since been merged, which the collector may have deleted.
async fn still_needed(
    store: &ShardStore,
    mut entries: Vec<SegmentEntry>,
) -> Result<Vec<SegmentEntry>, IndexerError> {
    if !entries.is_empty() {
        let head = store.head().await?;
        let lasting = head.as_ref().map_or_else(Vec::new, |head| lasting_segments(&head.manifest));
        entries.retain(|entry| lasting.iter().any(|kept| kept.id == entry.id));
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compaction::{entry, manifest};

    #[test]
    fn large_import_is_read_only_if_it_may_be_damaged() {
        let num_read = |num_bytes: u64, is_stuck: bool, is_damaged: bool| {
            let provisional = SegmentEntry { is_provisional: true, ..entry("b", num_bytes) };
            let of = manifest(vec![entry("a", 1), provisional]);
            worth_reading(&of, is_stuck, |_| is_damaged).len()
        };
        assert_eq!(num_read(1 << 30, false, false), 1);
        assert_eq!(num_read(1 << 30, true, false), 2);
        assert_eq!(num_read(1 << 30, false, true), 2);
        assert_eq!(num_read(1, false, false), 2);
    }

    #[test]
    fn large_segment_uses_the_budget_of_later_checks_but_damage_is_always_checked() {
        let (large, other) = (entry("large", 3 * BYTES_PER_CHECK), entry("other", 1));
        let (verified, damaged) = (Verified::default(), DamagedSegments::default());
        let num_due = |it: &SegmentEntry| verified.due(&[it], &damaged, Duration::MAX).len();
        assert_eq!([&large, &other, &other, &other].map(num_due), [1, 0, 0, 1]);
        assert_eq!(num_due(&large), 1);
        damaged.inherit(vec!["other".to_owned()]);
        assert_eq!(num_due(&other), 1);
    }
}
