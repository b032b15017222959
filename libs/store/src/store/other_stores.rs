//! Support for generations whose shards are outside the cluster's own store.

use crate::{Store, StoreError, layout, objects::Objects};
use async_trait::async_trait;
use ax_model::{Code, CodedError, Generation};
use futures::{StreamExt, TryFutureExt, stream::BoxStream};
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta,
    ObjectStore, ObjectStoreExt, PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
    path::Path,
};
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, OnceLock},
};

/// A function that opens another store by URL, or rejects the URL.
pub type OpenStore = Arc<dyn Fn(&str) -> Result<Store, CodedError> + Send + Sync>;

/// The opener for other stores, and the generations that are mounted from them.
#[derive(Clone, Default)]
pub(crate) struct OtherStores {
    open: Option<OpenStore>,
    of_generations: Arc<Mutex<BTreeMap<Generation, (String, Objects)>>>,
}

impl Store {
    /// Enables access to other stores through `open`. By default, none can be accessed.
    pub fn with_others(self, open: OpenStore) -> Self {
        Self { others: OtherStores { open: Some(open), ..OtherStores::default() }, ..self }
    }

    /// Opens another store, for example to copy a snapshot to it.
    pub fn other(&self, url: &str) -> Result<Self, CodedError> {
        let open = self.others.open.clone().ok_or_else(|| {
            CodedError::new(Code::BadRequest, "access to other stores is not enabled")
        })?;
        Ok(open(url)?.with_others(open))
    }

    /// Probes this store, and writes the marker that allows generations to be mounted from it.
    pub async fn prepare_for_mount(&self) -> Result<(), StoreError> {
        self.probe().await?;
        self.objects.ensure(&layout::marker(), "shards of AutomatosX\n".into()).await.map(drop)
    }

    /// Makes [`Store::shard`] on all clones access `generation` at `url`, or in this store if `url`
    /// is empty. Until the other store has been opened and its marker found, all calls to its
    /// shards fail, so that they are not mistaken for empty shards.
    pub fn mount(&self, generation: Generation, url: &str) {
        let mut mounted = self.others.of_generations.lock();
        if url.is_empty() {
            mounted.remove(&generation); // local state may be from an earlier cluster
        } else if mounted.get(&generation).is_none_or(|(known, _)| known != url) {
            let inner = Arc::new(Mounted {
                open: self.others.open.clone(),
                url: url.to_owned(),
                opened: Arc::default(),
            });
            let local = self.other(url).ok().and_then(|other| other.objects.local);
            mounted.insert(
                generation,
                (url.to_owned(), Objects { inner, local, ..self.objects.clone() }),
            );
        }
    }

    /// Returns the generations that are mounted from other stores.
    pub(crate) fn mounted_generations(&self) -> Vec<Generation> {
        self.others.of_generations.lock().keys().copied().collect()
    }

    /// Returns the backend that holds a generation's shards.
    pub(crate) fn generation_objects(&self, generation: Generation) -> Objects {
        self.others
            .of_generations
            .lock()
            .get(&generation)
            .map_or(&self.objects, |(_, other)| other)
            .clone()
    }
}

impl fmt::Debug for OtherStores {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.of_generations.fmt(f)
    }
}

/// A store that is opened lazily, by the first call that finds its marker.
#[derive(Clone)]
struct Mounted {
    open: Option<OpenStore>,
    url: String,
    opened: Arc<OnceLock<Arc<dyn ObjectStore>>>,
}

impl Mounted {
    async fn opened(&self) -> Result<&Arc<dyn ObjectStore>> {
        if let Some(opened) = self.opened.get() {
            return Ok(opened);
        }
        let refused = |why: String| Error::Generic { store: "store", source: why.into() };
        let open = self.open.as_ref().ok_or_else(|| {
            refused(format!("cannot open `{self}`: access to other stores is not enabled"))
        })?;
        let inner = open(&self.url).map_err(|fault| refused(fault.message))?.objects.inner;
        match inner.head(&layout::marker()).await {
            Err(Error::NotFound { .. }) => Err(refused(format!(
                "`{self}` has no marker object: the store was lost or is not mounted"
            ))),
            found => found.map(|_| self.opened.get_or_init(|| inner)),
        }
    }

    fn stream<T: 'static>(
        &self,
        of: impl FnOnce(&dyn ObjectStore) -> BoxStream<'static, Result<T>> + Send + 'static,
    ) -> BoxStream<'static, Result<T>> {
        let this = self.clone();
        async move { Ok(of(this.opened().await?.as_ref())) }.try_flatten_stream().boxed()
    }
}

#[async_trait]
impl ObjectStore for Mounted {
    async fn put_opts(&self, path: &Path, body: PutPayload, how: PutOptions) -> Result<PutResult> {
        self.opened().await?.put_opts(path, body, how).await
    }

    async fn put_multipart_opts(
        &self,
        path: &Path,
        how: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        self.opened().await?.put_multipart_opts(path, how).await
    }

    async fn get_opts(&self, path: &Path, how: GetOptions) -> Result<GetResult> {
        self.opened().await?.get_opts(path, how).await
    }

    fn delete_stream(
        &self,
        paths: BoxStream<'static, Result<Path>>,
    ) -> BoxStream<'static, Result<Path>> {
        self.stream(|store| store.delete_stream(paths))
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let prefix = prefix.cloned();
        self.stream(move |store| store.list(prefix.as_ref()))
    }

    fn list_with_offset(
        &self,
        prefix: Option<&Path>,
        after: &Path,
    ) -> BoxStream<'static, Result<ObjectMeta>> {
        let (prefix, after) = (prefix.cloned(), after.clone());
        self.stream(move |store| store.list_with_offset(prefix.as_ref(), &after))
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.opened().await?.list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, how: CopyOptions) -> Result<()> {
        self.opened().await?.copy_opts(from, to, how).await
    }
}

impl fmt::Display for Mounted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.url)
    }
}

impl fmt::Debug for Mounted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.url)
    }
}
