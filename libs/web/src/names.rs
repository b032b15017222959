//! The symbol search page, and the list of definitions that it shares with `navigation.rs`.

use crate::{
    Visit, facets,
    html::{Name, Text, address, file_address, number, plural},
    layout::{self, Head, Tab},
    search::MAX_FILES,
    suggestions,
};
use ax_api::{navigate::Certainty, params::Params};
use ax_engine::Symbol;
use ax_http_api::{parse_navigate_options, symbol_question};
use ax_model::CodedError;
use ax_navigation::{Definition, Definitions};
use ax_proto::search::Summary;
use ax_search::lookups::{Lookups, NameSearch, NavigateOptions};
use axum::response::Response;
use maud::{Markup, html};
use std::collections::HashMap;

/// Parameters that carry over to the next page, and to a page with another filter.
const KEPT: [&str; 13] = [
    "q",
    "symbol",
    "repo",
    "path",
    "branch",
    "blob",
    "line",
    "col",
    "kind",
    "lang",
    "limit",
    "in_repo",
    "certainty",
];

/// Shows the definitions whose names contain the words of `q` and that match its filters.
pub(super) async fn symbols(visit: Visit) -> Result<Response, CodedError> {
    let query = visit.query();
    let found = if query.is_empty() {
        html! {
            p class="sum" {
                "Type words from a symbol name. For example, "
                code { "parse config" } " finds " code { "parseConfig" } "."
            }
        }
    } else {
        symbol_results(&visit).await?
    };
    let body = html! { (layout::tabs(query, Tab::Symbols, visit.can_ask())) (found) };
    let (focus, tab) = (query.is_empty(), Tab::Symbols);
    Ok(layout::page(Head { title: query, query, focus, tab, ..Head::of(&visit.state) }, &body))
}

async fn symbol_results(visit: &Visit) -> Result<Markup, CodedError> {
    let (root, options) = (&visit.state.root, bounded(visit)?);
    // Parse `q` as the API does, so `^lock$` matches a whole name. Fall back to the query syntax.
    let search = match symbol_question(&visit.params, &options).await {
        Err(fault) if fault.field == "q" => {
            NameSearch::of(&visit.parsed().await?.query, root.deadline()).await?
        }
        search => search?,
    };
    let found = Lookups::new(root).symbols_or_advice(search, &options).await?;
    let (found, parsed) = (Definitions::from(found), visit.parsed().await);
    Ok(html! {
        (suggestions::partial(&found.summary))
        @if let Ok(parsed) = &parsed { (facets::chips(parsed, "/symbols")) }
        (definitions(&found, false))
        (next_page("/symbols", &visit.params, found.found.len(), &found.summary))
    })
}

/// Parses the options of a request, and limits the page size.
pub(super) fn bounded(visit: &Visit) -> Result<NavigateOptions, CodedError> {
    let options = parse_navigate_options(&visit.params, visit.id.clone())?;
    Ok(NavigateOptions { limit: options.limit.min(MAX_FILES as u32), ..options })
}

/// Returns the URL of the current page with some parameters changed. It starts at the first result
/// unless `changed` has an offset.
pub(super) fn changed_address(path: &str, params: &Params, changed: &[(&str, &str)]) -> String {
    let kept = KEPT.into_iter().filter(|name| changed.iter().all(|(other, _)| name != other));
    let all: Vec<_> = kept.map(|name| (name, params.text(name))).chain(changed.to_vec()).collect();
    address(path, &all)
}

/// Renders a link to the page after the `count` results on this one, if there is such a page.
pub(super) fn next_page(path: &str, params: &Params, count: usize, summary: &Summary) -> Markup {
    if !summary.more || count == 0 {
        return Markup::default();
    }
    let passed: usize = params.text("offset").parse().unwrap_or(0);
    let link = changed_address(path, params, &[("offset", &(passed + count).to_string())]);
    html! { p class="more" { a href=(link) { "Next page" } } }
}

