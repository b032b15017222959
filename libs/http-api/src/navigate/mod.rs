//! `/api/v1/symbols`, `/api/v1/definitions` and `/api/v1/references`.

mod bodies;
mod question;

pub use question::{parse_navigate_options, parse_position, symbol_question};

use crate::{CallerContext, error::HttpError, trace::RequestId};
use ax_api::navigate::{DefinitionsBody, ReferencesBody, SymbolsBody};
use ax_api::params::Params;
use ax_model::{Code, CodedError};
use ax_proto::search::{ReferenceQuestion, SymbolQuestion};
use ax_query_node_search::root::{NavigateAnswer, within};
use axum::{Extension, Json, extract::RawQuery};
use bodies::{parts, place_body, reference_file_body};
use question::language_param;

// The query parameters of each route.
pub(super) const SYMBOLS_PARAMETERS: &[&str] =
    &["q", "repo", "lang", "kind", "limit", "offset", "timeout", "wait_for"];
pub(super) const DEFINITIONS_PARAMETERS: &[&str] = &[
    "repo", "path", "branch", "blob", "line", "col", "lang", "limit", "offset", "timeout",
    "wait_for",
];
pub(super) const REFERENCES_PARAMETERS: &[&str] = &[
    "symbol", "repo", "path", "branch", "blob", "line", "col", "lang", "lines", "limit", "offset",
    "timeout", "wait_for",
];

/// Default number of occurrences per file.
const DEFAULT_LINES: u32 = 30;
/// Maximum number of occurrences per file.
pub(super) const MAX_LINES: u32 = 1_000;

/// Finds symbol definitions whose names match `q`.
pub(super) async fn symbols(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Json<SymbolsBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), SYMBOLS_PARAMETERS)?;
    let options = parse_navigate_options(&params, request_id)?;
    let question = symbol_question(&params, &options).await?;
    let found = state.root.symbols_or_advice(question, &options).await?;
    let (symbols, summary) = parts(found);
    Ok(Json(SymbolsBody { symbols, summary }))
}

/// Finds the definitions of the identifier at a position.
pub(super) async fn definitions(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Json<DefinitionsBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), DEFINITIONS_PARAMETERS)?;
    let options = parse_navigate_options(&params, request_id)?;
    let question = parse_position(&params)?;
    let language = language_param(&params, &options).await?;
    let line = question.line;
    let place = state.root.place(question, &options).await?;
    let wanted = SymbolQuestion { name: place.name.clone(), language, ..Default::default() };
    let found = state.root.symbols(wanted, &place.origin, &options).await?;
    let (definitions, summary) = parts(found);
    let name = place.name.clone();
    Ok(Json(DefinitionsBody { name, place: place_body(place, line), definitions, summary }))
}

/// Finds references to the identifier at a position, or to the name given in `symbol`.
pub(super) async fn references(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Json<ReferencesBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), REFERENCES_PARAMETERS)?;
    let options = parse_navigate_options(&params, request_id)?;
    let language = language_param(&params, &options).await?;
    let (name, place) = match params.text("symbol") {
        "" if params.given("symbol").is_ok() => {
            return Err(CodedError::new(Code::BadRequest, "`symbol` is empty")
                .in_field("symbol")
                .into());
        }
        "" => {
            let question = parse_position(&params)?;
            let line = question.line;
            let place = state.root.place(question, &options).await?;
            (place.name.clone(), Some((place, line)))
        }
        _ if ["repo", "path", "line", "col"].iter().any(|name| !params.text(name).is_empty()) => {
            let message =
                "`symbol` cannot be combined with a position (`repo`, `path`, `line` or `col`)";
            return Err(CodedError::new(Code::BadRequest, message).in_field("symbol").into());
        }
        name => (name.to_owned(), None),
    };
    let lines = params.number("lines", 1)?;
    let max_per_file = within("lines", lines, DEFAULT_LINES, MAX_LINES)?;
    let question =
        ReferenceQuestion { name: name.clone(), language, max_per_file, ..Default::default() };
    let origin = place.as_ref().map(|(place, _)| place.origin.clone()).unwrap_or_default();
    let NavigateAnswer { found, summary } =
        state.root.references(question, &origin, &options).await?;
    let place = place.map(|(place, line)| place_body(place, line));
    let files = found.into_iter().map(reference_file_body).collect();
    Ok(Json(ReferencesBody { name, place, files, summary: summary.into() }))
}
