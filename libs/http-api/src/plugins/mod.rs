//! `/api/v1/plugins`: publishes and installs plugins, and runs plugin trials.

pub(super) mod list;

use crate::{
    CallerContext, HttpError, PathParams,
    coordination::require_cluster,
    path_params::path_param,
    reply::Reply,
    request_body::{json_in, parse_json_body, read_body},
};
use ax_auth::Audited;
use ax_model::{Code, CodedError};
use ax_plugins::{
    Change, MAX_PACKAGE_BYTES, Package, Release,
    api::{ChangedBody, NewRelease, NewTrial, TrialBody},
};
use ax_telemetry::blocking;
use axum::{Extension, Json, extract::Request};
use base64::{Engine, prelude::BASE64_STANDARD};
use serde::de::DeserializeOwned;
use serde_json::json;
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};

/// Maximum size of an upload: a base64-encoded package, plus 1 MiB for the other fields.
const MAX_BODY_BYTES: usize = MAX_PACKAGE_BYTES / 3 * 4 + (1 << 20);
const BODY_TIMEOUT: Duration = Duration::from_secs(120);
/// Limits how many uploads a process holds in memory. Other uploads wait before being read.
static UPLOADS: Semaphore = Semaphore::const_new(2);

pub(super) async fn publish(
    call: CallerContext,
    request: Request,
) -> Result<impl Reply<Release>, HttpError> {
    let (NewRelease { package, signature }, _turn) = upload(request).await?;
    let release = call
        .root
        .plugins()?
        .publish(unpacked(package).await?, signature, &call.caller.name)
        .await?;
    let details = json!({"plugin": release.manifest.id(), "digest": release.digest, "author": release.signature.author});
    Ok((Extension(Audited::with(details)), Json(release)))
}

pub(super) async fn change(
    call: CallerContext,
    path: PathParams,
    request: Request,
) -> Result<impl Reply<ChangedBody>, HttpError> {
    let change: Change =
        parse_json_body(request, r#"{"install": {"version": "1.0.0", "grants": ["log"]}}"#).await?;
    let (name, plugins) = (path_param(&path, "plugin"), call.root.plugins()?);
    if matches!(change, Change::Install(_) | Change::Upgrade(_) | Change::Enable {}) {
        require_cluster(&call)?.require_plugins().await?;
    }
    let catalogue = plugins.change(name, &change, &call.caller.name).await?;
    let body = ChangedBody {
        catalogue: catalogue.number,
        installation: catalogue.installed.get(name).cloned(),
    };
    Ok((
        Extension(Audited::with(
            json!({"change": change, "version": body.installation.as_ref().map(|installed| &installed.version)}),
        )),
        Json(body),
    ))
}

pub(super) async fn begin_trial(
    call: CallerContext,
    path: PathParams,
    request: Request,
) -> Result<impl Reply<TrialBody>, HttpError> {
    let (NewTrial { package, config }, _turn) = upload(request).await?;
    let package = unpacked(package).await?;
    if package.manifest.name != path_param(&path, "plugin") {
        let message = format!(
            "the plugin name in the manifest, `{}`, does not match the name in the URL",
            package.manifest.name
        );
        return Err(CodedError::new(Code::PluginInvalid, message).into());
    }
    let details = json!({"digest": package.digest});
    call.root.plugins()?.begin_trial(package, config).await?;
    Ok((Extension(Audited::with(details)), Json(TrialBody::default())))
}

pub(super) async fn trial(
    call: CallerContext,
    path: PathParams,
) -> Result<Json<TrialBody>, HttpError> {
    call.caller.require(ax_access::Scope::Admin)?; // a filter's calls contain unredacted text
    let state = call.root.plugins()?.now();
    let calls = state.and_then(|state| state.slots.get(path_param(&path, "plugin"))?.last_calls());
    Ok(Json(TrialBody { calls: calls.ok_or_else(no_trial)? }))
}

pub(super) async fn end_trial(
    call: CallerContext,
    path: PathParams,
) -> Result<Json<TrialBody>, HttpError> {
    let has_ended = call.root.plugins()?.end_trial(path_param(&path, "plugin")).await;
    Ok(Json(has_ended.then(TrialBody::default).ok_or_else(no_trial)?))
}

fn no_trial() -> CodedError {
    CodedError::new(Code::UnknownPlugin, "no trial is running for this plugin")
        .hint("run `ax plugin dev` to start one")
}

async fn upload<T: DeserializeOwned + Send + 'static>(
    request: Request,
) -> Result<(T, Option<SemaphorePermit<'static>>), CodedError> {
    let turn = UPLOADS.acquire().await.ok();
    let body = read_body(request.into_body(), MAX_BODY_BYTES, BODY_TIMEOUT).await?;
    Ok((
        blocking(move || json_in(&body, "the request body that `ax plugin publish` sends"))
            .await??,
        turn,
    ))
}

async fn unpacked(package: String) -> Result<Package, CodedError> {
    let bad =
        |_| CodedError::new(Code::BadRequest, "`package` is not valid base64").in_field("package");
    blocking(move || Package::read(BASE64_STANDARD.decode(package).map_err(bad)?.into())).await?
}
