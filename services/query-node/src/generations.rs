//! Keeps every searchable generation open and routes each request to one of them, so that switching
//! generations is a single pointer swap.

use crate::{
    Deps, QueryConfig,
    serving::{Serving, Shared},
};
use arc_swap::ArcSwap;
use ax_api::GENERATION_HEADER;
use ax_cluster::{GenerationWatch, Generations};
use ax_http_api::{HttpError, NotServed, quarantine};
use ax_model::{Code, CodedError, Generation};
use axum::{
    Router,
    extract::Request,
    response::{IntoResponse, Response},
};
use futures::FutureExt as _;
use std::{convert::Infallible, ops::Deref, path::PathBuf, sync::Arc, time::Duration};
use tokio::task::JoinSet;
use tower::ServiceExt as _;

/// How long startup waits for the current list of generations. Until it arrives, any generation
/// that has not been dropped still gives correct results.
const HEAR_WITHIN: Duration = Duration::from_millis(500);

/// The generations that are open on this node. Cheap to clone.
///
/// The trait object hides the fields of a whole node from the compiler, which would otherwise check
/// them for `Send` and `Sync` again in each gRPC method.
#[derive(Clone)]
pub(crate) struct OpenGenerations(Arc<dyn Deref<Target = ArcSwap<Open>> + Send + Sync>);

struct Open {
    served: Arc<Serving>,
    all: Vec<Arc<Serving>>,
}

/// Opens and closes generations.
struct Keeper {
    shared: Shared,
    open: Vec<(Arc<Serving>, JoinSet<()>)>,
}

impl OpenGenerations {
    /// Opens the generations. The returned future tracks changes to them and keeps them refreshed
    /// until it is dropped.
    pub fn open(shared: Shared) -> (Self, impl Future<Output = ()>) {
        let mut keeper = Keeper { shared, open: Vec::new() };
        let servings = Self(Arc::new(Box::new(ArcSwap::from_pointee(keeper.update()))));
        (servings.clone(), keeper.follow(servings))
    }

    /// Returns the generation that is being served.
    pub fn served(&self) -> Arc<Serving> {
        self.0.load().served.clone()
    }

    /// Returns the generation with the number given in a header value.
    pub fn named(&self, number: &[u8]) -> Result<Arc<Serving>, CodedError> {
        let number = String::from_utf8_lossy(number);
        let wanted = number.parse().ok().map(Generation);
        let found = self
            .0
            .load()
            .all
            .iter()
            .find(|serving| Some(serving.root.sharding().generation) == wanted)
            .cloned();
        found.ok_or_else(|| {
            CodedError::new(
                Code::GenerationRefused,
                format!("generation `{number}` is not open on this node"),
            )
            .in_field(GENERATION_HEADER)
        })
    }

    /// Returns the generations for which all shards placed on this node have been loaded.
    pub fn loaded(&self) -> Vec<u32> {
        let open = self.0.load();
        let warm = open.all.iter().filter(|serving| serving.readiness.is_loaded());
        warm.map(|serving| serving.root.sharding().generation.0).collect()
    }

    /// Deletes cached segments that the latest manifests no longer reference.
    pub async fn erase_old_segments(&self) -> Result<(), CodedError> {
        let all = self.0.load().all.clone();
        // Until the shards are loaded, we cannot determine which segments are still needed.
        if !self.served().readiness.is_loaded() {
            return Err(CodedError::new(Code::NotReady, "the node is still loading its shards"));
        }
        let shards: Vec<_> = all.iter().map(|serving| serving.shards.clone()).collect();
        match ax_shard_cache::shards::erase_old_segments(&shards).await {
            Ok(true) => Ok(()),
            Ok(false) => {
                Err(CodedError::new(Code::NotReady, "a search is still using an old segment"))
            }
            Err(error) => Err(CodedError::new(error.code(), error.to_string())),
        }
    }

    /// Describes why this node cannot load one of its shards. Returns an empty string if there are
    /// no failures.
    pub fn load_failure(&self) -> String {
        let open = self.0.load();
        let mut faults = open.all.iter().flat_map(|serving| serving.shards.load_faults());
        // Omit the error message: it contains a temporary file name, and every change to this text
        // causes a write to the coordination store.
        faults.next().map_or_else(String::new, |(shard, fault)| {
            format!("{}: shard {shard} cannot be loaded. {}", fault.code, fault.code.meaning())
        })
    }

