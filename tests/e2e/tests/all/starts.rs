//! Start-up and shutdown while dependencies are unavailable, and the minimum requirements of a
//! query node. The tests use real etcd and S3 servers.

use anyhow::{Context as _, ensure};
use ax_e2e::{
    Api, GitRepo, ax,
    haproxy::{self, Care},
    probe::Probe,
    standalone::Standalone,
};
use ax_harness::{Etcd, Process, S3, Spec, eventually, free_port, get};
use ax_store::{Backend, S3Config, Secret, Store, StoreConfig};
use std::{path::Path, time::Duration};

/// A deadline that is long enough for a debug build on a busy machine.
const SOON: Duration = Duration::from_secs(180);
const FILES: u64 = 3;

/// A server that indexed a repository into S3, with its coordination in etcd.
struct Fixture {
    etcd: Etcd,
    s3: S3,
    server: Standalone,
    folder: tempfile::TempDir,
}

impl Fixture {
    async fn start() -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let (etcd, s3) = tokio::try_join!(Etcd::start(), S3::start())?;
        s3.create_bucket("automatosx")?;
        let repo = GitRepo::init(folder.path().join("good"), "good").await?;
        for number in 0..FILES {
            repo.write(&format!("{number}.txt"), "needle\n")?;
        }
        repo.commit("first").await?;
        let variables = variables(etcd.endpoint(), &s3);
        let variables: Vec<_> = variables.iter().map(|(name, value)| (*name, &**value)).collect();
        let data = folder.path().join("server");
        let mut server = Standalone::spawn(&data, &[repo.path()], &variables).await?;
        server.ready().await?;
        server.imported("good").await?;
        Ok(Self { etcd, s3, server, folder })
    }

    /// A query node of this cluster, started and not waited for.
    async fn node(&self, name: &str, more: &[(&str, &str)]) -> anyhow::Result<Node> {
        let mut variables = variables(self.etcd.endpoint(), &self.s3);
        variables.push(("AX_QUERY__GRPC_LISTEN", format!("127.0.0.1:{}", free_port()?)));
        variables.push(("AX_QUERY__DRAIN_MS", "0".to_owned()));
        variables.extend(more.iter().map(|(name, value)| (*name, (*value).to_owned())));
        Node::spawn("query", &self.folder.path().join(name), &variables).await
    }
}

fn variables<'a>(etcd: &str, s3: &S3) -> Vec<(&'a str, String)> {
    vec![
        ("AX_CLUSTER__SHARDS", "2".to_owned()),
        ("AX_COORDINATION__BACKEND", "etcd".to_owned()),
        ("AX_COORDINATION__ENDPOINTS", etcd.to_owned()),
        ("AX_STORE__URL", "s3://automatosx".to_owned()),
        ("AX_STORE__ENDPOINT", s3.endpoint().to_owned()),
        ("AX_STORE__ACCESS_KEY", s3.access_key().to_owned()),
        ("AX_STORE__SECRET_KEY", s3.secret_key().to_owned()),
    ]
}

/// One role as a process, and its address.
struct Node {
    process: Process,
    api: Api,
}

impl Node {
    async fn spawn(role: &str, data: &Path, variables: &[(&str, String)]) -> anyhow::Result<Self> {
        let address = format!("127.0.0.1:{}", free_port()?);
        let mut spec = Spec::new(role, ax::binary().await?).arg(role);
        spec = spec.env("AX_CLUSTER__DATA", data);
        spec = spec.env(format!("AX_{}__LISTEN", role.to_uppercase()), &address);
        for (name, value) in variables {
            spec = spec.env(name, value);
        }
        Ok(Self { process: Process::spawn(spec)?, api: Api::new(format!("http://{address}"))? })
    }

    async fn ready(&mut self) -> anyhow::Result<()> {
        let url = format!("{}/readyz", self.api.base());
        self.process.wait_for_http(&url, SOON).await.map(drop)
    }

    async fn alive(&mut self) -> anyhow::Result<()> {
        let url = format!("{}/healthz", self.api.base());
        self.process.wait_for_http(&url, SOON).await.map(drop)
    }

    /// Returns the number of files found, and whether the response is partial.
    async fn found(&self) -> anyhow::Result<(u64, bool)> {
        let answer = self.api.search("content:needle", &[]).await?;
        let summary = &answer["summary"];
        let num_files = summary["num_files"].as_u64().context("num_files is a number")?;
        Ok((num_files, summary["partial"] == true))
    }

    /// Sends one termination signal, and expects a clean exit.
    async fn end(&mut self) -> anyhow::Result<()> {
        let status = self.process.terminate(SOON).await?;
        ensure!(status.success(), "it ended with {status}: {}", self.process.log_tail());
        Ok(())
    }

