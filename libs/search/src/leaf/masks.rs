//! Enforces permissions on a leaf. Caches the readable sets received from roots, and the document
//! mask of each set for each segment.

use crate::readable_cache::{self, ReadableCache};
use ax_access::{Digest, Readable};
use ax_common::MemoryUse;
use ax_engine::{EngineError, Mask, Segment, Snapshot};
use ax_model::{CodedError, SegmentId};
use ax_proto::search::{self as pb, ShardAnswer};
use quick_cache::{Weighter, sync::Cache};
use std::{convert::Infallible, sync::Arc};

/// Shard number, segment id and digest of the readable set.
type Key = (u32, SegmentId, Digest);

pub(super) struct Masks {
    sets: ReadableCache,
    masks: Cache<Key, Arc<Mask>, ByMask>,
}

#[derive(Clone)]
struct ByMask;

impl Weighter<Key, Arc<Mask>> for ByMask {
    fn weight(&self, _: &Key, mask: &Arc<Mask>) -> u64 {
        mask.num_bytes() + size_of::<Key>() as u64
    }
}

impl Masks {
    pub fn new() -> Self {
        Self {
            sets: readable_cache::new(),
            masks: Cache::with_weighter(4096, MemoryUse::Masks.num_bytes(), ByMask),
        }
    }

    /// Decodes the readable set of a request, and caches it if it is new.
    pub fn readable(&self, message: Option<&pb::Readable>) -> Result<Readable, CodedError> {
        let mut is_new = true;
        let readable = Readable::from_message(message, |digest| {
            self.sets.get(digest).inspect(|_| is_new = false)
        })?;
        if let Some(digest) = readable.digest().filter(|_| is_new) {
            self.sets.insert(digest, readable.clone());
        }
        Ok(readable)
    }

    /// Runs `work` on the readable part of a snapshot. If access is restricted, also returns the
    /// response metadata that depends on the set. This call blocks.
    pub fn within<T>(
        &self,
        snapshot: &Snapshot,
        readable: &Readable,
        work: impl FnOnce(&Snapshot) -> Result<T, EngineError>,
    ) -> Result<(T, Option<ShardAnswer>), EngineError> {
        let Some(digest) = readable.digest() else { return Ok((work(snapshot)?, None)) };
        let masked = snapshot.masked(|segment| self.mask(segment, readable, digest));
        Ok((work(&masked)?, self.answer(snapshot, readable)))
    }

    /// Returns the response metadata that depends on the set, or `None` if access is unrestricted.
    pub fn answer(&self, snapshot: &Snapshot, readable: &Readable) -> Option<ShardAnswer> {
        let digest = readable.digest()?;
        let mut answer = ShardAnswer { readable: digest.to_vec().into(), ..Default::default() };
        for segment in snapshot.segments() {
            let (num_files, num_bytes) = self.mask(segment, readable, digest).unparsed;
            answer.num_unparsed += num_files;
            answer.unparsed_bytes += num_bytes;
        }
        Some(answer)
    }

    fn mask(&self, segment: &Segment, readable: &Readable, digest: Digest) -> Arc<Mask> {
        let key = (segment.shard().0, segment.id(), digest);
        let Ok(mask) = self
            .masks
            .get_or_insert_with(&key, || Ok::<_, Infallible>(segment.mask(readable).into()));
        mask
    }
}
