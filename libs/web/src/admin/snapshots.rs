//! `/admin/snapshots`: the snapshots, and the jobs that create, verify and delete them.

use super::{
    Section,
    form::{self, Fields, Form},
    widgets::{ago, badge, failure, heading, outcome, paginate, table},
};
use crate::{
    Visit,
    html::{Name, number},
    layout::Tab,
    page,
};
use ax_access::Scope;
use ax_api::{
    endpoints::{GET_JOB, LIST_SNAPSHOTS, SUBMIT_JOB},
    params::Params,
    snapshots::SnapshotSummary,
};
use ax_common::{format_age, format_bytes};
use ax_http_api::{CallerContext, HttpState};
use ax_model::{CodedError, without_secrets};
use ax_proto::jobs::{CreateSnapshot, Job, NamedSnapshot, Schedule, job::Task};
use axum::{Router, response::Response};
use maud::{Markup, html};

const LIST_PATH: &str = "/admin/snapshots";
const JOB_PATH: &str = "/admin/job";

const CREATE: Form = Form {
    section: Section::Snapshots,
    path: "/admin/snapshots/create",
    title: "Create snapshot",
    scope: Scope::Operator,
    initial: form::blank,
    fields: create_fields,
};
const VERIFY: Form = Form {
    path: "/admin/snapshots/verify",
    title: "Verify snapshot",
    initial: form::named,
    fields: verify_fields,
    ..CREATE
};
const DELETE: Form = Form {
    path: "/admin/snapshots/delete",
    title: "Delete snapshot",
    fields: delete_fields,
    ..VERIFY
};

pub(super) fn routes() -> Router<HttpState> {
    CREATE
        .routes(create)
        .merge(VERIFY.routes(verify))
        .merge(DELETE.routes(delete))
        .route(LIST_PATH, page(Tab::Code, list))
        .route(JOB_PATH, page(Tab::Code, show_job))
}

async fn list(visit: Visit) -> Result<Response, CodedError> {
    let call = &visit.state;
    let mut listed = call.read_api(LIST_SNAPSHOTS, [], &[]).await?;
    listed.snapshots.reverse();
    let (shown, pages) = paginate(&listed.snapshots, &visit.params, LIST_PATH, &[])?;
    let rows = html! { @for snapshot in shown { (row(call, snapshot)) } };
    let columns = ["Name", "Created", "Size", "Generation", "Actions"];
    let body = html! {
        (heading("Snapshots", &CREATE.link(call, "Create snapshot", "")))
        @if !listed.damaged.is_empty() {
            section class="box bad" {
                h2 { "Damaged snapshots" }
                p { "Garbage collection is paused until you delete these snapshots." }
                @for text in &listed.damaged { (failure(text)) }
            }
        }
        div class="box" {
            @if shown.is_empty() {
                p { "There are no snapshots yet." }
            } @else {
                (table("Snapshots", &columns, &rows)) (pages)
            }
        }
        p class="note" {
            (schedule(listed.schedule.as_ref()))
            " To schedule, copy or restore snapshots, see "
            a href="/docs/guides/backup.md" { "Back up and restore" } "."
        }
    };
    Ok(Section::Snapshots.page(call, "Snapshots", &body))
}

fn row(call: &CallerContext, snapshot: &SnapshotSummary) -> Markup {
    let name = snapshot.name.as_str();
    html! {
        tr {
            td class="wide" { (Name(name)) @if snapshot.automatic { " " (badge("expires", false)) } }
            td { (ago(snapshot.at_ms)) }
            td { (format_bytes(snapshot.stored_bytes)) }
            td { (number(snapshot.generation.into())) }
            td { (VERIFY.link(call, "Verify", name)) " " (DELETE.link(call, "Delete", name)) }
        }
    }
}

fn schedule(schedule: Option<&Schedule>) -> Markup {
    let Some(schedule) = schedule.filter(|schedule| schedule.every_seconds > 0) else {
        return html! { "No snapshots are scheduled." };
    };
    let every_ms = i64::try_from(schedule.every_seconds.saturating_mul(1000)).unwrap_or(i64::MAX);
    html! {
        "A snapshot is taken about every " (format_age(every_ms))
        @if !schedule.to.is_empty() { ", and copied to " (Name(without_secrets(&schedule.to))) }
        "."
    }
}

async fn show_job(visit: Visit) -> Result<Response, CodedError> {
    let call = &visit.state;
    Section::Snapshots.check(call)?;
    let id = visit.params.required("id")?;
    let job = call.read_api(GET_JOB, [id], &[]).await?;
    let title = match &job.task {
        Some(Task::CreateSnapshot(_)) => CREATE.title,
        Some(Task::VerifySnapshot(_)) => VERIFY.title,
        Some(Task::DeleteSnapshot(_)) => DELETE.title,
        _ => "Job",
    };
    let links = html! { a class="button" href=(LIST_PATH) { "View snapshots" } };
    let body = html! { (heading(title, &links)) (outcome(job.ended_at_ms == 0, &job_state(&job))) };
    Ok(Section::Snapshots.page(call, title, &body))
}

fn job_state(job: &Job) -> Markup {
    html! {
        @if let Some(fault) = &job.failure {
            p { (badge("failed", true)) }
            (failure(&format!("{}: {}", fault.code, fault.message)))
            @if !fault.hint.is_empty() { p { (Name(&fault.hint)) } }
        } @else if let Some(result) = &job.outcome {
            p { (badge("finished", false)) " " (Name(&result.summary)) }
        } @else if job.began_at_ms == 0 {
            p { (badge("waiting", false)) " The coordinator has not started the job yet." }
        } @else {
            p {
                (badge("running", false)) " " (Name(&job.step)) " "
                @if job.bytes_total > 0 {
                    progress aria-label="Job" max=(job.bytes_total) value=(job.bytes_done) {}
                    " " (format_bytes(job.bytes_done)) " of " (format_bytes(job.bytes_total))
                }
            }
        }
    }
}

fn create_fields(fields: &Fields<'_>) -> Markup {
    let name = "A snapshot without a name is named after its time, and expires.";
    html! {
        p { "The snapshot stays in the cluster's own store. It is not a backup until you copy it." }
        (fields.text("name", "Name (optional)", name))
    }
}

fn verify_fields(fields: &Fields<'_>) -> Markup {
    html! { p { "Read all segments of " (fields.subject()) ", and check that they are intact." } }
}

fn delete_fields(fields: &Fields<'_>) -> Markup {
    html! { p { "Delete " (fields.subject()) " from the cluster's store? You cannot undo this." } }
}

async fn create(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.text("name").trim().to_owned();
    submit(&call, Task::CreateSnapshot(CreateSnapshot { name, ..CreateSnapshot::default() })).await
}

async fn verify(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.text("name").to_owned();
    submit(&call, Task::VerifySnapshot(NamedSnapshot { name })).await
}

async fn delete(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.text("name").to_owned();
    submit(&call, Task::DeleteSnapshot(NamedSnapshot { name })).await
}

async fn submit(call: &CallerContext, task: Task) -> Result<Response, CodedError> {
    let (job, audited) = call.write_api(SUBMIT_JOB, [], task).await?;
    Ok(form::redirect(audited, JOB_PATH, &[("id", &job.id)]))
}
