//! The files that a query node keeps on its disk.

use crate::support::*;
use ax_model::now_ms;
use std::fs;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaced_segment_is_deleted_from_the_cache() {
    let corpus = Corpus::new();
    corpus.write(0, &[("r", "a.txt", "old needle\n")]).await;
    let head = corpus.write(0, &[("r", "a.txt", "new needle\n")]).await;
    let node = corpus.node().await;
    let finds = || async {
        get(&node, "/api/v1/search?q=new+needle").await.json()["summary"]["num_files"] == 1
    };
    let cached = || -> Vec<_> {
        let files = fs::read_dir(corpus.dir.path().join("cache/solo/g1/s0")).unwrap();
        files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect()
    };
    assert!(finds().await);
    assert_eq!(cached().len(), 2);

    let mut next = head.next(now_ms());
    next.segments.remove(0);
    let current = format!("{}.seg", next.segments[0].id);
    corpus.shard(0).publish(&head, next).await.unwrap();
    eventually("the old segment is deleted", || async { cached() == [current.clone()] }).await;
    assert!(finds().await);
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_node_verifies_each_part_on_first_use() {
    let (corpus, filler) = (Corpus::new(), "a line of filler\n".repeat(40_000));
    let files = [
        ("r", "a.txt", filler.as_str()),
        ("r", "b.txt", "needle right\n"),
        ("r", "c.txt", &filler),
    ];
    let head = corpus.write(0, &files).await;
    let segment =
        corpus.dir.path().join(format!("cache/solo/g1/s0/{}.seg", head.manifest.segments[0].id));
    let node = corpus.node().await;
    eventually("the checksums are written", || async {
        fs::metadata(segment.with_extension("sums")).is_ok_and(|file| file.len() > 0)
    })
    .await;
    node.shutdown().await;

    let intact = fs::read(&segment).unwrap();
    let mut damaged = intact.clone();
    damaged[intact.windows(12).position(|text| text == b"needle right").unwrap() + 7] ^= 1;
    fs::remove_file(&segment).unwrap();
    fs::write(&segment, &damaged).unwrap();
    let mut config = corpus.config("solo");
    config.scrub.every = std::time::Duration::ZERO;
    let node = corpus.start(config).await;
    assert_eq!(get(&node, "/api/v1/repos").await.json()["partial"], false);
    assert!(fs::read(&segment).unwrap() == damaged, "the text was read before it was needed");
    let found = get(&node, "/api/v1/search?q=needle").await.json();
    assert_eq!(found["files"][0]["lines"][0]["text"], "needle right", "{found}");
    assert!(fs::read(&segment).unwrap() == intact);
    node.shutdown().await;
}
