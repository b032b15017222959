//! Provides git history to a query node, from local repositories or from ingest.

mod mutual_tls;
mod remote;

pub use remote::remote;

use async_trait::async_trait;
use ax_auth::AdminToken;
use ax_cluster::{Cluster, IngestCheckpoint, Registration};
use ax_config::Config;
use ax_http_api::require_admin_token;
use ax_model::{Code, CodedError, ContentHash};
use ax_plugins::Plugins;
use ax_proto::search::{HistoryRequest, HistoryResponse};
use ax_search::root::History;
use ax_telemetry::blocking;
use axum::{Router, http::StatusCode, routing::post};
use bytes::Bytes;
use prost::Message as _;
use std::{path::PathBuf, sync::Arc, time::Duration};
use tokio::sync::Semaphore;

/// Maximum number of concurrent history requests, to leave CPU time for imports.
const AT_ONCE: usize = 2;
/// Request timeout, which is longer than the time limit for a blame.
const TIMEOUT: Duration = Duration::from_secs(10);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns history backed by this process's repositories, or `None` if `ingest.history` is off.
pub fn local(config: &Config, cluster: &Cluster, plugins: &Plugins) -> Option<Arc<dyn History>> {
    let data_dir = super::ingest_settings::settings(config).data_dir;
    let local = Local {
        cluster: cluster.clone(),
        plugins: plugins.clone(),
        data_dir,
        turns: Arc::new(Semaphore::new(AT_ONCE)),
    };
    config.ingest.history.then(|| Arc::new(local) as _)
}

/// Returns ingest's `POST /history` route. Code hosts can reach the same port, so the route exists
/// only if an admin token is set.
pub fn routes(config: &Config, cluster: &Cluster, plugins: &Plugins) -> Router {
    let Some((history, token)) = local(config, cluster, plugins).zip(token(config)) else {
        return Router::new();
    };
    let answer = move |body: Bytes| async move {
        let request = HistoryRequest::decode(body)
            .map_err(|error| (StatusCode::BAD_REQUEST, error.to_string()))?;
        let answer = history.ask(request).await;
        answer
            .map(|answer| answer.encode_to_vec())
            .map_err(|fault| (status(fault.code), fault.message))
    };
    Router::new().route("/history", require_admin_token(post(answer), &AdminToken::new(&token)))
}

/// Binds `ingest.history_listen`, and returns a future that serves `routes` there over mutual TLS.
pub(crate) async fn listen(
    config: &Config,
    routes: Router,
) -> Result<impl Future<Output = ()> + use<>, CodedError> {
    const KEY: &str = "ingest.history_listen";
    let certificates = super::protection::peer_certificates(config)?.ok_or_else(|| {
        CodedError::new(
            Code::ConfigBadValue,
            format!("`{KEY}` requires `cluster.certificate_file`"),
        )
        .in_field(KEY)
    })?;
    let listener = super::ops::bind(KEY, &config.ingest.history_listen).await?;
    Ok(mutual_tls::serve(listener, certificates, routes))
}

/// Derives the history token from the admin token, so that the admin token itself is never sent.
fn token(config: &Config) -> Option<String> {
    let admin = Some(config.cluster.admin_token.trim()).filter(|token| !token.is_empty())?;
    Some(ContentHash::of(format!("history\0{admin}").as_bytes()).to_string())
}

struct Local {
    cluster: Cluster,
    plugins: Plugins,
    data_dir: PathBuf,
    turns: Arc<Semaphore>,
}

#[async_trait]
impl History for Local {
    async fn ask(&self, request: HistoryRequest) -> Result<HistoryResponse, CodedError> {
        let found = self.cluster.get::<Registration>(&request.repo).await.map_err(unavailable)?;
        let found = found.map(|found| found.value).filter(|found| !found.removed);
        let registration = found.ok_or_else(|| lacks("the repository is not registered"))?;
        let turn = tokio::time::timeout(TIMEOUT, self.turns.clone().acquire_owned()).await;
        let turn = turn.map_err(|_| unavailable("too many concurrent history requests"))?;
        let state = self
            .plugins
            .now()
            .ok_or_else(|| unavailable("the filter plugins have not been loaded yet"))?;
        let (data_dir, filter) = (self.data_dir.clone(), super::plugins::current_filter(&state));
        let checkpoint =
            self.cluster.get::<IngestCheckpoint>(&request.repo).await.map_err(unavailable)?;
        let checkpoint =
            checkpoint.ok_or_else(|| unavailable("the repository has not been imported yet"))?;
        filter
            .require_none_lost(&ax_content::UsedFilters::of([&checkpoint.value]))
            .map_err(|fault| unavailable(fault.message))?;
        blocking(move || {
            let _turn = turn;
            ax_git_service::read(&data_dir, &registration, &request, &filter)
        })
        .await?
    }
}

fn lacks(why: impl ToString) -> CodedError {
    CodedError::new(Code::NoHistory, why.to_string())
}

fn unavailable(why: impl ToString) -> CodedError {
    CodedError::new(Code::HistoryUnavailable, why.to_string()).hint("try again shortly")
}

/// A lasting error is 410, because 404 means that ingest does not have the route.
fn status(code: Code) -> StatusCode {
    if code.is_temporary() { ax_http_api::status_for_code(code) } else { StatusCode::GONE }
}
