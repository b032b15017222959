//! The operator commands against `ax serve`.

use super::{WITHIN, ax, refused, says, shows, try_ax};
use ax_e2e::{Documents, GitRepo, standalone::Standalone};
use ax_harness::eventually;
use std::{fs, path::Path};

async fn push(repo: &GitRepo, word: &str) -> Documents {
    for n in 0..12 {
        repo.write(&format!("{word}{n}.rs"), format!("fn get_{word}() {{}}\n")).unwrap();
    }
    repo.commit(word).await.unwrap();
    repo.documents().await.unwrap()
}

async fn serve(data: &Path, repos: &[&Path], backup: &Path) -> Standalone {
    let variables = [
        ("AX_CLUSTER__SHARDS", "2"),
        ("AX_STORE__KEEP_SECONDS", "0"),
        ("AX_COORDINATOR__COLLECT_SECONDS", "1"),
        ("AX_STORE__OTHERS", backup.to_str().unwrap()),
    ];
    let mut server = Standalone::spawn(data, repos, &variables).await.unwrap();
    server.ready().await.unwrap();
    says(server.api(), "status --json", r#""role":"coordinator""#).await;
    server
}

/// Checks whether any shard in a generation's cache directory has a segment.
fn has_segments(cache: &Path) -> bool {
    let list = |folder: &Path| fs::read_dir(folder).into_iter().flatten().flatten();
    let mut files = list(cache).flat_map(|shard| list(&shard.path()));
    files.any(|file| file.path().extension().is_some_and(|extension| extension == "seg"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn point_in_time_is_restored_in_place_and_to_another_directory() {
    let folder = tempfile::tempdir().unwrap();
    let [data, other, backup] = ["data", "other", "backup"].map(|name| folder.path().join(name));
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    let then = push(&repo, "early").await;
    let mut server = serve(&data, &[repo.path()], &backup).await;
    let api = &server.api().clone();
    server.imported("shop").await.unwrap();
    let at = jiff::Timestamp::now();
    ax(api, "snapshot create then").await;
    repo.remove("early3.rs").unwrap();
    let now = push(&repo, "late").await;
    shows(api, 1, &now).await;
    ax(api, "snapshot create").await;
    api.remove("shop").await.unwrap();
    shows(api, 1, &Documents::default()).await;

    refused(api, "restore --at 2020-01-01T10:00Z", "AX-B001").await;
    refused(api, "restore --at 2020-01-01T10:00", "offset").await;
    ax(api, &format!("restore --at {at} --frozen")).await;
    shows(api, 2, &then).await; // I11
    says(api, "search get_early", "frozen as of").await;
    says(api, "status", "frozen as of").await;
    server.kill_and_restart().await.unwrap();
    shows(api, 2, &then).await;
    assert_eq!(try_ax(api, "generation compare").await.0, 1);

    assert!(!ax(api, "snapshot create --keep 1").await.contains("deleted"));
    refused(api, "generation drop", "frozen").await;
    let cache = data.join("query/g1");
    assert!(has_segments(&cache));
    ax(api, "generation drop 1").await;
    eventually(WITHIN, "the dropped generation leaves the cache", async || {
        anyhow::ensure!(!has_segments(&cache), "segments remain");
        Ok(())
    })
    .await
    .unwrap();
    refused(api, "generation back", "is dropped").await;
    api.remove("shop").await.unwrap(); // the restart has registered it
    assert!(ax(api, "restore then").await.contains("removed after the snapshot (1): shop"));
    shows(api, 3, &now).await;

    let (from, into) = (data.join("store"), other.join("store"));
    ax(api, &format!("restore then --frozen --from {} --into {}", from.display(), into.display()))
        .await;
    let restored = serve(&other, &[], &backup).await;
    shows(restored.api(), 1, &then).await;
    ax(restored.api(), "generation resume").await;
    shows(restored.api(), 1, &now).await;
    ax(api, &format!("snapshot copy then --to {}", backup.display())).await;
    refused(
        restored.api(),
        &format!("restore then --from {}", backup.display()),
        "a different cluster",
    )
    .await;
    server.no_panics().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn generation_with_different_results_is_served_only_by_force() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    let documents = push(&repo, "early").await;
    let mut server = serve(&data, &[repo.path()], &folder.path().join("backup")).await;
    server.imported("shop").await.unwrap();
    server.api().wait_for_count("sym:get_early", 12, WITHIN).await.unwrap();
    drop(server);

    let mut server =
        Standalone::spawn(&data, &[], &[("AX_INDEXER__SYMBOLS", "false")]).await.unwrap();
    server.ready().await.unwrap();
    let api = server.api();
    ax(api, "generation start").await;
    let (status, said) = try_ax(api, "generation switch").await;
    assert!(status == 1 && said.contains("shop: generation 1 has 12 files"), "{said}");
    shows(api, 1, &documents).await;
    let status = ax(api, "generation status").await;
    assert!(status.contains("served") && status.contains("following"), "{status}");
    ax(api, "generation switch --force").await;
    shows(api, 2, &documents).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tokenizer_change_is_built_from_old_segments_and_survives_a_restore() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    repo.write("a.txt", "导出报表\n只有登录以后才能下载\n文件按照日期排列\n").unwrap();
    repo.write("b.txt", "用户登录\n登录失败三次就会锁定\n每次登录都写日志\n").unwrap();
    let documents = push(&repo, "early").await;
    let mut server =
        serve(&folder.path().join("data"), &[repo.path()], &folder.path().join("b")).await;
    server.imported("shop").await.unwrap();
    let api = server.api();
    let first = async || api.search("登录", &[]).await.unwrap()["files"][0]["path"].take();
    assert_eq!(first().await, "a.txt");

    refused(api, "generation start --tokenizer jieba", "code, cjk").await;
    ax(api, "generation start --from-segments --shards 4 --tokenizer CJK").await;
    ax(api, "generation switch").await;
    shows(api, 2, &documents).await;
    assert_eq!(first().await, "b.txt");
    let status = ax(api, "generation status").await;
    assert!(
        status.lines().any(|line| line.contains("cjk") && line.contains("generation 1")),
        "{status}"
    );
    refused(api, "generation start --from-segments --shards 6", "multiple of 4").await;

    for command in [
        "generation drop",
        "snapshot create then",
        "restore then",
        "generation drop",
        "generation start",
    ] {
        ax(api, command).await;
    }
    let all = api.get_ok("/api/v1/generations", &[]).await.unwrap()["generations"].take();
    assert_eq!([&all[0]["tokenizer"], &all[1]["tokenizer"]], ["cjk", "cjk"], "{all}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_snapshots_are_copied_and_failures_are_reported() {
    let folder = tempfile::tempdir().unwrap();
    let [data, backup] = ["data", "backup"].map(|name| folder.path().join(name));
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    push(&repo, "early").await;
    let mut server = serve(&data, &[repo.path()], &backup).await;
    server.imported("shop").await.unwrap();
    let (api, there) = (server.api(), backup.display());
    refused(api, &format!("snapshot create --to {there}/../elsewhere"), "store.others").await;
    refused(api, "snapshot create ../up", "AX-A001").await;
    refused(api, &format!("snapshot list --store {there}"), &format!("`{there}` does not exist"))
        .await;

    fs::create_dir(&backup).unwrap();
    fs::write(backup.join("g1"), "in the way").unwrap();
    ax(api, &format!("snapshot schedule --every 1d --keep 3 --to {there}")).await;
    says(api, "status", "scheduled snapshot failed").await;
    fs::remove_file(backup.join("g1")).unwrap();
    says(api, "status --json", r#""snapshot_failure":"""#).await;
    let list = api.get_ok("/api/v1/snapshots", &[]).await.unwrap();
    let [only] = &list["snapshots"].as_array().unwrap()[..] else { panic!("{list}") };
    let name = only["name"].as_str().unwrap();
    assert!(ax(api, &format!("snapshot show {name} --store {there}")).await.contains("shop"));
    ax(api, &format!("snapshot verify {name}")).await;

    let segment = fs::read_dir(backup.join("g1/s00000/segments")).unwrap().next().unwrap().unwrap();
    let mut bytes = fs::read(segment.path()).unwrap();
    bytes[100] ^= 1;
    fs::write(segment.path(), bytes).unwrap();
    let verify = format!("snapshot verify {name} --store {there}");
    refused(api, &verify, segment.file_name().to_str().unwrap()).await;
    refused(api, &format!("restore {name} --from {there}"), "AX-S002").await;
    refused(api, "generation drop", "no generations other than the one being served").await;
    ax(api, &format!("snapshot copy {name} --to {there}")).await;
    ax(api, &verify).await;
    api.wait_for_count("get_early", 12, WITHIN).await.unwrap();

    assert!(ax(api, "snapshot list").await.contains("every"));
    ax(api, "snapshot schedule --off").await;
    assert!(!ax(api, "snapshot list").await.contains("every"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn generation_in_another_store_is_restored_and_never_treated_as_empty() {
    let folder = tempfile::tempdir().unwrap();
    let [data, other] = ["data", "other"].map(|name| folder.path().join(name));
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    let then = push(&repo, "early").await;
    let mut server = serve(&data, &[repo.path()], &other).await;
    server.imported("shop").await.unwrap();
    let (api, own) = (server.api(), data.join("store"));
    refused(api, &format!("generation start --store {}2", other.display()), "store.others").await;
    ax(api, &format!("generation start --store {}", other.display())).await;
    for command in ["generation switch", "generation drop", "snapshot create then"] {
        ax(api, command).await;
    }
    let now = push(&repo, "late").await;
    shows(api, 2, &now).await;
    ax(api, &format!("snapshot verify then --store {}", own.display())).await;
    ax(api, "restore then --frozen").await;
    shows(api, 3, &then).await;
    let there = fs::read_dir(&other).unwrap().next().unwrap().unwrap().path();
    for generation in ["g2", "g3"] {
        assert!(there.join(generation).is_dir() && !own.join(generation).exists());
    }

    ax(api, &format!("snapshot copy then --to {}", other.display())).await;

    drop(server);
    let away = folder.path().join("away");
    fs::rename(&there, &away).unwrap();
    let variables = [("AX_CLUSTER__SHARDS", "2"), ("AX_STORE__OTHERS", other.to_str().unwrap())];
    let server = Standalone::spawn(&data, &[], &variables).await.unwrap();
    let api = server.api();
    says(api, "search get_early", "lost or is not mounted").await;
    says(api, "status --json", r#""role":"coordinator""#).await;
    ax(api, &format!("restore then --frozen --from {}", other.display())).await;
    shows(api, 4, &then).await;
    assert!(own.join("g4").is_dir());
    fs::rename(&away, &there).unwrap();
    ax(api, "generation switch 2 --force").await;
    shows(api, 2, &now).await;
}
