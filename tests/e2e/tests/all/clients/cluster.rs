//! MCP sessions and file links in a cluster whose processes are killed.

use ax_e2e::{
    GitRepo, ax,
    cluster::{Cluster, Settings},
};
use rmcp::{
    RoleClient,
    model::{CallToolRequestParams, ProtocolVersion},
    service::{ClientLifecycleMode, ClientServiceExt as _, RunningService},
    transport::StreamableHttpClientTransport,
};
use serde_json::json;
use std::{collections::BTreeSet, process::Stdio, time::Duration};
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sessions_and_links_outlive_nodes() {
    let variables = vec![("AX_CLUSTER__ADMIN_TOKEN", "a-token-of-this-test".to_owned())];
    let token = variables[0].1.clone();
    let mut cluster =
        Cluster::start("clients", Settings { variables, ..Settings::default() }).await.unwrap();
    let repo = GitRepo::init(cluster.repos().join("shop"), "shop").await.unwrap();
    (0..30).for_each(|n| repo.write(&format!("f{n}.txt"), "needle\n").unwrap());
    repo.write("removed.txt", "needle\n").unwrap();
    repo.commit("root").await.unwrap();
    repo.remove("removed.txt").unwrap();
    repo.commit("first").await.unwrap();
    let front = cluster.front().unwrap();
    let register =
        reqwest::Client::new().post(format!("{}/api/v1/repos", front.base())).bearer_auth(token);
    register
        .json(&json!({"source": repo.path()}))
        .send()
        .await
        .unwrap()
        .error_for_status()
        .unwrap();
    for node in ["query-1", "query-2"] {
        cluster.api(node).unwrap().wait_for_count("needle", 30, WITHIN).await.unwrap();
        // Ingest scans the removed file, and the leaves of both nodes search the others.
        cluster.api(node).unwrap().wait_for_count("needle rev:main~1", 31, WITHIN).await.unwrap();
    }
    sessions(&mut cluster).await;
    links(&mut cluster, &repo).await;
    history_over_mutual_tls(&mut cluster).await;
}

/// Tests both protocol versions, over HTTP and through `ax mcp`. A node is killed during the
/// request for the second page.
async fn sessions(cluster: &mut Cluster) {
    let base = cluster.front().unwrap().base().to_owned();
    let newest =
        ClientLifecycleMode::Discover { preferred_versions: vec![ProtocolVersion::V_2026_07_28] };
    let (mut sessions, mut programs) = (Vec::new(), Vec::new());
    for (mode, revision) in
        [(newest, "2026-07-28"), (ClientLifecycleMode::Initialize, "2025-11-25")]
    {
        let mut command = Command::new(ax::binary().await.unwrap());
        command.args(["mcp", "--server", &base]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut program = command.kill_on_drop(true).spawn().unwrap();
        let pipes = (program.stdout.take().unwrap(), program.stdin.take().unwrap());
        programs.push(program);
        let http = StreamableHttpClientTransport::from_uri(format!("{base}/mcp"));
        for client in [
            ().serve_with_lifecycle(http, mode.clone()).await.unwrap(),
            ().serve_with_lifecycle(pipes, mode).await.unwrap(),
        ] {
            assert_eq!(client.peer_info().unwrap().protocol_version.to_string(), revision);
            assert_eq!(client.list_all_tools().await.unwrap().len(), 12);
            sessions.push(Session { client, cursor: String::new(), seen: BTreeSet::new() });
        }
    }
    for page in 1..=3 {
        let pages = futures::future::join_all(sessions.iter_mut().map(Session::next_page));
        futures::join!(pages, async { (page == 2).then(|| cluster.kill9("query-2").unwrap()) });
    }
    assert!(sessions.iter().all(|session| session.seen.len() == 30 && session.cursor.is_empty()));
}

struct Session {
    client: RunningService<RoleClient, ()>,
    cursor: String,
    seen: BTreeSet<String>,
}

impl Session {
    async fn next_page(&mut self) {
        let arguments = json!({"query": "needle", "limit": 10, "cursor": self.cursor});
        let call = CallToolRequestParams::new("search_code")
            .with_arguments(arguments.as_object().unwrap().clone());
        let answer = self.client.call_tool(call).await.unwrap();
        let text = &answer.content[0].as_text().unwrap().text;
        assert!(text.starts_with("30 lines in 30 files"), "{text}");
        self.cursor =
            text.lines().next().unwrap().split_once("cursor=").unwrap_or_default().1.to_owned();
        self.seen.extend(text.lines().filter(|line| line.ends_with(".txt")).map(String::from));
    }
}

/// Ingest has earlier versions, and shows them to query nodes only.
async fn links(cluster: &mut Cluster, repo: &GitRepo) {
    let (node, commit) =
        (cluster.api("query-1").unwrap(), repo.git(&["rev-parse", "HEAD"]).await.unwrap());
    repo.write("f0.txt", "later\n").unwrap();
    repo.commit("second").await.unwrap();
    let link = [("repo", "shop"), ("path", "f0.txt"), ("commit", commit.trim())];
    let shows = async |words: &str, line: &str| {
        let (_, page) = node.get_text("/file", &link).await?;
        anyhow::ensure!(page.contains(words) && page.contains(line), "{page}");
        Ok(())
    };
    ax_harness::eventually(WITHIN, "the push", async || {
        shows("an earlier version", ">needle<").await
    })
    .await
    .unwrap();
    let stranger =
        reqwest::Client::new().post(format!("{}/history", cluster.api("ingest").unwrap().base()));
    assert_eq!(stranger.send().await.unwrap().status(), 401);
    cluster.kill9("ingest").unwrap();
    shows("ingest is unreachable", ">later<").await.unwrap();
    let (status, answer) = node.get("/api/v1/search", &[("q", "needle rev:main~1")]).await.unwrap();
    assert!(status == 503 && answer["code"] == "AX-A026", "{answer}");
    assert!(answer["message"].to_string().contains("ingest is unreachable"), "{answer}");
}

/// Ingest serves history to a query node with the cluster's certificate, and not to one from another CA.
async fn history_over_mutual_tls(cluster: &mut Cluster) {
    let port = ax_harness::free_port().unwrap();
    cluster.kill9("query-1").unwrap();
    cluster.set_variable("AX_INGEST__HISTORY_LISTEN", &format!("127.0.0.1:{port}"));
    cluster.set_variable("AX_QUERY__HISTORY_URLS", &format!("mtls://localhost:{port}"));
    let [ours, other] = [(); 2].map(|()| ax_harness::Authority::new().unwrap());
    for (authority, started, expected) in [
        (&ours, &["ingest", "query-1"][..], r#"["-needle","+later"]"#),
        (&other, &["query-1"], "ingest is unreachable"),
    ] {
        for (name, value) in crate::cluster::between_nodes(authority).unwrap() {
            cluster.set_variable(name, &value);
        }
        cluster.set_variable("AX_CLUSTER__CA_FILE", ours.file().to_str().unwrap());
        for name in started {
            cluster.start_anew(name, ax::binary().await.unwrap()).await.unwrap();
        }
        let node = cluster.api("query-1").unwrap();
        let responds = async || {
            let (_, body) = node.get_text("/api/v1/diff", &[("repo", "shop")]).await?;
            anyhow::ensure!(body.contains(expected), "{body}");
            Ok(())
        };
        ax_harness::eventually(WITHIN, expected, responds).await.unwrap();
        cluster.kill9("query-1").unwrap();
    }
}
