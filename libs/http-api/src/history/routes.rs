//! `/api/v1/commits`, `/api/v1/diff` and `/api/v1/blame`.

use crate::{CallerContext, error::HttpError, reply::Reply};
use ax_api::{
    history::{BlameBody, CommitsBody, DiffBody, MAX_COMMITS},
    params::Params,
};
use ax_model::{Code, CodedError};
use ax_revisions::{DiffQuery, RepoHistory};
use axum::{Json, extract::RawQuery};

pub(crate) const COMMITS_PARAMETERS: &[&str] = &["repo", "rev", "path", "limit", "cursor"];
pub(crate) const DIFF_PARAMETERS: &[&str] =
    &["repo", "rev", "base", "merge_base", "path", "cursor"];
pub(crate) const BLAME_PARAMETERS: &[&str] = &["repo", "path", "rev"];

pub(crate) async fn commits(
    state: CallerContext,
    RawQuery(raw): RawQuery,
) -> Result<impl Reply<CommitsBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), COMMITS_PARAMETERS)?;
    let limit = params.number("limit", 1)?;
    if limit > MAX_COMMITS {
        let message = format!("`limit` is {limit}, but the maximum is {MAX_COMMITS}");
        return Err(CodedError::new(Code::QueryBadValue, message).in_field("limit").into());
    }
    let history = RepoHistory::open(&state.root, params.required("repo")?).await?;
    let [rev, path, cursor] = ["rev", "path", "cursor"].map(|name| params.text(name));
    Ok(Json(history.log(rev, path, cursor, limit).await?))
}

pub(crate) async fn diff(
    state: CallerContext,
    RawQuery(raw): RawQuery,
) -> Result<impl Reply<DiffBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), DIFF_PARAMETERS)?;
    let history = RepoHistory::open(&state.root, params.required("repo")?).await?;
    let [rev, base, path, cursor] = ["rev", "base", "path", "cursor"].map(|name| params.text(name));
    let merge_base = params.switch("merge_base")?;
    Ok(Json(history.diff(DiffQuery { rev, base, merge_base, path, cursor }).await?))
}

pub(crate) async fn blame(
    state: CallerContext,
    RawQuery(raw): RawQuery,
) -> Result<impl Reply<BlameBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), BLAME_PARAMETERS)?;
    let history = RepoHistory::open(&state.root, params.required("repo")?).await?;
    Ok(Json(history.blame(params.text("rev"), params.required("path")?).await?))
}
