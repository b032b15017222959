//! A monitor sees only what its owner may read when an event is delivered.

use super::*;
use ax_e2e::standalone::Standalone;
use reqwest::Method;
use serde_json::json;

const TOKEN: &str = "the-admin-token-of-these-tests";

async fn post(api: &Api, route: &str, body: Value) -> Value {
    let response =
        api.request(Method::POST, &format!("/api/v1/{route}")).json(&body).send().await.unwrap();
    assert!(response.status().is_success(), "{:?}", response.text().await);
    response.json().await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_follow_the_current_permissions_of_the_owner() {
    let (folder, receiver) = (tempfile::tempdir().unwrap(), Receiver::start().await);
    let variables = [
        ("AX_MONITORS__ALLOWED_HOSTS", receiver.host.as_str()),
        ("AX_CLUSTER__ADMIN_TOKEN", TOKEN),
        ("AX_PROXY__PEERS", "127.0.0.1"),
        ("AX_ACCESS__URL", "http://localhost"),
    ];
    let mut server = Standalone::spawn(&folder.path().join("data"), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let admin = &server.api().with_token(TOKEN).unwrap();
    let [ann, bo] = &["ann", "bo"].map(|name| server.api().as_person(name, "").unwrap());
    let (shop, vault) =
        (import(admin, folder.path(), "shop").await, import(admin, folder.path(), "vault").await);
    for name in ["shop", "vault"] {
        post(
            admin,
            "grants",
            json!({"name": name, "grant": {"users": ["ann"], "repositories": [name]}}),
        )
        .await;
    }
    let hook = |path| json!({"name": "old", "query": "legacy_call", "webhooks": [format!("http://{}/{path}", receiver.host)]});
    let monitor = post(ann, "monitors", hook("ann")).await;
    post(bo, "monitors", hook("bo")).await;
    post(admin, "monitors", hook("admin")).await;
    let route = format!("/api/v1/monitors/{}", monitor["id"].as_str().unwrap());
    assert_eq!(bo.get(&route, &[]).await.unwrap().0, 404);
    assert_eq!(bo.request(Method::DELETE, &route).send().await.unwrap().status(), 404);
    let for_admin = admin.get_ok(&route, &[]).await.unwrap().to_string();
    assert!(
        ["whsec_", "token=", "/ann"].iter().all(|secret| !for_admin.contains(secret)),
        "{for_admin}"
    );
    receiver.wait_for("/ann", &push(&vault, "a.py", "legacy_call(1)\n").await).await;

    ax(admin, "grants remove vault").await;
    let hidden = push(&vault, "b.py", "legacy_call(2)\n").await;
    receiver.wait_for("/admin", &hidden).await;
    receiver.wait_for("/ann", &push(&shop, "c.py", "legacy_call(3)\n").await).await;
    assert!(
        receiver.all("/bo").is_empty()
            && receiver.all("/ann").iter().all(|it| !it.body.contains(&hidden))
    );
    let feed = monitor["feed"].as_str().unwrap().replace("http://localhost", admin.base());
    for shown in [
        reqwest::get(feed).await.unwrap().text().await.unwrap(),
        ann.get_ok(&route, &[]).await.unwrap().to_string(),
        ann.get_ok("/api/v1/monitor-preview", &[("q", "legacy_call")]).await.unwrap().to_string(),
    ] {
        assert!(shown.contains("shop") && !shown.contains("vault"), "{shown}");
    }

    post(ann, "saved-searches", json!({"name": "private", "query": "a"})).await;
    let mut shared =
        post(ann, "saved-searches", json!({"name": "shared", "query": "b", "shared": true})).await;
    let route = format!("/api/v1/saved-searches/{}", shared["id"].as_str().unwrap());
    assert_eq!(bo.request(Method::DELETE, &route).send().await.unwrap().status(), 404);
    shared["own"] = false.into();
    assert_eq!(
        bo.get_ok("/api/v1/saved-searches", &[]).await.unwrap(),
        json!({"searches": [shared]})
    );
}
