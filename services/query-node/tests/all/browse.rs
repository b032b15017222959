//! Directories, the file finder, the symbols tab, and links to versions that no longer exist.

use crate::support::*;
use ax_proto::search::PathQuestion;
use ax_query_node::QueryNode;
use ax_search::lookups::Lookups;
use http::StatusCode;

async fn shop() -> (Corpus, QueryNode) {
    let corpus = Corpus::new();
    let code = "fn parse_config() {}\nfn lock() {}\nstruct SpinLock;\n";
    corpus
        .write(0, &[("r", "src/main.rs", code), ("r", "old/main.c", ""), ("r", "src.txt", "")])
        .await;
    corpus
        .write(
            1,
            &[("r", "src/test/domain.go", "func lockTest() {}"), ("r2", "main/ze\u{301}", "")],
        )
        .await;
    let change = |builder: &mut ax_engine::SegmentBuilder| {
        let mut on_dev = doc(Ok("fn lock_dev() {}"));
        on_dev.version.branches = vec!["dev".into()];
        builder.put(&key("r", "old/main.c"), vec![on_dev]).unwrap();
    };
    corpus.write_with(0, 1, change).await;
    let node = corpus.node().await;
    (corpus, node)
}

#[tokio::test]
async fn paths_of_a_branch_are_listed_across_all_shards() {
    let (_corpus, node) = shop().await;
    let main = || PathQuestion { repo: "r".into(), branch: "main".into(), ..Default::default() };
    for (question, expected) in [
        (main(), "src.txt src/"),
        (PathQuestion { branch: "dev".into(), ..main() }, "old/"),
        (PathQuestion { after: "src.txt".into(), ..main() }, "src/"),
        (PathQuestion { after: "src/".into(), ..main() }, ""),
        (PathQuestion { folder: "src/".into(), ..main() }, "src/main.rs src/test/"),
        (PathQuestion { glob: "*.go".into(), ..main() }, "src/test/domain.go"),
        (PathQuestion { letters: "MAIN".into(), ..main() }, "src/main.rs src/test/domain.go"),
        (PathQuestion { letters: "go st\\dm".into(), ..main() }, "src/test/domain.go"),
        (
            PathQuestion { letters: "m*z\u{e9}".into(), repo: String::new(), ..main() },
            "main/ze\u{301}",
        ),
    ] {
        let found = Lookups::new(&node.root()).paths(question.clone()).await.unwrap().found;
        let paths: Vec<_> = found.into_iter().map(|entry| entry.path).collect();
        assert_eq!(paths.join(" "), expected, "{question:?}");
    }
}

#[tokio::test]
async fn symbols_tab_accepts_any_query() {
    let (_corpus, node) = shop().await;
    for (query, expected) in [
        ("config+parse", "parse_config"),
        ("sym:lock+branch:main", "lock lockTest SpinLock"),
        ("lock+-file:test+-lang:c", "lock SpinLock"),
        ("lock+-spin+-dev+count:9", "lock lockTest"),
        ("(spin+or+config)+size:%3E1", "SpinLock parse_config"),
        ("lang:go", "lockTest"),
        ("%5Elock$", "lock"),
        ("max(a,+b);", ""),
    ] {
        let page = get(&node, &format!("/symbols?q={query}")).await;
        assert_eq!(page.status, StatusCode::OK, "{query}: {}", page.text);
        let names = page
            .text
            .split("data-result")
            .skip(1)
            .map(|result| result.split(['<', '>']).nth(3).unwrap());
        assert_eq!(names.collect::<Vec<_>>().join(" "), expected, "{query}");
    }
}

#[tokio::test]
async fn link_to_a_missing_version_shows_the_current_one_with_a_notice() {
    let (_corpus, node) = shop().await;
    let got = get(&node, "/name?repo=r&path=src/main.rs&blob=00ff&line=2&col=5").await;
    assert_eq!(got.headers["location"], "/file?repo=r&path=src/main.rs&blob=00ff#L2");
    let page = get(&node, "/file?repo=r&path=src/main.rs&blob=00ff").await.text;
    assert!(page.contains("This is the current version") && page.contains("SpinLock"), "{page}");
    let blob = get(&node, "/api/v1/file?repo=r&path=src/main.rs").await.json()["blob"].clone();
    let same =
        get(&node, &format!("/file?repo=r&path=src/main.rs&commit=00&blob={}", text(&blob))).await;
    assert!(same.status == StatusCode::OK && !same.text.contains("current version"));
}

#[tokio::test]
async fn filters_alone_count_no_lines() {
    let (_corpus, node) = shop().await;
    assert!(get(&node, "/?q=file:main").await.text.contains("\"totals\"><b>4</b> files"));
}

