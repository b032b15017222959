//! Precise navigation from uploaded SCIP indexes. [`ScipIndex`] stores uploads, and supplies the
//! [`Navigator`](crate::Navigator) with their data.
//!
//! Each node lists the uploads in the background and keeps their descriptions in memory, so a
//! request for a repository without uploads costs one map lookup. The parts of an upload are read
//! from the object store on demand, and cached.

mod lookup;
mod precise;
mod upload;

pub use upload::ReceivedUpload;

use arc_swap::ArcSwap;
use ax_model::{Code, CodedError};
use ax_proto::scip::{Part, Upload};
use ax_store::{ScipStore, Store, UploadKey};
use prost::Message;
use quick_cache::{Weighter, sync::Cache};
use std::{cmp::Reverse, collections::BTreeMap, sync::Arc, time::Duration};
use tokio::{
    sync::{Mutex, Semaphore},
    time::Instant,
};

/// Maximum number of uploads that a node converts at a time.
const UPLOADS_AT_ONCE: usize = 2;
/// How long a damaged upload is ignored. It is then read again, because a restore may have repaired
/// it.
const IGNORE_DAMAGED_FOR: Duration = Duration::from_secs(600);

/// Most clusters have no uploads, and list them only once in this many intervals.
const INTERVALS_WHILE_UNUSED: u32 = 4;

/// The uploads of each repository, newest first.
type Catalogue = BTreeMap<String, Vec<Arc<Upload>>>;

/// The SCIP uploads, as one query node sees them.
pub struct ScipIndex {
    store: ScipStore,
    catalogue: ArcSwap<Catalogue>,
    /// Held while the catalogue is read, so that an older listing cannot replace a newer one.
    refreshing: Mutex<()>,
    parts: Cache<(String, u32), Arc<Part>, PartWeighter>,
    /// The ids of the uploads that have a missing or corrupt part, and when that was detected.
    damaged: parking_lot::Mutex<BTreeMap<String, Instant>>,
    upload_turns: Semaphore,
}

impl ScipIndex {
    /// Creates an index that is empty until [`Self::follow`] runs.
    pub fn new(store: &Store) -> Self {
        Self {
            store: store.scip(),
            catalogue: ArcSwap::default(),
            refreshing: Mutex::default(),
            // A low estimate of the number of items keeps the cache's shards large enough for a part.
            parts: Cache::with_weighter(
                64,
                ax_common::MemoryUse::ScipParts.num_bytes(),
                PartWeighter,
            ),
            damaged: parking_lot::Mutex::default(),
            upload_turns: Semaphore::new(UPLOADS_AT_ONCE),
        }
    }

    /// Lists the uploads at an interval, until dropped. After a failure, the last list stays in use.
    pub async fn follow(self: Arc<Self>, every: Duration) {
        let mut was_failing = false;
        loop {
            let failure = self.refresh().await.err();
            if let Some(fault) = failure.as_ref().filter(|_| !was_failing) {
                tracing::warn!(%fault, "cannot list the SCIP uploads; keeping the current list");
            }
            was_failing = failure.is_some();
            let is_unused = !was_failing && self.catalogue.load().is_empty();
            tokio::time::sleep(if is_unused { every * INTERVALS_WHILE_UNUSED } else { every })
                .await;
        }
    }

    /// Lists the uploads now.
    pub async fn refresh(&self) -> Result<(), CodedError> {
        let _turn = self.refreshing.lock().await;
        self.damaged.lock().retain(|_, since| since.elapsed() < IGNORE_DAMAGED_FOR);
        let mut catalogue = Catalogue::new();
        for upload in self.store.uploads().await?.into_values().flatten() {
            catalogue.entry(upload.repo.clone()).or_default().push(upload);
        }
        for uploads in catalogue.values_mut() {
            uploads.sort_by_key(|upload| Reverse(upload.at_ms));
        }
        self.catalogue.store(Arc::new(catalogue));
        Ok(())
    }

    /// Returns a repository's uploads, newest first. The caller must check permissions.
    pub fn uploads(&self, repo: &str) -> Vec<Arc<Upload>> {
        self.catalogue.load().get(repo).cloned().unwrap_or_default()
    }

    /// Returns the upload with this id. The caller must check permissions.
    pub fn find(&self, id: &str) -> Option<Arc<Upload>> {
        self.catalogue.load().values().flatten().find(|upload| upload.id == id).cloned()
    }

    /// Removes uploads. The coordinator deletes their parts later.
    pub async fn remove(&self, uploads: &[Arc<Upload>]) -> Result<(), CodedError> {
        for upload in uploads {
            self.store.unpublish(&UploadKey::from(&**upload)).await?;
        }
        if uploads.is_empty() { Ok(()) } else { self.refresh().await }
    }

    /// Returns `None` if any part of the upload is known to be damaged. Callers then continue with
    /// the repository's other uploads.
    async fn part(&self, upload: &Upload, number: u32) -> Result<Option<Arc<Part>>, CodedError> {
        if self.damaged.lock().contains_key(&upload.id) {
            return Ok(None);
        }
        let read = async { self.store.part(&upload.into(), number).await.map(Arc::new) };
        match self.parts.get_or_insert_async(&(upload.id.clone(), number), read).await {
            Err(error) if matches!(error.code(), Code::SegmentCorrupt | Code::ManifestCorrupt) => {
                tracing::warn!(
                    %error,
                    upload = %upload.id,
                    repo = %upload.repo,
                    "ignoring a damaged SCIP upload; remove it with `ax scip remove`, and upload it again"
                );
                metrics::counter!("ax_query_scip_failures_total").increment(1);
                self.damaged.lock().insert(upload.id.clone(), Instant::now());
                Ok(None)
            }
            part => Ok(Some(part?)),
        }
    }
}

#[derive(Clone)]
struct PartWeighter;

impl Weighter<(String, u32), Arc<Part>> for PartWeighter {
    /// Estimates the size in memory: the texts, and the fixed size of each message.
    fn weight(&self, _: &(String, u32), part: &Arc<Part>) -> u64 {
        let documents = part.documents.iter();
        let fixed = documents
            .map(|document| size_of_val(&*document.symbols) + size_of_val(&*document.occurrences));
        (2 * part.encoded_len() + fixed.sum::<usize>() + size_of_val(&*part.files)) as u64 + 256
    }
}
