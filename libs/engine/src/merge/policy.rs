//! Plans which segments to merge, as a pure function of their sizes. `docs/internals/compaction.md` describes
//! the costs, and a simulation checks them.
//!
//! Goals, in order of priority:
//! 1. Merge only adjacent segments, because newer segments supersede older ones.
//! 2. Keep at most about `fan_in` segments, plus a few whose sizes halve from one to the next, plus
//!    those close to `max_bytes`.
//! 3. Rewrite each byte about once per size class. Do not rewrite a large segment just to absorb a
//!    few small, newer ones.
//! 4. Never let a segment exceed `max_bytes`.
//!
//! Repeatedly planning and running merges always terminates. A merge drops the documents that were
//! superseded within its range. Segments close to `max_bytes` are no longer merged;
//! [`super::plan_expunging`] finds their dead documents.

use ax_model::SegmentEntry;
use std::ops::Range;

/// The thresholds that determine when segments are merged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergePolicy {
    /// The number of adjacent segments in a size class that triggers a merge; at least 2.
    pub fan_in: usize,
    /// The upper bound of the smallest size class, in bytes. Each later class is `fan_in` times
    /// larger.
    pub floor_bytes: u64,
    /// Maximum size of a merged segment in bytes. A merge uses up to this much memory if there are
    /// many definitions, and half as much otherwise.
    pub max_bytes: u64,
    /// A segment is checked for dead documents when the changes since its last check reach this
    /// percentage of all documents.
    pub expunge_percent: u64,
    /// A checked segment is rewritten if at least this percentage of its documents is dead.
    pub dead_percent: u64,
}

impl Default for MergePolicy {
    fn default() -> Self {
        Self {
            fan_in: 8,
            floor_bytes: 4 << 20,
            max_bytes: 512 << 20,
            expunge_percent: 25,
            dead_percent: 25,
        }
    }
}

impl MergePolicy {
    /// Returns the size class of a segment.
    fn class(&self, num_bytes: u64) -> u32 {
        let mut class = 0;
        let mut bound = self.floor_bytes.max(1);
        while num_bytes > bound {
            bound = bound.saturating_mul(self.fan_in.max(2) as u64);
            class += 1;
        }
        class
    }
}

/// Returns the disjoint ranges of `entries` (oldest first) to merge now. The smallest merge comes
/// first, so that small segments do not pile up during a large merge.
pub fn plan_merges(entries: &[SegmentEntry], policy: &MergePolicy) -> Vec<Range<usize>> {
    let sizes: Vec<u64> = entries.iter().map(|entry| entry.num_bytes).collect();
    let Some(highest) = sizes.iter().map(|size| policy.class(*size)).max() else {
        return Vec::new();
    };
    let mut planned: Vec<Range<usize>> = Vec::new();
    for class in 0..=highest {
        for run in runs(&sizes, |i| policy.class(sizes[i]) <= class && !is_in(&planned, i)) {
            planned.extend(fit(&sizes, run, policy));
        }
    }
    planned.sort_by_key(|range| (sizes[range.clone()].iter().sum::<u64>(), range.start));
    planned
}

/// Returns the range of `entries` to merge when the shard is idle, such as after an import. The
/// range may have fewer than `fan_in` segments, provided that their total exceeds the second size
/// class and the largest segment grows by at least a quarter.
pub fn plan_settling(entries: &[SegmentEntry], policy: &MergePolicy) -> Option<Range<usize>> {
    let sizes: Vec<u64> = entries.iter().map(|entry| entry.num_bytes).collect();
    let is_worth = |range: &Range<usize>| {
        let sizes = &sizes[range.clone()];
        let total: u64 = sizes.iter().sum();
        policy.class(total) > 1 && sizes.iter().all(|size| size / 4 <= total - size)
    };
    (0..sizes.len()).find_map(|start| {
        let most = within(&sizes, start..sizes.len(), policy.max_bytes).end;
        (start + 2..=most).rev().map(|end| start..end).find(is_worth)
    })
}

fn is_in(ranges: &[Range<usize>], i: usize) -> bool {
    ranges.iter().any(|range| range.contains(&i))
}

