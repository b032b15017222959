//! `/docs`: the manual of this version, rendered from the Markdown in the binary.
//!
//! These routes need no sign-in, because the manual contains nothing about this installation, and
//! people read it to learn how to sign in.

mod links;
mod markdown;
mod search;

use crate::{html::Name, layout};
use ax_api::params::Params;
use ax_http_api::{HttpState, PathParams, path_param};
use ax_manual::{Entry, File};
use axum::{
    Router,
    response::{IntoResponse, Redirect, Response},
    routing::get,
};
use http::{StatusCode, Uri, header};
use markdown::Page;
use maud::{Markup, PreEscaped, html};
use std::{
    collections::BTreeMap,
    sync::{LazyLock, OnceLock},
};

/// The Content Security Policy of files other than pages. The benchmark plots have inline styles.
const FILE_POLICY: &str =
    "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; frame-ancestors 'none'";

/// The rendered pages by path. Each page is rendered when it is first needed.
static PAGES: LazyLock<BTreeMap<&'static str, OnceLock<Page>>> =
    LazyLock::new(|| ax_manual::files().iter().map(|file| (file.path, OnceLock::new())).collect());

static CONTENTS: LazyLock<Vec<Entry>> = LazyLock::new(ax_manual::contents);

pub fn routes() -> Router<HttpState> {
    Router::new()
        .route("/docs", get(index))
        .route("/docs/", get(index))
        .route("/docs/{*path}", get(show))
}

/// Shows the introduction, or the results of searching the manual for `q`.
async fn index(uri: Uri) -> Response {
    let params = Params::lenient(uri.query());
    let query = params.map(|params| params.text("q").trim().to_owned()).unwrap_or_default();
    in_background(move || {
        if query.is_empty() {
            return page("README.md");
        }
        frame("Search results", &query, "", &search::results(&query))
    })
    .await
}

async fn show(params: PathParams) -> Response {
    let path = links::embedded_path(path_param(&params, "path"));
    match ax_manual::find(&path) {
        None => not_found(&path),
        // The browser keeps the fragment of the old URL.
        Some(file) if file.path != path => Redirect::to(&links::url(file.path)).into_response(),
        Some(file) if file.path.ends_with(".md") => in_background(move || page(file.path)).await,
        Some(file) => attachment(file),
    }
}

/// Runs `respond` on a blocking thread. The first search renders the whole manual, which would stall
/// other requests on a worker thread.
async fn in_background(respond: impl FnOnce() -> Response + Send + 'static) -> Response {
    let response = tokio::task::spawn_blocking(respond).await;
    response.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}

fn rendered(path: &str) -> Option<&'static Page> {
    let source = ax_manual::page(path)?;
    Some(PAGES.get(path)?.get_or_init(|| markdown::render(path, source)))
}

fn page(path: &str) -> Response {
    let Some(page) = rendered(path) else { return not_found(path) };
    // The HTML comes from the embedded manual, and `markdown::render` has escaped its raw HTML.
    frame(page.title(), "", path, &html! { (PreEscaped(&page.html)) (neighbours(path)) })
}

fn not_found(path: &str) -> Response {
    let body = html! {
        h1 { "Page not found" }
        p { "This version of the manual has no page " code { (Name(path)) } "." }
        p { "Search the manual, or start from " a href="/docs" { "the introduction" } "." }
    };
    (StatusCode::NOT_FOUND, frame("Page not found", "", "", &body)).into_response()
}

/// Serves a picture, a plot or an example file.
fn attachment(file: &'static File) -> Response {
    let media_type = match file.path.rsplit('.').next() {
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        Some("html") => "text/html; charset=utf-8",
        _ => "text/plain; charset=utf-8",
    };
    let headers = [
        (header::CONTENT_TYPE, media_type),
        (header::CONTENT_SECURITY_POLICY, FILE_POLICY),
        (header::CACHE_CONTROL, "max-age=300"),
    ];
    (headers, file.bytes).into_response()
}

/// Wraps `body` in the manual's layout. `here` is the path of the current page, if there is one.
///
/// Headings become ids such as `status` and `keys`, which the header and the scripts of the search
/// pages also use. The manual therefore has its own header and script.
fn frame(title: &str, query: &str, here: &str, body: &Markup) -> Response {
    let content = html! {
        header {
            a class="skip" href="#_main" { "Skip to content" }
            a class="logo" href="/" { "Automatos" b { "X" } }
            form action="/docs" role="search" {
                input id="q" name="q" type="search" aria-label="Search the manual"
                    placeholder="Search the manual" maxlength="200" value=(Name(query));
                button { "Search" }
            }
            a class="to-contents" href="#_contents" { "Contents" }
            a class="to-code" href="/" { "Search code" }
        }
        div class="manual" { main id="_main" class="prose" { (body) } (contents(here)) }
    };
    layout::document(&format!("{title} · Manual"), "manual.js", &content)
}

/// Renders the table of contents, with the part that contains `here` expanded.
fn contents(here: &str) -> Markup {
    html! {
        nav id="_contents" aria-label="Contents" {
            p class="note" { "Manual for version " (env!("CARGO_PKG_VERSION")) }
            @for part in CONTENTS.chunk_by(|a, b| a.part == b.part) {
                @let name = part.first().map_or("", |entry| entry.part);
                @let is_open = part.iter().any(|entry| entry.path == here);
                @if name.is_empty() {
                    (entries(part, here))
                } @else {
                    details open[is_open] { summary { (name) } (entries(part, here)) }
                }
            }
        }
    }
}

fn entries(part: &[Entry], here: &str) -> Markup {
    html! {
        ul {
            @for entry in part {
                @let class = entry.is_nested.then_some("nested");
                @let current = (entry.path == here).then_some("page");
                li class=[class] {
                    a href=(links::url(entry.path)) aria-current=[current] { (entry.title) }
                }
            }
        }
    }
}

/// Renders links to the previous and the next page in reading order.
fn neighbours(here: &str) -> Markup {
    let Some(at) = CONTENTS.iter().position(|entry| entry.path == here) else {
        return Markup::default();
    };
    let previous = at.checked_sub(1).and_then(|at| CONTENTS.get(at));
    html! {
        nav class="neighbours" aria-label="Previous and next page" {
            @if let Some(entry) = previous {
                a rel="prev" href=(links::url(entry.path)) { "Previous: " (entry.title) }
            }
            @if let Some(entry) = CONTENTS.get(at + 1) {
                a rel="next" href=(links::url(entry.path)) { "Next: " (entry.title) }
            }
        }
    }
}
