//! Repositories are added, renamed, archived, made private and deleted, and the token is revoked in the middle of a
//! listing. `AX_REPOSITORIES=1000` makes a measurement of it.

use crate::{
    WITHIN, declared,
    double::{Double, Repo, TOKEN, WORD},
    fails_with, found, says, serve, webhook,
};
use anyhow::ensure;
use ax_e2e::Api;
use ax_harness::eventually;
use std::{collections::BTreeSet, time::Instant};

struct Watch<'a> {
    host: &'a Double,
    api: Api,
    /// What was found at the end of the last step.
    before: BTreeSet<String>,
}

impl Watch<'_> {
    /// Waits until just the host's public repositories are found. None that stays may be missing in any answer, under
    /// one of its names.
    async fn until_true(&mut self, what: &str, cause: impl Future<Output = ()>) {
        let began = Instant::now();
        cause.await;
        let repos: Vec<Repo> =
            self.host.state().repos.values().filter(|it| !it.private).cloned().collect();
        let wanted: BTreeSet<_> = repos.iter().map(|it| self.host.name(&it.path)).collect();
        let plain = |names: &BTreeSet<String>| -> BTreeSet<_> {
            names.iter().map(|it| it.replace("-renamed", "")).collect()
        };
        let staying = &plain(&self.before) & &plain(&wanted);
        let check = async || {
            let now = found(&self.api).await?;
            assert_eq!(&staying - &plain(&now), BTreeSet::new(), "lost while {what}");
            ensure!(now == wanted, "{:?} differ", &now ^ &wanted);
            let archived = self.api.count(&format!("{WORD} archived:only")).await?;
            ensure!(
                archived == repos.iter().filter(|it| it.archived).count() as u64,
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
    let count =
        std::env::var_os("AX_REPOSITORIES").map_or(12, |it| it.to_string_lossy().parse().unwrap());
    let (some, seconds) = ((count / 100usize).max(1), (count / 200).max(1));
    let group = |nth: usize| nth * some..(nth + 1) * some;
    let host = &Double::start("github", count).await;
    let config = declared(host, &format!("exclude.private = true\nsync_seconds = {seconds}"));
    let (mut server, ingest) = serve(&[host], &config).await;
    let api = &server.api().clone();
    let mut watch = Watch { host, api: api.clone(), before: BTreeSet::new() };
    let add = |ids: std::ops::Range<usize>| {
        ids.for_each(|id| host.change(count + id, |it| it.path = format!("acme/new{id}")))
    };
    let change = async |nth, how: fn(&mut Repo)| group(nth).for_each(|id| host.change(id, how));
    let delete = async |nth| host.state().repos.retain(|id, _| !group(nth).contains(id));

    watch.until_true("imported", async {}).await;
    watch.until_true("added", async { add(group(0)) }).await;
    watch.until_true("renamed", change(0, |it| it.path += "-renamed")).await;
    watch.until_true("archived", change(1, |it| it.archived = true)).await;
    watch.until_true("made private", change(2, |it| it.private = true)).await;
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
    change(4, |it| it.private = true).await;
    watch.until_true("made private, by webhook", tell("privatized", 4)).await;
    delete(5).await;
    watch.until_true("deleted, by webhook", tell("deleted", 5)).await;
    add(group(1));
    watch.until_true("added, with a new token", async { host.rotate(&format!("{TOKEN}-2")) }).await;
    assert!(!server.log().unwrap().contains(TOKEN));
    server.no_panics().unwrap();

    change(6, |it| it.path += "-renamed").await;
    says(api, "sync acme", "unchanged").await;
    watch
        .until_true("renamed, and killed", async { server.kill_and_restart().await.unwrap() })
        .await;
    for file in walkdir::WalkDir::new(server.data()).into_iter().flatten() {
        let bytes = std::fs::read(file.path()).unwrap_or_default();
        assert!(!String::from_utf8_lossy(&bytes).contains(TOKEN), "{file:?}");
    }
}