/// Returns the maximal runs of adjacent segments that satisfy `wanted`.
fn runs(sizes: &[u64], wanted: impl Fn(usize) -> bool) -> Vec<Range<usize>> {
    let mut runs: Vec<Range<usize>> = Vec::new();
    for i in (0..sizes.len()).filter(|i| wanted(*i)) {
        match runs.last_mut() {
            Some(run) if run.end == i => run.end += 1,
            _ => runs.push(i..i + 1),
        }
    }
    runs
}

/// Returns the part of a run that is worth merging, skipping old segments that are larger than all
/// newer ones combined. If the run exceeds `max_bytes`, the part must exceed half of `max_bytes`.
fn fit(sizes: &[u64], run: Range<usize>, policy: &MergePolicy) -> Option<Range<usize>> {
    let mut range = run;
    while range.len() >= policy.fan_in.max(2) {
        let fitting = within(sizes, range.clone(), policy.max_bytes);
        let total: u64 = sizes[fitting.clone()].iter().sum();
        let is_worth = fitting == range || (fitting.len() > 1 && total > policy.max_bytes / 2);
        let oldest = sizes[range.start];
        if is_worth && oldest <= total - oldest {
            return Some(fitting);
        }
        range.start += 1;
    }
    None
}

/// Returns the longest prefix of `range` that fits in `max_bytes`, but at least one segment.
fn within(sizes: &[u64], range: Range<usize>, max_bytes: u64) -> Range<usize> {
    let mut total = sizes[range.start];
    let mut end = range.start + 1;
    while end < range.end && total + sizes[end] <= max_bytes {
        total += sizes[end];
        end += 1;
    }
    range.start..end
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::{Offset, OffsetRange, SegmentId};
    use proptest::prelude::*;

    const POLICY: MergePolicy = MergePolicy {
        fan_in: 4,
        floor_bytes: 10,
        max_bytes: 1_000,
        expunge_percent: 25,
        dead_percent: 25,
    };

    fn entries(sizes: &[u64]) -> Vec<SegmentEntry> {
        let entry = |(i, size): (usize, &u64)| SegmentEntry {
            num_bytes: *size,
            num_docs: 1,
            text_bytes: *size,
            ..SegmentEntry::new(SegmentId(i.to_string()), OffsetRange::empty_at(Offset(0)))
        };
        sizes.iter().enumerate().map(entry).collect()
    }

    fn check(sizes: &[u64], expected: &[Range<usize>]) {
        assert_eq!(plan_merges(&entries(sizes), &POLICY), expected, "{sizes:?}");
    }

    #[test]
    #[allow(clippy::single_range_in_vec_init)] // lists of ranges, some of them short
    fn neighbours_of_a_class_merge() {
        check(&[], &[]);
        check(&[1, 1, 1], &[]);
        check(&[1, 1, 1, 1], &[0..4]);
        check(&[500, 1, 1, 1], &[]);
        check(&[500, 1, 1, 1, 1], &[1..5]);
        check(&[30, 30, 30, 30, 1, 1], &[0..6]);
        check(&[400, 400, 400, 400], &[0..2]);
        check(&[800, 800, 600, 600], &[]);
        check(&[1, 1, 1, 1, 900, 2, 2, 2, 2], &[0..4, 5..9]);
    }

    #[test]
    fn a_quiet_shard_merges_what_grows_by_a_quarter() {
        for (sizes, expected) in [
            (&[][..], None),
            (&[20, 20], None),
            (&[30, 30], Some(0..2)),
            (&[1, 400, 1], None),
            (&[900, 200, 150, 100, 700], Some(1..4)),
            (&[50, 40, 30, 500, 1], Some(0..3)),
            (&[600, 600], None),
            (&[400, 99], None),
            (&[900, 2, 60, 2, 200, 590], Some(1..6)),
        ] {
            assert_eq!(plan_settling(&entries(sizes), &POLICY), expected, "{sizes:?}");
        }
    }

    proptest! {
        #[test]
        fn merging_ends_with_few_segments(mut sizes in proptest::collection::vec(1u64..200, 0..60)) {
            for _ in 0..60 {
                let Some(range) = plan_merges(&entries(&sizes), &POLICY).into_iter().next() else {
                    break;
                };
                prop_assert!(range.len() > 1);
                let total: u64 = sizes[range.clone()].iter().sum();
                prop_assert!(total <= POLICY.max_bytes);
                sizes.splice(range, [total]);
            }
            prop_assert!(plan_merges(&entries(&sizes), &POLICY).is_empty());
        }
    }
}
