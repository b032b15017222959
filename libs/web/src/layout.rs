//! The layout that all pages share: head, search box, tabs and the keyboard shortcuts dialog.

use crate::{
    assets::VERSION,
    html::{Name, Text, address},
};
use ax_access::Scope;
use ax_http_api::CallerContext;
use ax_query::Mode;
use axum::response::{IntoResponse, Response};
use http::{HeaderName, StatusCode, header};
use maud::{Markup, PreEscaped, html};

/// The Content Security Policy. It allows only our own styles, scripts and form targets.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; \
     img-src 'self' data:; manifest-src 'self'; form-action 'self'; base-uri 'none'; \
     frame-ancestors 'none'";

/// The keyboard shortcuts and their descriptions.
const KEYS: &[(&str, &str)] = &[
    ("/", "Focus the search box"),
    ("j k", "Go to the next or previous result or line; hold Shift to select a range of lines"),
    ("Enter o", "Open the result, or show the symbol's definitions and references"),
    ("← →", "Go to the previous or next symbol in the line"),
    ("n p", "Go to the next or previous match"),
    ("] [", "Go to the next or previous reference in the panel"),
    ("t", "Find a file by part of its path"),
    ("y", "Get a permanent link"),
    ("?", "Show this list"),
    ("Esc", "Close the panel or list, or leave the search box"),
];

/// The kinds of search.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Tab {
    /// Searches file contents.
    #[default]
    Code,
    /// Searches symbol definitions.
    Symbols,
    /// Searches file paths.
    Files,
    /// Questions for the chat model.
    Ask,
}

impl Tab {
    /// Returns the tab's URL path, label and search box placeholder.
    fn words(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Code => {
                ("/", "Code", "Search code: words, /regex/, sym:name, repo:… file:… lang:…")
            }
            Self::Symbols => {
                ("/symbols", "Symbols", "Find definitions: symbol name, repo:… lang:…")
            }
            Self::Ask => ("/ask", "Ask", ""),
            Self::Files => ("/files", "Files", "Find a file: type a few letters of its path"),
        }
    }
}

/// The parts of the layout that differ between pages.
#[derive(Default)]
pub(super) struct Head<'a> {
    pub(super) status: StatusCode,
    pub(super) title: &'a str,
    /// The text in the search box.
    pub(super) query: &'a str,
    /// Whether to focus the search box. On a file page, that would scroll away from the linked
    /// line.
    pub(super) focus: bool,
    /// The kind of search that the search box submits.
    pub(super) tab: Tab,
    /// Parameters that carry over to a new search.
    pub(super) kept: &'a [(&'static str, &'a str)],
    /// The name of the signed-in user, or empty if there is none.
    pub(super) account: &'a str,
    /// Whether to link to the administration pages.
    pub(super) has_admin_link: bool,
    /// Whether the caller can store monitors and saved searches on the server.
    pub(super) may_save: bool,
}

impl<'a> Head<'a> {
    /// Returns the defaults for this caller.
    pub(super) fn of(call: &'a CallerContext) -> Self {
        let is_signed_in = call.caller.credential.is_browser_credential();
        let account = if is_signed_in { call.caller.name.as_str() } else { "" };
        let may_save =
            call.cluster.is_some() && call.caller.require(ax_access::Scope::Search).is_ok();
        Self { account, may_save, has_admin_link: has_admin_pages(call), ..Self::default() }
    }
}

/// Wraps `body` in the shared layout.
pub(super) fn page(head: Head<'_>, body: &Markup) -> Response {
    let content = html! { (page_header(&head)) main id="main" { (body) } (keys()) };
    (head.status, document(head.title, "ax.js", &content)).into_response()
}

/// Responds with a whole HTML document that has the shared style sheet and the asset `script`.
pub(super) fn document(title: &str, script: &str, content: &Markup) -> Response {
    part(html! {
        (PreEscaped("<!doctype html>\n"))
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="description" content="Search code across all repositories";
                meta name="color-scheme" content="light dark";
                title { @if !title.is_empty() { (Name(title)) " · " } "AutomatosX" }
                link rel="stylesheet" href={ "/assets/ax.css?v=" (*VERSION) };
                link rel="icon" href="/assets/icon.svg" type="image/svg+xml";
                (crate::install::links())
                script type="module" src={ "/assets/" (script) "?v=" (*VERSION) } {}
            }
            body { (content) }
        }
        "\n"
    })
}

