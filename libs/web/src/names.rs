//! The pages of code navigation: definitions by name, and the definitions and uses of a name.

use crate::{
    Visit, advice, facets,
    html::{Html, address, plural},
    layout::{self, Head, Tab},
    search::MAX_FILES,
};
use ax_api::params::Params;
use ax_engine::{FileReferences, Occurrence, Symbol};
use ax_model::{Code, Fault};
use ax_proto::search::{ReferenceQuestion, SymbolQuestion};
use ax_query_node_http::{options_of, place_question, symbol_question};
use ax_query_node_search::root::{NameSearch, NavigateAnswer, NavigateOptions};
use axum::response::{IntoResponse as _, Redirect, Response};

/// Occurrences shown per file.
const LINES_PER_FILE: u32 = 12;

/// Parameters that the link to the next page repeats.
const PAGED: [&str; 11] =
    ["q", "symbol", "repo", "path", "branch", "blob", "line", "col", "kind", "lang", "limit"];

/// Definitions whose names have the words of `q`, within its filters.
pub(super) async fn symbols(visit: Visit) -> Result<Response, Fault> {
    let (query, params, mut html) = (visit.query(), &visit.params, Html::default());
    layout::tabs(&mut html, query, Tab::Symbols);
    if query.is_empty() {
        html.raw("<p class=\"sum\">Type words of a name: <code>parse config</code> finds <code>parseConfig</code>.</p>");
    } else {
        let (root, options) = (&visit.state.root, bounded(&visit)?);
        // As the API reads it, so that `^lock$` is the whole name; else as any query.
        let search = match symbol_question(params, &options).await {
            Err(fault) if fault.field == "q" => {
                NameSearch::of(&visit.parsed().await?.query, root.deadline()).await?
            }
            search => search?,
        };
        let found = root.symbols_or_advice(search, &options).await?;
        advice::partial(&mut html, &found.summary);
        if let Ok(parsed) = visit.parsed().await {
            facets::chips(&mut html, &parsed, "/symbols");
        }
        definitions(&mut html, &found);
        next_page(&mut html, "/symbols", params, &found);
    }
    Ok(layout::page(
        Head {
            title: query,
            query,
            focus: query.is_empty(),
            tab: Tab::Symbols,
            ..Head::of(&visit.state)
        },
        &html,
    ))
}

/// Definitions and uses of the name at a place, or of the name `symbol`.
pub(super) async fn name(visit: Visit) -> Result<Response, Fault> {
    let params = &visit.params;
    let named = match find(&visit).await {
        // The page of a file knows what became of a version.
        Err(fault)
            if matches!(fault.code, Code::UnknownFile | Code::UnknownRepository)
                && !params.text("blob").is_empty() =>
        {
            let file = address(
                "/file",
                &["repo", "path", "branch", "blob"].map(|it| (it, params.text(it))),
            );
            return Ok(
                Redirect::to(&format!("{file}#L{}", params.number("line", 1)?)).into_response()
            );
        }
        named => named?,
    };
    let mut html = Html::default();
    html.fill("<h1 class=\"crumb\"><b>{}</b></h1>", &[&named.name]);
    advice::partial(&mut html, &named.definitions.summary);
    definitions(&mut html, &named.definitions);
    references(&mut html, &named.name, &named.references);
    next_page(&mut html, "/name", params, &named.references);
    Ok(layout::page(Head { title: &named.name, ..Head::of(&visit.state) }, &html))
}

/// A name with its definitions and uses.
struct Named {
    name: String,
    definitions: NavigateAnswer<Symbol>,
    references: NavigateAnswer<FileReferences>,
}

fn bounded(visit: &Visit) -> Result<NavigateOptions, Fault> {
    let options = options_of(&visit.params, visit.id.clone())?;
    Ok(NavigateOptions { limit: options.limit.min(MAX_FILES as u32), ..options })
}

