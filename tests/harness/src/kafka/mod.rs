//! Kafka, a broker or several.

mod cut;

pub use cut::cut;

use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;
use tokio::sync::OnceCell;

use crate::scripts::{self, READY_WITHIN};
use crate::server::{Server, Sign};
use crate::{Authority, Proxy, free_port};

/// What the broker logs once it is registered and serves.
const STARTED: &str = "Kafka Server started";

/// A running Kafka broker that does not create topics by itself. A restart keeps port and data, and
/// takes some three seconds: the former session has to lapse first.
pub type Kafka = Server<KafkaSetup>;

/// Where a broker is.
#[derive(Debug)]
pub struct KafkaSetup {
    bootstrap: String,
    secure_bootstrap: Option<String>,
    data: TempDir,
    controller_port: u16,
}

impl Kafka {
    /// Starts one and waits until it serves.
    pub async fn start() -> anyhow::Result<Self> {
        let port = free_port()?;
        Self::start_on(port, port).await
    }

    /// Returns the broker that this program's tests share, each with its own topic. It runs until the
    /// program exits. A test that stops or pauses a broker must start its own.
    pub async fn shared() -> anyhow::Result<&'static Self> {
        static BROKER: OnceCell<Kafka> = OnceCell::const_new();
        BROKER.get_or_try_init(Self::start).await
    }

    /// Starts one with a setting of its own, as `min.insync.replicas=3`.
    pub async fn start_set(setting: &str) -> anyhow::Result<Self> {
        let port = free_port()?;
        Self::start_with((port, port), free_port()?, &[("setting", setting.to_owned())]).await
    }

    /// Starts one that also has a listener with TLS, a certificate of this authority, and one user. It takes SCRAM-SHA-512,
    /// and any token that is not signed.
    pub async fn start_secure(
        authority: &Authority,
        user: &str,
        password: &str,
    ) -> anyhow::Result<Self> {
        let (port, secure, controller) = (free_port()?, free_port()?, free_port()?);
        let identity = authority.sign("kafka", &["127.0.0.1"])?;
        let both = identity.certificate.with_extension("keystore");
        fs::write(
            &both,
            fs::read_to_string(&identity.key)? + &fs::read_to_string(&identity.certificate)?,
        )?;
        let login = "org.apache.kafka.common.security";
        let settings = [
            format!(
                "listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller},SECURE://127.0.0.1:{secure}"
            ),
            format!("advertised.listeners=PLAINTEXT://127.0.0.1:{port},SECURE://127.0.0.1:{secure}"),
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL".to_owned(),
            "sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER".to_owned(),
            format!(
                "listener.name.secure.scram-sha-512.sasl.jaas.config={login}.scram.ScramLoginModule required;"
            ),
            format!(
                "listener.name.secure.oauthbearer.sasl.jaas.config={login}.oauthbearer.OAuthBearerLoginModule required \
                 unsecuredLoginStringClaim_sub=\"broker\";"
            ),
            "ssl.keystore.type=PEM".to_owned(),
            format!("ssl.keystore.location={}", both.display()),
        ];
        let more = [
            ("setting", settings.join("\n")),
            ("scram", format!("SCRAM-SHA-512=[name={user},password={password}]")),
        ];
        let mut kafka = Self::start_with((port, port), controller, &more).await?;
        kafka.setup.secure_bootstrap = Some(format!("127.0.0.1:{secure}"));
        Ok(kafka)
    }

    /// Starts one behind a proxy, where clients find it: a broker tells them its address, so a proxy
    /// that it does not know of would be passed by.
    pub async fn start_proxied() -> anyhow::Result<(Self, Proxy)> {
        let port = free_port()?;
        let proxy = Proxy::start(format!("127.0.0.1:{port}")).await?;
        Ok((Self::start_on(port, proxy.address().port()).await?, proxy))
    }

    /// Starts another broker of the same cluster, its `node`-th, from 2 on. The first one stays its controller.
    pub async fn join(&self, node: u32) -> anyhow::Result<Self> {
        let port = free_port()?;
        let first = self.setup.data.path().join("kafka").display().to_string();
        let joining = [("node", node.to_string()), ("join", first)];
        Self::start_with((port, port), self.setup.controller_port, &joining).await
    }

    async fn start_on(port: u16, advertised_port: u16) -> anyhow::Result<Self> {
        Self::start_with((port, advertised_port), free_port()?, &[]).await
    }

    async fn start_with(
        (port, advertised_port): (u16, u16),
        controller_port: u16,
        more: &[(&str, String)],
    ) -> anyhow::Result<Self> {
        let data = tempfile::tempdir()?;
        let flags = [
            ("data", data.path().join("kafka").display().to_string()),
            ("port", port.to_string()),
            ("controller-port", controller_port.to_string()),
            ("advertised-port", advertised_port.to_string()),
        ];
        let process = scripts::start("kafka", &[&flags, more].concat()).await?;
        let bootstrap = format!("127.0.0.1:{advertised_port}");
        let ready_when = vec![Sign::Logs(STARTED), Sign::Listens(bootstrap.clone())];
        let setup = KafkaSetup { bootstrap, secure_bootstrap: None, data, controller_port };
        let mut kafka = Self::new(process, ready_when, setup);
        kafka.wait_until_ready().await?;
        Ok(kafka)
    }

    /// The value for clients' `bootstrap.servers`.
    pub fn bootstrap(&self) -> &str {
        &self.setup.bootstrap
    }

    /// The same for the listener with TLS.
    pub fn secure_bootstrap(&self) -> Option<&str> {
        self.setup.secure_bootstrap.as_deref()
    }

    /// Allows everybody these operations on a topic; with the first ones, all others are forbidden.
    pub async fn allow(&self, topic: &str, operations: &str) -> anyhow::Result<()> {
        self.allow_on("topic", topic, operations).await
    }

    /// The same for a group of consumers.
    pub async fn allow_on_group(&self, group: &str, operations: &str) -> anyhow::Result<()> {
        self.allow_on("group", group, operations).await
    }

    async fn allow_on(&self, kind: &str, name: &str, operations: &str) -> anyhow::Result<()> {
        let flags = [
            ("bootstrap", self.setup.bootstrap.clone()),
            ("kind", kind.to_owned()),
            ("name", name.to_owned()),
            ("operations", operations.to_owned()),
        ];
        scripts::run("kafka-allow", &flags).await
    }

    /// The folder with the files of all partitions.
    pub fn logs(&self) -> PathBuf {
        self.setup.data.path().join("kafka/log")
    }

    /// Kills it, and takes from a partition every record from position `end` on, as a power failure does before
    /// they are flushed. Batches stay whole: of one that reaches beyond `end` nothing stays.
    pub fn lose_end(&mut self, topic: &str, partition: u32, end: u64) -> anyhow::Result<()> {
        self.kill9()?;
        cut::cut(&self.logs().join(format!("{topic}-{partition}")), end)
    }

    /// Stops it, and flips a bit in the last record of a partition. After an orderly end it does not look at what
    /// it wrote before.
    pub async fn damage_last(&mut self, topic: &str, partition: u32) -> anyhow::Result<()> {
        self.process().terminate(READY_WITHIN).await?;
        cut::damage_last(&self.logs().join(format!("{topic}-{partition}")))
    }
}