#[tokio::test]
async fn a_file_of_a_remote_links_to_its_lines_at_the_code_host() {
    let corpus = Corpus::new();
    let home = ax_model::Router::new(SHARDS).home_of_repo(&key("r", "a.rs").repo).0;
    let source = "https://gitlab.example.org/acme/shop.git".into();
    let info = ax_model::RepositoryInfo { source, ..repository("r") };
    corpus.write_with(home, 1, |builder| builder.repository(&info)).await;
    corpus.write(0, &[("r", "a.rs", "x\n")]).await;
    let page = get(&corpus.node().await, "/file?repo=r&path=a.rs").await.text;
    let link =
        r##"data-lines="#LFROM-TO" href="https://gitlab.example.org/acme/shop/-/blob/c0ffee"##;
    assert!(page.contains(link), "{page}");
}

#[tokio::test]
async fn file_page_explains_missing_highlights() {
    let (_corpus, node) = shop().await;
    let page = async |q: &str| get(&node, &format!("/file?repo=r&path=src/main.rs&q={q}")).await;
    let marked = page("lock").await.text;
    assert!(marked.contains("<mark") && !marked.contains("not highlighted"), "{marked}");
    // The query has the maximum number of words, so adding the repository and path filters makes it
    // fail.
    let words: Vec<_> = (0..1_000).map(|number| format!("w{number}")).collect();
    let unmarked = page(&words.join("+")).await;
    assert_eq!(unmarked.status, StatusCode::OK);
    assert!(unmarked.text.contains("Matches are not highlighted: "), "{}", unmarked.text);
    assert!(unmarked.text.contains("parse_config"), "{}", unmarked.text);
}

#[tokio::test]
async fn snippets_are_in_line_order_and_a_docstring_is_not_highlighted_as_code() {
    let corpus = Corpus::new();
    let code =
        "\"\"\"Tools.\n\n\nreturn needle if possible\n\n\n\"\"\"\n\n\ndef needle():\n    pass\n";
    corpus.write(0, &[("r", "a.py", code)]).await;
    let node = corpus.node().await;
    let page = get(&node, "/?q=needle").await.text;
    assert!(page.find(">4</a>").unwrap() < page.find(">10</a>").unwrap(), "{page}");
    // Highlighting has a time limit, which a busy machine can exceed.
    eventually("the docstring is a string", || async {
        let page = get(&node, "/?q=needle").await.text;
        page.contains("<span class=\"s\">return </span><mark>needle</mark>")
    })
    .await;
}

#[tokio::test]
async fn markdown_has_a_preview_and_only_images_are_served_as_images() {
    let corpus = Corpus::new();
    let files = [("r", "docs/a.md", "# Title\n"), ("r", "a.svg", "<svg/>"), ("r", "a.html", "<b>")];
    corpus.write(0, &files).await;
    let node = corpus.node().await;
    let source = get(&node, "/file?repo=r&path=docs/a.md").await.text;
    assert!(source.contains("id=\"L1\"") && source.contains("view=preview\">Preview"), "{source}");
    let preview = get(&node, "/file?repo=r&path=docs/a.md&view=preview").await.text;
    assert!(preview.contains("<h2 id=\"user-content-title\">Title</h2>"), "{preview}");
    let image = get(&node, "/file/image?repo=r&path=a.svg").await;
    assert_eq!(image.headers["content-type"], "image/svg+xml");
    assert!(image.headers["content-security-policy"].to_str().unwrap().ends_with("sandbox"));
    assert_eq!(get(&node, "/file/image?repo=r&path=a.html").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn repository_page_has_readme_commit_and_languages_without_history() {
    let corpus = Corpus::new();
    let home = ax_model::Router::new(SHARDS).home_of_repo(&key("r", "a.rs").repo).0;
    corpus.write_with(home, 1, |builder| builder.repository(&repository("r"))).await;
    let files =
        [("r", "ReadMe.md", "*Hi*\n"), ("r", "src/README", "*Hi*\n"), ("r", "a.rs", "fn a() {}\n")];
    corpus.write(0, &files).await;
    let node = corpus.node().await;
    let page = get(&node, "/tree?repo=r&branch=main").await.text;
    for part in ["<em>Hi</em>", "<code>c0ffee</code>", "Rust</a> <small>1 file<", "View on"] {
        assert!(page.contains(part), "{part}: {page}");
    }
    let got = get(&node, "/file?repo=r&path=src&branch=main").await;
    assert_eq!(got.headers["location"], "/tree?repo=r&path=src&branch=main");
    let page = get(&node, "/tree?repo=r&path=src&branch=main").await.text;
    assert!(page.contains("<pre>*Hi*") && !page.contains("id=\"overview\""), "{page}");
}

#[tokio::test]
async fn opensearch_uses_the_origin_of_the_request_without_a_public_url() {
    let (_corpus, node) = shop().await;
    let request = http::Request::get("/assets/opensearch.xml")
        .header("host", "search.example:8443")
        .header("x-forwarded-proto", "https");
    let got = send(&node, request.body(axum::body::Body::empty()).unwrap()).await;
    let template = "template=\"https://search.example:8443/?q={searchTerms}\"";
    assert!(got.text.contains(template), "{}", got.text);
}
