//! The directory page, the tree next to a file, and the breadcrumbs above both.

use crate::{
    Visit,
    facets::repo_filter,
    html::{Name, address, file_address},
    overview, suggestions,
    version::Version,
};
use ax_api::params::parse_repo_name;
use ax_model::{Code, CodedError};
use ax_proto::search::{FoundPath, PathQuestion, Repository};
use ax_search::{
    lookups::{Lookups, NavigateAnswer},
    root::{Root, index_state::IndexState, unknown_repository},
};
use axum::response::{IntoResponse as _, Redirect, Response};
use futures::future::join_all;
use maud::{Markup, html};

/// Maximum number of entries on a directory page.
const PAGE: u32 = 1_000;
/// Maximum number of entries per directory in the tree.
const IN_TREE: u32 = 100;
/// Maximum number of a file's parent directories that the tree shows.
const DEPTH: usize = 8;

/// Lists the directory `path` of `repo` on `branch`, starting after the entry `after`.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let (root, params) = (&visit.state.root, &visit.params);
    let (name, branch) = (parse_repo_name(params.required("repo")?)?, params.text("branch"));
    let folder =
        format!("{}/", params.text("path").trim_matches('/')).trim_start_matches('/').to_owned();
    let question = PathQuestion {
        after: params.text("after").into(),
        ..question(name.as_str(), branch, &folder, PAGE)
    };
    let lookups = Lookups::new(root);
    let (repo, mut listed) = futures::try_join!(root.repository(&name), lookups.paths(question))?;
    // The summary lists every stale repository, but this page shows only one repository.
    listed.summary.stale = IndexState::new(root).repo_stale_sources(name.as_str());
    if listed.found.is_empty() && repo.is_none() {
        IndexState::new(root).require_imported(name.as_str()).await?;
        return Err(unknown_repository(&name)
            .hint("the start page lists all repositories and their import progress"));
    }
    if listed.found.is_empty() && !listed.summary.partial {
        return Err(CodedError::new(
            Code::UnknownFile,
            format!("`{name}` has no files in `/{folder}` on that branch"),
        ));
    }
    let repo = repo.unwrap_or_else(|| Repository { name: name.to_string(), ..Default::default() });
    let is_front_page = folder.is_empty() && params.text("after").is_empty();
    let summary = async {
        if is_front_page {
            overview::summary(&visit, &repo, branch).await
        } else {
            Markup::default()
        }
    };
    let (summary, readme) =
        futures::join!(summary, overview::readme(&visit, &name, branch, &listed.found));
    let body = html! {
        (crumbs(&repo, branch, &folder, "/tree"))
        (history_links(&visit, &repo, branch, &folder))
        (suggestions::partial(&listed.summary))
        (summary)
        div class="box" id="folder" { (list(&[(folder.clone(), listed)], &repo.name, branch, "")) }
        (readme.unwrap_or_default())
    };
    let query = format!("{} ", repo_filter(&repo.name));
    Ok(visit.page(&format!("{name}/{folder}"), &query, &body))
}

fn history_links(visit: &Visit, repo: &Repository, branch: &str, folder: &str) -> Markup {
    let is_git = repo.branches.iter().any(|branch| !branch.commit.is_empty());
    html! {
        @if is_git && visit.state.root.has_history() {
            div class="actions" id="history" {
                a href=(file_address("/log", [&repo.name, folder, branch], &[])) { "History" }
                a href=(address("/compare", &[("repo", &repo.name), ("rev", branch)])) { "Compare" }
            }
        }
    }
}

/// Redirects to the directory `path`, if it exists. A link in Markdown does not say whether it
/// points to a file or a directory.
pub(super) async fn redirect_to_directory(visit: &Visit) -> Option<Response> {
    let [repo, path, branch] = ["repo", "path", "branch"].map(|name| visit.params.text(name));
    let folder = format!("{}/", path.trim_matches('/'));
    let listed =
        Lookups::new(&visit.state.root).paths(question(repo, branch, &folder, 1)).await.ok()?;
    let link = file_address("/tree", [repo, path, branch], &[]);
    (!listed.found.is_empty()).then(|| Redirect::to(&link).into_response())
}

/// A directory and its entries.
type Level = (String, NavigateAnswer<FoundPath>);

