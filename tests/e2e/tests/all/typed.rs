//! Queries in the syntax of other tools must find the intended files, or get a suggestion that
//! finds them.

use anyhow::{Context as _, ensure};
use ax_e2e::{GitRepo, standalone::Standalone};
use percent_encoding::percent_decode_str;
use serde_json::Value;
use std::path::Path;

/// Files of the repository `shop`, whose branches are `main`, `release/2.x` and one with signs in its name.
const FILES: &[(&str, &str)] = &[
    ("src/main.rs", "fn main() {\n    docker();\n}\n"),
    ("src/app.js", "const total = sum(a, b);\n"),
    ("lib/src/deep.js", "const total = 2;\n"),
    ("app/[id]/page.tsx", "export const useThing = () => 1;\n"),
    ("app/(shop)/cart.tsx", "export const cart = useThing();\n"),
    ("ui/old.ts", "const useThing = 1;\n"),
    ("libstdc++/src/list.cc", "x = std::max(a, b);\n"),
    ("routes/users.$id.tsx", "const user = 1;\n"),
    ("win/crlf.c", "alpha one;\r\nbeta two;\r\n"),
    ("win/mac.txt", "alpha\rbeta\r"),
    ("run.sh", "#!/bin/sh\ndocker rm -f web\nfoobar\nif [ -x a ]; then\n"),
    ("docs/cafe\u{301}.md", "\"plain quotes\" here\nC:\\new\\table\n"),
    ("docs/menu.txt", "caf\u{e9}\nputs \"world\\n\"\n"),
    ("docs/price (1).txt", "price\n"),
    ("docs/gbk.txt", "\u{8bfb}\u{53d6}\u{914d}\u{7f6e}\u{6587}\u{4ef6}\u{5e76}\u{8fd4}\u{56de}\n"),
    ("test/unit.go", "func() interface{} {\n}\n"),
    ("latest/notes.go", "func notes() {}\n"),
    ("logs/ci.log", "error: file not found\ngo test -race ./...\n"),
    ("logs/app.log", "Tokenizer raw9 not found\nOrderError not implemented\nlevel: debug\n"),
    ("lib/errors.rs", "struct OrderError;\nfn with_capacity(_: *const c_char) {}\n"),
    ("lib/init.c", "static int shop_init(void);\n/* see https://example.org */\n"),
    ("conf/routes.txt", "GET /api/v1/orders\nkind: baz\nfile: baz\n"),
    ("conf/typed.txt", "const x:string = \"a\"\n/* a comment */\n"),
    ("Makefile", "all:\n\techo done\n"),
    ("gen/code.inc", "generated_word\n"),
    ("docs/note.ru", "\u{43a}\u{43b}\u{44e}\u{447}\n"),
    (".gitattributes", "*.inc linguist-language=Ruby\n*.ru encoding=windows-1251\n"),
];

