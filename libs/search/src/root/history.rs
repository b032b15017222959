//! Sends history requests to ingest, which has the git repositories, and resolves revisions.

use super::Root;
use async_trait::async_trait;
use ax_common::dates;
use ax_model::{Code, CodedError};
use ax_proto::search::{
    FileDiff, GapKind, HistoryPart, HistoryRequest, HistoryResponse, Missing, OmissionReason,
    Repository,
};
use ax_query::Revision;

/// Reads from the git repositories. Searches of indexed branches do not depend on it.
#[async_trait]
pub trait History: Send + Sync + 'static {
    /// Handles a history request. Fails with `AX-A015` if there is no such history, and with `AX-A026`
    /// if it cannot be read at the moment.
    async fn ask(&self, request: HistoryRequest) -> Result<HistoryResponse, CodedError>;
}

/// The result of looking up a revision in one repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Resolution {
    /// The full commit ID.
    Commit(String),
    /// The reason why the repository has no such revision.
    Unknown(String),
}

impl Root {
    /// Checks whether history is enabled on this node.
    pub fn has_history(&self) -> bool {
        self.inner.history.is_some()
    }

    /// Sends a request to ingest, if the caller may read the repository. Ingest does not check that.
    pub async fn ask_history(
        &self,
        mut request: HistoryRequest,
    ) -> Result<HistoryResponse, CodedError> {
        if !self.may_read(&request.repo) {
            return Err(no_history("the repository is not registered"));
        }
        let known = self
            .cluster()
            .and_then(|cluster| Some(cluster.registrations.rows().get(&request.repo)?.number));
        request.registration_number = known.unwrap_or_default();
        let (repo, revision, path) =
            (request.repo.clone(), request.commit.clone(), request.path.clone());
        let scoped = |gap: Missing| Missing {
            revision: revision.clone(),
            path: if gap.path.is_empty() { path.clone() } else { gap.path },
            ..gap
        };
        let history = self.inner.history.as_ref().ok_or_else(disabled)?;
        let result =
            if self.standby().is_some() { Err(no_mirrors()) } else { history.ask(request).await };
        let result = if self.visibility.is_for_models {
            result.and_then(without_excluded_files)
        } else {
            result
        };
        match &result {
            Ok(response) => self.record(response_gaps(response).into_iter().map(|gap| {
                let fault =
                    CodedError::new(Code::parse(&gap.code).unwrap_or(Code::NoHistory), gap.reason);
                scoped(Missing { kind: gap.kind, path: gap.path, ..self.failure(&repo, &fault) })
            })),
            Err(fault) if fault.code.is_temporary() => {
                self.record([scoped(self.failure(&repo, fault))])
            }
            Err(_) => {}
        }
        result
    }

    /// Looks up a branch, a tag, a commit ID or a date. A branch stands for its last indexed commit.
    pub async fn resolve_revision(
        &self,
        repo: &Repository,
        text: &str,
    ) -> Result<Resolution, CodedError> {
        let revision = Revision::parse(text);
        match self.resolve_parsed(repo, revision).await? {
            // A tag can be named like a date, so the name is tried first.
            Resolution::Unknown(_)
                if revision.date.is_none() && dates::is_iso_date(revision.start) =>
            {
                self.resolve_parsed(repo, Revision { start: "", date: Some(revision.start) }).await
            }
            found => Ok(found),
        }
    }

