//! `/monitors`: the caller's monitors, their events, and the forms that change them.

use super::{
    Section,
    form::{self, Fields, Form},
    widgets::{ago, badge, heading, notice, paginate, property, table},
};
use crate::{
    Visit,
    history::{commit_address, search::commits},
    html::{Name, Text, address},
    layout::Tab,
    page,
};
use ax_access::Scope;
use ax_api::{
    endpoints::{ADD_MONITOR, GET_MONITOR, LIST_MONITORS, REMOVE_MONITOR},
    monitors::{LoggedEventBody, MonitorBody, MonitorDetails, NewMonitor},
    params::Params,
};
use ax_http_api::{CallerContext, HttpState};
use ax_model::{Code, CodedError};
use ax_proto::monitors::TargetKind;
use ax_revisions::MonitorQueries;
use axum::{Router, response::Response};
use maud::{Markup, html};

const PATH: &str = "/monitors";
const SHOW: &str = "/monitors/show";
const PREVIEW: &str = "/monitors/preview";
const ADD: Form = Form {
    section: Section::Monitors,
    path: "/monitors/add",
    title: "Add monitor",
    scope: Scope::Search,
    initial: |_, query| form::values_from(&[("query", query)]),
    fields: add_fields,
};
const EDIT: Form = Form {
    path: "/monitors/edit",
    title: "Update monitor",
    initial: stored_values,
    fields: edit_fields,
    ..ADD
};
const REMOVE: Form = Form {
    path: "/monitors/remove",
    title: "Remove monitor",
    initial: stored_name,
    fields: remove_fields,
    ..ADD
};

pub(super) fn routes() -> Router<HttpState> {
    ADD.routes(|call, values| save(call, values, false))
        .merge(EDIT.routes(|call, values| save(call, values, true)))
        .merge(REMOVE.routes(remove))
        .route(PATH, page(Tab::Code, list))
        .route(SHOW, page(Tab::Code, show))
        .route(PREVIEW, page(Tab::Code, preview))
}

async fn list(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    Section::Monitors.check(call)?;
    let listed = call.read_api(LIST_MONITORS, [], &[]).await?;
    let (shown, pages) = paginate(&listed.monitors, params, PATH, &[])?;
    let rows = html! {
        @for monitor in shown {
            tr {
                td { a href=(address(SHOW, &[("id", &monitor.id)])) { (Name(&monitor.name)) } }
                td { (badge(monitor.state(), !monitor.problem.is_empty())) }
                td class="wide" { code { (Name(&monitor.query)) } }
                td { (Name(&monitor.owner)) }
            }
        }
    };
    let body = html! {
        (heading("Monitors", &ADD.link(call, "Add monitor", "")))
        (notice(params, "remove", "The monitor was removed."))
        div class="box" {
            p { "A monitor notifies you when a push adds or removes a match of its query." }
            (preview_form(""))
            @if !shown.is_empty() {
                (table("Monitors", &["Monitor", "State", "Query", "Owner"], &rows)) (pages)
            }
        }
    };
    Ok(Section::Monitors.page(call, "Monitors", &body))
}

fn preview_form(query: &str) -> Markup {
    html! {
        form class="filter" action=(PREVIEW) {
            input name="q" value=(Text(query)) required aria-label="Query to preview"
                placeholder="Query to preview" autocomplete="off" spellcheck="false";
            button { "Preview" }
        }
    }
}

async fn preview(visit: Visit) -> Result<Response, CodedError> {
    let call = &visit.state;
    let found = MonitorQueries::new(&call.root).preview_monitor(visit.query()).await?;
    let start = html! {
        (heading("Preview of a monitor", &ADD.link(call, "Add this monitor", &found.query)))
        div class="box" {
            (preview_form(&found.query))
            p id="summary" { (found.summary()) }
            (crate::suggestions::gaps(&found.coverage))
        (warnings(&found.warnings))
        }
    };
    let list = ax_telemetry::blocking(move || commits(&found.commits, 0)).await?;
    Ok(Section::Monitors.page(call, "Preview of a monitor", &html! { (start) (list) }))
}

async fn show(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    let MonitorDetails { monitor, events } =
        call.read_api(GET_MONITOR, [params.required("id")?], &[]).await?;
    let actions = html! {
        a class="button" href=(address(PREVIEW, &[("q", &monitor.query)])) { "Preview" } " "
        @if monitor.own { (EDIT.link(call, "Edit", &monitor.id)) " " }
        (REMOVE.link(call, "Remove", &monitor.id))
    };
    let rows = html! { @for event in &events { (event_row(event)) } };
    let body = html! {
        (heading(&monitor.name, &actions))
        (notice(params, "save", "The monitor was saved."))
        (warnings(&monitor.warnings))
        @if !monitor.problem.is_empty() {
            div class="box bad" role="alert" { p { (Name(&monitor.problem)) } }
        }
        div class="box" { (settings(&monitor)) }
        div class="box" {
            h2 { "Events" }
            @if events.is_empty() {
                p { "There are no events yet." }
            } @else {
                (table("Events", &["Time", "Commit", "Change", "Delivery"], &rows))
            }
        }
    };
    Ok(Section::Monitors.page(call, &monitor.name, &body))
}

