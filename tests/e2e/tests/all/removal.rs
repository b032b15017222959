//! Removing a repository frees the space of its segments.

use anyhow::{Context as _, ensure};
use ax_e2e::{GitRepo, standalone::Standalone};
use ax_engine::MergePolicy;
use ax_harness::eventually;
use std::time::Duration;

const WITHIN: Duration = Duration::from_secs(180);

/// Waits until the only shard has no unparsed files, and the size of its segments `is_wanted`.
async fn wait_for_segment_bytes(server: &Standalone, is_wanted: impl Fn(u64) -> bool) {
    let check = async || {
        let status = server.api().status().await?;
        let here = &status["shards"][0]["here"];
        let num_bytes = here["index_bytes"].as_u64().context("the shard is not open")?;
        ensure!(here["num_unparsed"] == 0 && is_wanted(num_bytes), "{here}");
        Ok(())
    };
    eventually(WITHIN, "the size of the segments", check).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn segments_shrink_after_a_repository_is_removed() {
    let folder = tempfile::tempdir().unwrap();
    let large = GitRepo::init(folder.path().join("large"), "large").await.unwrap();
    for n in 0..300 {
        large.write(&format!("{n}.txt"), format!("needle in file {n:04}\n").repeat(1_000)).unwrap();
    }
    large.commit("first").await.unwrap();
    let small = GitRepo::init(folder.path().join("small"), "small").await.unwrap();
    small.write("a.txt", "needle\n").unwrap();
    small.commit("first").await.unwrap();
    let (data, repos) = (folder.path().join("data"), [large.path(), small.path()]);
    let mut server =
        Standalone::spawn(&data, &repos, &[("AX_CLUSTER__SHARDS", "1")]).await.unwrap();
    server.ready().await.unwrap();
    server.api().wait_for_count("content:needle", 301, WITHIN).await.unwrap();
    let floor_bytes = MergePolicy::default().floor_bytes;
    wait_for_segment_bytes(&server, |num_bytes| num_bytes > floor_bytes).await;

    // Without the source, ingest cannot delete the paths one by one, so the removal is one change.
    std::fs::rename(large.path(), folder.path().join("moved")).unwrap();
    let removed = server.client(&["repos", "remove", "large", "--wait"]).await.unwrap();
    assert!(removed.status.success(), "{removed:?}");
    wait_for_segment_bytes(&server, |num_bytes| num_bytes < floor_bytes / 10).await;
    assert_eq!(server.api().count("content:needle").await.unwrap(), 1);
    server.no_panics().unwrap();
}
