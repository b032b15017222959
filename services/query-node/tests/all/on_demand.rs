//! Query nodes that read segments from the object store on demand.

use crate::support::*;
use ax_model::now_ms;
use ax_query_node::{QueryConfig, QueryNode};
use ax_shard_cache::scrub::ScrubRules;
use ax_store::Link;
use serde_json::Value;
use std::{
    fs,
    os::unix::fs::{FileExt as _, MetadataExt as _},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

const NUM_FILES: usize = 100;
/// Less than half of one segment.
const SMALL_CACHE_BYTES: u64 = 4 << 20;

/// Publishes a segment of about 10 MB. Each file has a unique word, such as `marker_a_17_`.
async fn write_large(corpus: &Corpus, name: &str) -> Arc<Link> {
    let hay = "some hay and some more hay, on a line of its own\n".repeat(1_000);
    let file = |n| (format!("{name}/{n}.txt"), format!("{hay}marker_{name}_{n}_ needle\n{hay}"));
    let files: Vec<_> = (0..NUM_FILES).map(file).collect();
    let files: Vec<File<'_>> = files.iter().map(|(path, text)| ("r", &**path, &**text)).collect();
    corpus.write(0, &files).await
}

fn with_cache(corpus: &Corpus, cache_bytes: u64) -> QueryConfig {
    QueryConfig { cache_bytes, ..corpus.config("solo") }
}

/// Returns the files in a shard's cache directory that have `extension`.
fn cached(corpus: &Corpus, extension: &str) -> Vec<PathBuf> {
    let files = fs::read_dir(corpus.dir.path().join("cache/solo/g1/s0")).unwrap();
    let files = files.map(|file| file.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|found| found == extension)).collect()
}

fn allocated_bytes(files: &[PathBuf]) -> u64 {
    files.iter().map(|file| fs::metadata(file).unwrap().blocks() * 512).sum()
}

async fn search(node: &QueryNode, query: &str) -> Value {
    let uri = format!("/api/v1/search?q={query}&limit=500&cache=false&timeout=60s");
    get(node, &uri).await.json()
}