async fn find(visit: &Visit) -> Result<Named, Fault> {
    let (root, params, options) = (&visit.state.root, &visit.params, bounded(visit)?);
    let place = async { root.place(place_question(params)?, &options).await }.await;
    let (name, origin) = match params.text("symbol") {
        "" => place.map(|place| (place.name, place.origin))?,
        // The language tells whether a `$` belongs to the name; a place may be of a version that is gone.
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
    // later pages have more uses; the first definitions are on each
    let first = NavigateOptions { offset: 0, ..options.clone() };
    let (definitions, references) = futures::try_join!(
        root.symbols(meant, &origin, &first),
        root.references(used, &origin, &options)
    )?;
    Ok(Named { name, definitions, references })
}

/// A link to the next page, if there is one.
fn next_page<T>(html: &mut Html, path: &'static str, params: &Params, found: &NavigateAnswer<T>) {
    if !found.summary.more || found.found.is_empty() {
        return;
    }
    let passed: usize = params.text("offset").parse().unwrap_or(0);
    let offset = (passed + found.found.len()).to_string();
    let kept = PAGED.into_iter().map(|name| (name, params.text(name)));
    let kept = kept.filter(|(_, value)| !value.is_empty());
    let all: Vec<(&'static str, &str)> = kept.chain([("offset", offset.as_str())]).collect();
    html.raw("<p class=\"more\"><a href=\"").link(path, &all).raw("\">Next page</a></p>");
}

fn definitions(html: &mut Html, found: &NavigateAnswer<Symbol>) {
    let count = found.found.len() as u64;
    html.raw("<p class=\"sum\" id=\"summary\"><b>").number(count);
    html.raw(if found.summary.more { "+" } else { "" });
    html.raw(plural(count, "</b> definition", "</b> definitions")).raw("</p>");
    if found.found.is_empty() {
        html.raw("<div class=\"box\"><p>Nothing of that name is defined here.</p></div>");
        advice::list_names(html, &advice::suggestions(&found.summary));
        return;
    }
    html.raw("<ul class=\"box lines names\">");
    for symbol in &found.found {
        definition(html, symbol);
    }
    html.raw("</ul>");
}

fn definition(html: &mut Html, symbol: &Symbol) {
    let Symbol { repo, path, branches, blob, name, kind, line, .. } = symbol;
    let link = file_link(repo, path, branches, blob, name);
    html.fill(
        "<li><div><a data-result href=\"{}#L{}\"><code>{}</code></a> <span class=\"tag\">{}</span>",
        &[&link, line, name, kind],
    );
    if let Some(container) = &symbol.container {
        html.fill(" <span class=\"dim\">in {}</span>", &[container]);
    }
    if let Some(branch) = branches.first() {
        html.fill(" <span class=\"tag\">{}</span>", &[branch]);
    }
    html.fill("<p class=\"note\">{} · {}:{}</p></div><code>", &[repo, path, line])
        .text(&symbol.signature);
    html.fill(
        "</code><a class=\"uses\" href=\"{}\">Uses</a></li>",
        &[&address("/name", &[("symbol", name)])],
    );
}

fn references(html: &mut Html, name: &str, found: &NavigateAnswer<FileReferences>) {
    let count = found.found.iter().map(|file| file.num_occurrences).sum();
    html.raw("<p class=\"sum\"><b>").number(count);
    html.raw(if found.summary.more { "+" } else { "" });
    html.raw(plural(count, "</b> reference", "</b> references")).raw("</p>");
    for file in &found.found {
        let link = file_link(&file.repo, &file.path, &file.branches, &file.blob, name);
        html.fill(
            "<article class=\"file\"><h2><span class=\"repo\">{}</span> \
             <a class=\"path\" data-result href=\"{}#L{}\">{}</a>",
            &[&file.repo, &link, &file.occurrences.first().map_or(1, |it| it.line), &file.path],
        );
        if !file.by_syntax {
            html.raw("<span class=\"tag\">every word, comments too</span>");
        }
        html.raw("<span class=\"right\">").number(file.num_occurrences).raw("</span></h2>");
        html.raw("<div class=\"code\">");
        for line in file.occurrences.chunk_by(|a, b| a.line == b.line) {
            occurrences(html, &link, line);
        }
        html.raw("</div></article>");
    }
}

/// One line, with every occurrence on it marked.
fn occurrences(html: &mut Html, link: &str, on_line: &[Occurrence]) {
    let Some(first) = on_line.first() else { return };
    html.fill(
        "<div class=\"row\"><a tabindex=\"-1\" href=\"{}#L{}\">{}</a><code>",
        &[&link, &first.line, &first.line],
    );
    let byte = |column: u32| {
        let chars = column.saturating_sub(1).saturating_sub(first.indent) as usize;
        first.text.char_indices().nth(chars).map_or(first.text.len(), |(at, _)| at)
    };
    let ranges: Vec<_> =
        on_line.iter().map(|one| (byte(one.column), byte(one.end_column))).collect();
    html.marked(&first.text, &ranges);
    if on_line.iter().any(|one| one.is_definition) {
        html.raw(" <span class=\"tag\">definition</span>");
    }
    html.raw("</code></div>");
}

/// The page of a file, with a name marked in it.
fn file_link(repo: &str, path: &str, branches: &[String], blob: &str, name: &str) -> String {
    let (branch, query) =
        (branches.first().map_or("", String::as_str), ax_query::Pattern::text(name).to_string());
    address(
        "/file",
        &[("repo", repo), ("path", path), ("branch", branch), ("blob", blob), ("q", &query)],
    )
}
