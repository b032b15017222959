//! `/auth`: the way to a provider or a code host, and back.

use crate::{
    html::{Html, address},
    layout::{self, Head},
    problem,
};
use ax_api::params::Params;
use ax_model::{Code, Fault};
use ax_query_node_auth::{Audited, Flow};
use ax_query_node_http::{CallerContext, HttpState, PathParams, path_param, status_of};
use axum::{
    Extension, Router,
    extract::State,
    response::{AppendHeaders, IntoResponse, Redirect, Response},
    routing::get,
};
use http::{HeaderValue, header::SET_COOKIE, request::Parts};
use serde_json::json;

pub fn routes() -> Router<HttpState> {
    Router::new()
        .route("/auth/login", get(begin))
        .route("/auth/callback", get(finish))
        .route("/auth/link/{host}", get(begin_link))
        .route("/auth/callback/{host}", get(finish_link))
        .route("/auth/signed-out", get(signed_out))
}

/// The answer to a visitor who is not let in: the way to the provider, unless a script has asked.
pub(super) fn refused(state: &HttpState, request: &Parts, fault: &Fault) -> Response {
    let is_visit = request.method.is_safe()
        && request.headers.get("sec-fetch-mode").is_none_or(|it| it == "navigate");
    if fault.code != Code::TokenNeeded || !state.gate.has_provider() || !is_visit {
        return problem::page(Head::default(), fault);
    }
    let next = request.uri.path_and_query().map_or("/", |it| it.as_str());
    Redirect::to(&state.gate.address(&address("/auth/login", &[("next", next)]))).into_response()
}

async fn begin(State(state): State<HttpState>, request: Parts) -> Response {
    let begun = async {
        state.gate.begin_sign_in(Params::lenient(request.uri.query())?.text("next")).await
    };
    begun.await.map_or_else(|fault| failed(&fault, "/auth/login"), away)
}

async fn finish(State(state): State<HttpState>, request: Parts) -> Response {
    let signed_in = async {
        state.gate.finish_sign_in(&request.headers, &Params::lenient(request.uri.query())?).await
    };
    match signed_in.await {
        Err(fault) => failed(&fault, "/auth/login"),
        Ok((person, secret, flow)) => {
            let details =
                json!({"subject": person.subject, "groups": person.groups, "session": secret.id()});
            let audited = Extension(Audited { person: Some((person.name, person.id)), details });
            let cookie =
                AppendHeaders([(SET_COOKIE, state.gate.set_session_cookie(&secret.reveal()))]);
            (audited, cookie, back(&state, &flow)).into_response()
        }
    }
}

async fn begin_link(State(state): State<HttpState>, path: PathParams, request: Parts) -> Response {
    match CallerContext::of(&state, &request.extensions) {
        Err(fault) => refused(&state, &request, &fault),
        Ok(call) => {
            let begun = state.gate.begin_link(&call.caller, path_param(&path, "host")).await;
            begun.map_or_else(|fault| failed(&fault, "/account"), away)
        }
    }
}

async fn finish_link(State(state): State<HttpState>, path: PathParams, request: Parts) -> Response {
    let host = path_param(&path, "host");
    let linked = async {
        let (call, params) = (
            CallerContext::of(&state, &request.extensions)?,
            Params::lenient(request.uri.query())?,
        );
        state.gate.finish_link(&call.caller, host, &request.headers, &params).await
    };
    match linked.await {
        Err(fault) => failed(&fault, "/account"),
        Ok((login, flow)) => {
            (Audited::with(json!({"host": host, "login": login})), back(&state, &flow))
                .into_response()
        }
    }
}

async fn signed_out(State(state): State<HttpState>) -> Response {
    let mut html = Html::default();
    html.raw("<div class=\"hero\"><h1>You are signed out</h1><p><a href=\"/auth/login\">Sign in again</a>");
    if let Some(url) = state.gate.provider_sign_out().await {
        html.fill(", or <a href=\"{}\">sign out of your provider</a>, too", &[&url]);
    }
    layout::page(Head { title: "Signed out", ..Head::default() }, html.raw("</p></div>"))
}

fn away((url, cookie): (String, HeaderValue)) -> Response {
    ([(SET_COOKIE, cookie)], Redirect::to(&url)).into_response()
}

/// With our own address before the path, `//elsewhere` leads nowhere else.
fn back(state: &HttpState, flow: &Flow) -> Response {
    away((state.gate.address(&flow.next), state.gate.end_flow(flow)))
}

fn failed(fault: &Fault, again: &'static str) -> Response {
    if fault.code == Code::ProviderFailed {
        tracing::warn!(%fault, "a sign-in failed");
    }
    let mut html = Html::default();
    html.raw("<h1 class=\"unseen\">Error</h1><div class=\"box bad\" role=\"alert\">");
    html.fill("<p><b>{}</b> {}</p><p>{}</p>", &[&fault.code, &fault.message, &fault.hint]);
    html.raw("<p><a href=\"").raw(again).raw("\">Try again</a></p></div>");
    let page = layout::page(
        Head { status: status_of(fault.code), title: "Error", ..Head::default() },
        &html,
    );
    (Extension(fault.code), Extension(Audited::default()), page).into_response()
}
