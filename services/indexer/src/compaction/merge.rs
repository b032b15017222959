//! Merges adjacent segments, or rewrites one segment to add definitions and findings. The inputs
//! are opened in the scratch directory, and the engine's output is uploaded.

use super::{
    Scratch,
    rules::{has_older_rules, merged_rules},
};
use crate::{IndexerError, build::KnownSegments};
use ax_engine::{Analysers, BuildOptions, BuiltSegment, KnownSegment, Segment, Snapshot};
use ax_model::{Manifest, Offset, OffsetRange, SegmentEntry, SegmentId};
use ax_store::{LocalSegmentSources, ShardStore, matches_entry};
use ax_telemetry::blocking;
use parking_lot::Mutex;
use std::{io, ops::Range, path::PathBuf, sync::Arc};
use tokio::sync::OwnedSemaphorePermit;

/// The uploaded result of a merge, ready to be published.
pub(crate) struct Merged {
    /// The segments to replace, which are adjacent and in order.
    pub parts: Vec<SegmentId>,
    /// The replacement segments, in order.
    pub entries: Vec<SegmentEntry>,
}

/// A helper that opens a shard's segments and rewrites them into new ones.
#[derive(Clone)]
pub(crate) struct Rewriter {
    store: ShardStore,
    folder: PathBuf,
    local_sources: LocalSegmentSources,
    known: Arc<Mutex<KnownSegments>>,
}

/// A range of segments to rewrite as one.
#[derive(Debug, Clone)]
pub(crate) struct Job {
    /// The indices of the segments in the manifest's list. The range may hold just one.
    pub range: Range<usize>,
    /// Whether to parse documents that are still unparsed, or have definitions from older rules.
    pub parse: bool,
    /// The analysers to run on documents that they have not processed. If `None`, existing findings
    /// are copied.
    pub analysers: Option<Analysers>,
    /// Whether provisional documents stay provisional. If so, nothing is parsed or analysed.
    pub keeps_provisional: bool,
}

impl Job {
    /// Creates a job that only combines the segments, and leaves an import incomplete.
    pub fn combining(range: Range<usize>) -> Self {
        Self { range, parse: false, analysers: None, keeps_provisional: true }
    }
}

/// Replaces the inputs of `merged` in `manifest`. Both the served and the rebuilding segments are
/// searched, because a rebuild may have been activated since the merge started. Returns false if
/// the manifest no longer contains the inputs.
pub(crate) fn put_in_place(manifest: &mut Manifest, merged: &Merged) -> bool {
    let building = manifest.rebuild.iter_mut().map(|rebuild| &mut rebuild.segments);
    for segments in std::iter::once(&mut manifest.segments).chain(building) {
        if let Some(replaced) = replace(segments, merged) {
            *segments = replaced;
            return true;
        }
    }
    false
}

/// Returns `segments` with the inputs of `merged` replaced by its outputs, or `None` if the inputs
/// are not all present and adjacent.
fn replace(segments: &[SegmentEntry], merged: &Merged) -> Option<Vec<SegmentEntry>> {
    let first = segments.iter().position(|entry| Some(&entry.id) == merged.parts.first())?;
    let end = first + merged.parts.len();
    let there = segments.get(first..end)?.iter().map(|entry| &entry.id);
    if !there.eq(&merged.parts) {
        return None;
    }
    let mut replaced = segments.to_vec();
    replaced.splice(first..end, merged.entries.iter().cloned());
    Some(replaced)
}

pub(crate) fn ids(entries: &[SegmentEntry]) -> Vec<SegmentId> {
    entries.iter().map(|entry| entry.id.clone()).collect()
}

