//! `type:structural` and `ax rewrite`.

use super::{ax, column, repository, serve};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn patterns_match_code_and_unparsed_files_are_reported() {
    let folder = tempfile::tempdir().unwrap();
    let deep = format!("same({0}1{1}, {0}1{1})\n", "[".repeat(5_000), "]".repeat(5_000));
    let repo = repository(
        folder.path(),
        "shop",
        &[
            ("a.c", "void f() {\n  zfree(\n    p);\n  // zfree(q)\n  zfree(a, b);\n}\n"),
            ("a.go", "package a\nfunc f() { fmt.Println(1) }\n"),
            ("a.php", "<?php\nFOREACH ($all as $one) { f(); }\n"),
            ("a.py", "same(a, b)\nsame(a, a)\n"),
            ("deep.py", &deep), ("a.js", "last(1, 2,);\n"), ("A.java", "class A {\n  public static void f(List<B> b) {\n    try { g(); }\n    catch (E e) { throw new E(1); }\n  }\n}\n"),
            ("a.txt", "zfree(p)\n"),
        ],
    )
    .await;
    repo.write("a.go", "package a\n\nfunc f() { fmt.Println(1) }\n").unwrap();
    repo.commit("Second").await.unwrap();
    let server = serve(folder.path(), &[&repo], &[]).await;
    for (query, path, lines) in [
        ("zfree($A)", "a.c", "2 3"),
        ("lang:c zfree($$$A)", "a.c", "2 3 5"),
        ("fmt.Println($A) lang:go", "a.go", "3"),
        ("fmt.Println($A) rev:main~1", "a.go", "2"),
        ("foreach ($A as $one) { $$$B } lang:php", "a.php", "2"),
        ("same($A, $A)", "a.py", "2"),
        ("catch (E $E) { $$$B }", "A.java", "4"),
        ("List<$T> (lang:java or lang:go) -(file:x)", "A.java", "2"),
    ] {
        let found = server.api().search(&format!("type:structural {query}"), &[]).await.unwrap();
        assert_eq!(column(&found["files"], "path"), path, "{query}");
        assert_eq!(column(&found["files"][0]["lines"], "number"), lines, "{query}");
        let summary = found["summary"].to_string();
        assert!(
            summary.contains("Parsed in") && summary.contains("shop:deep.py") == (path == "a.py"),
            "{summary}"
        );
    }
    for (arguments, cause) in [
        (&["search", "type:structural zfree($A lang:c"][..], "not valid code"),
        (&["rewrite", "same($A, $A)", "True"], "the search was partial"),
        (&["rewrite", "g($$$A)", "g($$$A, 1)"], "syntax error in line 3"),
        (&["rewrite", "last($$$A)", "last($$$A, 3)"], "empty argument"),
        (&["rewrite", "zfree($$$A)", "free($A)"], "does not capture"),
        (&["rewrite", "--regex", "z(free)", "$1_now"], "does not capture"),
    ] {
        let (status, text) = ax(&server, arguments).await;
        assert!(status == 2 && text.contains(cause), "{text}");
    }
    for (pattern, replacement, expected) in [
        ("throw new E($A)", "throw new F($A)", "{ throw new F(1); }"),
        (
            "public void f($A $B) { $$$C }",
            "public int f($A $B) { $$$C }",
            "A.java:2: this replacement drops `static`",
        ),
    ] {
        let text = ax(&server, &["rewrite", pattern, replacement]).await.1;
        assert!(text.contains(expected), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn git_applies_the_patches_however_files_were_saved() {
    let folder = tempfile::tempdir().unwrap();
    let files = [
        ("plain.py", "old(1)\nold(2)\n"),
        ("windows.py", "x = 1\r\nold(1)\r\n"),
        ("marked.py", "\u{feff}old('é')\r\n"),
        ("my dir/größe \"1\".py", "old(1)"),
        ("a b.py", "old(1)\n"),
    ];
    let (shop, web) = (
        repository(folder.path(), "shop", &files).await,
        repository(folder.path(), "web", &files).await,
    );
    let mixed = repository(folder.path(), "mixed", &[("a.py", "x = 1\r\nold(1)\n")]).await;
    let server = serve(folder.path(), &[&shop, &web, &mixed], &[]).await;
    let (status, text) = ax(&server, &["rewrite", "old($A)", "new($A)"]).await;
    assert!(status == 2 && text.contains("cannot rewrite mixed:a.py"), "{text}");

    for (repo, name, change) in [
        (&shop, "shop", &["old($A)", "new($A)"][..]),
        (&web, "web", &["--regex", r"^old(\(.*)$", "new${1}"]),
    ] {
        let output = format!("{}/{name}-patches", folder.path().display());
        let (status, text) =
            ax(&server, &[&["rewrite", "-f", "-repo:mixed", "-o", &output], change].concat()).await;
        assert!(
            status == 0 && text.contains("12 replacements in 10 files of 2 repositories"),
            "{text}"
        );
        repo.git(&["apply", &format!("{output}/{name}.patch")]).await.unwrap();
        for (path, before) in files {
            assert_eq!(
                std::fs::read_to_string(repo.path().join(path)).unwrap(),
                before.replace("old", "new")
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stream_with_an_early_page_has_each_file_once_and_in_rank_order() {
    let folder = tempfile::tempdir().unwrap();
    let repo = repository(folder.path(), "shop", &[("a.txt", "")]).await;
    for number in 0..400 {
        repo.write(
            &format!("{number}.go"),
            format!("package a\nfunc f() {{\n{}}}\n", "old(1)\n".repeat(1 + number % 30)),
        )
        .unwrap();
    }
    repo.commit("Second").await.unwrap();
    let server = serve(folder.path(), &[&repo], &[]).await;
    let query = "type:structural old($A)";
    for size in [("all", "true"), ("limit", "200")] {
        let whole = server.api().search(query, &[size]).await.unwrap();
        let (_, events) =
            server.api().get_text("/api/v1/search/stream", &[("q", query), size]).await.unwrap();
        let data = events.lines().filter_map(|line| line.strip_prefix("data: "));
        let mut files: Vec<serde_json::Value> =
            data.map(|it| serde_json::from_str(it).unwrap()).collect();
        let summary = files.pop().unwrap();
        assert!(
            summary["partial"] == false && summary.to_string().contains("Parsed in Go"),
            "{summary}"
        );
        assert_eq!(column(&files.into(), "path"), column(&whole["files"], "path"));
    }
}
