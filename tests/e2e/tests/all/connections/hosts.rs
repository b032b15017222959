//! Tests each host's client against its mock.

use super::double::{Double, Repo, TOKEN, reply};
use aws_lc_rs::{encoding::AsDer as _, rsa, signature::KeyPair as _};
use ax_hosts::{Client, KINDS, Settings};
use ax_model::Code;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

fn client(host: &Double, more: Value) -> Option<Client> {
    let kind = host.state().kind;
    let mut given = json!({"kind": kind, "url": host.url, "orgs": ["acme"], "user": "ann", "token_file": host.token_file()});
    given.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    let settings = Settings::new(serde_json::from_value(given).unwrap()).ok()?;
    let authorities = reqwest::Certificate::from_pem_bundle(&std::fs::read(&host.ca_file).unwrap());
    Some(Client::new(settings, authorities.unwrap()).unwrap())
}

/// Returns the last name component of each repository that a complete listing selects.
async fn wanted(client: &Client) -> String {
    let listing = client.list().await;
    assert_eq!(listing.failure, None);
    let wanted = listing.repositories.iter().filter(|repo| repo.excluded_by.is_none());
    wanted.map(|repo| repo.name.rsplit('/').next().unwrap()).collect::<Vec<_>>().join(" ")
}

async fn failure(client: &Client) -> (Code, Option<u64>) {
    let error = client.list().await.failure.unwrap();
    assert!(!format!("{error:?}").contains(TOKEN));
    (error.fault.code, error.wait.map(|wait| wait.as_secs()))
}

/// Gives the host an App, and puts its key in the file of the token.
pub fn install_app(host: &Double) {
    let key = rsa::KeyPair::generate(rsa::KeySize::Rsa2048).unwrap();
    host.state().app_key = key.public_key().as_ref().to_vec();
    // GitHub hands out PKCS #1, which is what follows the header of PKCS #8.
    let (der, label) = (STANDARD.encode(&key.as_der().unwrap().as_ref()[26..]), "RSA PRIVATE KEY");
    host.rotate(&format!("-----BEGIN {label}-----\n{der}\n-----END {label}-----"));
}