/// Renders a list of definitions. `shows_certainty` is false for a search, which matches only names.
pub(super) fn definitions(found: &Definitions, shows_certainty: bool) -> Markup {
    let groups = group_versions(&found.found);
    let count = groups.len() as u64;
    html! {
        p class="sum" id="summary" {
            b { (number(count)) @if found.summary.more { "+" } }
            (plural(count, " definition", " definitions"))
        }
        @if let Some(library) = &found.external {
            div class="box" { (external(library)) }
        } @else if groups.is_empty() {
            div class="box" { p { "No definitions match this name." } }
            (suggestions::list_names(&suggestions::suggestions(&found.summary)))
        } @else {
            ul class="box lines names" {
                @for versions in &groups { (definition(versions, shows_certainty)) }
            }
        }
    }
}

/// Explains that a symbol comes from a library that is not indexed.
pub(super) fn external(library: &str) -> Markup {
    html! { p { "Defined in " code { (Name(library)) } ", which is not indexed." } }
}

/// Renders the label for a certainty.
pub(super) fn certainty_tag(certainty: Certainty) -> Markup {
    let meaning = match certainty {
        Certainty::Precise => "From a compiler's index",
        Certainty::Resolved => "Resolved from scopes, types and imports",
        Certainty::Name => "Only the name matches, so this may be a different symbol",
    };
    html! { span class={ "tag " (certainty.as_str()) } title=(meaning) { (certainty.label()) } }
}

/// Groups the versions of each definition that is the same on several branches.
fn group_versions(found: &[Definition]) -> Vec<Vec<&Definition>> {
    let mut groups: Vec<Vec<&Definition>> = Vec::new();
    let (mut places, mut counts) = (HashMap::new(), HashMap::new());
    for definition in found {
        let Symbol { repo, path, name, kind, container, signature, blob, .. } = &definition.symbol;
        let key = (repo, path, name, kind, container, signature);
        // Equal lines in one version of a file are different definitions.
        let nth = *counts.entry((key, blob)).and_modify(|nth| *nth += 1).or_insert(0);
        let place = *places.entry((key, nth)).or_insert(groups.len());
        groups.resize_with(groups.len().max(place + 1), Vec::new);
        groups[place].push(definition);
    }
    // Results do not identify the default branch, so the usual names stand in for it.
    let is_main = |branch: &String| matches!(branch.as_str(), "main" | "master");
    for versions in &mut groups {
        versions.sort_by_key(|version| !version.symbol.branches.iter().any(is_main));
    }
    groups
}

fn definition(versions: &[&Definition], shows_certainty: bool) -> Markup {
    let [Definition { symbol, certainty }, others @ ..] = versions else {
        return Markup::default();
    };
    let Symbol { repo, path, branches, blob, name, kind, line, container, .. } = symbol;
    let link = |symbol: &Symbol| {
        format!(
            "{}#L{}",
            file_link(&symbol.repo, &symbol.path, &symbol.branches, &symbol.blob, name),
            symbol.line
        )
    };
    let (number, column) = (line.to_string(), symbol.column.to_string());
    let position = [("blob", &**blob), ("line", &number), ("col", &column), ("symbol", name)];
    let uses = file_address(
        "/name",
        [repo, path, branches.first().map_or("", |branch| branch)],
        &position,
    );
    html! {
        li {
            div {
                a data-result href=(link(symbol)) { code { (Name(name)) } } " "
                span class="tag" { (Name(kind)) }
                @if let Some(outer) = container { " " span class="dim" { "in " (Name(outer)) } }
                @if let Some(branch) = branches.first() { " " span class="tag" { (Name(branch)) } }
                @for Definition { symbol: other, .. } in others {
                    @if let Some(branch) = other.branches.first() {
                        " " a class="tag" href=(link(other)) { (Name(branch)) }
                    }
                }
                @if shows_certainty { " " (certainty_tag(*certainty)) }
                p class="note" { (Name(repo)) " · " (Name(path)) ":" (line) }
            }
            code { (Text(&symbol.signature)) }
            a class="uses" href=(uses) { "References" }
        }
    }
}

/// Returns the URL of a file page that highlights `name`.
pub(super) fn file_link(
    repo: &str,
    path: &str,
    branches: &[String],
    blob: &str,
    name: &str,
) -> String {
    let branch = branches.first().map_or("", String::as_str);
    let query = ax_query::Pattern::text(name).to_string();
    file_address("/file", [repo, path, branch], &[("blob", blob), ("q", &query)])
}