async fn finds(node: &QueryNode, query: &str, num_files: usize) -> bool {
    let summary = &search(node, query).await["summary"];
    summary["num_files"] == num_files && summary["partial"] == false
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn small_cache_gives_the_same_answers_within_its_limit() {
    let corpus = Corpus::new();
    write_large(&corpus, "a").await;
    write_large(&corpus, "b").await;
    let small = corpus.start(with_cache(&corpus, SMALL_CACHE_BYTES)).await;
    let large = corpus.start(corpus.config("large")).await;
    let expected = search(&large, "needle").await;
    assert_eq!(files_of(&expected).len(), 2 * NUM_FILES);
    // Concurrent scans evict each other's frames.
    let answers = tokio::join!(search(&small, "needle"), search(&small, "needle"));
    assert!(answers.0["files"] == expected["files"] && answers.1["files"] == expected["files"]);
    for n in (0..NUM_FILES).step_by(7) {
        assert!(finds(&small, &format!("marker_b_{n}_"), 1).await, "file {n}");
    }
    let file = "/api/v1/file?repo=r&path=a/3.txt&raw";
    assert!(get(&small, file).await.text == get(&large, file).await.text);

    let files = cached(&corpus, "partial");
    assert_eq!((files.len(), cached(&corpus, "seg").len()), (2, 0));
    // The margin is for the file system's own blocks.
    let is_within = || async { allocated_bytes(&files) <= SMALL_CACHE_BYTES + (64 << 10) };
    eventually("the cache is within its limit", is_within).await;
    small.shutdown().await;
    large.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn short_gap_between_two_candidates_is_loaded_with_them() {
    let corpus = Corpus::new();
    write_large(&corpus, "a").await;
    // The segment does not fit, so nothing is loaded in the background.
    let node = corpus.start(with_cache(&corpus, 2 * SMALL_CACHE_BYTES)).await;
    assert!(finds(&node, "marker_a_10_%20or%20marker_a_14_", 2).await);
    let bytes = fs::read(cached(&corpus, "partial").pop().unwrap()).unwrap();
    let text = String::from_utf8_lossy(&bytes);
    assert!(text.contains("marker_a_12_ needle") && !text.contains("marker_a_50_ needle"));
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cache_follows_the_size_of_the_shard() {
    let corpus = Corpus::new();
    write_large(&corpus, "a").await;
    let node = corpus.start(with_cache(&corpus, 16 << 20)).await;
    let has = async |whole: usize, partial: usize| {
        (cached(&corpus, "seg").len(), cached(&corpus, "partial").len()) == (whole, partial)
    };
    assert!(finds(&node, "marker_a_5_", 1).await);
    eventually("the segment is completed in the background", || has(1, 0)).await;

    let head = write_large(&corpus, "b").await;
    eventually("both segments are read on demand", || has(0, 2)).await;
    eventually("both are searched", || finds(&node, "needle", 2 * NUM_FILES)).await;

    let mut next = head.next(now_ms());
    next.segments.remove(0);
    corpus.shard(0).publish(&head, next).await.unwrap();
    eventually("the remaining segment is completed", || has(1, 0)).await;
    assert!(finds(&node, "needle", NUM_FILES).await);
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_frame_in_the_store_is_reported_until_it_is_repaired() {
    let corpus = Corpus::new();
    let id = write_large(&corpus, "a").await.manifest.segments[0].id.clone();
    let node = corpus.start(with_cache(&corpus, SMALL_CACHE_BYTES)).await;
    let object = corpus.dir.path().join(format!("store/g1/s00000/segments/{id}.seg"));
    let intact = fs::read(&object).unwrap();
    let mut damaged = intact.clone();
    damaged[30] ^= 1; // in the first frame, which holds the text of file 0
    fs::write(&object, damaged).unwrap();

    let answer = search(&node, "marker_a_0_").await;
    assert_eq!(answer["summary"]["partial"], true, "{answer}");
    assert!(answer.to_string().contains("frame 0 does not match its checksum"), "{answer}");
    assert!(finds(&node, "marker_a_50_", 1).await, "other frames are still served");
    let is_faulty = || !node.shards().load_faults().is_empty();
    eventually("the shard is reported as faulty", || async { is_faulty() }).await;
    fs::write(&object, intact).unwrap();
    eventually("the file is found", || finds(&node, "marker_a_0_", 1)).await;
    eventually("the fault is cleared", || async { !is_faulty() }).await;
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_frame_on_the_disk_is_replaced() {
    let corpus = Corpus::new();
    write_large(&corpus, "a").await;
    let mut config = with_cache(&corpus, SMALL_CACHE_BYTES);
    config.scrub = ScrubRules { every: Duration::from_millis(20), ..ScrubRules::default() };
    let node = corpus.start(config).await;
    assert!(finds(&node, "marker_a_0_", 1).await);
    let path = cached(&corpus, "partial").pop().unwrap();
    let at = fs::read(&path).unwrap().windows(9).position(|bytes| bytes == b"marker_a_").unwrap();
    fs::File::options().write(true).open(&path).unwrap().write_all_at(b"X", at as u64).unwrap();
    eventually("the damaged file is deleted", || async { !path.exists() }).await;
    eventually("the file is found again", || finds(&node, "marker_a_0_", 1)).await;
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changes_are_shown_while_a_merged_segment_is_downloaded() {
    use ax_store::{
        RetryPolicy, Store,
        faults::{Fault, FaultStore, Op, Rule},
    };
    let faults = FaultStore::new(Arc::new(object_store::memory::InMemory::new()));
    let store = Store::over(Arc::new(faults.clone()), RetryPolicy::default());
    let corpus = Corpus { store, ..Corpus::new() };
    let node = corpus.node().await;
    write_large(&corpus, "a").await;
    eventually("the segment is loaded", || finds(&node, "needle", NUM_FILES)).await;

    // Replace the segment with a copy whose download never ends.
    let shard = corpus.shard(0);
    let head = shard.head().await.unwrap().unwrap();
    let mut next = head.next(ax_model::now_ms());
    let id = ax_store::segment_id(next.epoch, uuid::Uuid::now_v7());
    let copy = ax_model::SegmentEntry { id: id.clone(), ..next.segments[0].clone() };
    let file = corpus.dir.path().join(format!("scratch/{}.seg", next.segments[0].id));
    next.segments[0] = shard.put_segment(&file, &copy).await.unwrap();
    faults.inject(Rule::always(Op::Get, id.0, Fault::Slow(std::time::Duration::from_secs(3600))));
    shard.publish(&head, next).await.unwrap();

    for (number, path) in ["a/0.txt", "a/1.txt"].into_iter().enumerate() {
        corpus.write(0, &[("r", path, "pushed")]).await;
        eventually("the push is shown", || finds(&node, "pushed", number + 1)).await;
        assert!(finds(&node, "needle", NUM_FILES - number - 1).await);
    }
    node.shutdown().await;
}
