//! `/account`: who somebody is, their keys, sessions and code hosts; and the page that lets `ax login` in.

use crate::{
    Visit,
    html::{Html, plural},
    layout::{self, Head, Tab},
    page, problem, sign_in,
};
use ax_access::{Scope, id_of_hash};
use ax_api::{
    access::{AccountBody, CallerBody, CreatedKey, KeyBody, NewKey},
    params::Params,
};
use ax_model::{Code, Fault};
use ax_query_node_auth::{Audited, Credential};
use ax_query_node_http::{CallerContext, HttpState, body_of, me};
use axum::{
    Json, Router,
    extract::{Request, State},
    response::{IntoResponse, Redirect, Response},
    routing::{MethodRouter, post},
};
use http::header::{CACHE_CONTROL, SET_COOKIE};
use serde_json::{Value, json};

pub fn routes() -> Router<HttpState> {
    Router::new()
        .route(
            "/account",
            page(Tab::Code, |visit| async move { show(&visit.state, &Html::default()).await }),
        )
        .route("/account/login", page(Tab::Code, ask_login).merge(form(confirm_login)))
        .route("/account/create-key", form(create_key))
        .route("/account/revoke-key", form(revoke_key))
        .route("/account/end-login", form(end_login))
        .route("/account/unlink", form(unlink))
        .route("/account/sign-out", form(sign_out))
}

/// A route that takes a form of our own page.
fn form<F>(act: fn(CallerContext, Params) -> F) -> MethodRouter<HttpState>
where
    F: Future<Output = Result<Response, Fault>> + Send + 'static,
{
    post(move |State(state): State<HttpState>, request: Request| async move {
        let (head, body) = request.into_parts();
        let call = match CallerContext::of(&state, &head.extensions) {
            Ok(call) => call,
            Err(fault) => return sign_in::refused(&state, &head, &fault),
        };
        let done = async {
            let fields = Params::lenient(Some(&String::from_utf8_lossy(
                &body_of(Request::new(body)).await?,
            )))?;
            state.gate.check_form(&call.caller, &head.headers, fields.text("token"))?;
            act(call.clone(), fields).await
        };
        done.await.unwrap_or_else(|fault| problem::page(Head::of(&call), &fault))
    })
}

async fn create_key(call: CallerContext, fields: Params) -> Result<Response, Fault> {
    let wanted = NewKey {
        name: fields.text("name").to_owned(),
        scope: Some(Scope::stored(fields.text("scope"))),
        repositories: fields
            .text("repositories")
            .split_whitespace()
            .map(|it| it.trim_end_matches(',').to_owned())
            .collect(),
        expires: Some(fields.text("expires").to_owned()),
        service: false,
    };
    let CreatedKey { secret, key } = call.gate.create_key(&call.caller, wanted).await?;
    let mut html = Html::default();
    html.fill(
        "<section class=\"box warn\" role=\"status\"><h2>The key {}</h2><p>Copy it now: it is not shown again. \
         Programs take it from <code>AX_TOKEN</code>.</p><pre id=\"secret\" tabindex=\"0\">{}</pre></section>",
        &[&key.name, &secret],
    );
    Ok((Audited::with(json!({"key": key})), show(&call, &html).await?).into_response())
}

async fn revoke_key(call: CallerContext, fields: Params) -> Result<Response, Fault> {
    Ok(done(json!({"key": call.gate.revoke_key(&call.caller, fields.text("id")).await?})))
}

async fn end_login(call: CallerContext, fields: Params) -> Result<Response, Fault> {
    call.gate.end_session(&call.caller, fields.text("id")).await?;
    Ok(done(json!({"session": format!("{:.8}", fields.text("id"))})))
}

async fn unlink(call: CallerContext, fields: Params) -> Result<Response, Fault> {
    call.gate.unlink(&call.caller, fields.text("id")).await?;
    Ok(done(json!({"host": fields.text("id")})))
}

async fn sign_out(call: CallerContext, _: Params) -> Result<Response, Fault> {
    call.gate.end_session(&call.caller, call.caller.credential.describe().1).await?;
    let (cookie, cache) =
        ([(SET_COOKIE, call.gate.set_session_cookie(""))], [("clear-site-data", "\"cache\"")]);
    Ok((cookie, cache, Redirect::to("/auth/signed-out")).into_response())
}