/// Responds with `html` and no layout, for example with a fragment that a script loads.
pub(super) fn part(html: Markup) -> Response {
    let headers: [(HeaderName, &str); 3] = [
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "private, no-cache"), // with `no-store`, Back would search again
    ];
    (headers, html.into_string()).into_response()
}

/// Renders the tabs, which link to the same query in each kind of search.
pub(super) fn tabs(query: &str, here: Tab, can_ask: bool) -> Markup {
    let (kind, rest, for_files) = match Mode::split_off(query) {
        Some((Mode::Question, rest)) => (Some("type:question"), rest.clone(), rest),
        Some((Mode::Structural, rest)) => (Some("type:structural"), rest.clone(), rest),
        None => crate::history_query::split_query(query),
    };
    html! {
        h1 class="unseen" { (here.words().1) ": " (Name(query)) }
        nav class="tabs" aria-label="Search type" {
            @for tab in [Tab::Code, Tab::Symbols, Tab::Files] {
                @let (path, name, _) = tab.words();
                @let current = (tab == here && kind.is_none()).then_some("page");
                a href=(address(path, &[("q", &for_files)])) aria-current=[current] { (name) }
            }
            @for (name, word) in [("Diffs", "type:diff"), ("Commits", "type:commit")] {
                @let link = address("/", &[("q", format!("{word} {rest}").trim_end())]);
                a href=(link) aria-current=[(kind == Some(word)).then_some("page")] { (name) }
            }
            @for (name, word) in [("Question", "type:question"), ("Structure", "type:structural")] {
                @if !for_files.is_empty() {
                    @let link = address("/", &[("q", &format!("{word} {for_files}"))]);
                    a href=(link) aria-current=[(kind == Some(word)).then_some("page")] { (name) }
                }
            }
            @if can_ask {
                a href=(address("/ask", &[("q", &for_files)])) aria-current=[(here == Tab::Ask).then_some("page")] { "Ask" }
            }
            @if !query.is_empty() && here != Tab::Ask {
                button class="quiet scripted" id="save" aria-pressed="false" { "Save" }
            }
        }
    }
}

fn page_header(head: &Head<'_>) -> Markup {
    html! {
        header {
            a class="skip" href="#main" { "Skip to content" }
            a class="logo" href="/" { "Automatos" b { "X" } }
            (search_box(head))
            button class="quiet scripted" id="help" { "Shortcuts" }
            nav aria-label="Site" {
                @if head.may_save { a id="monitors" href="/monitors" { "Monitors" } }
                @if head.has_admin_link { a id="admin" href="/admin" { "Admin" } }
                a id="manual" href="/docs" { "Manual" }
                @if !head.account.is_empty() {
                    a id="account" href="/account" title="Your account" { (Name(head.account)) }
                }
            }
            p id="status" role="status" {}
        }
    }
}

fn search_box(head: &Head<'_>) -> Markup {
    let (path, _, hint) = head.tab.words();
    html! {
        form action=(path) role="search" {
            input id="q" name="q" type="search" aria-label="Query" autocomplete="off"
                autocapitalize="off" spellcheck="false" maxlength="65536" placeholder=(hint)
                value=(Text(head.query)) autofocus[head.focus];
            @for (name, value) in head.kept.iter().filter(|(_, value)| !value.is_empty()) {
                input type="hidden" name=(name) value=(Text(value));
            }
            button { "Search" }
            ul id="suggestions" role="listbox" aria-label="Suggestions" hidden {}
        }
    }
}

fn keys() -> Markup {
    html! {
        dialog id="keys" aria-label="Shortcuts" {
            h2 { "Shortcuts" }
            dl {
                @for (keys, meaning) in KEYS {
                    dt { @for key in keys.split(' ') { kbd { (key) } " " } }
                    dd { (meaning) }
                }
            }
            form method="dialog" {
                label { input type="checkbox" id="use-keys" checked; " Enable shortcuts" }
                button { "Close" }
            }
        }
    }
}

/// Checks whether the caller may open the first administration page.
pub(crate) fn has_admin_pages(call: &CallerContext) -> bool {
    !call.gate.is_required() || call.caller.rights.scope >= Scope::Operator
}
