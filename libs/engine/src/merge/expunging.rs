//! Plans which segments to check for dead documents, as a pure function of the manifest entries.
//!
//! A segment close to the policy's `max_bytes` is no longer merged. The manifest does not record
//! how many of its documents are dead, and counting them requires opening every segment. However,
//! the number of newly dead documents is bounded by the number of changes. A check is therefore due
//! when the changes since the last check reach `expunge_percent` of the shard's documents, which
//! bounds the number of undetected dead documents. A segment is rewritten if at least
//! `dead_percent` of it is dead.
//!
//! Two alternatives were rejected. Rewriting such segments without a check would rewrite the whole
//! of an append-only shard. Counting dead documents in each manifest would force the indexer to
//! open every segment.
//!
//! Removing a repository is the exception: one change can kill any number of documents. Each
//! removal therefore makes the older segments due, until a check has passed its position.

use crate::MergePolicy;
use ax_model::{Offset, SegmentEntry};

/// Returns the indexes of the `entries` (oldest first) to check now: the oldest that is due, and
/// all newer ones, which must be opened with it anyway. Segments no larger than `floor_bytes` are
/// excluded, because they will soon be merged. Repository removals after the position `removals_to`
/// are ignored, so that the caller can collect many removals for one check.
pub fn plan_expunging(
    entries: &[SegmentEntry],
    policy: &MergePolicy,
    removals_to: Offset,
) -> Vec<usize> {
    let all: u64 = entries.iter().map(|entry| entry.num_docs).sum();
    let is_large = |i: &usize| {
        let entry = &entries[*i];
        entry.num_docs > 0 && entry.num_bytes > policy.floor_bytes
    };
    let is_due = |i: &usize| {
        let (checked_to, newer) = (entries[*i].expunged_to, &entries[i + 1..]);
        let has_unchecked_removal = |entry: &SegmentEntry| {
            entry.removed_to <= removals_to && entry.removed_to.min(entry.range.to) > checked_to
        };
        let changes = changes_since(checked_to, newer);
        let enough = u128::from(all) * u128::from(policy.expunge_percent);
        changes > 0 && u128::from(changes) * 100 >= enough
            || newer.iter().any(has_unchecked_removal)
    };
    let oldest = (0..entries.len()).filter(is_large).find(is_due);
    oldest.map_or_else(Vec::new, |oldest| (oldest..entries.len()).filter(is_large).collect())
}

/// Estimates the number of changes in `newer` from `position` onwards, assuming that each segment's
/// changes are spread evenly over its offset range.
fn changes_since(position: Offset, newer: &[SegmentEntry]) -> u64 {
    let changes = newer.iter().map(|entry| {
        let (from, to) = (entry.range.from.0, entry.range.to.0);
        let all = u128::from(entry.num_docs) + u128::from(entry.num_tombstones);
        let behind = u128::from(to.saturating_sub(position.0.max(from)));
        let length = u128::from(to.saturating_sub(from)).max(1);
        u64::try_from((all * behind).div_ceil(length)).unwrap_or(u64::MAX)
    });
    changes.fold(0, u64::saturating_add)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::{OffsetRange, SegmentId};

    const POLICY: MergePolicy = MergePolicy {
        fan_in: 8,
        floor_bytes: 10,
        max_bytes: 1_000,
        expunge_percent: 25,
        dead_percent: 25,
    };

    /// A segment of `num_bytes` with the changes of `range`, one document each.
    fn entry(num_bytes: u64, range: (u64, u64), expunged_to: u64) -> SegmentEntry {
        let (num_docs, expunged_to) = (range.1 - range.0, Offset(expunged_to));
        let range = OffsetRange { from: Offset(range.0), to: Offset(range.1) };
        let entry = SegmentEntry::new(SegmentId("x".into()), range);
        SegmentEntry { num_bytes, num_docs, expunged_to, ..entry }
    }

    fn check(entries: &[SegmentEntry], due: &[usize]) {
        assert_eq!(plan_expunging(entries, &POLICY, Offset(u64::MAX)), due, "{entries:?}");
    }

    #[test]
    fn a_look_is_due_after_a_quarter_of_changes() {
        let old = entry(900, (0, 300), 300);
        check(std::slice::from_ref(&old), &[]);
        check(&[old.clone(), entry(5, (300, 399), 399)], &[]);
        check(&[old.clone(), entry(5, (300, 400), 400)], &[0]);
        check(&[old.clone(), entry(5, (300, 350), 350), entry(5, (350, 400), 400)], &[0]);
        let deletions = SegmentEntry { num_docs: 0, num_tombstones: 75, ..entry(5, (300, 375), 0) };
        check(&[old, deletions], &[0]); // a deletion is a change
    }

    #[test]
    fn what_is_opened_anyway_is_looked_at_too() {
        let (seen, newer) = (entry(900, (300, 350), 400), entry(900, (350, 400), 400));
        check(&[entry(900, (0, 300), 300), seen.clone(), newer.clone()], &[0, 1, 2]);
        check(&[seen, entry(900, (0, 300), 300), newer], &[]);
    }

    #[test]
    fn changes_before_the_last_look_do_not_count() {
        let newer = entry(5, (300, 400), 400);
        for (expunged_to, due) in [(300, &[0][..]), (301, &[]), (400, &[]), (u64::MAX, &[])] {
            check(&[entry(900, (0, 300), expunged_to), newer.clone()], due);
        }
    }

    #[test]
    fn what_is_small_or_empty_is_left_out() {
        let newer = entry(900, (300, 900), 900);
        for old in [entry(10, (0, 300), 300), entry(900, (0, 0), 0)] {
            check(&[old, newer.clone()], &[]);
        }
        check(&[], &[]);
        let never = MergePolicy { expunge_percent: u64::MAX, ..POLICY };
        assert!(plan_expunging(&[entry(900, (0, 300), 300), newer], &never, Offset(0)).is_empty());
    }

    #[test]
    fn repository_removal_makes_older_segments_due_once() {
        let removal = SegmentEntry { removed_to: Offset(301), ..entry(5, (300, 301), 301) };
        let unchecked = [entry(900, (0, 200), 300), entry(900, (200, 300), 300), removal.clone()];
        check(&unchecked, &[0, 1]);
        assert!(plan_expunging(&unchecked, &POLICY, Offset(300)).is_empty(), "it is postponed");
        check(&[entry(900, (0, 300), 301), removal.clone()], &[]);
        check(&[removal, entry(900, (301, 600), 600)], &[]);
        let merged = SegmentEntry { removed_to: Offset(301), ..entry(5, (300, 310), 310) };
        check(&[entry(900, (0, 300), 301), merged.clone()], &[]);
        check(&[entry(900, (0, 300), 300), merged], &[0]);
    }
}
