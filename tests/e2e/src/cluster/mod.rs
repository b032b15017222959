//! A whole cluster on this machine, each part a process that can be killed, paused and started again.

mod broker;
mod config;
mod consistency;
mod shape;

pub use shape::{ADMIN_TOKEN, QUERY_NODES, ROLES, Shape};

use crate::{
    Api, ax,
    haproxy::{self, Care},
};
use anyhow::Context as _;
use ax_changes::kafka::{KafkaConfig, KafkaLog};
use ax_coordination::etcd::{EtcdConfig, EtcdStore};
use ax_harness::{Etcd, Process, Proxy, S3, Spec, free_port};
use ax_model::{Generation, ShardId};
use ax_store::{Backend, S3Config, Secret, Store, StoreConfig};
use broker::Broker;
use std::{
    collections::BTreeMap,
    fs,
    num::NonZero,
    path::{Path, PathBuf},
    sync::LazyLock,
    time::Duration,
};
use tokio::sync::{OnceCell, Semaphore, SemaphorePermit};

const GENERATION: Generation = Generation(1);
const BUCKET: &str = "automatosx";

/// The deadline for a cold start of a debug build on a busy machine.
const READY_WITHIN: Duration = Duration::from_secs(180);

/// Limits the clusters that run at the same time to one per core, from two to four. A cluster
/// has ten processes, and with more of them they starve each other until their leases expire.
static CLUSTER_SLOTS: LazyLock<Semaphore> = LazyLock::new(|| {
    Semaphore::new(std::thread::available_parallelism().map_or(2, NonZero::get).clamp(2, 4))
});

/// How a cluster is set up.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The processes to start.
    pub shape: Shape,
    /// The number of shards.
    pub shards: u32,
    /// The lease duration, after which a dead member is detected. The default is long enough for a
    /// busy machine.
    pub lease_ttl: Duration,
    /// How long old manifests are kept. A test that wants whole chains keeps them longer than it runs.
    pub keep: Duration,
    /// etcd's quota in bytes. Zero selects its default.
    pub etcd_quota: u64,
    /// Whether the cluster gets its own Kafka broker, which the test may stop or damage.
    pub has_own_broker: bool,
    /// The role that reaches etcd only by [`Cluster::etcd_of_one`].
    pub cut_off: &'static str,
    /// More variables for each role, as in `AX_TELEMETRY__LOG_FILTER`.
    pub variables: Vec<(&'static str, String)>,
}

impl Settings {
    /// Gives the cluster the shape of production.
    pub fn like_production(self) -> Self {
        Self { shape: Shape::Production, ..self }
    }

    /// For a test that waits for leases to expire. Its assertions must also hold if a slow process loses its lease.
    pub fn with_short_leases() -> Self {
        Self { lease_ttl: Duration::from_secs(2), ..Self::default() }
    }
}

impl Default for Settings {
    fn default() -> Self {
        let (lease_ttl, keep) = (Duration::from_secs(10), Duration::from_secs(3600));
        let (cut_off, variables) = ("indexer-1", Vec::new());
        Self {
            shape: Shape::Minimal,
            shards: 4,
            lease_ttl,
            keep,
            etcd_quota: 0,
            has_own_broker: false,
            cut_off,
            variables,
        }
    }
}

/// A running cluster: etcd, Kafka, S3, the processes of its [`Shape`], and HAProxy in front of the
/// query nodes. Dropping it kills everything; logs and data stay until the next run of the same name.
pub struct Cluster {
    // This field is dropped first, so that no role logs errors about stopped backends.
    nodes: BTreeMap<&'static str, Node>,
    etcd: Etcd,
    kafka: Broker,
    topic: String,
    s3: S3,
    etcd_of_one: Proxy,
    log: OnceCell<KafkaLog>,
    settings: Settings,
    folder: PathBuf,
    // Last, so that the next cluster starts only after the processes of this one are gone.
    _slot: SemaphorePermit<'static>,
}

struct Node {
    process: Process,
    port: u16,
}

impl Cluster {
    /// Starts a cluster whose files are in a folder of this name under the target folder, and waits
    /// until each process is ready.
    pub async fn start(name: &str, settings: Settings) -> anyhow::Result<Self> {
        let _slot = CLUSTER_SLOTS.acquire().await?;
        let folder = fresh_folder(name).await?;
        let etcd = Etcd::start_small(settings.etcd_quota);
        let (etcd, kafka, s3) =
            tokio::try_join!(etcd, Broker::start(settings.has_own_broker), S3::start())?;
        s3.create_bucket(BUCKET)?;
        let target = etcd.endpoint().trim_start_matches("http://").to_owned();
        let etcd_of_one = Proxy::start(target).await?;
        let (nodes, log) = (BTreeMap::new(), OnceCell::new());
        let topic = format!("ax.changes.{name}");
        let mut cluster =
            Self { nodes, etcd, kafka, topic, s3, etcd_of_one, log, settings, folder, _slot };
        cluster.write_config()?;
        for name in cluster.shape().roles() {
            cluster.start_role(name, ax::binary().await?)?;
        }
        for name in cluster.shape().roles() {
            cluster.ready(name).await?;
        }
        cluster.start_front().await?;
        Ok(cluster)
    }

