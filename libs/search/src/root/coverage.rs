//! Collects the gaps of one request.
//!
//! Every search, listing, file read and history request of a [`Root`] records its gaps in that root.
//! A feature builds its response from [`Root::coverage`], and so inherits the gaps of all its reads,
//! including outages whose errors it discards.
//! To ignore the gaps of a read, it must use [`Root::detached`].

use super::Root;
use ax_api::coverage::{Coverage, gap_kind, shard_gap};
use ax_model::{Code, CodedError, RepoName, Router};
use ax_proto::search::{GapKind, Missing, Summary};

/// Maximum number of gaps in repositories that a request keeps. Shards limit the number of the others.
const MAX_GAPS: usize = 200;

impl Root {
    /// Returns the coverage of all reads so far.
    pub fn coverage(&self) -> Coverage {
        Coverage::new(&self.gaps.lock())
    }

    /// Returns the gaps of all reads so far.
    pub fn gaps(&self) -> Vec<Missing> {
        self.gaps.lock().clone()
    }

    /// Returns a handle with its own gaps, for reads that cannot affect the result.
    pub fn detached(&self) -> Self {
        self.with_visibility(self.visibility.clone())
    }

    /// Returns the gap for a branch or tag that exists, but is not indexed.
    pub(crate) fn not_indexed(&self, repo: &str, name: &str) -> Missing {
        let reason =
            format!("the revision {name} of {repo} was not searched, because it is not indexed");
        Missing {
            kind: GapKind::NotIndexed.into(),
            revision: name.to_owned(),
            ..self.gap(repo, Code::NoHistory, reason)
        }
    }

    /// Records gaps, except those in repositories that the caller may not read.
    pub fn record(&self, gaps: impl IntoIterator<Item = Missing>) {
        for gap in gaps.into_iter().filter(|gap| gap.repo.is_empty() || self.may_read(&gap.repo)) {
            let mut known = self.gaps.lock();
            let gap = Missing { kind: gap_kind(&gap).into(), ..gap };
            let is_new = if gap.repo.is_empty() {
                !known.iter().any(|other| {
                    other.repo.is_empty() && (other.shard, &other.code) == (gap.shard, &gap.code)
                })
            } else {
                known.len() < MAX_GAPS
                    && !known
                        .iter()
                        .any(|other| (&other.repo, &other.reason) == (&gap.repo, &gap.reason))
            };
            known.extend(is_new.then_some(gap));
        }
    }

    /// Records a gap in a repository. The kind follows from the code.
    pub fn record_gap(&self, repo: &str, code: Code, reason: impl Into<String>) {
        self.record([self.gap(repo, code, reason)]);
    }

    /// Records that a whole search failed, unless the request itself was at fault.
    pub fn record_failure(&self, fault: &CodedError) {
        let shards = (0..self.sharding().shards).filter(|_| fault.code.http_status() >= 500);
        self.record(shards.map(|shard| shard_gap(shard, fault.code, &fault.message)));
    }

    /// Creates a gap in a repository, without recording it.
    pub fn gap(&self, repo: &str, code: Code, reason: impl Into<String>) -> Missing {
        let router = Router::new(self.sharding().partitions);
        let shard = RepoName::new(repo).map_or(0, |name| router.home_of_repo(&name).0);
        Missing {
            shard,
            code: code.to_string(),
            reason: reason.into(),
            repo: repo.to_owned(),
            ..Missing::default()
        }
    }

    /// Creates the gap for an error whose message does not name its repository.
    pub fn failure(&self, repo: &str, fault: &CodedError) -> Missing {
        self.gap(repo, fault.code, format!("{repo}: {}", fault.message))
    }

    /// Records a gap in a repository's history.
    pub(crate) fn record_history_gap(&self, repo: &str, kind: GapKind, reason: &str) {
        self.record([Missing {
            kind: kind.into(),
            ..self.failure(repo, &CodedError::new(Code::NoHistory, reason))
        }]);
    }

    /// Records the gaps of `summary`, and replaces them with the gaps of all reads so far.
    pub fn with_all_gaps(&self, summary: Summary) -> Summary {
        self.record(summary.missing);
        let mut missing = self.gaps();
        missing.sort_by_key(|gap| gap.repo.is_empty().then_some(gap.shard));
        Summary { partial: !missing.is_empty(), missing, ..summary }
    }

    /// Fails if git could not be read. Call it if nothing was examined, so that an outage does not
    /// look like an empty result.
    pub fn require_available(&self) -> Result<(), CodedError> {
        let code = Code::HistoryUnavailable;
        let hint =
            if self.standby().is_some() { "use the primary region" } else { "try again shortly" };
        match self.gaps.lock().iter().find(|gap| gap.code == code.as_str()) {
            Some(gap) => Err(CodedError::new(code, &gap.reason).hint(hint)),
            None => Ok(()),
        }
    }
}

/// Checks whether a gap affects a whole shard, and not only known repositories or files.
pub fn has_shard_gap(summary: &Summary) -> bool {
    summary.missing.iter().any(|gap| gap.repo.is_empty() && gap_kind(gap) != GapKind::Unparsed)
}

/// Checks whether a gap is a fault of the cluster. An import or a shallow clone must not fire an alert.
pub(crate) fn is_degraded(summary: &Summary) -> bool {
    let is_outage = |gap| matches!(gap_kind(gap), GapKind::Unavailable | GapKind::Timeout);
    has_shard_gap(summary) || summary.missing.iter().any(is_outage)
}