fn done(details: Value) -> Response {
    (Audited::with(details), Redirect::to("/account")).into_response()
}

async fn ask_login(visit: Visit) -> Result<Response, Fault> {
    let (call, hash) = (&visit.state, visit.params.text("key"));
    let cut = || {
        Fault::new(Code::BadRequest, "the address is cut off")
            .hint("open all of what `ax login` printed")
    };
    let mut html = Html::default();
    html.fill(
        "<section class=\"box account\"><h1>Let <code>ax</code> act as {}?</h1>\
         <p>Go on only if you have just run <code>ax login</code> yourself, and it shows <b>{}</b>. \
         If somebody sent you this address, they would read what you may read.</p>",
        &[&call.caller.name, &id_of_hash(hash).ok_or_else(cut)?],
    );
    begin_form(&mut html, call, "/account/login", hash);
    scopes(&mut html, call).raw("<button>Let it in</button></form></section>");
    Ok(private(call, "ax login", &html))
}

async fn confirm_login(call: CallerContext, fields: Params) -> Result<Response, Fault> {
    let (hash, scope) = (fields.text("id"), Scope::stored(fields.text("scope")));
    call.gate.confirm_login(&call.caller, hash, scope).await?;
    let mut html = Html::default();
    html.raw("<div class=\"hero\"><h1><code>ax</code> is signed in</h1><p>Go back to the terminal.</p></div>");
    let audited = Audited::with(json!({"session": id_of_hash(hash), "scope": scope}));
    Ok((audited, private(&call, "ax login", &html)).into_response())
}

async fn show(call: &CallerContext, notice: &Html) -> Result<Response, Fault> {
    if !call.caller.credential.is_browser_credential() {
        let fault = Fault::new(Code::NotFound, "this page is for people who have signed in");
        return Err(fault.hint("docs/access.md says how to switch that on"));
    }
    let Json(me) = me(call.clone()).await.map_err(|it| it.0)?;
    let mut html = Html::default();
    html.raw("<div class=\"account\">").add(notice);
    who(&mut html, call, &me);
    if !me.accounts.is_empty() {
        html.raw("<section class=\"box\"><h2>Code hosts</h2><p>Link an account to search what you may read there.</p><table class=\"list\">");
        me.accounts.iter().for_each(|it| account(&mut html, call, it));
        html.raw("</table></section>");
    }
    keys(&mut html, call, &call.gate.keys_of(&call.caller)?);
    logins(&mut html, call);
    Ok(private(call, "Your account", html.raw("</div>")))
}

fn who(html: &mut Html, call: &CallerContext, me: &CallerBody) {
    html.fill("<section class=\"box\"><h1>{}</h1><table class=\"list\"><tr><th>Role</th><td>{}</td></tr><tr><th>Reads</th><td>", &[&me.name, &me.scope.role()]);
    match me.num_repositories {
        None => html.raw("all repositories"),
        Some(num) => {
            html.number(num as u64).raw(plural(num as u64, " repository", " repositories"))
        }
    };
    let listed =
        |names: &[String]| if names.is_empty() { "none".to_owned() } else { names.join(", ") };
    let groups = me.person.as_ref().map_or(&[][..], |it| &it.groups);
    html.fill(
        "</td></tr><tr><th>Groups</th><td>{}</td></tr><tr><th>Grants</th><td>{}</td></tr></table>",
        &[&listed(groups), &listed(&me.grants)],
    );
    if let Credential::Cookie(_) = call.caller.credential {
        button(html, call, "/account/sign-out", "", "Sign out");
    }
    html.raw("</section>");
}

