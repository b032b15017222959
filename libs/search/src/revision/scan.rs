//! Has ingest scan the files of each commit that differ from the index.

use super::{
    encoded_size,
    targets::{AT_ONCE, Target},
};
use crate::{
    response_budget::Reservation,
    revision::RevisionSearch,
    root::{ResolvedSearch, Root, merge::in_order, outdated_ingest, to_ms},
};
use ax_model::{Code, CodedError};
use ax_proto::search::{
    FileMatch, FileScope, GapKind, Group, HistoryPart, HistoryRequest, HistoryResponse,
    HistorySearch, Missing, Repository, Scan, SearchOptions,
};
use ax_query::{Select, Sort};
use futures::{StreamExt as _, stream};
use prost::Message;
use std::time::{Duration, Instant};

/// Maximum size of the scope, which must fit in a request to a leaf.
const MAX_SCOPE_BYTES: usize = 12 << 20;
/// No request is sent with less time than this.
const MIN_REQUEST_TIME: Duration = Duration::from_millis(20);

/// The results of the scans, and the files that remain for the index.
#[derive(Default)]
pub(super) struct Scanned {
    pub scope: FileScope,
    pub files: Vec<FileMatch>,
    /// Repository names, each with the counts of one language.
    pub counts: Vec<(String, Group)>,

    /// Whether the scan stopped early, because it had enough results.
    pub has_more: bool,
    pub num_candidates: u64,
    pub num_bytes_verified: u64,
    /// The size of `files`, which is reserved in the response budget.
    pub file_bytes: usize,
}

impl RevisionSearch<'_> {
    pub(super) async fn scan_targets(
        &self,
        search: &ResolvedSearch,
        targets: &[&Target],
        reservation: &Reservation,
    ) -> Scanned {
        // The search of the index needs the scope, so it runs afterwards, in the remaining time.
        let time_left = search.deadline.saturating_duration_since(Instant::now());
        let deadline = search.deadline - (time_left / 5).min(Duration::from_secs(2));
        let mut scans = Vec::new();
        for target in targets {
            scans.push(self.scan_target(search, target, deadline, reservation));
        }
        let (mut results, mut all) = (stream::iter(scans).buffered(AT_ONCE), Scanned::default());
        while let Some(one) = results.next().await {
            all.add(one, self.root);
            all.keep_best(search, reservation);
            if all.has_enough(search, self.root.limits().max_answer_bytes) {
                all.has_more = true;
                break;
            }
        }
        all
    }

    pub(super) async fn scan_repository(
        &self,
        search: &ResolvedSearch,
        (repo, commit): (&Repository, &str),
        deadline: Instant,
        reservation: &Reservation,
    ) -> Scanned {
        let (mut found, mut after) = (Scanned::default(), String::new());
        let limit = search.options.limit.saturating_add(1); // one more shows that there are more
        let options = SearchOptions { all: !stops_early(search), limit, ..search.options };
        loop {
            let branch = found.scope.branches.first().map(|scope| scope.branch.clone());
            let request = HistoryRequest {
                repo: repo.name.clone(),
                part: HistoryPart::Scan.into(),
                commit: commit.to_owned(),
                after,
                search: Some(HistorySearch {
                    query: search.text.to_string(),
                    repository: Some(repo.clone()),
                    options: Some(options),
                    branch: branch.unwrap_or_default(),
                    times_ms: Vec::new(),
                }),
                ..Default::default()
            };
            let response = self.search_history(request, deadline).await;
            let page = response.and_then(|response| {
                let scan = response.scan.ok_or_else(outdated_ingest)?;
                reservation.grow(encoded_size(&scan.files))?;
                Ok((scan, response.next))
            });
            after = match page {
                Ok((scan, next)) => {
                    found.add_page(&repo.name, scan);
                    found.keep_best(search, reservation);
                    next
                }
                Err(fault) => {
                    self.root.record([Missing {
                        revision: commit.to_owned(),
                        ..self.root.failure(&repo.name, &fault)
                    }]);
                    break;
                }
            };
            if after.is_empty() || found.has_enough(search, self.root.limits().max_answer_bytes) {
                break;
            }
        }
        if search.query.shape.select == Select::Label && !found.counts.is_empty() {
            self.root.record_history_gap(
                &repo.name,
                GapKind::NotIndexed,
                "the files that differ from the index have no tags or fields",
            );
        }
        found
    }

    /// Sends a scan or a trend to ingest, with the time that remains until `deadline`.
    pub async fn search_history(
        &self,
        mut request: HistoryRequest,
        deadline: Instant,
    ) -> Result<HistoryResponse, CodedError> {
        let late = || {
            let message = "the deadline expired before all files were read from git";
            CodedError::new(Code::QueryDeadline, message).hint("increase the timeout")
        };
        // Ingest must stop a little earlier, or its partial result would be lost.
        let time_left = deadline.saturating_duration_since(Instant::now());
        let limit = time_left.saturating_sub(MIN_REQUEST_TIME.max(time_left / 10));
        if limit < MIN_REQUEST_TIME {
            return Err(late());
        }
        let options = request.search.get_or_insert_default().options.get_or_insert_default();
        options.timeout_ms = to_ms(limit);
        let ends_at = Instant::now() + limit;
        match tokio::time::timeout_at(deadline.into(), self.root.ask_history(request)).await {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(fault)) if Instant::now() < ends_at => Err(fault),
            _ => Err(late()),
        }
    }
}