fn settings(monitor: &MonitorBody) -> Markup {
    html! {
        dl class="properties" {
            (property("Query", &monitor.query))
            (property("State", monitor.state()))
            (property("Owner", &monitor.owner))
            (property("Webhooks", &monitor.webhooks.join(" ")))
            @if !monitor.webhooks.is_empty() { (property("Signing secret", &monitor.secret)) }
            (property("Slack", &monitor.slack.join(" ")))
            (property("Email", &monitor.emails.join(", ")))
        }
        @if !monitor.feed.is_empty() {
            p { a href=(Text(&monitor.feed)) { "Atom feed" } ". Anyone with this link can read it." }
        }
    }
}

fn event_row(logged: &LoggedEventBody) -> Markup {
    let LoggedEventBody { event, state, .. } = logged;
    let name = format!("{} {:.8}", event.repo, event.commit);
    html! {
        tr {
            td { (ago(event.at_ms)) }
            td { a href=(commit_address(&event.repo, &event.commit, "")) { (Name(name)) } }
            td class="wide" { (Name(event.summary())) }
            td class="wide" {
                (badge(state, matches!(state.as_str(), "retrying" | "failed")))
                @for failure in logged.failures() { br; (Name(failure)) }
            }
        }
    }
}

fn stored_values(call: &CallerContext, id: &str) -> Result<Params, CodedError> {
    let all = call.cluster.as_ref().map(|view| view.monitors.rows()).unwrap_or_default();
    let monitor = all.get(id).filter(|monitor| call.caller.owns(monitor.owner.as_ref()));
    let monitor = monitor.ok_or_else(|| CodedError::new(Code::NotFound, "monitor not found"))?;
    let addresses = |kind| {
        let targets = monitor.targets.iter().filter(|target| target.kind() == kind);
        targets.map(|target| target.address.as_str()).collect::<Vec<_>>().join("\n")
    };
    form::values_from(&[
        ("name", &monitor.name),
        ("query", &monitor.query),
        ("webhooks", &addresses(TargetKind::Webhook)),
        ("slack", &addresses(TargetKind::Slack)),
        ("emails", &addresses(TargetKind::Email)),
        ("paused", &monitor.paused.to_string()),
        ("declared", &monitor.declared.to_string()),
    ])
}

/// An admin can also remove the monitors of other users, which are identified by their IDs.
fn stored_name(call: &CallerContext, id: &str) -> Result<Params, CodedError> {
    let own = stored_values(call, id);
    form::values_from(&[
        ("id", id),
        ("name", own.as_ref().map_or(id, |values| values.text("name"))),
    ])
}

fn add_fields(fields: &Fields<'_>) -> Markup {
    html! { (fields.required("name", "Name", "The title of each message.")) (monitor_fields(fields)) }
}

fn edit_fields(fields: &Fields<'_>) -> Markup {
    html! {
        p { "Name: " (fields.subject()) (fields.hidden("declared")) }
        (monitor_fields(fields))
        (fields.checkbox("paused", "Pause this monitor"))
    }
}

fn monitor_fields(fields: &Fields<'_>) -> Markup {
    let query =
        "Matches added and removed lines. For added lines only, add select:commit.diff.added.";
    html! {
        (fields.required("query", "Query", query))
        (fields.list("emails", "Email addresses (optional)", "One address per line."))
        (fields.list("slack", "Slack webhooks (optional)", "One incoming webhook URL per line."))
        (fields.list("webhooks", "Signed webhooks (optional)", "One URL per line."))
    }
}

fn remove_fields(fields: &Fields<'_>) -> Markup {
    html! {
        p { "Remove " (fields.subject()) "? Pending deliveries are cancelled." }
        (fields.hidden("id"))
    }
}

async fn save(call: CallerContext, values: Params, replace: bool) -> Result<Response, CodedError> {
    let [webhooks, slack, emails] =
        ["webhooks", "slack", "emails"].map(|name| form::lines(&values, name));
    let [name, query] = ["name", "query"].map(|name| values.text(name).to_owned());
    let [paused, declared] = ["paused", "declared"].map(|name| values.text(name) == "true");
    let wanted = NewMonitor { name, query, webhooks, slack, emails, paused, declared, replace };
    let (saved, audited) = call.write_api(ADD_MONITOR, [], wanted).await?;
    Ok(form::redirect(audited, SHOW, &[("id", &saved.id), ("done", "save")]))
}

async fn remove(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let (_, audited) = call.write_api(REMOVE_MONITOR, [values.required("id")?], ()).await?;
    Ok(form::redirect(audited, PATH, &[("done", "remove")]))
}

fn warnings(texts: &[String]) -> Markup {
    html! { @for text in texts { div class="box warn" role="status" { p { (Name(text)) } } } }
}
