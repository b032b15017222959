//! Standby mirrors keep history available, and outdated mirrors never answer.

use anyhow::{Context as _, ensure};
use ax_cluster::MirrorCopy;
use ax_e2e::{Api, Cluster, GitRepo, ax, cluster::Settings};
use ax_harness::eventually;
use std::{fs, time::Duration};

const WITHIN: Duration = Duration::from_secs(180);
const INGESTS: [&str; 2] = ["ingest", "ingest-2"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_current_mirrors_answer_through_crashes_and_a_force_push() {
    let variables = vec![("AX_INGEST__POLL_REMOTE_SECONDS", "1".to_owned())];
    let settings = Settings { variables, shards: 1, ..Settings::default() };
    let mut cluster = Cluster::start("mirrors", settings.like_production()).await.unwrap();
    let api = &cluster.api("query-1").unwrap();
    let repo = GitRepo::init(cluster.repos().join("repo"), "repo").await.unwrap();
    let (first, dropped) = (commit(&repo, "first").await, commit(&repo, "mistake").await);
    for name in ["kept", "removed"] {
        api.register(&format!("file://{}", repo.path().display()), name).await.unwrap();
    }
    api.wait_for_count("content:mistake", 2, WITHIN).await.unwrap();
    let all = wait_for_standbys(&cluster, 2).await;
    let node = |is_owner| {
        all.iter()
            .find(|copy| copy.name == "kept" && copy.is_owner == is_owner)
            .unwrap()
            .node
            .as_str()
    };
    let (owner, standby) = (node(true), node(false));

    assert_eq!(diff_status(api, &dropped).await, 200);
    cluster.kill9(owner).unwrap();
    assert_eq!(diff_status(api, &dropped).await, 200, "the standby answers at once");

    api.remove("removed").await.unwrap();
    repo.git(&["reset", "--hard", &first]).await.unwrap();
    let second = commit(&repo, "second").await;
    api.wait_for_count("content:second repo:kept", 1, WITHIN).await.unwrap();
    assert_eq!(diff_status(api, &dropped).await, 404);

    // Only the outdated mirror is left, and it cannot fetch.
    let away = cluster.repos().join("away");
    cluster.kill9(standby).unwrap();
    fs::rename(repo.path(), &away).unwrap();
    cluster.restart(owner).await.unwrap();
    let (status, body) =
        api.get("/api/v1/diff", &[("repo", "kept"), ("rev", &dropped)]).await.unwrap();
    assert!(status == 503 && body.to_string().contains("current mirror"), "{body}");

    fs::rename(away, repo.path()).unwrap();
    cluster.restart(standby).await.unwrap();
    wait_for_standbys(&cluster, 1).await;

    cluster.kill9(standby).unwrap();
    assert_eq!(diff_status(api, &dropped).await, 404);
    cluster.kill9("etcd").unwrap();
    assert_eq!(diff_status(api, &second).await, 200, "history does not need etcd");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_never_polls_and_restarts_reuse_the_mirrors() {
    let variables = vec![("AX_INGEST__POLL_REMOTE_SECONDS", "1".to_owned())];
    let settings = Settings { variables, shards: 1, ..Settings::default() };
    let mut cluster = Cluster::start("mirror-restarts", settings).await.unwrap();
    cluster.start_anew("ingest-2", ax::binary().await.unwrap()).await.unwrap();
    let api = &cluster.api("query-1").unwrap();
    let repo = GitRepo::init(cluster.repos().join("repo"), "repo").await.unwrap();
    commit(&repo, "first").await;
    for name in ["one", "two"] {
        api.register(&format!("file://{}", repo.path().display()), name).await.unwrap();
    }
    wait_for_standbys(&cluster, 2).await;
    // Another clone would replace the directory, and with it the marker.
    let folders = INGESTS.map(|name| fs::read_dir(cluster.data_of(name).join("ingest/mirrors")));
    let mirrors = folders.into_iter().flat_map(Result::unwrap);
    let markers = Vec::from_iter(mirrors.map(|mirror| mirror.unwrap().path().join("marker")));
    markers.iter().for_each(|marker| fs::write(marker, "").unwrap());

    for name in INGESTS {
        cluster.process(name).unwrap().terminate(WITHIN).await.unwrap();
        cluster.restart(name).await.unwrap();
        let is_balanced = async || {
            let all = wait_for_standbys(&cluster, 2).await;
            ensure!(all.iter().filter(|copy| copy.is_owner && copy.node == name).count() == 1);
            // The steps include the owner's polls, so the standby has had time for its own.
            ensure!(metric(&cluster, name, "ax_ingest_step_seconds_count").await? >= 3);
            Ok(())
        };
        eventually(WITHIN, "the restarted process has its share", is_balanced).await.unwrap();
        assert_eq!(metric(&cluster, name, "ax_ingest_standby_fetches_total").await.unwrap(), 0);
    }
    assert!(markers.iter().all(|marker| marker.exists()));

    commit(&repo, "second").await;
    let has_fetched = async || {
        ensure!(metric(&cluster, INGESTS[1], "ax_ingest_standby_fetches_total").await? > 0);
        Ok(())
    };
    eventually(WITHIN, "the standby fetches a push", has_fetched).await.unwrap();
}

async fn metric(cluster: &Cluster, process: &str, name: &str) -> anyhow::Result<u64> {
    let (_, text) = cluster.api(process)?.get_text("/metrics", &[]).await?;
    let value = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    Ok(value.context("the metric is missing")?.parse()?)
}

async fn commit(repo: &GitRepo, text: &str) -> String {
    repo.write("file", text).unwrap();
    repo.commit(text).await.unwrap();
    repo.git(&["rev-parse", "HEAD"]).await.unwrap().trim().to_owned()
}

async fn diff_status(api: &Api, commit: &str) -> u16 {
    api.get("/api/v1/diff", &[("repo", "kept"), ("rev", commit)]).await.unwrap().0
}

/// Waits until both disks have a current mirror of each repository, and no other mirror.
pub async fn wait_for_standbys(cluster: &Cluster, num_repos: usize) -> Vec<MirrorCopy> {
    let are_current = async || {
        let all = copies(cluster).await?;
        let is_current = |pair: &[MirrorCopy]| {
            pair[0].version == pair[1].version && pair[0].is_owner != pair[1].is_owner
        };
        ensure!(all.len() == 2 * num_repos && all.chunks(2).all(is_current), "{all:?}");
        for name in INGESTS {
            ensure!(
                fs::read_dir(cluster.data_of(name).join("ingest/mirrors"))?.count() == num_repos
            );
        }
        Ok(all)
    };
    eventually(WITHIN, "every repository has a standby", are_current).await.unwrap()
}

pub async fn copies(cluster: &Cluster) -> anyhow::Result<Vec<MirrorCopy>> {
    let records = cluster.records().await?;
    Ok(records.list::<MirrorCopy>().await?.into_iter().map(|stored| stored.value).collect())
}