/// The tool, the query, and the expected paths. Paths after `→` are the results of a suggestion,
/// and text after `!` is part of the advice. For an error, its links are the suggestions.
const TYPED: &[(&str, &str, &str)] = &[
    // Line endings and encodings
    ("grep", "content:/two;$/", "win/crlf.c"),
    ("grep", "/^alpha one;$/", "win/crlf.c"),
    ("grep", r"/one;\nbeta/", "win/crlf.c"),
    ("grep", "\"one;\\r\\nbeta\"", "win/crlf.c"),
    ("grep", "/^beta$/", "win/mac.txt"),
    ("grep", "\u{914d}\u{7f6e}", "docs/gbk.txt"),
    ("grep", "\u{43a}\u{43b}\u{44e}\u{447}", "docs/note.ru"),
    ("grep", r"foobar\|zzz", " → run.sh"),
    ("grep", "/max(a, b)/", " → libstdc++/src/list.cc"),
    // names
    ("GitHub", "file:app/[id]/page.tsx", "app/[id]/page.tsx"),
    ("GitHub", "useThing file:[id]", " → app/[id]/page.tsx"),
    ("GitHub", "file:(shop)/cart.tsx", "app/(shop)/cart.tsx"),
    ("GitHub", "path:/src/*.js", "src/app.js"),
    ("GitHub", "total path:src/*.js", "lib/src/deep.js src/app.js"),
    ("GitHub", "total file:src/*.js", "src/app.js"),
    ("GitHub", "func NOT path:\"/test/\"", "latest/notes.go"),
    ("GitHub", "path:\"/src/\" total", "lib/src/deep.js src/app.js"),
    ("GitHub", "is:archived foobar", "error"),
    ("GitHub", "NOT is:fork foobar", "error → run.sh"),
    ("GitHub", "topic:x foobar", "error → run.sh"),
    ("GitHub", "created:>2020 foobar", "error → run.sh"),
    ("GitHub", "foobar pushed:>2020-01-01", "error → run.sh"),
    ("OpenGrok", "project:x foobar", "error → run.sh"),
    ("Sourcegraph", "repogroup:x foobar", "error → run.sh"),
    ("Sourcegraph", "file:has.owners(x) foobar", "error → run.sh"),
    ("GitHub", "filename:main.rs", "src/main.rs"),
    ("GitHub", "cart extension:.tsx", "error → app/(shop)/cart.tsx"),
    ("GitHub", "symbol:Notes.notes", " → latest/notes.go"),
    ("GitHub", "total meta.license:MIT", " ! meta.* filters are not supported"),
    ("Zoekt", "file:libstdc++/src/list.cc", "libstdc++/src/list.cc"),
    ("Zoekt", "file:libstdc++/*", " → libstdc++/src/list.cc"),
    ("Zoekt", "f:routes/users.$id.tsx", "routes/users.$id.tsx"),
    ("Zoekt", "func -file:/test/", " → latest/notes.go"),
    ("OpenGrok", "file:caf\u{e9}", "docs/cafe\u{301}.md"),
    ("OpenGrok", "caf\u{e9}", "docs/menu.txt → docs/cafe\u{301}.md"),
    ("shell", r"file:docs/price\ (1).txt", "docs/price (1).txt"),
    ("Windows", r"file:src\main.rs", "src/main.rs"),
    ("Windows", r"file:C:\web\src\main.rs", " → src/main.rs"),
    ("OpenGrok", "defs:notes", "error → latest/notes.go"),
    ("OpenGrok", "refs:generated_word", "error → gen/code.inc"),
    ("OpenGrok", "path:main.rs docker", "src/main.rs"),
    ("OpenGrok", "\"docker rm\" AND foobar", "run.sh"),
    ("OpenGrok", "hist:fix foobar", "error → run.sh"),
    // branches
    ("Sourcegraph", "needle rev:release/2.x", "only.txt"),
    ("Sourcegraph", "needle rev:*refs/heads/*", "only.txt"),
    ("Sourcegraph", "needle repo:shop@release/2.x", "error → only.txt"),
    ("git", "needle branch:refs/heads/release/2.x", "only.txt"),
    ("git", "needle branch:^refs/heads/release/2.x$", "only.txt"),
    ("git", "needle branch:\"refs/heads/release/2.x\"", "only.txt"),
    ("git", "needle branch:origin/release/2.x", "only.txt"),
    ("git", "plusword branch:refs/heads/fix+a#1@2(b)", "plus.txt"),
    ("git", "plusword branch:origin/fix+a#1@2(b)", "plus.txt"),
    ("Sourcegraph", "needle repo:shop@*refs/heads/*", "error → only.txt"),
    ("git", "needle branch:main", " → only.txt"),
    ("git", "needle branch:nowhere", " ! No repository has a matching branch."),
    // languages
    ("GitHub", "useThing lang:typescript", "app/(shop)/cart.tsx app/[id]/page.tsx ui/old.ts"),
    ("GitHub", "useThing language:tsx", "app/(shop)/cart.tsx app/[id]/page.tsx"),
    ("GitHub", "useThing NOT language:tsx", "ui/old.ts"),
    ("GitHub", "generated_word lang:ruby", "gen/code.inc"),
    ("GitHub", "foobar lang:shlel", "error → run.sh"),
    // regexes
    ("Zoekt", "foo|zzz", " → run.sh"),
    ("Zoekt", "foo.*bar", " → run.sh"),
    ("Zoekt", "^foobar$", " → run.sh"),
    ("OpenGrok", "foo*", " → run.sh"),
    ("OpenGrok", "foob?r", " → run.sh"),
    ("OpenGrok", "*.sh", " → run.sh"),
    ("OpenGrok", "src/*.rs", " → src/main.rs"),
    ("OpenGrok", "+foobar", " → run.sh"),
    ("grep", r"\bfoobar\b", " → run.sh"),
    ("grep", r"docker\srm", " → run.sh"),
    ("grep", r"\<foobar\>", " → run.sh"),
    ("grep", r"/foobar\|zzz/", " → run.sh"),
    ("sed", "/foobar/i", " → run.sh"),
    ("shell", "foobar || zzz", " → run.sh"),
    ("Go", "Server.notes", " → latest/notes.go"),
    ("Zoekt", "/interface{}/", "test/unit.go"),
    ("Zoekt", "sym:no.*s", "latest/notes.go"),
    ("Zoekt", "sym:not*", " → latest/notes.go"),
    ("Sourcegraph", "patterntype:regexp foobar", "error → run.sh"),
    ("Sourcegraph", "(foo|zzz)bar", " → run.sh"),
    ("Sourcegraph", r"std::max\(\w+", " → libstdc++/src/list.cc"),
    ("Sourcegraph", "content:'docker rm'", " → run.sh"),
    ("Sourcegraph", "foobar file:\"\\.sh$\"", " → run.sh"),
    ("Sourcegraph", "patterntype:regexp foo.*r", "error → run.sh"),
    ("Sourcegraph", "file:has.content(foobar) lang:shell", "error → run.sh"),
    ("GitHub", "foobar language:(go OR shell)", "error → run.sh"),
    ("GitHub", "foobar language:go,shell", "error → run.sh"),
    ("grep", r"struct \w+Error", " → lib/errors.rs"),
    ("grep", "fn (new|with_capacity)", " → lib/errors.rs"),
    ("grep", "^static int .*_init", " → lib/init.c"),
    ("grep", "https?://", " → lib/init.c"),
    ("grep", "raw[0-9]", " → logs/app.log"),
    ("OpenGrok", "type:javascript total", "error → src/app.js"),
    ("Sourcegraph", "type:path cart", "error → app/(shop)/cart.tsx"),
    ("GitHub", "sort:updated foobar", "error → run.sh"),
    // pasted
    ("log", "Tokenizer raw2 not found", " → logs/app.log"),
    ("log", "OrderError not implemented", " → logs/app.log"),
    ("editor", "level: debug", "logs/app.log"),
    ("editor", "*const c_char", "lib/errors.rs"),
    ("editor", "file:./src/main.rs docker", "src/main.rs"),
    ("editor", "file:/home/me/shop/src/main.rs docker", " → src/main.rs"),
    ("editor", "file:src/main.rs:2 docker", " → src/main.rs"),
    ("browser", "repo:https://github.com/acme/shop foobar", "run.sh"),
    ("git", "repo:git@github.com:acme/shop.git foobar", "run.sh"),
    ("browser", "repo:https://github.com/acme/shop/tree/main foobar", "run.sh"),
    ("browser", "repo:\"https://github.com/acme/shop#readme\" foobar", "run.sh"),
    ("browser", "repo:github.com/acme/shop/ foobar", "run.sh"),
    ("log", "ERROR Tokenizer raw2 not found: gave up", " → logs/app.log"),
    ("editor", "std::max(a, b)", "libstdc++/src/list.cc"),
    ("editor", "std::max(a, b) lang:c++", "libstdc++/src/list.cc"),
    ("editor", "sum(a, b);", "src/app.js"),
    ("editor", "sum(a, b); file:*.js case:no", "src/app.js"),
    ("editor", "const x:string = \"a\"", "conf/typed.txt"),
    ("editor", "/* a comment */", "conf/typed.txt"),
    ("editor", "file: baz", "error → conf/routes.txt"),
    ("editor", "if [ -x a ]; then", " → run.sh"),
    ("editor", "\"C:\\new\\table\"", " → docs/cafe\u{301}.md"),
    ("editor", r#""world\n""#, " → docs/menu.txt"),
    ("editor", "foobar)", " → run.sh"),
    ("editor", "x=std::max(a, b)", " → libstdc++/src/list.cc"),
    ("editor", "1:    const total=sum(a, b);", " → src/app.js"),
    ("shell", "docker rm -f", " → run.sh"),
    ("shell", "file not found", " → logs/ci.log"),
    ("shell", "'file not found'", " → logs/ci.log"),
    ("chat", "`docker rm -f` lang:shell", " → run.sh"),
    ("cat", "    71\tconst total = sum(a, b);", " → src/app.js"),
    ("cat", "    73\tfoobar", " → run.sh"),
    ("compiler", "72 |     docker();", " → src/main.rs"),
    ("grep", "src/main.rs-2-    docker();", " → src/main.rs"),
    ("chat", "[it](https://github.com/acme/shop/blob/main/run.sh).", " → run.sh"),
    ("chat", "[it](src/main.rs)", " → src/main.rs"),
    ("GitHub", "user:acme foobar", "error"),
    ("chat", "see [it](src/main.rs#L2)", " → src/main.rs"),
    ("shell", "go test -race", " → logs/ci.log"),
    ("browser", "/api/v1/orders", "conf/routes.txt"),
    ("browser", "GET /api/v1/orders", "conf/routes.txt"),
    ("chat", "\u{201c}plain quotes\u{201d}", "docs/cafe\u{301}.md"),
    // locations
    ("compiler", "src/main.rs:2:5", "src/main.rs"),
    ("compiler", "src/main.rs:2:5 repo:shop", "src/main.rs"),
    ("compiler", "./app/(shop)/cart.tsx:1:3", "app/(shop)/cart.tsx"),
    ("make", "Makefile:2: *** missing separator.  Stop.", "Makefile"),
    ("grep", "shop/src/main.rs:2:    docker();", " → src/main.rs"),
    ("git", "b/src/main.rs", " → src/main.rs"),
    ("git", "+++ b/src/main.rs", " → src/main.rs"),
    ("editor", "src/main.rs:2-3", "src/main.rs"),
    ("editor", "~/src/main.rs:2", "src/main.rs"),
    ("editor", r"C:\work\src\main.rs:2", "src/main.rs"),
    ("Rust", "thread 'main' panicked at 'oops', src/main.rs:2:5", " → src/main.rs"),
    ("logback", "  at a.Main.run(main.rs:2) ~[app.jar!/:1.0]", " → src/main.rs"),
    ("C#", r"   at Shop.Main.Run() in C:\work\src\main.rs:line 2", " → src/main.rs"),
    ("PHP", "#0 /srv/www/src/main.rs(2): run()", " → src/main.rs"),
    ("PHP", "PHP Fatal error:  oops in /srv/www/src/main.rs on line 2", " → src/main.rs"),
    ("Perl", "oops at src/main.rs line 2.", " → src/main.rs"),
    ("Elixir", "    (shop 0.1.0) src/main.rs:2: Shop.run/1", " → src/main.rs"),
    ("Ruby", "\tfrom src/main.rs:2:in `run'", " → src/main.rs"),
    ("sanitizer", "    #1 0x55d1 in main /build/src/main.rs:2:5", " → src/main.rs"),
    ("Firefox", "run@https://shop.example/src/app.js:1:5", " → src/app.js"),
    ("gcc", "In file included from src/main.rs:1:", " → src/main.rs"),
    ("chat", "<https://github.com/acme/shop/blob/main/src/main.rs#L2>", " → src/main.rs"),
    ("chat", "\"https://github.com/acme/shop/blob/main/src/main.rs#L2\"", " → src/main.rs"),
    ("Node.js", "    at sum (/srv/shop/src/app.js:1:15)", "src/app.js"),
    ("Python", "  File \"/srv/src/app.js\", line 1, in sum", "src/app.js"),
    ("browser", "https://github.com/acme/shop/blob/main/src/main.rs#L2", "src/main.rs"),
    ("browser", "https://gitlab.com/acme/shop/-/blob/main/src/main.rs#L2", "src/main.rs"),
    ("browser", "https://github.com/acme/shop/blob/release/2.x/only.txt", "only.txt"),
    ("browser", "https://raw.githubusercontent.com/acme/Shop/refs/heads/main/run.sh", "run.sh"),
    ("browser", "https://gitea.com/acme/shop/src/branch/main/lib/src", "lib/src/deep.js"),
    ("browser", "https://github.com/acme/shop/tree/main/latest", "latest/notes.go"),
    ("browser", "https://github.com/acme/shop", " → src/main.rs"),
    (
        "browser",
        "https://sourcegraph.com/github.com/acme/shop@v1/-/blob/src/main.rs?L2",
        "src/main.rs",
    ),
    ("browser", "http://code:8080/source/xref/shop/src/main.rs#2", "src/main.rs"),
    ("browser", "file:///home/me/shop/src/main.rs", "src/main.rs"),
    // one condition excludes all results
    ("Sourcegraph", "FOOBAR", " → run.sh"),
    ("Sourcegraph", "foobar lang:rust", " → run.sh"),
    ("Sourcegraph", "foobar yyyy zzzz", " ! Nothing matches yyyy."),
    ("Sourcegraph", "foobar yyyy zzzz", " ! Nothing matches zzzz."),
    ("Sourcegraph", "zzzz)", " ! Similar queries have no matches"),
];

/// An argument of `ax symbols`, and the definition that its suggestion finds.
const NAMES: [(&str, &str); 4] =
    [("NOTES", "notes"), ("not*", "notes"), ("Pad.notes", "notes"), ("pad::notes", "notes")];

/// Branches of the repository `many`; most are over the limit.
const BRANCHES: usize = 20;

/// A server of `shop` and `many`.
async fn start(folder: &Path) -> anyhow::Result<Standalone> {
    let shop = GitRepo::init(folder.join("shop"), "shop").await?;
    for (path, text) in FILES {
        match *path {
            "docs/gbk.txt" => shop.write(path, encoding_rs::GBK.encode(text).0)?,
            "docs/note.ru" => shop.write(path, encoding_rs::WINDOWS_1251.encode(text).0)?,
            path => shop.write(path, text)?,
        }
    }
    shop.commit("first").await?;
    shop.branch("release/2.x").await?;
    shop.write("only.txt", "needle\n")?;
    shop.commit("second").await?;
    shop.checkout("main").await?;
    shop.branch("fix+a#1@2(b)").await?;
    shop.write("plus.txt", "plusword\n")?;
    shop.commit("third").await?;
    shop.checkout("main").await?;
    let many = GitRepo::init(folder.join("many"), "many").await?;
    many.write("README", "of topics\n")?;
    many.commit("first").await?;
    for number in 1..=BRANCHES {
        many.branch(&format!("topic/{number:02}")).await?;
        many.write("topic.txt", format!("topicword {number}\n"))?;
        many.commit("topic").await?;
    }
    many.checkout("main").await?;
    let repos = [shop.path(), many.path()];
    let mut server = Standalone::start(&folder.join("data"), &repos).await?;
    server.imported("shop").await?;
    server.imported("many").await?;
    Ok(server)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn queries_from_other_tools_find_their_files_or_get_a_suggestion() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path()).await.unwrap();
    let mut wrong = Vec::new();
    for (tool, typed, expected) in TYPED {
        if let Err(error) = check(&server, typed, expected).await {
            wrong.push(format!("{tool}: {typed}: {error:#}"));
        }
    }
    assert!(wrong.is_empty(), "{} of {}:\n{}", wrong.len(), TYPED.len(), wrong.join("\n"));
    for tool in ["Zoekt", "Sourcegraph", "GitHub", "OpenGrok", "grep"] {
        assert!(TYPED.iter().filter(|row| row.0 == tool).count() >= 5, "too few of {tool}");
    }
    encodings(&server).await.unwrap();
    names(&server).await.unwrap();
    branches_left_out(&server).await.unwrap();
    a_place_on_the_command_line(&server).await.unwrap();
    an_error_on_the_command_line(&server).await.unwrap();
    server.no_panics().unwrap();
}

