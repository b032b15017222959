//! Users find exactly the repositories that they may read at the code host.

use super::{
    ADMIN_TOKEN, WITHIN, declared, deliver,
    double::{Account, Double, TOKEN, WORD},
    found, serve, with_sign_in,
};
use anyhow::ensure;
use ax_e2e::{Api, standalone::Standalone};
use ax_harness::eventually;
use reqwest::{Method, Url};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

async fn start(host: &Double, kind: &str, sync_seconds: u32) -> (Standalone, String, Api) {
    let access = with_sign_in(&format!(
        "ca_file = '{}'\nhost_sync_seconds = {sync_seconds}\nhost_idle_seconds = {}",
        host.ca_file.display(),
        3 * sync_seconds
    ));
    let connection = declared(host, "").replace("github", kind);
    let app = format!(
        "kind = '{kind}'\nurl = '{}'\nclient_id = 'ax'\nclient_secret = '{TOKEN}-of-the-app'",
        host.url
    );
    let (server, ingest) =
        serve(&[host], &format!("{access}{connection}[code_hosts.work]\n{app}")).await;
    server.api().with_token(ADMIN_TOKEN).unwrap().wait_for_count(WORD, 5, WITHIN).await.unwrap();
    host.state().account = Account { reads: [0, 1, 3].into(), ..Account::default() };
    let ann = server.api().as_person("ann", "").unwrap();
    (server, ingest, ann)
}

/// `begins` authorises the link at the host, and `ends` submits the code. Returns the callback's
/// status.
pub(super) async fn link(host: &Double, begins: &Api, ends: &Api) -> u16 {
    let away = begins.request(Method::GET, "/auth/link/work").send().await.unwrap();
    let header = |name| away.headers()[name].to_str().unwrap();
    let asked: BTreeMap<_, _> =
        Url::parse(header("location")).unwrap().query_pairs().into_owned().collect();
    assert!(
        header("location").starts_with(&host.url)
            && asked["redirect_uri"] == "http://localhost/auth/callback/work"
    );
    host.state().account.challenge = asked["code_challenge"].clone();
    let back = ends
        .request(Method::GET, &format!("/auth/callback/work?code=agreed&state={}", asked["state"]));
    back.header("cookie", header("set-cookie").split(';').next().unwrap())
        .send()
        .await
        .unwrap()
        .status()
        .as_u16()
}

async fn finds(host: &Double, person: &Api, ids: &[usize]) {
    let wanted: BTreeSet<_> = ids.iter().map(|id| host.name(&format!("acme/r{id}"))).collect();
    let check = async || {
        let now = found(person).await?;
        ensure!(now == wanted, "{now:?}");
        Ok(())
    };
    eventually(WITHIN, &format!("{ids:?} are found"), check).await.unwrap();
}