    /// Returns a client of the load balancer.
    pub fn front(&self) -> anyhow::Result<Api> {
        self.api("haproxy")
    }

    /// Returns a client of one node.
    pub fn api(&self, name: &str) -> anyhow::Result<Api> {
        let api = Api::new(format!("http://127.0.0.1:{}", self.node(name)?.port))?;
        if self.shape() == Shape::Production { api.with_token(ADMIN_TOKEN) } else { Ok(api) }
    }

    /// Kills a process with SIGKILL.
    pub fn kill9(&mut self, name: &str) -> anyhow::Result<()> {
        self.process(name)?.kill9()
    }

    /// Starts a process again, and waits until it is ready.
    pub async fn restart(&mut self, name: &str) -> anyhow::Result<()> {
        match name {
            "etcd" => self.etcd.restart().await,
            "kafka" => self.kafka.own()?.restart().await,
            "s3" => self.s3.restart().await,
            _ => {
                self.spawn_again(name)?;
                self.ready(name).await
            }
        }
    }

    /// Kills etcd and starts it again without its data.
    pub async fn empty_etcd(&mut self) -> anyhow::Result<()> {
        self.etcd.replace_data(None)?;
        self.etcd.restart().await
    }

    /// Restarts a role without waiting until it is ready.
    pub fn spawn_again(&mut self, name: &str) -> anyhow::Result<()> {
        self.process(name)?.restart()
    }

    /// Pauses a process.
    pub fn pause(&mut self, name: &str) -> anyhow::Result<()> {
        self.process(name)?.pause()
    }

    /// Resumes a paused process.
    pub fn resume(&mut self, name: &str) -> anyhow::Result<()> {
        self.process(name)?.resume()
    }

    /// A process, for its log.
    pub fn process(&mut self, name: &str) -> anyhow::Result<&mut Process> {
        match name {
            "etcd" => Ok(self.etcd.process()),
            "kafka" => Ok(self.kafka.own()?.process()),
            "s3" => Ok(self.s3.process()),
            _ => {
                let node = self.nodes.get_mut(name);
                Ok(&mut node.with_context(|| format!("no process is called {name}"))?.process)
            }
        }
    }

    /// The coordination store, for its address.
    pub fn etcd(&self) -> &Etcd {
        &self.etcd
    }

    /// Connects to the cluster's records in etcd.
    pub async fn records(&self) -> anyhow::Result<ax_cluster::Cluster> {
        let endpoints = vec![self.etcd.endpoint().to_owned()];
        let prefix =
            self.settings.variables.iter().find(|(name, _)| *name == "AX_COORDINATION__PREFIX");
        let namespace = prefix.map_or("/automatosx/", |(_, value)| value).to_owned();
        let config = EtcdConfig { endpoints, namespace, ..EtcdConfig::default() };
        Ok(ax_cluster::Cluster::new(std::sync::Arc::new(EtcdStore::connect(config).await?)))
    }

    /// Restarts Kafka without the records from these positions onwards, as after a power failure
    /// before a flush.
    pub async fn lose_end_of_stream(&mut self, ends: &[u64]) -> anyhow::Result<()> {
        for (shard, end) in (0..).zip(ends) {
            self.kafka.own()?.lose_end(&self.topic, shard, *end)?;
        }
        self.kafka.own()?.restart().await
    }

    /// Returns the proxy between etcd and the role in [`Settings::cut_off`].
    pub fn etcd_of_one(&self) -> &Proxy {
        &self.etcd_of_one
    }

    /// Where the S3 server keeps the bucket's objects, each a file.
    pub fn objects(&self) -> PathBuf {
        self.s3.bucket_folder(BUCKET)
    }

    /// Where the Kafka broker keeps the topic's files.
    pub fn topic_files(&self) -> PathBuf {
        self.kafka.get().logs()
    }

    /// Returns a role's data directory.
    pub fn data_of(&self, name: &str) -> PathBuf {
        self.folder.join("data").join(name)
    }

    /// A folder for repositories, read by ingest in place.
    pub fn repos(&self) -> PathBuf {
        self.folder.join("repos")
    }

    /// The processes that the cluster started with.
    pub fn shape(&self) -> Shape {
        self.settings.shape
    }

    /// Number of shards.
    pub fn shards(&self) -> u32 {
        self.settings.shards
    }

    /// How to reach the change stream, as the cluster itself does.
    pub fn stream(&self) -> KafkaConfig {
        KafkaConfig::new(self.kafka.get().bootstrap(), &self.topic, self.settings.shards)
    }

    /// The change stream, read and written as by the cluster itself.
    pub async fn log(&self) -> anyhow::Result<&KafkaLog> {
        let connect = || async { Ok(KafkaLog::connect(self.stream()).await?) };
        self.log.get_or_try_init(connect).await
    }

