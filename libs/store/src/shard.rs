//! One shard: its newest link, and how a writer takes over and publishes.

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

/// How often a take-over starts again because the former owner published in between. The owner needs a whole segment
/// for each publication, so it cannot be first many times in a row.
const TAKE_OVER_ROUNDS: usize = 64;

/// The boundary of a shard whose generation was dropped.
pub(crate) const CLOSED: ManifestVersion = ManifestVersion(u64::MAX);

/// A shard's objects: its chain of manifests, its segments, and its quarantined changes. Cheap to clone;
/// clones share the newest link that they have seen.
///
/// A writer takes over first ([`ShardStore::take_over`]), then uploads each segment before the
/// manifest that names it ([`ShardStore::publish`]). It stops for good at
/// [`StoreError::Fenced`], and reads the head again after any other failure.
#[derive(Debug, Clone)]
pub struct ShardStore {
    pub(crate) objects: Objects,
    pub(crate) layout: ShardLayout,
    /// The newest link seen. Links never change, so it is not read again while it is the newest. Listings start at it.
    newest: Arc<Mutex<Option<Arc<Link>>>>,
}

impl ShardStore {
    pub(crate) fn new(objects: Objects, layout: ShardLayout) -> Self {
        Self { objects, layout, newest: Arc::default() }
    }

    /// Its number.
    pub fn shard(&self) -> ShardId {
        self.layout.shard
    }

    /// Its generation.
    pub fn generation(&self) -> Generation {
        self.layout.generation
    }

    /// The newest link; `None` while nobody has ever written the shard. Costs one listing, and one
    /// read when it has changed.
    pub async fn head(&self) -> Result<Option<Arc<Link>>, StoreError> {
        for _ in self.objects.retry_policy.tries() {
            let Some(version) = self.newest_version().await? else { return Ok(None) };
            let known = self.newest.lock().clone();
            if let Some(known) = known.filter(|link| link.version() == version) {
                return Ok(Some(known));
            }
            // It was collected since it was listed, so there is a newer one.
            if let Some(link) = self.read_link(version).await? {
                return Ok(Some(self.remember(link)));
            }
        }
        let source = "the newest manifest was gone each time it was read".into();
        Err(StoreError::Unavailable { path: self.layout.manifests().to_string(), source })
    }

    /// Detects that the store has lost the newest link that this process has seen, for example because the bucket was
    /// restored from a backup. If so, [`Self::head`] returns the store's older link from now on, instead of failing.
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

    /// The newest link that this process has seen.
    pub(crate) fn known_head(&self) -> Option<Arc<Link>> {
        self.newest.lock().clone()
    }

    /// Makes the next call of [`Self::head`] read the newest link again, even if its version is unchanged.
    pub fn forget_head(&self) {
        *self.newest.lock() = None;
    }

    /// One link. Fails with [`StoreError::Collected`] when it is older than the oldest one kept, even if a stalled
    /// writer has created the name again.
    pub async fn link(&self, version: ManifestVersion) -> Result<Link, StoreError> {
        let link = self.read_link(version).await?;
        // The boundary is read after the link, since a name before the boundary counts for nothing.
        let boundary = self.boundary().await?;
        if version < boundary {
            let shard = self.shard();
            return Err(StoreError::Collected { shard, version, boundary });
        }
        let path = self.layout.manifest(version).to_string();
        link.ok_or(StoreError::NotFound { path })
    }

    /// The oldest version kept. Objects with smaller versions count for nothing. Zero while nothing was collected.
    pub async fn boundary(&self) -> Result<ManifestVersion, StoreError> {
        let found = self.objects.list(&self.layout.boundaries(), None).await?;
        let numbers = found.iter().filter_map(|meta| layout::number_of(&meta.location, ""));
        Ok(ManifestVersion(numbers.max().unwrap_or(0)))
    }