fn account(
    html: &mut Html,
    call: &CallerContext,
    AccountBody { host, login, listed_at_ms, failure }: &AccountBody,
) {
    html.fill("<tr><th>{}</th><td>", &[host]);
    if !login.is_empty() {
        html.fill(
            "{}, read {} <span class=\"bad\"><b>{}</b></span>",
            &[login, &minute(*listed_at_ms), failure],
        );
    }
    html.fill(
        "</td><td><a href=\"/auth/link/{}\">{}</a></td><td>",
        &[host, &if login.is_empty() { "Link" } else { "Link again" }],
    );
    if !login.is_empty() {
        button(html, call, "/account/unlink", host, "Unlink");
    }
    html.raw("</td></tr>");
}

fn keys(html: &mut Html, call: &CallerContext, keys: &[KeyBody]) {
    html.raw("<section class=\"box\"><h2>API keys</h2><p>For programs and agents. A key never reaches further than you.</p>");
    if !keys.is_empty() {
        html.raw(
            "<table class=\"list\"><tr><th>Name</th><th>Owner</th><th>Scope</th><th>Repositories</th><th>Last use</th>\
             <th>Ends</th><th>State</th></tr>",
        );
        for key in keys {
            let owner = if key.owner.is_empty() { "a service" } else { &key.owner };
            html.fill(
                "<tr><td>{} <small>{}</small></td><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>",
                &[&key.name, &key.id, &owner, &key.scope, &key.repositories.join(" "), &minute(key.used_at_ms), &minute(key.expires_at_ms)],
            );
            match key.state.as_str() {
                "active" => button(html, call, "/account/revoke-key", &key.id, "Revoke"),
                ended => drop(html.text(ended)),
            }
            html.raw("</td></tr>");
        }
        html.raw("</table>");
    }
    begin_form(html, call, "/account/create-key", "");
    html.raw("<label>Name <input name=\"name\" required maxlength=\"64\" pattern=\" *[\\w\\-]+ *\" title=\"Letters, digits, - and _\"></label>");
    scopes(html, call).raw(
        "<label>Only repositories <input name=\"repositories\" placeholder=\"github.com/acme/*\"></label>\
         <label>Ends, or in 90 days <input name=\"expires\" type=\"date\"></label><button>Make a key</button></form></section>",
    );
}

fn logins(html: &mut Html, call: &CallerContext) {
    let mut sessions = call.gate.sessions_of(call.caller.person_id());
    sessions.retain(|it| !it.of_browser);
    if sessions.is_empty() {
        return;
    }
    html.raw("<section class=\"box\"><h2>Terminals</h2><table class=\"list\">");
    for session in sessions {
        html.fill(
            "<tr><th>{}</th><td>{}, until {}</td><td>",
            &[&session.id, &session.scope, &minute(session.expires_at_ms)],
        );
        button(html, call, "/account/end-login", &session.id, "End");
        html.raw("</td></tr>");
    }
    html.raw("</table></section>");
}

fn scopes<'a>(html: &'a mut Html, call: &CallerContext) -> &'a mut Html {
    html.raw("<label>Scope <select name=\"scope\">");
    for scope in Scope::ALL.into_iter().filter(|it| *it <= call.caller.rights.scope) {
        html.fill("<option>{}</option>", &[&scope]);
    }
    html.raw("</select></label>")
}

fn begin_form(html: &mut Html, call: &CallerContext, action: &'static str, id: &str) {
    html.fill(
        "<form method=\"post\" action=\"{}\"><input type=\"hidden\" name=\"token\" value=\"{}\">\
         <input type=\"hidden\" name=\"id\" value=\"{}\">",
        &[&action, &call.gate.form_token(&call.caller), &id],
    );
}

fn button(
    html: &mut Html,
    call: &CallerContext,
    action: &'static str,
    id: &str,
    text: &'static str,
) {
    begin_form(html, call, action, id);
    html.raw("<button class=\"quiet\">").raw(text).raw("</button></form>");
}

/// A time in UTC.
fn minute(at_ms: i64) -> String {
    match at_ms {
        0 => "never".to_owned(),
        at_ms => format!("{:.16} UTC", ax_common::time::format(at_ms).replace('T', " ")),
    }
}

/// A page that no cache may keep.
fn private(call: &CallerContext, title: &str, html: &Html) -> Response {
    ([(CACHE_CONTROL, "no-store")], layout::page(Head { title, ..Head::of(call) }, html))
        .into_response()
}
