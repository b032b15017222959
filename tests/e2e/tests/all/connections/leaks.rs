//! Repositories swap names, change their visibility and get pushes between listings. No reader may ever see
//! content that the host has never shown to that reader.

use super::{
    ADMIN_TOKEN, WITHIN, declared, deliver,
    double::{Account, Double, Repo, TOKEN},
    says, serve, with_sign_in,
};
use anyhow::ensure;
use ax_e2e::{Api, GitRepo, standalone::Standalone};
use ax_harness::eventually;
use rand::{Rng, SeedableRng, rngs::StdRng};
use serde_json::json;
use std::collections::BTreeSet;

const NUM_REPOS: usize = 4;
/// The repository that the member may read even while it is private.
const MEMBERS_REPO: usize = 2;

struct World {
    host: Double,
    repos: Vec<GitRepo>,
    /// The files of each repository. Each push adds one.
    files: Vec<BTreeSet<String>>,
    /// The files that were in a public repository at any time.
    published: BTreeSet<String>,
    admin: Api,
    /// Reads public code only.
    reader: Api,
    /// Also has an account at the host.
    member: Api,
    ingest: String,
    _server: Standalone,
}

impl World {
    /// Two public and two private repositories that share their first commit, as forks do. Nothing is listed by itself.
    async fn start() -> Self {
        let host = Double::start("github", NUM_REPOS).await;
        host.state().allows_anonymous_git = true;
        let mut repos = Vec::new();
        for id in 0..NUM_REPOS {
            let repo =
                GitRepo::init(host.folder.path().join(format!("r{id}")), "repo").await.unwrap();
            repo.git(&["pull", "-q", "../repo"]).await.unwrap();
            host.change(id, |it| (it.private, it.git) = (id >= 2, Some(repo.path().to_owned())));
            repos.push(repo);
        }
        let rules = format!(
            "sync_seconds = 3600\n[ingest]\npoll_remote_seconds = 1\n{}[grants.open]\neverybody = true\npublic = true\n\
             [code_hosts.work]\nkind = 'github'\nurl = '{}'\nclient_id = 'ax'\nclient_secret = '{TOKEN}-of-the-app'",
            with_sign_in(&format!("ca_file = '{}'", host.ca_file.display())),
            host.url
        );
        let (server, ingest) = serve(&[&host], &declared(&host, &rules)).await;
        let admin = server.api().with_token(ADMIN_TOKEN).unwrap();
        let (reader, files) =
            (admin.as_person("ann", "").unwrap(), vec![BTreeSet::new(); NUM_REPOS]);
        let member = admin.as_person("bob", "").unwrap();
        host.state().account = Account { reads: [MEMBERS_REPO].into(), ..Account::default() };
        super::accounts::link(&host, &member, &member).await;
        let published = BTreeSet::new();
        let mut world =
            Self { host, repos, files, published, admin, reader, member, ingest, _server: server };
        for id in 0..NUM_REPOS {
            world.push(id).await;
        }
        world.converge().await;
        world
    }

    fn repo(&self, id: usize) -> Repo {
        self.host.state().repos[&id].clone()
    }

    async fn push(&mut self, id: usize) {
        let name = format!("r{id}_{}", self.files[id].len());
        self.files[id].insert(name.clone());
        self.published.extend(self.public_files());
        self.repos[id].write(&name, "pushed\n").unwrap();
        self.repos[id].commit("push").await.unwrap();
    }

    async fn send_push_webhook(&self, id: usize) {
        let Repo { path, private, .. } = self.repo(id);
        let url = format!("{}/{path}", self.host.url);
        let repository = json!({"id": id, "full_name": path, "private": private, "html_url": url});
        deliver(&self.ingest, "push", &json!({"repository": repository})).await;
    }

    fn set_private(&mut self, id: usize, private: bool) {
        self.host.change(id, |repo| repo.private = private);
        self.published.extend(self.public_files());
    }

    fn swap_names(&self, a: usize, b: usize) {
        let paths = [self.repo(b).path, self.repo(a).path];
        let mut state = self.host.state();
        for (id, path) in [a, b].into_iter().zip(paths) {
            state.repos.get_mut(&id).unwrap().path = path;
        }
    }

    fn public_files(&self) -> BTreeSet<String> {
        let public = (0..NUM_REPOS).filter(|id| !self.repo(*id).private);
        public.flat_map(|id| self.files[id].clone()).collect()
    }

    /// The files that the reader finds. Panics if the reader or the member finds one that was never theirs to read.
    async fn read(&self) -> anyhow::Result<BTreeSet<String>> {
        let (found, allowed) =
            (paths(&self.member).await?, &self.published | &self.files[MEMBERS_REPO]);
        assert_eq!(&found - &allowed, BTreeSet::new(), "private files have leaked to the member");
        let found = paths(&self.reader).await?;
        assert_eq!(&found - &self.published, BTreeSet::new(), "private files have leaked");
        Ok(found)
    }