    /// Makes `writer` the owner with `epoch`: publishes a link with the same content, after which no writer with a
    /// smaller epoch can publish. Nobody else may use the same epoch. A second call with the same arguments returns
    /// the existing link. `now_ms` is for people.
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
                Err(StoreError::Conflict { .. }) => {} // the former owner published: once more
                result => return result,
            }
        }
        let source = "the former owner published each time".into();
        Err(StoreError::Unavailable { path: self.layout.manifests().to_string(), source })
    }

    /// Begins the chain with what `restored` serves, whose segments must be here. False when the shard has other
    /// content already. The link has the first epoch, so that indexers need a greater one.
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

    /// Ends the chain for good. Who still reads or writes it gets an error, never an empty shard.
    pub async fn close(&self) -> Result<(), StoreError> {
        self.advance_boundary(CLOSED).await
    }

    /// Publishes `next` after `previous`, the head that the caller knows.
    ///
    /// - [`StoreError::Fenced`]: another writer owns the shard.
    /// - [`StoreError::Conflict`]: an earlier attempt of the caller took the version; read the head.
    /// - [`StoreError::Unavailable`]: the outcome is not known; read the head. The link may also
    ///   appear later; then the next attempt meets it as a conflict.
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

    /// Checks the manifest, creates its link, and makes sure that its name was not collected before.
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
        self.check_not_collected(&link).await?;
        Ok(self.remember(link))
    }

    /// Checks the rules of the chain. A manifest that breaks one about epochs is not wrong but late: its writer was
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

    /// Creates the link. If the outcome is not clear, it reads the name back and follows the table of [`chain::judge`].
    async fn create_link(&self, link: &Link, bytes: Bytes) -> Result<(), StoreError> {
        let path = self.layout.manifest(link.version());
        let mut failure = None;
        for attempt in self.objects.retry_policy.tries() {
            match self.objects.create(&path, bytes.clone()).await {
                Created::Yes => return Ok(()),
                Created::No(error) => return Err(error),
                Created::Exists => {}
                Created::Unknown(_) if ax_planted::bug("timeout-trusted") => return Ok(()),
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

    /// Fails when the link's name was collected before this writer created it, as after a long stop. The collector
    /// moves its boundary before it deletes, so the boundary tells, if it is read after the creation.
    async fn check_not_collected(&self, link: &Link) -> Result<(), StoreError> {
        if link.version() >= self.boundary().await? || ax_planted::bug("boundary-unread") {
            return Ok(());
        }
        // Nobody reads a name before the boundary, so a failure to remove it does no harm.
        if let Err(error) = self.objects.delete(&self.layout.manifest(link.version())).await {
            tracing::debug!(%error, "a name before the boundary stays until it is collected");
        }
        match self.head().await? {
            Some(head) => Err(self.lost_to(&head, &link.manifest)),
            None => Err(self.corrupt(link.version(), "the boundary stands, the chain is gone")),
        }
    }

    /// The failure of the writer of `ours` when the chain went on to `head` without it.
    fn lost_to(&self, head: &Link, ours: &Manifest) -> StoreError {
        // After a rollback of the store, a former owner can get ahead with a smaller epoch.
        let is_ours = (head.manifest.epoch, &head.manifest.writer) == (ours.epoch, &ours.writer);
        match is_ours || head.manifest.epoch < ours.epoch {
            true => self.conflict(ours.version),
            false => self.fenced_by(head),
        }
    }

    /// The newest version. Lists only names from the newest known one on.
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
            // The collector never deletes the newest link. To go on with an older one would show old data as new.
            _ => Err(self.corrupt(from, "it was the newest link and is gone, with nothing newer")),
        }
    }

    /// The greatest version in the store that is at least `from`.
    pub(crate) async fn last_version_from(
        &self,
        from: ManifestVersion,
    ) -> Result<Option<ManifestVersion>, StoreError> {
        let after = from.0.checked_sub(1).map(|v| self.layout.manifest(ManifestVersion(v)));
        let found = self.objects.list(&self.layout.manifests(), after.as_ref()).await?;
        let numbers = found.iter().filter_map(|meta| layout::number_of(&meta.location, ".pb"));
        Ok(numbers.map(ManifestVersion).filter(|version| *version >= from).max())
    }

    /// Reads and checks one link. Damaged bytes are read again a few times before this fails.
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
        Err(failure.unwrap_or_else(|| self.corrupt(version, "it was never read")))
    }

    fn check_bytes(&self, version: ManifestVersion, bytes: &Bytes) -> Result<Link, String> {
        let manifest = manifest::decode(bytes).map_err(|e| e.to_string())?;
        let place = (manifest.generation, manifest.shard, manifest.version);
        if place != (self.generation(), self.shard(), version) {
            return Err(format!("it says that it is {place:?}"));
        }
        Ok(Link { manifest, hash: ContentHash::of(bytes) })
    }

    fn refetch(&self, path: &Path, reason: String) -> StoreError {
        metrics::counter!("ax_store_refetch_total", "kind" => "manifest").increment(1);
        tracing::warn!(%path, reason, "a manifest is not what it should be; reading it again");
        StoreError::ManifestCorrupt { path: path.to_string(), reason }
    }

    /// Remembers `link` if it is the newest one seen, and returns it. One that cannot follow the last is reported.
    fn remember(&self, link: Link) -> Arc<Link> {
        let link = Arc::new(link);
        let mut newest = self.newest.lock();
        if newest.as_ref().is_none_or(|known| known.version() < link.version()) {
            // The repair of a corrupt manifest continues from an earlier one.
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
            false if ax_planted::bug("shared-epoch") => Ok(()),
            false => Err(self.fenced_by(head)),
        }
    }

    fn fenced_by(&self, link: &Link) -> StoreError {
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
