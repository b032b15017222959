//! Monitors, their events, and saved searches.

use crate::coverage::Coverage;
use crate::search::{FileBody, MissingBody};
use ax_common::plural;
use ax_proto::monitors::{Delivery, Event};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A monitor to add or replace.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMonitor {
    /// Name, which is unique among your monitors.
    pub name: String,
    /// A history query. `type:diff` is added unless it has `type:commit`.
    pub query: String,
    /// URLs that receive signed JSON requests.
    #[serde(default)]
    pub webhooks: Vec<String>,
    /// URLs of Slack-compatible incoming webhooks.
    #[serde(default)]
    pub slack: Vec<String>,
    /// Email addresses.
    #[serde(default)]
    pub emails: Vec<String>,
    /// Whether to ignore pushes.
    #[serde(default)]
    pub paused: bool,
    /// Whether the monitor comes from a declaration file.
    #[serde(default)]
    pub declared: bool,
    /// Whether to replace your monitor with the same name. Its secret and its events are retained.
    #[serde(default)]
    pub replace: bool,
}

/// A monitor. Only its owner sees its secret, its feed, and the full URLs of its targets.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct MonitorBody {
    /// Unique ID.
    pub id: String,
    /// Name.
    pub name: String,
    /// The query that each pushed commit is matched against.
    pub query: String,
    /// The name of the user or key whose permissions apply.
    pub owner: String,
    /// Whether the caller is the owner.
    pub own: bool,
    /// URLs that receive signed JSON requests.
    pub webhooks: Vec<String>,
    /// URLs of Slack-compatible incoming webhooks.
    pub slack: Vec<String>,
    /// Email addresses.
    pub emails: Vec<String>,
    /// Whether pushes are ignored.
    pub paused: bool,
    /// Whether the monitor comes from a declaration file.
    pub declared: bool,
    /// The key that signs webhooks.
    pub secret: String,
    /// The secret URL of the Atom feed. It is only a path if `access.url` is not set.
    pub feed: String,
    /// Why the monitor cannot fire or deliver; empty if it works.
    pub problem: String,
    /// Reasons why the query probably cannot fire. A list of monitors does not have them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A list of monitors.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct MonitorsBody {
    /// The monitors, sorted by name.
    pub monitors: Vec<MonitorBody>,
}

/// A monitor and its log.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct MonitorDetails {
    /// The monitor.
    pub monitor: MonitorBody,
    /// The latest events, newest first.
    pub events: Vec<LoggedEventBody>,
}

/// A commit that matched a monitor.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct EventBody {
    /// Stable ID. Use it to ignore repeated deliveries.
    pub id: String,
    /// Repository name.
    pub repo: String,
    /// Commit ID.
    pub commit: String,
    /// The default branch if it contains the commit, and otherwise the branches that do.
    pub branches: Vec<String>,
    /// When the push was indexed, in Unix milliseconds.
    pub at_ms: i64,
    /// Number of matching lines that the push added.
    pub num_added: u64,
    /// Number of matching lines that the push removed.
    pub num_removed: u64,
    /// Whether a force push dropped the commit from the default branch.
    pub dropped: bool,
    /// Number of further matching commits in the push, which have no events of their own.
    pub num_more: u64,
    /// Why a part of the push could not be checked; empty if the commit matched.
    pub unchecked: String,
}

/// An event and its deliveries.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct LoggedEventBody {
    /// The event.
    #[serde(flatten)]
    pub event: EventBody,
    /// `pending`, `retrying`, `delivered` or `failed`.
    pub state: String,
    /// One entry for each target, from the first attempt on.
    pub deliveries: Vec<DeliveryBody>,
}

/// The attempts to send an event to one target.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DeliveryBody {
    /// The target's kind, and its host or address.
    pub target: String,
    /// Number of attempts.
    pub attempts: u32,
    /// Time of the last attempt, in Unix milliseconds.
    pub at_ms: i64,
    /// Whether the target accepted the event.
    pub delivered: bool,
    /// The error of the last failed attempt; empty if none failed.
    pub failure: String,
}

