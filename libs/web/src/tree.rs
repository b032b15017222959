//! Folders: the page of one, the tree beside a file, and the breadcrumbs above both.

use crate::{
    Visit, advice,
    facets::repo_filter,
    html::{Html, address},
    layout::{self, Head},
    version::Version,
};
use ax_model::{Code, Fault};
use ax_proto::search::{FoundPath, PathQuestion, Repository};
use ax_query_node_http::repo_of;
use ax_query_node_search::root::{NavigateAnswer, Root, unknown_repository};
use axum::response::Response;
use futures::future::join_all;

/// Entries of the page of a folder.
const PAGE: u32 = 1_000;
/// Entries of each folder in the tree.
const IN_TREE: u32 = 100;
/// Folders above a file that the tree shows.
const DEPTH: usize = 8;

/// Lists the folder `path` of `repo` on `branch`, from `after`.
pub(super) async fn show(visit: Visit) -> Result<Response, Fault> {
    let (root, params) = (&visit.state.root, &visit.params);
    let (name, branch) = (repo_of(params.required("repo")?)?, params.text("branch"));
    let folder =
        format!("{}/", params.text("path").trim_matches('/')).trim_start_matches('/').to_owned();
    let question = PathQuestion {
        after: params.text("after").into(),
        ..question(name.as_str(), branch, &folder, PAGE)
    };
    let (repo, listed) = futures::try_join!(root.repository(&name), root.paths(question))?;
    if listed.found.is_empty() && repo.is_none() {
        return Err(unknown_repository(&name)
            .hint("the start page lists them, with the progress of their imports"));
    }
    if listed.found.is_empty() && !listed.summary.partial {
        return Err(Fault::new(
            Code::UnknownFile,
            format!("`{name}` has no files in `/{folder}` on that branch"),
        ));
    }
    let repo = repo.unwrap_or_else(|| Repository { name: name.to_string(), ..Default::default() });
    let mut html = Html::default();
    crumbs(&mut html, &repo, branch, &folder, "/tree");
    advice::partial(&mut html, &listed.summary);
    html.raw("<div class=\"box\" id=\"folder\">");
    list(&mut html, &[(folder.clone(), listed)], &repo.name, branch, "");
    html.raw("</div>");
    let query = format!("{} ", repo_filter(&repo.name));
    Ok(layout::page(
        Head { title: &format!("{name}/{folder}"), query: &query, ..Head::of(&visit.state) },
        &html,
    ))
}

/// A folder and what is in it.
type Level = (String, NavigateAnswer<FoundPath>);

/// The folders above a file, outermost first.
pub(super) struct Tree(Vec<Level>);

impl Tree {
    pub(super) async fn around(root: &Root, Version { repo, branch, path, .. }: &Version) -> Self {
        let ends: Vec<usize> =
            [0].into_iter().chain(path.match_indices('/').map(|(at, _)| at + 1)).collect();
        let folders: Vec<String> = ends[ends.len().saturating_sub(DEPTH)..]
            .iter()
            .map(|end| path[..*end].to_owned())
            .collect();
        let calls: Vec<_> = folders
            .iter()
            .map(|it| root.paths(question(&repo.name, branch, it, IN_TREE)))
            .collect();
        // The file is shown anyway.
        Self(
            folders
                .into_iter()
                .zip(join_all(calls).await.into_iter().map(Result::unwrap_or_default))
                .collect(),
        )
    }

    pub(super) fn write(&self, html: &mut Html, version: &Version) {
        html.raw("<nav id=\"tree\" aria-label=\"Files\"><details open><summary>Files</summary>");
        list(html, &self.0, &version.repo.name, &version.branch, &version.path);
        html.raw("</details></nav>");
    }
}

/// The way to a file or folder, and links to the same `page` on the other branches.
pub(super) fn crumbs(html: &mut Html, repo: &Repository, branch: &str, path: &str, page: &str) {
    let link = |page, path, branch| {
        address(page, &[("repo", &repo.name), ("path", path), ("branch", branch)])
    };
    html.fill(
        "<div class=\"top\"><h1 class=\"crumb\"><a href=\"{}\">{}</a>",
        &[&link("/tree", "", branch), &repo.name],
    );
    let mut end = 0;
    for part in path.split_inclusive('/') {
        end += part.len();
        match (part.trim_end_matches('/'), end < path.len()) {
            (name, true) => html
                .fill(" / <a href=\"{}\">{}</a>", &[&link("/tree", &path[..end], branch), &name]),
            (name, false) => html.fill(" / <b>{}</b>", &[&name]),
        };
    }
    html.raw("</h1>");
    let shown = if branch.is_empty() { &repo.default_branch } else { branch };
    if !shown.is_empty() {
        html.fill("<details class=\"branches\"><summary>Branch: {}</summary><ul>", &[&shown]);
        for other in &repo.branches {
            html.fill(
                "<li><a href=\"{}\">{}</a></li>",
                &[&link(page, path, &other.name), &other.name],
            );
        }
        if !repo.branches_left_out.is_empty() {
            html.fill(
                "<li class=\"note\">{} more are not indexed</li>",
                &[&repo.branches_left_out.len()],
            );
        }
        html.raw("</ul></details>");
    }
    html.fill("<a id=\"finder\" href=\"{}\">Find a file</a></div>", &[&link("/files", "", branch)]);
}

fn question(repo: &str, branch: &str, folder: &str, limit: u32) -> PathQuestion {
    PathQuestion {
        repo: repo.into(),
        branch: branch.into(),
        folder: folder.into(),
        limit,
        ..Default::default()
    }
}

/// The first level, folders first, with the next one open in it. `here` is the file that is shown, if any.
fn list(html: &mut Html, levels: &[Level], repo: &str, branch: &str, here: &str) {
    let [(folder, listed), below @ ..] = levels else { return };
    let link = |page, path, after| {
        address(page, &[("repo", repo), ("path", path), ("branch", branch), ("after", after)])
    };
    let open = below.first().map_or(here, |(folder, _)| folder);
    let mut paths: Vec<&str> = listed
        .found
        .iter()
        .map(|it| it.path.as_str())
        .chain([open])
        .filter(|it| !it.is_empty())
        .collect();
    paths.sort_by_key(|path| (!path.ends_with('/'), *path));
    paths.dedup();
    html.raw("<ul class=\"tree\">");
    for path in paths {
        let (page, kind) =
            if path.ends_with('/') { ("/tree", "folder") } else { ("/file", "leaf") };
        html.fill("<li><a class=\"{}\" href=\"{}\"", &[&kind, &link(page, path, "")]);
        html.raw(if path == here { " aria-current=\"page\">" } else { ">" });
        html.name(path.strip_prefix(folder).unwrap_or(path)).raw("</a>");
        if path == open {
            list(html, below, repo, branch, here);
        }
        html.raw("</li>");
    }
    if let Some(last) = listed.found.last().filter(|_| listed.summary.more) {
        html.fill(
            "<li><a href=\"{}\">… the rest of this folder</a></li>",
            &[&link("/tree", folder, &last.path)],
        );
    }
    html.raw("</ul>");
}
