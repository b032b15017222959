//! Following, promotion and the return to the first region, with standalone servers.

use super::*;
use ax_e2e::GitRepo;

async fn push(repo: &GitRepo, path: &str) {
    repo.write(path, format!("needle in {path}\n")).unwrap();
    repo.commit(path).await.unwrap();
}

async fn import(server: &mut Standalone, folder: &Path, name: &str) -> GitRepo {
    let repo = GitRepo::init(folder.join(name), name).await.unwrap();
    push(&repo, "first.txt").await;
    ax(server.api(), &format!("repos add {} --history all --wait", repo.path().display()), 0).await;
    repo
}

async fn wait_for_problem(api: &Api, text: &str) {
    let is_reported = async || {
        let printed = String::from_utf8(api.command(&["status"]).await?.stdout)?;
        ensure!(printed.contains(text), "{printed}");
        Ok(())
    };
    eventually(WITHIN, text, is_reported).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_follows_is_promoted_and_hands_back() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let [mut primary, mut standby] = start_regions(folder, &[]).await;
    let api = &standby.api().clone();
    let shop = import(&mut primary, folder, "shop").await;
    let unreachable = import(&mut primary, folder, "unreachable").await;
    import(&mut primary, folder, "removed").await;
    api.wait_for_count("needle", 3, WITHIN).await.unwrap();
    api.wait_for_count("type:diff needle", 3, WITHIN).await.unwrap();
    assert!(wait_until_healthy(api).await.contains("read-only standby region"));
    assert!(ax(api, "repos remove shop", 2).await.contains("AX-B005"));
    assert!(ax(api, "snapshot create", 2).await.contains("AX-B005"));
    assert!(ax(api, "blame shop:first.txt", 2).await.contains("no git mirrors"));
    assert!(ax(primary.api(), "promote", 2).await.contains("not a standby"));

    // A removal, a new generation and a restart of the standby.
    primary.api().remove("removed").await.unwrap();
    ax(primary.api(), "generation start --shards 4", 0).await;
    ax(primary.api(), "generation switch 2", 0).await;
    standby.kill_and_restart().await.unwrap();
    push(&shop, "second.txt").await;
    primary.api().wait_for_count("needle repo:shop", 2, WITHIN).await.unwrap();
    wait_for_copy(api).await;
    api.wait_for_count("needle repo:shop", 2, WITHIN).await.unwrap();
    api.wait_for_count("needle", 3, WITHIN).await.unwrap();
    assert_eq!(api.status().await.unwrap()["shards"].as_array().unwrap().len(), 4);

    // The primary is lost with its store, and misses a push. One repository is lost with it.
    primary.process().kill9().unwrap();
    std::fs::remove_dir_all(primary.data()).unwrap();
    let hidden = folder.join("hidden");
    std::fs::rename(unreachable.path(), &hidden).unwrap();
    shop.remove("first.txt").unwrap();
    push(&shop, "during.txt").await;
    assert!(ax(api, "promote", 0).await.contains("now the primary"));
    push(&shop, "after.txt").await;
    api.wait_for_count("needle repo:shop", 3, WITHIN).await.unwrap();
    assert_eq!(api.count("needle repo:shop file:first").await.unwrap(), 0);
    let kept = api.search("needle repo:unreachable", &[]).await.unwrap();
    assert_eq!(kept["summary"]["num_files"], 1, "{kept}");
    api.wait_for_count("type:diff needle repo:shop", 4, WITHIN).await.unwrap();
    ax(api, "blame shop:after.txt", 0).await;

    // The promotion survives the loss of the coordination store, and the stream becomes complete.
    std::fs::rename(hidden, unreachable.path()).unwrap();
    standby.process().kill9().unwrap();
    std::fs::remove_dir_all(standby.data().join("coordination")).unwrap();
    standby.kill_and_restart().await.unwrap();
    assert!(!wait_until_healthy(api).await.contains("standby region"));
    assert!(ax(api, "promote", 0).await.contains("already the primary"));
    api.wait_for_count("needle", 4, WITHIN).await.unwrap();
    ax(api, "generation start", 0).await;
    ax(api, "generation switch 4", 0).await;
    api.wait_for_count("needle", 4, WITHIN).await.unwrap();

    let first_region = start_region(folder, "primary", "standby", &[]).await;
    first_region.api().wait_for_count("needle", 4, WITHIN).await.unwrap();
    ax(first_region.api(), "promote", 0).await;
    push(&shop, "back.txt").await;
    // Two primaries share nothing, so both keep working.
    for server in [&first_region, &standby] {
        server.api().wait_for_count("needle", 5, WITHIN).await.unwrap();
        server.no_panics().unwrap();
        assert!(!server.log().unwrap().contains(" ERROR "), "{}", server.log().unwrap());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn planned_promotion_has_the_last_change() {
    let folder = tempfile::tempdir().unwrap();
    let interval = [("AX_STANDBY__INTERVAL_SECONDS", "4")];
    let [mut primary, standby] = start_regions(folder.path(), &interval).await;
    import(&mut primary, folder.path(), "shop").await;
    standby.api().wait_for_count("needle", 1, WITHIN).await.unwrap();
    ax(primary.api(), "saved add last-change needle", 0).await;
    ax(standby.api(), "promote", 0).await;
    let has_change = async || {
        let listed = String::from_utf8(standby.api().command(&["saved"]).await?.stdout)?;
        ensure!(listed.contains("last-change"), "{listed}");
        Ok(())
    };
    eventually(WITHIN, "the new primary has the saved search", has_change).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_that_cannot_follow_serves_nothing_and_names_the_cause() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let mut used = start_region(folder, "used", "", &[]).await;
    import(&mut used, folder, "shop").await;
    used.process().kill9().unwrap();

    let standby = start_region(folder, "standby", "primary", &[]).await;
    wait_for_problem(standby.api(), "set `standby.publish = true`").await;
    wait_for_refusal(standby.api(), "AX-B006").await;
    assert!(ax(standby.api(), "promote", 2).await.contains("no copy"));

    let _primary = start_region(folder, "primary", "", &[("AX_CLUSTER__SHARDS", "1")]).await;
    wait_for_problem(standby.api(), "`cluster.shards = 1`").await;

    let mut mistaken = start_region(folder, "used", "used", &[]).await;
    wait_for_problem(mistaken.api(), "has its own data").await;
    mistaken.process().kill9().unwrap();
    let used = start_region(folder, "used", "", &[]).await;
    used.api().wait_for_count("needle", 1, WITHIN).await.unwrap();
}
