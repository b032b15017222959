//! Resolves the repository and branch that a tool searches, and explains empty results. Without an
//! explanation, agents assume that the code does not exist.

use ax_http_api::HttpState;
use ax_model::{Code, CodedError, RepoName};
use ax_proto::search::{PlaceQuestion, Repository, SearchOptions};
use ax_query::{Atom, Expr, Matcher, Query};
use ax_search::{
    root::{Root, index_state::IndexState},
    search::Searcher,
};

/// Maximum number of names listed in a message.
const NAMED: usize = 5;
/// If this many names contain a short name, there may be more, so all repositories are listed.
const MAX_SIMILAR: u32 = 5_000;
/// Maximum number of skipped files examined per repository.
const MOST_SKIPPED: u32 = 5_000;

/// The repositories and branches that a tool searches.
#[derive(Debug)]
pub(super) struct Scope {
    /// Full repository name, or empty for all repositories.
    pub(super) repo: String,
    /// Branch name. Empty means the default branch, and `*` means all branches.
    pub(super) branch: String,
}

impl Scope {
    /// Resolves a repository and branch. If either is not indexed, the error suggests alternatives.
    pub(super) async fn of(
        state: &HttpState,
        repo: &str,
        branch: &str,
    ) -> Result<Self, CodedError> {
        let branch = branch.trim().trim_start_matches("refs/heads/").trim_start_matches("origin/");
        let branch = if branch == "HEAD" { "" } else { branch }.to_owned();
        if repo.trim().is_empty() {
            return Ok(Self { repo: String::new(), branch });
        }
        let repo = repository(state, repo.trim()).await?;
        let indexed: Vec<&str> = repo.branches.iter().map(|branch| branch.name.as_str()).collect();
        if matches!(branch.as_str(), "" | "*") || indexed.contains(&branch.as_str()) {
            return Ok(Self { repo: repo.name, branch });
        }
        let message = match repo.branches_left_out.contains(&branch) {
            true => format!("branch `{branch}` of {} exists, but is not indexed", repo.name),
            false => {
                format!(
                    "{} has no indexed branch `{branch}`; for a tag or a commit, use `rev` in \
                     read_file, or `rev:` in a search with mode=query",
                    repo.name
                )
            }
        };
        Err(CodedError::new(Code::UnknownFile, message)
            .hint(format!("indexed branches: {}", indexed.join(", "))))
    }

    /// Resolves the scope for a tool that needs exactly one repository and one branch.
    pub(super) async fn single(
        state: &HttpState,
        repo: &str,
        branch: &str,
    ) -> Result<Self, CodedError> {
        if repo.trim().is_empty() || branch.trim() == "*" {
            return Err(CodedError::new(
                Code::BadRequest,
                "this tool requires a single repository and a single branch",
            )
            .hint("use list_repos to see the repository and branch names"));
        }
        Self::of(state, repo, branch).await
    }

    /// Selects the file at `path` in this repository and branch.
    pub(super) fn file(&self, path: &str) -> PlaceQuestion {
        let (repo, branch) = (self.repo.clone(), self.branch.clone());
        PlaceQuestion { repo, branch, path: from_root(path), ..Default::default() }
    }

    /// Returns the filters for this scope, `path` and `language`, each with its argument name.
    pub(super) fn filters(
        &self,
        path: &str,
        language: &str,
    ) -> Result<Vec<(&'static str, Atom)>, CodedError> {
        let branch =
            if self.branch.is_empty() { Matcher::head() } else { Matcher::whole(&self.branch) };
        let all = [
            ("repo", !self.repo.is_empty(), Matcher::whole(&self.repo).map(Atom::Repo)),
            ("branch", self.branch != "*", branch.map(Atom::Branch)),
            (
                "path",
                !from_root(path).is_empty(),
                Matcher::path(&path.trim().replace('\\', "/")).map(Atom::File),
            ),
            ("language", !language.is_empty(), Some(Atom::language(language))),
        ];
        let too_long = |name| CodedError::new(Code::QueryTooLarge, format!("`{name}` is too long"));
        let given = all.into_iter().filter(|(_, is_given, _)| *is_given);
        given.map(|(name, _, atom)| Ok((name, atom.ok_or_else(|| too_long(name))?))).collect()
    }

