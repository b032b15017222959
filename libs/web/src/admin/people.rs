//! `/admin/people`: the users who have signed in, their access, and the form that signs one out.

use super::{
    Section,
    form::{self, Fields, Form},
    widgets::{ago, filter_form, heading, notice, paginate, property, table},
};
use crate::{
    Visit,
    html::{Name, address, number, quantity},
    layout::Tab,
    page,
};
use ax_access::Scope;
use ax_api::{
    access::{AccountBody, PersonBody},
    endpoints::{GET_PERSON, LIST_PEOPLE, SIGN_OUT_PERSON},
    params::Params,
};
use ax_http_api::{CallerContext, HttpState};
use ax_model::{Code, CodedError};
use axum::{Router, response::Response};
use maud::{Markup, html};

const LIST_PATH: &str = "/admin/people";
const DETAILS_PATH: &str = "/admin/person";

/// The form's `name` is the user's ID, because display names are not unique.
const SIGN_OUT: Form = Form {
    section: Section::People,
    path: "/admin/people/sign-out",
    title: "Sign out user",
    scope: Scope::Admin,
    initial: sign_out_values,
    fields: sign_out_fields,
};

pub(super) fn routes() -> Router<HttpState> {
    SIGN_OUT
        .routes(sign_out)
        .route(LIST_PATH, page(Tab::Code, list))
        .route(DETAILS_PATH, page(Tab::Code, show))
}

async fn list(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    let mut all = call.read_api(LIST_PEOPLE, [], &[]).await?.people;
    let filter = params.text("filter").trim();
    let (has_any, wanted) = (!all.is_empty(), filter.to_lowercase());
    all.retain(|person| {
        let mut texts = [&person.name, &person.email].into_iter().chain(&person.groups);
        texts.any(|text| text.to_lowercase().contains(&wanted))
    });
    let (shown, pages) = paginate(&all, params, LIST_PATH, &[("filter", filter)])?;
    let rows = html! { @for person in shown { (row(person)) } };
    let label = "Filter by name, email or group";
    let body = html! {
        (heading("People", &Markup::default()))
        (notice(params, "sign-out", "The user was signed out, and their API keys were revoked."))
        div class="box" {
            @if has_any { (filter_form(LIST_PATH, label, filter, &Markup::default())) }
            @if !shown.is_empty() {
                (table("People", &["Name", "Email", "Groups", "Last sign-in"], &rows)) (pages)
            } @else if has_any {
                p { "Nobody matches this filter." }
            } @else {
                p { "Nobody has signed in yet." }
            }
        }
    };
    Ok(Section::People.page(call, "People", &body))
}

fn row(person: &PersonBody) -> Markup {
    let link = address(DETAILS_PATH, &[("id", &person.id)]);
    html! {
        tr {
            td class="wide" { a data-result href=(link) { (Name(&person.name)) } }
            td { (Name(&person.email)) }
            td { (number(person.groups.len() as u64)) }
            td { (last_sign_in(person)) }
        }
    }
}

fn last_sign_in(person: &PersonBody) -> Markup {
    html! { @if person.seen_at_ms == 0 { "signed out" } @else { (ago(person.seen_at_ms)) } }
}

async fn show(visit: Visit) -> Result<Response, CodedError> {
    let call = &visit.state;
    Section::People.check(call)?;
    let id = visit.params.required("id")?;
    let access = call.read_api(GET_PERSON, [id], &[]).await?;
    let person = access.person.unwrap_or_default();
    let readable = match access.num_repositories {
        None => "all repositories".to_owned(),
        Some(count) => quantity(count as u64, "repository", "repositories"),
    };
    let accounts: Vec<String> = access.accounts.iter().map(describe_account).collect();
    let body = html! {
        (heading(&person.name, &SIGN_OUT.link(call, "Sign out", &person.id)))
        div class="box" {
            dl class="properties" {
                (property("Role", access.scope.role()))
                (property("Can read", &readable))
                (property("Grants", &joined(&access.grants)))
                (property("Groups", &joined(&person.groups)))
                (property("Code hosts", &accounts.join("; ")))
                (property("Email", &person.email))
                (property("Subject", &person.subject))
                (property("ID", &person.id))
                dt { "Last sign-in" } dd { (last_sign_in(&person)) }
            }
        }
    };
    Ok(Section::People.page(call, &person.name, &body))
}

fn joined(names: &[String]) -> String {
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

fn describe_account(account: &AccountBody) -> String {
    let AccountBody { host, login, failure, .. } = account;
    match (login.as_str(), failure.as_str()) {
        ("", _) => format!("{host}: not linked"),
        (_, "") => format!("{host}: {login}"),
        _ => format!("{host}: {login} ({failure})"),
    }
}

fn sign_out_values(call: &CallerContext, id: &str) -> Result<Params, CodedError> {
    let records = call.gate.watch().map(|watch| watch.read());
    let person = records.as_ref().and_then(|all| all.people.get(id));
    let person = person.ok_or_else(|| CodedError::new(Code::NotFound, "user not found"))?;
    form::values_from(&[("name", id), ("display_name", &person.value.name)])
}

fn sign_out_fields(fields: &Fields<'_>) -> Markup {
    html! {
        (fields.hidden("name"))
        (fields.hidden("display_name"))
        p {
            "End all sessions of " b { (Name(fields.values.text("display_name"))) }
            ", revoke their API keys and unlink their code host accounts?"
        }
        p { "The user can sign in again, unless you also remove them at your identity provider." }
    }
}

async fn sign_out(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let id = values.required("name")?;
    let (_, audited) = call.write_api(SIGN_OUT_PERSON, [id], ()).await?;
    Ok(form::redirect(audited, LIST_PATH, &[("done", "sign-out")]))
}
