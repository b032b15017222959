//! Blocks changes that look like an unmounted volume, because they would empty the repository's
//! index.

use crate::IngestError;
use ax_proto::cluster::{IngestCheckpoint, Registration};

/// A directory is blocked if less than `1 / REMAINING_ONE_IN` of its files remain.
const REMAINING_ONE_IN: u64 = 10;
/// How long an operator's confirmation is valid. It expires so that it cannot cover a later
/// accident.
const CONFIRMATION_MS: i64 = 600_000;

/// Compares the scan of a plain directory with `num_files` files against the last complete
/// emission.
pub(super) fn check_folder(
    registration: &Registration,
    before: &IngestCheckpoint,
    num_files: u64,
    now_ms: i64,
) -> Result<(), IngestError> {
    let allowed_at_ms = registration.removals_allowed_at_ms;
    if allowed_at_ms > before.at_ms && now_ms - allowed_at_ms < CONFIRMATION_MS {
        return Ok(());
    }
    let change = if before.branches.iter().any(|branch| !branch.commit.is_empty()) {
        "is no longer a git repository".to_owned()
    } else if num_files.saturating_mul(REMAINING_ONE_IN) < before.num_files {
        format!("has only {num_files} of its {} files left", before.num_files)
    } else {
        return Ok(());
    };
    Err(IngestError::Emptied { place: registration.source.clone(), change })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_held(before: u64, now: u64, allowed_at_ms: i64) -> bool {
        let registration =
            Registration { removals_allowed_at_ms: allowed_at_ms, ..Registration::default() };
        let before = IngestCheckpoint { num_files: before, at_ms: 5000, ..Default::default() };
        check_folder(&registration, &before, now, 1_000_000).is_err()
    }

    #[test]
    fn losing_more_than_nine_tenths_is_held_back() {
        assert!(is_held(1, 0, 0) && is_held(100, 9, 0));
        assert!(!is_held(0, 0, 0) && !is_held(100, 10, 0) && !is_held(9, 1, 0));
    }

    #[test]
    fn confirmation_expires() {
        assert!(!is_held(100, 0, 999_000));
        assert!(is_held(100, 0, 300_000));
    }
}
