//! `/admin/connections`: code host connections, their syncs, and the forms that change them.

use super::{
    Section,
    form::{self, Fields, Form},
    widgets::{ago, badge, failure, heading, notice, outcome, paginate, property, table},
};
use crate::{
    Visit,
    html::{Name, address, number, quantity},
    layout::Tab,
    page,
};
use ax_access::Scope;
use ax_api::{
    connections::{ConnectionBody, NewConnection},
    endpoints::{
        ADD_CONNECTION, GET_CONNECTION, GET_CONNECTION_TASK, LIST_CONNECTIONS, REMOVE_CONNECTION,
        SUBMIT_CONNECTION_TASK,
    },
    params::Params,
};
use ax_common::time;
use ax_http_api::{CallerContext, HttpState};
use ax_model::{Code, CodedError, now_ms};
use ax_proto::connections::{ConnectionRequest, ConnectionSettings, Exclusions};
use axum::{Router, response::Response};
use maud::{Markup, html};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const LIST_PATH: &str = "/admin/connections";
const DETAILS_PATH: &str = "/admin/connection";
const TASK_PATH: &str = "/admin/connection/task";

const ADD: Form = Form {
    section: Section::Connections,
    path: "/admin/connections/add",
    title: "Add connection",
    scope: Scope::Admin,
    initial: form::blank,
    fields: add_fields,
};
const SYNC: Form = Form {
    path: "/admin/connections/sync",
    title: "Sync connection",
    initial: form::named,
    fields: sync_fields,
    ..ADD
};
const REMOVE: Form = Form {
    path: "/admin/connections/remove",
    title: "Remove connection",
    fields: remove_fields,
    ..SYNC
};

pub(super) fn routes() -> Router<HttpState> {
    ADD.routes(add)
        .merge(SYNC.routes(sync))
        .merge(REMOVE.routes(remove))
        .route(LIST_PATH, page(Tab::Code, list))
        .route(DETAILS_PATH, page(Tab::Code, show))
        .route(TASK_PATH, page(Tab::Code, show_task))
}

async fn list(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    let all = call.read_api(LIST_CONNECTIONS, [], &[]).await?.connections;
    let (shown, pages) = paginate(&all, params, LIST_PATH, &[])?;
    let rows = html! { @for connection in shown { (row(connection)) } };
    let columns = ["Name", "State", "Kind", "Repositories", "Last complete sync"];
    let body = html! {
        (heading("Connections", &ADD.link(call, "Add connection", "")))
        (notice(params, "remove", "The connection was removed. Its repositories are being removed."))
        div class="box" {
            @if all.is_empty() {
                p {
                    "There are no connections. A connection adds and removes the repositories of "
                    "a code host for you. See "
                    a href="/docs/guides/connections.md" { "Connect a code host" } "."
                }
            } @else {
                (table("Connections", &columns, &rows)) (pages)
            }
        }
    };
    Ok(Section::Connections.page(call, "Connections", &body))
}

fn row(connection: &ConnectionBody) -> Markup {
    let link = address(DETAILS_PATH, &[("name", &connection.name)]);
    html! {
        tr {
            td { a data-result href=(link) { (Name(&connection.name)) } }
            td { (state_badge(connection)) }
            td { (Name(&connection.settings.kind)) }
            td { (number(connection.num_repositories as u64)) }
            td { (ago(connection.state.complete_at_ms)) }
        }
    }
}

fn state_badge(connection: &ConnectionBody) -> Markup {
    let state = &connection.state;
    if state.limited_until_ms.max(state.paused_until_ms) > now_ms() {
        badge("rate-limited", true)
    } else if !state.failure.is_empty() || state.num_failing > 0 {
        badge("failing", true)
    } else if state.counts.get("hold").is_some_and(|count| *count > 0) {
        badge("removals held", true)
    } else if connection.settings.paused {
        badge("paused", false)
    } else if state.tried_at_ms == 0 {
        badge("waiting", false)
    } else {
        badge("synced", false)
    }
}

