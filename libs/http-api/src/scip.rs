//! `/api/v1/scip/uploads`: accepts, lists and removes SCIP indexes.

use crate::{
    CallerContext, HttpError, PathParams, coordination::require_cluster, path_params::path_param,
    reply::Reply,
};
use ax_api::{
    params::{Params, parse_repo_name},
    purge::purged_blobs,
    scip::{ScipUploadBody, ScipUploadsBody},
};
use ax_auth::Audited;
use ax_cluster::{PurgedContent, Registration};
use ax_model::{Code, CodedError, RepoName};
use ax_proto::scip::Upload;
use ax_search::root::{Root, unknown_repository};
use axum::{
    Extension, Json,
    body::{Body, Bytes},
    extract::RawQuery,
};
use futures::{Stream, StreamExt as _};
use serde_json::json;
use std::time::Duration;

pub(super) const UPLOAD_PARAMETERS: &[&str] = &["repo", "commit", "root"];
pub(super) const LIST_PARAMETERS: &[&str] = &["repo"];

/// Maximum time between two chunks of an upload.
const MAX_SILENCE: Duration = Duration::from_secs(60);
/// How long the rest of a refused upload is read. A client that is still sending when the
/// connection closes would see a network error instead of the reason.
const DRAIN_FOR: Duration = Duration::from_secs(30);

pub(super) async fn upload(
    call: CallerContext,
    RawQuery(raw): RawQuery,
    body: Body,
) -> Result<impl Reply<ScipUploadBody>, HttpError> {
    let mut chunks = Box::pin(chunks(body).fuse());
    let stored = store(call, raw.as_deref(), &mut chunks).await;
    let drain = async { while let Some(Ok(_)) = chunks.next().await {} };
    _ = tokio::time::timeout(DRAIN_FOR, drain).await;
    let body = ScipUploadBody::from(&stored?);
    Ok((audited(&body), Json(body)))
}

pub(super) async fn list(
    call: CallerContext,
    RawQuery(raw): RawQuery,
) -> Result<Json<ScipUploadsBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), LIST_PARAMETERS)?;
    let repo = parse_repo_name(params.required("repo")?)?;
    let (reader, call) = (call.root.clone(), call.with_managed_repos().await?);
    let is_registered = call.cluster.as_ref().is_none_or(|view| {
        view.registrations
            .rows()
            .get(repo.as_str())
            .is_some_and(|registration| !registration.removed)
    });
    if !is_registered || !call.root.may_read(repo.as_str()) {
        return Err(unknown_repository(&repo).into());
    }
    let uploads =
        call.scip.uploads(repo.as_str()).iter().map(|upload| shown(upload, &reader)).collect();
    Ok(Json(ScipUploadsBody { uploads }))
}

pub(super) async fn remove(
    call: CallerContext,
    path: PathParams,
) -> Result<impl Reply<ScipUploadBody>, HttpError> {
    let (reader, call) = (call.root.clone(), call.with_managed_repos().await?);
    call.scip.refresh().await?; // another node may have just received the upload
    let upload = call.scip.find(path_param(&path, "upload"));
    let upload = upload.filter(|upload| call.root.may_read(&upload.repo)).ok_or_else(|| {
        CodedError::new(Code::NotFound, "SCIP upload not found")
            .hint("run `ax scip list` to list a repository's uploads")
    })?;
    let body = shown(&upload, &reader);
    call.scip.remove(&[upload]).await?;
    Ok((audited(&body), Json(body)))
}

async fn store(
    call: CallerContext,
    query: Option<&str>,
    body: impl Stream<Item = Result<Bytes, CodedError>> + Unpin,
) -> Result<Upload, CodedError> {
    let params = Params::strict(query, UPLOAD_PARAMETERS)?;
    let repo = parse_repo_name(params.required("repo")?)?;
    let wanted = Upload {
        repo: repo.to_string(),
        commit: parse_commit(params.required("commit")?)?,
        root: ax_scip::normalize_root(params.text("root"))?,
        ..Upload::default()
    };
    let call = call.with_managed_repos().await?;
    let purged = purged_content(&call, &repo).await?;
    let received =
        call.scip.receive(wanted, purged_blobs(&purged).cloned().collect(), body).await?;
    let fault = match purged_content(&call, &repo).await {
        Ok(now) if now == purged => return call.scip.publish(received).await,
        Ok(_) => CodedError::new(Code::NotReady, "the repository was purged during the upload")
            .hint("upload the index again"),
        Err(fault) => fault,
    };
    call.scip.discard(received).await;
    Err(fault)
}

/// Returns the content that was purged from a repository. Fails unless the repository is registered
/// and the caller may manage it.
async fn purged_content(
    call: &CallerContext,
    repo: &RepoName,
) -> Result<PurgedContent, CodedError> {
    let found = require_cluster(call)?.get::<Registration>(repo.as_str()).await?;
    let found = found.filter(|stored| !stored.value.removed && call.root.may_read(repo.as_str()));
    Ok(found.ok_or_else(|| unknown_repository(repo))?.value.purged.unwrap_or_default())
}

fn parse_commit(commit: &str) -> Result<String, CodedError> {
    if matches!(commit.len(), 40 | 64) && commit.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return Ok(commit.to_ascii_lowercase());
    }
    Err(CodedError::new(Code::BadRequest, "`commit` must have 40 or 64 hex digits")
        .in_field("commit")
        .hint("`git rev-parse HEAD` prints the full id"))
}

fn chunks(body: Body) -> impl Stream<Item = Result<Bytes, CodedError>> {
    let incomplete =
        |why: String| CodedError::new(Code::BadRequest, format!("the upload is incomplete: {why}"));
    tokio_stream::StreamExt::timeout(body.into_data_stream(), MAX_SILENCE).map(move |chunk| {
        let chunk = chunk.map_err(|_| incomplete(format!("no data for {MAX_SILENCE:?}")))?;
        chunk.map_err(|error| incomplete(error.to_string()))
    })
}

/// Omits the name of the root folder, unless `reader` may read the repository's files.
fn shown(upload: &Upload, reader: &Root) -> ScipUploadBody {
    let body = ScipUploadBody::from(upload);
    ScipUploadBody { root: body.root.filter(|_| reader.may_read(&upload.repo)), ..body }
}

fn audited(body: &ScipUploadBody) -> Extension<Audited> {
    Extension(Audited::with(json!({"id": body.id, "repo": body.repo, "commit": body.commit})))
}
