//! Merges adjacent segments, or writes one segment anew with its definitions and findings. The segments are opened in the local
//! folder, written by the engine, and uploaded.

use super::Scratch;
use crate::{IndexerError, build::KnownSegments};
use ax_engine::{Analysers, BuildOptions, BuiltSegment, KnownSegment, Segment, Snapshot};
use ax_model::{Manifest, Offset, OffsetRange, SegmentEntry, SegmentId};
use ax_store::{LocalSegmentSources, ShardStore, has_bytes_of};
use ax_telemetry::blocking;
use parking_lot::Mutex;
use std::{io, ops::Range, path::PathBuf, sync::Arc};
use tokio::sync::OwnedSemaphorePermit;

/// Segments that are written and uploaded, and what they replace; to be published.
pub(crate) struct Merged {
    /// The segments that are replaced, adjacent and in order.
    pub parts: Vec<SegmentId>,
    /// What replaces them, in order.
    pub entries: Vec<SegmentEntry>,
}

/// Opens the segments of a shard, and writes new ones of them.
#[derive(Clone)]
pub(crate) struct Rewriter {
    store: ShardStore,
    folder: PathBuf,
    local_sources: LocalSegmentSources,
    known: Arc<Mutex<KnownSegments>>,
}

/// Segments to write as one.
#[derive(Debug, Clone)]
pub(crate) struct Job {
    /// Their places in the list; it may be a single one.
    pub range: Range<usize>,
    /// Whether unparsed documents are parsed.
    pub parse: bool,
    /// They see what they have not seen yet. Without them, findings are copied.
    pub analysers: Option<Analysers>,
}

/// Replaces the parts of `merged` in `manifest`, whether they are served or being rebuilt: a rebuild may have been
/// activated since the merge began. False when the manifest does not name them any more.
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

/// `segments` with `merged` in the place of its parts; `None` when these are not all there, side by side.
fn replace(segments: &[SegmentEntry], merged: &Merged) -> Option<Vec<SegmentEntry>> {
    let first = segments.iter().position(|entry| Some(&entry.id) == merged.parts.first())?;
    let end = first + merged.parts.len();
    let there = segments.get(first..end)?.iter().map(|entry| &entry.id);
    if !there.eq(&merged.parts) {
        return None;
    }
    let mut replaced = segments.to_vec();
    replaced.splice(first..end, merged.entries.iter().cloned());
    if ax_planted::bug("merge-is-newest") {
        replaced[first..].rotate_left(merged.entries.len());
    }
    Some(replaced)
}

pub(crate) fn ids(entries: &[SegmentEntry]) -> Vec<SegmentId> {
    entries.iter().map(|entry| entry.id.clone()).collect()
}

/// Writes the segments of a job as one, and uploads it. A permit to parse is held until it is written.
pub(crate) async fn merge(
    rewriter: Rewriter,
    manifest: Manifest,
    job: Job,
    permit: Option<OwnedSemaphorePermit>,
) -> Result<Merged, IndexerError> {
    if let Some(unchanged) = unchanged(&rewriter, manifest.growing(), &job).await? {
        return Ok(unchanged);
    }
    let Job { range, parse, analysers } = job;
    // The engine is given the segment before the range, too: deletions in the range are kept only while there is an
    // older segment that they may concern.
    let first = if ax_planted::bug("tombstones-merged") {
        range.start
    } else {
        range.start.saturating_sub(1)
    };
    let entries = manifest.growing();
    let mut segments = Vec::with_capacity(range.len() + 1);
    for entry in &entries[first..range.end] {
        segments.push(rewriter.open(entry).await?);
    }
    let parts = ids(&entries[range.clone()]);
    let expunged_to = expunged_together(&entries[range.clone()]);
    let copied = analysers.is_none().then(|| analysed_together(&entries[range.clone()]));
    let job = Job { range: range.start - first..range.end - first, parse, analysers };
    let entry = rewriter.rewrite(segments, job, permit, &manifest).await?;
    let expunged_to = expunged_to.max(entry.range.to); // within its own range a merge expunges everything
    let analysed = copied.unwrap_or(entry.analysed);
    Ok(Merged { parts, entries: vec![SegmentEntry { expunged_to, analysed, ..entry }] })
}

