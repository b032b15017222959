//! Finds the indexed repository that is checked out in a directory, for `--local` and `ax lsp`.

pub(crate) mod sources;

pub use sources::candidates;

use ax_api::{endpoints::GET_REPOSITORY, repos::KnownRepository};
use ax_client::{ApiError, Client};
use ax_query::{Atom, Limits, Matcher};
use ax_terminal::out::visible;
use sources::{Candidate, git};
use std::path::{Component, Path, PathBuf};

/// A working copy of an indexed repository.
#[derive(Debug, Clone)]
pub struct Checkout {
    /// Name of the repository on the server.
    pub repo: String,
    /// The directory that the repository's paths are relative to.
    pub root: PathBuf,
    /// The indexed branch to search. It is empty for a plain folder.
    pub branch: String,
    /// The current directory, which is `root` or a directory below it.
    directory: PathBuf,
}

impl Checkout {
    /// Finds the checkout. Warns if the current branch is not indexed, and uses another branch.
    pub async fn find(api: &Client) -> Result<Self, ApiError> {
        let directory = std::env::current_dir().map_err(|error| {
            ApiError::Aborted(format!("cannot read the current directory: {error}"))
        })?;
        let Some(checkout) = Self::containing(api, &directory).await? else {
            return Err(ApiError::Aborted(format!(
                "{} is not in a checkout of a repository that you can search on this server\n\
                 Compare `git remote -v` with `ax repos`, or search without --local.",
                visible(&directory.to_string_lossy())
            )));
        };
        let (branch, head) = (&checkout.branch, current_branch(&checkout.root));
        if !branch.is_empty() && *branch != head {
            let current = if head.is_empty() { "the detached HEAD" } else { head.as_str() };
            let note = format!("{current} is not indexed; searching branch {branch}");
            eprintln!("ax: {}", visible(&note));
        }
        Ok(checkout)
    }

    /// Finds the checkout that contains a directory, whose path must have no symbolic links.
    pub async fn containing(api: &Client, directory: &Path) -> Result<Option<Self>, ApiError> {
        let found = find_repository(api, &candidates(directory)).await?;
        Ok(found.map(|(repo, root)| {
            let branch = choose_branch(&repo, &current_branch(&root));
            Self { repo: repo.name, root, branch, directory: directory.to_owned() }
        }))
    }

    /// Restricts a query to this repository and, unless it has a `branch:` filter, to this branch.
    pub fn restrict(&self, typed: &str) -> String {
        let read =
            |text: &str| ax_query::interpret(text, &Limits::default()).ok().map(|it| it.query);
        let query = read(typed);
        let has_branch = query.as_ref().is_some_and(|query| {
            query.atoms().into_iter().any(|(atom, _)| matches!(atom, Atom::Branch(_)))
        });
        let mut filters: Vec<Atom> =
            Matcher::whole(&self.repo).map(Atom::Repo).into_iter().collect();
        if !has_branch && !self.branch.is_empty() {
            filters.extend(Matcher::whole(&self.branch).map(Atom::Branch));
        }
        let appended = filters.iter().fold(typed.to_owned(), |text, atom| format!("{text} {atom}"));
        let Some(query) = query else { return appended }; // the server reports the error
        // The typed text is preferred, because the canonical form loses the line of `a.rs:41`. But
        // filters that are appended to `a or b` would apply only to `b`.
        let canonical = query.and(filters).to_string();
        let is_same = read(&appended).is_some_and(|query| query.to_string() == canonical);
        if is_same { appended } else { canonical }
    }

    /// Checks whether a version of a file is in this repository and branch.
    pub fn contains(&self, repo: &str, branches: &[String]) -> bool {
        repo == self.repo && (self.branch.is_empty() || branches.contains(&self.branch))
    }

    /// Converts a path that is absolute, or relative to the current directory, to a path in the
    /// repository. Returns `None` if it is outside the checkout.
    pub fn repository_path(&self, path: &str) -> Option<String> {
        let mut whole = PathBuf::new();
        for part in self.directory.join(path).components() {
            if part == Component::ParentDir {
                whole.pop();
            } else {
                whole.push(part);
            }
        }
        Some(whole.strip_prefix(&self.root).ok()?.to_str()?.to_owned())
    }

    /// Converts a path in the repository to a path relative to the current directory.
    pub fn relative_path(&self, path: &str) -> String {
        let mut directory = self.directory.strip_prefix(&self.root).unwrap_or(Path::new(""));
        let mut parents = String::new();
        loop {
            if let Ok(rest) = Path::new(path).strip_prefix(directory) {
                return format!("{parents}{}", rest.display());
            }
            let Some(parent) = directory.parent() else { return path.to_owned() };
            directory = parent;
            parents.push_str("../");
        }
    }
}

/// Returns the repository of the best candidate, and the directory where it is checked out.
pub async fn find_repository(
    api: &Client,
    candidates: &[Candidate],
) -> Result<Option<(KnownRepository, PathBuf)>, ApiError> {
    // Most repositories have their default name. Trying it first avoids listing thousands of them.
    for candidate in candidates {
        let Some(name) = &candidate.default_name else { continue };
        match api.call(GET_REPOSITORY, [name.as_str()]).send().await {
            Ok(repo) if candidate.matches(&repo) => {
                return Ok(Some((repo.body, candidate.root.clone())));
            }
            Ok(_) | Err(ApiError::Refused(_)) => {}
            Err(error) => return Err(error),
        }
    }
    let repos = crate::repos::list::all(api).await?;
    Ok(candidates.iter().find_map(|candidate| {
        let repo = repos.iter().find(|repo| candidate.matches(repo))?;
        Some((repo.body.clone(), candidate.root.clone()))
    }))
}

/// Returns the branch that is checked out, or an empty string if there is none.
fn current_branch(root: &Path) -> String {
    git(root, &["symbolic-ref", "--quiet", "--short", "HEAD"]).unwrap_or_default()
}

/// Returns the current branch if it is indexed, else the default branch, else any indexed branch.
fn choose_branch(repo: &KnownRepository, head: &str) -> String {
    let indexed = || repo.branches.iter().map(|branch| branch.name.as_str());
    let preferred = [head, repo.default_branch.as_str()];
    let chosen = preferred.into_iter().find(|wanted| indexed().any(|name| name == *wanted));
    chosen.or_else(|| indexed().next()).unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checkout(directory: &str) -> Checkout {
        Checkout {
            repo: "acme/shop".into(),
            root: "/src/shop".into(),
            branch: "main".into(),
            directory: directory.into(),
        }
    }

    #[test]
    fn paths_are_relative_to_the_current_directory() {
        for (directory, path, relative) in [
            ("/src/shop", "lib/a.rs", "lib/a.rs"),
            ("/src/shop/lib", "lib/a.rs", "a.rs"),
            ("/src/shop/lib", "library/a.rs", "../library/a.rs"),
            ("/src/shop/lib/x/y", "lib/a.rs", "../../a.rs"),
        ] {
            assert_eq!(checkout(directory).relative_path(path), relative);
        }
    }

    #[test]
    fn filters_apply_to_the_whole_query() {
        let (repo, branch) = (r"repo:/^acme\/shop$/", "branch:/^main$/");
        for (typed, restricted) in [
            ("cart", format!("cart {repo} {branch}")),
            ("cart or order", format!("(cart or order) {repo} {branch}")),
            ("cart branch:next", format!("cart branch:next {repo}")),
            ("src/a.rs:41", format!("src/a.rs:41 {repo} {branch}")),
        ] {
            assert_eq!(checkout("/src/shop").restrict(typed), restricted);
        }
    }
}
