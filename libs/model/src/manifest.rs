//! A shard's manifest, which lists its segments and its position in the change stream.

use crate::{Epoch, Generation, ManifestVersion, Offset, OffsetRange, RebuildNumber, ShardId};
use std::{borrow::Cow, fmt};

/// A BLAKE3 hash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct ContentHash(pub [u8; 32]);

impl ContentHash {
    /// Hashes `bytes`.
    pub fn of(bytes: &[u8]) -> Self {
        Self(*blake3::hash(bytes).as_bytes())
    }

    /// Shortens the hash to a non-zero number, for detecting changes.
    pub fn stamp(&self) -> u64 {
        self.0[..8].iter().fold(0, |all, byte| all << 8 | u64::from(*byte)).max(1)
    }
}

impl fmt::Display for ContentHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Debug for ContentHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

/// A segment ID. It is chosen by the segment's writer and never reused.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SegmentId(pub String);

impl fmt::Display for SegmentId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The encoding of a segment in the object store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub enum Stored {
    /// Uncompressed. The earliest releases stored all segments this way.
    #[default]
    Raw,
    /// Compressed as a sequence of zstd frames.
    Zstd {
        /// The compressed size in bytes.
        num_bytes: u64,
    },
}

/// The manifest entry for one segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SegmentEntry {
    /// The segment ID.
    pub id: SegmentId,
    /// The uncompressed size in bytes. The stored object may be smaller.
    pub num_bytes: u64,
    /// The BLAKE3 hash of the uncompressed bytes, verified before the segment is used.
    pub checksum: ContentHash,
    /// The encoding of the stored object.
    pub stored: Stored,
    /// The number of documents, live or dead.
    pub num_docs: u64,
    /// The total text size in bytes.
    pub text_bytes: u64,
    /// The number of keys that the segment deletes without replacing.
    pub num_tombstones: u64,
    /// The number of documents whose definitions have not been extracted yet.
    pub num_unparsed: u64,
    /// The total text size of the unparsed documents, in bytes.
    pub unparsed_bytes: u64,
    /// The stream positions that the segment covers. For a merged segment, this spans all its
    /// inputs.
    pub range: OffsetRange,
    /// The position up to which changes were considered when dead documents were last expunged.
    /// Never before the end of `range`. Used only by compaction.
    pub expunged_to: Offset,
    /// The end of the newest batch in this segment that removed a repository, or zero if there is
    /// none. Used only by compaction.
    pub removed_to: Offset,
    /// The stamp of the analyser set that has processed every document: zero for no analysers, or
    /// [`Self::PARTLY_ANALYSED`] if analysis is incomplete.
    pub analysed: u64,
    /// Whether the segment was built quickly during an import, and is due to be rewritten. Its text
    /// is searchable, but it may lack symbol definitions and ranking statistics.
    pub is_provisional: bool,
    /// The oldest version of the rules that extracted the segment's definitions, or zero if unknown.
    pub rules: u32,
    /// Whether the segment holds commits instead of files.
    pub is_history: bool,
}

impl SegmentEntry {
    /// The stamp for incomplete analysis. No analyser set has this stamp.
    pub const PARTLY_ANALYSED: u64 = 1;

    /// Creates the entry for an empty segment that covers `range`. The caller fills in the rest.
    pub fn new(id: SegmentId, range: OffsetRange) -> Self {
        Self {
            id,
            num_bytes: 0,
            checksum: ContentHash::default(),
            stored: Stored::Raw,
            num_docs: 0,
            text_bytes: 0,
            num_tombstones: 0,
            num_unparsed: 0,
            unparsed_bytes: 0,
            range,
            expunged_to: range.to,
            removed_to: Offset(0),
            analysed: 0,
            is_provisional: false,
            rules: 0,
            is_history: false,
        }
    }

    /// Like [`Manifest::unparsed`], for any entries.
    pub fn total_unparsed<'a>(entries: impl IntoIterator<Item = &'a Self>) -> (u64, u64) {
        entries.into_iter().fold((0, 0), |(num, bytes), entry| {
            if entry.is_provisional && entry.num_unparsed == 0 {
                return (num + entry.num_docs, bytes + entry.text_bytes);
            }
            (num + entry.num_unparsed, bytes + entry.unparsed_bytes)
        })
    }

    /// Returns the size of the stored object in bytes.
    pub fn stored_bytes(&self) -> u64 {
        match self.stored {
            Stored::Raw => self.num_bytes,
            Stored::Zstd { num_bytes } => num_bytes,
        }
    }
}

/// One version in a shard's manifest chain. Segments are ordered oldest first, and newer segments
/// supersede older ones. History segments form a separate sequence, at the start of the list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Manifest {
    /// The shard that this manifest describes.
    pub shard: ShardId,
    /// The generation, which determines the schema and the number of shards.
    pub generation: Generation,
    /// The 1-based position in the chain.
    pub version: ManifestVersion,
    /// The writer's epoch.
    pub epoch: Epoch,
    /// A human-readable name for the writer.
    pub writer: String,
    /// The hash of the previous manifest's bytes; all zeros for the first manifest.
    pub previous: ContentHash,
    /// The change stream that the positions belong to; empty before the first change is read.
    pub log_id: String,
    /// The range of changes that this version applied.
    pub applied: OffsetRange,
    /// Segments, oldest first.
    pub segments: Vec<SegmentEntry>,
    /// The latest `committed_at_ms` among the changes applied so far.
    pub committed_at_ms: i64,
    /// The creation time by the writer's clock, in milliseconds since the Unix epoch.
    pub created_at_ms: i64,
    /// The rebuild that produced the segments; zero for the initial build.
    pub rebuilt: RebuildNumber,
    /// A time, in milliseconds since the Unix epoch, at which the stream still held every deletion
    /// that a reader at this position needs. Tombstone retention is measured from this time. Zero
    /// if unknown.
    pub complete_at_ms: i64,
    /// A leader epoch in which the stream reached this position, used to detect whether the
    /// stream's tail has since been lost. `None` if unknown, or if the stream cannot lose its tail.
    pub leader_epoch: Option<u32>,
    /// The number of times the shard resumed at another position because the stream lost records.
    pub resumptions: u64,
    /// The rebuild in progress, if any. The existing segments are served in the meantime.
    pub rebuild: Option<Rebuild>,
}

