//! `/api/v1/trend`.

use crate::{CallerContext, HttpState, error::HttpError, reply::Negotiated};
use ax_api::{
    params::Params,
    trend::{TrendBody, TrendOptions},
};
use ax_model::CodedError;
use ax_revisions::Trends;
use axum::{extract::RawQuery, response::IntoResponse as _};
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};

pub(crate) const PARAMETERS: &[&str] = &["q", "since", "until", "interval", "timeout", "csv"];

pub(crate) async fn trend(
    state: CallerContext,
    RawQuery(raw): RawQuery,
) -> Result<Negotiated<TrendBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), PARAMETERS)?;
    let is_csv = params.switch("csv")?;
    let body = read_trend(&state, &params).await?;
    if !is_csv {
        return Ok(Negotiated::Json(body));
    }
    let name = if body.partial { "trend-incomplete" } else { "trend" };
    let headers = [
        (CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()),
        (CONTENT_DISPOSITION, format!("attachment; filename=\"{name}.csv\"")),
    ];
    Ok(Negotiated::Other((headers, body.to_csv()).into_response()))
}

/// Counts the trend that the parameters describe. `state` must be the caller's.
pub async fn read_trend(state: &HttpState, params: &Params) -> Result<TrendBody, CodedError> {
    let [since, until, interval] = ["since", "until", "interval"].map(|name| params.text(name));
    let options = TrendOptions { since, until, interval, timeout: params.duration("timeout")? };
    Trends::new(&state.root).trend(params.required("q")?, options).await
}
