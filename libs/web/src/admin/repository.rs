//! `/admin/repository`: one repository's progress, error and missing files, and its removal.

use super::{
    Section,
    form::{self, Fields, Form},
    widgets::{ROWS, ago, badge, failure, heading, outcome, property, table},
};
use crate::{
    Visit,
    html::{Name, address, number, quantity},
    layout::Tab,
    page,
};
use ax_access::Scope;
use ax_api::{
    endpoints::{GET_REPOSITORY, LIST_SKIPPED, REMOVE_REPOSITORY},
    params::Params,
    repos::{KnownRepository, ProgressBody, SkippedBody},
};
use ax_common::{format_age, format_bytes};
use ax_http_api::{CallerContext, HttpState};
use ax_model::{Code, CodedError, now_ms};
use axum::{Router, response::Response};
use maud::{Markup, html};

const PATH: &str = "/admin/repository";
/// How long a new registration may take to reach every query node.
const APPEARS_WITHIN_MS: u64 = 30_000;
/// Maximum number of branches to name.
const MAX_BRANCHES: usize = 20;

const REMOVE: Form = Form {
    section: Section::Repositories,
    path: "/admin/repositories/remove",
    title: "Remove repository",
    scope: Scope::Operator,
    initial: form::named,
    fields: remove_fields,
};

/// The state of a repository, combined from its registration, its import and the index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Failing,
    Importing,
    Waiting,
    Indexed,
    Removing,
    Unregistered,
}

impl State {
    pub(super) const ALL: [Self; 6] = [
        Self::Failing,
        Self::Importing,
        Self::Waiting,
        Self::Indexed,
        Self::Removing,
        Self::Unregistered,
    ];

    pub(super) fn of(repo: &KnownRepository) -> Self {
        let phase = repo.progress.as_ref().map_or("", |progress| progress.phase.as_str());
        let used = repo.progress.as_ref().and_then(|progress| progress.registration_number);
        let is_outdated = used.is_some_and(|number| number < repo.registration_number);
        match (repo.state.as_str(), phase) {
            ("removing", _) => Self::Removing,
            ("unregistered", _) => Self::Unregistered,
            _ if is_outdated => Self::Waiting,
            _ if repo.failing || phase == "failed" => Self::Failing,
            ("indexed", "" | "done") => Self::Indexed,
            (_, "") => Self::Waiting,
            _ => Self::Importing,
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Failing => "failing",
            Self::Importing => "importing",
            Self::Waiting => "waiting",
            Self::Indexed => "indexed",
            Self::Removing => "removing",
            Self::Unregistered => "unregistered",
        }
    }

    pub(super) fn badge(self) -> Markup {
        badge(self.name(), matches!(self, Self::Failing | Self::Unregistered))
    }

    fn meaning(self) -> &'static str {
        match self {
            Self::Failing => "The last import failed, or is missing files.",
            Self::Importing => "The repository is being imported.",
            Self::Waiting => "The import has not started yet.",
            Self::Indexed => "The repository is searchable.",
            Self::Removing => "The repository's files are being removed from the index.",
            Self::Unregistered => "The repository is never updated. Add it again, or remove it.",
        }
    }
}

pub(super) fn routes() -> Router<HttpState> {
    REMOVE.routes(remove).route(PATH, page(Tab::Code, show))
}

async fn show(visit: Visit) -> Result<Response, CodedError> {
    let (call, params) = (&visit.state, &visit.params);
    Section::Repositories.check(call)?;
    let name = params.required("name")?;
    let repo = match call.read_api(GET_REPOSITORY, [name], &[]).await {
        Err(fault) if fault.code == Code::UnknownRepository && is_just_added(params) => {
            KnownRepository { name: name.to_owned(), ..KnownRepository::default() }
        }
        found => found?,
    };
    let is_readable = call.root.may_read(name);
    let skipped = if repo.num_skipped == 0 {
        Markup::default()
    } else if is_readable {
        let limit = ROWS.to_string();
        let query = [("after", params.text("after")), ("limit", limit.as_str())];
        match call.read_api(LIST_SKIPPED, [name], &query).await {
            Ok(listed) => skipped_files(name, &listed),
            Err(fault) => failure(&fault.to_string()),
        }
    } else {
        html! { p { "You cannot read this repository, so its file names are hidden." } }
    };
    let links = html! {
        @if is_readable && repo.num_files > 0 {
            a class="button" href=(address("/tree", &[("repo", name)])) { "Browse files" }
        }
        (REMOVE.link(call, "Remove", name))
    };
    let body = html! {
        (heading(name, &links))
        (progress(&repo))
        (details(&repo))
        (excluded_paths(&repo))
        @if repo.num_skipped > 0 { section class="box" { h2 { "Skipped files" } (skipped) } }
    };
    Ok(Section::Repositories.page(call, name, &body))
}

