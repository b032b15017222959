//! A file's other versions and identical copies are one result, on the page and with `group`.

use crate::support::*;
use ax_engine::SegmentBuilder;
use ax_model::BranchHead;
use ax_query_node::QueryNode;
use http::StatusCode;
use serde_json::json;

const DEFINITION: &str = "package a\nfunc RetryPolicy() {}\n";

/// `shop:retry.go` differs on five topic branches, and has a vendored copy.
async fn shop() -> (Corpus, QueryNode) {
    let corpus = Corpus::new();
    let fill = |builder: &mut SegmentBuilder| {
        let (mut record, mut versions) = (repository("shop"), vec![doc(Ok(DEFINITION))]);
        for number in 1..=5 {
            let name = format!("topic{number}");
            let text = format!("{DEFINITION}func try{number}() {{ RetryPolicy() }}\n");
            let mut version = doc(Ok(&text));
            version.version.branches = vec![name.clone()];
            versions.push(version);
            record.branches.push(BranchHead { name, commit: "ab".into() });
        }
        builder.repository(&record);
        builder.put(&key("shop", "retry.go"), versions).unwrap();
    };
    corpus.write_with(0, 2, fill).await;
    corpus.write(0, &[("shop", "use.go", "package a\nfunc run() { RetryPolicy() }\n")]).await;
    corpus.write(0, &[("app", "vendor/shop/retry.go", DEFINITION)]).await;
    let node = corpus.node().await;
    (corpus, node)
}

#[tokio::test]
async fn api_groups_only_on_request_and_counts_every_file() {
    let (_corpus, node) = shop().await;
    let plain = get(&node, "/api/v1/search?q=RetryPolicy").await.json();
    assert_eq!(files_of(&plain).len(), 8);
    assert_eq!(plain["files"][0]["branch"], "main");
    assert!(plain["files"][0].get("copies").is_none(), "{plain}");

    let grouped = get(&node, "/api/v1/search?q=RetryPolicy&group").await.json();
    assert_eq!(files_of(&grouped), ["shop:retry.go", "shop:use.go"]);
    assert_eq!(grouped["summary"]["num_files"], 8);
    assert_eq!(grouped["summary"]["num_lines"], 13);
    let first = &grouped["files"][0];
    assert_eq!(first["lines"], plain["files"][0]["lines"]);
    assert_eq!(first["other_versions"].as_array().unwrap().len(), 5);
    assert_eq!(first["other_versions"][0]["num_matched_lines"], 2);
    let copy = json!({
        "repo": "app", "path": "vendor/shop/retry.go", "branches": ["main"],
        "blob": first["blob"], "num_matched_lines": 1
    });
    assert_eq!(first["copies"], json!([copy]));
}

#[tokio::test]
async fn invalid_use_of_group_is_rejected() {
    let (_corpus, node) = shop().await;
    let got = get(&node, "/api/v1/search?q=RetryPolicy&group=maybe").await;
    assert_eq!(got.status, StatusCode::BAD_REQUEST);
    let stream = get(&node, "/api/v1/search/stream?q=RetryPolicy&group").await.text;
    assert!(stream.contains("unknown parameter `group`"), "{stream}");
}

#[tokio::test]
async fn page_shows_one_result_with_links_to_its_duplicates() {
    let (_corpus, node) = shop().await;
    let page = get(&node, "/?q=RetryPolicy").await.text;
    assert_eq!(page.matches("<article").count(), 2, "{page}");
    for expected in [
        "<summary>Also on 5 branches, with changes</summary>",
        "href=\"/file?repo=shop&amp;path=retry.go&amp;branch=topic3&amp;blob=",
        "<summary>Also in 1 identical copy</summary>",
        ">app vendor/shop/retry.go (main)</a>",
    ] {
        assert!(page.contains(expected), "{expected}: {page}");
    }
    assert!(!page.contains("Show more files"), "{page}");
}

#[tokio::test]
async fn page_is_full_even_if_the_best_files_are_all_copies() {
    let corpus = Corpus::new();
    let forks: Vec<String> = (0..60).map(|number| format!("fork{number}")).collect();
    let paths: Vec<String> = (0..30).map(|number| format!("tests/{number}.txt")).collect();
    let copies = forks.iter().map(|repo| (repo.as_str(), "a.txt", "needle\n"));
    let others = paths.iter().map(|path| ("r", path.as_str(), "needle\n"));
    corpus.write(0, &copies.chain(others).collect::<Vec<_>>()).await;
    let node = corpus.node().await;
    let page = get(&node, "/?q=needle").await.text;
    assert_eq!(page.matches("<article").count(), 25, "{page}");
    for expected in ["Also in 59 identical copies", "And 9 more files", "Show more files"] {
        assert!(page.contains(expected), "{expected}: {page}");
    }
    let rest = get(&node, "/?q=needle&limit=50&from=25").await.text;
    assert_eq!(rest.matches("<article").count(), 6, "{rest}");
}

#[tokio::test]
async fn grouped_page_is_full_however_many_copies_there_are() {
    for num_copies in [10, 2000] {
        // The short files with many copies rank before the others.
        let (corpus, long) = (Corpus::new(), "// and more words\n".repeat(20));
        let copies = (0..6).flat_map(|file| {
            (0..num_copies)
                .map(move |copy| (format!("d{copy}/f{file}.txt"), format!("needle {file}\n")))
        });
        let others = (0..60)
            .map(|file| (format!("a/b/c/d/other{file}.txt"), format!("{long}a needle {file}\n")));
        let files: Vec<_> = copies.chain(others).collect();
        let files: Vec<_> =
            files.iter().map(|(path, text)| ("r", path.as_str(), text.as_str())).collect();
        corpus.write(0, &files).await;
        let node = corpus.node().await;
        let grouped = get(&node, "/api/v1/search?q=needle&group").await.json();
        assert_eq!((files_of(&grouped).len(), &grouped["summary"]["more"]), (50, &json!(true)));
        let all = get(&node, "/api/v1/search?q=needle&group&limit=100").await.json();
        assert_eq!(files_of(&all).len(), 66);
        assert_eq!(get(&node, "/?q=needle").await.text.matches("<article").count(), 25);
    }
}
