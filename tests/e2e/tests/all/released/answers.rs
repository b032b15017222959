//! Records and compares responses: their status, content type, field types and results.

use anyhow::{Context as _, ensure};
use ax_e2e::standalone::Standalone;
use ax_harness::eventually;
use serde_json::{Map, Value, json};
use std::{collections::BTreeSet, path::Path, process::Command, time::Duration};

/// A deadline that is long enough for a debug build on a busy machine.
const FOUND_WITHIN: Duration = Duration::from_secs(180);
const FIRST: &str = "/api/v1/search?q=acquire_lock";

/// The admin token of the servers that these tests start.
pub const ADMIN_TOKEN: &str = "released-admin-token-0123456789";

/// Lists of stored objects. The names or IDs in them must survive an upgrade.
const STORED: [&str; 8] = [
    "/api/v1/snapshots",
    "/api/v1/keys",
    "/api/v1/grants",
    "/api/v1/plugins",
    "/api/v1/sets",
    "/api/v1/saved-searches",
    "/api/v1/monitors",
    "/api/v1/scip/uploads?repo=ledger",
];

/// Other requests that are sent with the admin token.
const FOR_ADMINS: [&str; 4] =
    ["/api/v1/connections", "/api/v1/people", "/api/v1/generations", "/api/v1/snapshots/first"];

/// Requests that are sent without a token.
const ANONYMOUS: [&str; 26] = [
    "/healthz",
    "/readyz",
    "/metrics",
    "/",
    "/?q=acquire_lock",
    "/file?repo=repo&path=src/lock.rs&branch=main",
    "/name?repo=repo&path=src/lock.rs&branch=main&line=3&col=8",
    "/symbols?q=lock",
    FIRST,
    "/api/v1/search?q=parse_config+select:repo",
    "/api/v1/search?q=needle&context=1&lines=5&max_lines=10&timeout=5s",
    "/api/v1/search?q=na%C3%AFve&count=true",
    "/api/v1/search?q=class+lang:python+sort:path&all=true",
    "/api/v1/search?q=only_on_feature+branch:feature&explain=true",
    "/api/v1/search?q=%2Fparse_%5Cw%2B%2F+case:yes&cache=false",
    "/api/v1/search/stream?q=acquire_lock",
    "/api/v1/search?q=lnag:rust",
    "/api/v1/symbols?q=LockTable&kind=struct",
    "/api/v1/definitions?repo=repo&path=src/lock.rs&line=3&col=8",
    "/api/v1/references?symbol=parse_config",
    "/api/v1/repos",
    "/api/v1/repos/repo",
    "/api/v1/repos/repo/skipped",
    "/api/v1/file?repo=repo&path=docs/latin1.txt",
    "/api/v1/status",
    "/api/v1/me",
];

/// The requests to record for a new release. An existing release is checked with the requests in its own `http.json`.
pub fn requests_to_record() -> Vec<&'static str> {
    [&ANONYMOUS[..], &FOR_ADMINS[..], &STORED[..]].concat()
}

/// Starts a server with the admin token on the data directory `data`.
pub async fn start_server(data: &Path, repos: &[&Path]) -> anyhow::Result<Standalone> {
    let variables = [("AX_CLUSTER__ADMIN_TOKEN", ADMIN_TOKEN), ("AX_QUERY__DRAIN_MS", "0")];
    let mut server = Standalone::spawn(data, repos, &variables).await?;
    server.ready().await?;
    Ok(server)
}

/// Unpacks `archive` into a temporary directory, which then contains `data`.
pub fn unpack(archive: &Path) -> anyhow::Result<tempfile::TempDir> {
    let folder = tempfile::tempdir()?;
    let tar = Command::new("tar").arg("-xJf").arg(archive).arg("-C").arg(folder.path()).status();
    ensure!(tar.context("run tar")?.success(), "{} cannot be unpacked", archive.display());
    Ok(folder)
}

/// Starts a server on the data directory in `archive`, and returns its responses by request. If
/// `is_stale`, it first waits until searches report the failed repository that the archive contains.
pub async fn collect(
    archive: &Path,
    requests: &[&str],
    is_stale: bool,
) -> anyhow::Result<Map<String, Value>> {
    let folder = unpack(archive)?;
    let server = start_server(&folder.path().join("data"), &[]).await?;
    let http = reqwest::Client::builder().no_proxy().timeout(FOUND_WITHIN).build()?;
    let base = server.api().base();
    eventually(FOUND_WITHIN, "the first answer", async || {
        let found = ask(&http, base, FIRST).await?;
        ensure!(found["found"].as_array().is_some_and(|found| !found.is_empty()), "{found}");
        ensure!(!is_stale || reports_stale(&found), "{found}");
        Ok(())
    })
    .await?;
    let mut answers = Map::new();
    for &request in requests {
        answers.insert(request.to_owned(), ask(&http, base, request).await?);
    }
    server.no_panics()?;
    Ok(answers)
}

/// Checks whether a recorded response lists stale repositories.
pub fn reports_stale(response: &Value) -> bool {
    response["shape"]["summary"]["stale"].is_array()
}

