//! `/api/v1/connections`: code hosts whose repositories are indexed. Only ingest asks a host.

use super::{
    Call, HttpFault, HttpState, PathParams, repos::cluster_of, request_body::json_of,
    shards::text_of,
};
use crate::access::Audited;
use ax_model::{Code, Fault};
use ax_proto::connections::{Connection, ConnectionSettings, ConnectionState};
pub(super) use ax_proto::connections::{ConnectionRequest, ConnectionTask};
use axum::{Extension, Json, extract::Request};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

type Accepted<T> = Result<(StatusCode, Extension<Audited>, Json<T>), HttpFault>;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewConnection {
    name: String,
    settings: ConnectionSettings,
    /// Replace the connection of that name, with all its settings and its token.
    #[serde(default)]
    replace: bool,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct ConnectionBody {
    name: String,
    /// The configuration declares it, and the API does not change it.
    declared: bool,
    settings: ConnectionSettings,
    /// Repositories that it has registered.
    num_repositories: usize,
    state: ConnectionState,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct ConnectionsBody {
    connections: Vec<ConnectionBody>,
}

pub(super) async fn list(state: Call) -> Result<Json<ConnectionsBody>, HttpFault> {
    let all = cluster_of(&state)?.list::<Connection>().await.map_err(Fault::from)?;
    let mut connections = Vec::new();
    for stored in all.into_iter().filter(|it| !it.value.removed) {
        connections.push(shown(&state, stored.value).await?);
    }
    Ok(Json(ConnectionsBody { connections }))
}

pub(super) async fn show(state: Call, path: PathParams) -> Result<Json<ConnectionBody>, HttpFault> {
    Ok(Json(shown(&state, named(&state, &path).await?).await?))
}

pub(super) async fn add(state: Call, request: Request) -> Accepted<ConnectionBody> {
    let example = r#"{"name": "acme", "settings": {"kind": "github", "orgs": ["acme"]}}"#;
    let NewConnection { name, settings, replace } = json_of(request, example).await?;
    ax_hosts::check_name(&name)?;
    if !settings.token_file.is_empty() {
        let fault =
            Fault::new(Code::BadRequest, "only the configuration may name a file of the server");
        return Err(fault.in_field("token_file").hint("send the token itself as `token`").into());
    }
    let settings = Some(ax_hosts::Settings::new(settings)?.given);
    let (cluster, wanted) =
        (cluster_of(&state)?, Connection { name, settings, ..Connection::default() });
    cluster.require_connections().await?;
    let may_replace = |there: &Connection| {
        refuse_declared(there)?;
        if replace || there.removed || there.settings == wanted.settings {
            return Ok(true);
        }
        let fault = Fault::new(
            Code::ConnectionExists,
            format!("there is a connection `{}` already", there.name),
        );
        Err(fault
            .in_field("name")
            .hint("choose another name, or replace all its settings with --replace"))
    };
    cluster.put_connection(wanted.clone(), may_replace).await?;
    Ok(accepted(shown(&state, wanted).await?))
}

pub(super) async fn remove(state: Call, path: PathParams) -> Accepted<ConnectionBody> {
    let before = shown(&state, named(&state, &path).await?).await?;
    let removed = Connection { name: before.name.clone(), removed: true, ..Connection::default() };
    cluster_of(&state)?
        .put_connection(removed, |there| refuse_declared(there).map(|()| true))
        .await?;
    Ok(accepted(before))
}

pub(super) async fn submit(
    state: Call,
    path: PathParams,
    request: Request,
) -> Accepted<ConnectionTask> {
    let request: ConnectionRequest = json_of(request, r#"{"action": "plan"}"#).await?;
    if !matches!(request.action.as_str(), "plan" | "sync" | "webhook") {
        return Err(Fault::new(Code::BadRequest, "expected `plan`, `sync` or `webhook`")
            .in_field("action")
            .into());
    }
    let name = named(&state, &path).await?.name;
    Ok((
        StatusCode::ACCEPTED,
        Audited::with(
            json!({"name": name, "action": request.action, "allow_removals": request.allow_removals}),
        ),
        Json(cluster_of(&state)?.submit_connection_task(name, request).await?),
    ))
}

pub(super) async fn task(state: Call, path: PathParams) -> Result<Json<ConnectionTask>, HttpFault> {
    let (name, id) = (named(&state, &path).await?.name, text_of(&path, "task"));
    let found = cluster_of(&state)?.get::<ConnectionTask>(id).await.map_err(Fault::from)?;
    let unknown =
        || Fault::new(Code::NotFound, format!("there is no task `{id}`")).hint("ask again");
    Ok(Json(found.map(|it| it.value).filter(|it| it.connection == name).ok_or_else(unknown)?))
}

fn accepted(body: ConnectionBody) -> (StatusCode, Extension<Audited>, Json<ConnectionBody>) {
    (
        StatusCode::ACCEPTED,
        Audited::with(json!({"name": body.name, "settings": body.settings})),
        Json(body),
    )
}

async fn named(state: &HttpState, path: &PathParams) -> Result<Connection, Fault> {
    let name = text_of(path, "connection");
    ax_hosts::check_name(name)?;
    cluster_of(state)?.connection(name).await
}

async fn shown(state: &HttpState, connection: Connection) -> Result<ConnectionBody, Fault> {
    let Connection { name, settings, declared, .. } = connection;
    let all = state.cluster.as_ref().map(|view| view.registrations.rows()).unwrap_or_default();
    Ok(ConnectionBody {
        declared,
        settings: ConnectionSettings { token: String::new(), ..settings.unwrap_or_default() },
        num_repositories: all.values().filter(|it| it.connection == name && !it.removed).count(),
        state: cluster_of(state)?.get(&name).await?.map(|it| it.value).unwrap_or_default(),
        name,
    })
}

fn refuse_declared(there: &Connection) -> Result<(), Fault> {
    if !there.declared {
        return Ok(());
    }
    let message = format!("the configuration of ingest declares `{}`", there.name);
    Err(Fault::new(Code::ConnectionDeclared, message)
        .hint("change it there, or in the chart's values"))
}
