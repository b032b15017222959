//! Reports which of the searched repositories are out of date, and since when.

use crate::root::index_state::IndexState;
use ax_api::coverage::{shard_gap, stops_all_updates};
use ax_common::time;
use ax_model::Code;
use ax_proto::search::{GapKind, Missing, StaleSource, Summary};
use ax_query::Query;

/// Maximum number of stale sources in a response.
const MAX_LISTED: usize = 10;

impl IndexState<'_> {
    /// Adds the stale sources that the caller may read and that the query can match.
    ///
    /// The response is marked as partial only if no repository is being updated. One among
    /// thousands that fails to update must not change the exit status of every search, or fire the
    /// alert for partial responses.
    pub(crate) fn add_stale_sources(&self, summary: &mut Summary, query: Option<&Query>) {
        summary.stale = self
            .stale_sources(|name| query.is_none_or(|query| query.expr.may_match_repository(name)));
        let Some(down) = summary.stale.iter().find(|source| stops_all_updates(&source.code)) else {
            return;
        };
        let since = time::format(down.since_ms);
        let (code, reason) = if down.code == Code::StandbyBehind.as_str() {
            (Code::StandbyBehind, format!("this standby region lacks the changes since {since}"))
        } else {
            (Code::IngestDown, format!("no ingest process has been running since {since}"))
        };
        let shards = summary.shards.iter().map(|answer| answer.shard);
        summary.missing.extend(shards.map(|shard| shard_gap(shard, code, &reason)));
        summary.missing.sort_by_key(|missing| missing.shard);
        summary.partial = true;
    }

    /// Returns the reasons why `repo` may be missing recent pushes.
    pub fn repo_stale_sources(&self, repo: &str) -> Vec<StaleSource> {
        self.stale_sources(|name| name == repo)
    }

    /// Records a gap for each wanted repository that cannot be updated. A search only lists these in
    /// `stale`, but a check must not pass on code that may be out of date.
    pub fn record_stale(&self, is_wanted: impl Fn(&str) -> bool) {
        let sources = self.stale_sources(is_wanted);
        let of_repos = sources.iter().filter(|source| !source.repo.is_empty());
        self.root.record(of_repos.map(|StaleSource { repo, code, since_ms }| {
            let reason = format!("{repo} has not been updated since {}", time::format(*since_ms));
            let code = Code::parse(code).unwrap_or(Code::IngestDown);
            Missing { kind: GapKind::OutOfDate.into(), ..self.root.gap(repo, code, reason) }
        }));
    }

    fn stale_sources(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<StaleSource> {
        let Some(cluster) = self.root.cluster() else { return Vec::new() };
        let sources = cluster.sources.stale();
        // A frozen index is not meant to be current, and has its own notice.
        if sources.is_empty()
            || self.root.generations().frozen_as_of_ms(self.root.sharding().generation).is_some()
        {
            return Vec::new();
        }
        let is_shown = |name: &str| name.is_empty() || self.root.may_read(name) && is_wanted(name);
        sources.iter().filter(|source| is_shown(&source.repo)).take(MAX_LISTED).cloned().collect()
    }
}

/// Returns a notice for users about the stale sources of a response, or `None` if there are none.
pub fn describe_stale(sources: &[StaleSource]) -> Option<String> {
    let StaleSource { repo, code, since_ms } = sources.first()?;
    let since = time::format(*since_ms);
    if repo.is_empty() {
        let cause = match Code::parse(code) {
            Some(Code::IngestDown) => "no ingest is running",
            Some(Code::StandbyBehind) => "this standby region is behind",
            _ => "coordination is unavailable",
        };
        return Some(format!("Pushes since {since} may be missing, because {cause} ({code})."));
    }
    let code = if code.is_empty() { String::new() } else { format!(" ({code})") };
    let others = match sources.len() {
        1 => String::new(),
        2 => " Another repository is also out of date.".to_owned(),
        MAX_LISTED => {
            format!(" At least {} other repositories are also out of date.", MAX_LISTED - 1)
        }
        count => format!(" {} other repositories are also out of date.", count - 1),
    };
    Some(format!(
        "{repo} has not been updated since {since}{code}.{others} Run `ax repos` for details."
    ))
}
