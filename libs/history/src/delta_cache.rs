//! A cache of delta bases for history walks.
//!
//! Successive versions of a file or tree are stored as deltas of each other, often in several
//! interleaved chains. The 64 entries that an import uses are too few for that.

use gix::{objs::Kind, odb::pack::cache::DecodeEntry};
use quick_cache::{Weighter, unsync::Cache};

const CACHE_BYTES: u64 = 64 << 20;

/// A pack's ID, and an offset in the pack.
type Key = (u32, u64);
/// An object's data, kind and compressed size.
type Value = (Vec<u8>, Kind, usize);

/// Gives a repository handle a cache that lasts until the handle is dropped.
pub fn add_delta_cache(repo: &mut gix::Repository) {
    repo.objects.set_pack_cache(|| {
        Box::new(DeltaCache(Cache::with_weighter(4096, CACHE_BYTES, ByteWeight)))
    });
}

struct DeltaCache(Cache<Key, Value, ByteWeight>);

impl DecodeEntry for DeltaCache {
    fn put(&mut self, pack: u32, offset: u64, data: &[u8], kind: Kind, compressed_size: usize) {
        self.0.insert((pack, offset), (data.to_vec(), kind, compressed_size));
    }

    fn get(&mut self, pack: u32, offset: u64, out: &mut Vec<u8>) -> Option<(Kind, usize)> {
        let (data, kind, compressed_size) = self.0.get(&(pack, offset))?;
        out.clone_from(data);
        Some((*kind, *compressed_size))
    }
}

#[derive(Clone)]
struct ByteWeight;

impl Weighter<Key, Value> for ByteWeight {
    fn weight(&self, _: &Key, (data, ..): &Value) -> u64 {
        (size_of::<(Key, Value)>() + data.len()) as u64
    }
}
