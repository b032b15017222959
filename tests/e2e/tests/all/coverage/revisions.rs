//! A revision means the same in searches, rewrites and monitors.

use crate::insight::{ax, repository, serve};
use ax_e2e::standalone::Standalone;

/// Returns the sorted first lines of the matching files, or the subjects of the matching commits.
async fn found(server: &Standalone, query: &str) -> String {
    let answer = server.api().search_all(query).await.unwrap();
    let files = answer["files"].as_array().unwrap().iter();
    let mut texts: Vec<_> = files
        .map(|file| {
            file["lines"][0]["text"].as_str().or(file["history"]["subject"].as_str()).unwrap()
        })
        .collect();
    assert_eq!(answer["summary"]["num_files"], texts.len(), "{query}");
    texts.sort_unstable();
    texts.join(" ")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exact_names_ranges_globs_and_alternatives_select_the_right_commits() {
    let folder = tempfile::tempdir().unwrap();
    let shop = repository(folder.path(), "shop", &[("same.py", "stable()\n")]).await;
    for number in 1..=4 {
        if number == 4 {
            shop.branch("fix-domain").await.unwrap();
        }
        shop.write("a.py", format!("call({number})\n")).unwrap();
        shop.commit(&format!("c{number}")).await.unwrap();
    }
    shop.checkout("main").await.unwrap();
    shop.git(&["tag", "v1", "main~2"]).await.unwrap();
    shop.git(&["tag", "-am", "Release", "v2", "main~1"]).await.unwrap();
    shop.git(&["tag", "fix-domain", "main~2"]).await.unwrap();
    let other = repository(folder.path(), "other", &[("b.py", "call(9)\n")]).await;
    other.git(&["branch", "upgrade-v1"]).await.unwrap();
    other.git(&["branch", "v2"]).await.unwrap();
    let server = serve(folder.path(), &[&other], &[]).await;
    assert_eq!(
        ax(&server, &["repos", "add", shop.path().to_str().unwrap(), "--history", "all", "--wait"])
            .await
            .0,
        0
    );
    server.api().wait_for_count("type:commit", 5, super::world::WITHIN).await.unwrap();

    for (query, expected) in [
        ("call rev:v1", "call(1) call(9)"),
        ("call rev:^v1$", "call(1)"),
        ("call rev:fix-domain", "call(1) call(4)"),
        ("call branch:upg..de", "call(9)"),
        ("call repo:shop -branch:v1", "call(3) call(4)"),
        ("call rev:v2", "call(2) call(9)"),
        ("call repo:shop branch:main", "call(3) call(4)"),
        ("call rev:*refs/tags/*", "call(1) call(2)"),
        ("stable rev:refs/tags/v?", "stable() stable()"),
        ("call repo:shop (rev:v1 or rev:HEAD or rev:v2~0)", "call(1) call(2) call(3)"),
        ("type:commit rev:v1..main", "c2 c3"),
        ("type:diff call rev:v2..", "c3"),
        ("type:commit rev:main..v1", ""),
        ("type:commit (rev:v1..v2 or rev:main..fix-domain)", "c2 c4"),
        ("type:commit (rev:v1 or rev:v2..main)", "First c1 c3"),
        ("type:commit rev:refs/tags/*", "First c1 c2"),
    ] {
        assert_eq!(found(&server, query).await, expected, "{query}");
    }
    for (arguments, status, expected) in [
        (&["search", "call rev:v1..v2"][..], 2, "add type:diff"),
        (&["search", "type:commit repo:shop rev:main -rev:v1"], 2, "cannot be negated"),
        (&["search", "call repo:shop rev:v1|v2"], 2, "(rev:A or rev:B)"),
        (&["search", "type:commit rev:v1..nope"], 2, "has the range"),
        (&["search", "sym:nothing rev:v1"], 2, "v1 of shop was not searched"),
        (&["search", "type:diff call repo:other"], 2, "history is not indexed"),
        (&["search", "type:diff call|ring"], 1, "As a regular expression, 4 commits"),
        (&["search", "repo:shop stable or call"], 0, "(stable or call)"),
        (&["rewrite", "call($A)", "ring($A)", "--filter", "repo:shop branch:main"], 0, "+ring(3)"),
        (&["monitors", "add", "a", "call branch:main"], 0, "^main$"),
        (&["monitors", "add", "b", "call|ring"], 0, "As a regular expression"),
        (&["monitors", "add", "c", "call repo:shpo"], 0, "selects no git repository"),
        (&["monitors", "add", "d", "call branch:mian"], 0, "matches branch:mian"),
    ] {
        let (code, text) = ax(&server, arguments).await;
        assert!(code == status && text.contains(expected), "{arguments:?}: {code} {text}");
    }

    other.git(&["tag", "fix"]).await.unwrap();
    server.api().wait_for_count("call rev:fix", 2, super::world::WITHIN).await.unwrap();

    let path = other.path().to_str().unwrap();
    assert_eq!(ax(&server, &["repos", "add", path, "--branch", "main", "--wait"]).await.0, 0);
    for arguments in [
        &["search", "call rev:refs/heads/upgrade-v1"][..],
        &["search", "type:structural call($A) branch:upgrade-v1"],
        &["rewrite", "call($A)", "ring($A)", "--filter", "branch:upgrade-v1"],
    ] {
        let (code, text) = ax(&server, arguments).await;
        assert!(code == 2 && text.contains("not indexed"), "{arguments:?}: {code} {text}");
    }
}
