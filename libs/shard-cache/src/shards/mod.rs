//! Opens shards for searching on this node, each at its newest known manifest version.

mod bridge;
mod error;
mod freshness;
mod idle;
mod local_manifests;
mod offer_copies;
mod open_spans;
mod purge;
mod refresh;
mod rollback;
mod view;

pub use error::ShardError;
pub use purge::erase_old_segments;

pub use refresh::{IndexerRecords, LocalPlacement, ShardRefresher};
pub use view::{ShardView, ViewId};

use crate::segment_cache::{CacheError, OpenSegment, SegmentCache};
use arc_swap::ArcSwapOption;
use ax_cluster::Published;
use ax_model::{CodedError, Generation, ManifestVersion, Offset, ShardId};
use ax_store::{Link, ShardStore, Store, StoreError};
use ax_telemetry::{Panicked, blocking};
use freshness::Freshness;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};
use local_manifests::LocalManifests;
use rollback::RollbackDetector;
use std::{
    path::PathBuf,
    sync::Arc,
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};
use tokio::sync::{Mutex, watch};

/// Number of concurrent segment downloads per shard.
const FETCHES: usize = 4;
/// Maximum number of attempts to open a view, whose segments may be garbage collected in the
/// meantime.
const MAX_ATTEMPTS: usize = 4;
/// Interval between polls of the store while a request waits for a position.
const WAIT_POLL: Duration = Duration::from_millis(100);
/// How long queries fail fast after a shard failed to open. Otherwise, each query would wait for
/// the attempts of all earlier ones.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// How long to wait for the store before opening a shard from the local disk. This is longer than a
/// busy store takes, but shorter than a query's timeout.
const STORE_TIMEOUT: Duration = Duration::from_secs(5);

/// Settings for refreshing and closing views.
#[derive(Debug, Clone, Copy)]
pub struct RefreshRules {
    /// The generation being served.
    pub generation: Generation,
    /// Interval between polls of the store.
    pub poll: Duration,
    /// How long a shard may be out of date before responses report it as stale.
    pub stale_after: Duration,
    /// Idle time after which a shard that is placed on other nodes is closed.
    pub idle: Duration,
}

/// All shards of a generation. Each shard is opened on first use.
pub struct Shards {
    slots: Vec<Slot>,
    cache: Arc<SegmentCache>,
    manifests: LocalManifests,
    started: Instant,
}

struct Slot {
    store: ShardStore,
    view: ArcSwapOption<ShardView>,
    /// Position of the view, for requests that wait for one.
    position: watch::Sender<Offset>,
    /// The newest version ever opened on this node. It never decreases (I6), even if the view is
    /// closed.
    shown: AtomicU64,
    /// Locked while the view is being replaced. Holds the time and error of the last failure.
    refreshing: Mutex<Option<(Instant, CodedError)>>,
    /// Time of the last request, in milliseconds since startup.
    asked_at: AtomicU64,
    freshness: Arc<Freshness>,
    rollback: RollbackDetector,
}

impl Shards {
    /// Creates the shards of `generation` without opening them. The newest manifests are saved in
    /// `manifest_dir`, so that the node can later start without the store.
    pub fn new(
        store: &Store,
        generation: Generation,
        shards: u32,
        cache: Arc<SegmentCache>,
        manifest_dir: Option<PathBuf>,
    ) -> Self {
        let slots =
            (0..shards).map(|shard| Slot::new(store.shard(generation, ShardId(shard)))).collect();
        let manifests = LocalManifests::new(manifest_dir);
        Self { slots, cache, manifests, started: Instant::now() }
    }

    /// Returns the current view of `shard`, opening it if necessary. A search uses one view
    /// throughout.
    pub async fn view(self: &Arc<Self>, shard: ShardId) -> Result<Arc<ShardView>, ShardError> {
        let slot = self.slot(shard)?;
        slot.asked_at.store(self.now_ms(), Ordering::Relaxed);
        match slot.view.load_full() {
            Some(view) => Ok(view),
            None => self.open_detached(shard).await,
        }
    }

    /// Opens a shard in a separate task, so that a cancelled caller does not abort the download.
    async fn open_detached(self: &Arc<Self>, shard: ShardId) -> Result<Arc<ShardView>, ShardError> {
        let shards = self.clone();
        let opening = tokio::spawn(async move { shards.open_unless_failed(shard).await });
        opening.await.map_err(|error| CacheError::from(Panicked::from(error)))?
    }

