//! Storage for SCIP uploads. An upload consists of numbered parts, and of a description that is
//! written last. Readers list only descriptions, so an upload becomes visible all at once. Objects
//! are never replaced.

use crate::{
    RecordId, Store, StoreError, layout,
    manifest::{Kind, packed},
    objects::Objects,
};
use ax_proto::scip::{Part, Upload};
use futures::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use tokio::sync::Mutex;

/// Maximum number of concurrent reads of descriptions, or deletions of parts.
const AT_ONCE: usize = 16;

/// Identifies an upload in the store.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UploadKey {
    pub(crate) repo: RecordId,
    pub(crate) id: String,
}

impl From<&Upload> for UploadKey {
    fn from(upload: &Upload) -> Self {
        Self { repo: RecordId::of(&upload.repo), id: upload.id.clone() }
    }
}

/// The parts of one upload that a listing found.
#[derive(Debug, Clone, Default)]
pub struct ListedParts {
    /// The numbers of the parts.
    pub numbers: BTreeSet<u32>,
    /// When the last part was stored, in Unix milliseconds.
    pub newest_ms: i64,
}

/// The visible uploads. A description that is damaged is `None`.
pub type ListedUploads = BTreeMap<UploadKey, Option<Arc<Upload>>>;

/// The SCIP uploads in a store. Cheap to clone. Clones share a cache, so a listing only reads new
/// descriptions.
#[derive(Debug, Clone)]
pub struct ScipStore {
    objects: Objects,
    listed: Arc<Mutex<ListedUploads>>,
}

impl Store {
    /// Returns a handle to the store's SCIP uploads.
    pub fn scip(&self) -> ScipStore {
        ScipStore { objects: self.objects.clone(), listed: Arc::default() }
    }
}

impl ScipStore {
    /// Stores a part unless it already exists.
    pub async fn put_part(
        &self,
        key: &UploadKey,
        number: u32,
        part: Part,
    ) -> Result<(), StoreError> {
        let bytes = packed::encode(Kind::ScipPart, part).await?;
        self.objects.ensure(&layout::scip_part(key, number), bytes).await.map(drop)
    }

    /// Reads a part, and verifies its checksum.
    pub async fn part(&self, key: &UploadKey, number: u32) -> Result<Part, StoreError> {
        let path = layout::scip_part(key, number);
        let part = packed::read(&self.objects, Kind::ScipPart, &path).await?;
        part.ok_or_else(|| StoreError::NotFound { path: path.to_string() })
    }

    /// Makes an upload visible. All of its parts must have been stored.
    pub async fn publish(&self, upload: &Upload) -> Result<(), StoreError> {
        let bytes = packed::encode(Kind::ScipUpload, upload.clone()).await?;
        self.objects.ensure(&layout::scip_upload(&upload.into()), bytes).await.map(drop)
    }

    /// Removes an upload's description. Its parts stay, because a snapshot may need them.
    pub async fn unpublish(&self, key: &UploadKey) -> Result<(), StoreError> {
        self.objects.delete(&layout::scip_upload(key)).await
    }

    /// Lists the visible uploads.
    pub async fn uploads(&self) -> Result<ListedUploads, StoreError> {
        let mut listed = self.listed.lock().await;
        let found = self.objects.list(&layout::scip_uploads(), None).await?;
        let keys: BTreeSet<_> =
            found.iter().filter_map(|meta| layout::parse_scip_upload(&meta.location)).collect();
        listed.retain(|key, _| keys.contains(key));
        let new: Vec<_> = keys.into_iter().filter(|key| !listed.contains_key(key)).collect();
        let read = |key: UploadKey| async move {
            let path = layout::scip_upload(&key);
            (packed::read::<Upload>(&self.objects, Kind::ScipUpload, &path).await, key)
        };
        let mut reads = stream::iter(new).map(read).buffer_unordered(AT_ONCE);
        while let Some((upload, key)) = reads.next().await {
            match upload {
                Ok(upload) => listed.extend(upload.map(|it| (key, Some(Arc::new(it))))),
                Err(error @ StoreError::ManifestCorrupt { .. }) => {
                    tracing::warn!(%error, "ignoring a damaged SCIP upload; delete the object");
                    listed.insert(key, None);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(listed.clone())
    }

    /// Lists the parts of one repository's uploads, or of all uploads, whether visible or not.
    pub async fn parts(
        &self,
        repo: Option<&str>,
    ) -> Result<BTreeMap<UploadKey, ListedParts>, StoreError> {
        let mut uploads = BTreeMap::<_, ListedParts>::new();
        for meta in self.objects.list(&layout::scip_parts(repo.map(RecordId::of)), None).await? {
            let Some((key, number)) = layout::parse_scip_part(&meta.location) else { continue };
            let parts = uploads.entry(key).or_default();
            parts.numbers.insert(number);
            parts.newest_ms = parts.newest_ms.max(meta.last_modified.timestamp_millis());
        }
        Ok(uploads)
    }

    /// Deletes parts of an upload, if they exist.
    pub async fn delete_parts(
        &self,
        key: &UploadKey,
        numbers: impl IntoIterator<Item = u32>,
    ) -> Result<(), StoreError> {
        let paths: Vec<_> = numbers.into_iter().map(|it| Ok(layout::scip_part(key, it))).collect();
        let delete = |path: Path| async move { self.objects.delete(&path).await };
        stream::iter(paths).try_for_each_concurrent(AT_ONCE, delete).await
    }
}
