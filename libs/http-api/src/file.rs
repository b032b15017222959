//! `/api/v1/file`: returns the contents of a file.

use crate::{CallerContext, error::HttpError, reply::Negotiated, trace::RequestId};
use ax_api::{
    params::{Params, parse_repo_name},
    repos::FileTextBody,
    search::{ShardBody, StaleBody},
};
use ax_model::{Code, CodedError, RepoName};
use ax_proto::search::{GapKind, Missing};
use ax_revisions::RepoHistory;
use ax_search::root::{FoundFile, index_state::IndexState};
use axum::{
    Extension,
    extract::RawQuery,
    response::{IntoResponse, Response},
};
use http::header;

pub(super) const PARAMETERS: &[&str] = &["repo", "path", "branch", "rev", "raw"];

/// Returns a file as JSON, or as plain text with `raw`. The text is the indexed form: UTF-8 with LF
/// line endings.
pub(super) async fn file(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Negotiated<FileTextBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), PARAMETERS)?;
    let repo = parse_repo_name(params.required("repo")?)?;
    let path = params.required("path")?;
    let file = match params.text("rev") {
        "" => state.root.file(&repo, path, params.text("branch"), &request_id.0).await?,
        rev => RepoHistory::open(&state.root, repo.as_str()).await?.file(rev, path).await?,
    };
    if params.switch("raw")? {
        return raw_text(file).map(Negotiated::Other);
    }
    if !file.skipped.is_empty() {
        let gap = state.root.gap(
            repo.as_str(),
            Code::UnknownFile,
            format!("the contents of {path} are not indexed: {}", file.skipped),
        );
        state.root.record([Missing {
            kind: GapKind::NotIndexed.into(),
            path: path.to_owned(),
            ..gap
        }]);
    }
    let stale = IndexState::new(&state.root)
        .repo_stale_sources(repo.as_str())
        .into_iter()
        .map(StaleBody::from);
    Ok(Negotiated::Json(FileTextBody {
        coverage: state.root.coverage(),
        ..file_text_body(&repo, path, file, stale.collect())
    }))
}

fn raw_text(file: FoundFile) -> Result<Response, HttpError> {
    if !file.skipped.is_empty() {
        let message = format!("the file's contents are not indexed: {}", file.skipped);
        return Err(CodedError::new(Code::UnknownFile, message).in_field("path").into());
    }
    let headers = [
        (header::CONTENT_TYPE, "text/plain; charset=utf-8"),
        (header::CONTENT_SECURITY_POLICY, "default-src 'none'; sandbox"),
    ];
    Ok((headers, file.text).into_response())
}

fn file_text_body(
    repo: &RepoName,
    path: &str,
    file: FoundFile,
    stale: Vec<StaleBody>,
) -> FileTextBody {
    let has_text = file.skipped.is_empty();
    FileTextBody {
        repo: repo.to_string(),
        path: path.to_owned(),
        branches: file.branches,
        language: file.language,
        blob: file.blob,
        encoding: file.encoding,
        num_bytes: file.num_bytes.max(file.text.len() as u64), // older nodes report zero
        text: has_text.then(|| String::from_utf8_lossy(&file.text).into_owned()),
        skipped: (!has_text).then_some(file.skipped),
        shard: file.answer.map(ShardBody::from),
        stale,
        ..FileTextBody::default()
    }
}
