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
