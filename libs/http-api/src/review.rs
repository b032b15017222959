//! `/api/v1/review`, with its formats and its optional summary.

use crate::{
    CallerContext, HttpError, RequestId, monitors::owned, refuse_other_sites, reply::Negotiated,
    rewrite::time_limit,
};
use ax_api::{params::Params, review::ReviewBody};
use ax_cluster::monitors::Monitor;
use ax_model::{Code, CodedError};
use ax_review::Report;
use axum::{Extension, extract::RawQuery, response::IntoResponse};
use std::time::Duration;

use http::{HeaderMap, header::CONTENT_TYPE};

pub(crate) const PARAMETERS: &[&str] = &["repo", "base", "rev", "report", "summary", "timeout"];

pub(crate) async fn route(
    call: CallerContext,
    Extension(id): Extension<RequestId>,
    headers: HeaderMap,
    RawQuery(raw): RawQuery,
) -> Result<Negotiated<ReviewBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), PARAMETERS)?;
    let (format, wants_summary) = (params.text("report"), params.switch("summary")?);
    if !["", "json", "text", "markdown", "sarif"].contains(&format) {
        let fault =
            CodedError::new(Code::QueryBadValue, "`report` must be json, text, markdown or sarif");
        return Err(fault.in_field("report").into());
    }
    let range = [params.required("repo")?, params.text("base"), params.text("rev")];
    let report = review(&call, range, time_limit(&call.root, &params)?).await?;
    let prompt =
        (wants_summary && call.root.models().can_chat()).then(|| report.prompt(&call.root));
    let mut body = report.body;
    if let Some(prompt) = prompt.flatten() {
        refuse_other_sites(&headers)?;
        match call.assistant(id).summarise(body.repo.clone(), prompt).await {
            Ok(summary) => body.summary = summary,
            Err(reason) => body.summary_error = reason,
        }
    }
    let (media_type, text) = match format {
        "text" => ("text/plain; charset=utf-8", body.to_text()),
        "markdown" => ("text/markdown; charset=utf-8", body.to_markdown()),
        "sarif" => ("application/sarif+json", body.to_sarif().to_string()),
        _ => return Ok(Negotiated::Json(body)),
    };
    Ok(Negotiated::Other(([(CONTENT_TYPE, media_type)], text).into_response()))
}

/// Reviews the changes in `[repo, base, head]` as the caller.
pub async fn review(
    call: &CallerContext,
    range: [&str; 3],
    time: Duration,
) -> Result<Report, CodedError> {
    let monitors = Box::pin(async {
        let Some(view) = call.cluster.as_deref() else { return Ok(Vec::new()) };
        let all = owned::rows::<Monitor>(Some(view)).await?;
        Ok(all.values().filter(|monitor| owned::may_manage(call, *monitor)).cloned().collect())
    });
    ax_review::review(call.navigator(), monitors, range, time).await
}