async fn ask(http: &reqwest::Client, base: &str, request: &str) -> anyhow::Result<Value> {
    let mut get = http.get(format!("{base}{request}"));
    if STORED.contains(&request) || FOR_ADMINS.contains(&request) {
        get = get.bearer_auth(ADMIN_TOKEN);
    }
    let answer = get.send().await?;
    let kind = answer.headers().get("content-type").context("it has no type")?.to_str()?;
    let kind = kind.split(';').next().unwrap_or_default().trim().to_owned();
    let mut got = json!({ "status": answer.status().as_u16(), "type": kind });
    if kind == "application/json" {
        let body: Value = answer.json().await?;
        got["shape"] = shape(&body);
        if STORED.contains(&request) {
            got["found"] = json!(names(&body));
        }
        if let Some(uploads) = body["uploads"].as_array() {
            let ids = uploads.iter().map(|upload| upload["id"].as_str());
            got["found"] = json!(ids.collect::<BTreeSet<_>>());
        }
        if let Some(files) = body["files"].as_array().filter(|_| request.contains("/search")) {
            got["found"] = found(files);
        }
    }
    Ok(got)
}

/// Returns the value of every `name` field, at any depth.
fn names(value: &Value) -> BTreeSet<&str> {
    match value {
        Value::Object(fields) => {
            let own = fields.get("name").and_then(Value::as_str);
            fields.values().flat_map(names).chain(own).collect()
        }
        Value::Array(elements) => elements.iter().flat_map(names).collect(),
        _ => BTreeSet::new(),
    }
}

/// Each file with the numbers of its lines, in the order of their names.
fn found(files: &[Value]) -> Value {
    let mut found: Vec<Vec<Value>> = files
        .iter()
        .map(|file| {
            let lines = file["lines"].as_array().into_iter().flatten();
            let lines = lines.map(|line| line["number"].clone());
            [file["repo"].clone(), file["path"].clone()].into_iter().chain(lines).collect()
        })
        .collect();
    found.sort_by_key(|file| format!("{file:?}"));
    json!(found)
}

/// Returns the keys and types of a value, without its contents. The shape of a list combines all
/// its elements.
fn shape(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            fields.iter().map(|(key, value)| (key.clone(), shape(value))).collect()
        }
        Value::Array(elements) => {
            let merged = elements.iter().map(shape).reduce(|merged, next| match (merged, next) {
                (Value::Object(mut merged), Value::Object(next)) => {
                    merged.extend(next);
                    Value::Object(merged)
                }
                (_, next) => next,
            });
            Value::Array(merged.into_iter().collect())
        }
        Value::Bool(_) => "bool".into(),
        Value::Number(_) => "number".into(),
        Value::String(_) => "text".into(),
        Value::Null => "null".into(),
    }
}

/// Lists the parts of the responses in `then` that `now` lacks.
pub fn gone(then: &Map<String, Value>, now: &Map<String, Value>) -> Vec<String> {
    let mut gone = Vec::new();
    for (request, was) in then {
        let Some(is) = now.get(request) else {
            gone.push(format!("{request}: recorded, but not requested"));
            continue;
        };
        for key in ["status", "type", "found"] {
            if was.get(key) != is.get(key) {
                gone.push(format!("{request}: {key} was {}, is {}", was[key], is[key]));
            }
        }
        if let Some(shape) = was.get("shape") {
            let mut gaps = Vec::new();
            lacks(shape, &is["shape"], "answer", &mut gaps);
            gone.extend(gaps.into_iter().map(|gap| format!("{request}: {gap}")));
        }
    }
    gone
}

/// Records the parts of `old` that `new` lacks. A null on either side matches any type.
fn lacks(old: &Value, new: &Value, at: &str, gaps: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (key, old) in old {
                match new.get(key) {
                    Some(new) => lacks(old, new, &format!("{at}.{key}"), gaps),
                    None => gaps.push(format!("{at}.{key} is gone")),
                }
            }
        }
        (Value::Array(old), Value::Array(new)) => {
            if let (Some(old), Some(new)) = (old.first(), new.first()) {
                lacks(old, new, &format!("{at}[]"), gaps);
            }
        }
        (old, new) if old == new || old == "null" || new == "null" => {}
        (old, new) => gaps.push(format!("{at} was {old}, is {new}")),
    }
}

#[test]
fn missing_response_fields_are_reported() {
    let old =
        shape(&json!({ "a": [{ "b": 1 }, { "c": "x" }], "d": null, "e": { "f": true }, "g": [] }));
    let of = |new: Value| {
        let mut gaps = Vec::new();
        lacks(&old, &shape(&new), "answer", &mut gaps);
        gaps
    };
    let more = json!({ "a": [{ "b": 2, "c": "", "z": 1 }], "d": 1, "e": { "f": null }, "g": [1] });
    assert_eq!(of(more), [""; 0]);
    let less = json!({ "a": [{ "b": "2" }], "d": 1, "e": [], "g": [] });
    let wanted = [
        "answer.a[].b was \"number\", is \"text\"",
        "answer.a[].c is gone",
        "answer.e was {\"f\":\"bool\"}, is []",
    ];
    assert_eq!(of(less), wanted);
}

#[test]
fn missing_request_and_lost_object_are_reported() {
    let by_request = |response: Value| Map::from_iter([("/keys".to_owned(), response)]);
    let body = json!({ "keys": [{ "name": "b" }, { "owner": { "name": "a" } }] });
    let then = by_request(json!({ "found": names(&body) }));
    assert_eq!(gone(&then, &Map::new()), ["/keys: recorded, but not requested"]);
    let now = by_request(json!({ "found": ["a"] }));
    assert_eq!(gone(&then, &now), [r#"/keys: found was ["a","b"], is ["a"]"#]);
}