async fn show(visit: Visit) -> Result<Response, CodedError> {
    let call = &visit.state;
    Section::Connections.check(call)?;
    let name = visit.params.required("name")?;
    let connection = call.read_api(GET_CONNECTION, [name], &[]).await?;
    let links = html! {
        (SYNC.link(call, "Sync", name))
        @if !connection.declared { (REMOVE.link(call, "Remove", name)) }
    };
    let settings = json!(connection.settings);
    let body = html! {
        (heading(name, &links))
        (last_sync(&connection))
        section class="box" {
            h2 { "Settings" }
            @if connection.declared {
                p class="note" { "This connection is declared in the configuration. Change it there." }
            }
            dl class="properties" {
                @for (key, value) in settings.as_object().into_iter().flatten() {
                    (property(key, &describe(value)))
                }
            }
        }
    };
    Ok(Section::Connections.page(call, name, &body))
}

fn last_sync(connection: &ConnectionBody) -> Markup {
    let state = &connection.state;
    let until_ms = state.limited_until_ms.max(state.paused_until_ms);
    let content = html! {
        p {
            (state_badge(connection)) " "
            (quantity(connection.num_repositories as u64, "repository", "repositories"))
            ". Last complete sync: " (ago(state.complete_at_ms)) "."
        }
        (action_counts(&state.counts))
        @if !state.failure.is_empty() { (failure(&state.failure)) }
        @if until_ms > now_ms() { p { "Requests resume at " (time::format(until_ms)) "." } }
        @if state.num_failing > 0 {
            p { (quantity(u64::from(state.num_failing), "repository", "repositories")) " could not be fetched. For example:" }
            (failure(&state.fetch_failure))
        }
    };
    outcome(state.tried_at_ms == 0 && !connection.settings.paused, &content)
}

fn action_counts(counts: &BTreeMap<String, u32>) -> Markup {
    let all: Vec<String> =
        counts.iter().map(|(action, count)| format!("{action} {count}")).collect();
    html! { @if !all.is_empty() { p { "Actions: " (Name(all.join(", "))) "." } } }
}

/// Formats the value of a setting. A default value gives an empty string.
fn describe(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Bool(true) => "yes".to_owned(),
        Value::Number(count) if count.as_u64() != Some(0) => count.to_string(),
        Value::Array(items) => items.iter().map(describe).collect::<Vec<_>>().join(", "),
        Value::Object(fields) => {
            let described = fields.iter().map(|(key, value)| (key, describe(value)));
            let set = described.filter(|(_, text)| !text.is_empty());
            set.map(|(key, text)| format!("{key}: {text}")).collect::<Vec<_>>().join("; ")
        }
        _ => String::new(),
    }
}

async fn show_task(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    Section::Connections.check(call)?;
    let (name, id) = (params.required("name")?, params.required("id")?);
    let task = call.read_api(GET_CONNECTION_TASK, [name, id], &[]).await?;
    let is_preview = task.request.as_ref().is_some_and(|request| request.action == "plan");
    let title = format!("{} of {name}", if is_preview { "Preview" } else { "Sync" });
    let content = html! {
        @if task.ended_at_ms == 0 {
            p { (badge("running", false)) " The repositories are being listed." }
        } @else if task.failure.is_empty() {
            p { (badge("finished", false)) @if is_preview { " Nothing was changed." } }
        } @else {
            p { (badge("failed", true)) }
            (failure(&task.failure))
        }
        (action_counts(&task.counts))
    };
    let (shown, pages) = paginate(&task.entries, params, TASK_PATH, &[("name", name), ("id", id)])?;
    let rows = html! {
        @for entry in shown {
            tr {
                td { (Name(&entry.action)) }
                td class="wide" { (Name(&entry.name)) }
                td class="wide" { (Name(&entry.reason)) }
            }
        }
    };
    let back = address(DETAILS_PATH, &[("name", name)]);
    let links = html! { a class="button" href=(back) { "View connection" } };
    let body = html! {
        (heading(&title, &links))
        (outcome(task.ended_at_ms == 0, &content))
        @if !shown.is_empty() {
            div class="box" { (table("Actions", &["Action", "Repository", "Reason"], &rows)) (pages) }
        }
    };
    Ok(Section::Connections.page(call, &title, &body))
}

