//! The code navigation routes: symbols, definitions, references, implementations, hover and outline.

mod bodies;
mod question;

pub use question::{parse_navigate_options, parse_position, symbol_question};

use crate::{CallerContext, error::HttpError, trace::RequestId};
use ax_api::{
    navigate::{
        DefinitionsBody, HoverBody, ImplementationsBody, OutlineBody, ReferencesBody, SymbolsBody,
    },
    params::Params,
};
use ax_model::{Code, CodedError};
use ax_navigation::{Cursor, ReferenceFilter, References};
use ax_search::{lookups::Lookups, root::within};
use axum::{Extension, Json, extract::RawQuery};
use bodies::{definition_body, parts, place_body, reference_file_body};
use question::{language_param, parse_file};

// The query parameters of each route.
pub(super) const SYMBOLS_PARAMETERS: &[&str] =
    &["q", "repo", "lang", "kind", "limit", "offset", "timeout", "wait_for"];
pub(super) const DEFINITIONS_PARAMETERS: &[&str] = &[
    "repo", "path", "branch", "blob", "line", "col", "lang", "limit", "offset", "timeout",
    "wait_for",
];
pub(super) const REFERENCES_PARAMETERS: &[&str] = &[
    "symbol",
    "repo",
    "path",
    "branch",
    "blob",
    "line",
    "col",
    "lang",
    "lines",
    "limit",
    "offset",
    "timeout",
    "wait_for",
    "in_repo",
    "certainty",
];
pub(super) const HOVER_PARAMETERS: &[&str] =
    &["repo", "path", "branch", "blob", "line", "col", "timeout", "wait_for"];
pub(super) const OUTLINE_PARAMETERS: &[&str] =
    &["repo", "path", "branch", "blob", "timeout", "wait_for"];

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
    let found = Lookups::new(&state.root).symbols_or_advice(question, &options).await?;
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
    let (cursor, language) = cursor_and_language(&state, &params, request_id).await?;
    let found = state.navigator().definitions(&cursor, &language).await?;
    Ok(Json(DefinitionsBody {
        name: cursor.place.name.clone(),
        place: place_body(&cursor),
        definitions: found.found.into_iter().map(definition_body).collect(),
        external: found.external,
        summary: found.summary.into(),
    }))
}

/// Finds the implementations of the type or method at a position.
pub(super) async fn implementations(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Json<ImplementationsBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), DEFINITIONS_PARAMETERS)?;
    let (cursor, language) = cursor_and_language(&state, &params, request_id).await?;
    let found = state.navigator().implementations(&cursor, &language).await?;
    Ok(Json(ImplementationsBody {
        name: cursor.place.name.clone(),
        place: place_body(&cursor),
        implementations: found.found.into_iter().map(definition_body).collect(),
        limited: found.limited,
        summary: found.summary.into(),
    }))
}

/// Returns the signature and documentation of the identifier at a position.
pub(super) async fn hover(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Json<HoverBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), HOVER_PARAMETERS)?;
    let (cursor, _) = cursor_and_language(&state, &params, request_id).await?;
    let hover = state.navigator().hover(&cursor).await?;
    Ok(Json(HoverBody {
        name: cursor.place.name.clone(),
        place: place_body(&cursor),
        definition: hover.definition.map(definition_body),
        signature: hover.description.signature,
        documentation: hover.description.documentation,
        certainty: hover.certainty,
        external: hover.external,
        summary: hover.summary.into(),
    }))
}

/// Lists the definitions in a file.
pub(super) async fn outline(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Json<OutlineBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), OUTLINE_PARAMETERS)?;
    let options = parse_navigate_options(&params, request_id)?;
    Ok(Json(state.navigator().outline(&parse_file(&params)?, &options).await?))
}

/// Finds references to the identifier at a position, or to the name given in `symbol`.
pub(super) async fn references(
    state: CallerContext,
    Extension(request_id): Extension<RequestId>,
    RawQuery(raw): RawQuery,
) -> Result<Json<ReferencesBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), REFERENCES_PARAMETERS)?;
    let options = parse_navigate_options(&params, request_id)?;
    let filter = ReferenceFilter {
        language: language_param(&params, &options).await?,
        repo: params.text("in_repo").to_owned(),
        certainty: params.text("certainty").parse()?,
        max_per_file: within("lines", params.number("lines", 1)?, DEFAULT_LINES, MAX_LINES)?,
    };
    let navigator = state.navigator();
    let (name, place, found) = match params.text("symbol") {
        "" if params.given("symbol").is_ok() => {
            return Err(CodedError::new(Code::BadRequest, "`symbol` is empty")
                .in_field("symbol")
                .into());
        }
        "" => {
            let cursor = navigator.cursor(parse_position(&params)?, options).await?;
            let found = navigator.references(&cursor, &filter).await?;
            (cursor.place.name.clone(), Some(place_body(&cursor)), found)
        }
        _ if ["repo", "path", "line", "col"].iter().any(|name| !params.text(name).is_empty()) => {
            let message =
                "`symbol` cannot be combined with a position (`repo`, `path`, `line` or `col`)";
            let fault = CodedError::new(Code::BadRequest, message).in_field("symbol");
            return Err(fault.hint("to search one repository, use `in_repo`").into());
        }
        name => {
            let found = navigator.references_by_name(name, None, &filter, &options).await?;
            (name.to_owned(), None, found)
        }
    };
    let References { files, limited, summary } = found;
    let files = files.into_iter().map(reference_file_body).collect();
    Ok(Json(ReferencesBody { name, place, files, limited, summary: summary.into() }))
}

/// Finds the identifier at the requested position, and validates the `lang` parameter.
async fn cursor_and_language(
    state: &CallerContext,
    params: &Params,
    request_id: RequestId,
) -> Result<(Cursor, String), CodedError> {
    let options = parse_navigate_options(params, request_id)?;
    let position = parse_position(params)?;
    let language = language_param(params, &options).await?;
    Ok((state.navigator().cursor(position, options).await?, language))
}
