//! Carries history requests over mutual TLS, with the certificate that query nodes share.

use ax_tls::PeerCertificates;
use axum::{
    BoxError, Router,
    body::Body,
    http::{Request, StatusCode, header::AUTHORIZATION},
};
use bytes::Bytes;
use futures::StreamExt as _;
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    service::TowerToHyperService,
};
use reqwest::Url;
use std::pin::pin;
use tokio::{
    net::{TcpListener, TcpStream},
    time::timeout,
};
use tokio_util::task::AbortOnDropHandle;

/// The scheme in `query.history_urls` that selects this transport.
pub(super) const SCHEME: &str = "mtls";
const DEFAULT_PORT: u16 = 7082;

/// Serves `routes` to query nodes until the future is dropped.
pub(super) async fn serve(listener: TcpListener, certificates: PeerCertificates, routes: Router) {
    let mut incoming = pin!(certificates.incoming(listener));
    while let Some(accepted) = incoming.next().await {
        let Ok(stream) = accepted else { continue };
        let connection = hyper::server::conn::http2::Builder::new(TokioExecutor::new())
            .serve_connection(TokioIo::new(stream), TowerToHyperService::new(routes.clone()));
        // A connection carries one request, so this limit only ends those of a dead client.
        tokio::spawn(timeout(2 * super::TIMEOUT, connection));
    }
}

/// Sends one request on a new connection.
pub(super) async fn post(
    certificates: &PeerCertificates,
    url: &Url,
    token: &str,
    body: Vec<u8>,
) -> Result<(StatusCode, Bytes), BoxError> {
    let address =
        format!("{}:{}", url.host_str().unwrap_or_default(), url.port().unwrap_or(DEFAULT_PORT));
    let stream = timeout(super::CONNECT_TIMEOUT, TcpStream::connect(&address)).await??;
    stream.set_nodelay(true)?;
    let stream = TokioIo::new(certificates.connect(stream).await?);
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await?;
    let _connection = AbortOnDropHandle::new(tokio::spawn(connection));
    let request = Request::post(format!("https://{address}{}", url.path()))
        .header(AUTHORIZATION, format!("Bearer {token}"))
        .body(Body::from(body))?;
    let response = sender.send_request(request).await?;
    Ok((
        response.status(),
        axum::body::to_bytes(Body::new(response.into_body()), usize::MAX).await?,
    ))
}
