//! Downloads of search results from the web UI.

use crate::support::*;
use ax_query_node::QueryNode;
use http::StatusCode;

/// More files and more lines than a search returns by default.
async fn many_matches() -> (Corpus, QueryNode) {
    let corpus = Corpus::new();
    let paths: Vec<String> = (0..60).map(|number| format!("f{number}.txt")).collect();
    let files: Vec<File<'_>> = paths.iter().map(|path| ("r", path.as_str(), "needle\n")).collect();
    corpus.write(0, &files).await;
    corpus.write(1, &[("s", "long.rs", &"=needle()\n".repeat(150))]).await;
    let node = corpus.node().await;
    (corpus, node)
}

#[tokio::test]
async fn csv_has_every_matching_line() {
    let (_corpus, node) = many_matches().await;
    let page = get(&node, "/?q=needle").await.text;
    assert!(page.contains("href=\"/export?q=needle&amp;format=csv\""), "{page}");
    let got = get(&node, "/export?q=needle&format=csv").await;
    assert_eq!(got.headers["content-type"], "text/csv; charset=utf-8");
    assert_eq!(got.headers["content-disposition"], "attachment; filename=\"results.csv\"");
    let rows: Vec<&str> = got.text.lines().collect();
    assert_eq!((rows[0], rows.len()), ("\u{feff}repo,path,branches,language,line,text,cut", 211));
    assert!(rows.contains(&r#""s","long.rs","main","Rust",150,"'=needle()",false"#), "{rows:?}");
}

#[tokio::test]
async fn select_exports_its_counts() {
    let (_corpus, node) = many_matches().await;
    let csv = get(&node, "/export?q=needle+select:repo").await.text;
    assert_eq!(csv, "\u{feff}name,num_files,num_lines\r\n\"r\",60,60\r\n\"s\",1,150\r\n");
    let json = get(&node, "/export?q=needle+select:repo+repo:s&format=jsonl").await.text;
    assert_eq!(json, "{\"name\":\"s\",\"num_files\":1,\"num_lines\":150}\n");
}

#[tokio::test]
async fn truncated_export_is_named_incomplete() {
    let (_corpus, node) = many_matches().await;
    let got = get(&node, "/export?q=needle+repo:r+count:3&format=jsonl").await;
    assert_eq!(got.text.lines().count(), 3);
    let disposition = "attachment; filename=\"results-incomplete.jsonl\"";
    assert_eq!(got.headers["content-disposition"], disposition);
}

#[tokio::test]
async fn invalid_request_gets_an_error_page_instead_of_a_file() {
    let (_corpus, node) = many_matches().await;
    for path in ["/export", "/export?q=lnag:c", "/export?q=needle&format=xlsx"] {
        let got = get(&node, path).await;
        assert_eq!(got.status, StatusCode::BAD_REQUEST, "{path}: {}", got.text);
        assert!(!got.headers.contains_key("content-disposition"), "{path}");
    }
}
