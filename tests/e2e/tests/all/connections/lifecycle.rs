//! Repositories are added, renamed, archived, made private and deleted, and the token is revoked
//! during a listing. Set `AX_REPOSITORIES=1000` to measure a large connection.

use super::{
    ADMIN_TOKEN, WITHIN, declared,
    double::{Double, Repo, TOKEN, WORD},
    fails_with, found, says, serve, webhook, with_sign_in,
};
use anyhow::ensure;
use ax_e2e::Api;
use ax_harness::eventually;
use std::{collections::BTreeSet, time::Instant};

/// Private from the start.
const SECRET_REPO: &str = "acme/secret";

struct Watch<'a> {
    host: &'a Double,
    api: Api,
    /// The search results at the end of the previous step.
    before: BTreeSet<String>,
}

impl Watch<'_> {
    /// Waits until searches find exactly the host's public repositories. A repository that stays
    /// public must be in every response, under its old or new name.
    async fn until_true(&mut self, what: &str, cause: impl Future<Output = ()>) {
        let began = Instant::now();
        cause.await;
        let repos: Vec<Repo> =
            self.host.state().repos.values().filter(|repo| !repo.private).cloned().collect();
        let wanted: BTreeSet<_> = repos.iter().map(|repo| self.host.name(&repo.path)).collect();
        let plain = |names: &BTreeSet<String>| -> BTreeSet<_> {
            names.iter().map(|name| name.replace("-renamed", "")).collect()
        };
        let staying = &plain(&self.before) & &plain(&wanted);
        let check = async || {
            let now = found(&self.api).await?;
            assert_eq!(&staying - &plain(&now), BTreeSet::new(), "lost while {what}");
            assert!(!now.contains(&self.host.name(SECRET_REPO)), "leaked while {what}");
            ensure!(now == wanted, "{:?} differ", &now ^ &wanted);
            let archived = self.api.count(&format!("{WORD} archived:only")).await?;
            ensure!(
                archived == repos.iter().filter(|repo| repo.archived).count() as u64,
                "{archived} are archived"
            );
            Ok(())
        };
        eventually(WITHIN * (1 + repos.len() as u32 / 200), what, check).await.unwrap();
        println!("{what}: {:.1} s", began.elapsed().as_secs_f64());
        self.before = wanted;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_index_follows_the_host_and_loses_nothing() {
    live("exclude.private = true").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn public_reader_finds_exactly_the_hosts_public_repositories() {
    live(&format!("{}[grants.open]\neverybody = true\npublic = true", with_sign_in(""))).await;
}

/// `rules` is the configuration that hides private repositories from the user.
async fn live(rules: &str) {
    let count = std::env::var_os("AX_REPOSITORIES")
        .map_or(12, |text| text.to_string_lossy().parse().unwrap());
    let (some, seconds) = ((count / 100usize).max(1), (count / 200).max(1));
    let group = |nth: usize| nth * some..(nth + 1) * some;
    let host = &Double::start("github", count).await;
    host.change(3 * count, |repo| (repo.path, repo.private) = (SECRET_REPO.into(), true));
    let config = declared(host, &format!("sync_seconds = {seconds}\n{rules}"));
    let (mut server, ingest) = serve(&[host], &config).await;
    let api = &server.api().with_token(ADMIN_TOKEN).unwrap();
    let mut watch = Watch { host, api: api.as_person("ann", "").unwrap(), before: BTreeSet::new() };
    let add = |ids: std::ops::Range<usize>| {
        ids.for_each(|id| host.change(count + id, |repo| repo.path = format!("acme/new{id}")))
    };
    let change = async |nth, how: fn(&mut Repo)| group(nth).for_each(|id| host.change(id, how));
    let delete = async |nth| host.state().repos.retain(|id, _| !group(nth).contains(id));

    watch.until_true("imported", async {}).await;
    let num_indexed = count + usize::from(!rules.contains("exclude"));
    api.wait_for_count(WORD, num_indexed as u64, WITHIN).await.unwrap();
    watch.until_true("added", async { add(group(0)) }).await;
    watch.until_true("renamed", change(0, |repo| repo.path += "-renamed")).await;
    watch.until_true("archived", change(1, |repo| repo.archived = true)).await;
    watch.until_true("made private", change(2, |repo| repo.private = true)).await;
    watch.until_true("deleted", delete(3)).await;

    host.state().revoke_after = Some(1);
    fails_with(api, "AX-H003").await;
    for _ in 0..3 {
        says(api, "sync acme --allow-removals", "AX-H003").await;
    }
    // No listing works now, so that only the webhook can hide them.
    let tell = async |action, nth| {
        futures::future::join_all(group(nth).map(|id| webhook(&ingest, host, action, id))).await;
    };
    change(4, |repo| repo.private = true).await;
    watch.until_true("made private, by webhook", tell("privatized", 4)).await;
    delete(5).await;
    watch.until_true("deleted, by webhook", tell("deleted", 5)).await;
    add(group(1));
    watch.until_true("added, with a new token", async { host.rotate(&format!("{TOKEN}-2")) }).await;
    assert!(!server.log().unwrap().contains(TOKEN));
    server.no_panics().unwrap();

    change(6, |repo| repo.path += "-renamed").await;
    says(api, "sync acme", "unchanged").await;
    watch
        .until_true("renamed, and killed", async { server.kill_and_restart().await.unwrap() })
        .await;
    for file in walkdir::WalkDir::new(server.data()).into_iter().flatten() {
        let bytes = std::fs::read(file.path()).unwrap_or_default();
        assert!(!String::from_utf8_lossy(&bytes).contains(TOKEN), "{file:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unlisted_repository_is_not_public_and_a_reused_name_inherits_nothing() {
    let host = &Double::start("github", 4).await;
    host.change(0, |repo| repo.private = true);
    let rules = format!(
        "sync_seconds = 1\n{}[grants.open]\neverybody = true\npublic = true",
        with_sign_in("")
    );
    let (server, _) = serve(&[host], &declared(host, &rules)).await;
    let api = &server.api().with_token(ADMIN_TOKEN).unwrap();
    let mut watch = Watch { host, api: api.as_person("ann", "").unwrap(), before: BTreeSet::new() };
    watch.until_true("imported", async {}).await;
    api.wait_for_count(WORD, 4, WITHIN).await.unwrap();

    // The token can no longer see these repositories, and there are too many to remove
    // automatically.
    watch.until_true("missed", async { host.state().repos.retain(|id, _| *id < 2) }).await;
    assert_eq!(api.count(WORD).await.unwrap(), 4);

    let private = host.state().repos.remove(&0).unwrap();
    let name = host.name(&private.path);
    // Until git can fetch the new repository, all files under this name belong to the old one.
    host.state().refuses_git = true;
    host.change(9, |repo| repo.path = private.path);
    let search = async || watch.api.search(WORD, &[("all", "true")]).await.unwrap();
    let is_failing = async || {
        assert!(!search().await["files"].to_string().contains(&name), "the former is found");
        let repo = watch.api.repo(&name).await?;
        ensure!(repo["failing"] == true, "{repo}");
        Ok(())
    };
    eventually(WITHIN, "the new one is registered", is_failing).await.unwrap();
    assert!(!search().await["files"].to_string().contains(&name));
    host.state().refuses_git = false;
    watch.until_true("replaced", async {}).await;
}
