//! `/admin/sets`: the named sets of repositories, and the forms that change them.

use super::{
    Section,
    form::{self, Fields, Form},
    widgets::{heading, notice, paginate, table},
};
use crate::{Visit, html::Name, layout::Tab, page, sets::link};
use ax_access::Scope;
use ax_api::{
    endpoints::{ADD_SET, LIST_SETS, REMOVE_SET},
    params::Params,
    sets::{NewSet, SetBody},
};
use ax_http_api::{CallerContext, HttpState};
use ax_model::{Code, CodedError};
use axum::{Router, response::Response};
use maud::{Markup, html};

const PATH: &str = "/admin/sets";

const ADD: Form = Form {
    section: Section::Sets,
    path: "/admin/sets/add",
    title: "Add set",
    scope: Scope::Operator,
    initial: form::blank,
    fields: add_fields,
};
const EDIT: Form = Form {
    path: "/admin/sets/edit",
    title: "Update set",
    initial: stored_values,
    fields: edit_fields,
    ..ADD
};
const REMOVE: Form = Form {
    path: "/admin/sets/remove",
    title: "Remove set",
    initial: form::named,
    fields: remove_fields,
    ..ADD
};

pub(super) fn routes() -> Router<HttpState> {
    ADD.routes(add)
        .merge(EDIT.routes(edit))
        .merge(REMOVE.routes(remove))
        .route(PATH, page(Tab::Code, list))
}

async fn list(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    Section::Sets.check(call)?;
    let listed = call.read_api(LIST_SETS, [], &[]).await?;
    let (shown, pages) = paginate(&listed.sets, params, PATH, &[])?;
    let rows = html! { @for set in shown { (row(call, set)) } };
    let columns = ["Set", "Description", "Repositories", "Actions"];
    let body = html! {
        (heading("Repository sets", &ADD.link(call, "Add set", "")))
        (notice(params, "save", "The set was saved."))
        (notice(params, "remove", "The set was removed."))
        div class="box" {
            @if shown.is_empty() {
                p {
                    "There are no sets yet. A set names a group of repositories, which users "
                    "search with " code { "set:NAME" } "."
                }
            } @else {
                (table("Repository sets", &columns, &rows)) (pages)
            }
        }
    };
    Ok(Section::Sets.page(call, "Repository sets", &body))
}

fn row(call: &CallerContext, set: &SetBody) -> Markup {
    let name = set.name.as_str();
    html! {
        tr {
            td { (link(name)) }
            td class="wide" { (Name(&set.description)) }
            td class="wide" { (Name(set.repositories.join(", "))) }
            td { (EDIT.link(call, "Edit", name)) " " (REMOVE.link(call, "Remove", name)) }
        }
    }
}

fn stored_values(call: &CallerContext, name: &str) -> Result<Params, CodedError> {
    let rows = call.cluster.as_ref().map(|view| view.sets.rows()).unwrap_or_default();
    let set = rows.get(name).filter(|set| !set.removed);
    let set = set.ok_or_else(|| CodedError::new(Code::NotFound, "set not found"))?;
    let globs = set.repositories.join("\n");
    form::values_from(&[
        ("name", name),
        ("description", set.description.as_str()),
        ("repositories", globs.as_str()),
    ])
}

fn add_fields(fields: &Fields<'_>) -> Markup {
    let help = "A letter, followed by letters, digits, - and _.";
    html! { (fields.required("name", "Name", help)) (set_fields(fields)) }
}

fn edit_fields(fields: &Fields<'_>) -> Markup {
    html! { p { "Name: " (fields.subject()) } (set_fields(fields)) }
}

fn set_fields(fields: &Fields<'_>) -> Markup {
    let description = "Everyone who may read a repository in the set sees the description.";
    let globs = "One full name or glob per line, such as github.com/acme/web-*.";
    html! {
        (fields.text("description", "Description (optional)", description))
        (fields.list("repositories", "Repositories", globs))
    }
}

fn remove_fields(fields: &Fields<'_>) -> Markup {
    html! {
        p {
            "Remove " (fields.subject()) "? Queries that use the set will fail. Its repositories "
            "stay indexed."
        }
    }
}

async fn add(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    save(&call, &values, false).await.map_err(|fault| {
        if fault.code == Code::SetExists {
            fault.hint("choose another name, or edit the existing set")
        } else {
            fault
        }
    })
}

async fn edit(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    save(&call, &values, true).await
}

async fn save(
    call: &CallerContext,
    values: &Params,
    replace: bool,
) -> Result<Response, CodedError> {
    let wanted = NewSet {
        name: values.text("name").trim().to_owned(),
        description: values.text("description").to_owned(),
        repositories: form::lines(values, "repositories"),
        replace,
    };
    let (_, audited) = call.write_api(ADD_SET, [], wanted).await?;
    Ok(form::redirect(audited, PATH, &[("done", "save")]))
}

async fn remove(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.required("name")?;
    let (_, audited) = call.write_api(REMOVE_SET, [name], ()).await?;
    Ok(form::redirect(audited, PATH, &[("done", "remove")]))
}
