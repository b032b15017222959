//! A view of a shard at one manifest version.

use super::freshness::Freshness;
use crate::segment_cache::OpenSegment;
use ax_engine::{EngineError, Segment, Snapshot};
use ax_model::{Code, Epoch, Generation, ManifestVersion, Offset, Rebuild, ShardId, now_ms};
use ax_proto::search::ShardAnswer;
use ax_store::Link;
use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

/// The segments of one manifest, open for searching. Views are immutable. A search uses one view
/// throughout, which also pins the segment files (I7).
pub struct ShardView {
    generation: Generation,
    shard: ShardId,
    opening: u64,
    head: Option<Arc<Link>>,
    snapshot: Arc<Snapshot>,
    history: Arc<Snapshot>,
    segments: Vec<Arc<OpenSegment>>,
    is_unconfirmed: bool,
    /// Whether the view still has the inputs of a merge in place of its output. See `bridge.rs`.
    is_bridge: bool,
    freshness: Arc<Freshness>,
}

/// Identifies a view uniquely within a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ViewId {
    /// Generation of the shard.
    pub generation: Generation,
    /// Shard number.
    pub shard: ShardId,
    /// Manifest version.
    pub version: ManifestVersion,
    /// Sequence number of the view. The same version may be reopened after corruption or an idle
    /// close.
    pub opening: u64,
}

/// The parts of a view that a later one can reuse.
#[derive(Default)]
pub(super) struct ReusableParts {
    snapshot: Arc<Snapshot>,
    history: Arc<Snapshot>,
}

impl ShardView {
    /// Checks whether a read has found a cached segment to be corrupt. [`super::Shards::close_damaged`] replaces it.
    pub fn has_damaged_file(&self) -> bool {
        self.segments().iter().any(|open| open.is_damaged())
    }

    /// Builds a view from `opened`, the segments of `head`. `head` is `None` if the shard has never
    /// been written. This call blocks while it computes the live documents.
    pub(super) fn build(
        generation: Generation,
        shard: ShardId,
        head: Option<Arc<Link>>,
        opened: Vec<Arc<OpenSegment>>,
        previous: Option<ReusableParts>,
    ) -> Result<Self, EngineError> {
        let previous = previous.unwrap_or_default();
        let (commits, files) = opened
            .iter()
            .map(|open| open.segment().clone())
            .partition(|segment| segment.is_history());
        let (history, snapshot) =
            (updated(previous.history, commits)?, updated(previous.snapshot, files)?);
        static OPENINGS: AtomicU64 = AtomicU64::new(0);
        let opening = OPENINGS.fetch_add(1, Ordering::Relaxed);
        let (is_unconfirmed, freshness) = (false, Arc::default());
        Ok(Self {
            generation,
            shard,
            opening,
            head,
            snapshot,
            segments: opened,
            history,
            is_bridge: false,
            is_unconfirmed,
            freshness,
        })
    }

    /// Attaches the state that is used to mark responses as stale.
    pub(super) fn with_freshness(self, freshness: Arc<Freshness>) -> Self {
        Self { freshness, ..self }
    }

    /// Marks the view as loaded from a local manifest that the store has not confirmed.
    pub(super) fn unconfirmed(self) -> Self {
        Self { is_unconfirmed: true, ..self }
    }

    /// Marks the view as one whose segments differ from its manifest's, with the same documents.
    pub(super) fn bridge(self) -> Self {
        Self { is_bridge: true, ..self }
    }

    /// Returns true if the store has not confirmed that this version is the newest.
    pub fn is_unconfirmed(&self) -> bool {
        self.is_unconfirmed
    }

    /// Returns the view's unique id.
    pub fn id(&self) -> ViewId {
        let Self { generation, shard, opening, .. } = *self;
        ViewId { generation, shard, version: self.version(), opening }
    }

    /// Returns the shard number.
    pub fn shard(&self) -> ShardId {
        self.shard
    }

    /// Returns the snapshot of the view's files.
    pub fn snapshot(&self) -> &Arc<Snapshot> {
        &self.snapshot
    }

    /// Returns the snapshot of the view's commits.
    pub fn history(&self) -> Snapshot {
        self.history.with_repositories_of(&self.snapshot)
    }

    /// Returns the manifest, or `None` if the shard has never been written.
    pub fn head(&self) -> Option<&Link> {
        self.head.as_deref()
    }

    /// Returns the manifest version, or zero if the shard has never been written.
    pub fn version(&self) -> ManifestVersion {
        self.head().map_or_else(ManifestVersion::default, |link| link.manifest.version)
    }

    /// Returns the position in the change stream up to which changes have been applied.
    pub fn position(&self) -> Offset {
        self.head().map_or_else(Offset::default, |link| link.manifest.position())
    }

    /// Returns the epoch of the manifest's writer.
    pub fn epoch(&self) -> Epoch {
        self.head().map_or_else(Epoch::default, |link| link.manifest.epoch)
    }

    /// Returns the segments, in manifest order.
    pub(crate) fn segments(&self) -> &[Arc<OpenSegment>] {
        &self.segments
    }

    /// Returns the shard version metadata for a response from this view.
    pub fn answer(&self, node: &str) -> ShardAnswer {
        let (num_unparsed, unparsed_bytes) = self.unparsed();
        ShardAnswer {
            shard: self.shard.0,
            generation: self.generation.0,
            manifest_version: self.version().0,
            epoch: self.epoch().0,
            position: self.position().0,
            node: node.to_owned(),
            cached: false,
            readable: Default::default(),
            analysed: Vec::new(),
            num_unparsed,
            unparsed_bytes,
            stale: self
                .stale()
                .map(|(code, reason)| ax_api::coverage::shard_gap(self.shard.0, code, reason)),
        }
    }

