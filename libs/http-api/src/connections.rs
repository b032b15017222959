//! `/api/v1/connections`: code hosts whose repositories are indexed. Only ingest contacts them.

use crate::{
    CallerContext, HttpError, HttpState, PathParams, coordination::require_cluster,
    path_params::path_param, request_body::parse_json_body,
};
use ax_api::connections::{ConnectionBody, ConnectionsBody, NewConnection};
use ax_auth::Audited;
use ax_model::{Code, CodedError};
use ax_proto::connections::{Connection, ConnectionRequest, ConnectionSettings, ConnectionTask};
use axum::{Extension, Json, extract::Request};
use http::StatusCode;
use serde_json::json;

type Accepted<T> = Result<(StatusCode, Extension<Audited>, Json<T>), HttpError>;

pub(super) async fn list(state: CallerContext) -> Result<Json<ConnectionsBody>, HttpError> {
    let all = require_cluster(&state)?.list::<Connection>().await.map_err(CodedError::from)?;
    let mut connections = Vec::new();
    for stored in all.into_iter().filter(|stored| !stored.value.removed) {
        connections.push(shown(&state, stored.value).await?);
    }
    Ok(Json(ConnectionsBody { connections }))
}

pub(super) async fn show(
    state: CallerContext,
    path: PathParams,
) -> Result<Json<ConnectionBody>, HttpError> {
    Ok(Json(shown(&state, named(&state, &path).await?).await?))
}

pub(super) async fn add(state: CallerContext, request: Request) -> Accepted<ConnectionBody> {
    let example = r#"{"name": "acme", "settings": {"kind": "github", "orgs": ["acme"]}}"#;
    let NewConnection { name, settings, replace } = parse_json_body(request, example).await?;
    ax_hosts::check_name(&name)?;
    if !settings.token_file.is_empty() {
        let fault = CodedError::new(
            Code::BadRequest,
            "`token_file` can only be set in the server's configuration",
        );
        return Err(fault.in_field("token_file").hint("send the token itself in `token`").into());
    }
    let settings = Some(ax_hosts::Settings::new(settings)?.given);
    let (cluster, wanted) =
        (require_cluster(&state)?, Connection { name, settings, ..Connection::default() });
    cluster.require_connections().await?;
    let may_replace = |there: &Connection| {
        refuse_declared(there)?;
        if replace || there.removed || there.settings == wanted.settings {
            return Ok(true);
        }
        let fault = CodedError::new(
            Code::ConnectionExists,
            format!("connection `{}` already exists", there.name),
        );
        Err(fault
            .in_field("name")
            .hint("choose another name, or use --replace to overwrite all its settings"))
    };
    cluster.put_connection(wanted.clone(), may_replace).await?;
    Ok(accepted(shown(&state, wanted).await?))
}

pub(super) async fn remove(state: CallerContext, path: PathParams) -> Accepted<ConnectionBody> {
    let before = shown(&state, named(&state, &path).await?).await?;
    let removed = Connection { name: before.name.clone(), removed: true, ..Connection::default() };
    require_cluster(&state)?
        .put_connection(removed, |there| refuse_declared(there).map(|()| true))
        .await?;
    Ok(accepted(before))
}

pub(super) async fn submit(
    state: CallerContext,
    path: PathParams,
    request: Request,
) -> Accepted<ConnectionTask> {
    let request: ConnectionRequest = parse_json_body(request, r#"{"action": "plan"}"#).await?;
    if !matches!(request.action.as_str(), "plan" | "sync" | "webhook") {
        return Err(CodedError::new(Code::BadRequest, "expected `plan`, `sync` or `webhook`")
            .in_field("action")
            .into());
    }
    let name = named(&state, &path).await?.name;
    Ok((
        StatusCode::ACCEPTED,
        Extension(Audited::with(
            json!({"name": name, "action": request.action, "allow_removals": request.allow_removals}),
        )),
        Json(require_cluster(&state)?.submit_connection_task(name, request).await?),
    ))
}

pub(super) async fn task(
    state: CallerContext,
    path: PathParams,
) -> Result<Json<ConnectionTask>, HttpError> {
    let (name, id) = (named(&state, &path).await?.name, path_param(&path, "task"));
    let found =
        require_cluster(&state)?.get::<ConnectionTask>(id).await.map_err(CodedError::from)?;
    let unknown = || {
        CodedError::new(Code::NotFound, format!("task `{id}` not found"))
            .hint("submit the task again")
    };
    Ok(Json(
        found
            .map(|stored| stored.value)
            .filter(|task| task.connection == name)
            .ok_or_else(unknown)?,
    ))
}

fn accepted(body: ConnectionBody) -> (StatusCode, Extension<Audited>, Json<ConnectionBody>) {
    (
        StatusCode::ACCEPTED,
        Extension(Audited::with(json!({"name": body.name, "settings": body.settings}))),
        Json(body),
    )
}

async fn named(state: &HttpState, path: &PathParams) -> Result<Connection, CodedError> {
    let name = path_param(path, "connection");
    ax_hosts::check_name(name)?;
    require_cluster(state)?.connection(name).await
}

async fn shown(state: &HttpState, connection: Connection) -> Result<ConnectionBody, CodedError> {
    let Connection { name, settings, declared, .. } = connection;
    let all = state.cluster.as_ref().map(|view| view.registrations.rows()).unwrap_or_default();
    Ok(ConnectionBody {
        declared,
        settings: ConnectionSettings { token: String::new(), ..settings.unwrap_or_default() },
        num_repositories: all
            .values()
            .filter(|registration| registration.connection == name && !registration.removed)
            .count(),
        state: require_cluster(state)?
            .get(&name)
            .await?
            .map(|stored| stored.value)
            .unwrap_or_default(),
        name,
    })
}

fn refuse_declared(there: &Connection) -> Result<(), CodedError> {
    if !there.declared {
        return Ok(());
    }
    let message = format!("connection `{}` is declared in the ingest configuration", there.name);
    Err(CodedError::new(Code::ConnectionDeclared, message)
        .hint("change it in the configuration file or in the Helm chart's values"))
}
