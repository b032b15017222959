//! `/saved`: the saved searches, and the forms that change them.

use super::{
    Section,
    form::{self, Fields, Form},
    widgets::{heading, notice, paginate, table},
};
use crate::{
    Visit,
    html::{Name, address},
    layout::Tab,
    page,
};
use ax_access::Scope;
use ax_api::{
    endpoints::{ADD_SAVED_SEARCH, LIST_SAVED_SEARCHES, REMOVE_SAVED_SEARCH},
    monitors::{NewSavedSearch, SavedSearchBody},
    params::Params,
};
use ax_http_api::{CallerContext, HttpState, saved_searches};
use ax_model::{Code, CodedError};
use axum::{Router, response::Response};
use maud::{Markup, html};

const PATH: &str = "/saved";
const ON_START_PAGE: usize = 12;
const ADD: Form = Form {
    section: Section::Saved,
    path: "/saved/add",
    title: "Save search",
    scope: Scope::Search,
    initial: |_, query| form::values_from(&[("name", &format!("{query:.100}")), ("query", query)]),
    fields: add_fields,
};
const EDIT: Form = Form {
    path: "/saved/edit",
    title: "Update search",
    initial: stored_values,
    fields: edit_fields,
    ..ADD
};
const REMOVE: Form =
    Form { path: "/saved/remove", title: "Remove search", fields: remove_fields, ..EDIT };

pub(super) fn routes() -> Router<HttpState> {
    ADD.routes(|call, values| save(call, values, false))
        .merge(EDIT.routes(|call, values| save(call, values, true)))
        .merge(REMOVE.routes(remove))
        .route(PATH, page(Tab::Code, list))
}

/// Renders the first saved searches, for the start page.
pub(crate) fn links(call: &CallerContext) -> Markup {
    let searches = saved_searches(call);
    html! {
        @if !searches.is_empty() {
            p class="chips" id="saved" {
                "Saved"
                @for search in searches.iter().take(ON_START_PAGE) { (link(search)) }
                a href=(PATH) { "All saved searches…" }
            }
        }
    }
}

fn link(search: &SavedSearchBody) -> Markup {
    html! { a href=(address("/", &[("q", &search.query)])) { (Name(&search.name)) } }
}

async fn list(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    let listed = call.read_api(LIST_SAVED_SEARCHES, [], &[]).await?;
    let (shown, pages) = paginate(&listed.searches, params, PATH, &[])?;
    let is_admin = call.caller.require(Scope::Admin).is_ok();
    let rows = html! {
        @for search in shown {
            tr {
                td { (link(search)) }
                td class="wide" { code { (Name(&search.query)) } }
                td { @if search.shared { (Name(&search.owner)) } }
                td {
                    @if search.own { (EDIT.link(call, "Edit", &search.id)) " " }
                    @if search.own || is_admin { (REMOVE.link(call, "Remove", &search.id)) }
                }
            }
        }
    };
    let body = html! {
        (heading("Saved searches", &ADD.link(call, "Add search", "")))
        (notice(params, "save", "The search was saved."))
        (notice(params, "remove", "The search was removed."))
        div class="box" {
            @if shown.is_empty() {
                p { "There are no saved searches yet. Run a search, and select Save." }
            } @else {
                (table("Saved searches", &["Name", "Query", "Shared by", "Actions"], &rows)) (pages)
            }
        }
    };
    Ok(Section::Saved.page(call, "Saved searches", &body))
}

fn stored_values(call: &CallerContext, id: &str) -> Result<Params, CodedError> {
    let found = saved_searches(call).into_iter().find(|search| search.id == id);
    let found = found.ok_or_else(|| CodedError::new(Code::NotFound, "saved search not found"))?;
    form::values_from(&[
        ("id", id),
        ("name", &found.name),
        ("query", &found.query),
        ("shared", &found.shared.to_string()),
    ])
}

fn add_fields(fields: &Fields<'_>) -> Markup {
    html! { (fields.required("name", "Name", "Shown on the start page.")) (search_fields(fields)) }
}

fn edit_fields(fields: &Fields<'_>) -> Markup {
    html! { p { "Name: " (fields.subject()) } (search_fields(fields)) }
}

fn search_fields(fields: &Fields<'_>) -> Markup {
    html! {
        (fields.required("query", "Query", "Each user sees only the results that they may read."))
        (fields.checkbox("shared", "Show the name and the query to all users"))
    }
}

fn remove_fields(fields: &Fields<'_>) -> Markup {
    html! { p { "Remove " (fields.subject()) "?" } (fields.hidden("id")) }
}

async fn save(call: CallerContext, values: Params, replace: bool) -> Result<Response, CodedError> {
    let [name, query] = ["name", "query"].map(|name| values.text(name).to_owned());
    let wanted = NewSavedSearch { name, query, shared: values.text("shared") == "true", replace };
    let (_, audited) = call.write_api(ADD_SAVED_SEARCH, [], wanted).await?;
    Ok(form::redirect(audited, PATH, &[("done", "save")]))
}

async fn remove(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let (_, audited) = call.write_api(REMOVE_SAVED_SEARCH, [values.required("id")?], ()).await?;
    Ok(form::redirect(audited, PATH, &[("done", "remove")]))
}
