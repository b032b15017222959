//! Reports the searched repositories that are not fully indexed yet.
//!
//! A first import is a gap. A push that is on its way is not: the index is then complete as of a
//! moment ago, and a busy cluster always has such a push.

pub(crate) mod history_search;
pub(crate) mod pending_imports;
mod stale;

pub use stale::describe_stale;

use crate::{
    cluster_view::ClusterView,
    root::{Root, Visibility, index_state::pending_imports::Pending},
};
use ax_api::coverage::MAX_LISTED_REPOSITORIES;
use ax_model::{Code, CodedError, Offset, ShardId, VersionToken};
use ax_proto::search::{Advice, GapKind, ListRequest, Missing, Summary};
use ax_query::Query;
use std::time::{Duration, Instant};

/// Time limit for looking up unreported repositories. They count as being imported until it succeeds.
const LOOKUP_TIME: Duration = Duration::from_secs(1);
/// If there are more names than this to look up, all repositories are listed.
const MAX_NAMES: usize = 5_000;

/// Reports the content that the index lacks, among the repositories that one caller may read.
pub struct IndexState<'a> {
    root: &'a Root,
}

impl<'r> IndexState<'r> {
    /// Uses the permissions of `root`, and records gaps in it.
    pub fn new(root: &'r Root) -> Self {
        Self { root }
    }

    /// Returns a notice if version `read` lacks a push to a repository that `query` searches.
    pub fn about_pushes(&self, query: &Query, read: &str) -> Option<Advice> {
        let read: VersionToken = read.parse().ok().or_else(|| self.root.opened(read))?;
        let pushed = self.pending(&read, |name, state| {
            state == Pending::Push && query.expr.may_match_repository(name)
        });
        let (first, _) = pushed.first()?;
        let others =
            if pushed.len() > 1 { ", and other repositories are also incomplete" } else { "" };
        let text = format!(
            "The repository {first} is still being indexed{others}. Run `ax repos` for details."
        );
        Some(Advice { text, query: String::new() })
    }

    /// Fails if a repository's first import is unfinished, so that its files are not called absent.
    pub async fn require_imported(&self, repo: &str) -> Result<(), CodedError> {
        let own = self.root.detached();
        Box::pin(IndexState::new(&own).record_imports(|name| name == repo)).await;
        let Some(gap) = own.gaps().into_iter().find(|gap| gap.repo == repo) else { return Ok(()) };
        self.root.record([gap.clone()]);
        Err(CodedError::new(Code::NotImported, gap.reason)
            .in_field("repo")
            .hint("`ax repos` shows the progress"))
    }

    /// Records the unfinished imports, for a request that does not search the shards.
    pub async fn record_imports(&self, is_wanted: impl Fn(&str) -> bool) {
        self.check_imports(self.root.deadline()).await;
        if !self
            .root
            .pending_imports()
            .lock()
            .has_any(|name| is_wanted(name) && self.root.may_read(name))
        {
            return;
        }
        let request = ListRequest { names_only: true, limit: 1, ..Default::default() };
        let (lists, _) = self.root.list_everywhere(request).await.unwrap_or_default(); // records its failure

        let mut read = VersionToken::new(self.root.sharding().generation);
        for answer in lists.into_iter().filter_map(|list| list.answer) {
            read.raise(ShardId(answer.shard), Offset(answer.position));
        }
        // The index lists an unreadable file as skipped, so only a search of the text lacks it.
        let gaps = self.import_gaps(&read, is_wanted).into_iter();
        self.root.record(gaps.filter(|gap| gap.code == Code::NotImported.as_str()));
    }

    /// Finds out which unreported repositories the index has. This must precede the search, which
    /// could otherwise have read an older version.
    pub(crate) async fn check_imports(&self, deadline: Instant) {
        let Some(cluster) = self.live_cluster() else { return };
        let names = {
            let mut pending = self.root.pending_imports().lock();
            pending.follow(cluster, None);
            pending.names_to_check()
        };
        if names.is_empty() {
            return;
        }
        let names = if names.len() > MAX_NAMES { Vec::new() } else { names };
        let root = self.root.with_visibility(Visibility::everything());
        let lookup = root.all_pages(ListRequest { names, names_only: true, ..Default::default() });
        let time = LOOKUP_TIME.min(deadline.saturating_duration_since(Instant::now()) / 4);
        let found = tokio::time::timeout(time, lookup).await.into_iter().flatten();
        self.root
            .pending_imports()
            .lock()
            .found(found.flat_map(|page| page.repositories).map(|repo| repo.name));
    }

    /// Adds the gaps in the files and in the history of the repositories that `query` selects.
    pub(crate) fn with_repository_gaps(&self, summary: Summary, query: &Query) -> Summary {
        let (own, read) = (self.root.detached(), summary.version.parse().unwrap_or_default());
        if query.shape.history.is_some() {
            IndexState::new(&own).record_history_gaps(query, &read);
        } else {
            own.record(self.import_gaps(&read, |name| query.expr.may_match_repository(name)));
        }
        own.with_all_gaps(summary)
    }

    /// Returns a gap for each wanted repository whose first import version `read` lacks, or that
    /// has unreadable files.
    pub(crate) fn import_gaps(
        &self,
        read: &VersionToken,
        is_wanted: impl Fn(&str) -> bool,
    ) -> Vec<Missing> {
        let gap = |(name, state): (String, Pending)| {
            let (kind, code, state) = match state {
                Pending::FailedImport => (
                    GapKind::Unreadable,
                    Code::NotImported,
                    "could not be imported; `ax repos` gives the reason",
                ),
                Pending::UnreadableFiles => (
                    GapKind::Unreadable,
                    Code::RepositoryCorrupt,
                    "has files or submodules that could not be read; `ax repos` gives the reason",
                ),
                Pending::Import | Pending::Push => {
                    (GapKind::Indexing, Code::NotImported, "is still being indexed")
                }
            };
            Missing {
                kind: kind.into(),
                ..self.root.gap(&name, code, format!("the repository {name} {state}"))
            }
        };
        self.pending(read, |name, state| state != Pending::Push && is_wanted(name))
            .into_iter()
            .map(gap)
            .collect()
    }

    fn pending(
        &self,
        read: &VersionToken,
        is_wanted: impl Fn(&str, Pending) -> bool,
    ) -> Vec<(String, Pending)> {
        let Some(cluster) = self.live_cluster() else { return Vec::new() };
        let mut pending = self.root.pending_imports().lock();
        pending.follow(cluster, Some(read));
        let wanted = pending
            .at(read)
            .filter(|(name, state)| is_wanted(name, *state) && self.root.may_read(name));
        wanted.take(MAX_LISTED_REPOSITORIES).map(|(name, state)| (name.to_owned(), state)).collect()
    }

    /// Returns `None` for a frozen index, which is not meant to have later imports.
    pub(crate) fn live_cluster(&self) -> Option<&ClusterView> {
        self.root.cluster().map(AsRef::as_ref).filter(|_| {
            self.root.generations().frozen_as_of_ms(self.root.sharding().generation).is_none()
        })
    }
}