fn is_just_added(params: &Params) -> bool {
    let added = params.text("added").parse::<i64>();
    added.is_ok_and(|at_ms| now_ms().abs_diff(at_ms) < APPEARS_WITHIN_MS)
}

fn progress(repo: &KnownRepository) -> Markup {
    let state = State::of(repo);
    let is_empty = state == State::Indexed && repo.empty;
    let meaning = if is_empty { "The repository has no files to search." } else { state.meaning() };
    let content = html! {
        p { (state.badge()) " " (meaning) }
        @for warning in &repo.warnings { p { b { "Warning:" } " " (Name(warning)) } }
        @if let Some(import) = &repo.progress {
            @if state == State::Importing { (current_step(import)) }
            @if !import.failure.is_empty() { (failure(&import.failure)) }
        }
    };
    outcome(matches!(state, State::Waiting | State::Importing), &content)
}

fn current_step(import: &ProgressBody) -> Markup {
    let (done, total) = (import.files_done, import.files_total);
    html! {
        p {
            @if import.phase == "done" {
                "All files have been read, and are being indexed."
            } @else if total == 0 {
                "Step: " (Name(&import.phase))
            } @else {
                progress aria-label="Import" max=(total) value=(done) {}
                " " (number(done)) " of " (number(total)) " files"
                @if import.remaining_ms > 0 { ", about " (format_age(import.remaining_ms)) " left" }
            }
        }
    }
}

fn details(repo: &KnownRepository) -> Markup {
    let branches: Vec<String> = repo.branches.iter().map(|branch| branch.name.clone()).collect();
    let declared = repo.declared.then_some("declared in a file");
    let metadata: Vec<&str> = repo.facts.names().chain(declared).collect();
    html! {
        section class="box" {
            h2 { "Details" }
            dl class="properties" {
                (property("Source", &repo.source))
                (property("Default branch", &repo.default_branch))
                (property("Indexed branches", &first_names(&branches)))
                (property("Other branches", &first_names(&repo.branches_left_out)))
                (property("Include globs", &repo.include_paths.join(", ")))
                (property("Exclude globs", &repo.exclude_paths.join(", ")))
            @if let Some(history) = &repo.history { (property("History index", &history.to_string())) }
                (property("Files", &number(repo.num_files)))
                (property("Skipped files", &number(repo.num_skipped)))
                (property("Indexed text", &format_bytes(repo.num_bytes)))
                (property("Metadata", &metadata.join(", ")))
                dt { "Last indexed" } dd { (ago(repo.indexed_at_ms)) }
            }
        }
    }
}

fn first_names(names: &[String]) -> String {
    let (shown, rest) = names.split_at(names.len().min(MAX_BRANCHES));
    match rest.len() {
        0 => shown.join(", "),
        more => format!("{} and {} more", shown.join(", "), number(more as u64)),
    }
}

fn excluded_paths(repo: &KnownRepository) -> Markup {
    if repo.excluded.is_empty() && repo.more_excluded.is_empty() {
        return Markup::default();
    }
    let rows = html! {
        @for entry in &repo.excluded {
            tr {
                td class="wide" { (Name(&entry.path)) }
                td class="wide" { (Name(&entry.reason)) }
            }
        }
        @for count in &repo.more_excluded {
            tr {
                td class="wide" { (quantity(count.num_paths, "unlisted path", "unlisted paths")) }
                td class="wide" { (Name(&count.reason)) }
            }
        }
    };
    html! {
        section class="box" {
            h2 { "Excluded paths" }
            p class="note" {
                "These paths are not in the index. See "
                a href="/docs/guides/choose-files.md" { "Choose which files are indexed" } "."
            }
            (table("Excluded paths", &["Path", "Rule"], &rows))
        }
    }
}

