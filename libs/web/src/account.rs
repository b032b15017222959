//! `/account`: the user's profile, API keys, sessions and code hosts, and the `ax login` approval.

use crate::{
    Visit,
    html::{Name, Text, quantity},
    layout::{self, Head, Tab},
    page, problem, sign_in,
};
use ax_access::{Scope, id_of_hash};
use ax_api::{
    access::{AccountBody, CallerBody, CreatedKey, KeyBody, NewKey},
    params::Params,
};
use ax_auth::{Audited, Credential};
use ax_http_api::{CallerContext, HttpState, me, read_request_body};
use ax_model::{Code, CodedError};
use axum::{
    Extension, Json, Router,
    extract::{Request, State},
    response::{IntoResponse, Redirect, Response},
    routing::{MethodRouter, post},
};
use http::header::{CACHE_CONTROL, SET_COOKIE};
use maud::{Markup, html};
use serde_json::{Value, json};

pub fn routes() -> Router<HttpState> {
    let overview = |visit: Visit| async move { show(&visit.state, html! {}).await };
    Router::new()
        .route("/account", page(Tab::Code, overview))
        .route("/account/login", page(Tab::Code, ask_login).merge(form(confirm_login)))
        .route("/account/create-key", form(create_key))
        .route("/account/revoke-key", form(revoke_key))
        .route("/account/end-login", form(end_login))
        .route("/account/unlink", form(unlink))
        .route("/account/sign-out", form(sign_out))
}

/// Creates a POST route for one of our forms. It checks the CSRF token before it calls `act`.
fn form<F>(act: fn(CallerContext, Params) -> F) -> MethodRouter<HttpState>
where
    F: Future<Output = Result<Response, CodedError>> + Send + 'static,
{
    post(move |State(state): State<HttpState>, request: Request| async move {
        let (head, body) = request.into_parts();
        let call = match CallerContext::of(&state, &head.extensions) {
            Ok(call) => call,
            Err(fault) => return sign_in::refused(&state, &head, &fault),
        };
        let done = async {
            let fields = Params::lenient(Some(&String::from_utf8_lossy(
                &read_request_body(Request::new(body)).await?,
            )))?;
            state.gate.check_form(&call.caller, &head.headers, fields.text("token"))?;
            act(call.clone(), fields).await
        };
        done.await.unwrap_or_else(|fault| problem::page(Head::of(&call), &fault))
    })
}

async fn create_key(call: CallerContext, fields: Params) -> Result<Response, CodedError> {
    let repositories = fields.text("repositories").split_whitespace();
    let wanted = NewKey {
        name: fields.text("name").to_owned(),
        scope: Some(Scope::stored(fields.text("scope"))),
        repositories: repositories
            .map(|pattern| pattern.trim_end_matches(',').to_owned())
            .collect(),
        expires: Some(fields.text("expires").to_owned()),
        service: false,
    };
    let CreatedKey { secret, key } = call.gate.create_key(&call.caller, wanted).await?;
    let notice = html! {
        section class="box warn" role="status" {
            h2 { "New API key: " (Name(&key.name)) }
            p {
                "Copy the key now. It will not be shown again. "
                "Clients read it from the " code { "AX_TOKEN" } " environment variable."
            }
            pre id="secret" tabindex="0" { (Name(&secret)) }
        }
    };
    Ok((Extension(Audited::with(json!({"key": key}))), show(&call, notice).await?).into_response())
}

async fn revoke_key(call: CallerContext, fields: Params) -> Result<Response, CodedError> {
    Ok(done(json!({"key": call.gate.revoke_key(&call.caller, fields.text("id")).await?})))
}

async fn end_login(call: CallerContext, fields: Params) -> Result<Response, CodedError> {
    call.gate.end_session(&call.caller, fields.text("id")).await?;
    Ok(done(json!({"session": format!("{:.8}", fields.text("id"))})))
}

async fn unlink(call: CallerContext, fields: Params) -> Result<Response, CodedError> {
    call.gate.unlink(&call.caller, fields.text("id")).await?;
    Ok(done(json!({"host": fields.text("id")})))
}

