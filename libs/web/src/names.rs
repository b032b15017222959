//! Code navigation pages: symbol search, and the definitions and references of a symbol.

use crate::{
    Visit, facets,
    html::{Name, Text, address, file_address, marked, number, plural},
    layout::{self, Head, Tab},
    search::MAX_FILES,
    suggestions,
};
use ax_api::params::Params;
use ax_engine::{FileReferences, Occurrence, Symbol};
use ax_model::{Code, CodedError};
use ax_proto::search::{ReferenceQuestion, SymbolQuestion};
use ax_query_node_http::{parse_navigate_options, parse_position, symbol_question};
use ax_query_node_search::root::{NameSearch, NavigateAnswer, NavigateOptions};
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Markup, html};

/// Maximum number of occurrences shown per file.
const LINES_PER_FILE: u32 = 12;

/// Parameters that carry over to the next page.
const PAGED: [&str; 11] =
    ["q", "symbol", "repo", "path", "branch", "blob", "line", "col", "kind", "lang", "limit"];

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
    let body = html! { (layout::tabs(query, Tab::Symbols)) (found) };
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
    let found = root.symbols_or_advice(search, &options).await?;
    let parsed = visit.parsed().await;
    Ok(html! {
        (suggestions::partial(&found.summary))
        @if let Ok(parsed) = &parsed { (facets::chips(parsed, "/symbols")) }
        (definitions(&found))
        (next_page("/symbols", &visit.params, &found))
    })
}

/// Shows the definitions and references of `symbol`, or of the identifier at a position.
pub(super) async fn name(visit: Visit) -> Result<Response, CodedError> {
    let params = &visit.params;
    let named = match find(&visit).await {
        // The file page can handle versions that are no longer indexed.
        Err(fault)
            if matches!(fault.code, Code::UnknownFile | Code::UnknownRepository)
                && !params.text("blob").is_empty() =>
        {
            let file = ["repo", "path", "branch", "blob"].map(|it| (it, params.text(it)));
            let link = format!("{}#L{}", address("/file", &file), params.number("line", 1)?);
            return Ok(Redirect::to(&link).into_response());
        }
        named => named?,
    };
    let body = html! {
        h1 class="crumb" { b { (Name(&named.name)) } }
        (suggestions::partial(&named.definitions.summary))
        (definitions(&named.definitions))
        (references(&named.name, &named.references))
        (next_page("/name", params, &named.references))
    };
    Ok(visit.page(&named.name, "", &body))
}

/// A symbol with its definitions and references.
struct Named {
    name: String,
    definitions: NavigateAnswer<Symbol>,
    references: NavigateAnswer<FileReferences>,
}

fn bounded(visit: &Visit) -> Result<NavigateOptions, CodedError> {
    let options = parse_navigate_options(&visit.params, visit.id.clone())?;
    Ok(NavigateOptions { limit: options.limit.min(MAX_FILES as u32), ..options })
}

async fn find(visit: &Visit) -> Result<Named, CodedError> {
    let (root, params, options) = (&visit.state.root, &visit.params, bounded(visit)?);
    let place = async { root.place(parse_position(params)?, &options).await }.await;
    let (name, origin) = match params.text("symbol") {
        "" => place.map(|place| (place.name, place.origin))?,
        // Prefer the identifier at the position, because the language decides whether `$` is part
        // of a name. Fall back to `symbol`, because that version of the file may no longer be
        // indexed.
        name => match place.ok().filter(|it| name.contains(&it.name) || it.name.contains(name)) {
            Some(place) => (place.name, place.origin),
            None => (name.to_owned(), Default::default()),
        },
    };
    let meant = SymbolQuestion { name: name.clone(), ..Default::default() };
    let used = ReferenceQuestion {
        name: name.clone(),
        max_per_file: LINES_PER_FILE,
        ..Default::default()
    };
    // Only references are paginated. Every page shows the first definitions.
    let first = NavigateOptions { offset: 0, ..options.clone() };
    let (definitions, references) = futures::try_join!(
        root.symbols(meant, &origin, &first),
        root.references(used, &origin, &options)
    )?;
    Ok(Named { name, definitions, references })
}