/// Merges a job's segments into one and uploads it. Holds `permit` until the segment is written.
pub(crate) async fn merge(
    rewriter: Rewriter,
    manifest: Manifest,
    job: Job,
    permit: Option<OwnedSemaphorePermit>,
) -> Result<Merged, IndexerError> {
    if let Some(unchanged) = unchanged(&rewriter, manifest.growing(), &job).await? {
        return Ok(unchanged);
    }
    let Job { range, parse, analysers, keeps_provisional } = job;
    // Also pass the preceding segment to the engine, which only preserves tombstones if there is an
    // older segment that they could apply to.
    let first = range.start.saturating_sub(1);
    let entries = manifest.growing();
    let mut segments = Vec::with_capacity(range.len() + 1);
    for entry in &entries[first..range.end] {
        segments.push(rewriter.open(entry).await?);
    }
    let parts = ids(&entries[range.clone()]);
    let expunged_to = expunged_together(&entries[range.clone()]);
    let removed_to = entries[range.clone()].iter().map(|entry| entry.removed_to).max();
    let rules = merged_rules(&entries[range.clone()], parse);
    let copied = analysers.is_none().then(|| analysed_together(&entries[range.clone()]));
    let keeps_provisional =
        keeps_provisional && entries[range.clone()].iter().any(|entry| entry.is_provisional);
    let range = range.start - first..range.end - first;
    let job = Job { range, parse, analysers, keeps_provisional };
    let entry = rewriter.rewrite(segments, job, permit, &manifest).await?;
    let expunged_to = expunged_to.max(entry.range.to); // a merge expunges its own range fully
    let analysed = copied.unwrap_or(entry.analysed);
    let removed_to = removed_to.unwrap_or_default();
    let rules = rules.max(entry.rules);
    let entry = SegmentEntry { expunged_to, analysed, removed_to, rules, ..entry };
    Ok(Merged { parts, entries: vec![entry] })
}

/// Returns the same segment with an updated analyser stamp and rules version, if there is nothing
/// to parse and the analysers have processed all of its files.
async fn unchanged(
    rewriter: &Rewriter,
    entries: &[SegmentEntry],
    job: &Job,
) -> Result<Option<Merged>, IndexerError> {
    let [entry] = &entries[job.range.clone()] else { return Ok(None) };
    if entry.is_provisional || job.parse && entry.num_unparsed > 0 {
        return Ok(None);
    }
    let segment = rewriter.open(entry).await?;
    let mut entry = SegmentEntry { rules: entry.rules.max(segment.rules()), ..entry.clone() };
    if job.parse && has_older_rules(&entry) {
        return Ok(None);
    }
    if let Some(analysers) = job.analysers.clone() {
        entry.analysed = analysers.stamp;
        if !blocking(move || segment.is_analysed_by(&analysers)).await? {
            return Ok(None);
        }
    }
    Ok(Some(Merged { parts: vec![entry.id.clone()], entries: vec![entry] }))
}

/// Returns the stamp of the analysers that have processed all of `parts`.
fn analysed_together(parts: &[SegmentEntry]) -> u64 {
    let stamps = parts.iter().filter(|part| part.num_docs > 0).map(|part| part.analysed);
    stamps.reduce(|a, b| if a == b { a } else { SegmentEntry::PARTLY_ANALYSED }).unwrap_or(0)
}

/// Returns the position up to which all of `parts` have been expunged.
fn expunged_together(parts: &[SegmentEntry]) -> Offset {
    parts.iter().map(|part| part.expunged_to).min().unwrap_or(Offset(0))
}

impl Rewriter {
    /// Creates a rewriter for the shard of `store`, with local files in `scratch`.
    pub fn new(store: ShardStore, scratch: &Scratch, local_sources: LocalSegmentSources) -> Self {
        let (folder, known) = (scratch.folder().to_owned(), scratch.known());
        Self { store, folder, local_sources, known }
    }