#[tokio::test]
async fn every_host_is_listed_completely_or_reports_an_error() {
    for kind in KINDS.into_iter().filter(|kind| *kind != "list") {
        let host = Double::start(kind, 5).await;
        let client = client(&host, json!({})).unwrap();
        assert_eq!(wanted(&client).await, "r0 r1 r2 r3 r4", "{kind}");
        for (answer, expected) in [
            (reply(502, &[], ""), (Code::HostFailed, None)),
            (reply(200, &[], "<html>"), (Code::HostFailed, None)),
            (reply(200, &[], r#"{"message": "maintenance"}"#), (Code::HostFailed, None)),
            (reply(404, &[], ""), (Code::UnknownOwner, None)),
            (reply(429, &[("retry-after", "90")], ""), (Code::HostLimited, Some(90))),
        ] {
            host.state().script.extend((kind != "azure-devops").then_some(None)); // on the second page
            host.state().script.push_back(Some(answer));
            assert_eq!(failure(&client).await, expected, "{kind}");
        }
        host.state().revoke_after = Some(0);
        assert_eq!(failure(&client).await.0, Code::HostRefused, "{kind}");
        host.rotate("");
        assert_eq!(failure(&client).await.0, Code::HostRefused, "{kind}");
        host.rotate("rotated");
        assert_eq!(wanted(&client).await, "r0 r1 r2 r3 r4", "{kind}");
    }
}

#[tokio::test]
async fn each_exclusion_is_applied_and_reported_or_rejected() {
    let mut num_refused = 0;
    for kind in KINDS.into_iter().filter(|kind| *kind != "list") {
        let host = Double::start(kind, 2).await;
        host.change(1, |repo| {
            (repo.private, repo.archived, repo.fork, repo.kib, repo.topics) =
                (true, true, true, 2, vec!["old"])
        });
        let rules = json!({"forks": true, "archived": true, "private": true, "larger_than_bytes": 2047,
            "repos": ["**/R1"], "topics": ["old"]});
        for (rule, value) in rules.as_object().unwrap() {
            let Some(client) =
                client(&host, json!({"repos": ["acme/r1"], "exclude": {rule: value}}))
            else {
                num_refused += 1;
                continue;
            };
            let listed = client.list().await.repositories;
            assert_eq!(listed[0].excluded_by, None, "{kind} {rule}");
            assert!(
                listed[1].excluded_by.as_ref().unwrap().starts_with(&format!("exclude.{rule}")),
                "{kind} {rule}"
            );
        }
    }
    assert_eq!(num_refused, 10, "as in the table of docs/guides/connections.md");
}

#[tokio::test]
async fn owners_globs_and_topics_select_repositories() {
    let (github, gitlab) = (Double::start("github", 2).await, Double::start("gitlab", 1).await);
    github.change(1, |repo| repo.topics = vec!["rust"]);
    github.change(2, |repo| *repo = Repo::named("ann/open"));
    github.change(3, |repo| *repo = Repo { private: true, ..Repo::named("ann/closed") });
    gitlab.change(1, |repo| *repo = Repo::named("acme/sub/deep/nested"));
    for (host, given, expected) in [
        (&github, json!({"orgs": [], "users": ["ann"]}), "open closed"),
        (&github, json!({"repos": ["ann/o*"]}), "r0 r1 open"),
        (&github, json!({"orgs": [], "repos": ["*/r0"]}), "r0"),
        (&github, json!({"topics": ["Rust"]}), "r1"),
        (&gitlab, json!({}), "r0 nested"),
        (&gitlab, json!({"orgs": [], "groups": ["acme/sub"]}), "nested"),
    ] {
        assert_eq!(wanted(&client(host, given).unwrap()).await, expected);
    }
    let listing = client(&github, json!({"orgs": ["misspelt", "acme"]})).unwrap().list().await;
    assert_eq!(
        (listing.repositories.len(), listing.failure.unwrap().fault.code),
        (2, Code::UnknownOwner)
    );
}

#[tokio::test]
async fn rate_limits_are_distinguished_from_denied_access() {
    let host = Double::start("github", 1).await;
    let client = client(&host, json!({"users": ["ann"]})).unwrap();
    let far = ("x-ratelimit-reset", "99999999999");
    for (headers, body, wait) in [
        (&[("x-ratelimit-remaining", "0"), far][..], "", Some(7200)),
        (&[("x-ratelimit-remaining", "0"), far, ("retry-after", "30")], "", Some(30)),
        (&[("retry-after", "Fri, 01 Jan 2100 00:00:00 GMT")], "", Some(7200)),
        (&[], "You have exceeded a secondary rate limit", Some(60)),
        (&[("x-ratelimit-remaining", "9"), far], "Resource not accessible", None),
    ] {
        host.state().answered.clear();
        host.state().script.push_back(Some(reply(403, headers, body)));
        assert_eq!(
            failure(&client).await,
            (wait.map_or(Code::HostRefused, |_| Code::HostLimited), wait)
        );
        assert_eq!(
            host.state().answered.len() == 1,
            wait.is_some(),
            "nothing is asked while limited"
        );
    }
    host.state().script.push_back(Some(reply(
        200,
        &[("x-github-sso", "partial-results; organizations=1")],
        "[]",
    )));
    assert_eq!(failure(&client).await.0, Code::HostRefused);
}

#[tokio::test]
async fn short_rate_limit_pauses_all_requests() {
    let host = Double::start("github", 1).await;
    let client = client(&host, json!({"token_file": "", "token": TOKEN})).unwrap();
    host.state().script.push_back(Some(reply(429, &[("retry-after", "1")], "")));
    let (names, hook) =
        tokio::join!(wanted(&client), client.set_up_webhook("acme", &host.url, "s"));
    assert_eq!((names.as_str(), hook), ("r0", Ok(true)));
    assert_eq!(host.state().answered, [429, 200, 200, 201]);
}

#[tokio::test]
async fn unchanged_pages_are_not_sent_again_and_a_new_page_is_seen() {
    let host = Double::start("github", 3).await;
    let client = client(&host, json!({})).unwrap();
    assert_eq!(wanted(&client).await, wanted(&client).await);
    assert_eq!(host.state().answered, [200, 200, 304, 304]);
    for id in 3..5 {
        host.change(id, |repo| *repo = Repo::named(format!("acme/r{id}")));
        assert!(wanted(&client).await.ends_with(&format!("r{id}")));
    }
}

#[tokio::test]
async fn links_are_followed_within_the_origin_only() {
    let (host, other) = (Double::start("github", 1).await, Double::start("github", 1).await);
    let client = client(&host, json!({})).unwrap();
    for answer in [
        reply(301, &[("location", &other.url)], ""),
        reply(301, &[("location", &host.url.replace("https", "http"))], ""),
        reply(200, &[("link", &format!("<{}>; rel=\"next\"", other.url))], "[]"),
    ] {
        host.state().script.push_back(Some(answer));
        assert!(client.list().await.failure.unwrap().fault.message.contains("another server"));
    }
    assert_eq!(client.git_account(&other.url).await, Ok(None));
    host.state().script.push_back(Some(reply(200, &[("link", "<>; rel=next")], "[]")));
    assert!(
        client.list().await.failure.unwrap().fault.message.contains("loops or has too many pages")
    );
    host.state().script.push_back(Some(reply(301, &[("location", "/api/v3/user/repos")], "")));
    assert_eq!(wanted(&client).await, "r0");
}

#[tokio::test]
async fn an_app_keeps_its_token_until_it_is_refused_or_old() {
    let host = Double::start("github", 3).await;
    install_app(&host);
    let client = client(&host, json!({"app_id": 7, "installation_id": 9})).unwrap();
    let token = async || client.git_account(&host.url).await.unwrap().unwrap().1;
    assert_eq!(wanted(&client).await, "r0 r1 r2");
    assert_eq!(token().await.len(), 520);
    assert_eq!(host.state().answered, [201, 200, 200]);
    host.state().revoke_after = Some(0);
    assert_eq!(failure(&client).await.0, Code::HostRefused);
    let soon = jiff::Timestamp::from_millisecond(ax_model::now_ms() + 600_000).unwrap().to_string();
    host.state().script.push_back(Some(reply(
        201,
        &[],
        &json!({"token": "old", "expires_at": soon}).to_string(),
    )));
    assert_eq!(token().await, "old");
    assert_eq!(wanted(&client).await, "r0 r1 r2");
}

#[tokio::test]
async fn webhook_is_created_once_and_gets_the_new_secret() {
    for kind in ["github", "gitlab", "gitea", "bitbucket"] {
        let host = Double::start(kind, 0).await;
        let client = client(&host, json!({})).unwrap();
        for (secret, is_new) in [("first-secret", true), ("second-secret", false)] {
            assert_eq!(
                client.set_up_webhook("acme", &host.url, secret).await,
                Ok(is_new),
                "{kind}"
            );
            let hooks = host.state().hooks.clone();
            assert_eq!(hooks.len(), 1, "{kind}");
            assert!(hooks[0].to_string().contains(secret), "{kind}: {hooks:?}");
        }
    }
}

#[tokio::test]
async fn nothing_is_public_at_a_host_without_anonymous_access() {
    for kind in ["gitea", "bitbucket-data-center"] {
        let host = Double::start(kind, 2).await;
        let client = client(&host, json!({"exclude": {"private": true}})).unwrap();
        assert_eq!(wanted(&client).await, "r0 r1");
        host.state().refuses_strangers = true;
        assert_eq!(wanted(&client).await, "", "{kind}");
        let first = client.list().await.repositories.remove(0);
        assert_eq!(first.facts.public, Some(false));
        assert!(first.excluded_by.unwrap().ends_with("without a sign-in"));
    }
}

#[tokio::test]
async fn lookup_agrees_with_the_listing_and_respects_rate_limits() {
    for kind in KINDS.into_iter().filter(|kind| !["list", "gerrit"].contains(kind)) {
        let host = Double::start(kind, 3).await;
        host.change(1, |repo| repo.private = true);
        let client = client(&host, json!({})).unwrap();
        let listed = client.list().await.repositories;
        host.state().answered.clear();
        for listed in &listed {
            let found = client.look_up(&listed.name).await.unwrap().unwrap();
            assert_eq!(
                (&found.host_id, Some(found.is_public)),
                (&listed.host_id, listed.facts.public)
            );
        }
        assert_eq!(host.state().answered, [200; 3], "{kind} needs one request for each");
        host.state().repos.remove(&2);
        assert_eq!(client.look_up(&listed[2].name).await, Ok(None), "{kind}");

        host.state().answered.clear();
        host.state().script.push_back(Some(reply(429, &[("retry-after", "900")], "")));
        for _ in 0..2 {
            assert_eq!(
                client.look_up(&listed[0].name).await.unwrap_err().fault.code,
                Code::HostLimited
            );
        }
        assert_eq!(host.state().answered, [429], "{kind}");
    }
}

#[tokio::test]
async fn gitlab_fork_of_an_unreadable_project_is_excluded() {
    let host = Double::start("gitlab", 2).await;
    host.change(1, |repo| (repo.fork, repo.has_hidden_parent) = (true, true));
    let client = client(&host, json!({"exclude": {"forks": true}})).unwrap();
    assert_eq!(wanted(&client).await, "r0");
}

#[tokio::test]
async fn gitea_repository_without_code_is_skipped() {
    let host = Double::start("gitea", 2).await;
    host.change(1, |repo| repo.has_no_code = true);
    assert_eq!(wanted(&client(&host, json!({})).unwrap()).await, "r0");
}

#[tokio::test]
async fn owner_outside_an_apps_installation_makes_the_listing_incomplete() {
    let host = Double::start("github", 2).await;
    host.change(2, |repo| *repo = Repo::named("other/r2"));
    install_app(&host);
    let given = json!({"app_id": 7, "installation_id": 9, "orgs": ["other", "ACME"]});
    let listing = client(&host, given).unwrap().list().await;
    let fault = listing.failure.unwrap().fault;
    assert_eq!((listing.repositories.len(), fault.code), (2, Code::UnknownOwner));
    assert!(fault.message.contains("belongs to `acme`, not `other`"), "{fault}");
}
