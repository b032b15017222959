//! Finds local segments to copy symbol definitions from, so that the same content is not parsed
//! twice. The candidates are the manifest's segments in the directory of the worker or of a query
//! node on this machine. Segments are never downloaded for this, because parsing is often faster.

use super::text_bytes;
use crate::fold::Planned;
use ax_engine::KnownSegment;
use ax_model::{Manifest, SegmentEntry, SegmentId};
use ax_store::LocalSegmentSources;
use std::{
    collections::{BTreeSet, HashMap},
    path::{Path, PathBuf},
    sync::Arc,
};

/// Smaller batches are parsed directly, which is faster than opening a newly merged segment.
const WORTH_LOOKING_BYTES: u64 = 256 << 10;

/// Checks whether a batch is large enough to benefit from reusing definitions. During an
/// import, imported files are not parsed, so they do not count.
pub(crate) fn is_worth_looking(ops: &[Planned], is_importing: bool) -> bool {
    let parsed = ops.iter().filter(|planned| !(is_importing && planned.is_import));
    parsed.map(|planned| text_bytes(&planned.op)).sum::<u64>() >= WORTH_LOOKING_BYTES
}

/// A cache of open segments, reused across batches.
pub(crate) struct KnownSegments {
    folder: PathBuf,
    local_sources: LocalSegmentSources,
    opened: HashMap<SegmentId, Opened>,
}

struct Opened {
    path: PathBuf,
    /// `None` if the segment has no definitions to copy, or is damaged.
    segment: Option<Arc<KnownSegment>>,
}

impl KnownSegments {
    /// Creates a cache that looks for segments in `folder`, and then in `local_sources`.
    pub fn new(folder: PathBuf, local_sources: LocalSegmentSources) -> Self {
        Self { folder, local_sources, opened: HashMap::new() }
    }

    /// Returns the segments of `manifest` that are on this machine, oldest first, with the served
    /// segments before those of a rebuild. Blocks while it opens new ones.
    pub fn of(&mut self, manifest: &Manifest) -> Vec<Arc<KnownSegment>> {
        let mut before = std::mem::take(&mut self.opened);
        for entry in manifest.all_segments().filter(|entry| !entry.is_history) {
            // A deleted file uses disk space for as long as it is mapped.
            let opened = before.remove(&entry.id).filter(|opened| opened.path.exists());
            let opened = opened.or_else(|| {
                let path = self.find(manifest, entry)?;
                let segment = open(&path);
                Some(Opened { path, segment })
            });
            self.opened.extend(opened.map(|opened| (entry.id.clone(), opened)));
        }
        let opened = manifest.all_segments().filter_map(|entry| self.opened.get(&entry.id));
        opened.filter_map(|opened| opened.segment.clone()).collect()
    }

    /// Closes the segments that are no longer in `manifest`, or whose files were deleted.
    pub fn keep_only(&mut self, manifest: &Manifest) {
        let ids: BTreeSet<&SegmentId> = manifest.all_segments().map(|entry| &entry.id).collect();
        self.opened.retain(|id, opened| ids.contains(id) && opened.path.exists());
    }

    fn find(&self, manifest: &Manifest, entry: &SegmentEntry) -> Option<PathBuf> {
        let own = self.folder.join(format!("{}.seg", entry.id));
        if own.is_file() {
            return Some(own);
        }
        self.local_sources.find(manifest.generation, manifest.shard, entry)
    }
}

/// Opens a segment, or returns `None` if it has no definitions or is unreadable. The contents are
/// then parsed again, and a repair is left to the node that serves the segment.
fn open(path: &Path) -> Option<Arc<KnownSegment>> {
    KnownSegment::open(path).unwrap_or_else(|error| {
        tracing::warn!(?path, %error, "cannot read a local segment; parsing its files again");
        None
    })
}

#[cfg(test)]
mod tests {
    use super::super::{BuildPlan, build, isolate::tests::put};
    use super::*;
    use crate::compaction::manifest;
    use ax_engine::BuiltSegment;
    use ax_model::{BlobId, ContentHash, Epoch, OffsetRange};
    use ax_store::{Store, StoreConfig, local_folder};
    use std::time::Duration;

    /// A file of 300 KB with definitions; the same number gives the same text, under the same blob id.
    fn file(path: &str, number: usize) -> Planned {
        let text: String =
            (0..3000).map(|i| format!("fn name_{number}_{i}() {{ {:>80} }}\n", i)).collect();
        let mut planned = put(path, &text);
        let crate::fold::Op::Put { versions, .. } = &mut planned.op else { unreachable!() };
        versions[0].blob = BlobId(ContentHash::of(text.as_bytes()).0.to_vec());
        planned
    }

    async fn built(
        folder: &Path,
        ops: Vec<Planned>,
        known: Vec<Arc<KnownSegment>>,
    ) -> BuiltSegment {
        let store = Store::open(&StoreConfig::directory(folder.join("store"))).unwrap();
        let of = manifest(Vec::new());
        let plan = BuildPlan {
            tokenizer: ax_model::Tokenizer::Code,
            is_urgent: true,
            is_importing: false,
            has_history: false,
            shard: of.shard,
            generation: of.generation,
            epoch: Epoch(1),
            range: OffsetRange::default(),
            symbols: true,
            symbols_within: Duration::MAX,
            analysers: None,
            folder: folder.to_owned(),
            known,
        };
        let mut built = build(&store, &plan, ops, 1 << 30).await.unwrap();
        assert_eq!((built.segments.len(), built.poison.len()), (1, 0));
        built.segments.remove(0)
    }

    #[tokio::test]
    async fn batch_copies_definitions_from_local_segments() {
        let (folder, beside) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let (one, two) = (file("one.rs", 1), file("two.rs", 2));
        assert!(
            is_worth_looking(std::slice::from_ref(&one), false)
                && !is_worth_looking(&[put("x", "")], false)
        );
        let first = built(folder.path(), vec![one], Vec::new()).await;
        let second = built(folder.path(), vec![two], Vec::new()).await;
        let of = manifest(vec![first.entry.clone(), second.entry.clone()]);
        let local_sources = LocalSegmentSources::new([beside.path().to_owned()]);
        let mut known = KnownSegments::new(folder.path().to_owned(), local_sources);
        let renamed = || vec![file("1.rs", 1), file("2.rs", 2)];
        let both = built(folder.path(), renamed(), known.of(&of)).await;
        assert_eq!((both.extraction.parsed.num, both.extraction.reused.num), (0, 2));

        // One segment is deleted, and another has moved to another role's directory.
        let theirs = local_folder(beside.path(), of.generation, of.shard);
        std::fs::create_dir_all(&theirs).unwrap();
        std::fs::rename(&first.path, theirs.join(first.path.file_name().unwrap())).unwrap();
        std::fs::remove_file(&second.path).unwrap();
        let there = known.of(&of);
        assert_eq!((there.len(), known.opened.len()), (1, 1), "nothing keeps a file that is gone");
        let both = built(folder.path(), renamed(), there).await;
        assert_eq!((both.extraction.parsed.num, both.extraction.reused.num), (1, 1));
        known.keep_only(&manifest(vec![second.entry]));
        assert!(known.opened.is_empty(), "nor a segment that is not named any more");
    }
}
