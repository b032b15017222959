//! SCIP uploads of repositories that the caller may not read or manage.

use super::*;
use crate::support::{doc, text};
use ax_scip::sample::{self, SampleFile};
use serde_json::json;

const ANN: Who<'static> = Who::Person("ann", "web");
const OPEN: &str = "sample npm vault 1.0.0 Safe#open().";
const SHUT: &str = "sample npm vault 1.0.0 Safe#shut().";
const CALL: &str = "open(); shut();\n";
const SAFE: &str = "function open() {}\n";

async fn upload(node: &QueryNode, who: Who<'_>, repo: &str) -> Value {
    let (path, text) = if repo == "hidden" { ("safe.ts", SAFE) } else { ("app.ts", CALL) };
    let file = SampleFile::new(path, text);
    let file = match repo {
        "hidden" => file.defines(1, "open", OPEN).implements(OPEN, SHUT),
        _ => file.uses(1, "open", OPEN).defines(1, "shut", SHUT),
    };
    let blob = doc(Ok(text)).version.blob.to_string();
    let body = sample::body(&[(path, &blob)], &sample::encode("sample", [file]));
    let line = format!("POST /api/v1/scip/uploads?repo={repo}&commit={}", "a".repeat(40));
    send(node, request(who, &line).body(Body::from(body)).unwrap()).await.json()
}

async fn start() -> (QueryNode, Site) {
    let site = Site::of(&["hidden", "web/a"]).await;
    site.corpus.write(0, &[("web/a", "app.ts", CALL), ("hidden", "safe.ts", SAFE)]).await;
    (site.start(site.config("solo", &[grant("web", "web/*")])).await, site)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn upload_of_a_hidden_repository_does_not_change_a_readers_results() {
    let (node, _site) = start().await;
    let questions = [
        ("definitions", 1),
        ("references", 1),
        ("hover", 1),
        ("implementations", 9),
        ("references", 9),
    ];
    let answers = async |who| {
        let mut all = Vec::new();
        for (route, column) in questions {
            let line = format!("/api/v1/{route}?repo=web/a&path=app.ts&line=1&col={column}");
            let mut answer = ask(&node, who, &line, &Value::Null).await.json();
            assert_eq!(answer["summary"].take()["partial"], false, "{line}: {answer}");
            all.push(answer.to_string());
        }
        all
    };
    assert_eq!(upload(&node, ADMIN, "web/a").await["num_files"], 1);
    let before = answers(ANN).await;
    assert_eq!(upload(&node, ADMIN, "hidden").await["num_files"], 1);
    for answer in answers(ADMIN).await {
        assert!(answer.contains("safe.ts") && answer.contains("\"precise\""), "{answer}");
    }
    assert_eq!(answers(ANN).await, before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ingest_key_manages_only_the_uploads_of_its_repositories() {
    let (node, _site) = start().await;
    let wanted =
        json!({"name": "ci", "service": true, "scope": "ingest", "repositories": ["web/*"]});
    let secret = ask(&node, ADMIN, "POST /api/v1/keys", &wanted).await.json()["secret"].take();
    let key = Who::Bearer(text(&secret));
    assert_eq!(upload(&node, ANN, "web/a").await["code"], "AX-A017");
    assert_eq!(upload(&node, key, "hidden").await["code"], "AX-A002");
    let (own, hidden) = (upload(&node, key, "web/a").await, upload(&node, ADMIN, "hidden").await);
    let call = async |who, line: &str| ask(&node, who, line, &Value::Null).await.json();
    for who in [ANN, key] {
        assert_eq!(
            call(who, "/api/v1/scip/uploads?repo=web/a").await["uploads"][0]["id"],
            own["id"]
        );
        assert_eq!(call(who, "/api/v1/scip/uploads?repo=hidden").await["code"], "AX-A002");
    }
    let removal = |upload: &Value| format!("DELETE /api/v1/scip/uploads/{}", text(&upload["id"]));
    assert_eq!(call(key, &removal(&hidden)).await["code"], "AX-A004");
    assert_eq!(call(ANN, &removal(&own)).await["code"], "AX-A017");
    assert_eq!(call(key, &removal(&own)).await["id"], own["id"]);
}
