//! An object store with S3's rules: conditional creation, and reads and listings that show every finished write.

use crate::{
    invariants::Writer,
    kernel,
    network::{self, Service},
    process::Process,
    random,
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
    collections::BTreeMap,
    fmt,
    time::{Duration, UNIX_EPOCH},
};

#[derive(Default)]
pub struct Bucket(BTreeMap<String, (ObjectMeta, Bytes)>);

impl Bucket {
    pub fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Whether it has any copy of a large text.
    pub fn has_text(&self, hash: ContentHash) -> bool {
        let hash = hash.to_string();
        self.0.keys().any(|name| name.contains(&hash))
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
        self.0.insert(path.to_string(), (meta, bytes));
    }

    fn list(&self, prefix: &str) -> Vec<ObjectMeta> {
        let below = self.0.range(prefix.to_owned()..).take_while(|it| it.0.starts_with(prefix));
        below.map(|(_, (meta, _))| meta.clone()).collect()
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
        let put = move |world: &mut World, is_garbled| {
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
            let (meta, bytes) = world.bucket.0.get(&name).cloned().ok_or_else(missing)?;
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
            client.clone().call(format!("delete {path}"), move |world, _| {
                if world.bucket.0.remove(path.as_ref()).is_some() {
                    world.checker.check_delete(path.as_ref());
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
