//! The parts of a directory page other than its entries: the README, and for a repository's root,
//! its last commit and languages. A part that cannot be read is left out.

use crate::{
    Visit,
    code_host::find_site,
    facets::{lang_filter, repo_filter},
    history::commit_address,
    html::{Name, Text, address, file_address, quantity},
    markdown,
};
use ax_api::history::CommitBody;
use ax_model::RepoName;
use ax_proto::search::{FoundPath, Group, Repository, SearchOptions};
use ax_query::{Atom, Matcher};
use ax_revisions::RepoHistory;
use ax_search::search::Searcher;
use ax_telemetry::blocking;
use maud::{Markup, html};
use std::time::Duration;

/// Maximum number of languages shown.
const LANGUAGES: usize = 8;
/// Time limit for reading the last commit. The request may have to wait for a slow blame.
const COMMIT_TIME: Duration = Duration::from_secs(3);
/// The names of a README in lower case, in order of preference.
const READMES: [&str; 5] = ["readme.md", "readme.markdown", "readme", "readme.txt", "readme.rst"];

/// Renders the last commit, the languages and the link to the code host.
pub(super) async fn summary(visit: &Visit, repo: &Repository, branch: &str) -> Markup {
    let branch = if branch.is_empty() { repo.default_branch.as_str() } else { branch };
    let head = repo
        .branches
        .iter()
        .find(|head| head.name == branch)
        .map_or("", |head| head.commit.as_str());
    let mut filter = repo_filter(&repo.name);
    if let Some(name) = Matcher::whole(branch).filter(|_| !branch.is_empty()) {
        filter = format!("{filter} {}", Atom::Branch(name));
    }
    let (commit, languages, site) = futures::join!(
        last_commit(visit, head),
        languages(visit, &filter),
        find_site(&visit.state, repo)
    );
    let short_id = format!("{head:.8}");
    html! {
        section class="box" id="overview" aria-label="Overview" {
            @if let Some(CommitBody { subject, author, date, .. }) = &commit {
                p class="commit" {
                    b { (Name(subject)) } " "
                    span {
                        (Name(author)) ", " (Name(date)) " · "
                        a href=(commit_address(&repo.name, head, "")) { code { (Name(&short_id)) } }
                    }
                }
            } @else if !head.is_empty() {
                p class="commit" { span { "Commit " code { (Name(&short_id)) } } }
            }
            ul {
                @for language in &languages {
                    @let query = format!("{filter} {}", lang_filter(&language.name));
                    li {
                        a href=(address("/", &[("q", &query)])) { (Name(&language.name)) } " "
                        small { (quantity(language.num_files, "file", "files")) }
                    }
                }
                @if let Some(site) = &site {
                    li class="host" {
                        a href=(Name(&site.address)) { "View on " (Name(&site.host)) }
                    }
                }
            }
        }
    }
}

async fn last_commit(visit: &Visit, head: &str) -> Option<CommitBody> {
    if head.is_empty() {
        return None;
    }
    let log = async {
        RepoHistory::open(&visit.state.root, visit.params.text("repo"))
            .await?
            .log(head, "", "", 1)
            .await
    };
    tokio::time::timeout(COMMIT_TIME, log).await.ok()?.ok()?.commits.into_iter().next()
}

/// Returns the most common languages of the files that match `filter`.
async fn languages(visit: &Visit, filter: &str) -> Vec<Group> {
    // One of the groups may be that of the files without a language.
    let options = SearchOptions { limit: LANGUAGES as u32 + 1, ..Default::default() };
    let found = Searcher::new(&visit.state.root)
        .search_auxiliary(format!("{filter} select:lang"), options)
        .await;
    let groups = found
        .ok()
        .and_then(|found| found.summary)
        .map(|summary| summary.groups)
        .unwrap_or_default();
    groups.into_iter().filter(|group| !group.name.is_empty()).take(LANGUAGES).collect()
}

/// Renders the README among `entries`, if there is one.
pub(super) async fn readme(
    visit: &Visit,
    repo: &RepoName,
    branch: &str,
    entries: &[FoundPath],
) -> Option<Markup> {
    let path = find_readme(entries)?.to_owned();
    let file = visit.state.root.file(repo, &path, branch, &visit.id.0).await.ok()?;
    if !file.skipped.is_empty() {
        return None;
    }
    let (repo, branch) = (repo.to_string(), branch.to_owned());
    let write = move || {
        let place = [repo.as_str(), path.as_str(), branch.as_str()];
        let link = file_address("/file", place, &[]);
        let body = if markdown::is_markdown(&path) || file.text.len() > markdown::MAX_BYTES {
            markdown::render(place, &file.text)
        } else {
            html! { pre { (Text(&String::from_utf8_lossy(&file.text))) } }
        };
        html! {
            section class="document" id="readme" aria-label="README" {
                h2 { a href=(link) { (Name(file_name(&path))) } }
                (body)
            }
        }
    };
    blocking(write).await.ok()
}

fn find_readme(entries: &[FoundPath]) -> Option<&str> {
    let found = READMES.iter().find_map(|name| {
        entries.iter().find(|entry| file_name(&entry.path).eq_ignore_ascii_case(name))
    });
    found.map(|entry| entry.path.as_str())
}

fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}
