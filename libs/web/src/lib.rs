//! The web UI. Pages are rendered on the server and work without JavaScript. The scripts in
//! `assets/` fetch the same HTML to update a page in place. `docs/guides/web-ui.md` is the user guide.
//!
//! # Adding a page
//!
//! 1. Create a module with a handler, `async fn show(visit: Visit) -> Result<Response, CodedError>`.
//!    `history/log.rs` is an example. `visit.state.root` searches only the repositories that the caller
//!    may read, but nothing else checks a scope. To show cluster data, such as the status, first
//!    require the `operator` scope, as `plugins.rs` does.
//! 2. Build the body with `maud::html!`. Wrap untrusted names, paths and messages in `html::Name`,
//!    and code or queries in `html::Text`. Build URLs with `html::address`, starting at `/`.
//!    `base_path.rs` adds the server's sub-path to them. In a script, start a URL with `BASE`.
//! 3. Return `visit.page(title, query, &body)`, or `layout::part(body)` for a fragment that a
//!    script loads. If the handler returns an error, the user gets the error page.
//! 4. Register the handler in [`routes`]. A new first path segment may be someone's sub-path, so
//!    name it in `docs/guides/sub-path.md`.
//! 5. Put styles in `assets/ax.css`, and list any new script in `assets.rs`. The Content Security
//!    Policy blocks inline styles and scripts.
//! 6. Add the URL to `services/query-node/tests/all/permissions/world.rs` and to `EVERY_PAGE` in
//!    `tests/browser/page.test.js`. Also add it to `permissions/callers.rs`: to the search pages,
//!    or with its scope if it needs a higher one. Describe the page in `docs/guides/web-ui.md`.

mod account;
mod admin;
mod ask;
mod assets;
mod base_path;
mod code;
mod code_host;
mod duplicates;
mod export;
mod facets;
mod file;
mod finder;
mod groups;
mod history;
mod history_query;
mod html;
mod image;
mod install;
mod layout;
mod manual;
mod markdown;
mod names;
mod navigation;
mod onboarding;
mod overview;
mod parsed_file;
mod plugins;
mod preview;
mod problem;
mod result_links;
mod result_sources;
mod results;
mod search;
mod sets;
mod sign_in;
mod start;
mod suggest;
mod suggestions;
mod tree;
mod version;

pub use problem::error_page;

use ax_api::params::Params;
use ax_http_api::{CallerContext, HttpState, RequestId};
use ax_model::CodedError;
use ax_search::query_parsing::{self, ParsedText};
use axum::{
    Router,
    extract::{Request, State},
    response::Response,
    routing::{MethodRouter, get},
};
use futures::future::BoxFuture;
use layout::{Head, Tab};
use maud::Markup;
use std::sync::Arc;

/// Returns the routes of the web UI, which the query node mounts next to the API. `prefix` is the
/// server's sub-path, or empty.
pub fn routes(prefix: &str) -> Router<HttpState> {
    let pages = assets::routes()
        .merge(account::routes())
        .merge(install::routes())
        .merge(admin::routes())
        .merge(manual::routes())
        .merge(sign_in::routes())
        .route("/", page(Tab::Code, search::show))
        .route("/ask", page(Tab::Code, ask::show).post(ask::submit))
        .route("/export", page(Tab::Code, export::download))
        .route("/symbols", page(Tab::Symbols, names::symbols))
        .route("/files", page(Tab::Files, finder::show))
        .route("/name", page(Tab::Code, navigation::name))
        .route("/file", page(Tab::Code, file::show))
        .route("/file/image", page(Tab::Code, image::show))
        .route("/tree", page(Tab::Code, tree::show))
        .route("/log", page(Tab::Code, history::log::show))
        .route("/commit", page(Tab::Code, history::commit::show))
        .route("/compare", page(Tab::Code, history::compare::show))
        .route("/trend", page(Tab::Code, history::trend::show))
        .route("/plugins", page(Tab::Code, plugins::show))
        .route("/part/lines", page(Tab::Code, search::lines))
        .route("/part/hover", page(Tab::Code, navigation::hover))
        .route("/part/facets", page(Tab::Code, facets::show))
        .route("/part/suggestions", page(Tab::Code, suggest::show));
    base_path::add(prefix, pages)
}

/// A request for a page.
struct Visit {
    state: CallerContext,
    params: Params,
    id: RequestId,
}

impl Visit {
    fn can_ask(&self) -> bool {
        self.state.root.models().can_chat()
    }

    /// Returns the text of the search box.
    fn query(&self) -> &str {
        self.params.text("q").trim()
    }

    async fn parsed(&self) -> Result<Arc<ParsedText>, CodedError> {
        query_parsing::interpret(self.query(), self.state.root.deadline()).await
    }

    /// Wraps `body` in the shared layout, with `query` in the search box.
    fn page(&self, title: &str, query: &str, body: &Markup) -> Response {
        layout::page(Head { title, query, ..Head::of(&self.state) }, body)
    }

    /// Puts a warning about the gaps of all reads so far above `body`.
    fn with_gaps(&self, body: &Markup) -> Markup {
        maud::html! { (suggestions::gaps(&self.state.root.coverage())) (body) }
    }
}

/// Creates a GET route that renders errors as HTML pages.
fn page<F>(tab: Tab, show: fn(Visit) -> F) -> MethodRouter<HttpState>
where
    F: Future<Output = Result<Response, CodedError>> + Send + 'static,
{
    boxed_page(tab, Arc::new(move |visit| Box::pin(show(visit))))
}

/// A handler's response. Boxing it lets all pages share one compiled copy of the routing code.
type PageFuture = BoxFuture<'static, Result<Response, CodedError>>;

fn boxed_page(
    tab: Tab,
    show: Arc<dyn Fn(Visit) -> PageFuture + Send + Sync>,
) -> MethodRouter<HttpState> {
    get(move |State(state): State<HttpState>, request: Request| async move {
        let request = request.into_parts().0;
        let call = match CallerContext::of(&state, &request.extensions) {
            Ok(call) => call,
            Err(fault) => return sign_in::refused(&state, &request, &fault),
        };
        let (head, id) = (Head { tab, ..Head::of(&call) }, request.extensions.get().cloned());
        let visit = match Params::lenient(request.uri.query()) {
            Ok(params) => Visit { state: call.clone(), params, id: id.unwrap_or_default() },
            Err(fault) => return problem::page(head, &fault),
        };
        let query = visit.query().to_owned();
        show(visit)
            .await
            .unwrap_or_else(|fault| problem::page(Head { query: &query, ..head }, &fault))
    })
}
