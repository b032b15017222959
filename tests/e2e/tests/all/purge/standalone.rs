//! Purges in `ax serve`.

use super::{scan::copies_in, *};
use ax_e2e::standalone::Standalone;

async fn serve(folder: &Path, variables: &[(&str, &str)]) -> Standalone {
    let variables = [variables, &[("AX_INGEST__POLL_REMOTE_SECONDS", "1")]].concat();
    let mut server = Standalone::spawn(&folder.join("data"), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    server
}

async fn add_remote(api: &Api, repo: &GitRepo) {
    api.register(&format!("file://{}", repo.path().display()), repo.name()).await.unwrap();
}

/// Whether the file view shows the secret for a version of `keys/small.env` in `shop`.
async fn is_shown(api: &Api, version: (&str, &str)) -> bool {
    let query = [("repo", "shop"), ("path", "keys/small.env"), version];
    api.get_text("/file", &query).await.unwrap().1.contains(SECRET)
}

fn assert_clean(folder: &Path) {
    assert_eq!(copies_in(folder), [] as [&Path; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn force_pushed_files_are_hidden_and_then_erased() {
    let folder = tempfile::tempdir().unwrap();
    let audit = folder.path().join("audit.log");
    let mut server =
        serve(folder.path(), &[("AX_ACCESS__AUDIT_LOG", audit.to_str().unwrap())]).await;
    let (api, repo) = (&server.api().clone(), repo_with_files(folder.path(), "shop").await);
    api.register(repo.path().to_str().unwrap(), "shop").await.unwrap();
    server.imported("shop").await.unwrap();
    ax(api, "snapshot create before", 0).await;
    leak(&repo).await;
    let (commit, blob) = (id_of(&repo, "HEAD").await, id_of(&repo, "HEAD:keys/small.env").await);
    api.wait_for_count("leaked", 2, WITHIN).await.unwrap();
    ax(api, "snapshot create during", 0).await;
    let during = jiff::Timestamp::now();
    assert!(is_shown(api, ("commit", &commit)).await && is_shown(api, ("blob", &blob)).await);

    // Ingest cannot compare with the old tree, so it does not delete the files one by one.
    server.process().kill9().unwrap();
    force_push(&repo).await;
    prune(&repo).await;
    server.kill_and_restart().await.unwrap();
    api.wait_for_count("leaked", 0, WITHIN).await.unwrap();

    assert!(ax(api, "purge shop --path keys", 2).await.1.contains("--yes"));
    assert!(ax(api, "purge shpo --path keys --yes", 2).await.1.contains("AX-A002"));
    assert!(ax(api, "purge shop --path kyes --dry-run", 0).await.0.contains("Check the spelling"));
    let (planned, _) = ax(api, "purge shop --path ./keys/ --dry-run", 0).await;
    assert!(planned.contains(&blob) && planned.contains("snapshots: during"));
    for place in ["changes.redb", "store/g1", "store/blobs", "query"] {
        assert!(!copies_in(&server.data().join(place)).is_empty(), "{place}");
    }

    let kept = purge(api, "shop --path keys --keep-snapshots", 1).await;
    assert!(kept["remaining"][0].as_str().unwrap().contains("during"));
    ax(api, "snapshot verify during", 0).await;
    assert_eq!(count(&purge(api, "shop --path keys", 0).await, "snapshots"), 1);
    assert_clean(server.data());
    assert!(std::fs::read_to_string(audit).unwrap().contains(r#""paths":["keys"]"#));
    ax(api, "snapshot verify before", 0).await;
    let restore = format!("restore --at {}", during + Duration::from_millis(1));
    assert!(ax(api, &restore, 2).await.1.contains("AX-B001"));

    // The rewritten log and the index are complete.
    repo.write("keys/small.env", "harmless again\n").unwrap();
    repo.commit("fixed").await.unwrap();
    api.wait_for_count("harmless", 21, WITHIN).await.unwrap();
    server.kill_and_restart().await.unwrap();
    ax(api, "generation start", 0).await;
    ax(api, "generation switch 2", 0).await;
    api.wait_for_count("harmless", 21, WITHIN).await.unwrap();
    assert_clean(server.data());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dropped_commits_are_not_served_from_the_mirror() {
    let folder = tempfile::tempdir().unwrap();
    let server = serve(folder.path(), &[]).await;
    let (api, repo) = (server.api(), repo_with_files(folder.path(), "shop").await);
    leak(&repo).await;
    let (commit, blob) = (id_of(&repo, "HEAD").await, id_of(&repo, "HEAD:keys/small.env").await);
    repo.write("keys/small.env", "rotated\n").unwrap();
    repo.commit("rotated").await.unwrap();
    add_remote(api, &repo).await;
    api.wait_for_count("rotated", 1, WITHIN).await.unwrap();
    ax(api, &format!("repos add file://{} --name shop --wait", repo.path().display()), 0).await;
    assert!(is_shown(api, ("commit", &commit)).await && is_shown(api, ("blob", &blob)).await);
    let elsewhere = [("repo", "shop"), ("path", "src/0.txt"), ("blob", &blob)];
    assert!(!api.get_text("/file", &elsewhere).await.unwrap().1.contains(SECRET));

    repo.git(&["reset", "-q", "--hard", "HEAD~2"]).await.unwrap();
    api.wait_for_count("rotated", 0, WITHIN).await.unwrap();
    assert!(!copies_in(&server.data().join("ingest")).is_empty());
    assert!(!is_shown(api, ("commit", &commit)).await && !is_shown(api, ("blob", &blob)).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn blob_that_the_source_keeps_is_withheld_and_reported() {
    let folder = tempfile::tempdir().unwrap();
    let server = serve(folder.path(), &[]).await;
    let api = server.api();
    let mut repos = Vec::new();
    for name in ["shop", "fork"] {
        let repo = repo_with_files(folder.path(), name).await;
        repo.write("keys/small.env", format!("leaked = {SECRET}\n")).unwrap();
        repo.commit("oops").await.unwrap();
        add_remote(api, &repo).await;
        repos.push(repo);
    }
    api.wait_for_count("leaked", 2, WITHIN).await.unwrap();
    let shop = &repos[0];
    let (commit, blob) = (id_of(shop, "HEAD").await, id_of(shop, "HEAD:keys/small.env").await);

    let report = purge(api, &format!("shop --blob {}", blob.to_uppercase()), 1).await;
    let remaining = report["remaining"].to_string();
    assert!(remaining.contains("same content: fork") && remaining.contains("still has the blob"));
    api.wait_for_count("leaked repo:shop", 0, WITHIN).await.unwrap();
    // It stays withheld after a rename, and when the repository is added again.
    add_remote(api, shop).await;
    shop.git(&["mv", "keys/small.env", "moved.env"]).await.unwrap();
    shop.write("later.txt", "harmless\n").unwrap();
    shop.commit("moved").await.unwrap();
    api.wait_for_count("harmless", 41, WITHIN).await.unwrap();
    api.wait_for_count("path:moved.env", 1, WITHIN).await.unwrap();
    api.wait_for_count("leaked", 1, WITHIN).await.unwrap();
    assert!(!is_shown(api, ("commit", &commit)).await && !is_shown(api, ("blob", &blob)).await);

    ax(api, "repos remove fork --wait", 0).await;
    for name in ["fork", "shop"] {
        assert!(ax(api, &format!("purge {name} --all --yes"), 0).await.0.contains("is complete"));
    }
    assert_clean(server.data());
    api.wait_for_count("harmless", 0, WITHIN).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn versions_that_only_old_segments_have_are_found_by_their_path() {
    let folder = tempfile::tempdir().unwrap();
    let server = serve(folder.path(), &[]).await;
    let (api, repo) = (server.api(), repo_with_files(folder.path(), "shop").await);
    add_remote(api, &repo).await;
    for (path, expected) in [("a.env", 1), ("b.env", 2)] {
        repo.write(path, format!("leaked = {SECRET}\n")).unwrap();
        repo.commit(path).await.unwrap();
        api.wait_for_count("leaked", expected, WITHIN).await.unwrap();
    }
    ax(api, "snapshot create both", 0).await;
    repo.remove("a.env").unwrap();
    repo.commit("deleted").await.unwrap();
    api.wait_for_count("leaked", 1, WITHIN).await.unwrap();
    // Any purge compacts the stream, which then has no trace of `a.env`.
    purge(api, &format!("shop --blob {}", "0".repeat(39) + "1"), 0).await;

    let report = purge(api, "shop --path a.env --keep-snapshots", 1).await;
    assert!(report["remaining"].to_string().contains("still has the blob"));
    api.wait_for_count("leaked", 0, WITHIN).await.unwrap();

    repo.git(&["reset", "-q", "--hard", "HEAD~3"]).await.unwrap();
    prune(&repo).await;
    purge(api, "shop --path a.env", 0).await;
    assert_clean(server.data());

    // The source's history is checked even if no version was ever indexed.
    repo.write("c.env", "\0binary").unwrap();
    repo.commit("added").await.unwrap();
    repo.remove("c.env").unwrap();
    repo.commit("removed").await.unwrap();
    let report = purge(api, "shop --path c.env", 1).await;
    assert!(report["remaining"].to_string().contains("still has a purged path"));
}