    /// Returns the reason why this view may be missing recent changes, or `None` if it is fresh.
    fn stale(&self) -> Option<(Code, String)> {
        if self.is_unconfirmed && self.freshness.load_fault().is_none() {
            let age = since(self.head()?.manifest.created_at_ms).as_secs();
            let version = self.version();
            let reason = format!(
                "the object store has not responded since this node started; results are from \
                 version {version}, published {age} s ago"
            );
            return Some((Code::StoreUnavailable, reason));
        }
        let position = self.position();
        let (code, why) = match self.rebuild() {
            Some(rebuild) => {
                let how_far = format!("the shard is being rebuilt, {} % done", rebuild.percent());
                (Code::ShardRebuilding, how_far)
            }
            None => self.freshness.why_stale(position)?,
        };
        Some((code, format!("{why}; results are as of position {position}")))
    }

    /// Checks whether all changes before `position` have been applied. During a rebuild from a
    /// different stream, `position` refers to the new stream and cannot be compared with the view's
    /// position.
    pub fn has_reached(&self, position: Offset) -> bool {
        let served = self.head().map_or("", |link| &link.manifest.log_id);
        let is_other = self.rebuild().is_some_and(|rebuild| rebuild.log_id != served);
        position == Offset(0) || !is_other && self.position() >= position
    }

    /// Returns the number and total text size of the files that await symbol extraction.
    pub fn unparsed(&self) -> (u64, u64) {
        ax_model::SegmentEntry::total_unparsed(self.entries())
    }

    /// Returns the manifest entries of the view's segments.
    fn entries(&self) -> impl Iterator<Item = &ax_model::SegmentEntry> {
        let listed = self
            .head()
            .filter(|_| !self.is_bridge)
            .into_iter()
            .flat_map(|link| &link.manifest.segments);
        listed.chain(self.segments.iter().take_while(|_| self.is_bridge).map(|open| open.entry()))
    }

    /// Returns the distinct stamps of the analysers that have processed the view's segments.
    pub fn analysed(&self) -> Vec<u64> {
        let segments = self.entries().filter(|entry| !entry.is_history);
        let mut stamps: Vec<u64> =
            segments.filter(|entry| entry.num_docs > 0).map(|entry| entry.analysed).collect();
        stamps.sort_unstable();
        stamps.dedup();
        stamps
    }

    fn rebuild(&self) -> Option<&Rebuild> {
        self.head().and_then(|link| link.manifest.rebuild.as_ref())
    }

    /// Checks whether the view can stay in use, given the store's newest manifest.
    pub(super) fn is_at_least(&self, head: Option<&Link>) -> bool {
        let is_same = head.is_some_and(|head| self.version() == head.manifest.version);
        if is_same && (self.is_bridge || self.segments.iter().any(|open| open.needs_reopening())) {
            return false;
        }
        !self.is_unconfirmed && head.is_none_or(|head| self.version() >= head.manifest.version)
    }

    /// Checks whether this view includes every change in `head`.
    pub(super) fn is_caught_up_with(&self, head: Option<&Link>) -> bool {
        let resumptions = self.head().map_or(0, |link| link.manifest.resumptions);
        let has_all = |head: &Link| {
            // Positions from before and after a loss of stream records are not comparable.
            head.manifest.resumptions == resumptions && self.position() >= head.manifest.position()
        };
        !self.is_unconfirmed && self.rebuild().is_none() && head.is_none_or(has_all)
    }

    pub(super) fn reusable(&self) -> ReusableParts {
        ReusableParts { snapshot: self.snapshot.clone(), history: self.history.clone() }
    }

    /// Updates metrics when this view becomes the current one.
    pub(super) fn note_shown(&self) {
        let shard = self.generation.label(self.shard);
        let Some(Link { manifest, .. }) = self.head().filter(|_| !self.is_unconfirmed) else {
            return;
        };
        tracing::debug!(%shard, version = %manifest.version, position = %self.position(), "shown");
        metrics::gauge!("ax_query_shard_version", "shard" => shard.clone())
            .set(manifest.version.0 as f64);
        metrics::gauge!("ax_query_shard_position", "shard" => shard.clone())
            .set(self.position().0 as f64);
        if !manifest.applied.is_empty() && manifest.committed_at_ms > 0 {
            // Commit-to-searchable latency. This includes old commits that are imported late.
            metrics::histogram!("ax_query_commit_to_searchable_seconds")
                .record(since(manifest.committed_at_ms));
        }
        metrics::histogram!("ax_query_publish_to_searchable_seconds")
            .record(since(manifest.created_at_ms));
    }
}

/// Returns the time elapsed since a Unix timestamp in milliseconds, or zero if clock skew puts it
/// in the future.
pub(crate) fn since(at_ms: i64) -> Duration {
    Duration::from_millis(u64::try_from(now_ms().saturating_sub(at_ms)).unwrap_or_default())
}

/// Returns the snapshot of `segments`. If they only extend `previous`, its live documents are reused,
/// so that adding a small segment is cheap.
fn updated(
    previous: Arc<Snapshot>,
    mut segments: Vec<Arc<Segment>>,
) -> Result<Arc<Snapshot>, EngineError> {
    let num = previous.segments().len();
    if num == 0
        || segments.len() < num
        || !previous.segments().zip(&segments).all(|(a, b)| Arc::ptr_eq(a, b))
    {
        return Ok(Arc::new(Snapshot::new(segments)?));
    }
    segments
        .drain(num..)
        .try_fold(previous, |snapshot, newer| Ok(Arc::new(snapshot.with_newer(newer)?)))
}
