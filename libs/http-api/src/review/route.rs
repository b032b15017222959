//! `/api/v1/review`, with its formats and its optional summary.

use super::{changed_file::ChangedFile, report, secrets};
use crate::{
    CallerContext, HttpError, RequestId,
    ask::{self, Task},
    refuse_other_sites,
    reply::Negotiated,
    rewrite::time_limit,
};
use ax_api::{ask::AskEvent, params::Params, patch, review::ReviewBody};
use ax_model::{Code, CodedError};
use axum::{Extension, extract::RawQuery, response::IntoResponse};
use futures::StreamExt;
use http::{HeaderMap, header::CONTENT_TYPE};

pub(crate) const PARAMETERS: &[&str] = &["repo", "base", "rev", "report", "summary", "timeout"];
const MAX_PROMPT_CHARS: usize = 60_000;
const MAX_SUMMARY_CHARS: usize = 2_000;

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
    let (mut body, files) = report(&call, range, time_limit(&call.root, &params)?).await?;
    if wants_summary && call.root.models().can_chat() && !files.is_empty() {
        refuse_other_sites(&headers)?;
        match summarise(call, &body, &files, id).await {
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

async fn summarise(
    call: CallerContext,
    body: &ReviewBody,
    files: &[ChangedFile],
    id: RequestId,
) -> Result<String, String> {
    // Gaps and monitors can name excluded repositories, and reviewers are personal data.
    let mut shared = ReviewBody {
        gaps: Vec::new(),
        monitors: Vec::new(),
        reviewers: Vec::new(),
        ..body.clone()
    };
    let is_excluded = |path: &String| {
        files.iter().any(|file| {
            file.diff.is_excluded && [&file.diff.old_path, &file.diff.new_path].contains(&path)
        })
    };
    shared.interface_changes.retain_mut(|change| {
        change.name_matches.clear();
        change.callers.retain(|caller| call.root.models().allows(&caller.repo));
        !change.callers.is_empty() && !is_excluded(&change.path) && !is_excluded(&change.old_path)
    });
    shared.changed_code.retain(|code| !is_excluded(&code.path));
    let mut lines = vec![shared.to_text()];
    for ChangedFile { diff, .. } in files.iter().filter(|file| !file.diff.is_excluded) {
        lines.extend(patch::file_header(diff));
        let safe =
            diff.hunks.iter().filter(|hunk| !hunk.lines.iter().any(|line| secrets::is_in(line)));
        lines.extend(safe.flat_map(|hunk| hunk.lines.clone()));
    }
    let task = Task::Summarise(format!("{:.MAX_PROMPT_CHARS$}", lines.join("\n")));
    let answer =
        ask::start(call, body.repo.clone(), task, id).await.map_err(|fault| fault.message)?;
    let mut events: Vec<_> = answer.events.collect().await;
    if let Some(AskEvent::Error { text, .. }) = events.pop() {
        return Err(text);
    }
    Ok(format!(
        "{:.MAX_SUMMARY_CHARS$}",
        events.iter().map(AskEvent::answer_text).collect::<String>().trim()
    ))
}