    /// Waits for `shard` to reach `position`, and returns its view. Fails with
    /// [`ShardError::Behind`] at the deadline.
    pub async fn view_at(
        self: &Arc<Self>,
        shard: ShardId,
        position: Offset,
        deadline: Instant,
    ) -> Result<Arc<ShardView>, ShardError> {
        let mut positions = self.slot(shard)?.position.subscribe();
        let reached = async {
            let mut view = self.view(shard).await?;
            while !view.has_reached(position) {
                tokio::select! {
                    _ = positions.changed() => {}
                    () = tokio::time::sleep(WAIT_POLL) => self.refresh_unless_refreshing(shard).await,
                }
                view = self.view(shard).await?;
            }
            Ok(view)
        };
        match tokio::time::timeout_at(deadline.into(), reached).await {
            Ok(result) => result,
            Err(_) => Err(self.behind(shard, position)),
        }
    }

    async fn open_unless_failed(&self, shard: ShardId) -> Result<Arc<ShardView>, ShardError> {
        let slot = self.slot(shard)?;
        let mut failure = slot.refreshing.lock().await;
        if let Some(view) = slot.view.load_full() {
            return Ok(view); // opened while waiting for the lock
        }
        match &*failure {
            Some((at, fault)) if at.elapsed() < RETRY_AFTER => {
                Err(ShardError::FailedLately(fault.clone()))
            }
            _ => self.refresh_slot(slot, &mut failure).await,
        }
    }

    /// Refreshes a shard for waiting requests, unless a refresh is already running. Errors are only
    /// logged, because a later refresh may still succeed in time.
    async fn refresh_unless_refreshing(&self, shard: ShardId) {
        let is_idle = self.slot(shard).is_ok_and(|slot| slot.refreshing.try_lock().is_ok());
        if is_idle && let Err(error) = self.refresh(shard).await {
            tracing::debug!(%shard, %error, "cannot refresh a shard while waiting for a position");
        }
    }

    /// Reads the newest manifest from the store, and opens it if it is newer than the view.
    pub async fn refresh(&self, shard: ShardId) -> Result<Arc<ShardView>, ShardError> {
        let slot = self.slot(shard)?;
        let mut failure = slot.refreshing.lock().await;
        self.refresh_slot(slot, &mut failure).await
    }

    async fn refresh_slot(
        &self,
        slot: &Slot,
        failure: &mut Option<(Instant, CodedError)>,
    ) -> Result<Arc<ShardView>, ShardError> {
        let mut has_all_changes = false;
        let result = self.read_and_show(slot, &mut has_all_changes).await;
        match &result {
            Ok(view) => self.maintain(slot, view).await,
            Err(error) if error.is_lasting() => {
                let fault = CodedError::new(error.code(), error.to_string());
                slot.freshness.update_load_fault(Some(fault), has_all_changes);
            }
            Err(_) => {}
        }
        let result = match result {
            Err(error) if error.is_of_store() && slot.view.load().is_none() => {
                self.open_from_disk(slot, &error).await.ok_or(error)
            }
            result => result,
        };
        *failure = result
            .as_ref()
            .err()
            .map(|error| (Instant::now(), CodedError::new(error.code(), error.to_string())));
        result
    }

    async fn read_and_show(
        &self,
        slot: &Slot,
        has_all_changes: &mut bool,
    ) -> Result<Arc<ShardView>, ShardError> {
        let mut merged = None; // holds the downloaded segments open until a view has them
        for round in 1.. {
            let (head, is_replaced) = self.checked_head(slot).await?;
            let current = slot.view.load_full().filter(|_| !is_replaced);
            *has_all_changes =
                current.as_ref().is_some_and(|view| view.is_caught_up_with(head.as_deref()));
            if *has_all_changes {
                slot.freshness.confirm(); // a newer version, if any, has the same documents
            }
            if let Some(view) = current.as_ref().filter(|view| view.is_at_least(head.as_deref())) {
                return Ok(view.clone());
            }
            if merged.is_none()
                && let Some(outputs) = bridge::large_merges(current.as_deref(), head.as_deref())
            {
                merged = Some(self.download_merged(slot, &outputs).await?);
                continue;
            }
            match self.open(slot, head, current.as_deref()).await {
                Ok(view) => {
                    if is_replaced {
                        slot.shown.store(0, Ordering::Release);
                    }
                    let view = slot.show(view)?;
                    slot.rollback.end();
                    slot.freshness.confirm();
                    if let Some(link) = view.head() {
                        self.manifests.save(link).await;
                    }
                    return Ok(view);
                }
                Err(ShardError::Cache(error)) if error.is_gone() && round < MAX_ATTEMPTS => {
                    let shard = slot.store.shard();
                    tracing::debug!(%shard, "a segment was garbage collected; rereading the manifest");
                }
                Err(error) => return Err(error),
            }
        }
        unreachable!("the loop only exits by returning")
    }

