//! Reads logs, diffs, blame and earlier files through the CLI and MCP.

use ax_e2e::{GitRepo, standalone::Standalone};
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cli_and_mcp_agree_with_git() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    repo.write("old name", "one\ntwo\nthree\nfour\n").unwrap();
    repo.write("deleted", "gone").unwrap();
    repo.commit("first").await.unwrap();
    repo.branch("topic").await.unwrap();
    repo.write("on-topic", "1\n").unwrap();
    repo.commit("topic").await.unwrap();
    repo.checkout("main").await.unwrap();
    repo.git(&["rm", "old name", "deleted"]).await.unwrap();
    repo.write("new \"name\"", "one\n2\nthree\nfour\n").unwrap();
    std::os::unix::fs::symlink("many", repo.path().join("deleted")).unwrap();
    // These files need a second page.
    (0..120).for_each(|n| repo.write(&format!("many/{n}"), format!("file {n}\n")).unwrap());
    repo.commit("second\n\nThe reason.").await.unwrap();
    let mut server = Standalone::start(&folder.path().join("data"), &[repo.path()]).await.unwrap();
    server.imported("shop").await.unwrap();

    let log = repo.git(&["log", "--abbrev=12", "--format=%h %as %aN: %s"]).await.unwrap();
    let log: Vec<_> = log.lines().collect();
    assert_eq!(ax(&server, &["log", "shop:new \"name\""]).await.lines().collect::<Vec<_>>(), log);
    assert_eq!(tool(&server, "list_commits", json!({"path": "many"})).await, log[..1]);

    let (second, first) = (&log[0][..12], &log[1][..12]);
    let blame = ax(&server, &["blame", "shop:new \"name\""]).await;
    assert_eq!(
        blame.lines().map(|it| &it[..12]).collect::<Vec<_>>(),
        [first, second, first, first]
    );
    let ranges =
        tool(&server, "blame_file", json!({"path": "new \"name\"", "start_line": 2})).await;
    assert_eq!(ranges, [format!("2-2 {}", log[0]), format!("3-4 {}", log[1])]);

    assert_eq!(ax(&server, &["cat", "shop:deleted", "--rev", first]).await, "gone");
    assert_eq!(ax(&server, &["cat", "shop@HEAD:many/1"]).await, "file 1\n");
    assert_eq!(ax(&server, &["cat", "shop@main~:deleted"]).await, "gone");
    assert_eq!(
        tool(&server, "read_file", json!({"path": "deleted", "rev": "main~"})).await,
        ["1: gone"]
    );

    let commit = ax(&server, &["diff", "shop@main"]).await;
    assert!(commit.contains("    The reason.\n"), "{commit}");
    assert_eq!(
        tool(&server, "read_diff", json!({"max_tokens": 900})).await.join("\n") + "\n",
        commit
    );
    assert_eq!(
        ax(&server, &["diff", "shop@main...topic", "--stat"]).await.trim(),
        "+1      -0  on-topic"
    );

    let patch = folder.path().join("patch");
    std::fs::write(&patch, ax(&server, &["diff", "shop@main..topic"]).await).unwrap();
    repo.git(&["apply", "--index", patch.to_str().unwrap()]).await.unwrap();
    assert_eq!(repo.git(&["diff", "--cached", "topic"]).await.unwrap(), "");
}

async fn ax(server: &Standalone, arguments: &[&str]) -> String {
    let output = server.client(arguments).await.unwrap();
    assert!(output.status.success(), "{arguments:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Calls an MCP tool, and returns the entries of all pages.
async fn tool(server: &Standalone, name: &str, mut arguments: Value) -> Vec<String> {
    arguments["repo"] = "shop".into();
    let mut entries = Vec::new();
    loop {
        let params = json!({"name": name, "arguments": arguments});
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
        let request = server.api().request(reqwest::Method::POST, "/mcp").json(&call);
        let response = request.header("accept", "application/json, text/event-stream").send().await;
        let response: Value = response.unwrap().json().await.unwrap();
        assert_ne!(response["result"]["isError"], true, "{response}");
        let mut lines = response["result"]["content"][0]["text"].as_str().unwrap().split('\n');
        let cursor = lines.next().unwrap().split_once("cursor=");
        entries.extend(lines.map(str::to_owned));
        let Some((_, cursor)) = cursor else { return entries };
        arguments["cursor"] = cursor.into();
    }
}
