//! An object store with S3's rules: conditional creation, and reads and listings that show every finished write.

use crate::{
    invariants::Writer,
    kernel,
    network::{self, Service},
    process::Process,
    random, trace,
    world::{World, world},
};
use ax_model::ContentHash;
use bytes::Bytes;
use futures::{
    StreamExt, TryFutureExt, TryStreamExt,
    stream::{self, BoxStream},
};
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, GetResultPayload, ListResult, MultipartUpload,
    ObjectMeta, ObjectStore, PutMode, PutMultipartOptions, PutOptions, PutPayload, PutResult,
    Result, path::Path,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    time::{Duration, UNIX_EPOCH},
};

#[derive(Default)]
pub struct Bucket {
    objects: Objects,
    backup: Objects,
    /// The names of all objects that a fault has ever deleted, replaced or corrupted.
    harmed: BTreeSet<String>,
    /// Whether a fault has ever deleted a manifest.
    pub has_lost_manifests: bool,
}

type Objects = BTreeMap<String, Object>;

#[derive(Clone)]
struct Object {
    meta: ObjectMeta,
    bytes: Bytes,
    is_corrupt: bool,
}

impl Bucket {
    /// The bytes of an object, unless it is missing or corrupt.
    pub fn intact(&self, name: &str) -> Option<&Bytes> {
        self.objects.get(name).filter(|it| !it.is_corrupt).map(|it| &it.bytes)
    }

    pub fn was_harmed(&self, name: &str) -> bool {
        self.harmed.contains(name)
    }

    pub fn names(&self, prefix: &str) -> Vec<String> {
        self.list(prefix).iter().map(|meta| meta.location.to_string()).collect()
    }

    pub fn back_up(&mut self) {
        self.backup = self.objects.clone();
    }

    /// Replaces everything below `prefix` with the backup.
    pub fn roll_back(&mut self, prefix: &str) {
        let newer = self.names(prefix).into_iter().filter(|name| !self.backup.contains_key(name));
        newer.collect::<Vec<_>>().iter().for_each(|name| self.lose(name));
        let restored = self.backup.iter().filter(|(name, _)| name.starts_with(prefix));
        self.objects.extend(restored.map(|(name, object)| (name.clone(), object.clone())));
    }

    pub fn lose(&mut self, name: &str) {
        trace::note(format_args!("LOST {name}"));
        self.has_lost_manifests |= name.contains("/manifests/");
        self.harmed.insert(name.to_owned());
        self.objects.remove(name);
    }

    pub fn corrupt(&mut self, name: &str) {
        let Some(object) = self.objects.get_mut(name).filter(|it| !it.is_corrupt) else { return };
        trace::note(format_args!("CORRUPT {name}"));
        let mut bytes = object.bytes.to_vec();
        random::damage(&mut bytes);
        // A compressed segment has bits that do not affect its content.
        let unpack = |bytes: &[u8]| zstd::decode_all(bytes).ok();
        object.is_corrupt = unpack(&bytes).is_none_or(|now| Some(now) != unpack(&object.bytes));
        (object.meta.size, object.bytes) = (bytes.len() as u64, bytes.into());
        self.harmed.insert(name.to_owned());
    }

    pub fn has(&self, name: &str) -> bool {
        self.objects.contains_key(name)
    }

    /// Whether it has any copy of a large text.
    pub fn has_text(&self, hash: ContentHash) -> bool {
        let hash = hash.to_string();
        self.objects.keys().any(|name| name.contains(&hash))
    }

    fn insert(&mut self, path: &Path, bytes: Bytes) {
        let now = UNIX_EPOCH + Duration::from_millis(kernel::true_ms().unsigned_abs());
        let meta = ObjectMeta {
            location: path.clone(),
            last_modified: now.into(),
            size: bytes.len() as u64,
            e_tag: None,
            version: None,
        };
        self.objects.insert(path.to_string(), Object { meta, bytes, is_corrupt: false });
    }

    fn list(&self, prefix: &str) -> Vec<ObjectMeta> {
        let below =
            self.objects.range(prefix.to_owned()..).take_while(|it| it.0.starts_with(prefix));
        below.map(|(_, object)| object.meta.clone()).collect()
    }
}

