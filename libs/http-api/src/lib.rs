//! The HTTP server of a query node: the API under `/api/v1`, health probes and metrics.
//! `docs/reference/api.md` is the user reference.
//!
//! This crate contains the listener, the handlers, and the middleware for authentication, auditing
//! and tracing. The web UI (`ax-web`) and the MCP tools (`ax-mcp`) depend on
//! it, and the query node passes their routes to `router`. The request and response types are in
//! `ax-api`.

pub mod admin;
pub mod ask;
mod base_path;
mod budget_middleware;
mod chunked_body;
mod commands;
mod connections;
mod coordination;
mod csrf;
mod error;
mod error_body_stream;
mod fallback;
mod file;
mod generations;
mod grants;
mod guard;
mod health;
pub mod history;
mod in_process;
mod jobs;
mod keep_alive;
mod keys;
mod live_queries;
mod members;
mod monitors;
mod navigate;
mod openapi;
mod operations;
mod path_params;
mod people;
mod plugins;
pub mod quarantine;
pub mod readiness;
mod reply;
mod repos;
mod request_body;
pub mod review;
mod rewrite;
mod scip;
mod search;
mod security_headers;
mod serve;
mod sets;
mod shards;
mod snapshots;
mod status;
pub mod status_report;
pub mod storage;
mod trace;
mod write_timeout;

pub use error::{HttpError, status_for_code};
pub use fallback::ErrorPage;
pub use keep_alive::KeepAlive;
pub use serve::{Shutdown, Timeouts, serve};

pub use csrf::{check_form, refuse_other_sites};
pub use error::retry_after;

pub use guard::{CallerContext, NotServed};
pub use monitors::saved::saved_searches;
pub use navigate::{parse_navigate_options, parse_position, symbol_question};
pub use path_params::path_param;
pub use people::me;
pub use plugins::list::catalogue_body;
pub use repos::known_repositories;
pub use request_body::read_request_body;
pub use search::parse_search_request;
pub use trace::RequestId;

use crate::{admin::Admin, readiness::Readiness, status_report::Status, storage::StorageMeter};
use ax_access::Scope;
use ax_auth::{AdminToken, Gate};
use ax_navigation::{Navigator, Resolvers, scip::ScipIndex};
use ax_search::{cluster_view::ClusterView, response_budget::Reader, root::Root};
use ax_store::{Snapshots, Store};
use axum::{
    Router,
    extract::{RawPathParams, Request, State, rejection::RawPathParamsRejection},
    middleware::{Next, from_fn, from_fn_with_state},
    response::Response,
    routing::{MethodRouter, get},
};
use std::sync::Arc;
use tower_http::{catch_panic::CatchPanicLayer, compression::CompressionLayer};

/// Renders this process's metrics in the Prometheus text format.
pub type RenderMetrics = Arc<dyn Fn() -> String + Send + Sync>;

/// The parameters extracted from a request's path.
pub type PathParams = Result<RawPathParams, RawPathParamsRejection>;

/// The state that all handlers share. Cheap to clone.
#[derive(Clone)]
pub struct HttpState {
    /// Entry point for searches. It returns results only when used through a [`CallerContext`].
    pub root: Root,
    /// Tracks whether this node is ready for requests.
    pub readiness: Arc<Readiness>,
    /// Builds the response of `/api/v1/status`.
    pub status: Arc<Status>,
    /// Builds the response of `/api/v1/storage`.
    pub storage: Arc<StorageMeter>,
    /// Repository registrations and ingest progress. `None` without a coordination store.
    pub cluster: Option<Arc<ClusterView>>,
    /// The object store, and a cached view of its snapshots.
    pub store: Arc<(Store, Snapshots)>,
    /// The uploaded SCIP indexes.
    pub scip: Arc<ScipIndex>,
    /// The threads and the cache that resolve names.
    pub resolvers: Arc<Resolvers>,
    /// The targets that monitors may use.
    pub monitors: Arc<ax_monitors::MonitorSettings>,
    /// Applies changes to the cluster. If `None`, changes are rejected.
    pub admin: Option<Arc<dyn Admin>>,
    /// Authenticates callers and resolves their permissions.
    pub gate: Arc<Gate>,
    /// Renders the response of `/metrics`.
    pub render_metrics: RenderMetrics,
    /// Renders the error for a browser's request that matches no route.
    pub error_page: ErrorPage,
    /// The tools that a chat model may call.
    pub tools: &'static dyn ask::Toolbox,
}

