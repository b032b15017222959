//! Searches of tags, commits and dates, and trends, compared with git and with the index.

use ax_e2e::{GitRepo, standalone::Standalone};
use rand::{Rng as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};
use std::{path::Path, process::Command};

const WORDS: [&str; 6] = ["old_call()", "new_call()", "Lock", "lock é", "", "x = 1;"];

/// Runs git at noon on a date, and returns its output. `git grep` fails if it finds nothing.
fn git(repo: &GitRepo, date: &str, arguments: &[&str]) -> String {
    let output = Command::new("git")
        .current_dir(repo.path())
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .env("GIT_COMMITTER_DATE", format!("{date}T12:00:00Z"))
        .args(["-c", "user.name=Tester", "-c", "user.email=t@example.org"])
        .args(arguments)
        .output()
        .unwrap();
    assert!(output.stderr.is_empty(), "{arguments:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

fn commit(repo: &GitRepo, date: &str) {
    git(repo, date, &["add", "--all"]);
    git(repo, date, &["commit", "--quiet", "--allow-empty", "--message", date]);
}

/// Creates one tagged commit for each month from January to August 2025. A branch with a commit from
/// February is merged in June.
async fn history(path: &Path) -> GitRepo {
    let (repo, mut rng) = (GitRepo::init(path, "shop").await.unwrap(), StdRng::seed_from_u64(1));
    repo.write("stable.rs", "old_call()\nLock\n").unwrap();
    repo.write("lock.bin", "\0old_call").unwrap();
    for month in 1..=8 {
        let date = format!("2025-{month:02}-15");
        for _ in 0..6 {
            let [directory, number] = [3, 4].map(|limit| rng.random_range(0..limit));
            let path = format!("d{directory}/f{number}.{}", ["rs", "py"][number % 2]);
            let lines: Vec<_> = (0..12).map(|_| WORDS[rng.random_range(0..WORDS.len())]).collect();
            repo.write(&path, lines.join(if number == 3 { "\r\n" } else { "\n" })).unwrap();
            if rng.random_bool(0.2) {
                repo.remove(&path).unwrap();
            }
        }
        repo.write("lock.bin", format!("\0old_call{month}")).unwrap();
        commit(&repo, &date);
        if month == 2 {
            git(&repo, &date, &["checkout", "--quiet", "-b", "side"]);
            repo.write("side.rs", "old_call()\n").unwrap();
            commit(&repo, "2025-02-20");
            git(&repo, &date, &["checkout", "--quiet", "main"]);
        } else if month == 6 {
            git(&repo, &date, &["merge", "--quiet", "--no-edit", "side"]);
        }
        git(&repo, &date, &["tag", "--annotate", "--message", "release", &format!("v{month}")]);
    }
    repo
}

async fn serve(folder: &Path, repo: &GitRepo) -> Standalone {
    let mut server = Standalone::start(&folder.join("data"), &[repo.path()]).await.unwrap();
    server.imported("shop").await.unwrap();
    server
}

async fn ax(server: &Standalone, arguments: &[&str]) -> String {
    let output = server.client(arguments).await.unwrap();
    assert!(output.status.success(), "{arguments:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the parts of a complete response that do not depend on where the files came from.
async fn found(server: &Standalone, query: &str) -> Value {
    let answer = server.api().search(query, &[("context", "1")]).await.unwrap();
    let summary = &answer["summary"];
    assert_eq!(summary["partial"], false, "{query}: {summary}");
    let fields =
        ["path", "blob", "language", "lines", "num_matched_lines", "num_bytes", "path_ranges"];
    let files = answer["files"].as_array().unwrap().iter();
    let files: Vec<_> = files.map(|file| fields.map(|name| &file[name])).collect();
    let counts = (summary["more"] == false).then(|| [&summary["num_files"], &summary["num_lines"]]);
    json!({"files": files, "counts": counts, "groups": summary["groups"]})
}

/// Returns the numbers of files and lines that `git grep -c` gives.
fn git_grep(repo: &GitRepo, commit: &str, pattern: &str) -> [u64; 2] {
    let output = git(repo, "", &["grep", "-c", "-I", "-i", "-E", pattern, commit]);
    let counts =
        output.lines().map(|line| line.rsplit(':').next().unwrap().parse::<u64>().unwrap());
    [output.lines().count() as u64, counts.sum()]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unindexed_tag_has_the_same_results_as_the_indexed_tag() {
    let folder = tempfile::tempdir().unwrap();
    let repo = history(&folder.path().join("shop")).await;
    let server = serve(folder.path(), &repo).await;
    let source = format!("file://{}", repo.path().display());
    ax(&server, &["repos", "add", &source, "--name", "tagged", "--tag", "v*", "--wait"]).await;
    let tagged = server.api().repo("tagged").await.unwrap();
    assert_eq!(tagged["branches"].as_array().unwrap().len(), 2 + 8, "{tagged}");

    for query in [
        "old_call",
        "lock",
        "Lock -new_call",
        "(old_call or é) file:d1/",
        r"/call\(\)\n.*lock/",
        "/= 1;$/ lang:python",
        "size:>90 -file:*.py",
        "call count:3",
        "call select:file",
        "call select:lang",
    ] {
        let mut num_files = 0;
        for tag in ["v1", "v4", "v7", "v8"] {
            let scanned = found(&server, &format!("{query} repo:shop rev:{tag}")).await;
            let indexed = format!("{query} repo:tagged rev:{tag} sort:path");
            assert_eq!(scanned, found(&server, &indexed).await, "{query} at {tag}");
            num_files += scanned["counts"][0].as_u64().unwrap_or(1);
        }
        assert!(num_files > 0, "{query} tests nothing");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_spelling_of_a_revision_counts_as_git_grep_does() {
    let folder = tempfile::tempdir().unwrap();
    let repo = history(&folder.path().join("shop")).await;
    let server = serve(folder.path(), &repo).await;
    let id = |revision: &str| git(&repo, "", &["rev-parse", &format!("{revision}^{{commit}}")]);
    let v3 = id("v3");
    for (revision, expected) in [
        (v3.as_str(), "v3"),
        (&v3[..7], "v3"),
        (&v3[..9].to_uppercase(), "v3"),
        ("refs/tags/v3", "v3"),
        ("v4~1", "v3"),
        ("HEAD~2^2", "side"),
        ("2025-03-15", "v3"),
        ("at.time(2025-03-14)", "v2"),
        ("at.time(2025-03-14, side)", "side"),
    ] {
        // `all` streams the files in another way than a page does.
        for options in [&[][..], &[("all", "true")]] {
            let query = format!("content:old_call rev:{revision}");
            let answer = server.api().search(&query, options).await.unwrap();
            let counts =
                ["num_files", "num_lines"].map(|it| answer["summary"][it].as_u64().unwrap());
            assert_eq!(counts, git_grep(&repo, expected, "old_call"), "{revision}");
            assert_eq!(answer["files"][0]["commit"], id(expected), "{revision}");
        }
    }
    let listed = ax(&server, &["search", "--all", "content:old_call rev:v3 type:file"]).await;
    assert_eq!(listed.lines().count() as u64, git_grep(&repo, "v3", "old_call")[0]);
    assert_eq!(ax(&server, &["cat", "shop@v7:side.rs"]).await, "old_call()\n");

    // Only the changed files are read from git. `stable.rs` comes from the index.
    let answer = server.api().search("file:stable rev:v1", &[]).await.unwrap();
    let summary = &answer["summary"];
    assert_eq!((&summary["num_files"], &summary["num_candidates"]), (&json!(1), &json!(0)));

    let advice = async |query: &str| {
        let answer = server.api().search(query, &[]).await.unwrap();
        assert_eq!(answer["summary"]["num_files"], 0, "{query}");
        answer["summary"]["advice"].to_string()
    };
    assert!(advice("call rev:nowhere").await.contains("No repository has a matching branch"));
    for (revision, reason) in [
        ("at.time(2024-01-01)", "history starts after that date"),
        ("2024-01-01", "history starts after that date"),
        ("2025-02-30", "the date is invalid"),
        ("v4~99999999999999999999", "no such parent or ancestor"),
        ("v4^99999999999999999999", "no such parent or ancestor"),
    ] {
        let advice = advice(&format!("call rev:{revision}")).await;
        assert!(advice.contains(reason), "{revision}: {advice}");
    }
    let (status, error) =
        server.api().get("/api/v1/search", &[("q", "sym:a rev:v1")]).await.unwrap();
    assert_eq!((status, &error["code"]), (400, &json!("AX-Q005")), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unreadable_file_makes_a_search_and_a_trend_partial() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    repo.write("stable", "call\n").unwrap();
    for (date, text) in [("2025-01-15", "call 1\n"), ("2025-02-15", "call 2\n")] {
        repo.write("changed", text).unwrap();
        commit(&repo, date);
    }
    let blob = git(&repo, "", &["rev-parse", "HEAD~:changed"]);
    repo.remove(&format!(".git/objects/{}/{}", &blob[..2], &blob[2..])).unwrap();
    let server = serve(folder.path(), &repo).await;

    let summary = &server.api().search("call rev:main~1", &[]).await.unwrap()["summary"];
    assert_eq!((&summary["partial"], &summary["num_files"]), (&json!(true), &json!(1)));
    assert!(
        summary["missing"][0]["reason"]
            .as_str()
            .unwrap()
            .starts_with("shop: cannot read `changed`")
    );

    let period = ["--since", "2025-01-28", "--until", "2025-02-28", "--interval", "month"];
    let output = server.client(&[&["trend", "call", "--csv"], &period[..]].concat()).await.unwrap();
    let csv = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(csv.contains("2025-01-28,\"shop\",,,\r\n") && csv.ends_with(",2,2\r\n"), "{csv}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_point_of_a_trend_equals_git_grep() {
    let folder = tempfile::tempdir().unwrap();
    let repo = history(&folder.path().join("shop")).await;
    let server = serve(folder.path(), &repo).await;
    for (query, pattern, branch) in [
        ("content:old_call", "old_call", "main"),
        ("content:/(old|new)_call/", "(old|new)_call", "main"),
        ("content:lock branch:side", "lock", "side"),
    ] {
        let period = [("since", "2024-12-01"), ("until", "2025-09-01"), ("interval", "week")];
        let parameters = [&[("q", query)], &period[..]].concat();
        let trend = server.api().get_ok("/api/v1/trend", &parameters).await.unwrap();
        let dates = trend["dates"].as_array().unwrap();
        assert_eq!((dates.len(), &trend["partial"]), (40, &json!(false)));
        for (index, date) in dates.iter().enumerate() {
            let before = format!("--before={}T23:59:59Z", date.as_str().unwrap());
            let commit = git(&repo, "", &["rev-list", "-1", "--first-parent", &before, branch]);
            let [num_files, num_lines] =
                if commit.is_empty() { [0, 0] } else { git_grep(&repo, &commit, pattern) };
            let expected =
                json!({"commit": commit, "num_files": num_files, "num_lines": num_lines});
            assert_eq!(trend["repositories"][0]["points"][index], expected, "{query} on {date}");
        }
    }
}