    /// Checks that the process exits with an error that names the invalid setting.
    async fn refuses_its_shards(&mut self) -> anyhow::Result<()> {
        let status = self.process.wait_exit(SOON).await?;
        let said = self.process.log()?;
        ensure!(status.code() == Some(2), "{status}: {said}");
        ensure!(said.contains("AX-F002") && said.contains("cluster.shards = 2"), "{said}");
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waiting_role_reports_the_reason_and_exits_on_the_first_signal() {
    let folder = tempfile::tempdir().unwrap();
    let nowhere = format!("http://127.0.0.1:{}", free_port().unwrap());
    let variables = [
        ("AX_COORDINATION__BACKEND", "etcd".to_owned()),
        ("AX_COORDINATION__ENDPOINTS", nowhere),
        ("AX_QUERY__GRPC_LISTEN", "127.0.0.1:0".to_owned()),
    ];
    for role in ["coordinator", "indexer", "ingest"] {
        let mut node = Node::spawn(role, &folder.path().join(role), &variables).await.unwrap();
        node.alive().await.unwrap();
        let readyz = format!("{}/readyz", node.api.base());
        eventually(SOON, "it says what it waits for", async || {
            let (status, said) = get(&readyz).await?;
            ensure!(status == 503 && said.contains("coordination: AX-K001"), "{status} {said}");
            Ok(())
        })
        .await
        .unwrap();
        node.end().await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn query_node_starts_and_serves_with_all_backends_unavailable() {
    let mut fixture = Fixture::start().await.unwrap();
    let mut node = fixture.node("query", &[]).await.unwrap();
    node.ready().await.unwrap();
    assert_eq!(node.found().await.unwrap(), (FILES, false));
    node.end().await.unwrap();
    fixture.server.process().kill9().unwrap();
    fixture.etcd.kill9().unwrap();
    fixture.s3.kill9().unwrap();
    node.process.start().unwrap();
    node.ready().await.unwrap();
    assert_eq!(node.found().await.unwrap(), (FILES, true), "all that it had, and said to be that");
    assert!(store_failure(&node).await.unwrap().starts_with("AX-S004"), "the status names it");
    node.end().await.unwrap();
    node.process.start().unwrap();
    node.ready().await.unwrap();
    fixture.s3.restart().await.unwrap();
    fixture.etcd.restart().await.unwrap();
    eventually(SOON, "it is whole and a member again", async || {
        let status = node.api.status().await?;
        let members = status["members"].as_array().context("members")?;
        ensure!(members.iter().any(|member| member["role"] == "query"), "{status}");
        ensure!(node.found().await? == (FILES, false), "still partial");
        ensure!(store_failure(&node).await?.is_empty(), "the status still names the store");
        Ok(())
    })
    .await
    .unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_query_node_with_another_number_of_shards_is_refused() {
    let mut fixture = Fixture::start().await.unwrap();
    const OTHER: [(&str, &str); 1] = [("AX_CLUSTER__SHARDS", "3")];
    fixture.node("other", &OTHER).await.unwrap().refuses_its_shards().await.unwrap();
    let mut right = fixture.node("right", &[]).await.unwrap();
    right.ready().await.unwrap();
    right.end().await.unwrap();
    fixture.etcd.kill9().unwrap();
    // The first node reads the shard count from its disk, the second from the store, and the third
    // from the store after an outage.
    fixture.node("right", &OTHER).await.unwrap().refuses_its_shards().await.unwrap();
    fixture.node("empty", &OTHER).await.unwrap().refuses_its_shards().await.unwrap();
    fixture.s3.kill9().unwrap();
    let mut new = fixture.node("new", &OTHER).await.unwrap();
    new.alive().await.unwrap();
    fixture.s3.restart().await.unwrap();
    new.refuses_its_shards().await.unwrap();
}

/// After etcd loses its data, the first role to start does not form a new cluster from its own
/// configuration.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn emptied_etcd_does_not_allow_a_different_shard_count() {
    let mut fixture = Fixture::start().await.unwrap();
    fixture.server.process().kill9().unwrap();
    fixture.etcd.replace_data(None).unwrap();
    fixture.etcd.restart().await.unwrap();
    let mut variables = variables(fixture.etcd.endpoint(), &fixture.s3);
    variables.push(("AX_CLUSTER__SHARDS", "3".to_owned()));
    let folder = fixture.folder.path().join("coordinator");
    let mut other = Node::spawn("coordinator", &folder, &variables).await.unwrap();
    other.refuses_its_shards().await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn query_node_needs_only_read_access_to_the_store() {
    let fixture = Fixture::start().await.unwrap();
    let reader = fixture.s3.read_only().await.unwrap();
    let s3 = S3Config {
        endpoint: Some(reader.endpoint().to_owned()),
        access_key: Some(reader.access_key().to_owned()),
        secret_key: Some(Secret(reader.secret_key().to_owned())),
        ..S3Config::new("automatosx")
    };
    let probed = Store::open(&StoreConfig::new(Backend::S3(s3))).unwrap().probe().await;
    assert_eq!(probed.unwrap_err().code(), ax_model::Code::StoreUnavailable, "no write passes");
    let endpoint = [("AX_STORE__ENDPOINT", reader.endpoint())];
    let mut node = fixture.node("query", &endpoint).await.unwrap();
    node.ready().await.unwrap();
    assert_eq!(node.found().await.unwrap(), (FILES, false));
    let status = node.api.status().await.unwrap();
    assert_eq!(status["quarantine_unknown"].as_array().map(Vec::len), Some(0), "{status}");
    node.end().await.unwrap();
    let log = node.process.log().unwrap();
    assert!(!log.contains("AX-S004") && !log.contains("ERROR"), "{log}");
}

/// A query node starts listening before it reads the cluster's shape from the object store.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_query_node_answers_while_it_waits_for_the_store() {
    let fixture = Fixture::start().await.unwrap();
    fixture.s3.pause().unwrap();
    let mut started = 0;
    eventually(SOON, "one that starts says so", async || {
        started += 1; // it waits for some seconds only, which a busy machine may miss
        let mut node = fixture.node(&format!("new-{started}"), &[]).await?;
        let readyz = format!("{}/readyz", node.api.base());
        let first = node.process.wait_for("answers", SOON, async || get(&readyz).await).await?;
        ensure!(first.0 == 503 && first.1.contains("waiting for"), "{first:?}");
        node.alive().await?;
        node.end().await
    })
    .await
    .unwrap();
    fixture.s3.resume().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn query_node_drains_before_it_exits() {
    let fixture = Fixture::start().await.unwrap();
    // The drain outlasts the test, so that the checks below cannot miss it.
    let drain = [("AX_QUERY__DRAIN_MS", "3600000")];
    let mut node = fixture.node("query", &drain).await.unwrap();
    node.ready().await.unwrap();
    eventually(SOON, "it is a member", async || drains(&fixture, false).await).await.unwrap();

    node.process.signal(nix::sys::signal::Signal::SIGTERM).unwrap();
    let readyz = format!("{}/readyz", node.api.base());
    eventually(SOON, "it sends balancers away", async || {
        let (status, said) = get(&readyz).await?;
        ensure!(status == 503, "{status} {said}");
        Ok(())
    })
    .await
    .unwrap();
    assert_eq!(node.found().await.unwrap(), (FILES, false), "and answers on");
    eventually(SOON, "its record says so", async || drains(&fixture, true).await).await.unwrap();
    node.process.kill9().unwrap();

    // After a short drain the node exits by itself. Load can only lengthen this time.
    let mut node = fixture.node("short", &[("AX_QUERY__DRAIN_MS", "1000")]).await.unwrap();
    node.ready().await.unwrap();
    let signalled = std::time::Instant::now();
    node.end().await.unwrap();
    assert!(signalled.elapsed() >= Duration::from_secs(1), "it exited before the drain was over");
}

/// The drain lasts long enough for a load balancer with default health checks to notice it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_restart_behind_a_plain_balancer_and_no_query_fails() {
    let fixture = Fixture::start().await.unwrap();
    let (mut nodes, mut servers) = (Vec::new(), Vec::new());
    for name in ["query-1", "query-2"] {
        let mut variables = variables(fixture.etcd.endpoint(), &fixture.s3);
        let grpc = format!("127.0.0.1:{}", free_port().unwrap());
        variables.push(("AX_QUERY__GRPC_LISTEN", grpc));
        let mut node =
            Node::spawn("query", &fixture.folder.path().join(name), &variables).await.unwrap();
        node.ready().await.unwrap();
        let port = node.api.base().rsplit(':').next().unwrap().parse().unwrap();
        servers.push((name, port));
        nodes.push(node);
    }
    let port = free_port().unwrap();
    let mut balancer =
        haproxy::start(Care::Plain, port, &servers, fixture.folder.path()).await.unwrap();
    let front = Api::new(format!("http://127.0.0.1:{port}")).unwrap();
    eventually(SOON, "the balancer answers", async || front.status().await.map(drop))
        .await
        .unwrap();
    let probe = Probe::start(&front, "content:needle", FILES);
    for (node, (name, _)) in nodes.iter_mut().zip(&servers) {
        probe.answers_more(10).await.unwrap();
        let status = node.process.terminate(SOON).await.unwrap();
        assert!(status.success(), "{status}");
        node.process.start().unwrap();
        node.ready().await.unwrap();
        balancer.wait_for_log(&format!("{name} is UP"), SOON).await.unwrap();
    }
    probe.answers_more(10).await.unwrap();
    probe.check().unwrap();
}

async fn store_failure(node: &Node) -> anyhow::Result<String> {
    let status = node.api.status().await?;
    Ok(status["store"]["failure"].as_str().context("the failure is a text")?.to_owned())
}

/// Passes when the server sees a query node whose record says `draining`.
async fn drains(fixture: &Fixture, draining: bool) -> anyhow::Result<()> {
    let status = fixture.server.api().status().await?;
    let members = status["members"].as_array().context("members")?;
    let mut nodes =
        members.iter().filter(|member| !member["grpc"].as_str().unwrap_or("").is_empty());
    ensure!(nodes.any(|member| member["draining"] == draining), "{members:?}");
    Ok(())
}
