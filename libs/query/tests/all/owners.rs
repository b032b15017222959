//! The `owner:` filter, and the syntax of CODEOWNERS files.

use ax_query::{Atom, Expr, Limits, corrections, interpret, owner_rules, parse};

const GITHUB: &str = ".github/CODEOWNERS";
const GITLAB: &str = ".gitlab/CODEOWNERS";

/// Returns those of the comma-separated `paths` that the file `text` assigns to `owner`.
fn owned(location: &str, text: &str, owner: &str, paths: &str) -> String {
    let query = parse(&format!("owner:{owner}"), &Limits::default()).unwrap();
    let owner = query.owners()[0];
    let rules = owner_rules(location, text, owner);
    let attached = query.with_owner_rules(&[("shop", owner, rules.as_str())]);
    let Expr::Atom(Atom::Property(ax_query::PropertyFilter::Owner(filter))) = &attached.expr else {
        panic!("{attached}")
    };
    assert!(!paths.split(',').any(|path| filter.holds("other", path.as_bytes())));
    let found: Vec<&str> =
        paths.split(',').filter(|path| filter.holds("shop", path.as_bytes())).collect();
    found.join(",")
}

fn canonical(text: &str) -> String {
    interpret(text, &Limits::default()).unwrap().query.to_string()
}

#[test]
fn patterns_follow_each_hosts_rules() {
    // The pattern, the paths to try, and the paths that match on GitHub and on GitLab.
    for (pattern, paths, on_github, on_gitlab) in [
        ("*", "a,b/.c", "a,b/.c", "a,b/.c"),
        ("*.js", "a.js,b/c.js,a.jsx,a.JS", "a.js,b/c.js", "a.js,b/c.js"),
        ("apps/", "apps,apps/a,x/apps/b/c", "apps/a,x/apps/b/c", "apps/a,x/apps/b/c"),
        ("/docs/", "docs/a/b,x/docs/a", "docs/a/b", "docs/a/b"),
        ("/docs", "docs,docs/a,docs2", "docs,docs/a", "docs"),
        ("docs/*", "docs/a,docs/a/b,x/docs/a", "docs/a", "docs/a,x/docs/a"),
        ("/docs/**", "docs,docs/a,docs/a/b", "docs/a,docs/a/b", "docs/a"),
        ("/a/**/b.md", "a/b.md,a/x/y/b.md,b.md", "a/b.md,a/x/y/b.md", "a/b.md,a/x/y/b.md"),
        ("**/logs", "logs/a,x/logs/a,x/logs", "logs/a,x/logs/a,x/logs", "x/logs"),
        ("/?a*b", "éab,xabab,ab,xa/b", "éab,xabab", "éab,xabab"),
        ("/v[1-3]", "v2,v4,v[1-3]", "v[1-3]", "v2"),
        ("/v[!1]", "v1,v2", "", "v2"),
        (r"/a\ b/", "a b/c,a/c", "a b/c", "a b/c"),
        (r"\#a", "#a", "", "#a"),
    ] {
        let text = format!("{pattern} @ann\n");
        assert_eq!(owned(GITHUB, &text, "@ann", paths), on_github, "{pattern} on GitHub");
        assert_eq!(owned(GITLAB, &text, "@ann", paths), on_gitlab, "{pattern} on GitLab");
    }
}

#[test]
fn last_matching_rule_wins() {
    let text = "\u{feff}* @Acme/All\n# * @bob\n/web/ @acme/web ann@example.org\n/web/vendor/\n\
                *.md @acme/all\n";
    let paths = "a.rs,web/a.js,web/a.md,web/vendor/b.js";
    for location in [GITHUB, GITLAB] {
        for (owner, expected) in [
            ("@ACME/all", "a.rs,web/a.md"),
            ("@acme/web", "web/a.js"),
            ("ann@example.org", "web/a.js"),
            ("*", "a.rs,web/a.js,web/a.md"),
            ("@acme", ""),
            ("@bob", ""),
        ] {
            assert_eq!(owned(location, text, owner, paths), expected, "{owner} in {location}");
        }
    }
}

#[test]
fn comments_and_malformed_lines_follow_each_hosts_rules() {
    let text = "* @ann\n/a @bob # ask @ann\n/b bob @bob\n!/c\n";
    assert_eq!(owned(GITHUB, text, "@ann", "a,b,c"), "b,c");
    assert_eq!(owned(GITLAB, text, "@ann", "a,b,c"), "a");
}