    /// Returns the heading for a result: the repository, plus the result's branches if all branches
    /// are searched.
    pub(super) fn heading(&self, repo: &str, branches: &[String]) -> String {
        match self.branch == "*" && !branches.is_empty() {
            true => format!("{repo} ({})", branches.join(", ")),
            false => repo.to_owned(),
        }
    }
}

/// Explains an empty result. Reports the first filter that excludes every file, or else the
/// selected files whose contents are not indexed.
pub(super) async fn why_nothing(root: &Root, filters: &[(&'static str, Atom)]) -> Option<String> {
    let root = &root.detached();
    let files = async |filters: &[(&str, Atom)]| {
        let all = Expr::all(filters.iter().map(|(_, atom)| Expr::Atom(atom.clone())));
        let mut query =
            Query::of(all.or_else(|| Matcher::head().map(Atom::Branch).map(Expr::Atom))?);
        query.shape.sort = ax_query::Sort::Size;
        let found = Searcher::new(root)
            .search_auxiliary(query, SearchOptions { limit: 50, ..Default::default() })
            .await
            .ok()?;
        (!found.summary?.partial).then_some(found.files)
    };
    for (at, (name, _)) in filters.iter().enumerate() {
        if files(&filters[..=at]).await?.is_empty() {
            return Some(format!(
                "No file matches `{name}`, so nothing was searched. Use list_repos and \
                 list_files to see what is indexed."
            ));
        }
    }
    // Any files that were skipped for being too large will be among the largest.
    let largest = files(filters).await?;
    let mut repos: Vec<&str> = largest.iter().map(|file| file.repo.as_str()).collect();
    repos.dedup();
    let mut named = std::collections::BTreeSet::new();
    for repo in repos.into_iter().take(NAMED) {
        let skipped =
            root.skipped(&RepoName::new(repo).ok()?, "", MOST_SKIPPED).await.ok()?.skipped;
        let is_searched =
            |path: &str| largest.iter().any(|file| file.repo == repo && file.path == path);
        let matters =
            |reason: &str| largest.len() <= NAMED || !matches!(reason, "binary" | "symlink");
        // The text of a file that crashed a parser is searched like any other.
        let skipped = skipped.iter().filter(|file| {
            file.reason != "parser-crash" && matters(&file.reason) && is_searched(&file.path)
        });
        named.extend(skipped.map(|file| format!("{repo}:{} ({})", file.path, file.reason)));
    }
    let named: Vec<String> = named.into_iter().take(NAMED).collect();
    (!named.is_empty()).then(|| {
        format!(
            "Some files were not searched because their contents are not indexed: {}",
            named.join(", ")
        )
    })
}

/// Normalises a path to the form used in the index.
pub(super) fn from_root(path: &str) -> String {
    let parts: Vec<&str> =
        path.trim().split(['/', '\\']).filter(|part| !matches!(*part, "" | ".")).collect();
    parts.join("/")
}

/// Finds a repository by its name, its URL or a unique suffix of its name.
async fn repository(state: &HttpState, name: &str) -> Result<Repository, CodedError> {
    if let Ok(name) = RepoName::new(name)
        && let Some(found) = state.root.repository(&name).await?
    {
        return Ok(found);
    }
    IndexState::new(&state.root).require_imported(name).await?;
    let end =
        name.rsplit("://").next().unwrap_or(name).trim_start_matches("git@").replace(':', "/");
    let end = format!("/{}", end.trim_end_matches('/').trim_end_matches(".git").to_lowercase());
    let last = end.rsplit('/').next().unwrap_or_default();
    let mut all = state.root.best_repositories(last, MAX_SIMILAR).await?;
    if all.len() == MAX_SIMILAR as usize {
        all = state.root.all_repositories().await?.repositories;
    }
    let mut near: Vec<&Repository> = all
        .iter()
        .filter(|repo| format!("/{}", repo.name.to_lowercase()).ends_with(&end))
        .collect();
    if let [only] = near[..] {
        return Ok(only.clone());
    }
    if let Some(notice) = state.root.coverage().notices().first() {
        return Err(CodedError::new(
            Code::ShardUnavailable,
            format!("cannot look up `{name}`: {notice}"),
        ));
    }
    if near.is_empty() {
        near.extend(all.iter().filter(|repo| repo.name.to_lowercase().contains(last)));
    }
    let near: String = near.iter().take(NAMED).map(|repo| format!("{}? ", repo.name)).collect();
    Err(CodedError::new(Code::UnknownRepository, format!("repository `{name}` not found"))
        .hint(format!("{near}use list_repos to see all repository names")))
}
