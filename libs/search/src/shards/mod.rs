//! Opens the shards on this node for searching, each as its newest known manifest describes it.

mod error;
mod freshness;
mod local_manifests;
mod offer_copies;
mod open_spans;
mod purge;
mod refresh;
mod rollback;
mod view;

pub use error::ShardError;
pub use purge::erase_old_segments;
pub use refresh::{RefreshRules, ShardRefresher};
pub use view::{ShardView, ViewId};

use crate::segment_cache::{CacheError, OpenSegment, SegmentCache};
use arc_swap::ArcSwapOption;
use ax_cluster::Published;
use ax_model::{Fault, Generation, ManifestVersion, Offset, ShardId};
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

/// Segments fetched at once for one shard.
const FETCHES: usize = 4;
/// Attempts to open a view, since its segments may be collected meanwhile.
const MAX_ATTEMPTS: usize = 4;
/// Time between two polls of the store while a request waits for a position.
const WAIT_POLL: Duration = Duration::from_millis(100);
/// After a shard failed to open, queries do not retry for this long. Otherwise each would wait for the
/// attempts of all before it.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// After waiting this long for the store, a shard is opened from this node's own disk. Longer than a busy
/// store takes, shorter than a query waits.
const STORE_TIMEOUT: Duration = Duration::from_secs(5);

/// All shards of a generation. Each is opened when it is first requested.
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
    /// Newest version that was ever open here. It never goes back (I6), even after the view was closed.
    shown: AtomicU64,
    /// Locked while the view is replaced. Holds when and why that last failed.
    refreshing: Mutex<Option<(Instant, Fault)>>,
    /// When it was last requested, in milliseconds after the start.
    asked_at: AtomicU64,
    freshness: Arc<Freshness>,
    rollback: RollbackDetector,
}

impl Shards {
    /// The shards of `generation` in `store`, none opened yet. The newest manifests are saved in
    /// `manifest_dir`, for a later start without the store.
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

    /// The current view of `shard`, opened if necessary. A search uses the same view to its end.
    pub async fn view(self: &Arc<Self>, shard: ShardId) -> Result<Arc<ShardView>, ShardError> {
        let slot = self.slot(shard)?;
        slot.asked_at.store(self.now_ms(), Ordering::Relaxed);
        match slot.view.load_full() {
            Some(view) => Ok(view),
            None => self.open_detached(shard).await,
        }
    }

    /// Opens a shard in a task of its own, so that a caller that gives up does not abort the download.
    async fn open_detached(self: &Arc<Self>, shard: ShardId) -> Result<Arc<ShardView>, ShardError> {
        let shards = self.clone();
        let opening = tokio::spawn(async move { shards.open_unless_failed(shard).await });
        opening.await.map_err(|error| CacheError::from(Panicked::from(error)))?
    }