    /// Reads the shard's newest manifest from the store. Applies a timeout if there is a local copy
    /// to fall back to.
    async fn head(&self, slot: &Slot) -> Result<Option<Arc<Link>>, ShardError> {
        let (generation, shard) = (slot.store.generation(), slot.store.shard());
        if slot.view.load().is_some() || !self.manifests.has(generation, shard) {
            return Ok(slot.store.head().await?);
        }
        let asked = tokio::time::timeout(STORE_TIMEOUT, slot.store.head()).await;
        asked
            .map_err(|_| StoreError::Unavailable {
                path: format!("the newest manifest of shard {shard}"),
                source: format!("no response within {STORE_TIMEOUT:?}").into(),
            })?
            .map_err(ShardError::from)
    }

    /// Opens a shard from the local disk, if its manifest and all of its segments are there.
    async fn open_from_disk(&self, slot: &Slot, why: &ShardError) -> Option<Arc<ShardView>> {
        let (generation, shard) = (slot.store.generation(), slot.store.shard());
        let head = self.manifests.load(generation, shard).await?;
        let version = head.version();
        if !self.cache.has_all(&slot.store, &head.manifest.segments) {
            tracing::warn!(%shard, %version, "some segments of the locally saved manifest are not cached");
            return None;
        }
        let shown = match self.open(slot, Some(head), None).await {
            Ok(view) => slot.show(view.unconfirmed()),
            Err(error) => Err(error),
        };
        match shown {
            Ok(view) => {
                tracing::warn!(%shard, %version, %why, "serving the shard from the local disk");
                Some(view)
            }
            Err(error) => {
                tracing::warn!(%shard, %version, %error, "cannot open the locally saved manifest");
                None
            }
        }
    }

    /// Closes a corrupt view. The next view verifies all segments again, even if searches still use
    /// this one.
    pub fn close_damaged(&self, view: &Arc<ShardView>) {
        view.segments().iter().for_each(|open| self.cache.mark_damaged(open));
        if let Ok(slot) = self.slot(view.shard()) {
            slot.close(view);
        }
    }

    /// Takes a corrupt segment out of service immediately, and reopens its shard with an intact
    /// copy. On error, the shard stays closed until the next query retries.
    pub(crate) async fn replace_damaged(
        &self,
        shard: ShardId,
        damaged: &Arc<OpenSegment>,
    ) -> Result<Arc<ShardView>, ShardError> {
        let slot = self.slot(shard)?;
        self.cache.mark_damaged(damaged);
        // Hold the old view, so that its other segments stay open and need no new verification.
        let _first = slot.close_if_with(damaged);
        let mut failure = slot.refreshing.lock().await;
        // Close again, because a concurrent refresh may have opened another view with this segment.
        let _second = slot.close_if_with(damaged);
        self.refresh_slot(slot, &mut failure).await
    }

    /// Closes the view of `shard` if it has been unused for `idle`.
    pub fn close_if_idle(&self, shard: ShardId, idle: Duration) {
        let Ok(slot) = self.slot(shard) else { return };
        let oldest = self.now_ms().saturating_sub(to_ms(idle));
        if slot.asked_at.load(Ordering::Relaxed) <= oldest && slot.view.swap(None).is_some() {
            tracing::debug!(%shard, "closed an idle shard that is placed on other nodes");
            ax_telemetry::retire("query", "shard", &slot.store.generation().label(shard));
        }
    }

    /// Returns the open views, in shard order.
    pub fn open_views(&self) -> Vec<Arc<ShardView>> {
        self.slots.iter().filter_map(|slot| slot.view.load_full()).collect()
    }

    /// Checks whether `shard` is open.
    pub fn is_open(&self, shard: ShardId) -> bool {
        self.slot(shard).is_ok_and(|slot| slot.view.load().is_some())
    }

    /// Returns the error of a shard that recently failed to open. Shards that are being retried are
    /// ignored.
    pub fn failure(&self) -> Option<CodedError> {
        self.slots
            .iter()
            .find_map(|slot| slot.refreshing.try_lock().ok()?.as_ref().map(|f| f.1.clone()))
    }

    /// Returns the shards that this node cannot load or update because of a full disk or corruption
    /// in the store.
    pub fn load_faults(&self) -> Vec<(ShardId, CodedError)> {
        let shards = (0..self.len()).map(ShardId);
        shards.filter_map(|shard| Some((shard, self.load_fault(shard)?))).collect()
    }

    /// Like `load_faults`, but for one shard.
    pub fn load_fault(&self, shard: ShardId) -> Option<CodedError> {
        self.slot(shard).ok()?.freshness.load_fault()
    }