#[derive(Debug, Clone)]
pub struct BucketClient(pub Process);

impl BucketClient {
    async fn call<T>(
        self,
        what: String,
        effect: impl Fn(&mut World, bool) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let reply = network::call(&self.0, Service::Store, what, effect).await;
        reply.map_err(|_| generic("the request timed out"))?
    }
}

impl fmt::Display for BucketClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a simulated bucket")
    }
}

#[async_trait::async_trait]
impl ObjectStore for BucketClient {
    async fn put_opts(&self, path: &Path, body: PutPayload, opts: PutOptions) -> Result<PutResult> {
        let (path, bytes) = (path.clone(), Bytes::from(body));
        let what = format!("put {path} {:.8}", ContentHash::of(&bytes).to_string());
        let writer =
            Writer { id: self.0.id.clone(), delivered: world().stream.delivered_to_this_task() };
        let process = self.0.clone();
        let put = move |world: &mut World, is_garbled| {
            if world.network.is_full(&process, Service::Store) {
                return Err(generic("507 Insufficient Storage"));
            }
            if opts.mode == PutMode::Create && (is_garbled || world.bucket.has(path.as_ref())) {
                return Err(Error::AlreadyExists { path: path.to_string(), source: "412".into() });
            }
            world.checker.check_put(&world.bucket, path.as_ref(), &bytes, &writer);
            world.bucket.insert(&path, bytes.clone());
            Ok(PutResult { e_tag: None, version: None, extensions: Default::default() })
        };
        self.clone().call(what, put).await
    }

    async fn get_opts(&self, path: &Path, options: GetOptions) -> Result<GetResult> {
        let what = format!("{} {path}", if options.head { "head" } else { "get" });
        let name = path.to_string();
        let get = move |world: &mut World, is_garbled| {
            let missing = || Error::NotFound { path: name.clone(), source: "404".into() };
            let Object { meta, bytes, .. } =
                world.bucket.objects.get(&name).cloned().ok_or_else(missing)?;
            let range = match &options.range {
                Some(range) => range.as_range(meta.size).map_err(|_| generic("416"))?,
                None => 0..meta.size,
            };
            let mut body = bytes[range.start as usize..range.end as usize].to_vec();
            if is_garbled {
                random::damage(&mut body);
            }
            let payload = GetResultPayload::Stream(stream::iter([Ok(body.into())]).boxed());
            let (attributes, extensions) = Default::default();
            Ok(GetResult { payload, meta, range, attributes, extensions })
        };
        self.clone().call(what, get).await
    }

    fn delete_stream(
        &self,
        paths: BoxStream<'static, Result<Path>>,
    ) -> BoxStream<'static, Result<Path>> {
        let client = self.clone();
        let delete = move |path: Path| {
            let deleter = client.0.id.clone();
            client.clone().call(format!("delete {path}"), move |world, _| {
                if world.bucket.objects.remove(path.as_ref()).is_some() {
                    world.checker.check_delete(&world.bucket, path.as_ref(), &deleter);
                }
                Ok(path.clone())
            })
        };
        paths.and_then(delete).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let prefix = prefix.map_or_else(String::new, |prefix| format!("{prefix}/"));
        let what = format!("list {prefix}");
        let found = self.clone().call(what, move |world, _| Ok(world.bucket.list(&prefix)));
        found.map_ok(|found| stream::iter(found).map(Ok)).try_flatten_stream().boxed()
    }

    async fn put_multipart_opts(
        &self,
        _: &Path,
        _: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        panic!("uploads in parts are not simulated")
    }

    async fn list_with_delimiter(&self, _: Option<&Path>) -> Result<ListResult> {
        panic!("listings of folders are not simulated")
    }

    async fn copy_opts(&self, _: &Path, _: &Path, _: CopyOptions) -> Result<()> {
        panic!("copies are not simulated")
    }
}

fn generic(why: &str) -> Error {
    Error::Generic { store: "simulated", source: why.into() }
}