fn add_fields(fields: &Fields<'_>) -> Markup {
    let kind = "Choose list for a fixed list of clone URLs.";
    let url = "Leave empty for the public service of that kind, such as github.com.";
    let token = "A token with read access. It requires an https:// host, and is never shown again.";
    let orgs = "One per line. For other hosts, enter groups, workspaces or projects.";
    html! {
        (fields.required("name", "Name", "Lowercase letters, digits, - and _."))
        (fields.select("kind", "Kind", kind, &ax_hosts::KINDS))
        (fields.text("url", "Host URL", url))
        (fields.secret("token", "Token", token))
        (fields.text("user", "Token's account", "Only some hosts require the account's name."))
        fieldset {
            legend { "Repositories to include" }
            (fields.list("orgs", "Organisations", orgs))
            (fields.list("users", "Users", "One per line."))
            (fields.list("repos", "Other repositories", "One glob per line, such as acme/api-*."))
            (fields.list("urls", "Clone URLs", "One per line. Only for the kind list."))
            (fields.checkbox("forks", "Exclude forks"))
            (fields.checkbox("archived", "Exclude archived repositories"))
        }
        (fields.path_globs())
        (fields.checkbox("replace", "Replace all settings of an existing connection with this name"))
    }
}

async fn add(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let wanted = new_connection(&values)?;
    let added = call.write_api(ADD_CONNECTION, [], wanted).await;
    let (connection, audited) = added.map_err(|fault| {
        if fault.code == Code::ConnectionExists {
            fault.hint("choose another name, or select the option to replace the connection")
        } else {
            fault
        }
    })?;
    Ok(form::redirect(audited, DETAILS_PATH, &[("name", &connection.name)]))
}

fn new_connection(values: &Params) -> Result<NewConnection, CodedError> {
    let text = |name: &str| values.text(name).trim().to_owned();
    let (forks, archived) = (values.switch("forks")?, values.switch("archived")?);
    let settings = ConnectionSettings {
        kind: text("kind"),
        url: text("url"),
        token: text("token"),
        user: text("user"),
        orgs: form::lines(values, "orgs"),
        users: form::lines(values, "users"),
        repos: form::lines(values, "repos"),
        urls: form::lines(values, "urls"),
        include_paths: form::lines(values, "include_paths"),
        exclude_paths: form::lines(values, "exclude_paths"),
        history: values.text("history").trim().to_owned(),
        exclude: Some(Exclusions { forks, archived, ..Exclusions::default() }),
        ..ConnectionSettings::default()
    };
    Ok(NewConnection { name: text("name"), settings, replace: values.switch("replace")? })
}

fn sync_fields(fields: &Fields<'_>) -> Markup {
    html! {
        p { "List the repositories of " (fields.subject()) " now, and add or remove them to match." }
        (fields.checkbox("preview", "Only preview the changes"))
        (fields.checkbox("allow_removals", "Allow removing more than 10% of the repositories"))
    }
}

async fn sync(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.required("name")?;
    let action = if values.switch("preview")? { "plan" } else { "sync" };
    let request = ConnectionRequest {
        action: action.to_owned(),
        allow_removals: values.switch("allow_removals")?,
        ..ConnectionRequest::default()
    };
    let (task, audited) = call.write_api(SUBMIT_CONNECTION_TASK, [name], request).await?;
    Ok(form::redirect(audited, TASK_PATH, &[("name", name), ("id", &task.id)]))
}

fn remove_fields(fields: &Fields<'_>) -> Markup {
    html! {
        p {
            "Remove " (fields.subject()) ", and remove all of its repositories from the index? "
            "Nothing changes on the code host."
        }
    }
}

async fn remove(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.required("name")?;
    let (_, audited) = call.write_api(REMOVE_CONNECTION, [name], ()).await?;
    Ok(form::redirect(audited, LIST_PATH, &[("done", "remove")]))
}
