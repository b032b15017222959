//! The administration pages: their forms, their audit entries, and long lists.
//! `callers.rs` checks the role that each page requires.

use super::*;
use crate::support::{SHARDS, key, repository, text};
use ax_proto::cluster::{ExcludedCount, ExcludedPath, IngestProgress, SourceNotes};

const ROOT: Who<'static> = Who::Person("root", "admin");
const OPERATOR: Who<'static> = Who::Person("olga", "operator");
const READER: Who<'static> = Who::Person("ann", "web");
const OWN_ORIGIN: (&str, &str) = ("origin", "https://search.example.org");

/// Starts a node that requires sign-in, below the sub-path `/code`.
async fn start(site: &Site) -> QueryNode {
    let role =
        |role: &str| Grant { groups: vec![role.into()], role: role.into(), ..Grant::default() };
    let mut config = site.config("solo", &[grant("web", "web/*"), role("operator"), role("admin")]);
    config.access.access.url = "https://search.example.org/code/".into();
    config.access.access.audit_log = site.corpus.dir.path().join("audit").display().to_string();
    site.start(config).await
}

async fn open(node: &QueryNode, who: Who<'_>, path: &str) -> Got {
    ask(node, who, path, &Value::Null).await
}

async fn form_token(node: &QueryNode, who: Who<'_>) -> String {
    let page = open(node, who, "/account").await.text;
    page.split("name=\"token\" value=\"").nth(1).unwrap()[..64].to_owned()
}

async fn post(
    node: &QueryNode,
    who: Who<'_>,
    path: &str,
    header: (&str, &str),
    body: String,
) -> Got {
    let request = request(who, &format!("POST {path}")).header(header.0, header.1);
    send(node, request.body(Body::from(body)).unwrap()).await
}

