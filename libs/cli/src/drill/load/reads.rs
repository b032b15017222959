//! The reads of the load. An end-to-end test checks that every read operation of the API and every
//! MCP tool is here, except those that call a chat model or a plugin.

use Route::{Api, Page, Tool};
use ax_api::endpoints::*;

/// The destination of a read.
#[derive(Debug, Clone, Copy)]
pub enum Route {
    /// The path of an API operation.
    Api(&'static str),
    /// The path of a page or download of the web UI.
    Page(&'static str),
    /// The name of an MCP tool.
    Tool(&'static str),
}

/// One request. `Subject::fill` replaces the placeholders in `parameters` and `expects`.
#[derive(Debug)]
pub struct Read {
    pub feature: &'static str,
    pub route: Route,
    /// An unencoded query string.
    pub parameters: &'static str,
    /// Text that every response must contain.
    pub expects: &'static str,
    /// Whether every response must also equal the one from before the fault.
    pub is_stable: bool,
}

impl Route {
    pub fn name(self) -> &'static str {
        let (Api(name) | Page(name) | Tool(name)) = self;
        name
    }
}

const fn stable(
    feature: &'static str,
    route: Route,
    parameters: &'static str,
    expects: &'static str,
) -> Read {
    Read { feature, route, parameters, expects, is_stable: true }
}

/// A read whose response also depends on other files, on other branches, or on the time.
const fn varying(
    feature: &'static str,
    route: Route,
    parameters: &'static str,
    expects: &'static str,
) -> Read {
    Read { is_stable: false, ..stable(feature, route, parameters, expects) }
}

const POSITION: &str = "repo={repo}&path={path}&line={line}&col={column}";
const FILE: &str = "repo={repo}&path={path}";
const FILE_AT_COMMIT: &str = "repo={repo}&path={path}&rev={commit}";

/// The reads that query nodes answer from the index.
#[rustfmt::skip]
pub const FROM_INDEX: &[Read] = &[
    stable("search", Api(SEARCH.path), "q=\"{name}\" {scope} branch:HEAD&cache=false", "{blob}"),
    stable("search", Api(SEARCH.path), "q=/\\b{name}\\b/ {scope} branch:HEAD&cache=false", "{blob}"),
    varying("search", Api(SEARCH.path), "q={scope} branch:HEAD type:question {name}&cache=false", "{blob}"),
    stable("search", Api(SEARCH.path), "q={scope} branch:HEAD type:structural {name}&cache=false", "{blob}"),
    stable("search", Api(SEARCH_STREAM.path), "q=\"{name}\" {scope} branch:HEAD&cache=false", "{blob}"),
    stable("symbols", Api(SEARCH.path), "q=sym:^{name}$ {scope} branch:HEAD&cache=false", "{blob}"),
    stable("symbols", Api(FIND_SYMBOLS.path), "q=^{name}$ {scope} branch:HEAD", "{blob}"),
    stable("symbols", Api(GET_OUTLINE.path), FILE, "{name}"),
    stable("navigation", Api(FIND_DEFINITIONS.path), POSITION, "\"kind\":\"function\""),
    stable("navigation", Api(FIND_REFERENCES.path), POSITION, "\"definition\":true"),
    stable("navigation", Api(FIND_IMPLEMENTATIONS.path), POSITION, "{name}"),
    stable("navigation", Api(GET_HOVER.path), POSITION, "\"kind\":\"function\""),
    stable("files", Api(GET_FILE.path), FILE, "{name}"),
    varying("files", Api(LIST_REPOSITORIES.path), "limit=1", "\"default_branch\""),
    varying("files", Api(LIST_SKIPPED.path), "limit=1", "\"skipped\""),
    stable("history search", Api(SEARCH.path), "q=type:diff \"{name}\" {scope} count:1&cache=false", "\"subject\""),
    stable("history search", Api(SEARCH.path), "q=type:commit {scope} count:1&cache=false", "\"subject\""),
    stable("rewrite", Api(REWRITE.path), "pattern=\\b{name}\\b&regex=true&replacement={name}_2&filter={scope}", "{name}_2"),
    varying("export", Page("/export"), "q=\"{name}\" {scope} branch:HEAD", "{name}"),
    varying("web UI", Page("/"), "q=\"{name}\" {scope} branch:HEAD", "#L{line}"),
    varying("web UI", Page("/file"), FILE, "{name}"),
    varying("web UI", Page("/tree"), "repo={repo}&path={directory}", "{file}"),
    varying("MCP", Tool("search_code"), "query=\"{name}\" {scope} branch:HEAD&mode=query", "{name}"),
    varying("MCP", Tool("read_file"), FILE, "{name}"),
    stable("MCP", Tool("outline_file"), FILE, "{name}"),
    stable("MCP", Tool("search_history"), "query=type:diff \"{name}\" {scope}", "{name}"),
    varying("MCP", Tool("find_symbol"), "name={name}&repo={repo}", "{name}"),
    varying("MCP", Tool("resolve_symbol"), "repo={repo}&path={path}&line={line}&name={name}", "{file}"),
    varying("MCP", Tool("list_files"), "repo={repo}&path={directory}&glob={file}", "{file}"),
    varying("MCP", Tool("list_repos"), "query={repo}", "{repo}"),
];

/// The reads that need a git mirror.
#[rustfmt::skip]
pub const FROM_GIT: &[Read] = &[
    stable("blame", Api(GET_BLAME.path), FILE_AT_COMMIT, "{blob}"),
    stable("log", Api(LIST_COMMITS.path), "repo={repo}&path={path}&rev={commit}&limit=1", "{commit}"),
    stable("diff", Api(GET_DIFF.path), FILE_AT_COMMIT, "\"hunks\""),
    stable("revisions", Api(SEARCH.path), "q=\"{name}\" {scope} rev:{commit}&cache=false", "{blob}"),
    stable("revisions", Api(GET_FILE.path), FILE_AT_COMMIT, "{name}"),
    stable("history search", Api(SEARCH.path), "q=type:commit {scope} rev:{commit} count:1&cache=false", "\"subject\""),
    stable("trends", Api(GET_TREND.path), "q=\"{name}\" {scope}&since={day}&until={day}", "\"num_files\":1"),
    stable("review", Api(REVIEW.path), "repo={repo}&rev={commit}", "{commit}"),
    varying("monitor preview", Api(PREVIEW_MONITOR.path), "q=\"{name}\" {scope}", ""),
    varying("web UI", Page("/log"), FILE_AT_COMMIT, "{short}"),
    stable("MCP", Tool("blame_file"), FILE_AT_COMMIT, "{short}"),
    stable("MCP", Tool("list_commits"), FILE_AT_COMMIT, "{short}"),
    stable("MCP", Tool("read_diff"), FILE_AT_COMMIT, "@@"),
    varying("MCP", Tool("review_change"), "repo={repo}&rev={commit}", "{short}"),
];
