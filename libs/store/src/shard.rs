//! Reads and publishes a shard's manifests, and fences stale writers.
//!
//! A shard must have only one writer, but a lease cannot guarantee that: a paused process can
//! resume after its lease has expired. **Fencing** makes the object store reject such a writer.
//! Each manifest version is a separate object, written with a conditional create that fails if the
//! object exists, so only one writer can publish version `n + 1`. Each manifest also records its
//! writer's **epoch**, which increases with every assignment and may never decrease along the
//! chain. A new owner starts by publishing a manifest with the same content and its own epoch.
//!
//! # Example
//!
//! 1. Indexer A owns the shard in epoch 3. It publishes version 41, and then pauses.
//! 2. The coordinator assigns the shard to indexer B in epoch 4. B calls `take_over`, which
//!    publishes version 42 with epoch 4 and the same segments and position as version 41.
//! 3. A resumes and tries to publish its own version 42. The create fails, so A reads version 42
//!    back, finds epoch 4, and gets a `Fenced` error. B indexes A's unpublished changes, because it
//!    reads the stream from the position in the manifest.
//!
//! If A publishes version 42 first, B's create fails instead. B finds a lower epoch there, so it
//! retries the takeover as version 43, on top of A's changes. Neither order loses a change.
//!
//! # Fencing after garbage collection
//!
//! Suppose that A pauses until B has reached version 90 and the collector has deleted everything
//! below 80. A's create of version 42 now succeeds, because the name is free again. To catch this,
//! a writer reads the GC watermark *after* every create, and the collector advances the watermark
//! *before* it deletes anything. A finds that 42 is below 80, deletes its manifest, and gets
//! `Fenced`. Readers ignore versions below the watermark, so they never use A's manifest.

use crate::{
    Link, StoreError,
    chain::{self, BrokenChain, Verdict},
    layout::{self, ShardLayout},
    manifest,
    objects::{Created, Objects, exists_but_missing},
};
use ax_model::{ContentHash, Epoch, Generation, Manifest, ManifestVersion, ShardId};
use bytes::Bytes;
use object_store::path::Path;
use parking_lot::Mutex;
use std::sync::Arc;

/// Maximum number of takeover attempts, each lost to a publish by the previous owner. That owner
/// has to build a segment for each publish, so it cannot win many times in a row.
const TAKE_OVER_ROUNDS: usize = 64;

/// The GC watermark of a shard whose generation was dropped.
pub(crate) const CLOSED: ManifestVersion = ManifestVersion(u64::MAX);

/// A handle to a shard's manifest chain, segments and quarantined changes. Cheap to clone. Clones
/// share the cached head, which is the newest link seen.
///
/// A writer first takes over the shard ([`ShardStore::take_over`]), and then uploads each segment
/// before the manifest that references it ([`ShardStore::publish`]). It must stop permanently on
/// [`StoreError::Fenced`], and re-read the head after any other error.
#[derive(Debug, Clone)]
pub struct ShardStore {
    pub(crate) objects: Objects,
    pub(crate) layout: ShardLayout,
    /// The cached head. Manifests are immutable, so it is never re-read. Listings start from it.
    newest: Arc<Mutex<Option<Arc<Link>>>>,
}

impl ShardStore {
    pub(crate) fn new(objects: Objects, layout: ShardLayout) -> Self {
        Self { objects, layout, newest: Arc::default() }
    }

    /// Returns the shard number.
    pub fn shard(&self) -> ShardId {
        self.layout.shard
    }

    /// Returns the shard's generation.
    pub fn generation(&self) -> Generation {
        self.layout.generation
    }

    /// Returns the newest link, or `None` if the shard has never been written. Costs one listing,
    /// plus one read if the head has changed.
    pub async fn head(&self) -> Result<Option<Arc<Link>>, StoreError> {
        for _ in self.objects.retry_policy.tries() {
            let Some(version) = self.newest_version().await? else { return Ok(None) };
            let known = self.newest.lock().clone();
            if let Some(known) = known.filter(|link| link.version() == version) {
                return Ok(Some(known));
            }
            // If the manifest was collected after the listing, a newer one exists, so list again.
            if let Some(link) = self.read_link(version).await? {
                return Ok(Some(self.remember(link)));
            }
        }
        let source =
            "the newest manifest disappeared between listing and reading on every attempt".into();
        Err(StoreError::Unavailable { path: self.layout.manifests().to_string(), source })
    }

    /// Checks whether the store has lost the newest link that this process has seen, for example
    /// because the bucket was restored from a backup. If so, [`Self::head`] returns the store's
    /// older link from now on, instead of failing.
    pub async fn accept_rollback(&self) -> Result<bool, StoreError> {
        let Some(known) = self.newest.lock().as_ref().map(|link| link.version()) else {
            return Ok(false);
        };
        let unbiased = Self::new(self.objects.clone(), self.layout);
        let is_lost = unbiased.newest_version().await?.is_none_or(|found| found < known);
        if is_lost {
            self.forget_head();
        }
        Ok(is_lost)
    }

