//! HTTP: the API under `/api/v1`, health and metrics. `docs/api.md` describes it for users.
//!
//! The search pages use this module, and not the reverse: the node mounts both.

pub mod admin;
mod budget_middleware;
pub mod chunked_body;
mod commands;
mod connections;
mod coordination;
mod csrf;
mod error;
mod error_body_stream;
mod file;
mod generations;
mod grants;
mod guard;
mod health;
pub mod history;
mod jobs;
mod keep_alive;
mod keys;
mod live_queries;
mod members;
mod navigate;
mod openapi;
mod operations;
mod path_params;
mod people;
mod plugins;
pub mod quarantine;
pub mod readiness;
mod repos;
mod request_body;
mod search;
mod security_headers;
mod serve;
mod shards;
mod snapshots;
mod status;
pub mod status_report;
mod trace;
mod write_timeout;

pub use error::{HttpFault, status_of};
pub use keep_alive::KeepAlive;
pub use serve::{Shutdown, Timeouts, serve};

pub use error::retry_after;
pub use file::repo_of;
pub use guard::{CallerContext, NotServed};
pub use navigate::{options_of, place_question, symbol_question};
pub use path_params::path_param;
pub use people::me;
pub use plugins::list::catalogue_body;
pub use repos::known_repositories;
pub use request_body::body_of;
pub use search::request_of;
pub use trace::RequestId;

use crate::{admin::Admin, history::History, readiness::Readiness, status_report::Status};
use ax_access::Scope;
use ax_model::{Code, Fault};
use ax_query_node_auth::{AdminToken, Gate};
use ax_query_node_search::{cluster_view::ClusterView, response_budget::Reader, root::Root};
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

/// Renders this process's metrics in Prometheus' text format.
pub type RenderMetrics = Arc<dyn Fn() -> String + Send + Sync>;

/// The parts of a path.
pub type PathParams = Result<RawPathParams, RawPathParamsRejection>;

/// The state that all handlers share. Cheap to clone.
#[derive(Clone)]
pub struct HttpState {
    /// Searches. It finds something only in a [`CallerContext`].
    pub root: Root,
    /// Whether this node should get requests.
    pub readiness: Arc<Readiness>,
    /// For `/api/v1/status`.
    pub status: Arc<Status>,
    /// Registrations and progress; `None` without coordination.
    pub cluster: Option<Arc<ClusterView>>,
    /// The object store, and what was read of its snapshots.
    pub store: Arc<(Store, Snapshots)>,
    /// Applies changes to the cluster; without it they are refused.
    pub admin: Option<Arc<dyn Admin>>,
    /// The past of files; `None` where it is not at hand.
    pub history: Option<Arc<dyn History>>,
    /// Who may do what.
    pub gate: Arc<Gate>,
    /// For `/metrics`.
    pub render_metrics: RenderMetrics,
}

/// Every route of a query node: the API, `pages` for people and agents, and `operations`, which the process brings.
pub fn router(state: HttpState, pages: Router<HttpState>, operations: Router) -> Router {
    let operations = operations.with_state(());
    let api = operations::all().into_iter().fold(Router::new(), |routes, operation| {
        let mut handler = needing(operation.handler, &state, operation.scope);
        if operation.method != "get" {
            handler = handler.route_layer(from_fn(csrf::refuse_foreign_pages));
        }
        routes.route(operation.path, handler)
    });
    api.route("/api/v1/openapi.json", get(openapi::describe))
        .route("/debug/queries", needing(get(live_queries::follow), &state, Scope::Admin))
        .route("/healthz", get(health::alive))
        .route("/readyz", get(health::ready))
        .route("/metrics", needing(get(health::metrics), &state, Scope::Operator))
        .merge(pages)
        .merge(operations)
        .fallback(not_found)
        .method_not_allowed_fallback(wrong_method)
        // Outermost first. Each function copies all layers within it for each request, so there are only two.
        .layer((
            from_fn_with_state(state.gate.is_secure(), trace_and_secure),
            CatchPanicLayer::custom(trace::on_panic),
            CompressionLayer::new(),
            from_fn_with_state(Arc::new(state.clone()), identify_and_reserve),
        ))
        .with_state(state)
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

/// `/metrics` alone, for anybody.
pub fn metrics_router(state: HttpState) -> Router {
    Router::new().route("/metrics", get(health::metrics)).with_state(state)
}

/// Routes for operators, closed to pages of other sites and to whom has not the token.
pub fn guarded_routes(routes: Router, token: &AdminToken) -> Router {
    routes
        .layer(from_fn_with_state(token.clone(), guard::refuse_without_token))
        .layer(from_fn(csrf::refuse_foreign_pages))
}

/// Routes for callers with a scope.
pub fn needing(
    routes: MethodRouter<HttpState>,
    state: &HttpState,
    scope: Scope,
) -> MethodRouter<HttpState> {
    routes.route_layer(from_fn_with_state((state.gate.clone(), scope), guard::require))
}

/// Routes that refuse a `POST` or `DELETE` without the token.
pub fn needing_token<S: Clone + Send + Sync + 'static>(
    routes: MethodRouter<S>,
    token: &AdminToken,
) -> MethodRouter<S> {
    routes.route_layer(from_fn_with_state(token.clone(), guard::refuse_without_token))
}

async fn not_found(uri: http::Uri) -> HttpFault {
    let message = format!("there is no page `{}`", uri.path());
    let fault = Fault::new(Code::NotFound, message);
    let hint = if uri.path().starts_with("/api/v1/repos/") {
        "a repository's name is one part of the path: write `/` as `%2F`"
    } else {
        "docs/api.md lists the pages"
    };
    HttpFault(fault.hint(hint))
}

async fn wrong_method(method: http::Method, uri: http::Uri) -> HttpFault {
    let message = format!("`{}` does not take {method}", uri.path());
    HttpFault(Fault::new(Code::MethodNotAllowed, message))
}