async fn failure_is(person: &Api, code: &str) {
    let check = async || {
        let me = person.get_ok("/api/v1/me", &[]).await?;
        ensure!(me["accounts"][0]["failure"].as_str().unwrap().starts_with(code), "{me}");
        Ok(())
    };
    eventually(WITHIN, code, check).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_linked_account_is_listed_again_until_the_host_refuses_it() {
    for kind in ["github", "gitlab", "gitea"] {
        let host = &Double::start(kind, 5).await;
        let (server, _, ann) = start(host, kind, 1).await;
        let bob = server.api().as_person("bob", "").unwrap();
        assert_eq!(link(host, &ann, &bob).await, 403, "the code is of another's sign-in");
        finds(host, &ann, &[]).await;
        assert_eq!(link(host, &ann, &ann).await, 303);
        finds(host, &ann, &[0, 1, 3]).await;
        host.state().account.reads = [1, 4].into();
        finds(host, &ann, &[1, 4]).await;
        finds(host, &bob, &[]).await;
        host.state().account.fails_with = Some(401);
        finds(host, &ann, &[]).await;
        host.state().account.fails_with = None;
        assert_eq!(link(host, &ann, &ann).await, 303);
        finds(host, &ann, &[1, 4]).await;
        host.state().account.tokens += 100; // she has withdrawn her consent
        finds(host, &ann, &[]).await;
        failure_is(&ann, "AX-A018").await;
        assert!(!server.log().unwrap().contains(TOKEN));
        for file in walkdir::WalkDir::new(server.data()).into_iter().flatten() {
            assert!(
                !String::from_utf8_lossy(&std::fs::read(file.path()).unwrap_or_default())
                    .contains(TOKEN),
                "{file:?}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn webhook_revokes_a_permission_while_the_host_is_unavailable() {
    let host = &Double::start("github", 5).await;
    let (_server, ingest, ann) = start(host, "github", 3600).await;
    assert_eq!(link(host, &ann, &ann).await, 303);
    let sender = json!({"html_url": format!("{}/admin", host.url)});
    let tell = async |event, action, member: u32, repository| {
        let body = json!({"action": action, "member": {"id": member}, "sender": sender, "repository": repository});
        deliver(&ingest, event, &body).await;
    };
    host.state().account.reads.insert(4);
    tell("membership", "added", 77, json!(null)).await;
    finds(host, &ann, &[0, 1, 3, 4]).await;

    host.state().account.fails_with = Some(429);
    tell("membership", "removed", 78, json!(null)).await;
    let began = std::time::Instant::now();
    tell("member", "removed", 77, json!({"id": 3, "html_url": format!("{}/acme/r3", host.url)}))
        .await;
    finds(host, &ann, &[0, 1, 4]).await;
    println!("a webhook counts after {:.0?}", began.elapsed());
    failure_is(&ann, "AX-H004").await;
    finds(host, &ann, &[0, 1, 4]).await;
    tell("membership", "removed", 77, json!(null)).await;
    finds(host, &ann, &[]).await;
}

#[tokio::test]
async fn github_account_reads_the_internal_repositories_of_its_organisations() {
    let host = Double::start("github", 6).await;
    host.state().account =
        Account { reads: [0, 3].into(), internal: [1, 3, 4].into(), ..Account::default() };
    let authorities = reqwest::Certificate::from_pem_bundle(&std::fs::read(&host.ca_file).unwrap());
    let github = ax_hosts::AccountHost::new("github", &host.url, authorities.unwrap()).unwrap();
    let account = github
        .account(&format!("{TOKEN}-of-ann-0"), ax_hosts::Reuse { since_ms: 0, epoch: 0 })
        .await
        .unwrap();
    assert_eq!(account.repositories, ["0", "1", "3", "4"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn internal_repositories_are_listed_once_for_all_members() {
    let host = Double::start("github", 12).await;
    host.state().account = Account { internal: (0..12).collect(), ..Account::default() };
    let authorities = reqwest::Certificate::from_pem_bundle(&std::fs::read(&host.ca_file).unwrap());
    let github = ax_hosts::AccountHost::new("github", &host.url, authorities.unwrap()).unwrap();
    let list = async |epoch| {
        host.state().account.num_pages = 0;
        let account = github
            .account(&format!("{TOKEN}-of-ann-0"), ax_hosts::Reuse { since_ms: 0, epoch })
            .await;
        (account.unwrap().repositories.len(), host.state().account.num_pages)
    };
    let (num_repositories, num_pages) = list(0).await;
    assert_eq!(num_repositories, 12);
    assert_eq!(list(0).await, (12, num_pages - 4), "only the first and the last of six pages");
    assert_eq!(list(1).await, (12, num_pages), "after a webhook");
    host.state().account.internal.remove(&5);
    assert_eq!(list(1).await.0, 11, "a guest has the same first page, but another last page");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_account_is_refreshed_before_its_user_returns_and_survives_a_damaged_list() {
    let host = &Double::start("github", 5).await;
    let (mut server, _, ann) = start(host, "github", 1).await;
    host.state().account.num_unindexed = 1000;
    assert_eq!(link(host, &ann, &ann).await, 303);
    finds(host, &ann, &[0, 1, 3]).await;
    let data = server.data().to_owned();
    let lists = || -> Vec<_> {
        let files =
            walkdir::WalkDir::new(&data).into_iter().flatten().map(walkdir::DirEntry::into_path);
        files
            .filter(|path| path.parent().is_some_and(|folder| folder.ends_with("accounts")))
            .collect()
    };
    assert_eq!(lists().len(), 1);

    let mut quiet = (usize::MAX, std::time::Instant::now());
    let is_idle = async || {
        let num_pages = host.state().account.num_pages;
        quiet = if num_pages == quiet.0 { quiet } else { (num_pages, std::time::Instant::now()) };
        ensure!(quiet.1.elapsed().as_secs() >= 4, "{num_pages} pages so far");
        Ok(())
    };
    eventually(WITHIN, "the refreshes stop", is_idle).await.unwrap();
    host.state().account.reads = [1].into();
    let first = eventually(WITHIN, "a search succeeds", async || found(&ann).await).await.unwrap();
    assert_eq!(first, BTreeSet::from([host.name("acme/r1")]), "the old list was used");

    lists().iter().for_each(|list| std::fs::write(list, "damaged").unwrap());
    server.kill_and_restart().await.unwrap();
    let ann = server.api().as_person("ann", "").unwrap();
    finds(host, &ann, &[1]).await;
}