/// Checks whether a scan can stop at the limit. Files arrive in path order.
fn stops_early(search: &ResolvedSearch) -> bool {
    search.sort == Sort::Path && !search.options.all && !search.has_groups()
}

impl Scanned {
    fn add_page(&mut self, repo: &str, scan: Scan) {
        self.scope.branches.extend(scan.scope);
        self.file_bytes += encoded_size(&scan.files);
        self.files.extend(scan.files);
        self.counts.extend(scan.languages.into_iter().map(|group| (repo.to_owned(), group)));

        self.num_candidates += scan.num_candidates;
        self.num_bytes_verified += scan.num_bytes_verified;
    }

    /// Adds the results of one commit. Only a history search has several in the same repository.
    fn add(&mut self, other: Self, root: &Root) {
        for mut scope in other.scope.branches {
            if let Some(earlier) = self.scope.branches.pop_if(|last| last.repo == scope.repo) {
                scope = crate::revision::scope_union::union(earlier, scope);
            }
            if self.scope.encoded_len() + scope.encoded_len() > MAX_SCOPE_BYTES {
                root.record_history_gap(
                    &scope.repo,
                    GapKind::Limit,
                    "too many files differ; search fewer repositories",
                );
            } else {
                self.scope.branches.push(scope);
            }
        }
        self.files.extend(other.files);
        self.counts.extend(other.counts);

        self.num_candidates += other.num_candidates;
        self.num_bytes_verified += other.num_bytes_verified;
        self.file_bytes += other.file_bytes;
    }

    /// Drops the files that cannot reach the page. One extra file shows that there are more.
    fn keep_best(&mut self, search: &ResolvedSearch, reservation: &Reservation) {
        let max_files = search.limit().saturating_add(1);
        if self.files.len() > max_files {
            self.files.sort_by(|a, b| in_order(search.sort, a, b));
            let freed = encoded_size(&self.files.split_off(max_files));
            self.file_bytes -= freed;
            reservation.release(freed);
        }
    }

    /// Checks whether there are more matches than fit in the response.
    fn has_enough(&self, search: &ResolvedSearch, max_bytes: usize) -> bool {
        let num_files: u64 = self.counts.iter().map(|(_, group)| group.num_files).sum();
        self.file_bytes > max_bytes
            || stops_early(search) && num_files > search.options.limit.into()
    }
}
