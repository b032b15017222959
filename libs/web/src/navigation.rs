//! The definitions and references of a symbol, which the file page shows in its panel, and the
//! hover.

use crate::{
    Visit,
    code::{self, Colours},
    html::{Name, Text, address, marked, number, plural},
    layout,
    names::{bounded, certainty_tag, changed_address, definitions, external, file_link, next_page},
    suggestions,
};
use ax_api::{navigate::Certainty, params::Params};
use ax_engine::Occurrence;
use ax_http_api::parse_position;
use ax_model::{Code, CodedError};
use ax_navigation::{Cursor, Definitions, Hover, ReferenceFile, ReferenceFilter, References};
use ax_search::lookups::NavigateOptions;
use ax_telemetry::blocking;
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Markup, html};
use std::time::Instant;

/// Maximum number of occurrences shown per file.
const LINES_PER_FILE: u32 = 30;
/// Maximum number of repositories offered as filters.
const MAX_REPOSITORIES: usize = 8;

/// Shows the definitions and references of `symbol`, or of the identifier at a position.
pub(super) async fn name(visit: Visit) -> Result<Response, CodedError> {
    let params = &visit.params;
    let named = match find(&visit).await {
        // The file page can handle versions that are no longer indexed.
        Err(fault)
            if matches!(fault.code, Code::UnknownFile | Code::UnknownRepository)
                && !params.text("blob").is_empty() =>
        {
            let file = ["repo", "path", "branch", "blob"].map(|name| (name, params.text(name)));
            let link = format!("{}#L{}", address("/file", &file), params.number("line", 1)?);
            return Ok(Redirect::to(&link).into_response());
        }
        named => named?,
    };
    let References { files, summary, .. } = &named.references;
    let incomplete = if summary.partial { summary } else { &named.definitions.summary };
    let body = html! {
        h1 class="crumb" { b { (Name(&named.name)) } }
        (suggestions::partial(incomplete))
        (definitions(&named.definitions, true))
        (references(&named, params))
        (next_page("/name", params, files.len(), summary))
    };
    Ok(visit.page(&named.name, "", &body))
}

/// Responds with the signature and doc comment of the identifier at a position. The response is
/// empty if nothing is known about it.
pub(super) async fn hover(visit: Visit) -> Result<Response, CodedError> {
    let navigator = visit.state.navigator();
    let cursor = navigator.cursor(parse_position(&visit.params)?, bounded(&visit)?).await?;
    let hover = navigator.hover(&cursor).await?;
    Ok(layout::part(blocking(move || description(&hover, &cursor.file.language)).await?))
}

/// A symbol with its definitions and references.
struct Named {
    name: String,
    /// Whether the symbol was given by its position, and not only by its name.
    has_position: bool,
    definitions: Definitions,
    references: References,
}

async fn find(visit: &Visit) -> Result<Named, CodedError> {
    let (navigator, params, options) = (visit.state.navigator(), &visit.params, bounded(visit)?);
    let cursor = async { navigator.cursor(parse_position(params)?, options.clone()).await }.await;
    let symbol = params.text("symbol");
    let cursor = match symbol {
        "" => Some(cursor?),
        // Prefer the identifier at the position, because the language decides whether `$` is part
        // of a name. Fall back to `symbol`, because that version of the file may no longer be
        // indexed.
        _ => cursor.ok().filter(|cursor| {
            symbol.contains(&cursor.place.name) || cursor.place.name.contains(symbol)
        }),
    };
    let repo = params.text("in_repo").to_owned();
    let mut filter = ReferenceFilter { repo, max_per_file: LINES_PER_FILE, ..Default::default() };
    // Only references are paginated. Every page shows the first definitions.
    let first = NavigateOptions { offset: 0, ..options.clone() };
    let Some(cursor) = cursor else {
        let (definitions, references) = futures::try_join!(
            navigator.definitions_by_name(symbol, params.text("path"), &first),
            navigator.references_by_name(symbol, None, &filter, &options)
        )?;
        return Ok(Named { name: symbol.to_owned(), has_position: false, definitions, references });
    };
    filter.certainty = params.text("certainty").parse()?;
    // One after the other, so that the second lookup finds the files already parsed. Each has its
    // own timeout, because an unresponsive shard makes the first use all of its time.
    let definitions =
        navigator.definitions(&Cursor { options: first, ..cursor.clone() }, "").await?;
    let cursor =
        Cursor { options: NavigateOptions { begun: Some(Instant::now()), ..options }, ..cursor };
    let references = navigator.references(&cursor, &filter).await?;
    Ok(Named { name: cursor.place.name, has_position: true, definitions, references })
}

