//! The manual at `/docs`, and whether the routes that it mentions exist.

use crate::support::*;
use axum::body::Body;
use http::{Request, StatusCode};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the values of an attribute in an HTML page.
fn attribute_values<'a>(html: &'a str, name: &str) -> Vec<&'a str> {
    let tags = html.split('<').filter_map(|tag| tag.split('>').next());
    let start = format!(" {name}=\"");
    tags.filter_map(|tag| tag.split_once(start.as_str())?.1.split('"').next()).collect()
}

#[tokio::test]
async fn every_link_in_the_manual_leads_to_a_file_and_an_anchor() {
    let corpus = Corpus::new();
    let node = corpus.node().await;
    let mut pages = BTreeMap::<String, String>::new();
    let mut anchors = BTreeSet::new();
    let mut queue = vec!["/docs".to_owned()];
    while let Some(path) = queue.pop() {
        if pages.contains_key(&path) {
            continue;
        }
        // Pictures are not text, so only their headers are requested.
        let method = if path.ends_with(".png") { "HEAD" } else { "GET" };
        let request = Request::builder().method(method).uri(path.as_str()).body(Body::empty());
        let mut got = send(&node, request.unwrap()).await;
        if let Some(location) = got.headers.get("location").cloned() {
            got = get(&node, location.to_str().unwrap()).await;
        }
        assert_eq!(got.status, StatusCode::OK, "{path}");
        if path == "/docs" || path.ends_with(".md") {
            assert!(attribute_values(&got.text, "style").is_empty(), "{path} has inline styles");
            let links = ["href", "src"].map(|name| attribute_values(&got.text, name)).concat();
            for link in
                links.iter().filter(|link| link.starts_with("/docs") || link.starts_with('#'))
            {
                let (target, anchor) = link.split_once('#').unwrap_or((*link, ""));
                let target = if target.is_empty() { path.as_str() } else { target };
                anchors.insert((target.to_owned(), anchor.to_owned()));
                queue.push(target.to_owned());
            }
        }
        pages.insert(path, got.text);
    }
    assert!(pages.contains_key("/docs/repository/ARCHITECTURE.md"));
    for (path, anchor) in anchors.iter().filter(|(_, anchor)| !anchor.is_empty()) {
        assert!(pages[path].contains(&format!(" id=\"{anchor}\"")), "{path}#{anchor}");
    }
}

#[tokio::test]
async fn errors_link_to_their_entry_in_the_manual() {
    let corpus = Corpus::new();
    let node = corpus.node().await;
    let error = get(&node, "/api/v1/search?q=(").await.json();
    let doc = format!("/{}", text(&error["doc"]));
    let (path, anchor) = doc.split_once('#').unwrap();
    let page = get(&node, path).await.text;
    assert!(attribute_values(&page, "id").contains(&anchor), "{doc}");
    assert!(page.contains(concat!("version ", env!("CARGO_PKG_VERSION"))));

    let error_page = get(&node, "/?q=(").await.text;
    let links = attribute_values(&error_page, "href");
    assert!(links.contains(&doc.as_str()) && links.contains(&"/docs"), "{links:?}");
}

#[tokio::test]
async fn old_paths_redirect_and_unknown_paths_are_not_found() {
    let corpus = Corpus::new();
    let node = corpus.node().await;
    let moved = get(&node, "/docs/secure.md").await;
    assert!(moved.status.is_redirection());
    assert_eq!(moved.headers["location"], "/docs/guides/tls.md");
    for path in ["/docs/%3Cb%3Emissing.md", "/docs/repository/Cargo.toml"] {
        let missing = get(&node, path).await;
        assert_eq!(missing.status, StatusCode::NOT_FOUND, "{path}");
        assert!(missing.text.contains("Page not found") && !missing.text.contains("<b>missing"));
    }
}

#[tokio::test]
async fn the_manual_can_be_searched() {
    let corpus = Corpus::new();
    let node = corpus.node().await;
    let found = get(&node, "/docs?q=ax-s004").await.text;
    assert!(attribute_values(&found, "href").contains(&"/docs/errors.md#ax-s004"), "{found}");
    let nothing = get(&node, "/docs?q=%3Cscript%3Ezzzz").await.text;
    assert!(nothing.contains("0 sections match") && !nothing.contains("<script>"), "{nothing}");
}

#[tokio::test]
async fn api_page_mentions_only_existing_routes() {
    let corpus = Corpus::new();
    let node = corpus.node().await;
    let description = get(&node, "/api/v1/openapi.json").await.json();
    let paths = description["paths"].as_object().unwrap().keys().map(String::as_str);
    let routes: BTreeSet<&str> = paths.chain(["/api/v1/openapi.json"]).collect();

    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/api.md");
    let page = std::fs::read_to_string(page).unwrap();
    let words = page.split(|c: char| !c.is_alphanumeric() && !"/{}%._-…".contains(c));
    // An ellipsis stands for a group of routes.
    let mentions = words
        .filter_map(|word| Some(word[word.find("/api/v1/")?..].trim_end_matches(['.', '/'])))
        .filter(|path| *path != "/api/v1" && !path.ends_with('…'));
    for path in mentions {
        assert!(
            routes.iter().any(|route| fits(route, path)),
            "api.md has {path}, which is no route"
        );
    }
}

/// Checks whether `path` is `route` with any values for its parameters.
fn fits(route: &str, path: &str) -> bool {
    let mut pairs = route.split('/').zip(path.split('/'));
    route.matches('/').count() == path.matches('/').count()
        && pairs.all(|(pattern, segment)| pattern == segment || pattern.starts_with('{'))
}
