//! Filters on names: of repositories, files and branches.

use ax_query::{Atom, Expr, Limits, Matcher, Query, parse};

fn read(text: &str) -> Query {
    parse(text, &Limits::default()).unwrap_or_else(|error| panic!("{text:?}: {error:?}"))
}

fn matcher(text: &str) -> Matcher {
    match read(text).expr {
        Expr::Atom(Atom::Repo(matcher) | Atom::File(matcher) | Atom::Branch(matcher)) => matcher,
        other => panic!("{text:?} is {other:?}"),
    }
}

#[test]
fn names_match_by_glob_or_regex() {
    for (query, name, expected) in [
        ("file:main", "src/Main.rs", true),
        ("file:main.rs", "src/mainXrs", true),
        ("file:*.rs", "src/main.rs", true),
        ("file:*.rs", "src/main.rs.bak", false),
        ("file:*.rs", "SRC/MAIN.RS", true),
        ("file:src/*.rs", "src/main.rs", true),
        ("file:src/*.rs", "lib/src/main.rs", false),
        ("file:src/*.rs", "src/a/main.rs", false),
        ("file:**/src/*.rs", "lib/src/main.rs", true),
        ("file:**/src/*.rs", "src/main.rs", true),
        ("file:src/**", "src/a/b.c", true),
        ("file:src/**/b.c", "src/b.c", true),
        ("file:test?.py", "a/test1.py", true),
        ("file:test?.py", "a/test12.py", false),
        ("file:*.{c,h}", "a.h", true),
        ("file:*.{c,h}", "a.cc", false),
        ("file:*.*", "a/b.c", true),
        ("file:x.{3}", "xabc", true),
        ("file:[!a]*.c", "b.c", true),
        ("file:[!a]*.c", "a.c", false),
        ("file:vendor*", "x/vendored/y.c", true),
        (r"file:\.rs$", "a.rs", true),
        (r"file:^src/.*\.c$", "src/x/y.c", true),
        (r#"file:"a.b""#, "axb", false),
        ("repo:acme/*", "acme/tool", true),
        ("repo:tool", "acme/tool", true),
        ("branch:Main", "main", false),
        ("file:*Ü.txt", "ü.txt", false),
        ("file:*ü.txt", "Ü.txt", true),
    ] {
        assert_eq!(matcher(query).is_match(name.as_bytes()), expected, "{query} on {name}");
    }
}

#[test]
fn names_match_as_they_stand() {
    for (query, name) in [
        ("file:app/[id]/page.tsx", "web/app/[id]/page.tsx"),
        ("file:[[...slug]]", "app/[[...slug]]/page.tsx"),
        ("file:libstdc++/src/list.cc", "libstdc++/src/list.cc"),
        ("file:(shop)/cart.tsx", "app/(shop)/cart.tsx"),
        ("file:routes/users.$id.tsx", "routes/users.$id.tsx"),
        ("file:routes/$", "app/routes/$.tsx"),
        ("file:+page.svelte", "src/routes/+page.svelte"),
        ("file:notes[2024-01-05].md", "notes[2024-01-05].md"),
        ("file:{{cookiecutter.name}}/setup.py", "{{cookiecutter.name}}/setup.py"),
        ("repo:^c++$", "c++"),
        ("repo:^acme/c++", "acme/c++-tools"),
        ("repo:c++*", "acme/c++-tools"),
        ("file:app/[id]/*.tsx", "app/[id]/page.tsx"),
        ("file:**/[id]/*", "web/app/[id]/page.tsx"),
        ("file:app/(shop)/*.tsx", "app/(shop)/cart.tsx"),
        ("file:libstdc++/src/*.cc", "libstdc++/src/list.cc"),
        ("file:users.$id.*", "routes/users.$id.tsx"),
        ("branch:a+b", "a+b"),
        ("branch:/2.x", "release/2.x"),
        ("branch:refs/heads/release.*", "release/2.x"),
        ("repo:/web", "acme/web"),
        ("branch:A+B", "A+B"),
        (r"file:foo\ (1).txt", "docs/foo (1).txt"),
        (r"file:foo\ \(1\).txt", "docs/foo (1).txt"),
        (r"file:docs/a\ [b].txt", "docs/a [b].txt"),
        (r"file:src\main.rs", "src/main.rs"),
        (r"file:src\app\doc.rs", "lib/src/app/doc.rs"),
        (r"file:src\*.rs", "src/main.rs"),
    ] {
        assert!(matcher(query).is_match(name.as_bytes()), "{query} on {name}");
        let printed = read(query).to_string();
        assert_eq!(read(&printed), read(query), "{query} prints {printed}");
    }
    for (query, name) in [
        (r"file:test\d", "test/data.rs"),
        (r"file:a\.md", "a/.md"),
        (r"file:\bmain", "x/bmain"),
        ("repo:^c++$", "acme/c++"),
    ] {
        assert!(!matcher(query).is_match(name.as_bytes()), "{query} on {name}");
    }
    assert!(!matcher("repo:c++*").is_match(b"acme/tool"));
    assert!(matcher("branch:a+b").is_match(b"aab"), "a pattern, too");
}

#[test]
fn what_other_engines_take_is_read_as_meant() {
    for (typed, canonical) in [
        ("/interface{}/", r"/interface\{}/"),
        ("/func() {$/", r"/func() \{$/"),
        ("/a{2}{/", r"/a{2}\{/"),
        ("“plain quotes” x", "\"plain quotes\" x"),
        ("-“a b” x", "-\"a b\" x"),
        ("sym:With.*", "sym:/With.*/"),
        ("sym:open|close", "sym:/open|close/"),
        ("revision:main filename:a", "branch:/main/ file:/a/"),
    ] {
        assert_eq!(read(typed).to_string(), canonical, "{typed}");
    }
    assert_eq!(read("“half").to_string(), "\"“half\"", "a quote that nothing ends is text");
    for (query, name, expected) in [
        ("path:/src/*.js", "src/a.js", true),
        ("path:/src/*.js", "lib/src/a.js", false),
        ("path:/README*", "README.md", true),
        ("path:/README*", "docs/README.md", false),
        ("path:/src/main.rs", "src/main.rs", true),
        ("path:/src/main.rs", "x/src/main.rs", false),
        ("path:src/*.js", "src/a.js", true),
        ("path:src/*.js", "lib/src/a.js", true),
        ("path:src/*.js", "src/x/a.js", false),
        ("path:src/*.js", "mysrc/a.js", false),
        ("path:app/[id]/*", "web/app/[id]/page.tsx", true),
        ("path:\"/src/\"", "src/a.js", true),
        ("path:\"/src/\"", "lib/src/a.js", true),
        ("path:\"/src/\"", "mysrc/a.js", false),
        ("repo:\"/shop\"", "shop", true),
    ] {
        assert_eq!(matcher(query).is_match(name.as_bytes()), expected, "{query} on {name}");
    }
}

#[test]
fn a_letter_in_a_name_finds_itself_composed_or_not() {
    let (composed, decomposed) = ("caf\u{e9}.txt", "cafe\u{301}.txt");
    for query in [composed, decomposed, "*f\u{e9}.txt", "*fe\u{301}.txt"] {
        for name in [composed, decomposed] {
            assert!(matcher(&format!("file:{query}")).is_match(name.as_bytes()), "{query} {name}");
        }
    }
    assert!(!matcher("file:caf\u{e9}").is_match(b"cafe"));
}

#[test]
fn branches_match_as_refs() {
    for (query, name, expected) in [
        ("branch:refs/heads/main", "main", true),
        ("branch:refs/heads/main", "maintenance", false),
        ("branch:^refs/heads/main$", "main", true),
        ("branch:^refs/heads/main$", "maintenance", false),
        ("branch:\"refs/heads/main\"", "main", true),
        ("branch:origin/main", "main", true),
        ("branch:origin/main", "copies/origin/main", true),
        ("branch:remotes/origin/release/2.x", "release/2.x", true),
        ("branch:refs/heads/release/*", "release/2.x", true),
        ("branch:refs/heads/release/*", "main", false),
        ("rev:*refs/heads/*", "main", true),
        ("branch:refs/heads/a+b", "a+b", true),
        ("branch:refs/heads/a+b", "aab", false),
        ("branch:origin/fix#12", "fix#12", true),
        ("branch:origin/fix(ui)@2", "fix(ui)@2", true),
        ("branch:\"refs/heads/it's, ok\"", "it's, ok", true),
        ("branch:refs/heads/.*", "release/2.x", true),
        (r"branch:^refs/heads/v\d+$", "v2", true),
        (r"branch:^refs/heads/v\d+$", "v2.1", false),
        ("branch:refs/heads/a|b", "b", true),
        ("branch:refs/heads/a|b", "bb", false),
        ("branch:original/main", "main", false),
        ("branch:origin/", "main", false),
    ] {
        assert_eq!(matcher(query).is_match(name.as_bytes()), expected, "{query} on {name}");
    }
}

#[test]
fn a_ref_with_an_escaped_slash_is_printed_as_it_is_read() {
    for query in [r"branch:origin/fix\/.*", r#"branch:"origin/fix\\/.*""#] {
        let read = matcher(query);
        assert!(read.is_match(b"fix/ui"), "{query}");
        assert_eq!(matcher(&format!("branch:{read}")).source(), read.source());
    }
}
