//! The test cluster. Each node has its own network namespace, proxies and disk. A fault locks the
//! resource that it affects.

use super::{
    network::{self, HTTP_PORT, Link, Service},
    output,
};
use anyhow::{Context as _, bail};
use ax_changes::kafka::{KafkaConfig, KafkaLog};
use ax_e2e::{
    Api, ax,
    cluster::{ADMIN_TOKEN, Shape},
};
use ax_harness::{AnswerProxy, Etcd, Kafka, Process, Proxy, S3, Spec};
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::sync::Mutex;

pub const NODES: [&str; 10] = [
    "coordinator-1",
    "coordinator-2",
    "ingest-1",
    "ingest-2",
    "indexer-1",
    "indexer-2",
    "indexer-3",
    "query-1",
    "query-2",
    "query-3",
];
pub const SHARDS: u32 = 4;
pub const DISK_SIZE: &str = "size=1g";
/// The deadline for a process to start or exit on a busy machine.
pub const PROCESS_WITHIN: Duration = Duration::from_secs(90);
const BUCKET: &str = "automatosx";
const TOPIC: &str = "ax.changes";

pub struct Testbed {
    pub nodes: Vec<Node>,
    pub etcd: Mutex<Etcd>,
    pub kafka: Mutex<Kafka>,
    pub s3: Mutex<S3>,
    /// Reaches Kafka without a proxy.
    pub stream: KafkaLog,
    /// The S3 server's directory, which has a file for each object.
    pub bucket: PathBuf,
    pub folder: PathBuf,
}

pub struct Node {
    pub name: &'static str,
    pub api: Api,
    pub process: Mutex<Process>,
    pub link: Mutex<Link>,
    pub proxies: BTreeMap<Service, Mutex<Proxy>>,
    /// Intercepts responses between the node's proxy and S3.
    pub replies: Mutex<AnswerProxy>,
    pub disk: PathBuf,
}

impl Testbed {
    pub async fn start(folder: &Path) -> anyhow::Result<Self> {
        network::create_hub().await?;
        let advertised = format!("advertised.listeners=PLAINTEXT://{}", Service::Kafka.address());
        let (etcd, kafka, s3) =
            tokio::try_join!(Etcd::start(), Kafka::start_set(&advertised), S3::start())?;
        s3.create_bucket(BUCKET)?;
        network::route_own(Service::Kafka, kafka.bootstrap()).await?;
        let stream = KafkaLog::connect(KafkaConfig::new(kafka.bootstrap(), TOPIC, SHARDS)).await?;
        fs::create_dir_all(folder.join("logs"))?;
        let mut links = Vec::new();
        for (number, name) in (1..).zip(NODES) {
            links.push((name, Link::create(name, number).await?));
        }
        let ingests = links.iter().filter(|(name, _)| name.starts_with("ingest"));
        let history_urls = ingests.map(|(_, link)| format!("http://{}:{HTTP_PORT}", link.address));
        fs::write(folder.join("ax.toml"), config(&s3, &Vec::from_iter(history_urls)))?;
        let servers = [etcd.endpoint(), kafka.bootstrap(), s3.endpoint()];
        let servers = servers.map(|url| url.trim_start_matches("http://"));
        let mut nodes = Vec::new();
        for (name, link) in links {
            nodes.push(Node::start(name, link, servers, folder).await?);
        }
        for Node { api, process, .. } in &mut nodes {
            process
                .get_mut()
                .wait_for_http(&format!("{}/readyz", api.base()), PROCESS_WITHIN)
                .await?;
        }
        let (bucket, folder) = (s3.bucket_folder(BUCKET), folder.to_owned());
        let (etcd, kafka, s3) = (etcd.into(), kafka.into(), s3.into());
        Ok(Self { nodes, etcd, kafka, s3, stream, bucket, folder })
    }

    pub fn node(&self, name: &str) -> anyhow::Result<&Node> {
        self.nodes.iter().find(|node| node.name == name).context("no such node")
    }

    pub fn query_nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.name.starts_with("query"))
    }

    /// Fails if a node has panicked, or found a violation itself.
    pub async fn check_logs(&self) -> anyhow::Result<()> {
        let is_alarm =
            |line: &&str| line.contains("panicked") || line.contains("invariant is violated");
        for node in &self.nodes {
            let log = fs::read(node.process.lock().await.log_path())?;
            if let Some(line) = String::from_utf8_lossy(&log).lines().find(is_alarm) {
                bail!("{}: {line}", node.name);
            }
        }
        Ok(())
    }
}

impl Node {
    async fn start(
        name: &'static str,
        link: Link,
        [etcd, kafka, s3]: [&str; 3],
        folder: &Path,
    ) -> anyhow::Result<Self> {
        let (replies, mut proxies) = (AnswerProxy::start(s3).await?, BTreeMap::new());
        let s3 = replies.address().to_string();
        for (service, target) in
            [(Service::Etcd, etcd), (Service::Kafka, kafka), (Service::S3, &s3)]
        {
            let proxy = Proxy::start(target).await?;
            link.route(service, proxy.address()).await?;
            proxies.insert(service, proxy.into());
        }
        let disk = folder.join("disks").join(name);
        fs::create_dir_all(&disk)?;
        output("mount", &["-t", "tmpfs", "-o", DISK_SIZE, name, &disk.to_string_lossy()]).await?;
        let (role, address) = (name.split('-').next().unwrap_or(name), &link.address);
        let mut spec = Spec::new(name, "nsenter")
            .arg(format!("--net=/run/netns/{name}"))
            .arg(ax::binary().await?)
            .args([role, "--config"])
            .arg(folder.join("ax.toml"))
            .env("AX_CLUSTER__NODE", name)
            .env("AX_CLUSTER__DATA", disk.join("data"))
            .env(format!("AX_{}__LISTEN", role.to_uppercase()), format!("{address}:{HTTP_PORT}"))
            .env("AX_QUERY__GRPC_LISTEN", format!("{address}:{}", Service::Peers as u16))
            .log(folder.join(format!("logs/{name}.log")));
        for (variable, value) in Shape::Production.variables(name) {
            spec = spec.env(variable, value);
        }
        let api = Api::new(format!("http://{address}:{HTTP_PORT}"))?.with_token(ADMIN_TOKEN)?;
        let (process, link, replies) = (Process::spawn(spec)?.into(), link.into(), replies.into());
        Ok(Self { name, api, process, link, proxies, replies, disk })
    }
}

/// Uses short leases and frequent garbage collection, so that both act during faults of a few
/// seconds.
fn config(s3: &S3, history_urls: &[String]) -> String {
    format!(
        r#"
cluster = {{ shards = {SHARDS}, lease_ttl_ms = 2000 }}
changes = {{ backend = "kafka", bootstrap = "{}", topic = "{TOPIC}" }}
coordination = {{ backend = "etcd", endpoints = ["http://{}"] }}
coordinator = {{ collect_seconds = 5 }}
ingest = {{ spread = {SHARDS}, poll_local_ms = 100, poll_remote_seconds = 1 }}
query = {{ drain_ms = 300, poll_ms = 1000, history_urls = {history_urls:?} }}
telemetry = {{ log_format = "text", log_filter = "info,ax_query_node::root=warn" }}

[store]
url = "s3://{BUCKET}"
endpoint = "http://{}"
access_key = "{}"
secret_key = "{}"
keep_seconds = 20
retention_seconds = 0
"#,
        Service::Kafka.address(),
        Service::Etcd.address(),
        Service::S3.address(),
        s3.access_key(),
        s3.secret_key(),
    )
}