async fn sign_out(call: CallerContext, _: Params) -> Result<Response, CodedError> {
    call.gate.end_session(&call.caller, call.caller.credential.describe().1).await?;
    let (cookie, cache) =
        ([(SET_COOKIE, call.gate.set_session_cookie(""))], [("clear-site-data", "\"cache\"")]);
    Ok((cookie, cache, Redirect::to("/auth/signed-out")).into_response())
}

fn done(details: Value) -> Response {
    (Extension(Audited::with(details)), Redirect::to("/account")).into_response()
}

async fn ask_login(visit: Visit) -> Result<Response, CodedError> {
    let (call, hash) = (&visit.state, visit.params.text("key"));
    let id = id_of_hash(hash).ok_or_else(|| {
        CodedError::new(Code::BadRequest, "the login URL is incomplete")
            .hint("copy the full URL that `ax login` printed")
    })?;
    let fields = html! { (scopes(call)) button { "Approve" } };
    let body = html! {
        section class="box account" {
            h1 { "Allow " code { "ax" } " to act as " (Name(&call.caller.name)) "?" }
            p {
                "Continue only if you just ran " code { "ax login" } " yourself and it shows "
                b { (Name(id)) } ". "
                "If someone sent you this link, approving it lets them read everything you can."
            }
            (post_form(call, "/account/login", hash, fields))
        }
    };
    Ok(private(call, "ax login", &body))
}

async fn confirm_login(call: CallerContext, fields: Params) -> Result<Response, CodedError> {
    let (hash, scope) = (fields.text("id"), Scope::stored(fields.text("scope")));
    call.gate.confirm_login(&call.caller, hash, scope).await?;
    let body = html! {
        div class="hero" { h1 { code { "ax" } " is signed in" } p { "Return to your terminal." } }
    };
    let audited = Extension(Audited::with(json!({"session": id_of_hash(hash), "scope": scope})));
    Ok((audited, private(&call, "ax login", &body)).into_response())
}

async fn show(call: &CallerContext, notice: Markup) -> Result<Response, CodedError> {
    if !call.caller.credential.is_browser_credential() {
        let fault =
            CodedError::new(Code::NotFound, "this page is only available to signed-in users");
        return Err(fault.hint("see docs/guides/sign-in.md to enable sign-in"));
    }
    let Json(me) = me(call.clone()).await.map_err(|error| error.0)?;
    let body = html! {
        div class="account" {
            (notice)
            (who(call, &me))
            @if !me.accounts.is_empty() {
                section class="box" {
                    h2 { "Code hosts" }
                    p { "Link an account to search the repositories that it can read." }
                    table class="list" { @for linked in &me.accounts { (account(call, linked)) } }
                }
            }
            (keys(call, &call.gate.list_keys(&call.caller)?))
            (logins(call))
        }
    };
    Ok(private(call, "Your account", &body))
}

fn who(call: &CallerContext, me: &CallerBody) -> Markup {
    let readable = match me.num_repositories {
        None => "all repositories".to_owned(),
        Some(count) => quantity(count as u64, "repository", "repositories"),
    };
    let listed =
        |names: &[String]| if names.is_empty() { "none".to_owned() } else { names.join(", ") };
    let groups = me.person.as_ref().map_or(&[][..], |person| &person.groups);
    html! {
        section class="box" {
            h1 { (Name(&me.name)) }
            table class="list" {
                tr { th { "Role" } td { (Name(me.scope.role())) } }
                tr { th { "Can read" } td { (readable) } }
                tr { th { "Groups" } td { (Name(listed(groups))) } }
                tr { th { "Grants" } td { (Name(listed(&me.grants))) } }
            }
            @if let Credential::Cookie(_) = call.caller.credential {
                (button(call, "/account/sign-out", "", "Sign out"))
            }
        }
    }
}