    /// The object store.
    pub fn store(&self) -> anyhow::Result<Store> {
        let s3 = S3Config {
            endpoint: Some(self.s3.endpoint().to_owned()),
            access_key: Some(self.s3.access_key().to_owned()),
            secret_key: Some(Secret(self.s3.secret_key().to_owned())),
            ..S3Config::new(BUCKET)
        };
        Ok(Store::open(&StoreConfig::new(Backend::S3(s3)))?)
    }

    /// One shard of the object store.
    pub fn shard(&self, shard: u32) -> anyhow::Result<ax_store::ShardStore> {
        Ok(self.store()?.shard(GENERATION, ShardId(shard)))
    }

    /// Lines of any role's log, over all its runs, that contain `text`.
    pub fn logged(&self, text: &str) -> anyhow::Result<Vec<String>> {
        let mut found = Vec::new();
        for (name, node) in &self.nodes {
            let log = fs::read(node.process.log_path())?;
            let log = String::from_utf8_lossy(&log).into_owned();
            let lines = log.lines().filter(|line| line.contains(text));
            found.extend(lines.map(|line| format!("{name}: {line}")));
        }
        Ok(found)
    }

    fn node(&self, name: &str) -> anyhow::Result<&Node> {
        self.nodes.get(name).with_context(|| format!("no process is called {name}"))
    }

    async fn ready(&mut self, name: &str) -> anyhow::Result<()> {
        let url = format!("http://127.0.0.1:{}/readyz", self.node(name)?.port);
        self.process(name)?.wait_for_http(&url, READY_WITHIN).await.map(drop)
    }

    fn log_of(&self, name: &str) -> PathBuf {
        self.folder.join("logs").join(format!("{name}.log"))
    }

    /// Starts a role, or a further one such as `coordinator-2`, from another program or with other variables than
    /// before, and waits until it is ready.
    pub async fn start_anew(&mut self, name: &'static str, program: &Path) -> anyhow::Result<()> {
        self.start_role(name, program)?;
        self.ready(name).await
    }

    /// Sets a variable for later calls of [`Self::start_anew`].
    pub fn set_variable(&mut self, name: &'static str, value: &str) {
        self.settings.variables.push((name, value.to_owned()));
    }

    fn start_role(&mut self, name: &'static str, program: &Path) -> anyhow::Result<()> {
        let role = name.split('-').next().unwrap_or(name);
        let port = self.nodes.remove(name).map_or_else(free_port, |before| Ok(before.port))?;
        let section = role.to_uppercase();
        let mut spec = Spec::new(name, program)
            .args([role, "--config"])
            .arg(self.config_path())
            .env("AX_CLUSTER__NODE", name)
            .env("AX_CLUSTER__DATA", self.data_of(name))
            .env(format!("AX_{section}__LISTEN"), format!("127.0.0.1:{port}"))
            .log(self.log_of(name));
        if role == "query" {
            spec = spec.env("AX_QUERY__GRPC_LISTEN", format!("127.0.0.1:{}", free_port()?));
            let ingests = self.nodes.iter().filter(|(name, _)| name.starts_with("ingest"));
            let urls = ingests.map(|(_, node)| format!("http://127.0.0.1:{}", node.port));
            spec = spec.env("AX_QUERY__HISTORY_URLS", Vec::from_iter(urls).join(","));
        }
        for (variable, value) in self.shape().variables(name) {
            spec = spec.env(variable, value);
        }
        for (variable, value) in &self.settings.variables {
            spec = spec.env(*variable, value);
        }
        if name == self.settings.cut_off {
            let way = format!("http://{}", self.etcd_of_one.address());
            spec = spec.env("AX_COORDINATION__ENDPOINTS", way);
        }
        self.nodes.insert(name, Node { process: Process::spawn(spec)?, port });
        Ok(())
    }

    async fn start_front(&mut self) -> anyhow::Result<()> {
        let port = free_port()?;
        let mut servers = Vec::new();
        for name in self.shape().query_nodes() {
            servers.push((name, self.node(name)?.port));
        }
        let process = haproxy::start(Care::Eager, port, &servers, &self.folder).await?;
        self.nodes.insert("haproxy", Node { process, port });
        self.ready("haproxy").await
    }

    /// The configuration file of all roles.
    pub fn config_path(&self) -> PathBuf {
        self.folder.join("ax.toml")
    }

    fn write_config(&self) -> anyhow::Result<()> {
        let text = config::roles(&self.settings, &self.etcd, &self.stream(), &self.s3);
        fs::write(self.config_path(), text).context("write the configuration")
    }
}

/// Creates an empty directory with this name in the target directory.
async fn fresh_folder(name: &str) -> anyhow::Result<PathBuf> {
    let binary = ax::binary().await?;
    let target =
        binary.parent().and_then(Path::parent).context("a binary is in a target folder")?;
    let folder = target.join("e2e").join(name);
    match fs::remove_dir_all(&folder) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
        _ => fs::create_dir_all(folder.join("logs"))?,
    }
    Ok(folder)
}
