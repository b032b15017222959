//! The settings of a standby region, and of its primary.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The `[standby]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StandbySection {
    /// Whether this cluster, while it is a primary, writes the feed that a standby follows.
    pub publish: bool,
    /// URL of the primary's object store. If set, this cluster is a standby until it is promoted.
    pub follow: String,
    /// Interval between writes of the feed, and between copies, in seconds.
    pub interval_seconds: u64,
    /// Age of the copied permissions at which a standby refuses searches, in seconds.
    pub max_age_seconds: u64,
}

impl StandbySection {
    /// Returns the maximum age of the permissions, or `None` if no primary is configured.
    pub fn max_age(&self) -> Option<Duration> {
        (!self.follow.is_empty()).then(|| Duration::from_secs(self.max_age_seconds))
    }
}

impl Default for StandbySection {
    fn default() -> Self {
        Self { publish: false, follow: String::new(), interval_seconds: 10, max_age_seconds: 900 }
    }
}