    async fn resolve_parsed(
        &self,
        repo: &Repository,
        Revision { start, date }: Revision<'_>,
    ) -> Result<Resolution, CodedError> {
        let branches = &repo.branches;
        let Some(first) = branches.first().filter(|_| has_commits(repo)) else {
            let reason = "the repository is a plain directory, or has no indexed commits";
            return Ok(Resolution::Unknown(reason.to_owned()));
        };
        let until_ms = date.map(|date| dates::parse(date, ax_model::now_ms()));
        if until_ms == Some(None) {
            return Ok(Resolution::Unknown("the date is invalid".to_owned()));
        }
        let (name, suffix) = start.split_at(start.find(['~', '^']).unwrap_or(start.len()));
        let named = |name: &str| branches.iter().find(|branch| branch.name == name);
        let is_full_id =
            name.len() == first.commit.len() && name.bytes().all(|byte| byte.is_ascii_hexdigit());
        let branch_name = name.strip_prefix("refs/heads/").unwrap_or(name);
        let branch = match name {
            "" | "HEAD" => named(&repo.default_branch).or(Some(first)),
            _ if is_full_id => None, // a branch must not be able to impersonate a commit
            _ => named(branch_name),
        };
        let name = branch.map_or(name, |branch| &branch.commit);
        if branch.is_some() && suffix.is_empty() && date.is_none() {
            return Ok(Resolution::Commit(name.to_owned()));
        }
        let request = HistoryRequest {
            repo: repo.name.clone(),
            part: HistoryPart::Resolve.into(),
            commit: format!("{name}{suffix}"),
            heads: branches.iter().map(|branch| branch.commit.clone()).collect(),
            until_ms: until_ms.flatten(),
            ..Default::default()
        };
        let HistoryResponse { mut commits, unknown, .. } = self.ask_history(request).await?;
        if !unknown.is_empty() {
            if repo.branches_left_out.iter().any(|left_out| left_out == branch_name) {
                self.record([self.not_indexed(&repo.name, branch_name)]);
            }
            return Ok(Resolution::Unknown(unknown));
        }
        Ok(Resolution::Commit(commits.pop().ok_or_else(outdated_ingest)?.id))
    }
}

fn no_mirrors() -> CodedError {
    CodedError::new(Code::HistoryUnavailable, "a standby region has no git mirrors")
        .hint("use the primary region")
}

/// Lists the gaps that the parts of a response report.
fn response_gaps(response: &HistoryResponse) -> Vec<Missing> {
    let unreadable = |reason: &String| Missing { reason: reason.clone(), ..Missing::default() };
    let of_scan = response.scan.iter().flat_map(|scan| &scan.gaps).map(unreadable);
    let of_diff = response.diff.iter().flat_map(|diff| &diff.files).filter_map(omission_gap);
    response.gaps.iter().cloned().chain(of_scan).chain(of_diff).collect()
}

fn omission_gap(file: &FileDiff) -> Option<Missing> {
    let kind = match file.omission() {
        _ if file.omitted.is_empty() => return None,
        OmissionReason::SameText | OmissionReason::NotText => return None,
        OmissionReason::Redacted | OmissionReason::Filtered | OmissionReason::Purged => {
            GapKind::Withheld
        }
        OmissionReason::TooLarge => GapKind::Limit,
        OmissionReason::Unreadable | OmissionReason::FilterFailed | OmissionReason::Unspecified => {
            GapKind::Unreadable
        }
    };
    let path = ax_api::patch::path(file).to_owned();
    Some(Missing {
        kind: kind.into(),
        reason: format!("{path} was not read: {}", file.omitted),
        path,
        ..Missing::default()
    })
}

/// People can open a file that the path rules exclude from searches, but a model does not receive it.
fn without_excluded_files(mut response: HistoryResponse) -> Result<HistoryResponse, CodedError> {
    const REASON: &str = "the file is excluded by the repository's path rules";
    for file in
        response.diff.iter_mut().flat_map(|diff| &mut diff.files).filter(|file| file.is_excluded)
    {
        (file.hunks, file.omitted) = (Vec::new(), REASON.to_owned());
        file.set_omission(OmissionReason::Filtered);
    }
    if response.is_excluded { Err(no_history(REASON)) } else { Ok(response) }
}

/// Checks whether a repository is a git repository with at least one indexed commit.
pub fn has_commits(repo: &Repository) -> bool {
    repo.branches.first().is_some_and(|branch| !branch.commit.is_empty())
}

/// Returns the error for a response that lacks the requested part.
pub fn outdated_ingest() -> CodedError {
    no_history("ingest runs an older release, which does not support this request")
}

/// Returns the error for a node that has no source of history.
pub fn disabled() -> CodedError {
    no_history("history is not enabled on this server")
}

fn no_history(reason: &str) -> CodedError {
    CodedError::new(Code::NoHistory, reason)
}