    /// Returns the newest link that this process has seen.
    pub fn known_head(&self) -> Option<Arc<Link>> {
        self.newest.lock().clone()
    }

    /// Checks that `link` is intact and has no successor. The two reads cost a sixth of a listing.
    /// They miss a successor that was already collected, so this only suits periodic checks.
    pub async fn is_still_head(&self, link: &Link) -> Result<bool, StoreError> {
        let stored = match self
            .objects
            .read(&self.layout.manifest(link.version()), manifest::MAX_BYTES)
            .await
        {
            Err(StoreError::ManifestCorrupt { .. }) => None,
            stored => stored?,
        };
        Ok(stored.is_some_and(|bytes| ContentHash::of(&bytes) == link.hash)
            && !self.has_successor(link.version()).await?)
    }

    pub(crate) async fn has_successor(&self, version: ManifestVersion) -> Result<bool, StoreError> {
        let next = self.layout.manifest(ManifestVersion(version.0.saturating_add(1)));
        Ok(self.objects.stat(&next).await?.is_some())
    }

    /// Makes the next call of [`Self::head`] read the newest link again, even if its version is unchanged.
    pub fn forget_head(&self) {
        *self.newest.lock() = None;
    }

    /// Reads one link. Fails with [`StoreError::Collected`] if the version is below the GC
    /// watermark, even if a stalled writer has recreated the object.
    pub async fn link(&self, version: ManifestVersion) -> Result<Link, StoreError> {
        let link = self.read_link(version).await?;
        // Read the watermark after the manifest. In the opposite order, the version could be
        // collected and then recreated by a stalled writer between the two reads.
        let boundary = self.boundary().await?;
        if version < boundary {
            let shard = self.shard();
            return Err(StoreError::Collected { shard, version, boundary });
        }
        let path = self.layout.manifest(version).to_string();
        link.ok_or(StoreError::NotFound { path })
    }

    /// Returns the GC watermark: the oldest retained version, or zero if nothing has been
    /// collected. Manifests below it are invalid.
    pub async fn boundary(&self) -> Result<ManifestVersion, StoreError> {
        let found = self.objects.list(&self.layout.boundaries(), None).await?;
        let numbers = found.iter().filter_map(|meta| layout::parse_path_number(&meta.location, ""));
        Ok(ManifestVersion(numbers.max().unwrap_or(0)))
    }

    /// Makes `writer` the owner in `epoch` by publishing a manifest with the same content. After
    /// that, no writer with a lower epoch can publish. The epoch must be unique to this writer. A
    /// second call with the same arguments returns the existing link. `now_ms` is informational.
    pub async fn take_over(
        &self,
        epoch: Epoch,
        writer: &str,
        now_ms: i64,
    ) -> Result<Arc<Link>, StoreError> {
        for _ in 0..TAKE_OVER_ROUNDS {
            let head = self.head().await?;
            if let Some(head) = head.as_ref().filter(|head| head.manifest.epoch == epoch) {
                self.check_owner(head, epoch, writer)?;
                self.objects.make_durable(&self.layout.manifest(head.version())).await?;
                return Ok(head.clone());
            }
            let fence = match &head {
                Some(head) => chain::fence(head, epoch, writer, now_ms),
                None => chain::first(self.shard(), self.generation(), epoch, writer, now_ms),
            };
            match self.append(head.as_deref(), fence).await {
                Err(StoreError::Conflict { .. }) => {} // the previous owner published first: retry
                result => return result,
            }
        }
        let source =
            "cannot take over the shard: the previous owner published first on every attempt"
                .into();
        Err(StoreError::Unavailable { path: self.layout.manifests().to_string(), source })
    }

    /// Starts the chain with the segments that `restored` serves, which must already be in this
    /// shard. Returns false if the shard already has different content. The manifest has epoch 1,
    /// so indexers need a higher epoch.
    pub async fn seed(&self, restored: &Manifest, now_ms: i64) -> Result<bool, StoreError> {
        if let Some(head) = self.head().await? {
            return Ok(head.manifest.segments == restored.segments);
        }
        let before = Link { manifest: restored.clone(), hash: ContentHash::default() };
        let (link, bytes) = Link::seal(Manifest {
            generation: self.generation(),
            version: ManifestVersion(1),
            rebuild: None,
            ..chain::fence(&before, Epoch(1), "restore", now_ms)
        });
        self.create_link(&link, bytes).await.map(|()| true)
    }

    /// Closes the chain permanently. Remaining readers and writers get an error, never an empty
    /// shard.
    pub async fn close(&self) -> Result<(), StoreError> {
        self.advance_boundary(CLOSED).await
    }

