//! Listens for HTTP/1.1, with bounded headers, a bounded number of connections, a timeout for clients that
//! read nothing, and a graceful shutdown.

use crate::{
    error_body_stream::ErrorBodyStream,
    keep_alive::{ConnectionSlots, KeepAlive, RequestStart, RequestTimer},
    write_timeout::WriteTimeout,
};
use ax_query_node_search::response_budget::Reader;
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

/// Connections at once; more wait in the kernel's queue.
const MAX_CONNECTIONS: usize = 4096;
/// Bytes of request line and headers. Beyond this, hyper itself answers with 431: see [`ErrorBodyStream`].
const MAX_HEADER_BYTES: usize = 512 << 10;

/// How long clients may take.
#[derive(Debug, Clone, Copy)]
pub struct Timeouts {
    /// A client that reads nothing of its answer for this long is cut off.
    pub reader: Duration,
    /// How long connections wait for a request.
    pub keep_alive: KeepAlive,
    /// Requests in flight at shutdown have this long to end.
    pub grace: Duration,
}

/// How a listener is told to end.
#[derive(Debug, Clone, Default)]
pub struct Shutdown {
    /// Once cancelled, each answer closes its connection, so that clients which keep theirs open, as load
    /// balancers do, move to other nodes.
    pub leaving: CancellationToken,
    /// Once cancelled, no connection is accepted.
    pub stop: CancellationToken,
}

/// Serves until stopped, then lets requests in flight end.
///
/// Rejected: `axum::serve`, which bounds neither the time for headers nor the number of connections.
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
                    Err(error) => tracing::debug!(%peer, %error, "no TLS with a client"),
                },
            }
        });
    }
    drop(listener);
    if tokio::time::timeout(timeouts.grace, graceful.shutdown()).await.is_err() {
        tracing::warn!("some requests did not end in time and are cut off");
    }
}

/// A connection that was accepted.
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
    /// Serves it to its end. Generic over the stream, since a wrapper around both kinds would copy what is written.
    async fn serve(self, stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) {
        let Self { peer, service, timer, watcher, cancel } = self;
        let stream = TokioIo::new(ErrorBodyStream::new(stream));
        let connection = watcher.watch(builder(timer).serve_connection(stream, service));
        tokio::select! {
            ended = connection => if let Err(error) = ended {
                tracing::debug!(%peer, %error, "connection ended");
            },
            () = cancel.cancelled() => tracing::debug!(%peer, "connection cut off"),
        }
    }
}

/// The service of one connection, whose client is `reader`.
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
            let _ = stream.set_nodelay(true); // latency only
            Some((stream, peer, permit))
        }
        Err(error) => {
            // Out of file descriptors, most likely: a pause lets some connections end.
            tracing::warn!(%error, "cannot accept a connection");
            tokio::time::sleep(Duration::from_millis(100)).await;
            None
        }
    }
}