fn skipped_files(name: &str, listed: &SkippedBody) -> Markup {
    let rows = html! {
        @for file in &listed.skipped {
            tr {
                td class="wide" { (Name(&file.path)) }
                td { (Name(&file.reason)) }
                td { (format_bytes(file.num_bytes)) }
            }
        }
    };
    let last = listed.skipped.last().filter(|_| listed.more);
    let next = last.map(|file| address(PATH, &[("name", name), ("after", &file.path)]));
    html! {
        p class="note" {
            "The paths of these files are searchable, but their text is not. The manual explains "
            a href="/docs/guides/repositories.md#find-out-why-a-file-is-not-searchable" {
                "each reason"
            }
            "."
            @if listed.partial { " Some shards did not respond, so this list may be incomplete." }
        }
        @if !listed.skipped.is_empty() {
            (table("Skipped files", &["Path", "Reason", "Size"], &rows))
        }
        @if let Some(url) = next {
            div class="pages" { a class="button" rel="next" href=(url) { "Next" } }
        }
    }
}

fn remove_fields(fields: &Fields<'_>) -> Markup {
    html! {
        p { "Remove " (fields.subject()) " from the index? Its source is not changed." }
        p {
            "If a connection or a configuration file added the repository, exclude it there too. "
            "Otherwise the connection or the file adds it again."
        }
    }
}

async fn remove(call: CallerContext, values: Params) -> Result<Response, CodedError> {
    let name = values.required("name")?;
    let (_, audited) = call.write_api(REMOVE_REPOSITORY, [name], ()).await?;
    Ok(form::redirect(audited, "/admin/repositories", &[("done", "remove")]))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repo(state: &str, phase: &str, failing: bool) -> KnownRepository {
        let progress = ProgressBody {
            phase: phase.to_owned(),
            files_done: 250,
            files_total: 1000,
            ..ProgressBody::default()
        };
        KnownRepository {
            state: state.to_owned(),
            failing,
            progress: (!phase.is_empty()).then_some(progress),
            ..KnownRepository::default()
        }
    }

    #[test]
    fn repository_is_indexed_only_when_the_index_has_it_and_nothing_failed() {
        for (state, phase, failing, expected) in [
            ("registered", "", false, State::Waiting),
            ("registered", "done", false, State::Importing),
            ("indexed", "emitting", false, State::Importing),
            ("indexed", "done", false, State::Indexed),
            ("indexed", "", false, State::Indexed),
            ("indexed", "done", true, State::Failing),
            ("removing", "failed", true, State::Removing),
            ("unregistered", "", false, State::Unregistered),
        ] {
            assert_eq!(State::of(&repo(state, phase, failing)), expected, "{state} {phase}");
        }
    }

    #[test]
    fn changed_registration_waits_for_its_own_import() {
        let mut changed = repo("indexed", "done", false);
        changed.registration_number = 7;
        for (used, expected) in
            [(Some(6), State::Waiting), (Some(7), State::Indexed), (None, State::Indexed)]
        {
            changed.progress.as_mut().unwrap().registration_number = used;
            assert_eq!(State::of(&changed), expected, "{used:?}");
        }
    }

    #[test]
    fn repository_without_files_is_not_called_searchable() {
        let warnings = vec!["no commits".to_owned()];
        let empty = KnownRepository { empty: true, warnings, ..repo("indexed", "done", false) };
        let shown = progress(&empty).into_string();
        assert!(shown.contains("no files to search") && shown.contains("no commits"), "{shown}");
        assert!(!shown.contains("is searchable"), "{shown}");
    }

    #[test]
    fn only_a_running_import_shows_progress_and_refreshes() {
        let shown = |phase: &str| progress(&repo("indexed", phase, false)).into_string();
        for part in ["250 of 1,000 files", "data-pending"] {
            assert!(shown("emitting").contains(part) && !shown("done").contains(part), "{part}");
        }
    }
}