fn account(call: &CallerContext, account: &AccountBody) -> Markup {
    let AccountBody { host, login, listed_at_ms, failure } = account;
    let is_linked = !login.is_empty();
    let action = if is_linked { "Link again" } else { "Link" };
    html! {
        tr {
            th { (Name(host)) }
            td {
                @if is_linked {
                    (Name(login)) ", permissions synced " (minute(*listed_at_ms)) " "
                    span class="bad" { b { (Name(failure)) } }
                }
            }
            td { a href={ "/auth/link/" (Name(host)) } { (action) } }
            td { @if is_linked { (button(call, "/account/unlink", host, "Unlink")) } }
        }
    }
}

fn keys(call: &CallerContext, keys: &[KeyBody]) -> Markup {
    let columns = ["Name", "Owner", "Scope", "Repositories", "Last used", "Expires", "State"];
    html! {
        section class="box" {
            h2 { "API keys" }
            p { "Use keys for scripts and agents. A key never has more access than you do." }
            @if !keys.is_empty() {
                table class="list" {
                    tr { @for column in columns { th { (column) } } }
                    @for key in keys { (key_row(call, key)) }
                }
            }
            (post_form(call, "/account/create-key", "", new_key_fields(call)))
        }
    }
}

fn key_row(call: &CallerContext, key: &KeyBody) -> Markup {
    html! {
        tr {
            td { (Name(&key.name)) " " small { (Name(&key.id)) } }
            td { @if key.owner.is_empty() { "a service" } @else { (Name(&key.owner)) } }
            td { (Name(&key.scope)) }
            td { (Name(key.repositories.join(" "))) }
            td { (minute(key.used_at_ms)) }
            td { (minute(key.expires_at_ms)) }
            @match key.state.as_str() {
                "active" => td { (button(call, "/account/revoke-key", &key.id, "Revoke")) },
                state => td { (Text(state)) },
            }
        }
    }
}

fn new_key_fields(call: &CallerContext) -> Markup {
    html! {
        label {
            "Name "
            input name="name" required maxlength="64" pattern=" *[\\w\\-]+ *"
                title="Use only letters, digits, - and _";
        }
        (scopes(call))
        label {
            "Limit to repositories " input name="repositories" placeholder="github.com/acme/*";
        }
        label { "Expires (default: in 90 days) " input name="expires" type="date"; }
        button { "Create key" }
    }
}

fn logins(call: &CallerContext) -> Markup {
    let mut sessions = call.gate.active_sessions(call.caller.person_id());
    sessions.retain(|session| !session.of_browser);
    if sessions.is_empty() {
        return Markup::default();
    }
    html! {
        section class="box" {
            h2 { "CLI sessions" }
            table class="list" {
                @for session in &sessions {
                    tr {
                        th { (Name(&session.id)) }
                        td { (Name(&session.scope)) ", expires " (minute(session.expires_at_ms)) }
                        td { (button(call, "/account/end-login", &session.id, "Revoke")) }
                    }
                }
            }
        }
    }
}

fn scopes(call: &CallerContext) -> Markup {
    let allowed = Scope::ALL.into_iter().filter(|scope| *scope <= call.caller.rights.scope);
    html! {
        label { "Scope " select name="scope" { @for scope in allowed { option { (scope) } } } }
    }
}

/// Wraps `fields` in a form that posts them to `action`, along with `id` and the CSRF token.
fn post_form(call: &CallerContext, action: &'static str, id: &str, fields: Markup) -> Markup {
    html! {
        form method="post" action=(action) {
            input type="hidden" name="token" value=(Name(call.gate.form_token(&call.caller)));
            input type="hidden" name="id" value=(Name(id));
            (fields)
        }
    }
}

fn button(call: &CallerContext, action: &'static str, id: &str, text: &'static str) -> Markup {
    post_form(call, action, id, html! { button class="quiet" { (text) } })
}

/// Formats a time in UTC, to the minute. Zero means "never".
fn minute(at_ms: i64) -> String {
    match at_ms {
        0 => "never".to_owned(),
        at_ms => format!("{:.16} UTC", ax_common::time::format(at_ms).replace('T', " ")),
    }
}

/// Renders a page that must not be cached.
fn private(call: &CallerContext, title: &str, body: &Markup) -> Response {
    ([(CACHE_CONTROL, "no-store")], layout::page(Head { title, ..Head::of(call) }, body))
        .into_response()
}
