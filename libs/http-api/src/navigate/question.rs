//! Makes questions of code navigation from the parameters of a request.

use crate::trace::RequestId;
use ax_api::params::Params;
use ax_engine::SymbolQuery;
use ax_model::{Code, Fault};
use ax_proto::search::{PlaceQuestion, SymbolQuestion};
use ax_query::{Atom, Field, Query};
use ax_query_node_search::{
    query_parsing,
    root::{NameSearch, NavigateOptions},
};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// Most time that parsing the text of a question may take.
const PARSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Put before `q` to parse it as a name.
const SYM_PREFIX: &str = "sym:";
/// Put before the first word of `q`, to find out whether that is a name.
const WORD_PREFIX: &str = "x ";

/// A search for names: `q` as if it came after `sym:`, and the other filters.
pub async fn symbol_question(
    params: &Params,
    options: &NavigateOptions,
) -> Result<NameSearch, Fault> {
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

/// When to give up parsing the texts of a question.
fn parse_deadline(options: &NavigateOptions) -> Instant {
    let within = match options.timeout {
        Duration::ZERO => PARSE_TIMEOUT, // no timeout is given
        timeout => timeout.min(PARSE_TIMEOUT),
    };
    options.begun.unwrap_or_else(Instant::now) + within
}

/// Refuses a `q` that is empty or begins with a filter, which `sym:` would take for a name.
async fn begins_with_name(q: &str, deadline: Instant) -> Result<(), Fault> {
    let Some(first) = q.split_whitespace().next() else {
        return query_parsing::parse(q, deadline)
            .await
            .map(drop)
            .map_err(|fault| fault.in_field("q"));
    };
    // Put after a word, since a setting alone is no query, and a `not` before a word would negate it.
    match query_parsing::parse(&format!("{WORD_PREFIX}{first}"), deadline).await {
        Err(fault) if fault.code == Code::QueryDeadline => Err(fault),
        Err(fault) if fault.code == Code::QueryUnknownFilter => {
            Err(without_prefix(WORD_PREFIX, fault, "q"))
        }
        Err(_) => Ok(()), // such as the first word of a quoted name
        Ok(query) => {
            let is_name = |atom: &Atom| matches!(atom, Atom::Text { field: Field::Either, .. });
            let patterns = query.atoms();
            let names = patterns.iter().filter(|(atom, _)| is_name(atom));
            if names.count() == 2 {
                return Ok(());
            }
            let message = format!("`q` begins with `{first}`, which is no name");
            let hint = "write the name first, filters behind it, as in `lock lang:c`; a name may be in quotes";
            Err(Fault::new(Code::QueryBadValue, message).in_field("q").hint(hint))
        }
    }
}

/// Parses a query, and refuses one that is not a name with filters. The fault names `field`.
async fn check(text: &str, field: &str, deadline: Instant) -> Result<Arc<Query>, Fault> {
    let query = query_parsing::parse(text, deadline)
        .await
        .map_err(|fault| without_prefix(SYM_PREFIX, fault, field))?;
    if SymbolQuery::of(&query).is_none() || query.shape != ax_query::OutputOptions::default() {
        let message = "`q` is one name, and filters by repo:, file:, lang:, symkind:, archived: and their like behind it";
        let hint =
            "as in `lock`, `^lock$`, `/^spin_.*/` or `lock lang:c`; /api/v1/search takes any query";
        return Err(Fault::new(Code::QueryBadValue, message).in_field(field).hint(hint));
    }
    Ok(query)
}

/// Adapts a fault to `field`, whose text was parsed after `prefix`.
fn without_prefix(prefix: &str, mut fault: Fault, field: &str) -> Fault {
    // only `q` was parsed as the caller wrote it, so only there the span is right
    let shift = |at: usize| at.saturating_sub(prefix.len());
    let shifted = fault.span.map(|(start, end)| (shift(start), shift(end)));
    fault.span = shifted.filter(|_| field == "q");
    fault.in_field(field)
}

/// The parameter `lang`, if that language exists; empty without it.
pub(super) async fn language_of(
    params: &Params,
    options: &NavigateOptions,
) -> Result<String, Fault> {
    let language = params.text("lang");
    if !language.is_empty() {
        let value = language.replace('\\', "\\\\").replace('"', "\\\"");
        check(&format!("{SYM_PREFIX}x lang:\"{value}\""), "lang", parse_deadline(options)).await?;
    }
    Ok(language.to_owned())
}

/// A place from its parameters.
pub fn place_question(params: &Params) -> Result<PlaceQuestion, Fault> {
    let number = |name: &str| {
        params.required(name)?;
        params.number(name, 1)
    };
    Ok(PlaceQuestion {
        repo: params.required("repo")?.to_owned(),
        path: params.required("path")?.to_owned(),
        branch: params.text("branch").to_owned(),
        blob: params.text("blob").to_ascii_lowercase(),
        line: number("line")?.into(),
        column: number("col")?,
    })
}

/// The options of a request. Its deadline counts from this call.
pub fn options_of(params: &Params, id: RequestId) -> Result<NavigateOptions, Fault> {
    Ok(NavigateOptions {
        limit: params.number("limit", 1)?,
        offset: params.number("offset", 0)?,
        timeout: params.duration("timeout")?,
        begun: Some(Instant::now()),
        wait_for: params.text("wait_for").to_owned(),
        request_id: id.0,
    })
}
