//! Health, metrics and debug endpoints for roles that do not serve queries.

use super::{heap, profile, protection, startup::Startup};
use ax_config::Config;
use ax_http_api::guarded_routes;
use ax_model::{Code, CodedError};
use ax_telemetry::MetricsHandle;
use axum::{Router, http::header, routing::get, serve::ListenerExt as _};
use std::io::ErrorKind;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

/// Binds `address`, which comes from the setting or flag `key`. Fails with AX-F004 if the port is
/// in use, and with AX-F002 if the address is not local or permission is denied.
pub(crate) async fn bind(key: &str, address: &str) -> Result<TcpListener, CodedError> {
    TcpListener::bind(address).await.map_err(|error| {
        let (code, or) = match error.kind() {
            ErrorKind::AddrInUse => {
                (Code::PortTaken, ", or stop the process that is using this one")
            }
            ErrorKind::PermissionDenied => {
                (Code::ConfigBadValue, "; ports below 1024 require elevated privileges")
            }
            _ => (Code::ConfigBadValue, ""),
        };
        CodedError::new(code, format!("cannot listen on {address}: {error}"))
            .in_field(key)
            .hint(format!("choose another address with `{key}`{or}"))
    })
}

/// Returns a router with `/healthz`, `/readyz`, `/metrics`, `/debug/profile`, `/debug/heap` and the
/// routes in `more`.
pub fn router(
    config: &Config,
    metrics: MetricsHandle,
    more: Router,
    start: &Startup,
    shutdown: &CancellationToken,
) -> Router {
    let start = start.clone();
    let kind = [(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")];
    Router::new()
        .route("/healthz", get(|| async { "ok\n" }))
        .route("/readyz", get(move || async move { start.readyz() }))
        .route("/metrics", get(move || async move { (kind, metrics.render()) }))
        .merge(debug_routes(config, shutdown))
        .merge(more)
}

/// Returns the `/debug/profile` and `/debug/heap` routes, which reject cross-site requests and
/// require the admin token.
pub fn debug_routes(config: &Config, shutdown: &CancellationToken) -> Router {
    let routes = profile::routes(shutdown.clone()).merge(heap::routes());
    guarded_routes(routes, &protection::admin_token(config))
}

/// Serves `router` until `shutdown` is cancelled.
pub(crate) async fn serve(listener: TcpListener, router: Router, shutdown: CancellationToken) {
    let until = async move { shutdown.cancelled().await };
    let listener = listener.tap_io(|stream| {
        let _ = stream.set_nodelay(true); // a failure only affects latency
    });
    if let Err(error) = axum::serve(listener, router).with_graceful_shutdown(until).await {
        tracing::error!(%error, "the metrics listener failed");
    }
}
