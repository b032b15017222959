//! Provides file history for the web UI, from local repositories or from ingest over HTTP.

use async_trait::async_trait;
use ax_cluster::{Cluster, IngestCheckpoint, Registration};
use ax_config::Config;
use ax_model::{Code, CodedError, ContentHash};
use ax_plugins::Plugins;
use ax_proto::search::{HistoryRequest, HistoryResponse};
use ax_query_node_auth::AdminToken;
use ax_query_node_http::{history::History, require_admin_token};
use ax_telemetry::blocking;
use axum::{
    Router,
    http::{StatusCode, header::HOST},
    routing::post,
};
use bytes::Bytes;
use futures::{StreamExt as _, stream::FuturesUnordered};
use prost::Message as _;
use reqwest::Url;
use std::{net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};
use tokio::sync::Semaphore;

/// Maximum number of concurrent history requests, to leave CPU time for imports.
const AT_ONCE: usize = 2;
/// Request timeout, which is longer than the time limit for a blame.
const TIMEOUT: Duration = Duration::from_secs(10);
const AWAY: &str = "ingest is unreachable at `query.history_urls`";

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

/// Returns history backed by the ingest processes in `query.history_urls`, if there are any.
pub fn remote(config: &Config) -> Option<Arc<dyn History>> {
    let urls = Some(config.query.history_urls.clone()).filter(|urls| !urls.is_empty())?;
    let client = || {
        reqwest::Client::builder()
            .no_proxy()
            .connect_timeout(Duration::from_secs(1))
            .timeout(TIMEOUT)
    };
    let http = client().build().or_else(|_| client().tls_certs_only([]).build()).ok()?;
    Some(Arc::new(Remote { urls, token: token(config).unwrap_or_default(), http }))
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
            .map_err(|fault| (StatusCode::GONE, fault.message))
    };
    Router::new().route("/history", require_admin_token(post(answer), &AdminToken::new(&token)))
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
        let found = self.cluster.get::<Registration>(&request.repo).await.map_err(lacks)?;
        let found = found.map(|found| found.value).filter(|found| !found.removed);
        let registration = found.ok_or_else(|| lacks("the repository is not registered"))?;
        let turn = tokio::time::timeout(TIMEOUT, self.turns.clone().acquire_owned()).await;
        let turn = turn.map_err(|_| lacks("too many concurrent history requests"))?;
        let state = self
            .plugins
            .now()
            .ok_or_else(|| lacks("the filter plugins have not been loaded yet"))?;
        let (data_dir, filter) = (self.data_dir.clone(), super::plugins::current_filter(&state));
        let checkpoint =
            self.cluster.get::<IngestCheckpoint>(&request.repo).await.map_err(lacks)?;
        let checkpoint =
            checkpoint.ok_or_else(|| lacks("the repository has not been imported yet"))?;
        filter
            .require_none_lost(&ax_ingest::UsedFilters::of([&checkpoint.value]))
            .map_err(|fault| lacks(fault.message))?;
        blocking(move || {
            let _turn = turn;
            ax_ingest::history::read(&data_dir, &registration, &request, &filter)
        })
        .await?
    }
}

struct Remote {
    urls: Vec<String>,
    token: String,
    http: reqwest::Client,
}

#[async_trait]
impl History for Remote {
    /// Queries all ingest processes, because any of them may have the mirror.
    async fn ask(&self, request: HistoryRequest) -> Result<HistoryResponse, CodedError> {
        let of_url = async |url: &str| {
            let url =
                Url::parse(&format!("{}/history", url.trim_end_matches('/'))).map_err(lacks)?;
            let addresses = resolve_urls(&url).await;
            first_answer(addresses.into_iter().map(|at| self.ask_one(at, &url, &request))).await
        };
        let calls: Vec<_> = self.urls.iter().map(|url| of_url(url)).collect();
        first_answer(calls).await
    }
}

/// Returns one URL per IP address of the host, which may be a headless service with many processes.
/// HTTPS URLs are returned unchanged, because the certificate is issued for the name.
async fn resolve_urls(url: &Url) -> Vec<Url> {
    let Some(name) = url.domain().filter(|_| url.scheme() == "http") else {
        return vec![url.clone()];
    };
    let found = tokio::time::timeout(TIMEOUT, tokio::net::lookup_host((name, 0))).await;
    let at = |address: SocketAddr| {
        let mut url = url.clone();
        url.set_ip_host(address.ip()).ok().map(|()| url)
    };
    found.into_iter().flatten().flatten().filter_map(at).collect()
}

/// Returns the first successful response. If all calls fail, prefers an error from a process that
/// responded, because it is more informative.
async fn first_answer<F>(calls: impl IntoIterator<Item = F>) -> Result<HistoryResponse, CodedError>
where
    F: Future<Output = Result<HistoryResponse, CodedError>>,
{
    let (mut calls, mut why) = (FuturesUnordered::from_iter(calls), lacks(AWAY));
    while let Some(answer) = calls.next().await {
        match answer {
            Ok(answer) => return Ok(answer),
            Err(fault) if fault.message != AWAY => why = fault,
            Err(_) => {}
        }
    }
    Err(why)
}

impl Remote {
    /// Sends the request for `url` to the resolved address `at`.
    async fn ask_one(
        &self,
        at: Url,
        url: &Url,
        request: &HistoryRequest,
    ) -> Result<HistoryResponse, CodedError> {
        let away = |_| lacks(AWAY);
        let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
        let host = format!("{}{port}", url.host_str().unwrap_or_default());
        let call = self.http.post(at).header(HOST, host);
        let answer = call
            .bearer_auth(&self.token)
            .body(request.encode_to_vec())
            .send()
            .await
            .map_err(away)?;
        match answer.status() {
            StatusCode::OK => {
                HistoryResponse::decode(answer.bytes().await.map_err(away)?).map_err(lacks)
            }
            StatusCode::GONE => Err(lacks(answer.text().await.map_err(away)?)),
            status => Err(lacks(format!(
                "ingest returned {status}; check that it has `ingest.history` enabled and the \
                 same `cluster.admin_token` as this node"
            ))),
        }
    }
}

fn lacks(why: impl ToString) -> CodedError {
    CodedError::new(Code::NoHistory, why.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{future::ready, net::IpAddr};

    #[tokio::test]
    async fn host_name_is_expanded_to_addresses_except_for_https() {
        let found = resolve_urls(&"http://localhost:7083/history".parse().unwrap()).await;
        assert!(!found.is_empty());
        for url in found {
            let host: IpAddr = url.host_str().unwrap().trim_matches(['[', ']']).parse().unwrap();
            assert!(host.is_loopback() && url.as_str().ends_with(":7083/history"), "{url}");
        }
        let secure: Url = "https://localhost/history".parse().unwrap();
        assert_eq!(resolve_urls(&secure).await, [secure]);
    }

    #[tokio::test]
    async fn first_answer_prefers_success_then_a_specific_error() {
        let (away, lacking) = (|| ready(Err(lacks(AWAY))), || ready(Err(lacks("no mirror"))));
        assert!(first_answer([away(), lacking(), ready(Ok(Default::default()))]).await.is_ok());
        let fault = first_answer([away(), lacking(), away()]).await.unwrap_err();
        assert_eq!(fault.message, "no mirror");
    }
}