#[test]
fn gitlab_sections_are_evaluated_separately() {
    let text = "* @all\n[Docs][2] @docs\n*.md\n/legal/ @legal\n\
                ^[Ruby code]\n*.rb @@maintainer\n!/gen/\n/gen/keep.rb @@maintainer\n\
                [DOCS]\n/old.md @archive\n[Unclosed\n/older.md @archive\n";
    let paths = "a.md,legal/b.md,old.md,older.md,c.rb,gen/keep.rb";
    for (owner, expected) in [
        ("@all", paths),
        ("@docs", "a.md"),
        ("@legal", "legal/b.md"),
        ("@archive", "old.md,older.md"),
        ("@@maintainer", "c.rb"),
    ] {
        assert_eq!(owned(GITLAB, text, owner, paths), expected, "{owner}");
    }
}

#[test]
fn syntax_in_shared_locations_is_detected_from_the_content() {
    for location in ["CODEOWNERS", "docs/CODEOWNERS"] {
        for (first_line, expected) in
            [("[id]/page.tsx @bob", "a/b"), ("[Docs]", "a/b,x/a/b"), ("!/c", "a/b,x/a/b")]
        {
            let text = format!("{first_line}\na/b @ann\n");
            assert_eq!(owned(location, &text, "@ann", "a/b,x/a/b"), expected, "{first_line}");
        }
    }
}

#[test]
fn pattern_with_many_stars_does_not_backtrack_exponentially() {
    let text = format!("/{}{}b @ann", "**/".repeat(40), "*a".repeat(40));
    let path = format!("{}{}", "a/".repeat(80), "a".repeat(80));
    assert_eq!(owned(GITLAB, &text, "@ann", &format!("{path},{path}b")), format!("{path}b"));
}

#[test]
fn owner_filter_has_a_canonical_form() {
    for (text, expected) in [
        ("x OWNER:@Acme/Web", "x owner:@acme/web"),
        ("(owner:\"a@b.org\" or not owner:*) x", "(owner:a@b.org or -owner:*) x"),
        ("max(a, b) owner:@ann", "\"max(a, b)\" owner:@ann"),
    ] {
        assert_eq!(canonical(text), expected);
        assert_eq!(canonical(expected), expected);
    }
}

#[test]
fn code_that_contains_owner_is_still_text() {
    for (text, expected) in [
        ("owner: root", "\"owner:\" root"),
        ("owner://host", "\"owner://host\""),
        ("Owner::new", "\"Owner::new\""),
        ("owners:5", "\"owners:5\""),
        ("max(a, b) owner:ann", "\"max(a, b) owner:ann\""),
    ] {
        assert_eq!(canonical(text), expected);
    }
}

#[test]
fn owner_without_an_at_sign_is_corrected_to_a_repository_filter() {
    let text = "x owner:acme";
    let error = parse(text, &Limits::default()).unwrap_err();
    assert_eq!(error.code().as_str(), "AX-Q008");
    assert!(error.hint.ends_with("owner:@acme"), "{}", error.hint);
    assert_eq!(corrections(text, error.span, &error.hint)[0].query, "x repo:acme/");
}

#[test]
fn gitea_rules_are_regexes_that_do_not_override_each_other() {
    for (text, paths, expected) in [
        ("pay/.* @a\n.* @b # @a", "pay/x/y,x/pay/y", "pay/x/y"),
        (r".*\\.(go|rs) @b @a", "x/é.go,xgo,x.go2", "x/é.go"),
        (r"/a\ b\#/\\w+ @a", "a b#/c,a b#/c.d", "a b#/c"),
        ("!web/.* @a", "web/x,api/x", "api/x"),
        ("!( @a\n!x{999}{999} @a\ny @a", "x,y", "y"),
    ] {
        assert_eq!(owned(".gitea/CODEOWNERS", text, "@a", paths), expected, "{text}");
    }
    assert_eq!(owned("CODEOWNERS", r".*\\.go @a", "*", "x/y.go,z"), "x/y.go");
    assert_eq!(owned("CODEOWNERS", ".* @a", "*", ".env,z"), ".env");
}

#[test]
fn bitbucket_reviewer_strategy_is_not_part_of_the_owner() {
    let (location, text) = (".bitbucket/CODEOWNERS", "* @all\npay/** @teams/pay:random(2)");
    let owners = ax_query::owners_of_paths(location, text, &["pay/x", "y"]);
    assert_eq!(owners, [("@all", vec!["y"]), ("@teams/pay", vec!["pay/x"])]);
}
