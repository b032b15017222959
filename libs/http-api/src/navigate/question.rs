//! Builds code navigation requests from query parameters.

use crate::trace::RequestId;
use ax_api::params::Params;
use ax_engine::SymbolQuery;
use ax_model::{Code, CodedError};
use ax_proto::search::{PlaceQuestion, SymbolQuestion};
use ax_query::{Atom, Field, Query};
use ax_search::{
    lookups::{NameSearch, NavigateOptions},
    query_parsing,
};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// Maximum time allowed for parsing the queries in a request.
const PARSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Prepended to `q` so that it is parsed as a symbol name.
const SYM_PREFIX: &str = "sym:";
/// Prepended to the first word of `q` to check whether that word is a name.
const WORD_PREFIX: &str = "x ";

/// Builds a symbol search from `q`, which is parsed as if it followed `sym:`, and from the filter
/// parameters.
pub async fn symbol_question(
    params: &Params,
    options: &NavigateOptions,
) -> Result<NameSearch, CodedError> {
    let q = params.given("q")?.trim();
    let deadline = parse_deadline(options);
    begins_with_name(q, deadline).await?;
    let mut text = format!("{SYM_PREFIX}{q}");
    let mut query = check(&text, "q", deadline).await?;
    for (field, filter) in [("kind", "symkind"), ("lang", "lang")] {
        let value = params.text(field);
        if !value.is_empty() {
            let value = value.replace('\\', "\\\\").replace('"', "\\\"");
            text = format!("{text} {filter}:\"{value}\"");
            query = check(&text, field, deadline).await?;
        }
    }
    let repo = params.text("repo").to_owned();
    let question = SymbolQuestion { query: text, repo, ..Default::default() };
    Ok(NameSearch { question, query })
}

/// Returns the deadline for parsing the queries in a request.
fn parse_deadline(options: &NavigateOptions) -> Instant {
    let within = match options.timeout {
        Duration::ZERO => PARSE_TIMEOUT, // no timeout was given
        timeout => timeout.min(PARSE_TIMEOUT),
    };
    options.begun.unwrap_or_else(Instant::now) + within
}

/// Rejects a `q` that is empty or starts with a filter, which `sym:` would treat as a name.
async fn begins_with_name(q: &str, deadline: Instant) -> Result<(), CodedError> {
    let Some(first) = q.split_whitespace().next() else {
        return query_parsing::parse(q, deadline)
            .await
            .map(drop)
            .map_err(|fault| fault.in_field("q"));
    };
    // Parse it after a dummy word: an option on its own is not a valid query, and a leading `not`
    // would negate the word that follows it.
    match query_parsing::parse(&format!("{WORD_PREFIX}{first}"), deadline).await {
        Err(fault) if fault.code == Code::QueryDeadline => Err(fault),
        Err(fault) if fault.code == Code::QueryUnknownFilter => {
            Err(without_prefix(WORD_PREFIX, fault, "q"))
        }
        Err(_) => Ok(()), // for example, the first word of a quoted name
        Ok(query) => {
            let is_name = |atom: &Atom| matches!(atom, Atom::Text { field: Field::Either, .. });
            let patterns = query.atoms();
            let names = patterns.iter().filter(|(atom, _)| is_name(atom));
            if names.count() == 2 {
                return Ok(());
            }
            let message = format!("`q` starts with `{first}`, which is not a symbol name");
            let hint = "put the name first and any filters after it, as in `lock lang:c`; the \
                        name may be quoted";
            Err(CodedError::new(Code::QueryBadValue, message).in_field("q").hint(hint))
        }
    }
}

/// Parses a query and checks that it is a name followed by filters. Errors refer to `field`.
async fn check(text: &str, field: &str, deadline: Instant) -> Result<Arc<Query>, CodedError> {
    let query = query_parsing::parse(text, deadline)
        .await
        .map_err(|fault| without_prefix(SYM_PREFIX, fault, field))?;
    if SymbolQuery::of(&query).is_none() || query.shape != ax_query::OutputOptions::default() {
        let message = "`q` must be a single symbol name, optionally followed by filters such as \
                       repo:, file:, lang:, symkind: or archived:";
        let hint = "for example `lock`, `^lock$`, `/^spin_.*/` or `lock lang:c`; use \
                    /api/v1/search for other queries";
        return Err(CodedError::new(Code::QueryBadValue, message).in_field(field).hint(hint));
    }
    Ok(query)
}

/// Attributes a parse error to `field`, and shifts its span to exclude `prefix`.
fn without_prefix(prefix: &str, mut fault: CodedError, field: &str) -> CodedError {
    // Only `q` is parsed exactly as the caller wrote it, so the span is valid only for `q`.
    let shift = |at: usize| at.saturating_sub(prefix.len());
    let shifted = fault.span.map(|(start, end)| (shift(start), shift(end)));
    fault.span = shifted.filter(|_| field == "q");
    fault.in_field(field)
}

/// Validates and returns the `lang` parameter. Returns an empty string if it is absent.
pub(super) async fn language_param(
    params: &Params,
    options: &NavigateOptions,
) -> Result<String, CodedError> {
    let language = params.text("lang");
    if !language.is_empty() {
        let value = language.replace('\\', "\\\\").replace('"', "\\\"");
        check(&format!("{SYM_PREFIX}x lang:\"{value}\""), "lang", parse_deadline(options)).await?;
    }
    Ok(language.to_owned())
}

/// Parses a position in a file from the query parameters.
pub fn parse_position(params: &Params) -> Result<PlaceQuestion, CodedError> {
    let number = |name: &str| {
        params.required(name)?;
        params.number(name, 1)
    };
    let file = parse_file(params)?;
    Ok(PlaceQuestion { line: number("line")?.into(), column: number("col")?, ..file })
}

/// Parses the parameters that select a version of a file.
pub(super) fn parse_file(params: &Params) -> Result<PlaceQuestion, CodedError> {
    Ok(PlaceQuestion {
        repo: params.required("repo")?.to_owned(),
        path: params.required("path")?.to_owned(),
        branch: params.text("branch").to_owned(),
        blob: params.text("blob").to_ascii_lowercase(),
        ..Default::default()
    })
}

/// Parses the options of a navigation request. The timeout starts with this call.
pub fn parse_navigate_options(
    params: &Params,
    id: RequestId,
) -> Result<NavigateOptions, CodedError> {
    Ok(NavigateOptions {
        limit: params.number("limit", 1)?,
        offset: params.number("offset", 0)?,
        timeout: params.duration("timeout")?,
        begun: Some(Instant::now()),
        wait_for: params.text("wait_for").to_owned(),
        request_id: id.0,
    })
}
