//! Decides when to report a reader's broken connection as a failure.
//!
//! librdkafka reconnects automatically, and reports each error only once. A connection that never
//! recovers, for example because credentials were revoked, would look like an idle partition.

use std::time::{Duration, Instant};

/// Time allowed for a connection to recover.
const MENDED_WITHIN: Duration = Duration::from_secs(5);

/// A reader's connection errors since its last successful read.
#[derive(Debug, Default)]
pub(super) struct ConnectionErrors(Option<Trouble>);

#[derive(Debug)]
struct Trouble {
    since: Instant,
    reason: String,
    /// True if the reader has reconnected since the first error.
    is_reconnected: bool,
}

/// The action that the reader should take.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum RecoveryAction {
    /// Do nothing: the connection is healthy or may still recover.
    Wait,
    /// Reconnect. For an idle partition, this is the only way to confirm that it is readable.
    Reconnect,
    /// Report a failure with this reason.
    Report(String),
}

impl ConnectionErrors {
    /// Records an error.
    pub(super) fn note(&mut self, reason: String, now: Instant) {
        let trouble = self.0.get_or_insert(Trouble {
            since: now,
            reason: String::new(),
            is_reconnected: false,
        });
        trouble.reason = reason;
    }

    /// Clears the errors after a successful read.
    pub(super) fn clear(&mut self) {
        self.0 = None;
    }

    /// Returns the action to take at time `now`.
    pub(super) fn remedy(&mut self, now: Instant) -> RecoveryAction {
        let Some(trouble) = &mut self.0 else { return RecoveryAction::Wait };
        if now.duration_since(trouble.since) < MENDED_WITHIN {
            return RecoveryAction::Wait;
        }
        trouble.since = now;
        match std::mem::replace(&mut trouble.is_reconnected, true) {
            true => RecoveryAction::Report(trouble.reason.clone()),
            false => RecoveryAction::Reconnect,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_that_is_not_mended_is_made_anew_and_then_reported() {
        let (mut trouble, start) = (ConnectionErrors::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        assert_eq!(trouble.remedy(at(0)), RecoveryAction::Wait);
        trouble.note("refused".into(), at(0));
        assert_eq!(trouble.remedy(at(4)), RecoveryAction::Wait);
        assert_eq!(trouble.remedy(at(5)), RecoveryAction::Reconnect);
        trouble.note("refused again".into(), at(6));
        assert_eq!(trouble.remedy(at(9)), RecoveryAction::Wait);
        for seconds in [10, 15] {
            assert_eq!(trouble.remedy(at(seconds)), RecoveryAction::Report("refused again".into()));
        }
        trouble.clear();
        assert_eq!(trouble.remedy(at(99)), RecoveryAction::Wait);
    }
}
