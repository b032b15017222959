//! The search pages: HTML from the server. They work without the scripts of `assets/`, which fetch the same HTML and
//! put it in place. `docs/page.md` describes them for users.

mod account;
mod advice;
mod assets;
mod code;
mod code_host;
mod facets;
mod file;
mod finder;
mod groups;
mod html;
mod layout;
mod log;
mod names;
mod plugins;
mod problem;
mod results;
mod search;
mod sign_in;
mod start;
mod suggest;
mod tree;
mod version;

use ax_api::params::Params;
use ax_model::Fault;
use ax_query_node_http::{CallerContext, HttpState, RequestId};
use ax_query_node_search::query_parsing::{self, ParsedText};
use axum::{
    Router,
    extract::{Request, State},
    response::Response,
    routing::{MethodRouter, get},
};
use layout::{Head, Tab};
use std::sync::Arc;

/// The routes of the pages, which the node mounts beside the API.
pub fn routes() -> Router<HttpState> {
    assets::routes()
        .merge(account::routes())
        .merge(sign_in::routes())
        .route("/", page(Tab::Code, search::show))
        .route("/symbols", page(Tab::Symbols, names::symbols))
        .route("/files", page(Tab::Files, finder::show))
        .route("/name", page(Tab::Code, names::name))
        .route("/file", page(Tab::Code, file::show))
        .route("/tree", page(Tab::Code, tree::show))
        .route("/log", page(Tab::Code, log::show))
        .route("/plugins", page(Tab::Code, plugins::show))
        .route("/part/lines", page(Tab::Code, search::lines))
        .route("/part/facets", page(Tab::Code, facets::show))
        .route("/part/suggestions", page(Tab::Code, suggest::show))
}

/// A request for a page.
struct Visit {
    state: CallerContext,
    params: Params,
    id: RequestId,
}

impl Visit {
    /// What is in the search box.
    fn query(&self) -> &str {
        self.params.text("q").trim()
    }

    async fn parsed(&self) -> Result<Arc<ParsedText>, Fault> {
        query_parsing::interpret(self.query(), self.state.root.deadline()).await
    }
}

/// A route whose faults are pages, too.
fn page<F>(tab: Tab, show: fn(Visit) -> F) -> MethodRouter<HttpState>
where
    F: Future<Output = Result<Response, Fault>> + Send + 'static,
{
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
