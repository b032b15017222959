//! The list of API operations, from which both the router and the OpenAPI description are built.

use crate::{
    HttpState, commands, connections, file, generations, grants, jobs, keys, members, monitors,
    navigate, people, plugins, reply::Returns, repos, scip, search, sets, shards, snapshots,
    status, storage,
};
use ax_access::Scope;
use ax_api::{Endpoint, Method, endpoints};
use ax_plugins::api as plugin_api;
use axum::{
    handler::Handler,
    routing::{MethodRouter, delete, get, post},
};
use futures::future::BoxFuture;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use std::{any::TypeId, sync::Arc};

/// Generates the schema of a request or response body.
type Body = fn(&mut SchemaGenerator) -> Schema;

/// An API operation: one HTTP method on one path.
pub(super) struct Operation {
    pub(super) method: &'static str,
    pub(super) path: &'static str,
    pub(super) handler: MethodRouter<HttpState>,
    pub(super) id: &'static str,
    pub(super) summary: &'static str,
    /// Names of the query parameters.
    pub(super) parameters: &'static [&'static str],
    pub(super) required: &'static [&'static str],
    pub(super) request: Option<Body>,
    /// Media type of the request body.
    pub(super) request_media: &'static str,
    pub(super) status: &'static str,
    /// Media types of the response. All except JSON are described as strings.
    pub(super) media: &'static [&'static str],
    pub(super) response: Body,
    /// Scope required of the caller. If sign-in is disabled, only changes require it.
    pub(super) scope: Scope,
}

pub(super) const JSON: &str = "application/json";