    /// The view of `shard` once it has reached `position`; [`ShardError::Behind`] at the deadline.
    pub async fn view_at(
        self: &Arc<Self>,
        shard: ShardId,
        position: Offset,
        deadline: Instant,
    ) -> Result<Arc<ShardView>, ShardError> {
        let mut positions = self.slot(shard)?.position.subscribe();
        let reached = async {
            let mut view = self.view(shard).await?;
            while !view.has_reached(position) && !ax_planted::bug("token-ignored") {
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
            return Ok(view); // opened while this call waited
        }
        match &*failure {
            Some((at, fault)) if at.elapsed() < RETRY_AFTER => {
                Err(ShardError::FailedLately(fault.clone()))
            }
            _ => self.refresh_slot(slot, &mut failure).await,
        }
    }

    /// Refreshes a shard for requests that wait, unless a running refresh serves them all. An error is only
    /// logged, since a later refresh may succeed in time.
    async fn refresh_unless_refreshing(&self, shard: ShardId) {
        let is_idle = self.slot(shard).is_ok_and(|slot| slot.refreshing.try_lock().is_ok());
        if is_idle && let Err(error) = self.refresh(shard).await {
            tracing::debug!(%shard, %error, "cannot look for a position that is waited for");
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
        failure: &mut Option<(Instant, Fault)>,
    ) -> Result<Arc<ShardView>, ShardError> {
        let mut has_all_changes = false;
        let result = self.read_and_show(slot, &mut has_all_changes).await;
        match &result {
            Ok(_) => slot.freshness.update_load_fault(None, true),
            Err(error) if error.is_lasting() => {
                let fault = Fault::new(error.code(), error.to_string());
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
            .map(|error| (Instant::now(), Fault::new(error.code(), error.to_string())));
        result
    }

    async fn read_and_show(
        &self,
        slot: &Slot,
        has_all_changes: &mut bool,
    ) -> Result<Arc<ShardView>, ShardError> {
        for round in 1.. {
            let (head, is_replaced) = self.checked_head(slot).await?;
            let current = slot.view.load_full().filter(|_| !is_replaced);
            *has_all_changes =
                current.as_ref().is_some_and(|view| view.has_all_of(head.as_deref()));
            if *has_all_changes {
                slot.freshness.confirm(); // a newer version may still have to be fetched, but it has no other documents
            }
            if let Some(view) = current.as_ref().filter(|view| view.is_at_least(head.as_deref())) {
                return Ok(view.clone());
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
                    tracing::debug!(%shard, "a segment was collected meanwhile; reading on");
                }
                Err(error) => return Err(error),
            }
        }
        unreachable!("the loop above returns")
    }

    /// The shard's newest manifest in the store, which has limited time to answer if the disk can serve
    /// instead.
    async fn head(&self, slot: &Slot) -> Result<Option<Arc<Link>>, ShardError> {
        let (generation, shard) = (slot.store.generation(), slot.store.shard());
        if slot.view.load().is_some() || !self.manifests.has(generation, shard) {
            return Ok(slot.store.head().await?);
        }
        let asked = tokio::time::timeout(STORE_TIMEOUT, slot.store.head()).await;
        asked
            .map_err(|_| StoreError::Unavailable {
                path: format!("the newest manifest of shard {shard}"),
                source: format!("no answer within {STORE_TIMEOUT:?}").into(),
            })?
            .map_err(ShardError::from)
    }

    /// Opens a shard from this node's own disk, if all of it is there.
    async fn open_from_disk(&self, slot: &Slot, why: &ShardError) -> Option<Arc<ShardView>> {
        let (generation, shard) = (slot.store.generation(), slot.store.shard());
        let head = self.manifests.load(generation, shard).await?;
        let version = head.version();
        if !self.cache.has_all(&slot.store, &head.manifest.segments) {
            tracing::warn!(%shard, %version, "this disk does not have all segments of the manifest kept");
            return None;
        }
        let shown = match self.open(slot, Some(head), None).await {
            Ok(view) => slot.show(view.unconfirmed()),
            Err(error) => Err(error),
        };
        match shown {
            Ok(view) => {
                tracing::warn!(%shard, %version, %why, "answering as this node's disk has the shard");
                Some(view)
            }
            Err(error) => {
                tracing::warn!(%shard, %version, %error, "the manifest kept cannot be opened");
                None
            }
        }
    }

    /// Closes a damaged view. The next one checks every byte again, even while searches still use this one.
    pub fn close_damaged(&self, view: &Arc<ShardView>) {
        view.segments().iter().for_each(|open| self.cache.mark_damaged(open));
        if let Ok(slot) = self.slot(view.shard()) {
            slot.close(view);
        }
    }

    /// Takes a damaged segment out of service at once, and opens its shard with an intact copy. After an
    /// error the shard stays closed until the next query tries again.
    pub(crate) async fn replace_damaged(
        &self,
        shard: ShardId,
        damaged: &Arc<OpenSegment>,
    ) -> Result<Arc<ShardView>, ShardError> {
        let slot = self.slot(shard)?;
        self.cache.mark_damaged(damaged);
        // Held to the end, so that its other segments stay open and need not be checked again.
        let _first = slot.close_if_with(damaged);
        let mut failure = slot.refreshing.lock().await;
        // Again, since a refresh may just have opened another view with it.
        let _second = slot.close_if_with(damaged);
        self.refresh_slot(slot, &mut failure).await
    }

    /// Closes the view of `shard` if it was not requested during `idle`.
    pub fn close_if_idle(&self, shard: ShardId, idle: Duration) {
        let Ok(slot) = self.slot(shard) else { return };
        let oldest = self.now_ms().saturating_sub(to_ms(idle));
        if slot.asked_at.load(Ordering::Relaxed) <= oldest && slot.view.swap(None).is_some() {
            tracing::debug!(%shard, "closed: not placed here and not used");
            ax_telemetry::retire("query", "shard", &slot.store.generation().label(shard));
        }
    }

    /// The views that are open now, in shard order.
    pub fn open_views(&self) -> Vec<Arc<ShardView>> {
        self.slots.iter().filter_map(|slot| slot.view.load_full()).collect()
    }

    /// True when the view of `shard` is open.
    pub fn is_open(&self, shard: ShardId) -> bool {
        self.slot(shard).is_ok_and(|slot| slot.view.load().is_some())
    }

    /// Why a shard failed to open lately; `None` when none did, or when all of them are being tried again.
    pub fn failure(&self) -> Option<Fault> {
        self.slots
            .iter()
            .find_map(|slot| slot.refreshing.try_lock().ok()?.as_ref().map(|f| f.1.clone()))
    }

    /// The shards that this node cannot load or update because of a full disk or damage in the store.
    pub fn load_faults(&self) -> Vec<(ShardId, Fault)> {
        let shards = (0..self.len()).map(ShardId);
        shards.filter_map(|shard| Some((shard, self.load_fault(shard)?))).collect()
    }

    /// The same for one shard.
    pub fn load_fault(&self, shard: ShardId) -> Option<Fault> {
        self.slot(shard).ok()?.freshness.load_fault()
    }

    /// The open shards are refreshed by these rules from now on. Answers say so when that fails for long.
    fn expect_refreshes(&self, rules: &RefreshRules) {
        self.slots.iter().for_each(|slot| slot.freshness.expect_refreshes(rules));
    }

    /// Takes what the indexer of a shard says of it. Answers name a failure that lasts.
    fn update_freshness(&self, hint: &Published) {
        if let Ok(slot) = self.slot(ShardId(hint.shard)) {
            slot.freshness.update(hint);
            slot.rollback.note_hint(hint);
        }
    }

    /// Forgets the load fault of a shard that this node no longer tries to load.
    fn forget_load_fault(&self, shard: ShardId) {
        if let Ok(slot) = self.slot(shard) {
            slot.freshness.update_load_fault(None, true);
        }
    }

    /// Takes whether a shard is assigned to an indexer that has ended.
    fn update_owner(&self, shard: ShardId, has_ended: bool) {
        if let Ok(slot) = self.slot(shard) {
            slot.freshness.update_owner(has_ended);
        }
    }

    /// The store of `shard`.
    pub fn store_of(&self, shard: ShardId) -> Result<&ShardStore, ShardError> {
        Ok(&self.slot(shard)?.store)
    }

    /// Number of shards.
    pub fn len(&self) -> u32 {
        u32::try_from(self.slots.len()).expect("made from a u32")
    }

    /// True when there are none, which the configuration refuses.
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
        let fetches: Vec<_> =
            entries.iter().map(|entry| self.cache.get(&slot.store, entry).boxed()).collect();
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

    /// Makes `view` the current one, unless a newer version was open before. `refreshing` must be locked.
    fn show(&self, view: ShardView) -> Result<Arc<ShardView>, ShardError> {
        let (shard, found) = (view.shard(), view.version());
        let shown = ManifestVersion(self.shown.load(Ordering::Acquire));
        if found < shown {
            return Err(ShardError::Backwards { shard, shown, found });
        }
        let view = Arc::new(view);
        // Only versions from the store count here: the disk may have a newer one if the store was reset.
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
