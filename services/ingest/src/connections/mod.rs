//! Keeps registrations in sync with the repositories listed by each connection's code host.
//!
//! One process follows each connection, under a lock. It lists the repositories, builds a plan with
//! [`ax_hosts::plan`], and writes registrations with compare-and-set. Registrations are the only
//! authoritative state, so after a crash the next listing finishes the work. The set of
//! repositories absent from the last listing is held in memory, because losing it only delays a
//! removal.
//!
//! A declared connection is followed only by processes that declare it, using their own settings. A
//! stored record therefore cannot cause a file to be sent as a token. If the lock of a declared
//! connection stays free, no process declares it any more, and it is removed. Processes do not
//! remove undeclared connections at startup, because one restart during a rollout could then empty
//! the index.

mod account;
mod confirm;
mod events;
mod follower;
mod polling;
mod registrations;
mod supervisor;
mod tasks;

use crate::{
    IngestHandle,
    service::{connected::CodeHosts, pacing::Pacing},
};
use ax_changes::ChangeLog;
use ax_cluster::{Cluster, replication::Replicator};
use ax_git::source::HostAccount;
use ax_hosts::{Client, Settings};
use ax_model::{Code, CodedError};
use ax_proto::{cluster::Registration, connections::ConnectionSettings};
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio_util::sync::CancellationToken;

/// Interval for checking locks, tokens and renames, and for retrying.
const TICK: Duration = Duration::from_secs(1);

/// This process's local configuration for connections.
pub struct ConnectionsConfig {
    /// Connections declared in the configuration, by name.
    pub declared: BTreeMap<String, ConnectionSettings>,
    /// PEM file of CA certificates to trust in addition to the system's.
    pub ca_file: Option<PathBuf>,
    /// Secret to use when setting up webhooks.
    pub webhook_secret: String,
    /// Whether access to repositories is restricted, based on their names and metadata.
    pub has_permissions: bool,
    /// The change stream.
    pub log: Arc<dyn ChangeLog>,
    /// The name of this process.
    pub holder: String,
    /// How long this process's locks outlive it.
    pub lease_ttl: Duration,
}

/// The connections of an ingest process.
pub struct Connections {
    records: Replicator,
    config: ConnectionsConfig,
    /// Retained while the coordination store is unavailable or empty, so fetches keep their tokens.
    clients: Mutex<BTreeMap<String, Arc<Client>>>,
    /// Declared connections that no process follows. Other connections may adopt their
    /// repositories.
    abandoned: Mutex<BTreeSet<String>>,
    coverage: Mutex<BTreeMap<String, polling::Coverage>>,
    pacing: Arc<Pacing>,
    started: Instant,
}

#[async_trait::async_trait]
impl CodeHosts for Connections {
    fn account(self: Arc<Self>, registration: Registration) -> Arc<dyn HostAccount> {
        Arc::new(account::ConnectionAccount::new(self, registration))
    }

    fn is_quiet(&self, registration: &Registration, has_webhook: bool) -> bool {
        let coverage = self.coverage.lock().get(&registration.connection).copied();
        coverage.is_some_and(|coverage| coverage.is_quiet(registration, has_webhook))
    }

    async fn loaded(&self, connection: &str) {
        while !self.coverage.lock().contains_key(connection) && self.started.elapsed() < 5 * TICK {
            tokio::time::sleep(TICK / 20).await;
        }
    }

    async fn apply_event(
        &self,
        route: &str,
        event: &ax_hosts::Event,
        ingest: &IngestHandle,
    ) -> Result<(), CodedError> {
        self.receive(route, event, ingest).await
    }
}

impl Connections {
    /// Attaches the connections to `ingest`, for tokens and webhooks. Returns a future that runs
    /// until `shutdown`.
    pub fn start(
        records: Replicator,
        config: ConnectionsConfig,
        ingest: IngestHandle,
        shutdown: CancellationToken,
    ) -> Result<impl Future<Output = ()>, CodedError> {
        let connections = Arc::new(Self {
            records,
            config,
            clients: Mutex::default(),
            abandoned: Mutex::default(),
            coverage: Mutex::default(),
            pacing: ingest.pacing().clone(),
            started: Instant::now(),
        });
        for (name, settings) in &connections.config.declared {
            connections.open(name, settings)?;
        }
        ingest.attach(connections.clone());
        Ok(async move {
            shutdown.run_until_cancelled(supervisor::run(connections, ingest)).await;
        })
    }

    fn cluster(&self) -> &Cluster {
        self.records.cluster()
    }

    fn client(&self, name: &str) -> Option<Arc<Client>> {
        self.clients.lock().get(name).cloned()
    }

    /// Checks whether the client's host uses HTTPS and is declared in the configuration.
    fn may_get_secret(&self, client: &Client) -> bool {
        let (host, mut declared) = (
            client.settings().base(),
            self.config.declared.keys().filter_map(|name| self.client(name)),
        );
        host.starts_with("https://") && declared.any(|client| client.settings().base() == host)
    }

    /// Creates the client for a connection, unless one with these settings already exists.
    fn open(&self, name: &str, settings: &ConnectionSettings) -> Result<(), CodedError> {
        if self.client(name).is_some_and(|known| known.settings().given == *settings) {
            return Ok(());
        }
        let authorities =
            self.config.ca_file.as_deref().map(ax_outgoing::read_authorities).transpose();
        let authorities = authorities
            .map_err(|error| CodedError::new(Code::ConfigUnreadable, error.to_string()))?;
        let mut client =
            Client::new(Settings::new(settings.clone())?, authorities.unwrap_or_default())?;
        if let Some(meter) = self.pacing.meter(client.settings().base()) {
            client = client.with_meter(meter);
        }
        self.clients.lock().insert(name.to_owned(), Arc::new(client));
        Ok(())
    }
}

fn lock_name(connection: &str) -> String {
    format!("connection/{connection}")
}

/// Logs a repeated failure once instead of on every retry.
#[derive(Default)]
struct LastFailure(Option<Code>);

impl LastFailure {
    fn note(&mut self, connection: &str, result: Result<(), CodedError>) {
        let before = std::mem::replace(&mut self.0, result.as_ref().err().map(|error| error.code));
        if let Some(fault) = result.err().filter(|_| before != self.0) {
            tracing::warn!(connection, %fault, "connection error; will retry");
        }
    }
}
