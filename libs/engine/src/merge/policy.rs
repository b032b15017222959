//! Plans which segments to merge. A pure function of their sizes. `docs/compaction.md` has the costs, and a simulation
//! checks them.
//!
//! Goals, in order:
//! 1. Only neighbours are merged, since newer segments supersede older ones.
//! 2. There are at most about `fan_in` segments, a few more whose sizes halve from one to the next, and those near
//!    `max_bytes`.
//! 3. A byte is rewritten about once per size class. A large segment is not rewritten for a few small ones behind it.
//! 4. No segment grows over `max_bytes`.
//!
//! If all planned merges are done and planned again, this comes to an end. A merge drops the documents that died within
//! its range. Segments near `max_bytes` are not merged any more; [`super::plan_expunging`] finds their dead documents.

use ax_model::SegmentEntry;
use std::ops::Range;

/// When segments are merged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergePolicy {
    /// The number of neighbours of a size class that are merged; at least 2.
    pub fan_in: usize,
    /// The limit of the smallest size class in bytes. The limit of each further class is `fan_in` times larger.
    pub floor_bytes: u64,
    /// The most bytes of a merged segment. A merge takes up to as much memory if there are many definitions, else half.
    pub max_bytes: u64,
    /// A segment is checked for dead documents when the changes since the last check are this percentage of all
    /// documents.
    pub expunge_percent: u64,
    /// A checked segment is rewritten if this percentage of its documents is dead.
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
    /// The size class of a segment.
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

/// The disjoint ranges of `entries` (oldest first) to merge now. The one with the fewest bytes comes first, so that
/// small segments do not pile up during a large merge.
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

/// The range of `entries` to merge once no changes come, as after an import: also fewer neighbours than `fan_in`, if they
/// are larger than the second size class together. The largest of them grows by at least a quarter.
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

/// The longest runs of neighbours that all pass `wanted`.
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

/// The part of a run that is worth merging, without old segments that are larger than all newer ones together. If the
/// whole is over `max_bytes`, the part must be more than half of that.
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

/// The longest beginning of `range` that is within `max_bytes`, but at least its first segment.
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
