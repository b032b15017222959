//! Matches a monitor's query against commits that are read from git, for previews and messages.

use super::{
    CommitReader, Comparison, Reader,
    gaps::{gap, shallow_clone},
    lacks,
};
use ax_engine::{CommitMatcher, CommitSource, EngineError, SearchOptions, Stop};
use ax_history::Head;
use ax_model::{Code, CodedError, RepositoryFacts, copy_facts};
use ax_proto::search::{GapKind, HistoryResponse, Scan};

impl Reader<'_> {
    pub(super) fn matches(
        &self,
        filter: &ax_content::Filter,
    ) -> Result<HistoryResponse, CodedError> {
        let search = self.parsed_search()?;
        let (repository, mut facts) = (search.repository, RepositoryFacts::default());
        copy_facts!(repository => facts);
        let branches = repository.branches.iter();
        let mut heads: Vec<Head> = branches
            .filter_map(|branch| Some((branch.name.clone(), self.object_id(&branch.commit)?)))
            .collect();
        heads.retain(|(_, id)| self.repo.has_object(id));
        let head = ax_git::source::head_commit(self.repo).or(heads.first().map(|(_, id)| *id));
        // A monitor's message can be sent before the repository's record has the push.
        let in_git = self.request.heads.iter().filter_map(|name| {
            let id = super::reachable::ref_commit(self.repo, &format!("refs/heads/{name}"))?;
            Some((name.clone(), id))
        });
        let current: Vec<Head> = in_git.chain(heads.clone()).collect();
        let mut reader = CommitReader::new(
            (self.repo, &self.graph),
            self.registration,
            filter,
            (head, &current),
        );
        let commits = if self.request.commit.is_empty() {
            let newest =
                ax_history::newest_commits(&self.graph, &heads, self.request.limit as usize)?;
            newest.into_iter().map(|(branch, id)| (vec![branch], id)).collect()
        } else {
            vec![(self.request.heads.clone(), self.commit(&self.request.commit)?)]
        };
        let max_lines_per_file =
            search.request.options.unwrap_or_default().max_lines_per_file as usize;
        let (options, stop) =
            (SearchOptions { max_lines_per_file, ..Default::default() }, Stop::at(self.deadline));
        let failed = |error: EngineError| lacks(&error.to_string());
        let mut matcher = CommitMatcher::new(&search.query, options, &stop).map_err(failed)?;
        let (mut scan, mut gaps, num_commits) = (Scan::default(), Vec::new(), commits.len());
        for (branches, id) in commits {
            let found = reader.header(id, branches).and_then(|header| {
                let changes = reader.changes(id, &header.branches, Comparison::Effective)?;
                let short = id.to_hex_with_len(12);
                gaps.extend(changes.is_shallow.then(shallow_clone));
                gaps.extend(changes.is_incomplete.then(|| {
                    gap(
                        GapKind::Unreadable,
                        Code::NoHistory,
                        format!("some changes of commit {short} are too large or cannot be read"),
                    )
                }));
                let source = CommitSource {
                    repo: &repository.name,
                    facts,
                    default_branch: &repository.default_branch,
                    id: &id.to_string(),
                };
                matcher.find(source, &header, changes.parts.iter().map(Ok)).map_err(failed)
            });
            if stop.is_due() {
                let reason = format!(
                    "the time limit expired after {} of {num_commits} commits",
                    scan.num_candidates
                );
                gaps.push(gap(GapKind::Timeout, Code::QueryDeadline, reason));
                break;
            }
            scan.files.extend(found?);
            scan.num_candidates += 1;
        }
        Ok(HistoryResponse { scan: Some(scan), gaps, ..Default::default() })
    }
}