    /// Publishes `next` as the successor of `previous`, the caller's current head.
    ///
    /// - [`StoreError::Fenced`]: another writer owns the shard.
    /// - [`StoreError::Conflict`]: an earlier attempt by the caller took the version. Re-read the
    ///   head.
    /// - [`StoreError::Unavailable`]: the outcome is unknown. Re-read the head. The manifest may
    ///   also appear later, in which case the next attempt gets a conflict.
    pub async fn publish(&self, previous: &Link, next: Manifest) -> Result<Arc<Link>, StoreError> {
        let result = self.append(Some(previous), next).await;
        let outcome = match &result {
            Ok(_) => "published",
            Err(StoreError::Fenced { .. }) => "fenced",
            Err(StoreError::Conflict { .. }) => "conflict",
            Err(_) => "failed",
        };
        metrics::counter!("ax_store_publish_total", "outcome" => outcome).increment(1);
        result
    }

    /// Validates the manifest, creates it, and checks that its version was not already collected.
    async fn append(
        &self,
        previous: Option<&Link>,
        next: Manifest,
    ) -> Result<Arc<Link>, StoreError> {
        self.check(previous, &next)?;
        self.store_link(next).await
    }

    pub(crate) async fn store_link(&self, manifest: Manifest) -> Result<Arc<Link>, StoreError> {
        let (link, bytes) = Link::seal(manifest);
        self.create_link(&link, bytes).await?;
        // This must follow the create. If it came first, the writer could pause between the two
        // steps while the collector frees the name.
        self.check_not_collected(&link).await?;
        Ok(self.remember(link))
    }

    /// Checks the chain rules. Violating an epoch rule is not a bug: it means that the writer was
    /// fenced.
    pub(crate) fn check(&self, previous: Option<&Link>, next: &Manifest) -> Result<(), StoreError> {
        if (next.shard, next.generation) != (self.shard(), self.generation()) {
            return Err(BrokenChain::Place.into());
        }
        let Some(previous) = previous else { return Ok(chain::check_first(next)?) };
        match chain::check(previous, next) {
            Err(BrokenChain::Epoch { .. } | BrokenChain::Writer { .. }) => {
                Err(self.fenced_by(previous))
            }
            result => Ok(result?),
        }
    }

    /// Creates the manifest object. If the outcome is unclear, reads it back and follows the table
    /// in [`chain::judge`].
    async fn create_link(&self, link: &Link, bytes: Bytes) -> Result<(), StoreError> {
        let path = self.layout.manifest(link.version());
        let mut failure = None;
        for attempt in self.objects.retry_policy.tries() {
            match self.objects.create(&path, bytes.clone()).await {
                Created::Yes => return Ok(()),
                Created::No(error) => return Err(error),
                Created::Exists => {}
                Created::Unknown(error) => failure = Some(error),
            }
            let found = match self.read_link(link.version()).await {
                Err(error) if error.is_retryable() => {
                    failure = Some(error);
                    self.objects.retry_policy.wait(attempt).await;
                    continue;
                }
                found => found?,
            };
            match (chain::judge(link, found.as_ref()), found) {
                (Verdict::Ours, _) => return self.objects.make_durable(&path).await,
                (Verdict::Fenced, Some(found)) => return Err(self.fenced_by(&found)),
                (Verdict::Moved, _) => return Err(self.conflict(link.version())),
                (Verdict::Again | Verdict::Fenced, _) => {
                    self.objects.retry_policy.wait(attempt).await;
                }
            }
        }
        Err(failure.unwrap_or_else(|| exists_but_missing(&path)))
    }

    /// Fails if the version had already been collected when this writer created it, for example
    /// after a long pause. The collector advances the watermark before it deletes, so reading the
    /// watermark after the create always detects this.
    async fn check_not_collected(&self, link: &Link) -> Result<(), StoreError> {
        if link.version() >= self.boundary().await? {
            return Ok(());
        }
        // Readers ignore versions below the watermark, so a failed delete is harmless.
        if let Err(error) = self.objects.delete(&self.layout.manifest(link.version())).await {
            tracing::debug!(%error, "cannot delete a manifest below the GC watermark; leaving it for the collector");
        }
        match self.head().await? {
            Some(head) => Err(self.lost_to(&head, &link.manifest)),
            None => Err(self
                .corrupt(link.version(), "the GC watermark exists, but all manifests are missing")),
        }
    }

    /// Returns the error for the writer of `ours`, after the chain has advanced to `head` without
    /// it.
    fn lost_to(&self, head: &Link, ours: &Manifest) -> StoreError {
        // After a store rollback, a previous owner with a lower epoch can get ahead.
        let is_ours = (head.manifest.epoch, &head.manifest.writer) == (ours.epoch, &ours.writer);
        match is_ours || head.manifest.epoch < ours.epoch {
            true => self.conflict(ours.version),
            false => self.fenced_by(head),
        }
    }