    /// Returns a router that dispatches each request to the generation it specifies, or to the
    /// served generation by default.
    pub fn router(&self) -> Router {
        let servings = self.clone();
        let answer = move |request| servings.clone().answer(request).map(Ok::<_, Infallible>);
        Router::new().fallback_service(tower::service_fn(answer))
    }

    /// Returns a router that serves only `/metrics`, without authentication.
    pub fn metrics_router(&self) -> Router {
        let servings = self.clone();
        Router::new()
            .fallback(move |request: Request| servings.served().metrics.clone().oneshot(request))
    }

    async fn answer(self, mut request: Request) -> Response {
        let named =
            request.headers().get(GENERATION_HEADER).map(|value| self.named(value.as_bytes()));
        let served = self.served();
        if named.iter().flatten().any(|serving| !Arc::ptr_eq(serving, &served)) {
            request.extensions_mut().insert(NotServed);
        }
        match named.unwrap_or(Ok(served)) {
            Ok(serving) => serving.router.clone().oneshot(request).await.into_response(),
            Err(fault) => HttpError(fault).into_response(),
        }
    }
}

impl Keeper {
    async fn follow(mut self, servings: OpenGenerations) {
        loop {
            let generations = self.shared.generations.now();
            save(&self.shared.config, &generations).await;
            self.shared.cache.remove_generations(&generations.dropped()).await;
            tokio::select! {
                () = self.shared.generations.changed() => {}
                () = quarantine::watch(servings.served().shards.clone()) => {}
            }
            servings.0.store(Arc::new(self.update()));
        }
    }

    fn update(&mut self) -> Open {
        let all = self.shared.generations.now();
        let wanted = all.searchable();
        for (closed, tasks) in
            self.open.extract_if(.., |(serving, _)| !wanted.contains(&serving.root.sharding()))
        {
            drop(tasks);
            closed
                .root
                .sharding()
                .all()
                .for_each(|shard| closed.shards.close_if_idle(shard, Duration::ZERO));
        }
        let mut open = |sharding| {
            let found =
                self.open.iter().position(|(serving, _)| serving.root.sharding() == sharding);
            let at = found.unwrap_or_else(|| {
                let (serving, tasks) = self.shared.serve(sharding);
                self.open.push((Arc::new(serving), tasks));
                self.open.len() - 1
            });
            self.open[at].0.clone()
        };
        Open { served: open(all.served()), all: wanted.into_iter().map(open).collect() }
    }
}

/// Watches the list of generations. Falls back to the copy on local disk while both the
/// coordination store and the object store are unavailable.
pub(crate) async fn watch(config: &QueryConfig, deps: &Deps) -> GenerationWatch {
    let saved = match file(config) {
        Some(file) => tokio::fs::read(file).await.unwrap_or_default(),
        None => Vec::new(),
    };
    let saved =
        Generations::from_bytes(&saved).filter(|saved| saved.served().partitions == config.shards);
    let assumed = saved.unwrap_or_else(|| Generations::first(config.shards));
    let mut watch = GenerationWatch::follow(deps.cluster.as_ref(), deps.store.clone(), assumed);
    let _ = tokio::time::timeout(HEAR_WITHIN, watch.confirmed()).await;
    watch
}

/// Saves the list of generations to disk. Errors are only logged, because the copy is needed only
/// to start while both stores are unavailable.
async fn save(config: &QueryConfig, generations: &Generations) {
    let Some((folder, file)) = config.manifest_dir.as_ref().zip(file(config)) else { return };
    if *generations == Generations::first(config.shards) && !file.exists() {
        return;
    }
    let written = async {
        let part = file.with_extension("part");
        tokio::fs::create_dir_all(folder).await?;
        tokio::fs::write(&part, generations.to_bytes()).await?;
        tokio::fs::rename(part, file).await
    };
    if let Err(error) = written.await {
        tracing::warn!(%error, "cannot save the list of generations to local disk");
    }
}

fn file(config: &QueryConfig) -> Option<PathBuf> {
    Some(config.manifest_dir.as_ref()?.join("generations.pb"))
}