/// Renders a link to the next page, if there is one.
fn next_page<T>(path: &'static str, params: &Params, found: &NavigateAnswer<T>) -> Markup {
    if !found.summary.more || found.found.is_empty() {
        return Markup::default();
    }
    let passed: usize = params.text("offset").parse().unwrap_or(0);
    let offset = (passed + found.found.len()).to_string();
    let kept = PAGED.into_iter().map(|name| (name, params.text(name)));
    let all: Vec<_> = kept.chain([("offset", offset.as_str())]).collect();
    html! { p class="more" { a href=(address(path, &all)) { "Next page" } } }
}

fn definitions(found: &NavigateAnswer<Symbol>) -> Markup {
    let count = found.found.len() as u64;
    html! {
        p class="sum" id="summary" {
            b { (number(count)) @if found.summary.more { "+" } }
            (plural(count, " definition", " definitions"))
        }
        @if found.found.is_empty() {
            div class="box" { p { "No definitions match this name." } }
            (suggestions::list_names(&suggestions::suggestions(&found.summary)))
        } @else {
            ul class="box lines names" { @for symbol in &found.found { (definition(symbol)) } }
        }
    }
}

fn definition(symbol: &Symbol) -> Markup {
    let Symbol { repo, path, branches, blob, name, kind, line, container, .. } = symbol;
    let link = file_link(repo, path, branches, blob, name);
    html! {
        li {
            div {
                a data-result href={ (link) "#L" (line) } { code { (Name(name)) } } " "
                span class="tag" { (Name(kind)) }
                @if let Some(outer) = container { " " span class="dim" { "in " (Name(outer)) } }
                @if let Some(branch) = branches.first() { " " span class="tag" { (Name(branch)) } }
                p class="note" { (Name(repo)) " · " (Name(path)) ":" (line) }
            }
            code { (Text(&symbol.signature)) }
            a class="uses" href=(address("/name", &[("symbol", name)])) { "References" }
        }
    }
}

fn references(name: &str, found: &NavigateAnswer<FileReferences>) -> Markup {
    let count = found.found.iter().map(|file| file.num_occurrences).sum();
    html! {
        p class="sum" {
            b { (number(count)) @if found.summary.more { "+" } }
            (plural(count, " reference", " references"))
        }
        @for file in &found.found { (file_references(name, file)) }
    }
}

fn file_references(name: &str, file: &FileReferences) -> Markup {
    let link = file_link(&file.repo, &file.path, &file.branches, &file.blob, name);
    let first = file.occurrences.first().map_or(1, |it| it.line);
    let lines = file.occurrences.chunk_by(|a, b| a.line == b.line);
    html! {
        article class="file" {
            h2 {
                span class="repo" { (Name(&file.repo)) } " "
                a class="path" data-result href={ (link) "#L" (first) } { (Name(&file.path)) }
                @if !file.by_syntax { span class="tag" { "text matches, including comments" } }
                span class="right" { (number(file.num_occurrences)) }
            }
            div class="code" { @for line in lines { (occurrences(&link, line)) } }
        }
    }
}

/// Renders one line, with every occurrence highlighted.
fn occurrences(link: &str, on_line: &[Occurrence]) -> Markup {
    let Some(first) = on_line.first() else { return Markup::default() };
    let byte = |column: u32| {
        let chars = column.saturating_sub(1).saturating_sub(first.indent) as usize;
        first.text.char_indices().nth(chars).map_or(first.text.len(), |(at, _)| at)
    };
    let ranges: Vec<_> =
        on_line.iter().map(|one| (byte(one.column), byte(one.end_column))).collect();
    let is_definition = on_line.iter().any(|one| one.is_definition);
    html! {
        div class="row" {
            a tabindex="-1" href={ (link) "#L" (first.line) } { (first.line) }
            code {
                (marked(&first.text, &ranges))
                @if is_definition { " " span class="tag" { "definition" } }
            }
        }
    }
}

/// Returns the URL of a file page that highlights `name`.
fn file_link(repo: &str, path: &str, branches: &[String], blob: &str, name: &str) -> String {
    let branch = branches.first().map_or("", String::as_str);
    let query = ax_query::Pattern::text(name).to_string();
    file_address("/file", [repo, path, branch], &[("blob", blob), ("q", &query)])
}
