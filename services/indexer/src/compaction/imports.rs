//! Chooses the provisional segments of an import to rewrite. This module does no I/O.
//!
//! Changes are applied in order, so a push waits for the part of an import that precedes it. An
//! import is therefore published in small segments, each built in a fraction of a second. Merging
//! those like pushes would rewrite every byte three times, and parsing would rewrite it once more.
//!
//! Instead, ordinary merges leave provisional segments alone. They accumulate until the import ends,
//! or there are too many. Each job then merges and parses enough to fill a segment of nearly the
//! maximum size, so each byte is written twice in total. For example, 1 GB arrives as 160 segments
//! of 6 MB, and becomes three segments.

use ax_engine::MergePolicy;
use ax_model::{SegmentEntry, SegmentId};
use std::ops::Range;

/// Maximum number of segments in one job.
const MAX_INPUTS: usize = 200;
/// Maximum number of provisional segments that ordinary merges leave alone.
const MAX_WAITING: usize = 4 * MAX_INPUTS;

/// Checks whether parsing has fallen so far behind that ordinary merges must reduce the number of
/// segments, at the price of another rewrite.
pub(crate) fn is_overloaded(entries: &[SegmentEntry]) -> bool {
    entries.iter().filter(|entry| entry.is_provisional).count() > MAX_WAITING
}

/// Checks whether rewrites wait, so that the rest of the import's text becomes searchable first.
pub(crate) fn text_goes_first(entries: &[SegmentEntry], has_ended: bool) -> bool {
    !has_ended && entries.iter().filter(|entry| entry.is_provisional).count() <= MAX_WAITING / 4 * 3
}

/// Returns the policy for ordinary merges. While they include provisional segments, their output is
/// limited to half of the input of a rewrite, so that it does not make the rewrite larger.
pub(crate) fn merge_policy(entries: &[SegmentEntry], policy: &MergePolicy) -> MergePolicy {
    let max_bytes =
        if is_overloaded(entries) { policy.max_bytes / 8 * 3 } else { policy.max_bytes };
    MergePolicy { max_bytes, ..policy.clone() }
}

/// Returns the range of `entries` to rewrite now. It also includes the small segments of pushes
/// before, between and after the provisional ones. A range that could still grow is only returned
/// if the import `has_ended`. Segments for which `is_taken` is true are never included.
pub(crate) fn next_rewrite(
    entries: &[SegmentEntry],
    policy: &MergePolicy,
    has_ended: bool,
    is_taken: impl Fn(&SegmentId) -> bool,
) -> Option<Range<usize>> {
    let fits_in = |entry: &&SegmentEntry| {
        (entry.is_provisional || entry.num_bytes <= policy.floor_bytes) && !is_taken(&entry.id)
    };
    let first = entries.iter().position(|entry| entry.is_provisional && !is_taken(&entry.id))?;
    let start =
        first - entries[..first].iter().rev().take(policy.fan_in).take_while(fits_in).count();
    // Definitions and ranking statistics make the output up to a quarter larger than the inputs.
    let max_bytes = policy.max_bytes / 4 * 3;
    let mut num_bytes: u64 = entries[start..=first].iter().map(|entry| entry.num_bytes).sum();
    let later = entries[first + 1..].iter().take(MAX_INPUTS - 1).take_while(|entry| {
        num_bytes += entry.num_bytes;
        fits_in(entry) && num_bytes <= max_bytes
    });
    let end = first + 1 + later.count();
    // A taken segment at the very end is usually a push that is being merged, and is soon free.
    let can_grow = entries[end..].iter().all(|entry| !entry.is_provisional && is_taken(&entry.id));
    // Ordinary merges would later rewrite the whole output just to absorb a much smaller, older
    // segment, such as an import's preview. A sixteenth more still fits in the maximum size.
    let spare_bytes = entries[start..end].iter().map(|entry| entry.num_bytes).sum::<u64>() / 16;
    let mut older_bytes = 0;
    let older = entries[..start].iter().rev().take(policy.fan_in).take_while(|entry| {
        older_bytes += entry.num_bytes;
        older_bytes <= spare_bytes && !is_taken(&entry.id)
    });
    (has_ended || !can_grow).then_some(start - older.count()..end)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compaction::entry;

    const POLICY: MergePolicy = MergePolicy {
        fan_in: 2,
        floor_bytes: 5,
        max_bytes: 400,
        expunge_percent: 0,
        dead_percent: 0,
    };

    /// Parses sizes. A `p` marks a provisional segment, and a `!` one that is taken.
    fn planned(sizes: &str, has_ended: bool) -> Option<Range<usize>> {
        let parse = |word: &str| SegmentEntry {
            is_provisional: word.contains('p'),
            ..entry(word, word.trim_end_matches(['p', '!']).parse().unwrap())
        };
        let entries: Vec<_> = sizes.split_whitespace().map(parse).collect();
        next_rewrite(&entries, &POLICY, has_ended, |id| id.0.ends_with('!'))
    }

    #[test]
    fn segments_wait_until_the_output_is_full_or_the_import_ends() {
        assert_eq!(planned("100p 100p 100p", false), None);
        assert_eq!(planned("100p 100p 100p", true), Some(0..3));
        assert_eq!(planned("100p 100p 100p 1p", false), Some(0..3));
        assert_eq!(planned("900p 1p", false), Some(0..1));
        assert_eq!(planned("1 1 1", true), None);
        assert_eq!(planned(&"1p ".repeat(MAX_INPUTS), false), None);
        assert_eq!(planned(&"1p ".repeat(MAX_INPUTS + 1), false), Some(0..MAX_INPUTS));
    }

    #[test]
    fn small_neighbours_are_included_and_large_ones_are_not() {
        assert_eq!(planned("90 1 50p 1 50p 1", true), Some(1..6));
        assert_eq!(planned("4 1 1 50p", true), Some(1..4));
        assert_eq!(planned("50p 90 50p", false), Some(0..1));
    }

    #[test]
    fn much_smaller_older_segments_are_included() {
        assert_eq!(planned("90 6 12 150p 150p", true), Some(1..5));
        assert_eq!(planned("7 12 150p 150p", true), Some(1..4));
        assert_eq!(planned("6 12! 150p 150p", true), Some(2..4));
        assert_eq!(planned("12 50p", true), Some(1..2));
    }

    #[test]
    fn merges_are_smaller_while_the_shard_is_overloaded() {
        let provisional = SegmentEntry { is_provisional: true, ..entry("a", 1) };
        let max_bytes = |num| merge_policy(&vec![provisional.clone(); num], &POLICY).max_bytes;
        assert_eq!((max_bytes(MAX_WAITING), max_bytes(MAX_WAITING + 1)), (400, 150));
    }

    #[test]
    fn rewrites_wait_for_the_text_unless_too_many_segments_are_waiting() {
        let provisional = SegmentEntry { is_provisional: true, ..entry("a", 1) };
        let waits = |num, has_ended| text_goes_first(&vec![provisional.clone(); num], has_ended);
        assert_eq!([waits(600, false), waits(601, false), waits(1, true)], [true, false, false]);
    }

    #[test]
    fn taken_segments_are_skipped() {
        assert_eq!(planned("50p! 50p 50p", true), Some(1..3));
        assert_eq!(planned("50p 50p! 50p", false), Some(0..1));
        assert_eq!(planned("50p 1! 1!", false), None);
        assert_eq!(planned("50p!", true), None);
    }
}
