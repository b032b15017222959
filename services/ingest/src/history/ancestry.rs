//! Restricts a history search to the ancestors of a commit.

use super::{Reader, lacks, reachable};
use ax_history::moved_commits;
use ax_model::CodedError;
use ax_proto::search::{BranchScope, HistoryResponse, Repository, Scan};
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
        let excluded = differing.iter().filter(|it| it.after.is_empty());
        let mut excluded_commits: Vec<_> = excluded.map(|it| it.id.to_string()).collect();
        if excluded_commits.len() > MAX_EXCLUDED {
            return Err(lacks("the revision is more than 100,000 commits behind; use before:"));
        }
        excluded_commits.sort_unstable();
        let gaps = match differing.len() - excluded_commits.len() {
            0 => Vec::new(),
            num => {
                vec![format!("no indexed branch or tag contains {num} of the revision's commits")]
            }
        };
        let scope =
            BranchScope { repo: repository.name.clone(), excluded_commits, ..Default::default() };
        let scan = Scan { scope: Some(scope), gaps, ..Scan::default() };
        Ok(HistoryResponse { scan: Some(scan), ..Default::default() })
    }
}