async fn check(server: &Standalone, typed: &str, expected: &str) -> anyhow::Result<()> {
    let (status, answer) = server.api().get("/api/v1/search", &[("q", typed)]).await?;
    let found = if status == 200 { paths(&answer) } else { "error".to_owned() };
    let advice = answer["summary"]["advice"].as_array().cloned().unwrap_or_default();
    if let Some((_, part)) = expected.split_once(" ! ") {
        let is_told = advice.iter().any(|one| text(&one["text"]).contains(part));
        ensure!(is_told, "{part:?} is not in {advice:?}");
        return Ok(());
    }
    let (files, offered) = expected.split_once(" → ").unwrap_or((expected, ""));
    if offered.is_empty() || !files.is_empty() {
        ensure!(found == files, "it finds {found:?}, not {files:?}: {answer}");
    }
    if offered.is_empty() {
        return Ok(());
    }
    let queries = match status {
        200 => advice.iter().map(|offer| text(&offer["query"]).to_owned()).collect(),
        _ => links_of_error(server, typed).await?,
    };
    for query in queries.iter().filter(|query| !query.is_empty()) {
        if paths(&server.api().search(query, &[]).await?).split(' ').any(|path| path == offered) {
            return Ok(());
        }
    }
    anyhow::bail!("no offer finds {offered}: {queries:?}")
}

