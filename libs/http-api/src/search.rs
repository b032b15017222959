//! `/api/v1/search` and its streaming variant.

use crate::{CallerContext, chunked_body::ChunkedBody, error::HttpError, trace::RequestId};
use ax_api::{error::FaultBody, params::Params, search::SummaryBody};
use ax_model::CodedError;
use ax_proto::search::{SearchEvent, SearchOptions, SearchRequest, search_event};
use ax_search::{
    json::{encode_file, encode_response, grouped_body},
    response_budget::Reader,
    search::Searcher,
};
use ax_telemetry::blocking;
use axum::{
    Extension, Json,
    body::Body,
    extract::RawQuery,
    http::header::CONTENT_TYPE,
    response::{
        IntoResponse, Response,
        sse::{Event, KeepAlive, Sse},
    },
};
use futures::{Stream, StreamExt, stream};
use std::convert::Infallible;

pub(super) const PARAMETERS: &[&str] = &[
    "q",
    "limit",
    "context",
    "all",
    "count",
    "timeout",
    "lines",
    "max_lines",
    "wait_for",
    "cache",
    "explain",
    "group",
];
/// All parameters but the last. A stream cannot group, because it sends each file at once.
pub(super) const STREAM_PARAMETERS: &[&str] = PARAMETERS.split_at(PARAMETERS.len() - 1).0;

/// Runs a search and returns all results in one JSON response.
pub(super) async fn search(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Response, HttpError> {
    let params = Params::strict(raw.as_deref(), PARAMETERS)?;
    let (request, is_grouped) =
        (parse_search_request(&params, request_id)?, params.switch("group")?);
    let (searcher, request) = (Searcher::new(&state.root), packed(request));
    if is_grouped {
        let answer = Box::pin(searcher.search_to_group(request)).await?;
        let response = blocking(move || Json(grouped_body(answer)).into_response()).await;
        return Ok(response.map_err(CodedError::from)?);
    }
    let json = encode_response(searcher.search(request).await?).await?;
    Ok(([(CONTENT_TYPE, "application/json")], Body::new(ChunkedBody(json))).into_response())
}

/// Streams matching files as server-sent events, followed by a summary. All errors are sent as
/// events too, even for invalid requests, because a browser's `EventSource` can only read the body
/// of a 200 response.
pub(super) async fn search_stream(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    reader: Option<Extension<Reader>>,
    RawQuery(raw): RawQuery,
) -> Sse<impl Stream<Item = Result<Event, Infallible>>> {
    let request = Params::strict(raw.as_deref(), STREAM_PARAMETERS)
        .and_then(|params| parse_search_request(&params, request_id));
    let reader = reader.map(|Extension(reader)| reader).unwrap_or_default();
    let started = match request {
        Ok(request) => Searcher::new(&state.root).search_stream(packed(request), reader).await,
        Err(fault) => Err(fault),
    };
    let events = match started {
        Ok(events) => events.left_stream(),
        Err(fault) => stream::iter([Err(fault)]).right_stream(),
    };
    Sse::new(events.map(|event| Ok(to_sse(event)))).keep_alive(KeepAlive::default())
}

/// Builds a search request from the query parameters.
pub fn parse_search_request(params: &Params, id: RequestId) -> Result<SearchRequest, CodedError> {
    let options = SearchOptions {
        limit: params.number("limit", 1)?,
        all: params.switch("all")?,
        context_lines: params.number("context", 0)?,
        count_only: params.switch("count")?,
        timeout_ms: u32::try_from(params.duration("timeout")?.as_millis()).unwrap_or(u32::MAX),
        max_lines_per_file: params.number("lines", 1)?,
        no_cache: !params.switch_or("cache", true)?,
        explain: params.switch("explain")?,
        max_lines: params.number("max_lines", 1)?,
        signals: false,
        packed_lines: false,
        prose: false,
        skip_copies: false,
    };
    Ok(SearchRequest {
        query: params.given("q")?.to_owned(), // the parser rejects an empty query
        options: Some(options),
        wait_for: params.text("wait_for").to_owned(),
        request_id: id.0,
    })
}

/// Requests packed lines, from which the JSON encoder writes directly.
fn packed(mut request: SearchRequest) -> SearchRequest {
    request.options.get_or_insert_default().packed_lines = true;
    request
}

fn to_sse(event: Result<SearchEvent, CodedError>) -> Event {
    let made = match event.map(|event| event.event) {
        Ok(Some(search_event::Event::File(file))) => match encode_file(&file) {
            Ok(json) => Ok(Event::default().event("file").data(json)),
            Err(fault) => return to_sse(Err(fault)),
        },
        Ok(Some(search_event::Event::Summary(summary))) => {
            Event::default().event("summary").json_data(SummaryBody::from(summary))
        }
        Ok(None) => return Event::default().comment("nothing"),
        Err(fault) => Event::default().event("error").json_data(FaultBody::from(&fault)),
    };
    // Serialisation fails only for maps with non-string keys, and these bodies have none.
    made.unwrap_or_else(|error| Event::default().event("error").data(error.to_string()))
}