pub(super) fn all() -> Vec<Operation> {
    [
        index_routes(),
        history_routes(),
        monitor_routes(),
        scip_routes(),
        access_routes(),
        plugin_routes(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn history_routes() -> Vec<Operation> {
    use crate::history::{routes, trend};
    let all = [
        route(endpoints::LIST_COMMITS, routes::commits)
            .takes(routes::COMMITS_PARAMETERS, &["repo"]),
        route(endpoints::GET_DIFF, routes::diff).takes(routes::DIFF_PARAMETERS, &["repo"]),
        route(endpoints::GET_BLAME, routes::blame)
            .takes(routes::BLAME_PARAMETERS, &["repo", "path"]),
        route(endpoints::GET_TREND, trend::trend)
            .takes(trend::PARAMETERS, &["q"])
            .media(&[JSON, "text/csv"]),
        route(endpoints::REWRITE, crate::rewrite::rewrite)
            .takes(crate::rewrite::PARAMETERS, &["pattern", "replacement"]),
        route(endpoints::REVIEW, crate::review::route)
            .takes(crate::review::PARAMETERS, &["repo"])
            .media(&[JSON, "text/plain", "text/markdown", "application/sarif+json"]),
        unchecked_route(endpoints::ASK, crate::ask::route).media(&["text/event-stream"]),
    ];
    all.map(|operation| operation.needs(Scope::Search)).into()
}

fn monitor_routes() -> Vec<Operation> {
    let all = [
        route(endpoints::LIST_MONITORS, monitors::list),
        route(endpoints::ADD_MONITOR, monitors::add),
        route(endpoints::GET_MONITOR, monitors::show),
        route(endpoints::REMOVE_MONITOR, monitors::remove),
        route(endpoints::PREVIEW_MONITOR, monitors::preview).takes(&["q"], &["q"]),
        route(endpoints::LIST_SAVED_SEARCHES, monitors::saved::list),
        route(endpoints::ADD_SAVED_SEARCH, monitors::saved::add),
        route(endpoints::REMOVE_SAVED_SEARCH, monitors::saved::remove),
    ];
    all.map(|operation| operation.needs(Scope::Search)).into()
}

fn scip_routes() -> Vec<Operation> {
    let upload = route(endpoints::UPLOAD_SCIP, scip::upload)
        .needs(Scope::Ingest)
        .takes(scip::UPLOAD_PARAMETERS, &["repo", "commit"]);
    vec![
        route(endpoints::LIST_SCIP_UPLOADS, scip::list)
            .needs(Scope::Search)
            .takes(scip::LIST_PARAMETERS, &["repo"]),
        Operation { request_media: ax_api::scip::UPLOAD_MEDIA_TYPE, ..upload },
        route(endpoints::REMOVE_SCIP_UPLOAD, scip::remove).needs(Scope::Ingest),
    ]
}

fn plugin_routes() -> Vec<Operation> {
    use plugins::list;
    vec![
        route(plugin_api::LIST_PLUGINS, list::list)
            .needs(Scope::Operator)
            .takes(list::PARAMETERS, &[])
            .media(&[JSON, "text/csv"]),
        route(plugin_api::PUBLISH_PLUGIN, plugins::publish).needs(Scope::Operator),
        route(plugin_api::CHANGE_PLUGIN, plugins::change),
        route(plugin_api::TRY_PLUGIN, plugins::begin_trial),
        route(plugin_api::GET_TRIAL, plugins::trial),
        route(plugin_api::END_TRIAL, plugins::end_trial),
        route(plugin_api::RUN_COMMAND, commands::run).needs(Scope::Search),
    ]
}

fn access_routes() -> Vec<Operation> {
    vec![
        route(endpoints::GET_CALLER, people::me).needs(Scope::Search),
        route(endpoints::SIGN_OUT, people::sign_out).needs(Scope::Search),
        route(endpoints::LIST_KEYS, keys::list).needs(Scope::Search),
        route(endpoints::CREATE_KEY, keys::create).needs(Scope::Search),
        route(endpoints::REVOKE_KEY, keys::revoke).needs(Scope::Search),
        route(endpoints::LIST_GRANTS, grants::list),
        route(endpoints::ADD_GRANT, grants::add),
        route(endpoints::REMOVE_GRANT, grants::remove),
        route(endpoints::LIST_PEOPLE, people::list),
        route(endpoints::GET_PERSON, people::show),
        route(endpoints::SIGN_OUT_PERSON, people::remove),
    ]
}

fn index_routes() -> Vec<Operation> {
    vec![
        unchecked_route(endpoints::SEARCH, search::search)
            .needs(Scope::Search)
            .takes(search::PARAMETERS, &["q"]),
        unchecked_route(endpoints::SEARCH_STREAM, search::search_stream)
            .needs(Scope::Search)
            .takes(search::STREAM_PARAMETERS, &["q"])
            .media(&["text/event-stream"]),
        route(endpoints::FIND_SYMBOLS, navigate::symbols)
            .needs(Scope::Search)
            .takes(navigate::SYMBOLS_PARAMETERS, &["q"]),
        route(endpoints::FIND_DEFINITIONS, navigate::definitions)
            .needs(Scope::Search)
            .takes(navigate::DEFINITIONS_PARAMETERS, &["repo", "path", "line", "col"]),
        route(endpoints::FIND_REFERENCES, navigate::references)
            .needs(Scope::Search)
            .takes(navigate::REFERENCES_PARAMETERS, &[]),
        route(endpoints::FIND_IMPLEMENTATIONS, navigate::implementations)
            .needs(Scope::Search)
            .takes(navigate::DEFINITIONS_PARAMETERS, &["repo", "path", "line", "col"]),
        route(endpoints::GET_HOVER, navigate::hover)
            .needs(Scope::Search)
            .takes(navigate::HOVER_PARAMETERS, &["repo", "path", "line", "col"]),
        route(endpoints::GET_OUTLINE, navigate::outline)
            .needs(Scope::Search)
            .takes(navigate::OUTLINE_PARAMETERS, &["repo", "path"]),
        route(endpoints::GET_FILE, file::file)
            .needs(Scope::Search)
            .takes(file::PARAMETERS, &["repo", "path"])
            .media(&[JSON, "text/plain"]),
        route(endpoints::LIST_REPOSITORIES, repos::list)
            .needs(Scope::Search)
            .takes(repos::PARAMETERS, &[]),
        route(endpoints::ADD_REPOSITORY, repos::register).needs(Scope::Ingest).accepted(),
        route(endpoints::GET_REPOSITORY, repos::show).needs(Scope::Search),
        route(endpoints::REMOVE_REPOSITORY, repos::remove).needs(Scope::Ingest).accepted(),
        route(endpoints::LIST_SKIPPED, repos::skipped)
            .needs(Scope::Search)
            .takes(repos::PARAMETERS, &[]),
        route(endpoints::LIST_SETS, sets::list).needs(Scope::Search),
        route(endpoints::ADD_SET, sets::add).needs(Scope::Operator),
        route(endpoints::GET_SET, sets::show).needs(Scope::Search),
        route(endpoints::REMOVE_SET, sets::remove).needs(Scope::Operator),
        route(endpoints::LIST_CONNECTIONS, connections::list).needs(Scope::Operator),
        route(endpoints::ADD_CONNECTION, connections::add).accepted(),
        route(endpoints::GET_CONNECTION, connections::show).needs(Scope::Operator),
        route(endpoints::REMOVE_CONNECTION, connections::remove).accepted(),
        route(endpoints::SUBMIT_CONNECTION_TASK, connections::submit).accepted(),
        route(endpoints::GET_CONNECTION_TASK, connections::task).needs(Scope::Operator),
        route(endpoints::GET_STATUS, status::status)
            .needs(Scope::Operator)
            .takes(status::PARAMETERS, &[]),
        route(endpoints::GET_STORAGE, storage::storage).needs(Scope::Operator),
        route(endpoints::REPLAY_CHANGE, status::replay).needs(Scope::Operator),
        route(endpoints::REBUILD_SHARDS, shards::rebuild_all).needs(Scope::Operator).accepted(),
        route(endpoints::REBUILD_SHARD, shards::rebuild_one).needs(Scope::Operator).accepted(),
        route(endpoints::LIST_SNAPSHOTS, snapshots::list).needs(Scope::Operator),
        route(endpoints::GET_SNAPSHOT, snapshots::show).needs(Scope::Operator),
        route(endpoints::LIST_GENERATIONS, generations::list).needs(Scope::Operator),
        route(endpoints::SUBMIT_JOB, jobs::submit).needs(Scope::Operator).accepted(),
        route(endpoints::GET_JOB, jobs::show).needs(Scope::Operator),
        route(endpoints::DRAIN_MEMBER, members::drain).needs(Scope::Operator).accepted(),
        route(endpoints::GET_DRAIN, members::drained).needs(Scope::Operator),
    ]
}

/// Attaches a handler to an endpoint. The required scope is admin, unless [`Operation::needs`]
/// overrides it.
fn route<
    Request: JsonSchema + 'static,
    Response: JsonSchema,
    const N: usize,
    Extractors: 'static,
    Arguments,
>(
    endpoint: Endpoint<Request, Response, N>,
    handler: impl Handler<Extractors, HttpState, Future = ResponseFuture> + Returns<Response, Arguments>,
) -> Operation {
    unchecked_route(endpoint, handler)
}

/// Like [`route`], for a handler that writes its own body. Search does this for speed, and the
/// tests in `libs/search/src/json/writer.rs` compare its output with the declared type.
fn unchecked_route<
    Request: JsonSchema + 'static,
    Response: JsonSchema,
    const N: usize,
    Extractors: 'static,
>(
    endpoint: Endpoint<Request, Response, N>,
    handler: impl Handler<Extractors, HttpState, Future = ResponseFuture>,
) -> Operation {
    let handler =
        BoxedHandler(Arc::new(move |request, state| handler.clone().call(request, state)));
    let (method, handler) = match endpoint.method {
        Method::Get => ("get", get(handler)),
        Method::Post => ("post", post(handler)),
        Method::Delete => ("delete", delete(handler)),
    };
    let has_body = TypeId::of::<Request>() != TypeId::of::<()>();
    Operation {
        method,
        path: endpoint.path,
        handler,
        id: endpoint.id,
        summary: endpoint.summary.trim(),
        parameters: &[],
        required: &[],
        request: has_body.then_some(Request::json_schema),
        request_media: JSON,
        status: "200",
        media: &[JSON],
        response: SchemaGenerator::subschema_for::<Response>,
        scope: Scope::Admin,
    }
}

type ResponseFuture = BoxFuture<'static, axum::response::Response>;

/// Hides the type of a handler, so that axum's routing code is compiled once for all operations.
#[derive(Clone)]
struct BoxedHandler(Arc<dyn Fn(axum::extract::Request, HttpState) -> ResponseFuture + Send + Sync>);

impl Handler<(), HttpState> for BoxedHandler {
    type Future = ResponseFuture;

    fn call(self, request: axum::extract::Request, state: HttpState) -> ResponseFuture {
        self.0(request, state)
    }
}

impl Operation {
    fn takes(self, parameters: &'static [&'static str], required: &'static [&'static str]) -> Self {
        Self { parameters, required, ..self }
    }

    fn media(self, media: &'static [&'static str]) -> Self {
        Self { media, ..self }
    }

    fn needs(self, scope: Scope) -> Self {
        Self { scope, ..self }
    }

    fn accepted(self) -> Self {
        Self { status: "202", ..self }
    }
}