/// The parent directories of a file, outermost first.
pub(super) struct Tree(Vec<Level>);

impl Tree {
    pub(super) async fn around(root: &Root, Version { repo, branch, path, .. }: &Version) -> Self {
        let ends = [0].into_iter().chain(path.match_indices('/').map(|(at, _)| at + 1));
        let ends: Vec<usize> = ends.collect();
        let mut levels = Vec::new();
        for end in &ends[ends.len().saturating_sub(DEPTH)..] {
            let folder = &path[..*end];
            let asked = question(&repo.name, branch, folder, IN_TREE);
            let listed = async move { Lookups::new(root).paths(asked).await };
            // Ignore errors: the file can be shown without the tree.
            levels.push(async move { (folder.to_owned(), listed.await.unwrap_or_default()) });
        }
        Self(join_all(levels).await)
    }

    pub(super) fn nav(&self, Version { repo, branch, path, .. }: &Version) -> Markup {
        html! {
            nav id="tree" aria-label="Files" {
                details open { summary { "Files" } (list(&self.0, &repo.name, branch, path)) }
            }
        }
    }
}

/// Renders the breadcrumbs for `path`, and links to the same `page` on other branches.
pub(super) fn crumbs(repo: &Repository, branch: &str, path: &str, page: &str) -> Markup {
    let link = |page, path| file_address(page, [&repo.name, path, branch], &[]);
    let parts = path.split_inclusive('/').scan(0, |end, part| {
        *end += part.len();
        Some((Name(part.trim_end_matches('/')), *end))
    });
    let shown = if branch.is_empty() { &repo.default_branch } else { branch };
    html! {
        div class="top" {
            h1 class="crumb" {
                a href=(link("/tree", "")) { (Name(&repo.name)) }
                @for (name, end) in parts {
                    " / "
                    @if end < path.len() { a href=(link("/tree", &path[..end])) { (name) } }
                    @else { b { (name) } }
                }
            }
            @if !shown.is_empty() { (branch_menu(repo, shown, path, page)) }
            a id="finder" href=(link("/files", "")) { "Find a file" }
        }
    }
}

fn branch_menu(repo: &Repository, shown: &str, path: &str, page: &str) -> Markup {
    let link = |branch| file_address(page, [&repo.name, path, branch], &[]);
    let left_out = repo.branches_left_out.len();
    html! {
        details class="branches" {
            summary { "Branch: " (Name(shown)) }
            ul {
                @for other in &repo.branches {
                    li { a href=(link(&other.name)) { (Name(&other.name)) } }
                }
                @if left_out > 0 { li class="note" { (left_out) " more not indexed" } }
            }
        }
    }
}

fn question(repo: &str, branch: &str, folder: &str, limit: u32) -> PathQuestion {
    let (repo, branch, folder) = (repo.into(), branch.into(), folder.into());
    PathQuestion { repo, branch, folder, limit, ..Default::default() }
}

/// Renders the first level, directories first, with the next level expanded inside it. `here` is
/// the path of the open file, or empty.
fn list(levels: &[Level], repo: &str, branch: &str, here: &str) -> Markup {
    let [(folder, listed), below @ ..] = levels else { return Markup::default() };
    let link = |page, path, after| file_address(page, [repo, path, branch], &[("after", after)]);
    let open = below.first().map_or(here, |(folder, _)| folder);
    let paths = listed.found.iter().map(|file| file.path.as_str()).chain([open]);
    let mut paths: Vec<&str> = paths.filter(|path| !path.is_empty()).collect();
    paths.sort_by_key(|path| (!path.ends_with('/'), *path));
    paths.dedup();
    html! {
        ul class="tree" {
            @for path in paths {
                @let (page, kind) =
                    if path.ends_with('/') { ("/tree", "folder") } else { ("/file", "leaf") };
                @let current = (path == here).then_some("page");
                li {
                    a class=(kind) href=(link(page, path, "")) aria-current=[current] {
                        (Name(path.strip_prefix(folder).unwrap_or(path)))
                    }
                    @if path == open { (list(below, repo, branch, here)) }
                }
            }
            @if let Some(last) = listed.found.last().filter(|_| listed.summary.more) {
                li { a href=(link("/tree", folder, &last.path)) { "Show more entries…" } }
            }
        }
    }
}