/// Submits a form as its own page would.
async fn submit(node: &QueryNode, who: Who<'_>, path: &str, values: &str) -> Got {
    let body = format!("csrf={}&{values}", form_token(node, who).await);
    post(node, who, path, OWN_ORIGIN, body).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_an_admins_own_form_adds_a_grant_and_the_change_is_audited() {
    let site = Site::of(&["hidden", "web/a"]).await;
    let node = start(&site).await;
    let (path, values) = ("/code/admin/grants/add", "name=more&groups=web&repositories=hidden");
    let (own, other) = (form_token(&node, ROOT).await, form_token(&node, READER).await);
    for (token, header) in [
        ("", OWN_ORIGIN),
        (other.as_str(), OWN_ORIGIN),
        (own.as_str(), ("origin", "https://other.example")),
        (own.as_str(), ("sec-fetch-site", "cross-site")),
    ] {
        let page = post(&node, ROOT, path, header, format!("csrf={token}&{values}")).await;
        assert!(page.status == 403 && page.text.contains("AX-A011"), "{token} {header:?}");
    }
    for who in [READER, OPERATOR] {
        let page = submit(&node, who, path, values).await;
        assert!(page.status == 403 && page.text.contains("AX-A017"), "{who:?}");
    }
    assert_eq!(found(&node, READER).await, "web/a");

    let added = submit(&node, ROOT, path, values).await;
    assert_eq!(added.headers["location"], "/code/admin/grants?done=save");
    eventually("the grant applies", || async { found(&node, READER).await == "hidden web/a" })
        .await;
    let log = std::fs::read_to_string(site.corpus.dir.path().join("audit")).unwrap();
    let entry: Value = serde_json::from_str(log.lines().next_back().unwrap()).unwrap();
    let summary = ["who", "action", "outcome"].map(|field| text(&entry[field]));
    assert_eq!(summary, ["root", "POST /admin/grants/add", "done"]);
    assert_eq!(entry["details"]["grant"]["repositories"][0], "hidden");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rejected_form_keeps_its_values_but_not_its_secret() {
    let site = Site::of(&["web/a"]).await;
    let node = start(&site).await;
    // The API lets only an admin add a directory of the server.
    let page = submit(&node, OPERATOR, "/admin/repositories/add", "source=/srv/%22a%22").await;
    assert!(page.status == 403 && page.text.contains("only an admin can add"), "{}", page.text);
    assert!(page.text.contains("value=\"/srv/&quot;a&quot;\""), "{}", page.text);

    let values = "name=Not+Valid&kind=gitea&token=a-secret-value";
    let page = submit(&node, ROOT, "/admin/connections/add", values).await;
    assert!(page.status == 400 && page.text.contains("<option selected>gitea<"), "{}", page.text);
    assert!(!page.text.contains("a-secret-value"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_readers_of_a_repository_see_the_paths_that_were_left_out() {
    let site = Site::of(&["hidden"]).await;
    let notes = Some(SourceNotes {
        excluded: vec![ExcludedPath { path: "merger.txt".into(), reason: "a rule".into() }],
        more_excluded: vec![ExcludedCount { reason: ".axignore: takeover".into(), num_paths: 2 }],
        warnings: vec!["ignored files such as layoffs.txt are indexed".into()],
        ..SourceNotes::default()
    });
    let (name, phase) = ("hidden".to_owned(), "done".to_owned());
    site.put(&IngestProgress { name, phase, notes, ..Default::default() }).await;
    let node = start(&site).await;
    let names = ["merger.txt", "layoffs.txt", "takeover"];
    for path in ["/api/v1/repos", "/api/v1/repos/hidden", "/admin/repository?name=hidden"] {
        eventually("an admin sees the paths", || async {
            let shown = open(&node, ROOT, path).await.text;
            names.iter().all(|name| shown.contains(*name))
        })
        .await;
        let got = open(&node, OPERATOR, path).await;
        assert!(got.status == 200 && got.text.contains("hidden"), "{path}: {}", got.text);
        assert!(!names.iter().any(|name| got.text.contains(*name)), "{path}: {}", got.text);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operator_adds_edits_and_removes_a_set() {
    let site = Site::of(&["web/a"]).await;
    let node = start(&site).await;
    let added = submit(&node, OPERATOR, "/admin/sets/add", "name=team&repositories=first/*").await;
    assert_eq!(added.status, 303, "{}", added.text);
    assert!(open(&node, OPERATOR, "/admin/sets/edit?name=team").await.text.contains("first/*"));

    let values = "name=team&repositories=second/*%0Athird";
    assert_eq!(submit(&node, OPERATOR, "/admin/sets/add", values).await.status, 409);
    assert_eq!(submit(&node, OPERATOR, "/admin/sets/edit", values).await.status, 303);
    assert!(open(&node, OPERATOR, "/admin/sets").await.text.contains("second/*, third"));

    assert_eq!(submit(&node, OPERATOR, "/admin/sets/remove", "name=team").await.status, 303);
    assert!(open(&node, OPERATOR, "/admin/sets").await.text.contains("There are no sets yet"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn link_cannot_fill_in_a_form() {
    let site = Site::of(&["web/a"]).await;
    let node = start(&site).await;
    let page = open(&node, ROOT, "/admin/grants/add?users=mallory").await;
    assert!(page.status == 200 && !page.text.contains("mallory"), "{}", page.text);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_are_read_only_with_an_admin_token_and_no_sign_in() {
    let site = Site::of(&["web/a"]).await;
    let node = site.start(site.corpus.config("solo")).await;
    let page = open(&node, Who::Nobody, "/admin/repositories").await;
    assert!(page.status == 200 && page.text.contains("read-only"), "{}", page.text);
    for path in ["/admin/repositories/add", "/admin/grants", "/admin/people"] {
        assert!(!page.text.contains(path), "{path}");
        assert_eq!(open(&node, Who::Nobody, path).await.status, 401, "{path}");
    }
    let path = "/admin/repositories/remove";
    let removal = post(&node, Who::Nobody, path, OWN_ORIGIN, "name=web/a".into()).await;
    assert_eq!(removal.status, 401);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn form_without_a_session_must_come_from_the_nodes_own_address() {
    let corpus = Corpus::new();
    let node = corpus.node().await;
    for (host, origin, code) in [
        // The form is accepted, and the API then finds that this node has no cluster to change.
        ("127.0.0.1:7080", Some("http://127.0.0.1:7080"), "AX-K001"),
        ("127.0.0.1:7080", Some("https://other.example"), "AX-A011"),
        ("127.0.0.1:7080", Some("null"), "AX-A011"),
        ("127.0.0.1:7080", None, "AX-A011"),
        ("rebound.example", Some("http://rebound.example"), "AX-A011"),
    ] {
        let mut request = Request::post("/admin/repositories/remove").header("host", host);
        if let Some(origin) = origin {
            request = request.header("origin", origin);
        }
        let page = send(&node, request.body(Body::from("name=a")).unwrap()).await;
        assert!(page.text.contains(code), "{origin:?}: {}", page.text);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ten_thousand_repositories_are_paged_and_filtered() {
    let corpus = Corpus::new();
    let names: Vec<String> = (0..10_010).map(|number| format!("acme/r{number:05}")).collect();
    let router = ax_model::Router::new(SHARDS);
    for shard in 0..SHARDS {
        let is_here = |name: &&String| router.home_of_repo(&key(name, "a").repo).0 == shard;
        let here: Vec<&String> = names.iter().filter(is_here).collect();
        let fill = |builder: &mut ax_engine::SegmentBuilder| {
            for name in &here {
                builder.repository(&repository(name));
            }
        };
        corpus.write_with(shard, here.len() as u64, fill).await;
    }
    let node = corpus.node().await;
    for (query, num_rows, expected) in [
        ("", 50, "1 to 50 of 10,010"),
        ("page=201", 10, "acme/r10009"),
        ("filter=R1000&state=indexed", 10, "acme/r10009"),
        ("state=failing", 0, "No repositories match"),
    ] {
        let page = get(&node, &format!("/admin/repositories?{query}")).await.text;
        assert!(page.contains(expected), "{query}: {page}");
        assert_eq!(page.matches("<a data-result ").count(), num_rows, "{query}");
    }
}
