//! The settings of a coordinator.

use std::time::Duration;

/// Settings of a coordinator.
#[derive(Debug, Clone)]
pub struct CoordinatorConfig {
    /// Partitions of the change stream.
    pub partitions: u32,
    /// Lease of the member and of the leadership.
    pub lease_ttl: Duration,
    /// Time between collections.
    pub collect_every: Duration,
    /// How long segments that no current manifest needs stay for slow readers.
    pub keep: Duration,
    /// How far back a restore to a point in time reaches.
    pub retention: Duration,
    /// How long an upload stays that no manifest names.
    pub orphan_grace: Duration,
    /// How long the coordination store keeps its history. With zero, somebody else has to compact it.
    pub history: Duration,
}
