//! Distinguishes history that does not exist from history that this process cannot see.

use super::{Reader, lacks, open};
use ax_git::source::{Mirror, SourceLocation};
use ax_model::{Code, CodedError, RepoName};
use ax_proto::{
    cluster::Registration,
    search::{Commit, GapKind, HistoryPart, HistoryResponse, Missing},
};
use gix::Repository;
use std::path::Path;

/// Opens a repository, unless it is a mirror whose clone has not finished.
pub(super) fn open_current(
    data_dir: &Path,
    registration: &Registration,
    commit: &str,
) -> Result<Repository, CodedError> {
    const ABSENT: &str = "no git repository is available on this node";
    let Registration { name, source, .. } = registration;
    let is_remote = matches!(SourceLocation::parse(source), Ok(SourceLocation::Remote(_)));
    if is_remote && RepoName::new(name).is_ok_and(|name| Mirror::is_fresh(data_dir, &name, source))
    {
        return Err(unavailable("ingest has not cloned the repository yet"));
    }
    // A plain directory has no commits that a request could name.
    open(data_dir, name, source).ok_or_else(|| {
        if commit.is_empty() && Path::new(source).is_dir() {
            lacks(ABSENT)
        } else {
            unavailable(ABSENT)
        }
    })
}

pub(super) fn unavailable(reason: &str) -> CodedError {
    CodedError::new(Code::HistoryUnavailable, reason)
}

pub(super) fn gap(kind: GapKind, code: Code, reason: impl Into<String>) -> Missing {
    Missing {
        kind: kind.into(),
        code: code.to_string(),
        reason: reason.into(),
        ..Missing::default()
    }
}

pub(super) fn shallow_clone() -> Missing {
    gap(
        GapKind::ShallowClone,
        Code::NoHistory,
        "the repository is a shallow clone, and lacks older commits",
    )
}

impl Reader<'_> {
    /// Returns a gap if the response could differ in a full clone.
    pub(super) fn shallow_gap(&self, response: &HistoryResponse) -> Option<Missing> {
        let boundary = self.repo.shallow_commits().ok()??;
        let is_boundary =
            |commit: &Commit| self.object_id(&commit.id).is_some_and(|id| boundary.contains(&id));
        let revision = &self.request.commit;
        let is_affected = match self.request.part() {
            HistoryPart::Log => response.next.is_empty(),
            HistoryPart::Blame => response.commits.iter().any(is_boundary),
            HistoryPart::Diff => {
                self.request.base.is_empty()
                    && response.diff.iter().flat_map(|diff| &diff.commit).any(is_boundary)
            }
            HistoryPart::Resolve => {
                !response.unknown.is_empty() && !ax_common::dates::is_iso_date(revision)
            }
            HistoryPart::Text
            | HistoryPart::Scan
            | HistoryPart::Trend
            | HistoryPart::Matches
            | HistoryPart::Tags => false,
        };
        is_affected.then(shallow_clone)
    }
}
