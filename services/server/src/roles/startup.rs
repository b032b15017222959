//! How a role starts: it answers `/healthz` first, says on `/readyz` what it waits for, and ends at the
//! first signal, however long that is. Back ends and roles may be started in any order.

use super::backends::{self, BackendError};
use ax_changes::ChangeLog;
use ax_cluster::{Cluster, Shape};
use ax_config::Config;
use ax_model::Fault;
use ax_store::Store;
use axum::{
    http::StatusCode,
    response::{IntoResponse, Response},
};
use std::{
    future::Future,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio_util::sync::CancellationToken;

/// Wait between attempts to reach a back end.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// What a role waits for after its start, if anything.
type ReadinessCheck = Arc<dyn Fn() -> Option<String> + Send + Sync>;

/// The start of a role, and its answers on `/readyz`. Cheap to clone.
#[derive(Clone)]
pub struct Startup {
    /// What the start waits for; `None` once it is over.
    waits_for: Arc<Mutex<Option<String>>>,
    /// Asked once the start is over.
    readiness: ReadinessCheck,
    shutdown: CancellationToken,
}

/// The back ends that every role but the query nodes needs before it can do anything.
pub struct Backends {
    /// Coordination.
    pub cluster: Cluster,
    /// The cluster as it was formed.
    pub shape: Shape,
    /// The object store, probed.
    pub store: Store,
}

impl Startup {
    /// A start that has not begun. It ends at `shutdown`.
    pub fn new(shutdown: &CancellationToken) -> Self {
        let waits_for = Arc::new(Mutex::new(Some("its start".to_owned())));
        Self { waits_for, readiness: Arc::new(|| None), shutdown: shutdown.clone() }
    }

    /// Sets what `/readyz` asks after the start: what the role waits for, if anything.
    pub fn with_readiness(
        self,
        readiness: impl Fn() -> Option<String> + Send + Sync + 'static,
    ) -> Self {
        Self { readiness: Arc::new(readiness), ..self }
    }

    /// Does the work of the start; `None` when the process is told to end before that is done. Afterwards the
    /// role is ready, unless [`with_readiness`](Self::with_readiness) says what it waits for.
    pub async fn finish<T>(
        &self,
        work: impl Future<Output = Result<T, Fault>>,
    ) -> Result<Option<T>, Fault> {
        tokio::select! {
            () = self.shutdown.cancelled() => Ok(None),
            done = work => {
                let done = done?;
                self.set_waits_for(None);
                Ok(Some(done))
            }
        }
    }

    /// Repeats `attempt` until it succeeds, or fails for good. `what` is what `/readyz` says that the role
    /// waits for.
    pub async fn retry_until_ready<T, F>(
        &self,
        what: &str,
        mut attempt: impl FnMut() -> F,
    ) -> Result<T, Fault>
    where
        F: Future<Output = Result<T, BackendError>>,
    {
        self.set_waits_for(Some(what.to_owned()));
        loop {
            match attempt().await {
                Ok(ready) => return Ok(ready),
                Err(error) if error.retryable => {
                    tracing::warn!(what, error = %error.fault, "not there yet; trying again");
                    self.set_waits_for(Some(format!("{what}: {}", error.fault)));
                }
                Err(error) => return Err(error.fault),
            }
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }

    /// Connects to coordination and the object store, and forms or joins the cluster.
    pub async fn connect(&self, config: &Config) -> Result<Backends, Fault> {
        let coordination =
            self.retry_until_ready("coordination", || backends::coordination(config)).await?;
        let cluster = Cluster::new(coordination);
        let kept = backends::unprobed_store(config).map_err(|error| error.fault)?;
        self.retry_until_ready("the cluster's shape", || backends::restore_shape(&cluster, &kept))
            .await?;
        let shards = config.cluster.shards;
        let shape = self
            .retry_until_ready("coordination", || backends::form_cluster(&cluster, shards))
            .await?;
        let store = self.retry_until_ready("the object store", || backends::store(config)).await?;
        Ok(Backends { cluster, shape, store })
    }

    /// Does the same, and connects to the change stream.
    pub async fn connect_with_changes(
        &self,
        config: &Config,
    ) -> Result<(Backends, Arc<dyn ChangeLog>), Fault> {
        let backends = self.connect(config).await?;
        let shards = backends.shape.shards;
        let log = self
            .retry_until_ready("the change stream", || backends::changes(config, shards))
            .await?;
        Ok((backends, log))
    }

    /// The answer of `/readyz`.
    pub fn readyz(&self) -> Response {
        if self.shutdown.is_cancelled() {
            return (StatusCode::SERVICE_UNAVAILABLE, "it is shutting down\n").into_response();
        }
        let waits_for = self.waits_for.lock().unwrap_or_else(PoisonError::into_inner).clone();
        match waits_for.or_else(|| (self.readiness)()) {
            None => "ready\n".into_response(),
            Some(what) => {
                (StatusCode::SERVICE_UNAVAILABLE, format!("it waits for {what}\n")).into_response()
            }
        }
    }

    fn set_waits_for(&self, waits_for: Option<String>) {
        *self.waits_for.lock().unwrap_or_else(PoisonError::into_inner) = waits_for;
    }
}
