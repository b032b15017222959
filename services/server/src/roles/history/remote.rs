//! Requests history from the ingest processes in `query.history_urls`.

use super::{CONNECT_TIMEOUT, TIMEOUT, lacks, mutual_tls, token, unavailable};
use async_trait::async_trait;
use ax_config::Config;
use ax_model::{Code, CodedError};
use ax_proto::search::{HistoryRequest, HistoryResponse};
use ax_search::root::History;
use ax_tls::PeerCertificates;
use axum::{
    BoxError,
    http::{StatusCode, header::HOST},
};
use bytes::Bytes;
use futures::{StreamExt as _, stream::FuturesUnordered};
use prost::Message as _;
use reqwest::Url;
use std::{net::SocketAddr, sync::Arc};

const AWAY: &str = "ingest is unreachable at `query.history_urls`";

/// Returns history backed by the ingest processes in `query.history_urls`, if there are any.
pub fn remote(config: &Config) -> Option<Arc<dyn History>> {
    let urls = Some(config.query.history_urls.clone()).filter(|urls| !urls.is_empty())?;
    let http = ax_outgoing::client(|builder| {
        builder.no_proxy().connect_timeout(CONNECT_TIMEOUT).timeout(TIMEOUT)
    })
    .ok()?;
    // An unusable certificate is reported when the query node starts.
    let certificates = crate::roles::protection::peer_certificates(config).ok().flatten();
    Some(Arc::new(Remote { urls, certificates, token: token(config).unwrap_or_default(), http }))
}

struct Remote {
    urls: Vec<String>,
    certificates: Option<PeerCertificates>,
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
    let Some(name) = url.domain().filter(|_| url.scheme() != "https") else {
        return vec![url.clone()];
    };
    let found = tokio::time::timeout(TIMEOUT, tokio::net::lookup_host((name, 0))).await;
    let found = found.unwrap_or_else(|elapsed| Err(elapsed.into()));
    if let Err(error) = &found {
        tracing::info!(host = name, %error, "cannot resolve a name in `query.history_urls`");
    }
    let at = |address: SocketAddr| {
        let mut url = url.clone();
        url.set_ip_host(address.ip()).ok().map(|()| url)
    };
    found.into_iter().flatten().filter_map(at).collect()
}

/// Returns the first successful response. If all calls fail, prefers an error from a process that
/// has the repository, and then from one that responded.
async fn first_answer<F>(calls: impl IntoIterator<Item = F>) -> Result<HistoryResponse, CodedError>
where
    F: Future<Output = Result<HistoryResponse, CodedError>>,
{
    let (mut calls, mut why) = (FuturesUnordered::from_iter(calls), unavailable(AWAY));
    while let Some(answer) = calls.next().await {
        match answer {
            Ok(answer) => return Ok(answer),
            Err(fault) if fault.message != AWAY && why.code == Code::HistoryUnavailable => {
                why = fault
            }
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
        let (status, body) =
            self.post(at, url, request.encode_to_vec()).await.map_err(|error| {
                tracing::info!(host = url.host_str(), ?error, "a history request to ingest failed");
                unavailable(AWAY)
            })?;
        match status {
            StatusCode::OK => HistoryResponse::decode(body).map_err(unavailable),
            StatusCode::GONE => Err(lacks(String::from_utf8_lossy(&body))),
            StatusCode::SERVICE_UNAVAILABLE => {
                Err(unavailable(format!("{:.300}", String::from_utf8_lossy(&body))))
            }
            StatusCode::GATEWAY_TIMEOUT => Err(CodedError::new(
                Code::QueryDeadline,
                format!("{:.300}", String::from_utf8_lossy(&body)),
            )),
            status => Err(unavailable(format!(
                "ingest returned {status}; check that it has `ingest.history` enabled and the \
                 same `cluster.admin_token` as this node"
            ))),
        }
    }

    async fn post(
        &self,
        at: Url,
        url: &Url,
        body: Vec<u8>,
    ) -> Result<(StatusCode, Bytes), BoxError> {
        if at.scheme() == mutual_tls::SCHEME {
            let certificates = self.certificates.as_ref().ok_or("this node has no certificate")?;
            let posting = mutual_tls::post(certificates, &at, &self.token, body);
            return tokio::time::timeout(TIMEOUT, posting).await?;
        }
        let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
        let host = format!("{}{port}", url.host_str().unwrap_or_default());
        let call = self.http.post(at).header(HOST, host).bearer_auth(&self.token).body(body);
        let response = call.send().await?;
        Ok((response.status(), response.bytes().await?))
    }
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
        let (away, lacking) = (|| ready(Err(unavailable(AWAY))), || ready(Err(lacks("no mirror"))));
        assert!(first_answer([away(), lacking(), ready(Ok(Default::default()))]).await.is_ok());
        let fault = first_answer([away(), lacking(), away()]).await.unwrap_err();
        assert_eq!(fault.message, "no mirror");
    }
}