/// The same segment with a new stamp, if there is nothing to parse and the change of analysers concerns none of its files.
async fn unchanged(
    rewriter: &Rewriter,
    entries: &[SegmentEntry],
    job: &Job,
) -> Result<Option<Merged>, IndexerError> {
    let ([entry], Some(analysers)) = (&entries[job.range.clone()], job.analysers.clone()) else {
        return Ok(None);
    };
    if job.parse && entry.num_unparsed > 0 {
        return Ok(None);
    }
    let (segment, analysed) = (rewriter.open(entry).await?, analysers.stamp);
    let is_analysed = blocking(move || segment.is_analysed_by(&analysers)).await?;
    let entries = vec![SegmentEntry { analysed, ..entry.clone() }];
    Ok(is_analysed.then(|| Merged { parts: ids(&entries), entries }))
}

/// The stamp of the analysers that have seen all of `parts`.
fn analysed_together(parts: &[SegmentEntry]) -> u64 {
    let stamps = parts.iter().filter(|part| part.num_docs > 0).map(|part| part.analysed);
    stamps.reduce(|a, b| if a == b { a } else { SegmentEntry::PARTLY_ANALYSED }).unwrap_or(0)
}

/// How far all of `parts` are expunged.
fn expunged_together(parts: &[SegmentEntry]) -> Offset {
    parts.iter().map(|part| part.expunged_to).min().unwrap_or(Offset(0))
}

impl Rewriter {
    /// For the shard of `store`, with files in `scratch`.
    pub fn new(store: ShardStore, scratch: &Scratch, local_sources: LocalSegmentSources) -> Self {
        let (folder, known) = (scratch.folder().to_owned(), scratch.known());
        Self { store, folder, local_sources, known }
    }

    /// Writes the job's part of `segments` as one segment, and uploads it. A permit to parse is held until it is
    /// written.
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
            let _permit = permit; // held to the end, even if the task that waits for this is aborted
            let known = if job.parse { known.lock().of(&manifest) } else { Vec::new() };
            write(segments, job, known, &manifest, folder)
        };
        let mut built = blocking(work).await??;
        // Files of before a resumption name positions that may lie beyond today's.
        let OffsetRange { from, to } = built.entry.range;
        built.entry.range = OffsetRange { from: from.min(position), to: to.min(position) };
        let entry = self.store.put_segment(&built.path, &built.entry).await?;
        metrics::counter!("ax_indexer_merges_total").increment(1);
        metrics::counter!("ax_indexer_merged_bytes_total").increment(entry.num_bytes);
        Ok(entry)
    }

    /// Opens a segment from the local folder, and brings it there if need be. Its bytes are checked each time: what
    /// a merge copies gets a new checksum, by which a flipped bit would look right for ever (I15).
    pub async fn open(&self, entry: &SegmentEntry) -> Result<Arc<Segment>, IndexerError> {
        let path = self.folder.join(format!("{}.seg", entry.id));
        if !is_intact(path.clone(), entry.clone()).await? {
            self.store.obtain_segment(entry, &path, &self.local_sources).await?;
        }
        Ok(blocking(move || Segment::open(&path)).await??)
    }
}

/// Whether the file is there with the right bytes. A damaged one is removed.
async fn is_intact(path: PathBuf, entry: SegmentEntry) -> Result<bool, IndexerError> {
    let check = move || match has_bytes_of(&path, &entry) {
        Ok(true) => Ok(true),
        Ok(false) => {
            metrics::counter!("ax_indexer_scratch_corrupt_total").increment(1);
            tracing::warn!(?path, "a segment to merge is damaged; fetching it again");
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
        symbols: job.parse, // known definitions are copied either way
        scratch_dir: folder,
    };
    let snapshot = Snapshot::new(segments)?;
    Ok(ax_engine::merge_knowing(&snapshot, job.range, options, (known, job.analysers), &dest)?)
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