    /// Starts expecting periodic refreshes. If they keep failing, responses are marked as stale.
    fn expect_refreshes(&self, rules: &RefreshRules) {
        self.slots.iter().for_each(|slot| slot.freshness.expect_refreshes(rules));
    }

    /// Applies a publish notification from a shard's indexer. Persistent failures are reported in
    /// responses.
    fn update_freshness(&self, hint: &Published) {
        if let Ok(slot) = self.slot(ShardId(hint.shard)) {
            slot.freshness.update(hint);
            slot.rollback.note_hint(hint);
        }
    }

    /// Clears the load error of a shard that this node no longer tries to load.
    fn forget_load_fault(&self, shard: ShardId) {
        if let Ok(slot) = self.slot(shard) {
            slot.freshness.update_load_fault(None, true);
        }
    }

    /// Records whether a shard's assigned indexer has exited.
    fn update_owner(&self, shard: ShardId, has_ended: bool) {
        if let Ok(slot) = self.slot(shard) {
            slot.freshness.update_owner(has_ended);
        }
    }

    /// Returns the store of `shard`.
    pub fn shard_store(&self, shard: ShardId) -> Result<&ShardStore, ShardError> {
        Ok(&self.slot(shard)?.store)
    }

    /// Returns the number of shards.
    pub fn len(&self) -> u32 {
        u32::try_from(self.slots.len()).expect("the shard count was given as a u32")
    }

    /// Checks whether there are no shards. A valid configuration always has at least one.
    pub fn is_empty(&self) -> bool {
        self.slots.is_empty()
    }

    async fn open(
        &self,
        slot: &Slot,
        head: Option<Arc<Link>>,
        current: Option<&ShardView>,
    ) -> Result<ShardView, ShardError> {
        let entries = head.as_ref().map_or(&[][..], |link| &link.manifest.segments);
        let get = |entry| self.cache.get(&slot.store, entry, current.is_none()).boxed();
        let fetches: Vec<_> = entries.iter().map(get).collect();
        let opened: Vec<_> = stream::iter(fetches).buffered(FETCHES).try_collect().await?;
        let previous = current.map(ShardView::reusable);
        let (generation, shard) = (slot.store.generation(), slot.store.shard());
        let build = move || ShardView::build(generation, shard, head, opened, previous);
        let view = blocking(build).await.map_err(CacheError::from)??;
        Ok(view.with_freshness(slot.freshness.clone()))
    }

    fn behind(&self, shard: ShardId, wanted: Offset) -> ShardError {
        let position = self.slot(shard).map(|slot| *slot.position.borrow()).unwrap_or_default();
        ShardError::Behind { shard, position, wanted }
    }

    fn slot(&self, shard: ShardId) -> Result<&Slot, ShardError> {
        self.slots.get(shard.0 as usize).ok_or(ShardError::NoSuchShard(shard))
    }

    fn now_ms(&self) -> u64 {
        to_ms(self.started.elapsed())
    }
}

impl Slot {
    fn new(store: ShardStore) -> Self {
        Self {
            store,
            view: ArcSwapOption::empty(),
            position: watch::channel(Offset(0)).0,
            shown: AtomicU64::new(0),
            refreshing: Mutex::default(),
            asked_at: AtomicU64::new(0),
            freshness: Arc::default(),
            rollback: RollbackDetector::default(),
        }
    }

    /// Closes `view` if it is the current one.
    fn close(&self, view: &Arc<ShardView>) {
        let shown = self.view.load();
        if shown.as_ref().is_some_and(|shown| Arc::ptr_eq(shown, view)) {
            self.view.compare_and_swap(&shown, None);
        }
    }

    /// Closes the current view if it contains `segment`, and returns it.
    fn close_if_with(&self, segment: &Arc<OpenSegment>) -> Option<Arc<ShardView>> {
        let view = self.view.load_full()?;
        let is_in = view.segments().iter().any(|open| Arc::ptr_eq(open, segment));
        is_in.then(|| {
            self.close(&view);
            view
        })
    }

    /// Makes `view` the current view, unless a newer version was open before. The caller must hold
    /// `refreshing`.
    fn show(&self, view: ShardView) -> Result<Arc<ShardView>, ShardError> {
        let (shard, found) = (view.shard(), view.version());
        let shown = ManifestVersion(self.shown.load(Ordering::Acquire));
        if found < shown {
            return Err(ShardError::Backwards { shard, shown, found });
        }
        let view = Arc::new(view);
        // Track only versions confirmed by the store: the disk may have a higher one if the store
        // was reset.
        if !view.is_unconfirmed() {
            self.shown.store(found.0, Ordering::Release);
        }
        self.view.store(Some(view.clone()));
        self.position.send_replace(view.position());
        view.note_shown();
        Ok(view)
    }
}

fn to_ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
