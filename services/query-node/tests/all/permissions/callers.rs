//! Roles, keys, rates, forms and the audit log, on one node.

use super::*;
use crate::support::*;
use ax_proto::access::ApiKey;
use serde_json::json;

const ANN: Who<'static> = Who::Person("ann", "web");

async fn node(change: impl FnOnce(&mut QueryConfig)) -> (QueryNode, Site) {
    let site = Site::of(&["hidden", "web/a", "web/b"]).await;
    let role =
        |role: &str| Grant { groups: vec![role.into()], role: role.into(), ..Grant::default() };
    let mut config = site.config("solo", &[grant("web", "web/*"), role("operator"), role("admin")]);
    change(&mut config);
    (site.start(config).await, site)
}

async fn new_key(node: &QueryNode, who: Who<'_>, wanted: Value) -> String {
    let made = ask(node, who, "POST /api/v1/keys", &wanted).await.json();
    made["secret"].as_str().or(made["code"].as_str()).unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_route_rejects_anonymous_callers_and_insufficient_scopes() {
    let (node, _site) = node(|_| {}).await;
    let description = get_as(&node, Who::Nobody, "/api/v1/openapi.json").await.json();
    let mut routes = vec![
        ("POST /mcp".to_owned(), "search"),
        ("/debug/queries".to_owned(), "admin"),
        ("/metrics".to_owned(), "operator"),
        ("/plugins".to_owned(), "operator"),
        ("/export".to_owned(), "search"),
    ];
    for page in "/ /symbols /files /name /file /file/image /tree /log /commit /compare /trend /ask /part/lines /part/hover /part/facets /part/suggestions /account".split(' ') {
        routes.push((page.to_owned(), "search"));
    }
    let for_operators = "repositories repositories/add repositories/remove repository connections \
                         connection connection/task snapshots snapshots/create snapshots/verify \
                         snapshots/delete job sets sets/add sets/edit sets/remove";
    let for_admins = "connections/add connections/sync connections/remove grants grants/add \
                      grants/edit grants/remove people person people/sign-out";
    routes.push(("/admin".to_owned(), "operator"));
    for (pages, scope) in [(for_operators, "operator"), (for_admins, "admin")] {
        routes.extend(pages.split(' ').map(|page| (format!("/admin/{page}"), scope)));
    }
    for (path, operations) in description["paths"].as_object().unwrap() {
        let path = path.replace(['{', '}'], "");
        for (method, it) in operations.as_object().unwrap() {
            routes.push((format!("{} {path}", method.to_uppercase()), text(&it["x-scope"])));
        }
    }
    let scopes = ["search", "ingest", "operator", "admin"];
    for (line, scope) in &routes {
        let status = async |who| ask(&node, who, line, &json!({})).await.status.as_u16();
        assert_eq!(
            (status(Who::Nobody).await, status(Who::Bearer("wrong")).await),
            (401, 401),
            "{line}"
        );
        for (group, has) in [("web", 0), ("operator", 2), ("admin", 3)] {
            let is_refused = status(Who::Person(group, group)).await == 403;
            assert_eq!(is_refused, !scopes[..=has].contains(scope), "{group}: {line}");
        }
    }
    for (line, needed) in [
        ("GET /api/v1/status", "operator"),
        ("GET /api/v1/storage", "operator"),
        ("POST /api/v1/grants", "admin"),
        ("POST /api/v1/connections", "admin"),
    ] {
        assert!(routes.contains(&(line.to_owned(), needed)), "{line}");
    }
    assert_eq!(found(&node, Who::Person("o", "operator")).await, "");
    assert_eq!(found(&node, Who::Person("a", "admin")).await, "hidden web/a web/b");
    for body in [
        json!({"source": "https://a.example/b", "name": "web/c"}),
        json!({"source": "https://a.example/b", "public": true}),
        json!({"source": "https://a.example/web/%2E%2e/hidden"}),
        json!({"source": "https://a.example/web/x\\..\\..\\hidden"}),
    ] {
        assert_eq!(
            ask(&node, Who::Person("o", "operator"), "POST /api/v1/repos", &body).await.status,
            403
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_manual_needs_no_sign_in() {
    let (node, _site) = node(|_| {}).await;
    for path in ["/docs", "/docs/errors.md", "/docs?q=sign-in", "/assets/manual.js"] {
        assert_eq!(get_as(&node, Who::Nobody, path).await.status, 200, "{path}");
    }
}

async fn get_as(node: &QueryNode, who: Who<'_>, line: &str) -> Got {
    ask(node, who, line, &Value::Null).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn key_is_limited_to_its_owners_current_permissions() {
    let (node, site) = node(|_| {}).await;
    let all = new_key(&node, ANN, json!({"name": "ci"})).await;
    let some = new_key(&node, ANN, json!({"name": "ci", "repositories": ["*/b", "hidden"]})).await;
    assert_eq!(
        [found(&node, Who::Bearer(&all)).await, found(&node, Who::Bearer(&some)).await],
        ["web/a web/b", "web/b"]
    );
    for (who, wanted, code) in [
        (ANN, json!({"name": "ci"}), "AX-A023"),
        (ANN, json!({"name": "x", "scope": "ingest"}), "AX-A017"),
        (ANN, json!({"name": "x", "service": true}), "AX-A017"),
        (ANN, json!({"name": "x", "expires": "2020-01-01"}), "AX-A001"),
        (ANN, json!({"name": "x", "expires": "2999-01-01"}), "AX-A001"),
        (Who::Bearer(&some), json!({"name": "x"}), "AX-A017"),
    ] {
        assert_eq!(new_key(&node, who, wanted).await, code);
    }
    let keys = async |who| {
        get_as(&node, who, "/api/v1/keys").await.json()["keys"].as_array().unwrap().clone()
    };
    eventually("the use is noted", || async {
        keys(ANN).await.iter().all(|key| key["used_at_ms"] != 0)
    })
    .await;
    let (bob, revoke) =
        (Who::Person("bob", "web"), format!("DELETE /api/v1/keys/{}", &some[4..12]));
    assert!(keys(bob).await.is_empty() && get_as(&node, bob, &revoke).await.status == 404);
    assert_eq!(get_as(&node, ANN, &revoke).await.json()["state"], "revoked");
    assert_eq!(found(&node, Who::Bearer(&some)).await, "AX-A014");

    found(&node, Who::Person("ann", "other")).await;
    eventually("the key has lost the group", || async {
        found(&node, Who::Bearer(&all)).await.is_empty()
    })
    .await;
    let active = site.cluster.get::<ApiKey>(&all[4..12]).await.unwrap().unwrap().value;
    assert_eq!(get_as(&node, ADMIN, "DELETE /api/v1/people/ann").await.status, 200);
    assert!(
        keys(ADMIN).await.iter().all(|key| key["state"] == "revoked" && key["made_by"] == "ann")
    );
    // Simulate a crash before the key was revoked. Its owner then signs in again.
    site.put(&ApiKey { number: u64::MAX, ..active }).await;
    let later = new_key(&node, ANN, json!({"name": "later"})).await;
    assert_eq!(
        [found(&node, Who::Bearer(&all)).await, found(&node, Who::Bearer(&later)).await],
        ["AX-A014", "web/a web/b"]
    );
    let of_admin =
        new_key(&node, Who::Person("root", "admin"), json!({"name": "a", "scope": "admin"})).await;
    assert_eq!(
        new_key(&node, Who::Bearer(&of_admin), json!({"name": "x", "service": true})).await,
        "AX-A017"
    );

    let service = new_key(
        &node,
        ADMIN,
        json!({"name": "bot", "scope": "ingest", "repositories": ["hidden"]}),
    )
    .await;
    assert_eq!(found(&node, Who::Bearer(&service)).await, "hidden");
    assert_eq!(
        get_as(&node, Who::Bearer(&service), "DELETE /api/v1/repos/web%2Fa").await.status,
        403
    );
    let stored = site.cluster.get::<ApiKey>(&service[4..12]).await.unwrap().unwrap().value;
    assert!(!format!("{stored:?}").contains(&service[13..40]));
    site.put(&ApiKey { expires_at_ms: 1, ..stored }).await;
    eventually("it has expired", || async {
        found(&node, Who::Bearer(&service)).await == "AX-A014"
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reader_waits_only_for_tokens_of_their_own() {
    let (node, _site) = node(|_| {}).await;
    let search = async |who, token: &str| {
        get_as(&node, who, &format!("/api/v1/search?q=needle&wait_for={token}")).await
    };
    let (own, plain) = (search(ANN, "").await.json(), search(ADMIN, "").await.json());
    assert_eq!(
        (&own["summary"]["shards"][0]["position"], &plain["summary"]["shards"][0]["position"]),
        (&json!(0), &json!(3))
    );
    let [own, plain] = [&own, &plain].map(|answer| text(&answer["summary"]["version"]));
    assert_eq!(search(ANN, own).await.status, 200);
    assert_eq!(
        [search(ANN, plain).await.status, search(Who::Person("bob", "web"), own).await.status],
        [400, 400]
    );
    assert_eq!(search(Who::Person("ann", "other"), own).await.status, 400);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cursor_is_valid_only_for_the_same_readable_repositories() {
    let (node, _site) = node(|_| {}).await;
    let page = async |who, cursor: &str| {
        let arguments = json!({"query": "needle", "limit": 1, "cursor": cursor});
        let params = json!({"name": "search_code", "arguments": arguments});
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
        let answer = ask(&node, who, "POST /mcp", &call).await.json();
        text(&answer["result"]["content"][0]["text"]).lines().next().unwrap().to_owned()
    };
    let (own, plain) = (page(ANN, "").await, page(ADMIN, "").await);
    let [own, plain] = [&own, &plain].map(|link| link.split_once("cursor=").unwrap().1);
    for (who, cursor) in [(ANN, own), (Who::Person("bob", "web"), own), (ADMIN, plain)] {
        assert!(page(who, cursor).await.contains("2-2 shown"), "{who:?}");
    }
    for (who, cursor) in [(ANN, plain), (Who::Person("ann", "other"), own), (ADMIN, own)] {
        assert!(page(who, cursor).await.contains("have changed since"), "{who:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn public_access_requires_a_recent_listing_of_the_host() {
    let (node, site) = node(|config| {
        drop(
            config
                .access
                .grants
                .insert("open".into(), Grant { everybody: true, public: true, ..Grant::default() }),
        )
    })
    .await;
    let heard = Some(ax_cluster::RepositoryFacts { public: Some(true), ..Default::default() });
    site.put(&Registration {
        name: "hidden".into(),
        connection: "c".into(),
        heard,
        ..Default::default()
    })
    .await;
    site.put(&Registration { name: "web/a".into(), heard, ..Default::default() }).await;
    site.put(&Registration {
        name: "web/b".into(),
        connection: "c".into(),
        heard,
        in_doubt: true,
        ..Default::default()
    })
    .await;
    for (complete_at_ms, expected) in [(ax_model::now_ms(), "hidden"), (1, "")] {
        site.put(&ax_proto::connections::ConnectionState {
            name: "c".into(),
            complete_at_ms,
            ..Default::default()
        })
        .await;
        eventually(expected, || async { found(&node, Who::Person("bob", "")).await == expected })
            .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_user_has_a_separate_rate_limit() {
    let (node, _site) = node(|config| config.access.access.requests_per_minute = 2).await;
    let first = get_as(&node, ANN, "/api/v1/me").await;
    assert_eq!(first.headers["ratelimit-policy"], "\"default\";q=2;w=60");
    assert!(first.headers["ratelimit"].to_str().unwrap().starts_with("\"default\";r=1;t="));
    get_as(&node, ANN, "/api/v1/me").await;
    let third = get_as(&node, ANN, "/api/v1/me").await;
    assert!(third.status == 429 && third.headers.contains_key("retry-after"));
    assert_eq!(found(&node, Who::Person("bob", "web")).await, "web/a web/b");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cross_site_browser_requests_are_rejected() {
    let (node, _site) = node(|_| {}).await;
    let page = get_as(&node, ANN, "/account").await;
    let token = &page.text.split("name=\"token\" value=\"").nth(1).unwrap()[..64];
    let post = async |who, token: &str, header: (&str, &str)| {
        let request = request(who, "POST /account/create-key").header(header.0, header.1);
        send(&node, request.body(format!("name=a&token={token}").into()).unwrap()).await.status
    };
    let own = ("origin", "https://search.example.org");
    assert_eq!(post(ANN, token, own).await, 200);
    assert_eq!(
        [post(ANN, "", own).await, post(Who::Person("bob", "web"), token, own).await],
        [403, 403]
    );
    assert_eq!(
        [
            post(ANN, token, ("origin", "https://other.example")).await,
            post(ANN, token, ("sec-fetch-site", "same-site")).await
        ],
        [403, 403]
    );
    for (who, status) in [(ANN, 421), (ADMIN, 200)] {
        let mut renamed = request(who, "/api/v1/repos").body(Body::empty()).unwrap();
        renamed.headers_mut().insert("host", "other.example".parse().unwrap());
        assert_eq!(send(&node, renamed).await.status, status);
    }
    for path in ["/", "/api/v1/repos", "/nowhere", "/assets/ax.js"] {
        let headers = get_as(&node, ANN, path).await.headers;
        assert!(
            headers["content-security-policy"].to_str().unwrap().contains("frame-ancestors 'none'"),
            "{path}"
        );
        assert!(
            headers["x-content-type-options"] == "nosniff"
                && headers.contains_key("strict-transport-security"),
            "{path}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn audit_log_records_the_user_the_change_and_the_address() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let (node, _site) =
        node(|config| config.access.access.audit_log = file.path().display().to_string()).await;
    let body = json!({"name": "surveyJS", "grant": grant("web", "**")});
    found(&node, ANN).await;
    ask(&node, ANN, "POST /api/v1/grants", &body).await;
    ask(&node, Who::Person("root", "admin"), "POST /api/v1/grants", &body).await;
    found(&node, Who::Bearer("wrong")).await;
    get_as(&node, ADMIN, "DELETE /api/v1/grants/surveyJS").await;
    get_as(&node, ADMIN, "DELETE /api/v1/keys/axk_pasted").await;
    let lines: Vec<Value> = std::fs::read_to_string(&file)
        .unwrap()
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let told: Vec<_> = lines
        .iter()
        .map(|event| {
            ["who", "action", "outcome", "address"].map(|field| text(&event[field])).join(" ")
        })
        .collect();
    let change = |who, outcome| format!("{who} POST /api/v1/grants {outcome} 127.0.0.1");
    let stranger = "unknown GET /api/v1/search refused 127.0.0.1".to_owned();
    assert_eq!([&lines[5]["target"], &lines[7]["target"]], ["surveyJS", "(hidden)"]);
    assert_eq!(
        told[..5],
        [
            change("ann", "begun"),
            change("ann", "refused"),
            change("root", "begun"),
            change("root", "done"),
            stranger
        ]
    );
    assert!(
        lines[3]["details"]["grant"] == body["grant"] && text(&lines[3]["time"]).ends_with('Z')
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn query_log_stream_ends_with_its_credential() {
    let (node, _site) = node(|config| config.query_log.live = true).await;
    let key = new_key(&node, ADMIN, json!({"name": "a", "scope": "admin"})).await;
    let revoke = async {
        eventually("the stream is open", || async {
            get_as(&node, ADMIN, "/api/v1/keys").await.json()["keys"][0]["used_at_ms"] != 0
        })
        .await;
        get_as(&node, ADMIN, &format!("DELETE /api/v1/keys/{}", &key[4..12])).await
    };
    let both = async { tokio::join!(get_as(&node, Who::Bearer(&key), "/debug/queries"), revoke) };
    let (stream, _) = tokio::time::timeout(std::time::Duration::from_secs(60), both).await.unwrap();
    assert_eq!(stream.status, 200);

    let sign_out = async {
        eventually("the stream is open", || async {
            get_as(&node, ADMIN, "DELETE /api/v1/people/root").await.status == 200
        })
        .await;
    };
    let both = async {
        tokio::join!(get_as(&node, Who::Person("root", "admin"), "/debug/queries"), sign_out)
    };
    let (stream, ()) =
        tokio::time::timeout(std::time::Duration::from_secs(60), both).await.unwrap();
    assert_eq!(stream.status, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revocation_lost_by_coordination_is_restored() {
    let (node, site) = node(|_| {}).await;
    let key = new_key(&node, ANN, json!({"name": "a"})).await;
    let stored = async || site.cluster.get::<ApiKey>(&key[4..12]).await.unwrap().unwrap().value;
    let active = stored().await;
    get_as(&node, ANN, &format!("DELETE /api/v1/keys/{}", active.id)).await;
    site.put(&active).await;
    assert_eq!(found(&node, Who::Bearer(&key)).await, "AX-A014");
    eventually("it is revoked there again", || async { stored().await.revoked }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn change_is_fully_audited_after_its_client_disconnects() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let (node, _site) =
        node(|config| config.access.access.audit_log = file.path().display().to_string()).await;
    let (body, rest) = tokio::sync::mpsc::channel::<Result<String, std::io::Error>>(1);
    let request = request(ADMIN, "POST /api/v1/grants")
        .body(Body::from_stream(tokio_stream::wrappers::ReceiverStream::new(rest)));
    body.send(Ok(r#"{"name": "all", "#.into())).await.unwrap();
    tokio::select! {
        _ = send(&node, request.unwrap()) => panic!("half a body is answered"),
        _ = body.reserve() => {} // the handler has read that
    }
    body.send(Ok(format!(r#""grant": {}}}"#, json!(grant("web", "**"))))).await.unwrap();
    drop(body);
    eventually("it is done", || async {
        std::fs::read_to_string(&file).unwrap().contains(r#""outcome":"done""#)
    })
    .await;
}
