//! Restricts a history search to the ancestors of a commit.

use super::{Reader, gaps::gap, lacks, reachable};
use ax_history::moved_commits;
use ax_model::{Code, CodedError};
use ax_proto::search::{BranchScope, GapKind, HistoryResponse, Repository, Scan};
use gix::ObjectId;

/// The IDs of this many commits fit in a response.
const MAX_EXCLUDED: usize = 100_000;

impl Reader<'_> {
    /// Lists the commits of the indexed branches that `commit` does not contain.
    pub(super) fn ancestry(
        &self,
        repository: &Repository,
        commit: ObjectId,
    ) -> Result<HistoryResponse, CodedError> {
        // A push may be indexed before the search runs, so the branches in git are included.
        let heads = repository.branches.iter().flat_map(|branch| {
            let in_git = reachable::ref_commit(self.repo, &format!("refs/heads/{}", branch.name));
            self.object_id(&branch.commit).into_iter().chain(in_git)
        });
        let heads: Vec<_> =
            heads.filter(|id| self.repo.has_object(id)).map(|id| (String::new(), id)).collect();
        let differing = moved_commits(&self.graph, &heads, &[(String::new(), commit)])?;
        let excluded = differing.iter().filter(|commit| commit.after.is_empty());
        let mut excluded_commits: Vec<_> = excluded.map(|commit| commit.id.to_string()).collect();
        if excluded_commits.len() > MAX_EXCLUDED {
            return Err(lacks("the revision is more than 100,000 commits behind; use before:"));
        }
        excluded_commits.sort_unstable();
        let num_unindexed = differing.len() - excluded_commits.len();
        let reason = (num_unindexed > 0).then(|| {
            format!(
                "the revision has {} that no indexed branch or tag contains",
                ax_common::plural(num_unindexed, "commit")
            )
        });
        let gaps = Vec::from_iter(
            reason.iter().map(|reason| gap(GapKind::NotIndexed, Code::NoHistory, reason)),
        );
        let scope =
            BranchScope { repo: repository.name.clone(), excluded_commits, ..Default::default() };
        let scan = Scan { scope: Some(scope), gaps: Vec::from_iter(reason), ..Scan::default() };
        Ok(HistoryResponse { scan: Some(scan), gaps, ..Default::default() })
    }
}