/// The recent commits that a monitor would have matched.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct MonitorPreview {
    /// The query as a monitor would store it.
    pub query: String,
    /// The newest matching commits.
    pub commits: Vec<FileBody>,
    /// Number of matching commits, including those that are not listed.
    pub num_matches: u64,
    /// Number of commits that were checked.
    pub num_commits: u64,
    /// Number of repositories that were checked.
    pub num_repositories: u64,
    /// The repositories or shards that could not be read.
    pub missing: Vec<MissingBody>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
    /// Reasons why the query probably cannot fire.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A search to save.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSavedSearch {
    /// Name, which is unique among your saved searches.
    pub name: String,
    /// The query.
    pub query: String,
    /// Whether all users can see the name and the query.
    #[serde(default)]
    pub shared: bool,
    /// Whether to replace your saved search with the same name.
    #[serde(default)]
    pub replace: bool,
}

/// A saved search.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SavedSearchBody {
    /// Unique ID.
    pub id: String,
    /// Name.
    pub name: String,
    /// The query.
    pub query: String,
    /// The name of the user or key that saved it.
    pub owner: String,
    /// Whether the caller is the owner.
    pub own: bool,
    /// Whether all users can see it.
    pub shared: bool,
}

/// A list of saved searches.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SavedSearchesBody {
    /// The caller's searches and then the shared ones, each sorted by name.
    pub searches: Vec<SavedSearchBody>,
}

impl MonitorBody {
    /// Returns `paused`, `failing` or `active`.
    pub fn state(&self) -> &'static str {
        if self.paused {
            "paused"
        } else if self.problem.is_empty() {
            "active"
        } else {
            "failing"
        }
    }
}

impl MonitorPreview {
    /// Summarises the preview in one sentence.
    pub fn summary(&self) -> String {
        let noun = if self.num_repositories == 1 { "repository" } else { "repositories" };
        format!(
            "{} of {} in {} {noun} would have matched.",
            self.num_matches,
            plural(self.num_commits, "recent commit"),
            self.num_repositories
        )
    }
}

impl EventBody {
    /// Describes what happened, as in `2 matching lines added`.
    pub fn summary(&self) -> String {
        if !self.unchecked.is_empty() {
            return format!("the push was not fully checked: {}", self.unchecked);
        }
        let counts = [(self.num_added, "added"), (self.num_removed, "removed")]
            .into_iter()
            .filter(|(num, _)| *num > 0);
        let mut parts: Vec<_> =
            counts.map(|(num, verb)| format!("{} {verb}", plural(num, "matching line"))).collect();
        if self.dropped {
            parts.insert(0, "dropped by a force push".to_owned());
        } else if parts.is_empty() {
            parts.push("the commit matches".to_owned());
        }
        if self.num_more > 0 {
            parts.push(format!(
                "and {} in this push",
                plural(self.num_more, "more matching commit")
            ));
        }
        parts.join(", ")
    }
}

impl From<Event> for EventBody {
    fn from(event: Event) -> Self {
        let Event { id, repo, commit, branches, at_ms, dropped, unchecked, .. } = event;
        let Event { num_added, num_removed, num_more, .. } = event;
        Self {
            id,
            repo,
            commit,
            branches,
            at_ms,
            num_added,
            num_removed,
            dropped,
            num_more,
            unchecked,
        }
    }
}

impl LoggedEventBody {
    /// Describes an event in the queue or in the log.
    pub fn new(mut event: Event, is_queued: bool) -> Self {
        let state = match (is_queued, event.deliveries.iter().all(|it| it.delivered)) {
            (true, true) => "pending",
            (true, false) => "retrying",
            (false, true) => "delivered",
            (false, false) => "failed",
        };
        let body = |Delivery { label, attempts, at_ms, delivered, failure, .. }| DeliveryBody {
            target: label,
            attempts,
            at_ms,
            delivered,
            failure,
        };
        let deliveries = event.deliveries.drain(..).map(body).collect();
        Self { event: event.into(), state: state.to_owned(), deliveries }
    }

    /// Describes each delivery that has had a failure.
    pub fn failures(&self) -> impl Iterator<Item = String> {
        self.deliveries.iter().filter(|it| !it.failure.is_empty()).map(|it| {
            let num_failed = it.attempts.saturating_sub(it.delivered.into());
            format!("{}: {} ({})", it.target, it.failure, plural(num_failed, "failed attempt"))
        })
    }
}