/// The queries that the page of an error links to.
async fn links_of_error(server: &Standalone, typed: &str) -> anyhow::Result<Vec<String>> {
    let (status, page) = server.api().get_text("/", &[("q", typed)]).await?;
    ensure!(status == 400, "the page answered {status}");
    let links = page.split("<a href=\"/?q=").skip(1).filter_map(|rest| rest.split('"').next());
    links.map(|link| Ok(percent_decode_str(link).decode_utf8()?.into_owned())).collect()
}

/// A file reports its encoding, whether detected or set in `.gitattributes`.
async fn encodings(server: &Standalone) -> anyhow::Result<()> {
    for (path, encoding) in [("docs/gbk.txt", "GBK"), ("docs/note.ru", "windows-1251")] {
        let file = [("repo", "shop"), ("path", path)];
        let file = server.api().get_ok("/api/v1/file", &file).await?;
        ensure!(file["encoding"] == encoding, "{file}");
    }
    Ok(())
}

/// A symbol search without results suggests a query that has some.
async fn names(server: &Standalone) -> anyhow::Result<()> {
    for (typed, name) in NAMES {
        let empty = server.client(&["symbols", typed]).await?;
        ensure!(empty.status.code() == Some(1), "{typed}: {empty:?}");
        let told = String::from_utf8(empty.stderr)?;
        let commands = told.lines().filter_map(|line| line.strip_prefix("  ax symbols '"));
        let mut found = String::new();
        for command in commands {
            let done = server.client(&["symbols", command.trim_end_matches('\'')]).await?;
            found += &String::from_utf8(done.stdout)?;
        }
        ensure!(found.contains(name), "{typed}: {told}");
        let (_, page) = server.api().get_text("/symbols", &[("q", typed)]).await?;
        ensure!(page.contains("<a href=\"/symbols?q=") && page.contains("box advice"), "{page}");
    }
    let nothing = server.client(&["symbols", "zzzz"]).await?;
    ensure!(String::from_utf8(nothing.stderr)?.contains("Similar queries have no matches"), "zzzz");
    Ok(())
}