    /// Keeps reading until ingest has polled a few times.
    async fn let_ingest_poll(&self) {
        let goal = self.host.state().num_fetches + NUM_REPOS;
        let has_polled = async || {
            self.read().await?;
            ensure!(self.host.state().num_fetches >= goal);
            Ok(())
        };
        eventually(WITHIN, "ingest polls", has_polled).await.unwrap();
    }

    /// Lists the host until the reader finds exactly the public files.
    async fn converge(&self) {
        // A repository that was hidden stays hidden for ten minutes, unless a webhook reports that it is public again.
        for id in 0..NUM_REPOS {
            let Repo { path, private, .. } = self.repo(id);
            let repository = json!({"id": id, "private": private, "html_url": format!("{}/{path}", self.host.url)});
            deliver(
                &self.ingest,
                "repository",
                &json!({"action": "edited", "repository": repository}),
            )
            .await;
        }
        says(&self.admin, "sync acme", "").await;
        let is_exact = async || {
            let found = self.read().await?;
            ensure!(found == self.public_files(), "{:?} differ", &found ^ &self.public_files());
            let (found, allowed) = (paths(&self.member).await?, &found | &self.files[MEMBERS_REPO]);
            ensure!(found == allowed, "{:?} differ for the member", &found ^ &allowed);
            Ok(())
        };
        eventually(WITHIN, "the reader finds all public files", is_exact).await.unwrap();
    }
}

async fn paths(caller: &Api) -> anyhow::Result<BTreeSet<String>> {
    let response = caller.search_all("content:pushed").await?;
    let files = response["files"].as_array().unwrap().iter();
    Ok(files.map(|file| file["path"].as_str().unwrap().to_owned()).collect())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn private_repository_that_takes_over_a_private_name_is_not_shown_to_its_readers() {
    let world = World::start().await;
    world.swap_names(MEMBERS_REPO, 3);
    let is_relisted = async || {
        world.read().await?;
        let found = world.member.search_all("content:pushed file:r2_0").await?;
        ensure!(found["files"][0]["repo"] == world.host.name("acme/r3"), "{found}");
        Ok(())
    };
    eventually(WITHIN, "the member's repository has its new name", is_relisted).await.unwrap();
    world.converge().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repository_that_git_no_longer_serves_openly_is_private_whatever_the_api_says() {
    let mut world = World::start().await;
    world.host.state().allows_anonymous_git = false;
    world.push(0).await;
    assert!(world.published.remove("r0_1"), "the public cannot fetch this file");
    let is_indexed_privately = async || {
        ensure!(world.read().await?.is_empty() && paths(&world.admin).await?.contains("r0_1"));
        Ok(())
    };
    eventually(WITHIN, "only the admin finds the push", is_indexed_privately).await.unwrap();
    says(&world.admin, "sync acme", "").await;
    world.let_ingest_poll().await;

    world.published.insert("r0_1".to_owned());
    world.host.state().allows_anonymous_git = true;
    let is_public_again = async || {
        says(&world.admin, "sync acme", "").await;
        ensure!(world.read().await? == world.public_files());
        Ok(())
    };
    eventually(WITHIN, "the repositories are public again", is_public_again).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn private_fork_that_takes_over_a_name_is_not_shown_to_its_readers() {
    let world = World::start().await;
    world.swap_names(0, 2);
    // No listing is due, so the fetch itself has to request one.
    let is_relisted = async || {
        world.read().await?;
        let found = world.reader.search_all("content:pushed file:r0_0").await?;
        ensure!(found["files"][0]["repo"] == world.host.name("acme/r2"), "{found}");
        Ok(())
    };
    eventually(WITHIN, "the public repository has its new name", is_relisted).await.unwrap();
    world.converge().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repository_that_asks_for_credentials_is_hidden_without_a_listing() {
    let mut world = World::start().await;
    // The API fails from now on, so only git's 401 shows the change.
    world.host.state().script.extend((0..1000).map(|_| Some(super::double::reply(502, &[], ""))));
    world.set_private(0, true);
    world.push(0).await;
    let is_hidden = async || {
        let found = world.read().await?;
        ensure!(found == world.public_files(), "{found:?}");
        Ok(())
    };
    eventually(WITHIN, "the repository is hidden", is_hidden).await.unwrap();
}

/// `AX_SEED` selects another sequence of events.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_events_between_listings_leak_nothing() {
    let seed = ax_harness::seed();
    let (mut world, mut random) = (World::start().await, StdRng::seed_from_u64(seed));
    for step in 0..ax_harness::quick_or_full(12, 30) {
        let (id, event) = (random.random_range(0..NUM_REPOS), random.random_range(0..8));
        println!("seed {seed}, step {step}: event {event} for repository {id}");
        match event {
            0 | 1 => world.push(id).await, // The webhook is lost.
            2 => {
                world.push(id).await;
                world.send_push_webhook(id).await;
            }
            3 => world.set_private(id, !world.repo(id).private),
            4 => {
                world.set_private(id, true);
                world.push(id).await;
            }
            5 | 6 => world.swap_names(id, (id + random.random_range(1..NUM_REPOS)) % NUM_REPOS),
            _ => drop(says(&world.admin, "sync acme", "").await),
        }
        world.let_ingest_poll().await;
    }
    world.converge().await;
}