    /// Merges the job's range of `segments` into one segment and uploads it. Holds `permit` until
    /// the segment is written.
    pub async fn rewrite(
        &self,
        segments: Vec<Arc<Segment>>,
        job: Job,
        permit: Option<OwnedSemaphorePermit>,
        manifest: &Manifest,
    ) -> Result<SegmentEntry, IndexerError> {
        let position = manifest.reading_from();
        let (manifest, folder, known) = (manifest.clone(), self.folder.clone(), self.known.clone());
        let work = move || {
            let _permit = permit; // held until the work ends, even if the awaiting task is aborted
            let known = if job.parse { known.lock().of(&manifest) } else { Vec::new() };
            write(segments, job, known, &manifest, folder)
        };
        let mut built = blocking(work).await??;
        // Segments from before a resumption can contain positions beyond the current one.
        let OffsetRange { from, to } = built.entry.range;
        built.entry.range = OffsetRange { from: from.min(position), to: to.min(position) };
        let entry = self.store.put_segment(&built.path, &built.entry).await?;
        metrics::counter!("ax_indexer_merges_total").increment(1);
        metrics::counter!("ax_indexer_merged_bytes_total").increment(entry.num_bytes);
        Ok(entry)
    }

    /// Opens a segment in the scratch directory, fetching it if necessary. The checksum is verified
    /// every time: merged data gets a new checksum, which would hide a flipped bit permanently
    /// (I15).
    pub async fn open(&self, entry: &SegmentEntry) -> Result<Arc<Segment>, IndexerError> {
        let path = self.folder.join(format!("{}.seg", entry.id));
        if !is_intact(path.clone(), entry.clone()).await? {
            self.store.obtain_segment(entry, &path, &self.local_sources).await?;
        }
        Ok(blocking(move || Segment::open(&path)).await??)
    }
}

/// Checks whether the file exists and matches `entry`. Removes it if it is damaged.
async fn is_intact(path: PathBuf, entry: SegmentEntry) -> Result<bool, IndexerError> {
    let check = move || match matches_entry(&path, &entry) {
        Ok(true) => Ok(true),
        Ok(false) => {
            metrics::counter!("ax_indexer_scratch_corrupt_total").increment(1);
            tracing::warn!(?path, "a merge input is damaged; fetching it again");
            std::fs::remove_file(&path).map(|()| false)
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    };
    Ok(blocking(check).await??)
}

fn write(
    segments: Vec<Arc<Segment>>,
    job: Job,
    known: Vec<Arc<KnownSegment>>,
    manifest: &Manifest,
    folder: PathBuf,
) -> Result<BuiltSegment, IndexerError> {
    let id = ax_store::segment_id(manifest.epoch, uuid::Uuid::now_v7());
    let dest = folder.join(format!("{id}.seg"));
    let options = BuildOptions {
        shard: manifest.shard,
        generation: manifest.generation,
        id,
        symbols: job.parse, // existing definitions are copied either way
        scratch_dir: folder,
    };
    let snapshot = Snapshot::new(segments)?;
    if job.keeps_provisional {
        return Ok(ax_engine::merge_provisional(&snapshot, job.range, options, &dest)?);
    }
    Ok(ax_engine::merge_with_reuse(&snapshot, job.range, options, (known, job.analysers), &dest)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compaction::entry;

    fn check(segments: &[&str], parts: &[&str]) -> Option<Vec<String>> {
        let segments: Vec<_> = segments.iter().map(|id| entry(id, 1)).collect();
        let parts = parts.iter().map(|id| SegmentId((*id).to_owned())).collect();
        let replaced = replace(&segments, &Merged { parts, entries: vec![entry("new", 1)] })?;
        Some(replaced.into_iter().map(|entry| entry.id.0).collect())
    }

    #[test]
    fn a_merge_takes_the_place_of_its_parts() {
        assert_eq!(check(&["a", "b", "c", "d"], &["b", "c"]).unwrap(), ["a", "new", "d"]);
    }

    #[test]
    fn a_merge_whose_parts_are_gone_is_dropped() {
        assert_eq!(check(&["a", "x", "c"], &["b", "c"]), None);
        assert_eq!(check(&["a", "b", "x"], &["b", "c"]), None);
        assert_eq!(check(&["a", "b"], &["b", "c"]), None);
    }
}
