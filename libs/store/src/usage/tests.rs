use super::*;
use crate::{
    RetryPolicy, chain,
    faults::{Fault, FaultStore, Op, Rule},
};
use ax_model::{Epoch, Offset, OffsetRange, SegmentEntry};
use object_store::memory::InMemory;
use std::sync::Arc;

fn objects(num_objects: u64, num_bytes: u64) -> ObjectUsage {
    ObjectUsage { num_bytes, num_objects }
}

async fn put(store: &Store, path: &str, num_bytes: usize) {
    store.objects.replace(&Path::from(path), vec![0_u8; num_bytes].into()).await.unwrap();
}

/// Returns a store whose shard 0 has the current segment `new` and the replaced segment `old`.
async fn store_with_one_shard() -> Store {
    let store = Store::over(Arc::new(InMemory::new()), RetryPolicy::without_waits(1));
    let mut manifest = chain::first(ShardId(0), Generation(1), Epoch(1), "writer", 0);
    let range = OffsetRange { from: Offset(0), to: Offset(0) };
    manifest.segments.push(SegmentEntry::new(SegmentId("new".into()), range));
    store.shard(Generation(1), ShardId(0)).store_link(manifest).await.unwrap();
    put(&store, "g1/s00000/segments/new.seg", 100).await;
    put(&store, "g1/s00000/segments/old.seg", 20).await;
    store
}

#[tokio::test]
async fn objects_are_grouped_by_kind() {
    let store = store_with_one_shard().await;
    let manifest_bytes = store.usage().await.unwrap().manifests.num_bytes;
    put(&store, "g1/s00000/archive/00000000000000000001-1-2.pb", 7).await;
    put(&store, "g2/s00000/segments/new.seg", 3).await; // this shard has no manifest
    put(&store, "blobs/ab/abcd", 1000).await;
    put(&store, "copies/ab/abcd/00000000000000000001", 2000).await;
    put(&store, "g1/s00000/repairs/new.seg", 40).await;
    put(&store, "games/saved/segments/new.seg", 5).await;
    let expected = StoreUsage {
        current_segments: objects(1, 100),
        replaced_segments: objects(2, 23),
        manifests: objects(2, manifest_bytes + 7),
        blobs: objects(2, 3000),
        other: objects(2, 45),
        mounted_generations: Vec::new(),
    };
    assert_eq!(store.usage().await.unwrap(), expected);
}

#[tokio::test]
async fn segments_of_a_dropped_generation_are_not_current() {
    let store = store_with_one_shard().await;
    store.shard(Generation(1), ShardId(0)).close().await.unwrap();
    let usage = store.usage().await.unwrap();
    assert_eq!((usage.current_segments, usage.replaced_segments), (objects(0, 0), objects(2, 120)));
}

#[tokio::test]
async fn mounted_generation_is_reported_without_being_read() {
    let store = store_with_one_shard().await;
    store.mount(Generation(2), "file:///elsewhere");
    let usage = store.usage().await.unwrap();
    assert_eq!(usage.mounted_generations, [Generation(2)]);
    assert_eq!(usage.current_segments, objects(1, 100));
}

#[tokio::test]
async fn failed_listing_or_manifest_read_is_an_error() {
    for op in [Op::List, Op::Get] {
        let faults = Arc::new(FaultStore::new(store_with_one_shard().await.objects.inner));
        faults.inject(Rule::always(op, "", Fault::Unavailable));
        let usage = Store::over(faults, RetryPolicy::without_waits(1)).usage().await;
        assert!(usage.is_err(), "{op:?}: {usage:?}");
    }
}
