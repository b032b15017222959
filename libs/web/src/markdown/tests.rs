use super::*;
use proptest::prelude::*;

const BASE: Base<'static> = Base { repo: "r", path: "docs/a.md", branch: "dev" };

fn rendered(source: &str) -> String {
    to_html(BASE, source).unwrap()
}

#[test]
fn markdown_becomes_html() {
    for (source, expected) in [
        (
            "# A `b`\n# A b",
            r#"<h2 id="user-content-a-b">A <code>b</code></h2><h2 id="user-content-a-b-1">A b</h2>"#,
        ),
        ("> [!TIP]\n> a", "<blockquote><p><strong>Tip</strong></p><p>a</p></blockquote>"),
        ("---\na: b\n---\nc", "<pre tabindex=\"0\"><code>a: b\n</code></pre><p>c</p>"),
        ("a\n\n---\n*b*\n\n---\nc", "<p>a</p><hr><p><em>b</em></p><hr><p>c</p>"),
        (
            "(https://a.org/b_(c)).",
            r#"<p>(<a href="https://a.org/b_(c)">https://a.org/b_(c)</a>).</p>"#,
        ),
        (
            "[www.a.org](#) `www.a.org`",
            r##"<p><a href="#">www.a.org</a> <code>www.a.org</code></p>"##,
        ),
        (
            "a[^1]\n\n[^1]: b",
            r##"<p>a<sup><a href="#user-content-fn-1">1</a></sup></p><blockquote id="user-content-fn-1"><sup>1</sup><p>b</p></blockquote>"##,
        ),
        ("- [x] *a*", "<ul><li>☑ <em>a</em></li></ul>"),
        (
            "| a |\n|--:|\n| b |",
            r#"<table tabindex="0"><tr><th>a</th></tr><tr><td>b</td></tr></table>"#,
        ),
        ("```\n<b>\n```", "<pre tabindex=\"0\"><code>&lt;b&gt;\n</code></pre>"),
    ] {
        assert_eq!(rendered(source), expected);
    }
}

#[test]
fn links_stay_in_the_repository_and_on_the_branch() {
    for (url, expected) in [
        ("b.md#Use", "/file?repo=r&path=docs/b.md&branch=dev&view=preview#user-content-use"),
        ("b.md#L2-L3", "/file?repo=r&path=docs/b.md&branch=dev#L2-L3"),
        ("../src/a%20b.c?raw=1", "/file?repo=r&path=src/a%20b.c&branch=dev"),
        ("/account", "/file?repo=r&path=account&branch=dev"),
        ("./", "/tree?repo=r&path=docs&branch=dev"),
        ("#status", "#user-content-status"),
        ("HTTPS://example.org/a", "HTTPS://example.org/a"),
        ("//example.org/a", "https://example.org/a"),
        ("../../a", ""),
        (" JavaScript:alert(1)", ""),
        ("java\tscript:alert(1)", ""),
        ("data:text/html,a", ""),
    ] {
        assert_eq!(BASE.link(url).unwrap_or_default(), expected, "{url}");
    }
}

#[test]
fn only_images_of_the_repository_are_loaded() {
    for (source, expected) in [
        (
            "![a \"b\"](c.png)",
            r#"<p><img src="/file/image?repo=r&amp;path=docs/c.png&amp;branch=dev" alt="a &quot;b&quot;" loading="lazy"></p>"#,
        ),
        ("![CI](https://x.example/a)", r#"<p><a href="https://x.example/a">CI</a></p>"#),
        ("[![CI](//x.example/a)](#b)", r##"<p><a href="#user-content-b">CI</a></p>"##),
    ] {
        assert_eq!(rendered(source), expected);
    }
}

#[test]
fn raw_html_keeps_only_harmless_elements_and_attributes() {
    for (source, expected) in [
        ("<P ALIGN=center onclick='x'>a&nbsp;b</p>", "<p data-centred>a&nbsp;b</p>"),
        ("<script>alert(1)</script>", ""),
        ("<!-- a > b -->", ""),
        ("a <a href=\"javascript:x\" id=q>b", r#"<p>a <a id="user-content-q">b</a></p>"#),
        ("</div></main><form><input>a", "a"),
        ("<div><b>a</div>b", r#"<span class="division"><b>a</b></span>b"#),
        ("<div a=\"", "&lt;div a=&quot;"),
        ("<details>\n\na\n\n</details>", "<details>\n<p>a</p></details>"),
    ] {
        assert_eq!(rendered(source).trim_end(), expected, "{source}");
    }
}

#[test]
fn document_that_is_nested_too_deeply_is_not_rendered() {
    assert_eq!(to_html(BASE, &"<div>".repeat(MAX_DEPTH + 1)), None);
}

proptest! {
    #[test]
    fn any_input_gives_balanced_elements_from_the_list(
        source in "(<|</|>|<div>|</div>|<b |<a href=|<svg |script|onload=|\"|'|=|é| |\n\n|\\*|# |- |!\\[|\\]\\(|\\)){0,30}",
    ) {
        let html = rendered(&source);
        let mut open = Vec::new();
        for rest in html.split('<').skip(1) {
            let name = rest.split([' ', '>']).next().unwrap();
            let outside_values: String = rest.split('>').next().unwrap().split('"').step_by(2).collect();
            prop_assert!(!outside_values.contains("onload"), "{}", html);
            if let Some(name) = name.strip_prefix('/') {
                prop_assert_eq!(open.pop(), Some(name));
            } else if !["br", "hr", "img"].contains(&name) {
                let is_listed = ELEMENTS.split(' ').chain(HEADINGS).any(|it| it == name);
                prop_assert!(is_listed || name == "a" || name == "span", "{}", html);
                open.push(name);
            }
        }
        prop_assert!(open.is_empty(), "{}", html);
    }
}