impl HttpState {
    /// Returns the entry point for code navigation. It has the same permissions as `root`.
    pub fn navigator(&self) -> Navigator {
        Navigator::new(self.root.clone(), self.resolvers.clone()).with_precise(self.scip.clone())
    }
}

/// Builds the router of a query node from the API, `pages` (the web UI and MCP) and `operations`
/// (extra routes supplied by the process).
pub fn router(state: HttpState, pages: Router<HttpState>, operations: Router) -> Router {
    let operations = operations.with_state(());
    let api = operations::all().into_iter().fold(Router::new(), |routes, operation| {
        let mut handler = require_scope(operation.handler, &state, operation.scope);
        if operation.method != "get" {
            handler = handler.route_layer(from_fn(csrf::refuse_foreign_pages));
        }
        routes.route(operation.path, handler)
    });
    let gate = state.gate.clone();
    let routes = api
        .route("/api/v1/openapi.json", get(openapi::describe))
        .route("/debug/queries", require_scope(get(live_queries::follow), &state, Scope::Admin))
        .route("/feeds/{monitor}", get(monitors::feed::show))
        .route("/healthz", get(health::alive))
        .route("/readyz", get(health::ready))
        .route("/metrics", require_scope(get(health::metrics), &state, Scope::Operator))
        .merge(pages)
        .merge(operations)
        .fallback(fallback::not_found)
        .method_not_allowed_fallback(fallback::wrong_method)
        // Outermost first. Each `from_fn` layer clones all inner layers per request, so use only
        // two.
        .layer((
            from_fn_with_state(state.gate.is_secure(), trace_and_secure),
            CatchPanicLayer::custom(trace::on_panic),
            CompressionLayer::new(),
            from_fn_with_state(Arc::new(state.clone()), identify_and_reserve),
        ))
        .with_state(state);
    base_path::accept(gate.base_path(), routes)
}

async fn trace_and_secure(State(is_secure): State<bool>, request: Request, next: Next) -> Response {
    security_headers::add(is_secure, trace::trace_request(request, next).await)
}

async fn identify_and_reserve(
    State(state): State<Arc<HttpState>>,
    request: Request,
    next: Next,
) -> Response {
    let reader = request.extensions().get::<Reader>().cloned().unwrap_or_default();
    let response = guard::identify(state.gate.clone(), request, next).await;
    budget_middleware::reserve_for_body(state.root.response_budget(), reader, response)
}

/// Builds a router that serves only `/metrics`, without authentication.
pub fn metrics_router(state: HttpState) -> Router {
    Router::new().route("/metrics", get(health::metrics)).with_state(state)
}

/// Protects operator routes: rejects changes that come from another site or lack the admin token.
pub fn guarded_routes(routes: Router, token: &AdminToken) -> Router {
    routes
        .layer(from_fn_with_state(token.clone(), guard::refuse_without_token))
        .layer(from_fn(csrf::refuse_foreign_pages))
}

/// Restricts `routes` to callers that have `scope`.
pub fn require_scope(
    routes: MethodRouter<HttpState>,
    state: &HttpState,
    scope: Scope,
) -> MethodRouter<HttpState> {
    routes.route_layer(from_fn_with_state((state.gate.clone(), scope), guard::require))
}

/// Makes `routes` reject `POST` and `DELETE` requests that lack the admin token.
pub fn require_admin_token<S: Clone + Send + Sync + 'static>(
    routes: MethodRouter<S>,
    token: &AdminToken,
) -> MethodRouter<S> {
    routes.route_layer(from_fn_with_state(token.clone(), guard::refuse_without_token))
}
