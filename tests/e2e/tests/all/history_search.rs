//! Compares `type:diff` and `type:commit` with `git log`, and follows pushes and changed settings.

use anyhow::ensure;
use ax_e2e::{Api, GitRepo, standalone::Standalone};
use ax_harness::eventually;
use rand::{Rng, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use serde_json::json;
use std::{collections::BTreeSet, path::Path, time::Duration};

const WITHIN: Duration = Duration::from_secs(120);
const WORDS: [&str; 20] = [
    "lock", "spin", "open", "file", "read", "parse", "config", "token", "queue", "retry", "cache",
    "id", "größe", "Flush", "mutex", "socket", "buffer", "timer", "sum", "x_y",
];

/// Creates edits, renames and merges, one commit a day from 2024-01-01.
async fn history(folder: &Path) -> GitRepo {
    let (repo, mut rng) =
        (GitRepo::init(folder.join("shop"), "shop").await.unwrap(), StdRng::seed_from_u64(7));
    let mut files = ["a.rs", "b.py", "src/c.rs", "src/d.txt"]
        .map(|path| (path.to_owned(), vec![format!("{path}\n")]));
    for step in 0..60 {
        let [a, b, c, d] = [(); 4].map(|()| WORDS.choose(&mut rng).unwrap());
        let (path, lines) = &mut files[step % 4];
        if step % 13 == 12 {
            repo.remove(path).unwrap();
            *path = path.replace('.', "2.");
        }
        let at = rng.random_range(0..lines.len());
        lines.splice(
            at..at + usize::from(step > 20),
            [format!("{a}({step})\n"), format!("  {step} {b}\n")],
        );
        let (mark, ending) = match step {
            30 | 34 => ("", "\r\n"),
            41 => ("\u{feff}", "\n"),
            _ => ("", "\n"),
        };
        repo.write(path, format!("{mark}first line\n{}", lines.concat().replace('\n', ending)))
            .unwrap();
        repo.write("image.bin", format!("\0\0\x01{c}")).unwrap();
        if step % 10 == 9 {
            repo.git(&["checkout", "-qB", "side"]).await.unwrap();
        }
        let date = format!("GIT_COMMITTER_DATE='{} +0000'", 1_704_110_400 + step * 86_400);
        let dated = format!("alias.dated=!{date} git");
        let author = ["--author=Ann <ann@one.test>", "--author=Bo <bo@two.test>"][step % 2];
        repo.git(&["add", "--all"]).await.unwrap();
        repo.git(&["-c", &dated, "dated", "commit", author, "-m", c, "-m", d]).await.unwrap();
        if step % 10 == 9 {
            repo.checkout("main").await.unwrap();
            repo.git(&["-c", &dated, "dated", "merge", "--no-ff", "-m", a, "side"]).await.unwrap();
        }
    }
    repo
}

async fn ax(api: &Api, arguments: &[&str]) -> String {
    let output = api.command(arguments).await.unwrap();
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

async fn index(api: &Api, repo: &GitRepo, flags: &[&str]) {
    ax(api, &[&["repos", "add", repo.path().to_str().unwrap(), "--wait"], flags].concat()).await;
}

async fn wait_until_history_is_unindexed(api: &Api) {
    let is_unindexed = async || {
        let summary = &api.search("type:commit", &[]).await?["summary"];
        ensure!(summary["num_files"] == 0, "{summary}");
        ensure!(summary["coverage"]["gaps"][0]["kind"] == "not_indexed", "{summary}");
        Ok(())
    };
    eventually(WITHIN, "history is not indexed", is_unindexed).await.unwrap();
}

async fn compare(api: &Api, repo: &GitRepo, query: &str, log: &str) -> anyhow::Result<usize> {
    let wanted = repo
        .git(&["log", "--format=%H", "-E"].into_iter().chain(log.split(' ')).collect::<Vec<_>>())
        .await?;
    let answer = api.search(query, &[("all", "true")]).await?;
    let found = answer["files"].as_array().unwrap();
    let ids: BTreeSet<_> = found.iter().map(|it| it["commit"].as_str().unwrap()).collect();
    ensure!(
        ids == wanted.lines().collect() && ids.len() == found.len(),
        "{query}: {ids:?}, but git has {wanted}"
    );
    ensure!(
        found.iter().rev().is_sorted_by_key(|it| it["committed_at_ms"].as_i64())
            && answer["summary"]["partial"] == false
    );
    Ok(ids.len())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn searches_find_the_same_commits_as_git_log() {
    let folder = tempfile::tempdir().unwrap();
    let (repo, server) = (
        &history(folder.path()).await,
        Standalone::start(&folder.path().join("data"), &[]).await.unwrap(),
    );
    let api = server.api();
    index(api, repo, &[]).await;
    let files =
        async || api.search("lock or read", &[("cache", "false")]).await.unwrap()["files"].take();
    let (before, unindexed) = (files().await, api.search("type:diff lock", &[]).await.unwrap());
    assert!(unindexed["summary"]["advice"].to_string().contains("History is not indexed for shop"));
    index(api, repo, &["--history", "all"]).await;
    assert_eq!(files().await, before, "history does not affect the results or scores of files");

    let mut num_found = 0;
    for word in WORDS {
        for (query, log) in [
            ("type:diff W", "-GW"),
            ("type:diff /^W\\([0-9]+\\)$/", "-G^W\\([0-9]+\\)\r?$"),
            ("type:commit W", "--grep=W"),
            (
                "type:diff W author:^Ann$ after:2024-01-20",
                "-GW --author=Ann --after=2024-01-20T00:00:00Z",
            ),
            ("type:diff W file:src/ before:2024-02-10", "-GW --before=2024-02-10T00:00:00Z -- src"),
            ("type:diff message:W lang:rust", "--grep=W --no-merges -- *.rs"),
            ("type:commit -W file:*.py", "--grep=W --invert-grep --no-merges -- *.py"),
        ] {
            num_found += compare(
                api,
                repo,
                &(query.replace('W', word) + " case:yes"),
                &log.replace('W', word),
            )
            .await
            .unwrap();
        }
    }
    assert!(num_found > 500, "{num_found}");
    compare(api, repo, "type:diff first", "-Gfirst").await.unwrap();
    repo.git(&["tag", "v1", "main~20"]).await.unwrap();
    for revision in ["v1", "refs/tags/v1", "main~7"] {
        compare(
            api,
            repo,
            &format!("type:diff /[a-f]/ rev:{revision}"),
            &format!("-G[a-f] {revision}"),
        )
        .await
        .unwrap();
    }

    for text in ["one\nold_name\nthree\n", "zero\none\nnew_name\nthree\n"] {
        repo.write("notes", text).unwrap();
        repo.commit("=Rename").await.unwrap();
    }
    api.wait_for_count("type:diff _name", 2, WITHIN).await.unwrap();
    let id = &repo.git(&["rev-parse", "HEAD"]).await.unwrap()[..12];
    let printed = ax(api, &["search", "type:diff old_name new_name"]).await;
    assert!(
        printed.ends_with(&format!(
            "Tester: =Rename\nshop@{id}:notes:2:-old_name\nshop@{id}:notes:3:+new_name\n"
        )),
        "{printed}"
    );
    let exported =
        ax(api, &["search", "select:commit.diff.removed _name", "--export", "csv"]).await;
    assert!(
        exported.lines().count() == 2
            && exported.ends_with("\"'=Rename\",\"notes\",removed,2,\"old_name\",false\r\n"),
        "{exported}"
    );
    assert_eq!(
        api.count(r"type:diff /old_name\nnew_name/").await.unwrap(),
        0,
        "the lines were never adjacent"
    );
    assert_eq!(api.count(r"type:diff /old_name\nthree/").await.unwrap(), 1);
    let params = json!({"name": "search_history", "arguments": {"query": "new_name"}});
    let call = api
        .request(reqwest::Method::POST, "/mcp")
        .header("accept", "application/json, text/event-stream");
    let answer = call
        .json(&json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}))
        .send()
        .await;
    assert!(answer.unwrap().text().await.unwrap().contains("notes\\n+3: new_name"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_index_follows_branches_force_pushes_and_settings() {
    let folder = tempfile::tempdir().unwrap();
    let repo = &history(folder.path()).await;
    let mut server = Standalone::start(&folder.path().join("data"), &[]).await.unwrap();
    let api = &server.api().clone();
    let agrees = async |query: &str, log: &str| {
        eventually(WITHIN, query, async || compare(api, repo, query, log).await).await.unwrap()
    };
    index(api, repo, &["--history", "5"]).await;
    agrees("type:commit", "-5").await;
    repo.write(".axignore", "unrelated\n").unwrap();
    repo.commit("Cause another import").await.unwrap();
    agrees("type:commit", "-6").await;
    index(api, repo, &["--history", "all"]).await;

    repo.branch("topic").await.unwrap();
    repo.write("key.env", "hunter2\n").unwrap();
    repo.commit("oops").await.unwrap();
    repo.checkout("main").await.unwrap();
    agrees("type:commit branch:topic", "topic").await;
    agrees("type:commit branch:^topic$", "topic").await;
    agrees("type:commit branch:topic -branch:HEAD", "main..topic").await;
    agrees("type:commit rev:topic~1", "topic~1").await;
    repo.git(&["merge", "topic"]).await.unwrap();
    agrees("type:commit branch:main", "main").await;

    index(api, repo, &["--exclude-path", "*.env"]).await;
    assert_eq!(api.count("type:diff hunter2").await.unwrap(), 0);
    index(api, repo, &["--exclude-path", ""]).await;
    assert_eq!(api.count("type:diff hunter2").await.unwrap(), 1);
    api.command(&["purge", "shop", "--path", "key.env", "--yes"]).await.unwrap();
    agrees("type:commit", "--all").await;
    assert_eq!(api.count("type:diff hunter2").await.unwrap(), 0, "although git still has it");

    repo.git(&["branch", "-D", "topic", "side"]).await.unwrap();
    repo.git(&["reset", "--hard", "HEAD~3"]).await.unwrap();
    agrees("type:commit", "--all").await;
    server.process().kill9().unwrap();
    for command in ["reset --hard HEAD~3", "reflog expire --expire=now --all", "gc --prune=now"] {
        repo.git(&command.split(' ').collect::<Vec<_>>()).await.unwrap();
    }
    server.kill_and_restart().await.unwrap();
    agrees("type:commit", "--all").await;

    index(api, repo, &["--history", "off"]).await;
    wait_until_history_is_unindexed(api).await;
    server.no_panics().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleted_files_are_purged_with_their_copies_and_hidden_by_the_setting() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let mut server = Standalone::start(&data, &[]).await.unwrap();
    let api = &server.api().clone();
    for name in ["shop", "forked"] {
        let repo = GitRepo::init(folder.path().join(name), name).await.unwrap();
        repo.write("key.env", "hunter2\n").unwrap();
        repo.write("copy.env", "hunter2\n").unwrap();
        repo.write("README", "text\n").unwrap();
        repo.commit("Add").await.unwrap();
        repo.git(&["rm", "key.env", "copy.env"]).await.unwrap();
        repo.commit("Remove").await.unwrap();
        index(api, &repo, &["--history", "all"]).await;
    }
    let report = api.command(&["purge", "shop", "--path", "key.env", "--yes"]).await.unwrap();
    assert!(String::from_utf8_lossy(&report.stdout).contains("forked"), "{report:?}");
    let counts = async |api: &Api, query: &str, wanted| {
        let holds = async || {
            ensure!(api.count(query).await? == wanted);
            Ok(())
        };
        eventually(WITHIN, query, holds).await.unwrap();
    };
    counts(api, "type:commit repo:shop", 2).await;
    assert_eq!(api.count("type:diff hunter2 repo:shop").await.unwrap(), 0);
    assert_eq!(api.count("type:diff hunter2").await.unwrap(), 2);
    assert!(!api.command(&["trend", "type:diff text"]).await.unwrap().status.success());

    server.process().kill9().unwrap();
    let mut server =
        Standalone::spawn(&data, &[], &[("AX_INGEST__HISTORY", "false")]).await.unwrap();
    server.ready().await.unwrap();
    wait_until_history_is_unindexed(server.api()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shallow_clone_is_reported_and_a_branch_can_exclude_its_earlier_commits() {
    let folder = tempfile::tempdir().unwrap();
    let repo = &GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    for path in ["first", "second"] {
        repo.write(path, "old_line\n").unwrap();
        repo.commit("Add").await.unwrap();
    }
    let git_dir = folder.path().join("shop/.git");
    std::fs::copy(git_dir.join("refs/heads/main"), git_dir.join("shallow")).unwrap();
    repo.branch("topic").await.unwrap();
    repo.write("data", "sample_row\n").unwrap();
    repo.commit("Add data").await.unwrap();
    repo.branch("next").await.unwrap();
    repo.write(".axignore", "data\n").unwrap();
    repo.commit("Ignore data").await.unwrap();
    repo.checkout("main").await.unwrap();
    let server = Standalone::start(&folder.path().join("data"), &[]).await.unwrap();
    let api = server.api();
    index(api, repo, &["--history", "all"]).await;
    assert!(ax(api, &["repos", "show", "shop"]).await.contains("shallow clone"));
    // The searches are incomplete, so their exit status is not checked.
    let finds = async |query| !api.command(&["search", query]).await.unwrap().stdout.is_empty();
    assert!(finds("type:diff sample_row").await && !finds("type:diff old_line").await);

    repo.git(&["branch", "-f", "topic", "next"]).await.unwrap();
    let is_excluded = async || {
        ensure!(!finds("type:diff sample_row").await);
        Ok(())
    };
    eventually(WITHIN, "the exclusion", is_excluded).await.unwrap();
}
