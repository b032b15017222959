//! Resolves revisions, and converts ingest's responses to the API's types.

use ax_api::{
    history::{BlameBody, CommitsBody, DiffBody},
    params::parse_repo_name,
};
use ax_model::{Code, CodedError};
use ax_proto::search::{HistoryPart, HistoryRequest, HistoryResponse, Repository};
use ax_search::root::{FoundFile, Resolution, Root, outdated_ingest};
use ax_syntax::notebook;

/// The history of a repository that the caller may read.
pub struct RepoHistory<'a> {
    root: &'a Root,
    /// The repository, with its indexed branches.
    pub repo: Repository,
}

/// The parameters of a diff. Empty values select the defaults.
#[derive(Debug, Clone, Copy, Default)]
pub struct DiffQuery<'a> {
    /// The revision with the new versions.
    pub rev: &'a str,
    /// The revision with the old versions. The default is the first parent of `rev`.
    pub base: &'a str,
    /// Whether to compare with the common ancestor of both revisions.
    pub merge_base: bool,
    /// Limits the diff to a file or directory.
    pub path: &'a str,
    /// The `next` value of the previous page.
    pub cursor: &'a str,
}

impl<'a> RepoHistory<'a> {
    /// Looks up a repository. `root` must be the caller's, so that permissions apply.
    pub async fn open(root: &'a Root, name: &str) -> Result<Self, CodedError> {
        let name = parse_repo_name(name)?;
        let repo = root.require_repository(&name).await?;
        Ok(Self { root, repo })
    }

    /// Lists the commits that changed `path`. A cursor takes precedence over `rev`.
    pub async fn log(
        &self,
        rev: &str,
        path: &str,
        cursor: &str,
        limit: u32,
    ) -> Result<CommitsBody, CodedError> {
        let from = if cursor.is_empty() { self.resolve(rev).await? } else { cursor.to_owned() };
        let request = HistoryRequest { limit, ..self.request(HistoryPart::Log, &from, path) };
        let HistoryResponse { commits, next, .. } = self.root.ask_history(request).await?;
        Ok(CommitsBody {
            commits: convert(commits),
            next: non_empty(next),
            coverage: self.root.coverage(),
        })
    }

    /// Returns the cursor of a diff's first page. A cursor contains both commit IDs, so that a push
    /// cannot change the diff between pages.
    pub async fn first_diff_page(&self, base: &str, rev: &str) -> Result<String, CodedError> {
        let base = if base.is_empty() { String::new() } else { self.resolve(base).await? };
        Ok(format!("{base}.{}.0", self.resolve(rev).await?))
    }

    /// Returns one page of a diff.
    pub async fn diff(&self, query: DiffQuery<'_>) -> Result<DiffBody, CodedError> {
        let cursor = match query.cursor {
            "" => &self.first_diff_page(query.base, query.rev).await?,
            cursor => cursor,
        };
        let [base, rev, after] = cursor.split('.').collect::<Vec<_>>()[..] else {
            return Err(CodedError::new(Code::BadRequest, "invalid cursor").in_field("cursor"));
        };
        let request = HistoryRequest {
            base: base.to_owned(),
            merge_base: query.merge_base,
            after: after.to_owned(),
            ..self.request(HistoryPart::Diff, rev, query.path)
        };
        let response = self.root.ask_history(request).await?;
        let diff = response.diff.ok_or_else(outdated_ingest)?;
        let commit = diff.commit.unwrap_or_default();
        Ok(DiffBody {
            message: commit.message.clone(),
            commit: commit.into(),
            base: non_empty(diff.base),
            commits: convert(response.commits),
            more_commits: diff.more_commits,
            num_files: diff.num_files,
            files: diff.files,
            coverage: self.root.coverage(),
            next: non_empty(response.next).map(|after| format!("{base}.{rev}.{after}")),
        })
    }

    /// Returns the origin of each line of a file.
    pub async fn blame(&self, rev: &str, path: &str) -> Result<BlameBody, CodedError> {
        if path.to_ascii_lowercase().ends_with(".ipynb") {
            return Err(unavailable(
                "git tracks the lines of a notebook's JSON, not those of its cells",
            ));
        }
        let rev = self.resolve(rev).await?;
        let response = self.root.ask_history(self.request(HistoryPart::Blame, &rev, path)).await?;
        Ok(BlameBody {
            rev,
            blob: response.blob,
            ranges: convert(response.commits),
            coverage: self.root.coverage(),
        })
    }

    /// Returns a file at a revision.
    pub async fn file(&self, rev: &str, path: &str) -> Result<FoundFile, CodedError> {
        let request = self.request(HistoryPart::Text, &self.resolve(rev).await?, path);
        earlier_file(path, self.root.ask_history(request).await?)
    }

    /// Returns the full ID of a revision. A branch stands for its last indexed commit.
    pub async fn resolve(&self, rev: &str) -> Result<String, CodedError> {
        match self.root.resolve_revision(&self.repo, rev).await? {
            Resolution::Commit(id) => Ok(id),
            Resolution::Unknown(reason) => {
                let reasons = [vec![reason], self.root.coverage().notices()].concat();
                Err(unavailable(reasons.join("; ")).hint(self.revision_hint()))
            }
        }
    }

    fn revision_hint(&self) -> String {
        let names: Vec<_> = self.repo.branches.iter().map(|branch| branch.name.as_str()).collect();
        match names.join(", ").as_str() {
            "" => String::new(),
            names => format!(
                "for another branch, give its full commit ID; the indexed branches are: {names}"
            ),
        }
    }

    fn request(&self, part: HistoryPart, commit: &str, path: &str) -> HistoryRequest {
        let path = if path == "." { "" } else { path.trim_start_matches("./") };
        let (repo, commit, path) = (self.repo.name.clone(), commit.into(), path.into());
        HistoryRequest { repo, commit, path, part: part.into(), ..Default::default() }
    }
}

/// Converts the response for a file's text. Fails for an image.
pub fn earlier_file(path: &str, response: HistoryResponse) -> Result<FoundFile, CodedError> {
    let HistoryResponse { text, blob, notebook_language, .. } = response;
    if std::str::from_utf8(&text).is_err() {
        return Err(unavailable("that version of the file is not text"));
    }
    let language = ax_syntax::detect(path, &text[..text.len().min(4096)]);
    let (language, encoding) = match notebook_language.as_str() {
        "" => (language.map_or("", |language| language.name), ""),
        kernel => (kernel, notebook::ENCODING),
    };
    let (language, encoding, num_bytes) = (language.into(), encoding.into(), text.len() as u64);
    Ok(FoundFile { language, encoding, num_bytes, text, blob, ..Default::default() })
}

fn convert<T, U: From<T>>(items: Vec<T>) -> Vec<U> {
    items.into_iter().map(U::from).collect()
}

fn non_empty(text: String) -> Option<String> {
    (!text.is_empty()).then_some(text)
}

fn unavailable(reason: impl Into<String>) -> CodedError {
    CodedError::new(Code::NoHistory, reason.into())
}
