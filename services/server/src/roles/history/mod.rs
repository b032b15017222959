//! Provides git history to a query node, from local repositories or from ingest.

mod lanes;
mod local;
mod mutual_tls;
mod remote;
mod routing;

pub use remote::remote;

use ax_auth::AdminToken;
use ax_cluster::Cluster;
use ax_config::Config;
use ax_http_api::require_admin_token;
use ax_model::{Code, CodedError, ContentHash};
use ax_plugins::Plugins;
use ax_proto::search::{HistoryRequest, HistoryResponse};
use ax_search::root::History;
use axum::{Router, http::StatusCode, routing::post};
use bytes::Bytes;
use local::Local;
use prost::Message as _;
use std::{sync::Arc, time::Duration};

/// Request timeout, which is longer than the time limit for a blame.
const TIMEOUT: Duration = Duration::from_secs(10);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns history backed by this process's repositories, or `None` if `ingest.history` is off.
pub fn local(config: &Config, cluster: &Cluster, plugins: &Plugins) -> Option<Arc<dyn History>> {
    config.ingest.history.then(|| Arc::new(Local::new(config, cluster, plugins)) as _)
}

/// Returns ingest's `POST /history` route. Code hosts can reach the same port, so the route exists
/// only if an admin token is set.
pub fn routes(config: &Config, cluster: &Cluster, plugins: &Plugins, disk: String) -> Router {
    let Some(token) = token(config).filter(|_| config.ingest.history) else {
        return Router::new();
    };
    let history = Arc::new(Local::new(config, cluster, plugins).watching());
    let answer = move |body: Bytes| async move {
        let request = HistoryRequest::decode(body)
            .map_err(|error| (StatusCode::BAD_REQUEST, error.to_string()))?;
        let answer = history.ask(request).await;
        answer
            .map(|answer| HistoryResponse { disk, ..answer }.encode_to_vec())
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
