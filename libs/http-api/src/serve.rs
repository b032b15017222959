//! The HTTP/1.1 listener, with limits on header size and connection count, a timeout for clients
//! that stop reading, and graceful shutdown.

use crate::{
    error_body_stream::ErrorBodyStream,
    keep_alive::{ConnectionSlots, KeepAlive, RequestStart, RequestTimer},
    write_timeout::WriteTimeout,
};
use ax_search::response_budget::Reader;
use ax_tls::ServerCertificates;
use axum::{Router, body::Body, extract::ConnectInfo};
use http::{HeaderValue, header};
use hyper::{
    Request, Response,
    body::Incoming,
    server::conn::http1,
    service::{Service, service_fn},
};
use hyper_util::{
    rt::TokioIo,
    server::graceful::{GracefulShutdown, Watcher},
    service::TowerToHyperService,
};
use std::{convert::Infallible, net::SocketAddr, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    sync::OwnedSemaphorePermit,
};
use tokio_util::sync::CancellationToken;

/// Maximum number of open connections. Further connections wait in the kernel's backlog.
const MAX_CONNECTIONS: usize = 4096;
/// Maximum size of the request line and headers. Above this, hyper itself responds with 431; see
/// [`ErrorBodyStream`].
const MAX_HEADER_BYTES: usize = 512 << 10;

/// Timeouts for client connections.
#[derive(Debug, Clone, Copy)]
pub struct Timeouts {
    /// How long a client may go without reading any of its response before it is disconnected.
    pub reader: Duration,
    /// How long a connection may wait for a request.
    pub keep_alive: KeepAlive,
    /// How long in-flight requests have to finish at shutdown.
    pub grace: Duration,
}

/// The signals that shut down a listener.
#[derive(Debug, Clone, Default)]
pub struct Shutdown {
    /// Once cancelled, every response closes its connection, so that clients with persistent
    /// connections, such as load balancers, move to other nodes.
    pub leaving: CancellationToken,
    /// Once cancelled, the listener stops accepting connections.
    pub stop: CancellationToken,
}

/// Serves `router` until stopped, then waits for in-flight requests to finish.
///
/// This replaces `axum::serve`, which has neither a header timeout nor a connection limit.
pub async fn serve(
    listener: TcpListener,
    router: Router,
    timeouts: Timeouts,
    certificates: Option<ServerCertificates>,
    shutdown: Shutdown,
) {
    let graceful = GracefulShutdown::new();
    let slots = ConnectionSlots::new(MAX_CONNECTIONS);
    loop {
        let accepted = tokio::select! {
            () = shutdown.stop.cancelled() => break,
            accepted = accept(&listener, &slots) => accepted,
        };
        let Some((stream, peer, permit)) = accepted else { continue };
        let reader = Reader::default();
        let cancel = reader.cancel.clone();
        let service = service(router.clone(), peer, reader, shutdown.leaving.clone());
        let request_start = RequestStart::default();
        let stream = WriteTimeout::new(stream, peer, timeouts.reader, request_start.clone());
        let timer =
            RequestTimer { rules: timeouts.keep_alive, slots: slots.clone(), request_start };
        let connection = Connection { peer, service, timer, watcher: graceful.watcher(), cancel };
        let certificates = certificates.clone();
        tokio::spawn(async move {
            let _permit = permit;
            match certificates {
                None => connection.serve(stream).await,
                Some(certificates) => match certificates.accept(stream).await {
                    Ok(stream) => connection.serve(stream).await,
                    Err(error) => {
                        tracing::debug!(%peer, %error, "TLS handshake with a client failed")
                    }
                },
            }
        });
    }
    drop(listener);
    if tokio::time::timeout(timeouts.grace, graceful.shutdown()).await.is_err() {
        tracing::warn!("aborting HTTP requests that did not finish within the grace period");
    }
}

/// An accepted connection.
struct Connection<S> {
    peer: SocketAddr,
    service: S,
    timer: RequestTimer,
    watcher: Watcher,
    cancel: CancellationToken,
}

impl<S> Connection<S>
where
    S: Service<Request<Incoming>, Response = Response<Body>, Error = Infallible, Future: Send>,
{
    /// Serves the connection until it closes. Generic over the stream, because a wrapper over both
    /// TLS and plain streams would copy the written data.
    async fn serve(self, stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) {
        let Self { peer, service, timer, watcher, cancel } = self;
        let stream = TokioIo::new(ErrorBodyStream::new(stream));
        let connection = watcher.watch(builder(timer).serve_connection(stream, service));
        tokio::select! {
            ended = connection => if let Err(error) = ended {
                tracing::debug!(%peer, %error, "connection closed with an error");
            },
            () = cancel.cancelled() => tracing::debug!(%peer, "connection aborted"),
        }
    }
}

/// Builds the service for one connection. `reader` represents its client.
fn service(
    router: Router,
    peer: SocketAddr,
    reader: Reader,
    leaving: CancellationToken,
) -> impl Service<Request<Incoming>, Response = Response<Body>, Error = Infallible, Future: Send> {
    let routes = TowerToHyperService::new(router);
    service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(reader.clone());
        request.extensions_mut().insert(ConnectInfo(peer));
        let (answer, leaving) = (routes.call(request), leaving.clone());
        async move {
            let mut answer = answer.await?;
            if leaving.is_cancelled() {
                let close = HeaderValue::from_static("close");
                answer.headers_mut().insert(header::CONNECTION, close);
            }
            Ok(answer)
        }
    })
}

fn builder(timer: RequestTimer) -> http1::Builder {
    let mut builder = http1::Builder::new();
    builder.header_read_timeout(timer.rules.idle).timer(timer).max_buf_size(MAX_HEADER_BYTES);
    builder
}

async fn accept(
    listener: &TcpListener,
    slots: &ConnectionSlots,
) -> Option<(TcpStream, SocketAddr, OwnedSemaphorePermit)> {
    let permit = slots.free.clone().acquire_owned().await.ok()?;
    match listener.accept().await {
        Ok((stream, peer)) => {
            let _ = stream.set_nodelay(true); // a failure only affects latency
            Some((stream, peer, permit))
        }
        Err(error) => {
            // Most likely out of file descriptors. Pause so that some connections can close.
            tracing::warn!(%error, "cannot accept a connection");
            tokio::time::sleep(Duration::from_millis(100)).await;
            None
        }
    }
}