/// An unindexed branch is reported, whether or not there are results.
async fn branches_left_out(server: &Standalone) -> anyhow::Result<()> {
    let many = server.api().repo("many").await?;
    let left_out = many["branches_left_out"].as_array().cloned().unwrap_or_default();
    let branch = text(left_out.first().context("a branch over the limit")?);
    let told = async |query: &str| {
        let answer = server.api().search(query, &[]).await?;
        anyhow::Ok((paths(&answer), answer["summary"]["advice"].to_string()))
    };
    let (found, advice) = told("topicword branch:topic/").await?;
    ensure!(!found.is_empty() && advice.contains("more are present but not indexed"), "{advice}");
    let (found, advice) = told(&format!("topicword repo:many branch:{branch}")).await?;
    let sentence = format!("The branch {branch} of many is present but not indexed");
    ensure!(found.is_empty() && advice.contains(&sentence), "{advice}");
    let (_, advice) = told(&format!("repo:shop docker branch:{branch}")).await?;
    ensure!(advice.contains("No repository has a matching branch."), "{advice}");
    let (_, advice) = told("docker branch:main").await?;
    ensure!(advice == "null", "an ordinary query: {advice}");
    Ok(())
}

async fn a_place_on_the_command_line(server: &Standalone) -> anyhow::Result<()> {
    for (args, printed) in [
        (vec!["search", "src/main.rs:2:5"], "shop:src/main.rs:2:    docker();\n"),
        (vec!["search", "--all", "src/main.rs:2"], "shop:src/main.rs:2:    docker();\n"),
        (
            vec!["search", "-C", "1", "src/main.rs:1"],
            "shop:src/main.rs:1:fn main() {\nshop:src/main.rs-2-    docker();\n",
        ),
        (vec!["search", "src/main.rs:99"], "shop:src/main.rs\n"),
    ] {
        let done = server.client(&args).await?;
        ensure!(String::from_utf8_lossy(&done.stdout) == printed, "{args:?}: {done:?}");
    }
    Ok(())
}

/// An error includes corrected commands to copy.
async fn an_error_on_the_command_line(server: &Standalone) -> anyhow::Result<()> {
    let refused = server.client(&["search", "cart", "extension:tsx"]).await?;
    let told = String::from_utf8(refused.stderr)?;
    ensure!(refused.status.code() == Some(2), "{told}");
    ensure!(told.contains("\n  ax search 'cart file:*.tsx'"), "{told}");
    Ok(())
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The paths found, sorted.
fn paths(answer: &Value) -> String {
    let files = answer["files"].as_array().into_iter().flatten();
    let mut paths: Vec<&str> = files.filter_map(|file| file["path"].as_str()).collect();
    paths.sort_unstable();
    paths.join(" ")
}
