//! `/admin/grants`: the grants of roles and repositories, and the forms that change them.

use super::{
    Section,
    form::{self, Fields, Form},
    widgets::{badge, heading, notice, paginate, table},
};
use crate::{Visit, html::Name, layout::Tab, page};
use ax_access::Scope;
use ax_api::{
    access::{GrantBody, NewGrant},
    endpoints::{ADD_GRANT, LIST_GRANTS, REMOVE_GRANT},
    params::Params,
};
use ax_http_api::{CallerContext, HttpState};
use ax_model::{Code, CodedError};
use ax_proto::access::Grant;
use axum::{Router, response::Response};
use maud::{Markup, html};

const PATH: &str = "/admin/grants";
const ROLES: [&str; 3] = ["reader", "operator", "admin"];

const ADD: Form = Form {
    section: Section::Grants,
    path: "/admin/grants/add",
    title: "Add grant",
    scope: Scope::Admin,
    initial: form::blank,
    fields: add_fields,
};
const EDIT: Form = Form {
    path: "/admin/grants/edit",
    title: "Update grant",
    initial: stored_values,
    fields: edit_fields,
    ..ADD
};
const REMOVE: Form = Form {
    path: "/admin/grants/remove",
    title: "Remove grant",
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
    let listed = call.read_api(LIST_GRANTS, [], &[]).await?;
    let (shown, pages) = paginate(&listed.grants, params, PATH, &[])?;
    let rows = html! { @for grant in shown { (row(call, grant)) } };
    let columns = ["Name", "Applies to", "Role", "Repositories", "Actions"];
    let links = html! { @if call.gate.watch().is_some() { (ADD.link(call, "Add grant", "")) } };
    let body = html! {
        (heading("Grants", &links))
        (notice(params, "save", "The grant was saved."))
        (notice(params, "remove", "The grant was removed."))
        @if !listed.enforced {
            p class="box warn" {
                "Anyone can read every repository. Grants apply only after you "
                a href="/docs/guides/sign-in.md" { "set up sign-in" } "."
            }
        }
        div class="box" {
            @if shown.is_empty() {
                p { "There are no grants yet." }
            } @else {
                (table("Grants", &columns, &rows)) (pages)
            }
        }
    };
    Ok(Section::Grants.page(call, "Grants", &body))
}

fn row(call: &CallerContext, named: &GrantBody) -> Markup {
    let (name, grant) = (named.name.as_str(), &named.grant);
    html! {
        tr {
            td { (Name(name)) }
            td class="wide" {
                @if grant.everybody { "everybody" }
                (names("groups: ", &grant.groups))
                (names("users: ", &grant.users))
            }
            td { (Name(role(grant))) }
            td class="wide" {
                @if role(grant) == "admin" { "all" }
                (names("", &grant.repositories))
                (names("only from connections: ", &grant.connections))
                @if grant.public { div { "only public repositories" } }
            }
            td {
                @if named.declared {
                    (badge("in the configuration", false))
                } @else {
                    (EDIT.link(call, "Edit", name)) " " (REMOVE.link(call, "Remove", name))
                }
            }
        }
    }
}

fn names(prefix: &str, all: &[String]) -> Markup {
    html! { @if !all.is_empty() { div { (prefix) (Name(all.join(", "))) } } }
}

/// Returns the role in the spelling of [`ROLES`]. A grant stores the role as it was given.
fn role(grant: &Grant) -> String {
    match grant.role.trim() {
        "" => ROLES[0].to_owned(),
        given => given.to_lowercase(),
    }
}

fn stored_values(call: &CallerContext, name: &str) -> Result<Params, CodedError> {
    let records = call.gate.watch().map(|watch| watch.read());
    let grant = records.as_ref().and_then(|all| all.grants.get(name)?.value.grant.as_ref());
    let grant = grant.ok_or_else(|| CodedError::new(Code::NotFound, "grant not found"))?;
    form::values_from(&[
        ("name", name),
        ("groups", &grant.groups.join("\n")),
        ("users", &grant.users.join("\n")),
        ("everybody", &grant.everybody.to_string()),
        ("role", &role(grant)),
        ("repositories", &grant.repositories.join("\n")),
        ("connections", &grant.connections.join("\n")),
        ("public", &grant.public.to_string()),
    ])
}

fn add_fields(fields: &Fields<'_>) -> Markup {
    html! { (fields.required("name", "Name", "Letters, digits, - and _.")) (grant_fields(fields)) }
}

fn edit_fields(fields: &Fields<'_>) -> Markup {
    html! { p { "Name: " (fields.subject()) } (grant_fields(fields)) }
}

fn grant_fields(fields: &Fields<'_>) -> Markup {
    let roles = "Operators manage the cluster. Admins also manage access, and read everything.";
    let globs = "One glob per line, such as github.com/acme/*. Use ** for all repositories.";
    html! {
        (fields.select("role", "Role", roles, &ROLES))
        fieldset {
            legend { "Applies to" }
            (fields.list("groups", "Groups", "One per line, as your identity provider names them."))
            (fields.list("users", "Users", "One subject or verified email address per line."))
            (fields.checkbox("everybody", "Every signed-in user and every API key"))
        }
        fieldset {
            legend { "Repositories that meet all of these conditions" }
            (fields.list("repositories", "Names", globs))
            (fields.list("connections", "Connections", "One connection name per line."))
            (fields.checkbox("public", "Public on the code host"))
        }
    }
}

async fn add(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    save(&call, &values, false).await.map_err(|fault| {
        if fault.code == Code::AccessConflict && fault.field == "name" {
            fault.hint("choose another name, or edit the existing grant")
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
    let grant = Grant {
        groups: form::lines(values, "groups"),
        users: form::lines(values, "users"),
        everybody: values.switch("everybody")?,
        role: values.text("role").to_owned(),
        connections: form::lines(values, "connections"),
        repositories: form::lines(values, "repositories"),
        public: values.switch("public")?,
    };
    let wanted = NewGrant { name: values.text("name").trim().to_owned(), grant, replace };
    let (_, audited) = call.write_api(ADD_GRANT, [], wanted).await?;
    Ok(form::redirect(audited, PATH, &[("done", "save")]))
}

fn remove_fields(fields: &Fields<'_>) -> Markup {
    html! {
        p {
            "Remove " (fields.subject()) "? Its users and their API keys lose the access that it "
            "gives. If your own role comes from this grant, you lose that role too."
        }
    }
}

async fn remove(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.required("name")?;
    let (_, audited) = call.write_api(REMOVE_GRANT, [name], ()).await?;
    Ok(form::redirect(audited, PATH, &[("done", "remove")]))
}