/// The state of a shard that is being rebuilt from the start of the stream. Its segments are not
/// served until it reaches its target, when a single manifest swaps them in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rebuild {
    /// The rebuild number, which is greater than that of any earlier rebuild of the shard.
    pub number: RebuildNumber,
    /// The change stream that the rebuild's positions belong to.
    pub log_id: String,
    /// The range of changes that this manifest version applied to the rebuild.
    pub applied: OffsetRange,
    /// The end of the stream at the time the rebuild started.
    pub target: Offset,
    /// Segments built so far, oldest first.
    pub segments: Vec<SegmentEntry>,
    /// The latest `committed_at_ms` among the changes applied so far.
    pub committed_at_ms: i64,
    /// Like [`Manifest::complete_at_ms`], but for the rebuild's position.
    pub complete_at_ms: i64,
    /// Like [`Manifest::leader_epoch`], but for the rebuild's position.
    pub leader_epoch: Option<u32>,
    /// The start time, in milliseconds since the Unix epoch.
    pub began_at_ms: i64,
    /// A human-readable reason for the rebuild: an error code followed by a sentence.
    pub reason: String,
}

impl Rebuild {
    /// Returns the position to resume reading from.
    pub fn position(&self) -> Offset {
        self.applied.to
    }

    /// Returns the progress towards the target, as a whole percentage.
    pub fn percent(&self) -> u64 {
        percent(self.position(), self.target)
    }

    /// Checks whether the rebuild has reached its target.
    pub fn is_complete(&self) -> bool {
        self.position() >= self.target
    }
}

/// Returns the progress from zero to `target` as a whole percentage, or 100 if `target` is zero.
pub fn percent(position: Offset, target: Offset) -> u64 {
    match target.0 {
        0 => 100,
        target => u64::try_from(u128::from(position.0.min(target)) * 100 / u128::from(target))
            .unwrap_or(100),
    }
}

impl Manifest {
    /// Returns the position to resume from. The served segments include every change before it.
    pub fn position(&self) -> Offset {
        self.applied.to
    }

    /// Returns the segments that new changes are added to: the rebuild's, if one is in progress.
    pub fn growing(&self) -> &[SegmentEntry] {
        self.rebuild.as_ref().map_or(&self.segments, |rebuild| &rebuild.segments)
    }

    /// Returns the manifest with only the history segments, or only the other segments.
    pub fn of_kind(&self, is_history: bool) -> Cow<'_, Self> {
        let is_wanted = |entry: &SegmentEntry| entry.is_history == is_history;
        if self.all_segments().all(is_wanted) {
            return Cow::Borrowed(self);
        }
        let mut part = self.clone();
        part.segments.retain(is_wanted);
        part.rebuild.iter_mut().for_each(|rebuild| rebuild.segments.retain(is_wanted));
        Cow::Owned(part)
    }

    /// Returns the position that the next changes are read from.
    pub fn reading_from(&self) -> Offset {
        self.rebuild.as_ref().map_or(self.position(), Rebuild::position)
    }

    /// Returns the leader epoch that corresponds to [`Manifest::reading_from`].
    pub fn reading_epoch(&self) -> Option<u32> {
        self.rebuild.as_ref().map_or(self.leader_epoch, |rebuild| rebuild.leader_epoch)
    }

    /// Returns the shard's highest rebuild number, or zero if it has never been rebuilt.
    pub fn last_rebuild(&self) -> RebuildNumber {
        let under_way = self.rebuild.as_ref().map_or(RebuildNumber(0), |rebuild| rebuild.number);
        self.rebuilt.max(under_way)
    }

    /// Returns the count and total text size of the served documents that are not parsed yet. A
    /// provisional segment with nothing to parse counts in full, so zero means that indexing is
    /// complete.
    pub fn unparsed(&self) -> (u64, u64) {
        SegmentEntry::total_unparsed(&self.segments)
    }

    /// Checks whether this version is retained for point-in-time restores. Retaining a version with
    /// provisional segments would store their import twice.
    pub fn is_restore_point(&self) -> bool {
        !self.segments.iter().any(|entry| entry.is_provisional)
    }

    /// Checks whether this version has so many provisional bytes that it is collected early.
    pub fn is_import_step(&self) -> bool {
        /// A smaller import is not worth shortening the time that slow readers have.
        const MIN_BYTES: u64 = 16 << 20;
        let provisional = self.segments.iter().filter(|entry| entry.is_provisional);
        provisional.fold(0, |sum, entry| entry.num_bytes.saturating_add(sum)) >= MIN_BYTES
    }

    /// Iterates over every segment that the manifest references, whether served or being rebuilt.
    pub fn all_segments(&self) -> impl Iterator<Item = &SegmentEntry> {
        let rebuilding = self.rebuild.iter().flat_map(|rebuild| &rebuild.segments);
        self.segments.iter().chain(rebuilding)
    }
}
