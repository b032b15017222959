//! Requests history from the ingest processes in `query.history_urls`.

use super::{
    CONNECT_TIMEOUT, TIMEOUT, lacks, mutual_tls,
    routing::{UNREACHABLE, first_answer, rank},
    token, unavailable,
};
use async_trait::async_trait;
use ax_cluster::{Cluster, Member, MirrorCopy, Table};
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
use futures::future::join_all;
use prost::Message as _;
use reqwest::Url;
use std::{
    collections::HashMap,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// Returns history backed by the ingest processes in `query.history_urls`, if there are any.
pub fn remote(config: &Config, cluster: &Cluster) -> Option<Arc<dyn History>> {
    let urls = Some(config.query.history_urls.clone()).filter(|urls| !urls.is_empty())?;
    let http = ax_outgoing::client(|builder| {
        builder.no_proxy().connect_timeout(CONNECT_TIMEOUT).timeout(TIMEOUT)
    })
    .ok()?;
    // An unusable certificate is reported when the query node starts.
    let certificates = crate::roles::protection::peer_certificates(config).ok().flatten();
    Some(Arc::new(Remote {
        urls,
        certificates,
        token: token(config).unwrap_or_default(),
        http,
        copies: cluster.table(),
        members: cluster.table(),
        disks: Mutex::default(),
    }))
}

struct Remote {
    urls: Vec<String>,
    certificates: Option<PeerCertificates>,
    token: String,
    http: reqwest::Client,
    copies: Table<MirrorCopy>,
    members: Table<Member>,
    /// The disk that last answered at each address.
    disks: Mutex<HashMap<Url, String>>,
}

#[async_trait]
impl History for Remote {
    async fn ask(&self, mut request: HistoryRequest) -> Result<HistoryResponse, CodedError> {
        let copies = self.copies.of_repository(&request.repo);
        request.mirror_version = copies.first().map_or(0, |copy| copy.version);
        let urls = self
            .urls
            .iter()
            .map(|url| Url::parse(&format!("{}/history", url.trim_end_matches('/'))));
        let urls = urls.collect::<Result<Vec<_>, _>>().map_err(lacks)?;
        let resolved = join_all(urls.iter().map(resolve_urls)).await;
        self.disks()
            .retain(|address, _| resolved.iter().any(|addresses| addresses.contains(address)));
        let mut calls = Vec::new();
        for (url, addresses) in urls.iter().zip(resolved) {
            for address in addresses {
                let rank = rank(self.disks().get(&address), &copies, &self.members.rows());
                calls.push((rank, self.ask_one(address, url, &request)));
            }
        }
        first_answer(request.part(), calls).await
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

impl Remote {
    fn disks(&self) -> MutexGuard<'_, HashMap<Url, String>> {
        self.disks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends the request for `url` to the resolved address `at`.
    async fn ask_one(
        &self,
        at: Url,
        url: &Url,
        request: &HistoryRequest,
    ) -> Result<HistoryResponse, CodedError> {
        let (status, body) =
            self.post(at.clone(), url, request.encode_to_vec()).await.map_err(|error| {
                tracing::info!(host = url.host_str(), ?error, "a history request to ingest failed");
                unavailable(UNREACHABLE)
            })?;
        match status {
            StatusCode::OK => {
                let response = HistoryResponse::decode(body).map_err(unavailable)?;
                self.disks().insert(at, response.disk.clone());
                Ok(response)
            }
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
    use std::net::IpAddr;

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
}
