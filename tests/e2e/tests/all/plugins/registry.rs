//! The plugin registry with its page and exports, and OCI registries.

use super::{Person, guests, shop};
use axum::{
    Json, Router,
    body::Bytes,
    http::{HeaderMap, Method, StatusCode, Uri, header},
    response::{IntoResponse, Response},
};
use serde_json::json;
use sha2::{Digest, Sha256};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn catalogue_escapes_text_and_loses_no_change() {
    let (mut shop, ann) = shop(&[("a", "")], &[]).await;
    let description = r#"=1+2, "<script>é;@3"#;
    ann.publish(guests::by_size(1).with(&format!("description = '{description}'")), "sizes@1.0.0")
        .await;
    let (_, page) = ann.api.get_text("/plugins", &[]).await.unwrap();
    assert!(
        page.contains("&lt;script&gt;é")
            && page.contains("bundled with ax")
            && !page.contains("<script>é"),
        "{page}"
    );
    let table = ann.ax("plugin search RANKER --csv").await;
    assert_eq!(
        table.lines().nth(1).unwrap(),
        r#"sizes,1.0.0,ranker,available,unreviewed,"'=1+2, ""<script>é;'@3",,,0,0,0,0,0.000,0,0"#
    );
    assert_eq!(ann.sees("sizes", |_| true).await["manifest"]["description"], description);
    ann.publish(guests::by_size(1), "sizes@0.9.0").await;
    ann.sees("sizes", |plugin| {
        plugin["releases"][1].is_object() && plugin["manifest"]["version"] == "1.0.0"
    })
    .await;
    let bob = Person::new(&ann.api);
    bob.write(&guests::by_size(2).named("sizes@2.0.0"));
    bob.is_refused("plugin publish --in plugin", "belongs to another author").await;
    ann.ax("plugin yank sizes@1.0.0").await;
    ann.is_refused("plugin install sizes@1.0.0", "is yanked").await;
    ann.ax("plugin yank sizes@0.9.0").await;
    assert!(ann.ax("plugin search RANKER --csv").await.contains(",yanked,"));

    let names = ["a", "b", "c", "d"];
    for name in names {
        ann.publish(guests::by_size(1), &format!("{name}@1.0.0")).await;
    }
    let install = async |name| ann.ax(&format!("plugin install {name}")).await;
    futures::future::join_all(names.map(install)).await;
    assert_eq!(ann.ax("plugin").await.matches("running").count(), 4);

    let objects =
        walkdir::WalkDir::new(shop.server.data()).sort_by_file_name().into_iter().flatten();
    let newest = objects
        .filter(|entry| entry.path().parent().unwrap().ends_with("plugins/catalogue"))
        .last()
        .unwrap();
    let whole = std::fs::read_to_string(newest.path()).unwrap();
    std::fs::write(newest.path(), whole.replace("\"enabled\":true", "\"enabled\":false")).unwrap();
    shop.server.kill_and_restart().await.unwrap();
    ann.is_refused("plugin", "is corrupt").await;
    // The checksum is valid, but the manifest is unsigned.
    let body = whole.split_once("\"catalogue\":").unwrap().1.strip_suffix('}').unwrap();
    let body = body.replace("\"description\":\"\"", "\"description\":\"forged\"");
    let sum: String = Sha256::digest(&body).iter().map(|byte| format!("{byte:02x}")).collect();
    let forged = format!(r#"{{"format":1,"sha256":"{sum}","catalogue":{body}}}"#);
    // Before the plugin is loaded, and while it runs.
    for _ in 0..2 {
        std::fs::write(newest.path(), &forged).unwrap();
        ann.sees("a", |plugin| {
            plugin["reason"]
                .as_str()
                .is_some_and(|reason| reason.contains("differs from the signed manifest"))
        })
        .await;
        std::fs::write(newest.path(), &whole).unwrap();
        ann.sees("d", |plugin| plugin["state"] == "running").await;
    }
}

/// A mock OCI registry, which issues tokens for `ann:secret`.
fn oci(host: String, stored: Arc<Mutex<HashMap<String, Bytes>>>) -> Router {
    Router::new().fallback(async move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| -> Response {
        let shown = headers.get(header::AUTHORIZATION).map_or("", |value| value.to_str().unwrap());
        if uri.path() == "/token" && shown == "Basic YW5uOnNlY3JldA==" {
            return Json(json!({"token": "granted"})).into_response();
        }
        if shown != "Bearer granted" {
            let challenge = format!(r#"Bearer realm="http://{host}/token",service="s",scope="repository:team/echo:pull,push""#);
            return (StatusCode::UNAUTHORIZED, [(header::WWW_AUTHENTICATE, challenge)]).into_response();
        }
        let (name, mut stored) = (uri.path().rsplit('/').next().unwrap().to_owned(), stored.lock().unwrap());
        let digest: String = Sha256::digest(&body).iter().map(|byte| format!("{byte:02x}")).collect();
        match method {
            Method::POST => (StatusCode::ACCEPTED, [(header::LOCATION, "/v2/team/echo/blobs/uploads/1?state=x")]).into_response(),
            Method::PUT => {
                assert!(name != "1" || uri.query() == Some(&format!("state=x&digest=sha256%3A{digest}")));
                stored.extend([(format!("sha256:{digest}"), body.clone()), (name, body)]);
                StatusCode::CREATED.into_response()
            }
            _ => stored.get(&name).cloned().ok_or(StatusCode::NOT_FOUND).into_response(),
        }
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn plugin_keeps_its_signature_through_an_oci_registry() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (host, stored) =
        (listener.local_addr().unwrap().to_string(), Arc::<Mutex<HashMap<_, _>>>::default());
    let routes = oci(host.clone(), stored.clone());
    tokio::spawn(async { axum::serve(listener, routes).await });
    let author = Person::new(&ax_e2e::Api::new(format!("http://{host}")).unwrap());
    let key = author.ax("plugin key").await.lines().next().unwrap().to_owned();
    let (_shop, ann) = shop(&[("a", "")], &[("AX_PLUGINS__AUTHORS", &key)]).await;
    author.write(&guests::echo().named("echo@1.0.0"));
    let (publish, address) = (
        format!("plugin publish --in plugin --to oci://{host}/team/echo"),
        format!("oci://{host}/team/echo"),
    );
    author.is_refused(&publish, "docker login").await;
    for person in [&author, &ann] {
        std::fs::write(
            person.home.path().join("config.json"),
            json!({"auths": {&host: {"auth": "YW5uOnNlY3JldA=="}}}).to_string(),
        )
        .unwrap();
    }
    let printed = author.ax(&publish).await;
    let pinned = printed
        .split([' ', '`'])
        .find(|word| word.starts_with(&format!("{address}@sha256:")))
        .unwrap();
    ann.is_refused(&format!("plugin install {address}:9.0.0"), "AX-W002").await;
    ann.ax(&format!("plugin install {pinned} --grant config")).await;
    assert_eq!(ann.ax("x echo").await, "default\n");

    ann.write(&guests::echo().named("echo@2.0.0"));
    ann.ax(&publish).await;
    ann.is_refused(&format!("plugin upgrade {address}:2.0.0"), "is not in `plugins.authors`").await;
    let anns = ann.ax("plugin key").await;
    let forged = String::from_utf8(stored.lock().unwrap()["2.0.0"].to_vec())
        .unwrap()
        .replace(anns.trim(), &key);
    stored.lock().unwrap().insert("2.0.0".into(), forged.into());
    ann.is_refused(
        &format!("plugin upgrade {address}:2.0.0"),
        "the signature does not match this file and author",
    )
    .await;
}
