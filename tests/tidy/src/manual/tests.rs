use super::*;

fn tree(files: &[(&str, &str)]) -> Tree {
    Tree {
        files: files.iter().map(|(path, text)| File::new(*path, *text)).collect(),
        paths: files.iter().map(|(path, _)| (*path).to_owned()).collect(),
    }
}

#[test]
fn dead_links_and_anchors_are_reported() {
    let target = "# Use `ax x`, twice\n## Step\n## Step\ntext <a id=\"own\"></a>\n";
    let count = |link: &str| {
        links_resolve(&tree(&[("docs/a/b.md", link), ("docs/c.md", target), ("libs/d/e.rs", "")]))
            .len()
    };
    for good in [
        "[x](../c.md#use-ax-x-twice) [x](../c.md#step-1) [x](../c.md#own)",
        "# Top\n[x](#top) [x](../../libs/d) [x](https://example.org/missing.md)",
        "`[x](missing.md)`\n```\n[x](missing.md)\n```",
    ] {
        assert_eq!(count(good), 0, "{good}");
    }
    for bad in ["[x](c.md)", "[x](../c.md#step-2)", "[x](#top)", "![x](x.png)", "[x](../../../x)"] {
        assert_eq!(count(bad), 1, "{bad}");
    }
}

#[test]
fn missing_page_is_reported_outside_test_code() {
    let count = |path: &str, text: &str| {
        mentioned_pages_exist(&tree(&[(path, text), ("docs/a.md", "# Top")])).len()
    };
    assert_eq!(count("libs/a/src/b.rs", "// See docs/a.md. Or /docs/a.md#top."), 0);
    assert_eq!(count("libs/a/src/b.rs", "// See docs/b.md. Or docs/a.md#other."), 2);
    assert_eq!(count("helm/a.yaml", "url: https://example.org/blob/main/docs/b.md"), 1);
    assert_eq!(count("libs/a/src/b.rs", "#[cfg(test)]\nmod tests {\n// docs/b.md\n}\n"), 0);
    assert_eq!(count("libs/a/tests/b.rs", "// docs/b.md"), 0);
    assert_eq!(count("tests/released/1/a.proto", "// docs/b.md"), 0);
}

#[test]
fn page_that_is_not_in_the_summary_is_reported() {
    let files = [(SUMMARY, "- [A](a.md)"), ("docs/a.md", ""), ("docs/b.md", ""), ("README.md", "")];
    assert_eq!(
        pages_are_in_the_summary(&tree(&files)),
        ["docs/b.md: add this page to docs/SUMMARY.md"]
    );
}

#[test]
fn table_words_are_limited_outside_the_reference() {
    let table = "| one |\n|---|\n| two |\n";
    let passes = |path: &str, prose: &str| {
        tables_hold_few_words(&tree(&[(path, table), ("docs/prose.md", prose)])).is_empty()
    };
    assert!(passes("docs/a.md", "1 2 3 4 5 6 7 8"));
    assert!(!passes("docs/a.md", "1 2 3 4 5 6 7"));
    assert!(passes("docs/reference/a.md", "1") && passes("docs/errors.md", "1"));
}
