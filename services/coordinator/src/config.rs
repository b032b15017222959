//! Coordinator configuration.

use std::time::Duration;

/// Coordinator settings.
#[derive(Debug, Clone)]
pub struct CoordinatorConfig {
    /// Number of partitions in the change stream.
    pub partitions: u32,
    /// TTL of the lease for membership and leadership.
    pub lease_ttl: Duration,
    /// Interval between garbage collections.
    pub collect_every: Duration,
    /// How long segments that no current manifest needs are retained for slow readers.
    pub keep: Duration,
    /// How far back a point-in-time restore can go.
    pub retention: Duration,
    /// How long an upload that no manifest references is retained.
    pub orphan_grace: Duration,
    /// How long the coordination store retains history. If zero, it must be compacted externally.
    pub history: Duration,
}
