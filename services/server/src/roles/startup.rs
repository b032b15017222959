//! Role startup. A role serves `/healthz` first, and `/readyz` reports the dependency that it is
//! waiting for. It waits indefinitely, but exits on the first signal. Backends and roles can
//! therefore be started in any order.

use super::backends::{self, BackendError};
use ax_changes::ChangeLog;
use ax_cluster::{Cluster, Shape};
use ax_config::Config;
use ax_model::CodedError;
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

/// Delay between attempts to reach a backend.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// A check that returns the condition a started role is still waiting for, if any.
type ReadinessCheck = Arc<dyn Fn() -> Option<String> + Send + Sync>;

/// The startup state of a role, as reported by `/readyz`. Cheap to clone.
#[derive(Clone)]
pub struct Startup {
    /// The dependency that startup is waiting for, or `None` once startup has finished.
    waits_for: Arc<Mutex<Option<String>>>,
    /// The check that applies once startup has finished.
    readiness: ReadinessCheck,
    shutdown: CancellationToken,
}

/// The backends that every role except the query role needs in order to start.
pub struct Backends {
    /// The cluster's records in the coordination store.
    pub cluster: Cluster,
    /// The shape that the cluster was initialised with.
    pub shape: Shape,
    /// The object store, which has passed its probe.
    pub store: Store,
}

impl Startup {
    /// Creates the initial startup state. Cancelling `shutdown` aborts startup.
    pub fn new(shutdown: &CancellationToken) -> Self {
        let waits_for = Arc::new(Mutex::new(Some("startup".to_owned())));
        Self { waits_for, readiness: Arc::new(|| None), shutdown: shutdown.clone() }
    }

    /// Sets the check that `/readyz` runs after startup. The check returns the condition that the
    /// role is waiting for, or `None` if the role is ready.
    pub fn with_readiness(
        self,
        readiness: impl Fn() -> Option<String> + Send + Sync + 'static,
    ) -> Self {
        Self { readiness: Arc::new(readiness), ..self }
    }

    /// Runs the startup `work`, or returns `None` if shutdown begins first. Afterwards, the role is
    /// ready unless the check from [`with_readiness`](Self::with_readiness) reports otherwise.
    pub async fn finish<T>(
        &self,
        work: impl Future<Output = Result<T, CodedError>>,
    ) -> Result<Option<T>, CodedError> {
        tokio::select! {
            () = self.shutdown.cancelled() => Ok(None),
            done = work => {
                let done = done?;
                self.set_waits_for(None);
                Ok(Some(done))
            }
        }
    }

    /// Retries `attempt` until it succeeds or fails permanently. Meanwhile, `/readyz` reports that
    /// the role is waiting for `what`.
    pub async fn retry_until_ready<T, F>(
        &self,
        what: &str,
        mut attempt: impl FnMut() -> F,
    ) -> Result<T, CodedError>
    where
        F: Future<Output = Result<T, BackendError>>,
    {
        self.set_waits_for(Some(what.to_owned()));
        loop {
            match attempt().await {
                Ok(ready) => return Ok(ready),
                Err(error) if error.retryable => {
                    tracing::warn!(what, error = %error.fault, "a dependency is not available yet; retrying");
                    self.set_waits_for(Some(format!("{what}: {}", error.fault)));
                }
                Err(error) => return Err(error.fault),
            }
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }

    /// Connects to the coordination store and the object store, and initialises or joins the
    /// cluster.
    pub async fn connect(&self, config: &Config) -> Result<Backends, CodedError> {
        let coordination =
            self.retry_until_ready("coordination", || backends::coordination(config)).await?;
        let cluster = Cluster::new(coordination);
        let kept = backends::unprobed_store(config).map_err(|error| error.fault)?;
        self.retry_until_ready("the cluster's shape", || backends::restore_shape(&cluster, &kept))
            .await?;
        let shards = config.cluster.shards;
        let shape = self
            .retry_until_ready("coordination", || backends::initialise_cluster(&cluster, shards))
            .await?;
        let store = self.retry_until_ready("the object store", || backends::store(config)).await?;
        Ok(Backends { cluster, shape, store })
    }

    /// Calls `connect`, and then connects to the change stream.
    pub async fn connect_with_changes(
        &self,
        config: &Config,
    ) -> Result<(Backends, Arc<dyn ChangeLog>), CodedError> {
        let backends = self.connect(config).await?;
        let shards = backends.shape.shards;
        let log = self
            .retry_until_ready("the change stream", || backends::changes(config, shards))
            .await?;
        Ok((backends, log))
    }

    /// Returns the response for `/readyz`.
    pub fn readyz(&self) -> Response {
        if self.shutdown.is_cancelled() {
            return (StatusCode::SERVICE_UNAVAILABLE, "shutting down\n").into_response();
        }
        let waits_for = self.waits_for.lock().unwrap_or_else(PoisonError::into_inner).clone();
        match waits_for.or_else(|| (self.readiness)()) {
            None => "ready\n".into_response(),
            Some(what) => {
                (StatusCode::SERVICE_UNAVAILABLE, format!("waiting for {what}\n")).into_response()
            }
        }
    }

    fn set_waits_for(&self, waits_for: Option<String>) {
        *self.waits_for.lock().unwrap_or_else(PoisonError::into_inner) = waits_for;
    }
}