fn description(hover: &Hover, language: &str) -> Markup {
    let (signature, documentation) =
        (&hover.description.signature, &hover.description.documentation);
    if signature.is_empty() && documentation.is_empty() {
        return hover.external.as_deref().map(external).unwrap_or_default();
    }
    let symbol = hover.definition.as_ref().map(|definition| &definition.symbol);
    let tokens = Colours::for_results()
        .tokenise_file(symbol.map_or(language, |symbol| &symbol.language), signature);
    let lines: Vec<&str> = signature.split('\n').collect();
    html! {
        div class="signature" {
            @for (line, at) in lines.iter().zip(code::offsets(&lines, 0)) {
                (code::line(line, &[], &tokens, at))
            }
        }
        @if !documentation.is_empty() {
            div class="documentation" { @for line in documentation.lines() { p { (Text(line)) } } }
        }
        p class="note" {
            (certainty_tag(hover.certainty)) " "
            @if let Some(symbol) = symbol { (Name(&symbol.repo)) " · " (Name(&symbol.path)) ":" (symbol.line) }
            @if let Some(library) = &hover.external { (Name(library)) ", which is not indexed" }
            @if hover.summary.partial { " · results are incomplete" }
        }
    }
}

fn references(named: &Named, params: &Params) -> Markup {
    let References { files, limited, summary } = &named.references;
    let count = files.iter().map(|found| found.file.num_occurrences).sum();
    html! {
        p class="sum" {
            b { (number(count)) @if summary.more { "+" } }
            (plural(count, " reference", " references"))
        }
        (filters(named, params))
        @if *limited {
            p class="box warn" {
                "This name occurs in too many files to resolve them all. Select a repository to \
                 narrow the search."
            }
        }
        @for file in files { (file_references(&named.name, file)) }
    }
}

/// Renders the links that filter references by certainty and by repository.
fn filters(named: &Named, params: &Params) -> Markup {
    let link = |name: &str, value: &str, label: &str| {
        let current = (params.text(name) == value).then_some("true");
        let address = changed_address("/name", params, &[(name, value)]);
        html! { a href=(address) aria-current=[current] { (Name(label)) } }
    };
    let defining =
        named.definitions.found.iter().take(1).map(|definition| definition.symbol.repo.as_str());
    let using = named.references.files.iter().map(|found| found.file.repo.as_str());
    let mut repos = Vec::new();
    for repo in
        [params.text("repo"), params.text("in_repo")].into_iter().chain(defining).chain(using)
    {
        if !repo.is_empty() && !repos.contains(&repo) && repos.len() < MAX_REPOSITORIES {
            repos.push(repo);
        }
    }
    html! {
        @if named.has_position {
            p class="chips filters" {
                span { "Certainty" }
                (link("certainty", "", "any"))
                (link("certainty", "resolved", "at least resolved"))
                (link("certainty", "precise", "precise"))
            }
        }
        p class="chips filters" {
            span { "Repository" }
            (link("in_repo", "", "all"))
            @for repo in repos { (link("in_repo", repo, repo)) }
        }
    }
}

/// Renders a file's references. Its heading has the highest certainty, and a line has its own label
/// only if it is less certain.
fn file_references(name: &str, found: &ReferenceFile) -> Markup {
    let file = &found.file;
    let link = file_link(&file.repo, &file.path, &file.branches, &file.blob, name);
    let first = file.occurrences.first().map_or(1, |occurrence| occurrence.line);
    let best = found.certainties.iter().copied().max().unwrap_or_default();
    html! {
        article class="file" {
            h2 {
                span class="repo" { (Name(&file.repo)) } " "
                a class="path" data-result href={ (link) "#L" (first) } { (Name(&file.path)) }
                (certainty_tag(best))
                @if !file.by_syntax { span class="tag" { "text matches, including comments" } }
                span class="right" { (number(file.num_occurrences)) }
            }
            div class="code" {
                @for (line, certainty) in found.lines() {
                    (occurrences(&link, line, (certainty < best).then_some(certainty)))
                }
            }
        }
    }
}

/// Renders one line, with every occurrence highlighted, and its certainty if that is given.
fn occurrences(link: &str, on_line: &[Occurrence], certainty: Option<Certainty>) -> Markup {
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
                @if let Some(certainty) = certainty { " " (certainty_tag(certainty)) }
            }
        }
    }
}
