//! Purges in a standby region.

use super::{scan::copies_in, *};
use crate::standby::{start_regions, wait_for_copy};
use ax_harness::eventually;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_that_was_down_erases_its_copies_and_keeps_the_purge_after_a_promotion() {
    let folder = tempfile::tempdir().unwrap();
    let [primary, mut standby] = start_regions(folder.path(), &[]).await;
    let (api, repo) = (&standby.api().clone(), repo_with_files(folder.path(), "shop").await);
    leak(&repo).await;
    primary.api().register(repo.path().to_str().unwrap(), "shop").await.unwrap();
    api.wait_for_count("leaked", 2, WITHIN).await.unwrap();
    for place in ["store", "query"] {
        assert!(!copies_in(&standby.data().join(place)).is_empty(), "{place}");
    }

    standby.process().kill9().unwrap();
    purge(primary.api(), "shop --path keys", 1).await; // the source still has the files
    standby.kill_and_restart().await.unwrap();
    wait_for_copy(api).await;
    let is_clean = async || {
        let copies = copies_in(standby.data());
        anyhow::ensure!(copies.is_empty(), "{copies:?}");
        Ok(())
    };
    eventually(WITHIN, "the standby is clean", is_clean).await.unwrap();
    api.wait_for_count("harmless", 20, WITHIN).await.unwrap();

    ax(api, "promote", 0).await;
    repo.write("later.txt", "harmless\n").unwrap();
    repo.commit("later").await.unwrap();
    api.wait_for_count("harmless", 21, WITHIN).await.unwrap();
    assert_eq!(copies_in(standby.data()), [] as [&Path; 0]);
}
