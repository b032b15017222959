//! The frame that all pages share: head, search box, tabs, and the list of keys.

use crate::{assets::VERSION, html::Html};
use ax_query_node_http::CallerContext;
use axum::response::{IntoResponse, Response};
use http::{HeaderName, StatusCode, header};

/// Allows only our own style sheet and script, and forms only to this node.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; \
     img-src 'self' data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// The keys, and what each does.
const KEYS: &[(&str, &str)] = &[
    ("/", "To the search box"),
    ("j k", "Next and previous result or line; with Shift, a range of lines"),
    ("Enter o", "Open the result, or the definitions and uses of the name"),
    ("← →", "From name to name in a line"),
    ("n p", "Next and previous match"),
    ("t", "Find a file by a few letters"),
    ("y", "Permanent link"),
    ("?", "This list"),
    ("Esc", "Close, or leave the search box"),
];

/// The kinds of search.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Tab {
    /// Text.
    #[default]
    Code,
    /// Names of definitions.
    Symbols,
    /// Paths.
    Files,
}

impl Tab {
    /// Path, name, and what the empty box says.
    fn words(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Code => {
                ("/", "Code", "Search code: words, /regex/, sym:name, repo:… file:… lang:…")
            }
            Self::Symbols => {
                ("/symbols", "Symbols", "Find definitions: words of a name, repo:… lang:…")
            }
            Self::Files => ("/files", "Files", "Find a file: a few letters of its path"),
        }
    }
}

/// What differs between pages.
#[derive(Default)]
pub(super) struct Head<'a> {
    pub(super) status: StatusCode,
    pub(super) title: &'a str,
    /// Fills the search box.
    pub(super) query: &'a str,
    /// The search box has the focus. On the page of a file, that would scroll away from the linked line.
    pub(super) focus: bool,
    /// What the box searches.
    pub(super) tab: Tab,
    /// Parameters that a new search keeps.
    pub(super) kept: &'a [(&'static str, &'a str)],
    /// Who has signed in; empty if nobody has.
    pub(super) account: &'a str,
}

impl<'a> Head<'a> {
    /// That of any page for this caller.
    pub(super) fn of(call: &'a CallerContext) -> Self {
        let account = if call.caller.credential.is_browser_credential() {
            call.caller.name.as_str()
        } else {
            ""
        };
        Self { account, ..Self::default() }
    }
}

/// A page around `body`.
pub(super) fn page(head: Head<'_>, body: &Html) -> Response {
    let mut html = Html::default();
    html.fill(
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <meta name=\"description\" content=\"Code search over all repositories\">\
         <meta name=\"color-scheme\" content=\"light dark\"><title>{}{}AutomatosX</title>\
         <link rel=\"stylesheet\" href=\"/assets/ax.css?v={}\">\
         <link rel=\"icon\" href=\"/assets/icon.svg\" type=\"image/svg+xml\">\
         <script type=\"module\" src=\"/assets/ax.js?v={}\"></script></head><body>",
        &[&head.title, &if head.title.is_empty() { "" } else { " · " }, &*VERSION, &*VERSION],
    );
    search_box(&mut html, &head);
    html.raw("<main id=\"main\">").add(body).raw("</main>");
    keys(&mut html);
    html.raw("</body></html>\n");
    (head.status, part(html)).into_response()
}

/// HTML as it is: what a script puts into a page.
pub(super) fn part(html: Html) -> Response {
    let headers: [(HeaderName, &str); 3] = [
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "private, no-cache"), // `no-store` would make Back search again
    ];
    (headers, html.into_string()).into_response()
}

/// Links to the same search of the other kinds.
pub(super) fn tabs(html: &mut Html, query: &str, here: Tab) {
    html.fill(
        "<h1 class=\"unseen\">{}: {}</h1><nav class=\"tabs\" aria-label=\"Kind of search\">",
        &[&here.words().1, &query],
    );
    for tab in [Tab::Code, Tab::Symbols, Tab::Files] {
        let (path, name, _) = tab.words();
        html.raw("<a href=\"").link(path, &[("q", query)]);
        html.raw(if tab == here { "\" aria-current=\"page\">" } else { "\">" })
            .raw(name)
            .raw("</a>");
    }
    if !query.is_empty() {
        html.raw(
            "<button class=\"quiet scripted\" id=\"save\" aria-pressed=\"false\">Save</button>",
        );
    }
    html.raw("</nav>");
}

fn search_box(html: &mut Html, head: &Head<'_>) {
    let (path, _, hint) = head.tab.words();
    html.fill(
        "<header><a class=\"skip\" href=\"#main\">Skip to the content</a>\
         <a class=\"logo\" href=\"/\">Automatos<b>X</b></a><form action=\"{}\" role=\"search\">\
         <input id=\"q\" name=\"q\" type=\"search\" aria-label=\"Query\" autocomplete=\"off\" \
         autocapitalize=\"off\" spellcheck=\"false\" maxlength=\"65536\" placeholder=\"{}\" value=\"",
        &[&path, &hint],
    );
    html.text(head.query).raw(if head.focus { "\" autofocus>" } else { "\">" });
    for (name, value) in head.kept.iter().filter(|(_, value)| !value.is_empty()) {
        html.fill("<input type=\"hidden\" name=\"{}\" value=\"", &[name]).text(value).raw("\">");
    }
    html.raw(
        "<button>Search</button><ul id=\"suggestions\" role=\"listbox\" aria-label=\"Suggestions\" hidden></ul></form>\
         <button class=\"quiet scripted\" id=\"help\">Shortcuts</button>",
    );
    if !head.account.is_empty() {
        html.fill(
            "<a id=\"account\" href=\"/account\" title=\"Your account\">{}</a>",
            &[&head.account],
        );
    }
    html.raw("<p id=\"status\" role=\"status\"></p></header>");
}

fn keys(html: &mut Html) {
    html.raw("<dialog id=\"keys\" aria-label=\"Shortcuts\"><h2>Shortcuts</h2><dl>");
    for (keys, meaning) in KEYS {
        html.raw("<dt>");
        for key in keys.split(' ') {
            html.fill("<kbd>{}</kbd> ", &[&key]);
        }
        html.fill("</dt><dd>{}</dd>", &[meaning]);
    }
    html.raw(
        "</dl><form method=\"dialog\"><label><input type=\"checkbox\" id=\"use-keys\" checked> Use these keys</label>\
         <button>Close</button></form></dialog>",
    );
}
