//! Serves history (earlier versions, logs, diffs, blame and searches) from a repository or its
//! mirror. `ax-history` computes the results, and this crate decides which of them a caller may
//! read.
//!
//! Objects outside the history of the indexed branches must be specified by a tag or by their full
//! IDs, so that users cannot reach unindexed branches by name or by guessing. Objects dropped by a
//! force push are not served, even though git still stores them.

mod ancestry;
mod commit_reader;
mod describe;
mod diff;
mod gaps;
mod matches;
mod reachable;
mod revision;
mod scan;
mod search;
mod trend;

pub use commit_reader::{Changes, CommitReader, Comparison, unlimited_graph};
pub use reachable::find_path;

use ax_content::{ContentReader, Filter};
use ax_git::{
    source::{GitRepo, Mirror, MirrorStamp, ReadLock, SourceLocation, head_commit},
    tree_diff::git_path,
};
use ax_history::{Graph, LogCursor};
use ax_model::{Code, CodedError, RepoName};
use ax_proto::{
    cluster::Registration,
    search::{HistoryPart, HistoryRequest, HistoryResponse},
};
use gix::{ObjectId, Repository};
use std::{
    path::Path,
    time::{Duration, Instant},
};

/// Time limit for a request. Query nodes wait for 10 seconds.
const REQUEST_TIME: Duration = Duration::from_secs(8);
/// Time limit for one request of a trend. It is short, so that other requests get their turn.
const TREND_TIME: Duration = Duration::from_secs(3);
/// Time after which a page of a log, a diff or a scan ends. The next page resumes where it stopped.
const PAGE_TIME: Duration = Duration::from_secs(2);
/// Default number of commits per log page.
const LOG_PAGE: usize = 50;
/// Size of the cache for trees, which neighbouring commits share.
const OBJECT_CACHE_BYTES: usize = 16 << 20;

/// Handles a history request for a registered repository. Blocking.
///
/// # Errors
///
/// Returns AX-A026 if the repository is not on this machine yet.
/// Returns AX-A015 if an object is missing, is not on any branch or
/// tag, exceeds a limit, was purged, or is excluded by a filter.
pub fn read(
    data_dir: &Path,
    registration: &Registration,
    request: &HistoryRequest,
    filter: &Filter,
) -> Result<HistoryResponse, CodedError> {
    let Registration { name, source, .. } = registration;
    let mirror = RepoName::new(name).map(|name| Mirror::folder(data_dir, &name, source));
    let _lock = mirror.as_deref().map(ReadLock::acquire);
    let repo = gaps::open_current(data_dir, registration, &request.commit)?;
    let deadline = Instant::now() + time_limit(request);
    let (repo, graph) = (&repo, Graph::new(&repo, deadline));
    let content_graph = Graph::new(repo, deadline);
    let texts = ContentReader::new((repo, &content_graph), registration, filter);
    let reader = Reader { repo, registration, graph, texts, request, deadline };
    let mut response = match request.part() {
        HistoryPart::Text => return reader.text(),
        HistoryPart::Log => reader.log()?,
        HistoryPart::Blame => reader.blame()?,
        HistoryPart::Diff => reader.diff()?,
        HistoryPart::Resolve => reader.resolve()?,
        HistoryPart::Tags => return reader.tags(),
        HistoryPart::Scan => return reader.scan(),
        HistoryPart::Trend => return reader.trend(),
        HistoryPart::Matches => return reader.matches(filter),
    };
    reader.describe(&mut response)?;
    response.gaps.extend(reader.shallow_gap(&response));
    Ok(response)
}

/// A search passes on its remaining time, and continues in another request if it needs more.
fn time_limit(request: &HistoryRequest) -> Duration {
    let options = request.search.as_ref().and_then(|search| search.options);
    let max = if request.part() == HistoryPart::Trend { TREND_TIME } else { REQUEST_TIME };
    options.map_or(max, |options| max.min(Duration::from_millis(options.timeout_ms.into())))
}

/// One request, and the repository that it reads.
struct Reader<'a> {
    repo: &'a Repository,
    registration: &'a Registration,
    graph: Graph<'a>,
    texts: ContentReader<'a>,
    request: &'a HistoryRequest,
    deadline: Instant,
}

