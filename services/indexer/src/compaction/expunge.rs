//! Expunges dead documents (those that newer segments replaced or deleted) from segments that are
//! too large to merge.
//!
//! A job opens the oldest segment that is due ([`ax_engine::plan_expunging`]) and all newer ones,
//! and counts the dead documents in each due segment. It rewrites only the segment with the highest
//! fraction of dead documents, if that reaches the threshold. Segments below the threshold are
//! marked as checked. The rest remain due for the next job, and new segments are merged first.

use super::merge::{Job, Merged, Rewriter, ids};
use crate::IndexerError;
use ax_engine::{Segment, Snapshot};
use ax_model::{Manifest, SegmentEntry};
use ax_telemetry::blocking;
use std::sync::Arc;

/// Expunges dead documents. `due` holds at least one index into [`Manifest::growing`].
pub(crate) async fn expunge(
    rewriter: Rewriter,
    manifest: Manifest,
    due: Vec<usize>,
    dead_percent: u64,
) -> Result<Merged, IndexerError> {
    let all = manifest.growing();
    let (first, last) = (due[0], due[due.len() - 1]);
    // Include the preceding segment, so that the engine preserves tombstones that still apply to
    // older segments.
    let start = first.saturating_sub(1);
    let mut segments = Vec::with_capacity(all.len() - start);
    for entry in &all[start..] {
        segments.push(rewriter.open(entry).await?);
    }
    let counting = segments.clone();
    let dead = blocking(move || dead_docs(counting)).await??;
    let found = judge(all, &due, |place| dead[place - start], dead_percent);

    let position = manifest.reading_from();
    let mut entries = all[first..=last].to_vec();
    for place in found.clean {
        entries[place - first].expunged_to = position;
    }
    if let Some(place) = found.worst {
        let range = place - start..place - start + 1;
        let job = Job { range, parse: false, analysers: None, keeps_provisional: false };
        let entry = rewriter.rewrite(segments, job, None, &manifest).await?;
        metrics::counter!("ax_indexer_weeded_docs_total").increment(dead[place - start]);
        let SegmentEntry { analysed, removed_to, rules, .. } = all[place];
        entries[place - first] =
            SegmentEntry { expunged_to: position, analysed, removed_to, rules, ..entry };
    }
    Ok(Merged { parts: ids(&all[first..=last]), entries })
}

/// Counts the dead documents in each segment.
fn dead_docs(segments: Vec<Arc<Segment>>) -> Result<Vec<u64>, IndexerError> {
    Ok(Snapshot::new(segments)?.dead_docs().collect())
}

/// The decision about which of the due segments to rewrite.
#[derive(Debug, PartialEq, Eq)]
struct Found {
    /// The segment with the highest fraction of dead documents, if that reaches the threshold.
    worst: Option<usize>,
    /// The segments below the threshold.
    clean: Vec<usize>,
}

fn judge(
    all: &[SegmentEntry],
    due: &[usize],
    dead: impl Fn(usize) -> u64,
    dead_percent: u64,
) -> Found {
    let per_mille = |place: &usize| {
        let (dead, docs) = (u128::from(dead(*place)), u128::from(all[*place].num_docs.max(1)));
        dead * 1_000 / docs
    };
    let is_worth = |place: &usize| per_mille(place) >= u128::from(dead_percent) * 10;
    let (worth, clean): (Vec<usize>, Vec<usize>) = due.iter().copied().partition(is_worth);
    Found { worst: worth.into_iter().max_by_key(per_mille), clean }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compaction::entry;

    fn check(dead: &[u64], due: &[usize], worst: Option<usize>, clean: &[usize]) {
        let all = vec![SegmentEntry { num_docs: 100, ..entry("x", 1) }; dead.len()];
        let found = judge(&all, due, |place| dead[place], 25);
        assert_eq!(found, Found { worst, clean: clean.to_vec() }, "{dead:?}");
    }

    #[test]
    fn segment_with_most_dead_documents_is_rewritten_and_clean_ones_are_recorded() {
        check(&[24, 25, 90, 30], &[0, 1, 2, 3], Some(2), &[0]);
        check(&[24, 25, 90, 30], &[0, 1, 3], Some(3), &[0]);
        check(&[24, 25, 90, 30], &[0, 1], Some(1), &[0]);
        check(&[24, 0], &[0, 1], None, &[0, 1]);
    }
}