    /// Returns the newest version. The listing starts at the cached head, if there is one.
    async fn newest_version(&self) -> Result<Option<ManifestVersion>, StoreError> {
        let known = self.newest.lock().as_ref().map(|link| link.version());
        let from = match known {
            Some(version) => version,
            None => self.boundary().await?,
        };
        match self.last_version_from(from).await? {
            Some(newest) => Ok(Some(newest)),
            None if from.0 == 0 => Ok(None),
            _ if from == CLOSED => Err(self.corrupt(from, "its generation was dropped")),
            // The collector never deletes the newest manifest. Falling back to an older one would
            // serve stale data as current.
            _ => Err(self.corrupt(from, "the manifest is missing, and there is no newer one")),
        }
    }

    /// Returns the highest version in the store that is at least `from`.
    pub(crate) async fn last_version_from(
        &self,
        from: ManifestVersion,
    ) -> Result<Option<ManifestVersion>, StoreError> {
        let after = from.0.checked_sub(1).map(|v| self.layout.manifest(ManifestVersion(v)));
        let found = self.objects.list(&self.layout.manifests(), after.as_ref()).await?;
        let numbers =
            found.iter().filter_map(|meta| layout::parse_path_number(&meta.location, ".pb"));
        Ok(numbers.map(ManifestVersion).filter(|version| *version >= from).max())
    }

    /// Reads and verifies one link. Retries a few times if the data is corrupt.
    pub(crate) async fn read_link(
        &self,
        version: ManifestVersion,
    ) -> Result<Option<Link>, StoreError> {
        let mut failure = None;
        for attempt in self.objects.retry_policy.tries() {
            let path = self.layout.manifest(version);
            let Some(bytes) = self.objects.read(&path, manifest::MAX_BYTES).await? else {
                return Ok(None);
            };
            match self.check_bytes(version, &bytes) {
                Ok(link) => return Ok(Some(link)),
                Err(reason) => failure = Some(self.refetch(&path, reason)),
            }
            self.objects.retry_policy.wait(attempt).await;
        }
        Err(failure.unwrap_or_else(|| self.corrupt(version, "no read was attempted")))
    }

    fn check_bytes(&self, version: ManifestVersion, bytes: &Bytes) -> Result<Link, String> {
        let manifest = manifest::decode(bytes).map_err(|e| e.to_string())?;
        let place = (manifest.generation, manifest.shard, manifest.version);
        if place != (self.generation(), self.shard(), version) {
            return Err(format!(
                "its generation, shard and version {place:?} do not match its path"
            ));
        }
        Ok(Link { manifest, hash: ContentHash::of(bytes) })
    }

    fn refetch(&self, path: &Path, reason: String) -> StoreError {
        metrics::counter!("ax_store_refetch_total", "kind" => "manifest").increment(1);
        tracing::warn!(%path, reason, "read a corrupt manifest; retrying");
        StoreError::ManifestCorrupt { path: path.to_string(), reason }
    }

    /// Caches `link` if it is the newest one seen, and returns it. Reports an invariant violation
    /// if it cannot follow the cached head.
    fn remember(&self, link: Link) -> Arc<Link> {
        let link = Arc::new(link);
        let mut newest = self.newest.lock();
        if newest.as_ref().is_none_or(|known| known.version() < link.version()) {
            // The repair of a corrupt manifest continues from an earlier manifest.
            let is_repair = |known: &Link| {
                known.version().0 + 1 == link.version().0 && known.hash != link.manifest.previous
            };
            if let Some(known) = newest.as_ref().filter(|known| !is_repair(known))
                && let Err(violation) = ax_invariants::check_order(&known.manifest, &link.manifest)
            {
                ax_telemetry::report_violation(violation.invariant.name(), &violation.evidence);
            }
            *newest = Some(link.clone());
        }
        link
    }

    fn check_owner(&self, head: &Link, epoch: Epoch, writer: &str) -> Result<(), StoreError> {
        match head.manifest.epoch == epoch && head.manifest.writer == writer {
            true => Ok(()),
            false => Err(self.fenced_by(head)),
        }
    }

    pub(crate) fn fenced_by(&self, link: &Link) -> StoreError {
        let Manifest { shard, version, epoch, ref writer, .. } = link.manifest;
        StoreError::Fenced { shard, version, epoch, writer: writer.clone() }
    }

    fn conflict(&self, version: ManifestVersion) -> StoreError {
        StoreError::Conflict { shard: self.shard(), version }
    }

    pub(crate) fn corrupt(&self, version: ManifestVersion, reason: &str) -> StoreError {
        let path = self.layout.manifest(version).to_string();
        StoreError::ManifestCorrupt { path, reason: reason.to_owned() }
    }
}