impl Reader<'_> {
    fn text(&self) -> Result<HistoryResponse, CodedError> {
        let HistoryRequest { commit, blob, path, .. } = self.request;
        let no_file = || ax_history::HistoryError::NoFile.into();
        let with_blob =
            |id| blob_at(self.repo, id, path).map(|blob| (id, blob)).ok_or_else(no_file);
        let in_commit = self.commit(commit).and_then(with_blob);
        let (commit, blob) = match self.object_id(blob) {
            Some(blob) if !in_commit.as_ref().is_ok_and(|(_, found)| *found == blob) => {
                (reachable::commit_with_blob(self.repo, blob, path)?, blob)
            }
            _ => in_commit?,
        };
        let path = git_path(path).ok_or_else(gone)?;
        let text = self.texts.shown(commit, &path, blob).content?;
        Ok(HistoryResponse {
            text: text.bytes,
            blob: blob.to_string(),
            notebook_language: text.notebook_language.to_owned(),
            is_excluded: self.is_excluded(head_commit(self.repo), commit, &path),
            ..Default::default()
        })
    }

    /// Checks whether the path rules exclude a file of `commit`. Unreadable rules exclude every file.
    fn is_excluded(&self, default_head: Option<ObjectId>, commit: ObjectId, path: &[u8]) -> bool {
        !self.texts.selection(default_head, commit).is_ok_and(|rules| rules.has_file(path))
    }

    fn log(&self) -> Result<HistoryResponse, CodedError> {
        let path = git_path(self.request.path.trim_matches('/')).ok_or_else(gone)?;
        let cursor = LogCursor::parse(&self.request.commit, &path)
            .filter(|cursor| cursor.commits().all(|id| id.kind() == self.repo.object_hash()))
            .ok_or_else(|| lacks("the cursor is invalid; start again at the first page"))?;
        reachable::require_commits(self.repo, cursor.commits())?;
        let limit = if self.request.limit == 0 { LOG_PAGE } else { self.request.limit as usize };
        let until = Instant::now() + PAGE_TIME;
        let (commits, next) = ax_history::log(&self.graph, cursor, &path, limit, until)?;
        Ok(HistoryResponse { commits, next, ..Default::default() })
    }

    fn blame(&self) -> Result<HistoryResponse, CodedError> {
        let (commit, path) = (self.commit(&self.request.commit)?, &self.request.path);
        let blob = blob_at(self.repo, commit, path).ok_or(ax_history::HistoryError::NoFile)?;
        let text = self.texts.shown(commit, &git_path(path).ok_or_else(gone)?, blob).content?.bytes;
        let commits = ax_history::blame(&self.graph, commit, &git_path(path).ok_or_else(gone)?)?;
        // In UTF-16, git counts the second byte of the final line feed as one more line.
        let shown = String::from_utf8_lossy(&text).lines().count() as u64;
        if !(shown..=shown + 1).contains(&commits.iter().map(|run| run.num_lines).sum()) {
            return Err(lacks(
                "git splits this file into lines differently, because of its encoding, its line endings or a filter",
            ));
        }
        Ok(HistoryResponse { blob: blob.to_string(), commits, ..Default::default() })
    }

    /// Parses a full commit ID, and checks that a branch or tag contains the commit.
    fn commit(&self, hex: &str) -> Result<ObjectId, CodedError> {
        let id = self.object_id(hex);
        let id = id.ok_or_else(|| lacks("the version must be given as a full object ID"))?;
        reachable::require_commits(self.repo, [id].into_iter()).map(|()| id)
    }

    fn object_id(&self, hex: &str) -> Option<ObjectId> {
        ObjectId::from_hex(hex.as_bytes()).ok().filter(|id| id.kind() == self.repo.object_hash())
    }
}

/// Returns the version that the mirror of a remote has reached, or `None` if there is no mirror. Blocking.
pub fn mirror_version(
    data_dir: &Path,
    Registration { name, source, .. }: &Registration,
) -> Option<u64> {
    let name = RepoName::new(name).ok().filter(|name| !Mirror::is_fresh(data_dir, name, source))?;
    let mirror = Mirror::folder(data_dir, &name, source);
    // A deletion starts with `HEAD`.
    mirror.join("HEAD").exists().then(|| MirrorStamp::read(&mirror).version)
}

/// Opens a local repository, or the mirror of a remote.
pub fn open(data_dir: &Path, name: &str, source: &str) -> Option<Repository> {
    let path = match SourceLocation::parse(source).ok()? {
        SourceLocation::Local(path) => path,
        SourceLocation::Remote(_) => Mirror::folder(data_dir, &RepoName::new(name).ok()?, source),
    };
    let mut repo = GitRepo::open_for_snapshot(&path, name).ok()?.handle().to_thread_local();
    ax_history::add_delta_cache(&mut repo);
    repo.object_cache_size(OBJECT_CACHE_BYTES);
    Some(repo)
}

/// Returns the blob at `path` in a commit. Filters match on paths, so only the canonical path is
/// accepted: `a//b` and `b/` match nothing.
fn blob_at(repo: &Repository, commit: ObjectId, path: &str) -> Option<ObjectId> {
    let path = git_path(path)?;
    let names = path.split(|byte| *byte == b'/');
    let entry = repo.find_commit(commit).ok()?.tree().ok()?.lookup_entry(names).ok()??;
    entry.mode().is_blob_or_symlink().then(|| entry.object_id())
}

fn gone() -> CodedError {
    lacks("that version of the file is not available")
}

fn lacks(why: &str) -> CodedError {
    CodedError::new(Code::NoHistory, why)
}

#[cfg(feature = "test-support")]
thread_local! {
    /// Number of branches and tags that history requests have resolved on this thread.
    pub static NUM_REFS_READ: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}
