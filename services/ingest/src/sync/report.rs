//! The result of a step.

use ax_git::state::Totals;
use ax_model::VersionToken;
use std::time::Duration;

/// The outcome of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// Nothing had changed.
    UpToDate,
    /// Changes were emitted and acknowledged.
    Emitted,
    /// The repository's deletion was emitted, and its registration was deleted.
    Removed,
}

/// The result of a step.
#[derive(Debug, Clone)]
pub struct SyncReport {
    /// Outcome of the step.
    pub outcome: Outcome,
    /// Version token that covers the emitted changes. Empty if nothing was emitted.
    pub token: VersionToken,
    /// Number of paths emitted.
    pub files_emitted: u64,
    /// Bytes of text emitted.
    pub bytes_emitted: u64,
    /// Totals for the whole repository.
    pub totals: Totals,
    /// Time of the newest commit emitted, in milliseconds since 1970.
    pub committed_at_ms: i64,
    /// Duration of the step.
    pub took: Duration,
    /// Trace context attached to the changes. `None` if there were no changes or tracing is
    /// disabled.
    pub traceparent: Option<String>,
}

impl SyncReport {
    pub(super) fn new(outcome: Outcome, token: VersionToken) -> Self {
        Self {
            outcome,
            token,
            files_emitted: 0,
            bytes_emitted: 0,
            totals: Totals::default(),
            committed_at_ms: 0,
            took: Duration::ZERO,
            traceparent: None,
        }
    }
}
