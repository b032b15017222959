//! Builds a shard's publish notification and updates its metrics.

use super::{HintWriter, Lag};
use ax_cluster::{Published, RebuildProgress};
use ax_model::{Generation, Manifest, Rebuild, ShardId};

/// Builds the publish notification for a manifest, including the lag if it is known.
pub(crate) fn hint(manifest: &Manifest, lag: Option<Lag>) -> Published {
    Published {
        shard: manifest.shard.0,
        generation: manifest.generation.0,
        version: manifest.version.0,
        position: manifest.position().0,
        epoch: manifest.epoch.0,
        lag: lag.map_or(0, |lag| lag.records),
        caught_up: lag.is_some_and(|lag| lag.records == 0),
        rebuild: manifest.rebuild.as_ref().map(progress),
        rebuilt: manifest.rebuilt.0,
        resumptions: manifest.resumptions,
        unparsed_bytes: manifest.unparsed().1,
        ..Published::default()
    }
}

/// Sets the gauges for a manifest's version, segments and unparsed files. Also initialises the
/// shard's change counter to zero.
pub(crate) fn set_gauges(manifest: &Manifest) {
    let (shard, (num, bytes)) = (manifest.generation.label(manifest.shard), manifest.unparsed());
    let num_segments = manifest.segments.len() as f64;
    metrics::counter!("ax_indexer_changes_total", "shard" => shard.clone()).increment(0);
    metrics::gauge!("ax_indexer_segments", "shard" => shard.clone()).set(num_segments);
    metrics::gauge!("ax_indexer_manifest_version", "shard" => shard.clone())
        .set(manifest.version.0 as f64);
    metrics::gauge!("ax_indexer_unparsed_files", "shard" => shard.clone()).set(num as f64);
    metrics::gauge!("ax_indexer_unparsed_bytes", "shard" => shard).set(bytes as f64);
}

/// Writes a publish notification for query nodes and `ax status`, and sets the matching gauges.
pub(crate) fn publish_hint(hints: &HintWriter, hint: Published, lag: Option<Lag>) {
    let shard = Generation(hint.generation).label(ShardId(hint.shard));
    if let Some(Lag { records, ms }) = lag {
        metrics::gauge!("ax_indexer_lag_records", "shard" => shard.clone()).set(records as f64);
        metrics::gauge!("ax_indexer_lag_seconds", "shard" => shard.clone()).set(ms as f64 / 1000.0);
    }
    let blocked = if hint.failure.is_empty() { 0.0 } else { 1.0 };
    metrics::gauge!("ax_indexer_blocked", "shard" => shard.clone()).set(blocked);
    let rebuilding = if hint.rebuild.is_some() { 1.0 } else { 0.0 };
    metrics::gauge!("ax_indexer_rebuilding", "shard" => shard).set(rebuilding);
    hints.write(hint);
}

fn progress(rebuild: &Rebuild) -> RebuildProgress {
    RebuildProgress {
        number: rebuild.number.0,
        position: rebuild.position().0,
        target: rebuild.target.0,
        began_at_ms: rebuild.began_at_ms,
        reason: rebuild.reason.clone(),
    }
}

/// Updates the metrics for a published batch.
pub(crate) fn count(manifest: &Manifest, num_records: usize, num_segments: usize, now_ms: i64) {
    let shard = manifest.generation.label(manifest.shard);
    metrics::counter!("ax_indexer_changes_total", "shard" => shard).increment(num_records as u64);
    metrics::counter!("ax_indexer_segments_total").increment(num_segments as u64);
    metrics::counter!("ax_indexer_publications_total").increment(1);
    if manifest.committed_at_ms > 0 {
        let age = (now_ms - manifest.committed_at_ms).max(0) as f64 / 1000.0;
        metrics::gauge!("ax_indexer_newest_commit_age_seconds").set(age);
    }
}

/// Records the time from emission to publication.
pub(crate) fn count_freshness(emitted_at_ms: i64, now_ms: i64) {
    if emitted_at_ms > 0 {
        let seconds = (now_ms - emitted_at_ms).max(0) as f64 / 1000.0;
        metrics::histogram!("ax_indexer_emitted_to_published_seconds").record(seconds);
    }
}
