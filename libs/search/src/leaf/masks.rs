//! Enforces permissions on a leaf. Caches the readable sets received from roots, and the document
//! mask of each set for each segment.

use crate::readable_cache::{self, ReadableCache};
use ax_access::{Digest, Readable};
use ax_engine::{EngineError, Mask, Segment, Snapshot};
use ax_model::{CodedError, SegmentId};
use ax_proto::search::{self as pb, ShardAnswer};
use quick_cache::{Weighter, sync::Cache};
use std::sync::Arc;

/// Maximum size of all cached masks. A mask has one bit per document in its segment.
const MAX_MASK_BYTES: u64 = 256 << 20;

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
            masks: Cache::with_weighter(4096, MAX_MASK_BYTES, ByMask),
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
        let masked = snapshot.masked(|segment: &Segment| {
            let key = (segment.shard().0, segment.id(), digest);
            self.masks
                .get_or_insert_with(&key, || segment.mask(|name| readable.has(name)).map(Arc::new))
        })?;
        let (num_unparsed, unparsed_bytes) = masked.unparsed_in_masks();
        let of_set = ShardAnswer {
            readable: digest.to_vec().into(),
            num_unparsed,
            unparsed_bytes,
            ..Default::default()
        };
        Ok((work(&masked)?, Some(of_set)))
    }
}
