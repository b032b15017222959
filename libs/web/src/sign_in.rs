//! `/auth`: the redirects to and from an identity provider or a code host.

use crate::{
    html::{Name, address},
    layout::{self, Head},
    problem,
};
use ax_api::params::Params;
use ax_auth::{Audited, Flow};
use ax_http_api::{CallerContext, HttpState, PathParams, path_param, status_for_code};
use ax_model::{Code, CodedError};
use axum::{
    Extension, Router,
    extract::State,
    response::{AppendHeaders, IntoResponse, Redirect, Response},
    routing::get,
};
use http::{HeaderValue, header::SET_COOKIE, request::Parts};
use maud::html;
use serde_json::json;

pub fn routes() -> Router<HttpState> {
    Router::new()
        .route("/auth/login", get(begin))
        .route("/auth/callback", get(finish))
        .route("/auth/link/{host}", get(begin_link))
        .route("/auth/callback/{host}", get(finish_link))
        .route("/auth/signed-out", get(signed_out))
}

/// Responds to a rejected request. A browser that navigates to a page without being signed in is
/// redirected to the identity provider. Other requests, such as those of scripts, get an error
/// page.
pub(super) fn refused(state: &HttpState, request: &Parts, fault: &CodedError) -> Response {
    let is_visit = request.method.is_safe()
        && request.headers.get("sec-fetch-mode").is_none_or(|mode| mode == "navigate");
    if fault.code != Code::TokenNeeded || !state.gate.has_provider() || !is_visit {
        return problem::page(Head::default(), fault);
    }
    let next = request.uri.path_and_query().map_or("/", |path| path.as_str());
    Redirect::to(&state.gate.address(&address("/auth/login", &[("next", next)]))).into_response()
}

async fn begin(State(state): State<HttpState>, request: Parts) -> Response {
    let begun = async {
        state.gate.begin_sign_in(Params::lenient(request.uri.query())?.text("next")).await
    };
    begun.await.map_or_else(|fault| failed(&fault, "/auth/login"), away)
}

async fn finish(State(state): State<HttpState>, request: Parts) -> Response {
    let params = match Params::lenient(request.uri.query()) {
        Ok(params) => params,
        Err(fault) => return failed(&fault, "/auth/login"),
    };
    if let Some(retry) = state.gate.retry_sign_in(&request.headers, &params).await {
        return away(retry);
    }
    match state.gate.finish_sign_in(&request.headers, &params).await {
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
            (Extension(Audited::with(json!({"host": host, "login": login}))), back(&state, &flow))
                .into_response()
        }
    }
}

async fn signed_out(State(state): State<HttpState>) -> Response {
    let provider = state.gate.provider_sign_out().await;
    let body = html! {
        div class="hero" {
            h1 { "You are signed out" }
            p {
                a href="/auth/login" { "Sign in again" }
                @if let Some(url) = provider {
                    ", or " a href=(Name(url)) { "sign out of your identity provider" } " too"
                }
            }
        }
    };
    layout::page(Head { title: "Signed out", ..Head::default() }, &body)
}

fn away((url, cookie): (String, HeaderValue)) -> Response {
    ([(SET_COOKIE, cookie)], Redirect::to(&url)).into_response()
}

/// Redirects to the original page. Prefixing our own origin prevents open redirects like `//host`.
fn back(state: &HttpState, flow: &Flow) -> Response {
    away((state.gate.address(&flow.next), state.gate.end_flow(flow)))
}

fn failed(fault: &CodedError, again: &'static str) -> Response {
    if fault.code == Code::ProviderFailed {
        tracing::warn!(%fault, "a sign-in failed");
    }
    let body = html! {
        h1 class="unseen" { "Error" }
        div class="box bad" role="alert" {
            p { b { (fault.code) } " " (Name(&fault.message)) }
            p { (Name(&fault.hint)) }
            p { a href=(again) { "Try again" } }
            (problem::manual_link(fault.code))
        }
    };
    let head = Head { status: status_for_code(fault.code), title: "Error", ..Head::default() };
    (Extension(fault.code), Extension(Audited::default()), layout::page(head, &body))
        .into_response()
}
