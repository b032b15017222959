//! Resolves the version of a file that a link refers to.
//!
//! | The link's `blob` or `commit` | The page shows |
//! |---|---|
//! | is absent, or matches the branch head | the indexed version |
//! | is in the repository's history | that version, labelled as an earlier version |
//! | is unavailable | the indexed version, with a warning |

use crate::{Visit, html::file_address};
use ax_api::params::parse_repo_name;
use ax_model::CodedError;
use ax_proto::search::{HistoryPart, HistoryRequest, HistoryResponse, Repository};
use ax_search::root::FoundFile;
use ax_syntax::notebook;

/// A version of a file.
pub(super) struct Version {
    /// Only the name is set until the first import has finished.
    pub(super) repo: Repository,
    pub(super) path: String,
    pub(super) branch: String,
    /// A commit that contains this version, or empty if none is known.
    pub(super) commit: String,
    pub(super) file: FoundFile,
    pub(super) age: Age,
}

/// How a version relates to the head of the branch.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Age {
    Present,
    Earlier,
    /// The file no longer exists on the branch.
    Deleted,
    /// The current version is shown, because the linked version is unavailable for this reason.
    Instead(String),
}

impl Version {
    pub(super) async fn of(visit: &Visit) -> Result<Self, CodedError> {
        let Visit { state, params, id } = visit;
        let (name, path) = (parse_repo_name(params.required("repo")?)?, params.required("path")?);
        let (commit, blob) = (params.text("commit"), params.text("blob"));
        let repo = state.root.repository(&name).await.ok().flatten();
        let repo =
            repo.unwrap_or_else(|| Repository { name: name.to_string(), ..Default::default() });
        let is_pinned = !commit.is_empty() || !blob.is_empty();
        let is_gone = |branch: &str| {
            !repo.branches.is_empty() && repo.branches.iter().all(|head| head.name != branch)
        };
        let of_commit =
            repo.branches.iter().find(|head| head.commit == commit).map(|head| head.name.as_str());
        let branch = Some(params.text("branch"))
            .filter(|name| !(name.is_empty() || is_pinned && is_gone(name)))
            .or(of_commit);
        let present = state.root.file(&name, path, branch.unwrap_or_default(), &id.0).await;
        let file = present.clone().unwrap_or_default();
        let branch =
            branch.or(file.branches.first().map(String::as_str)).unwrap_or_default().to_owned();
        let head =
            repo.branches.iter().find(|head| head.name == branch).map(|head| head.commit.clone());
        let now = Self {
            commit: head.unwrap_or_default(),
            repo,
            path: path.to_owned(),
            branch,
            file,
            age: Age::Present,
        };
        let is_same = if blob.is_empty() { commit == now.commit } else { blob == now.file.blob };
        if !is_pinned || is_same {
            return present.map(|_| now);
        }
        let then = read_from_git(visit, commit, blob).await;
        let then = then.and_then(|response| ax_revisions::earlier_file(path, response));
        match (then, present) {
            (Ok(then), present) => Ok(now.earlier(then, commit, present.is_ok())),
            (Err(why), Ok(_)) => Ok(Self { age: Age::Instead(why.message), ..now }),
            (Err(why), Err(fault)) => Err(if why.code.is_temporary() { why } else { fault }),
        }
    }

    fn earlier(self, file: FoundFile, commit: &str, is_there: bool) -> Self {
        if file.blob == self.file.blob {
            return self;
        }
        Self {
            file,
            commit: commit.to_owned(),
            age: if is_there { Age::Earlier } else { Age::Deleted },
            ..self
        }
    }

    /// Returns true if this version is in the index.
    pub(super) fn is_indexed(&self) -> bool {
        matches!(self.age, Age::Present | Age::Instead(_))
    }

    /// Returns true if the text has the cells of a notebook, so its lines differ from those in git.
    pub(super) fn is_notebook(&self) -> bool {
        self.file.encoding == notebook::ENCODING
    }

    /// Returns the URL of a page about this file on its branch.
    pub(super) fn address(&self, page: &str, more: &[(&str, &str)]) -> String {
        file_address(page, [&self.repo.name, &self.path, &self.branch], more)
    }
}

/// Fetches the text or the image of the file at `repo` and `path` from git.
pub(super) async fn read_from_git(
    visit: &Visit,
    commit: &str,
    blob: &str,
) -> Result<HistoryResponse, CodedError> {
    let (repo, path) = (visit.params.text("repo").into(), visit.params.text("path").into());
    let (commit, blob, part) = (commit.into(), blob.into(), HistoryPart::Text.into());
    let request = HistoryRequest { repo, path, commit, blob, part, ..Default::default() };
    visit.state.root.ask_history(request).await
}
