//! Calls each OpenAPI operation with each of its parameters, and validates the response against the
//! description.

use anyhow::Context;
use ax_e2e::{GitRepo, standalone::Standalone};
use ax_harness::eventually;
use ax_model::{Generation, Offset, ShardId};
use ax_scip::sample;
use ax_store::{Quarantined, Store, StoreConfig};
use serde_json::{Value, json};
use std::time::Duration;

/// Example values for all string parameters, and for the numeric parameters that need one.
const VALUES: &str = "q=lock repo=shop id=shop path=a.rs branch=main blob= lang=rust connection=few \
    kind=function timeout=9s wait_for= after= symbol=lock col=4 shard=0 offset=0 snapshot=first member=nobody \
    rev=main base=HEAD cursor= since=2026-01-01 until=today interval=month \
    plugin=secrets words=filter set=web root= commit=1111111111111111111111111111111111111111 in_repo=shop certainty=resolved \
    pattern=lock replacement=hold filter=lang:rust report=markdown";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn responses_match_the_openapi_description() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    repo.write("a.rs", "fn lock() { lock() }\n").unwrap();
    repo.write("a.bin", "\0").unwrap();
    repo.commit("first").await.unwrap();
    // Leases must not expire on a busy machine.
    let variables = [("AX_CLUSTER__LEASE_TTL_MS", "60000")];
    let data = folder.path().join("data");
    let mut server = Standalone::spawn(&data, &[repo.path()], &variables).await.unwrap();
    server.ready().await.unwrap();
    server.imported("shop").await.unwrap();
    let description = strict_description(&server).await;
    let paths = description["paths"].as_object().unwrap();
    assert!(paths.len() >= 13);
    let snapshot =
        eventually(Duration::from_secs(180), "empty shards have manifests", async || {
            let ran = server.client(&["snapshot", "create", "first"]).await?;
            anyhow::ensure!(ran.status.success(), "{ran:?}");
            Ok(())
        });
    snapshot.await.unwrap();
    let http = reqwest::Client::new();
    let settings =
        json!({"kind": "list", "urls": [format!("{}/a", server.api().base())], "paused": true});
    let connection = json!({"name": "few", "settings": settings});
    let added = http.post(format!("{}/api/v1/connections", server.api().base())).json(&connection);
    assert_eq!(added.send().await.unwrap().status(), 202);
    let set = json!({"name": "web", "repositories": ["shop"]});
    let added = http.post(format!("{}/api/v1/sets", server.api().base())).json(&set);
    assert_eq!(added.send().await.unwrap().status(), 200);
    let watched = json!({"name": "main", "query": "main", "replace": true});
    for route in ["monitors", "saved-searches"] {
        let added = http.post(format!("{}/api/v1/{route}", server.api().base())).json(&watched);
        assert_eq!(added.send().await.unwrap().status(), 200);
    }
    for method in ["get", "post", "delete"] {
        for (path, operation) in paths.iter().filter_map(|(path, it)| Some((path, it.get(method)?)))
        {
            for (address, is_within) in around_bounds(path, operation) {
                let answer = http.get(format!("{}{address}", server.api().base())).send().await;
                let text = answer.unwrap().text().await.unwrap(); // a stream refuses with status 200
                assert_eq!(text.contains("AX-Q005"), !is_within, "{address}: {text}");
            }
            for address in addresses(path, operation) {
                let mut request = http.request(
                    method.to_uppercase().parse().unwrap(),
                    format!("{}{address}", server.api().base()),
                );
                if operation["operationId"] == "uploadScip" {
                    let index = sample::encode("sample", [sample::SampleFile::new("a.rs", "")]);
                    request = request.header("content-type", "application/octet-stream");
                    request = request.body(sample::body(&[("a.rs", &"1".repeat(40))], &index));
                } else if let Some(wanted) = operation.get("requestBody") {
                    let body = match path.rsplit('/').next() {
                        Some("connections") => connection.clone(),
                        Some("sets") => set.clone(),
                        Some("monitors" | "saved-searches") => watched.clone(),
                        Some("tasks") => json!({"action": "plan"}),
                        Some("repos") => json!({"source": repo.path()}),
                        Some("plugins") => {
                            json!({"package": "", "signature": {"author": "", "value": ""}})
                        }
                        Some("trial") => json!({"package": ""}),
                        Some("{plugin}") if path.contains("/plugins/") => json!({"install": {}}),
                        Some("keys") => json!({"name": "ci"}),
                        Some("grants") => {
                            json!({"name": "all", "grant": {"everybody": true, "public": true}})
                        }
                        Some("jobs") => json!({"verify_snapshot": {"name": "first"}}),
                        _ => json!({}),
                    };
                    validate(&description, &wanted["content"]["application/json"], &body);
                    request = request.json(&body);
                }
                let answer = request.send().await.unwrap();
                // The change, job and member do not exist, so these requests check the error
                // format. The next test covers their successful responses. Keys, grants and users
                // are also unavailable without an admin token.
                let is_of_access =
                    ["/me", "/keys", "/grants", "/people"].iter().any(|part| path.contains(part));
                let status = if (is_of_access || method == "post" && path.ends_with("/plugins"))
                    && !answer.status().is_success()
                    || [
                        "/ask",
                        "/replay",
                        "/{job}",
                        "/{task}",
                        "/drain",
                        "/trial",
                        "/x/{plugin}",
                        "/{upload}",
                    ]
                    .iter()
                    .any(|end| path.ends_with(end))
                {
                    "default".to_owned()
                } else {
                    answer.status().as_str().to_owned()
                };
                let media =
                    answer.headers()["content-type"].to_str().unwrap().split(';').next().unwrap();
                let described = &operation["responses"][&status]["content"][media];
                let text = answer.text().await.unwrap();
                assert!(described.is_object(), "{method} {address}: {status} {text}");
                validate(
                    &description,
                    described,
                    &serde_json::from_str(&text).unwrap_or(json!(text)),
                );
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn jobs_tasks_replays_and_drains_answer_as_described() {
    let folder = tempfile::tempdir().unwrap();
    let variables = [("AX_CLUSTER__LEASE_TTL_MS", "60000")];
    let mut server = Standalone::spawn(folder.path(), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let (description, http) = (strict_description(&server).await, reqwest::Client::new());
    // `values` fill the placeholders in `route`. A request with a body uses POST.
    let ask = async |route: &str, values: &[&str], body: Option<Value>| {
        let (route, mut values) = (format!("/api/v1/{route}"), values.iter().copied());
        let parts: Vec<_> = route
            .split('/')
            .map(|part| if part.starts_with('{') { values.next().unwrap() } else { part })
            .collect();
        let url = format!("{}{}", server.api().base(), parts.join("/"));
        let (method, request) = match &body {
            Some(body) => ("post", http.post(url).json(body)),
            None => ("get", http.get(url)),
        };
        let answer = request.send().await.unwrap();
        let responses = &description["paths"][&route][method]["responses"];
        let described = &responses[answer.status().as_str()]["content"]["application/json"];
        let answer: Value = answer.json().await.unwrap();
        assert!(described.is_object(), "{route}: {answer}");
        validate(&description, described, &answer);
        answer
    };
    let until_ended = async |route: &str, values: &[&str]| {
        let has_ended = async || {
            let now = ask(route, values, None).await;
            anyhow::ensure!(now["ended_at_ms"].as_i64() > Some(0), "{now}");
            Ok(())
        };
        eventually(Duration::from_secs(180), route, has_ended).await.unwrap();
    };

    let member_of = async |role: &str| {
        let has_joined = async || {
            let status = ask("status", &[], None).await;
            let found =
                status["members"].as_array().unwrap().iter().find(|member| member["role"] == role);
            Ok(found.context("it is no member")?["id"].as_str().unwrap().to_owned())
        };
        eventually(Duration::from_secs(180), role, has_joined).await.unwrap()
    };
    let (coordinator, _) = (member_of("coordinator").await, member_of("ingest").await);

    let job = ask("jobs", &[], Some(json!({"create_snapshot": {"name": "first"}}))).await;
    until_ended("jobs/{job}", &[job["id"].as_str().unwrap()]).await;

    let settings =
        json!({"kind": "list", "urls": [format!("{}/a", server.api().base())], "paused": true});
    ask("connections", &[], Some(json!({"name": "few", "settings": settings}))).await;
    let task =
        ask("connections/{connection}/tasks", &["few"], Some(json!({"action": "plan"}))).await;
    let task = ["few", task["id"].as_str().unwrap()];
    until_ended("connections/{connection}/tasks/{task}", &task).await;

    let store = Store::open(&StoreConfig::directory(folder.path().join("store"))).unwrap();
    let set_aside = Quarantined {
        shard: ShardId(0),
        offset: Offset(7),
        log_id: "log".into(),
        code: "AX-C007".into(),
        reason: "unreadable".into(),
        key: "key".into(),
        value: "value".into(),
        at_ms: 1,
    };
    store.shard(Generation::FIRST, ShardId(0)).quarantine(&set_aside).await.unwrap();
    ask("quarantine/{shard}/{offset}/replay", &["0", "7"], Some(json!({}))).await;

    ask("members/{member}/drain", &[&coordinator], Some(json!({"force": true}))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_grants_and_people_answer_as_described() {
    let folder = tempfile::tempdir().unwrap();
    let token = "the-admin-token-of-these-tests";
    let variables = [
        ("AX_CLUSTER__ADMIN_TOKEN", token),
        ("AX_PROXY__PEERS", "127.0.0.1"),
        ("AX_PROXY__GROUPS_HEADER", "X-Forwarded-Groups"),
        ("AX_ACCESS__URL", "http://localhost"),
    ];
    let mut server = Standalone::spawn(folder.path(), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let description = strict_description(&server).await;
    let (admin, ann) =
        (server.api().with_token(token).unwrap(), server.api().as_person("ann", "web").unwrap());
    let ask = async |api: &ax_e2e::Api, method: &str, route: &str, value: &str, body: Value| {
        let route = format!("/api/v1/{route}");
        let path =
            route.split_once('{').map_or(route.clone(), |(start, _)| format!("{start}{value}"));
        let answer = api
            .request(method.to_uppercase().parse().unwrap(), &path)
            .json(&body)
            .send()
            .await
            .unwrap();
        let answer: Value = answer.error_for_status().unwrap().json().await.unwrap();
        validate(
            &description,
            &description["paths"][&route][method]["responses"]["200"]["content"]["application/json"],
            &answer,
        );
        answer
    };
    let key = ask(&ann, "post", "keys", "", json!({"name": "ci"})).await;
    ask(
        &admin,
        "post",
        "grants",
        "",
        json!({"name": "all", "grant": {"groups": ["web"], "public": true}}),
    )
    .await;
    for route in ["me", "keys", "grants", "people", "people/{person}"] {
        ask(&admin, "get", route, "ann", Value::Null).await;
    }
    for (route, value) in [
        ("keys/{key}", key["key"]["id"].as_str().unwrap()),
        ("grants/{grant}", "all"),
        ("people/{person}", "ann"),
    ] {
        ask(&admin, "delete", route, value, Value::Null).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_operation_that_changes_something_needs_the_token() {
    let (folder, variables) =
        (tempfile::tempdir().unwrap(), [("AX_CLUSTER__ADMIN_TOKEN", "s3cret")]);
    let mut server = Standalone::spawn(folder.path(), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let description = server.api().get_ok("/api/v1/openapi.json", &[]).await.unwrap();
    let (http, mut num_refused) = (reqwest::Client::new(), 0);
    let paths = description["paths"].as_object().unwrap().iter();
    let only_reads = |path: &str| path.contains("/x/") || path.ends_with("/ask");
    for (path, operations) in paths.filter(|entry| !only_reads(entry.0)) {
        for (method, operation) in
            operations.as_object().unwrap().iter().filter(|entry| entry.0 != "get")
        {
            let url = format!("{}{}", server.api().base(), addresses(path, operation)[0]);
            let request = http.request(method.to_uppercase().parse().unwrap(), url);
            let answer = request.json(&json!({})).send().await.unwrap();
            assert_eq!(answer.status(), 401, "{method} {path}");
            num_refused += 1;
        }
    }
    assert!(num_refused >= 8, "{num_refused}");
}

/// Returns the description, modified to reject undocumented fields.
async fn strict_description(server: &Standalone) -> Value {
    let mut description = server.api().get_ok("/api/v1/openapi.json", &[]).await.unwrap();
    for schema in description["components"]["schemas"].as_object_mut().unwrap().values_mut() {
        if schema.get("properties").is_some() {
            schema["additionalProperties"] = false.into();
        }
    }
    description
}

/// Returns a URL with the required parameters, and another for each optional parameter.
fn addresses(path: &str, operation: &Value) -> Vec<String> {
    let (mut path, mut needed, mut others) = (path.to_owned(), String::new(), vec![String::new()]);
    for parameter in operation["parameters"].as_array().unwrap() {
        let name = parameter["name"].as_str().unwrap();
        assert_ne!(parameter["description"], "", "{name}");
        let value = VALUES.split(' ').find_map(|entry| entry.strip_prefix(name)?.strip_prefix('='));
        let id = ax_cluster::monitors::derive_id(&["anybody", "main"]);
        let value = value.or(["monitor", "search"].contains(&name).then_some(&id));
        let value =
            value.unwrap_or(if parameter["schema"]["type"] == "boolean" { "true" } else { "1" });
        let is_of_place =
            path.ends_with("references") && ["repo", "path", "line", "col"].contains(&name);
        match format!("&{name}={value}") {
            _ if parameter["in"] == "path" => path = path.replace(&format!("{{{name}}}"), value),
            pair if parameter["required"] == true || is_of_place => needed += &pair,
            pair => others.push(pair),
        }
    }
    others
        .iter()
        .map(|pair| {
            format!("{path}?{}{pair}", if pair.starts_with("&symbol") { "" } else { &needed })
        })
        .collect()
}

/// Sets each optional number to its bounds and just beyond them, and returns whether each value is
/// valid.
fn around_bounds(path: &str, operation: &Value) -> Vec<(String, bool)> {
    let (plain, mut all) = (addresses(path, operation).remove(0), Vec::new());
    for parameter in operation["parameters"].as_array().unwrap() {
        let (name, schema) = (parameter["name"].as_str().unwrap(), &parameter["schema"]);
        let is_given = parameter["in"] == "path" || plain.contains(&format!("&{name}="));
        if is_given || schema["type"] != "integer" {
            continue;
        }
        let [least, most] = ["minimum", "maximum"].map(|bound| schema[bound].as_i64().expect(name));
        let beside = if name == "offset" { "&limit=1" } else { "" };
        for value in [least - 1, least, most, most + 1] {
            all.push((format!("{plain}{beside}&{name}={value}"), (least..=most).contains(&value)));
        }
    }
    all
}

fn validate(description: &Value, content: &Value, value: &Value) {
    let (mut compiler, mut schemas) = (boon::Compiler::new(), boon::Schemas::new());
    let schema = json!({"allOf": [content["schema"]], "components": description["components"]});
    compiler.add_resource("file:///body.json", schema).unwrap();
    let schema = compiler.compile("file:///body.json", &mut schemas).unwrap();
    schemas.validate(value, schema).unwrap_or_else(|error| panic!("{error:#}\n{value}"));
}
