//! `/admin/repositories`: the list of repositories, and the form that adds one.

use super::{
    Section,
    form::{self, Fields, Form},
    repository::State,
    widgets::{ago, filter_form, heading, notice, paginate, table},
};
use crate::{
    Visit,
    html::{Name, address, number},
    layout::Tab,
    page,
};
use ax_access::Scope;
use ax_api::{
    endpoints::ADD_REPOSITORY,
    params::Params,
    repos::{KnownRepository, RegisterBody},
};
use ax_common::format_bytes;
use ax_http_api::{CallerContext, HttpState, known_repositories};
use ax_model::{CodedError, now_ms};
use axum::{Router, response::Response};
use maud::{Markup, html};

const PATH: &str = "/admin/repositories";
/// Number of repositories to request from the shards at a time. It is the API's largest page.
const BATCH: u32 = 10_000;

const ADD: Form = Form {
    section: Section::Repositories,
    path: "/admin/repositories/add",
    title: "Add repository",
    scope: Scope::Operator,
    initial: form::blank,
    fields: add_fields,
};

pub(super) fn routes() -> Router<HttpState> {
    ADD.routes(add).route(PATH, page(Tab::Code, list))
}

async fn list(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    Section::Repositories.check(call)?;
    let (mut all, is_partial) = load_all(call).await?;
    let (filter, state) = (params.text("filter").trim(), params.text("state"));
    let (has_any, wanted) = (!all.is_empty(), filter.to_lowercase());
    all.retain(|repo| repo.name.to_lowercase().contains(&wanted));
    let choice = state_choice(&all, state);
    all.retain(|repo| state.is_empty() || State::of(repo).name() == state);
    let (shown, pages) = paginate(&all, params, PATH, &[("filter", filter), ("state", state)])?;
    let rows = html! { @for repo in shown { (row(repo)) } };
    let columns = ["Name", "State", "Files", "Size", "Skipped", "Indexed"];
    let body = html! {
        (heading("Repositories", &ADD.link(call, "Add repository", "")))
        (notice(params, "remove", "Removal has started. Files are searchable until it finishes."))
        @if is_partial {
            p class="box warn" { "Some shards did not respond, so this list may be incomplete." }
        }
        div class="box" {
            @if has_any { (filter_form(PATH, "Filter by name", filter, &choice)) }
            @if !shown.is_empty() {
                (table("Repositories", &columns, &rows)) (pages)
            } @else if has_any {
                p { "No repositories match this filter." }
            } @else {
                p { "There are no repositories yet." }
            }
        }
    };
    Ok(Section::Repositories.page(call, "Repositories", &body))
}

/// Returns all repositories that the caller manages, and whether a shard's list is missing.
async fn load_all(call: &CallerContext) -> Result<(Vec<KnownRepository>, bool), CodedError> {
    let managed = call.clone().with_managed_repos().await?;
    let (mut all, mut is_partial) = (Vec::<KnownRepository>::new(), false);
    loop {
        let after = all.last().map(|repo| repo.name.clone()).unwrap_or_default();
        let (batch, listed) = known_repositories(&managed, &after, BATCH).await?;
        let is_last = !listed.more || batch.is_empty();
        is_partial |= !listed.missing.is_empty();
        all.extend(batch);
        if is_last {
            return Ok((all, is_partial));
        }
    }
}

/// Renders the filter for states, with the number of repositories in each.
fn state_choice(all: &[KnownRepository], chosen: &str) -> Markup {
    let count = |state: State| all.iter().filter(|repo| State::of(repo) == state).count() as u64;
    html! {
        select name="state" aria-label="State" {
            option value="" { "all states (" (number(all.len() as u64)) ")" }
            @for state in State::ALL {
                option value=(state.name()) selected[state.name() == chosen] {
                    (state.name()) " (" (number(count(state))) ")"
                }
            }
        }
    }
}

fn row(repo: &KnownRepository) -> Markup {
    let link = address("/admin/repository", &[("name", &repo.name)]);
    let state = State::of(repo);
    let progress = repo.progress.as_ref().filter(|_| state == State::Importing);
    let percent = progress.and_then(|progress| {
        progress.files_done.saturating_mul(100).checked_div(progress.files_total)
    });
    html! {
        tr {
            td class="wide" { a data-result href=(link) { (Name(&repo.name)) } }
            td { (state.badge()) @if let Some(percent) = percent { " " (percent.min(100)) "%" } }
            td { (number(repo.num_files)) }
            td { (format_bytes(repo.num_bytes)) }
            td { (number(repo.num_skipped)) }
            td { (ago(repo.indexed_at_ms)) }
        }
    }
}

fn add_fields(fields: &Fields<'_>) -> Markup {
    let source = "A clone URL, such as https://github.com/acme/shop.git. An admin can also enter \
                  an absolute path on the server.";
    let name = "By default, the name is derived from the source. With sign-in, only an admin can \
                set it.";
    let branches = "One glob per line, such as main or release/*. By default, all branches are \
                    indexed.";
    html! {
        (fields.required("source", "Source", source))
        (fields.text("name", "Name (optional)", name))
        (fields.list("branches", "Branches (optional)", branches))
        (fields.path_globs())
        (fields.checkbox("no_ignore", "Also index the ignored files of a plain directory"))
    }
}

async fn add(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.text("name").trim();
    // As in `ax repos add`, an empty field keeps the rule of an existing registration.
    let globs = |field: &str| Some(form::lines(&values, field)).filter(|all| !all.is_empty());
    let wanted = RegisterBody {
        source: values.text("source").trim().to_owned(),
        name: (!name.is_empty()).then(|| name.to_owned()),
        branches: form::lines(&values, "branches"),
        include_paths: globs("include_paths"),
        exclude_paths: globs("exclude_paths"),
        history: values.text("history").trim().to_owned(),
        use_ignore_files: values.switch("no_ignore")?.then_some(false),
        ..RegisterBody::default()
    };
    let (repo, audited) = call.write_api(ADD_REPOSITORY, [], wanted).await?;
    let now = now_ms().to_string();
    Ok(form::redirect(audited, "/admin/repository", &[("name", &repo.name), ("added", &now)]))
}
