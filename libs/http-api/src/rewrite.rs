//! `/api/v1/rewrite`.

use crate::{CallerContext, HttpError};
use ax_api::{params::Params, rewrite::RewriteBody};
use ax_model::CodedError;
use ax_rewrite::Rewrite;
use ax_search::root::Root;
use axum::{Json, extract::RawQuery};
use std::time::Duration;

pub(crate) const PARAMETERS: &[&str] = &["pattern", "replacement", "regex", "filter", "timeout"];

pub(crate) async fn rewrite(
    call: CallerContext,
    RawQuery(raw): RawQuery,
) -> Result<Json<RewriteBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), PARAMETERS)?;
    let time = time_limit(&call.root, &params)?;
    let request = Rewrite {
        pattern: params.required("pattern")?,
        is_regex: params.switch("regex")?,
        replacement: params.given("replacement")?,
        filter: params.text("filter"),
    };
    Ok(Json(ax_rewrite::rewrite(&call.root, &request, time).await?))
}

/// Returns the `timeout` of a request that does much more than one search.
pub(crate) fn time_limit(root: &Root, params: &Params) -> Result<Duration, CodedError> {
    let given = Some(params.duration("timeout")?).filter(|timeout| !timeout.is_zero());
    Ok(given.unwrap_or(Duration::from_secs(60)).min(root.limits().max_timeout))
}
