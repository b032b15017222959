//! Keeps the registrations as the code hosts of the connections list them.
//!
//! One process follows a connection, under a lock. It lists, plans with [`ax_hosts::plan`], and writes registrations by
//! compare-and-set. These are the only state that counts, so that after a crash the next listing does the rest. What
//! the last listing missed is kept in memory: its loss only delays a removal.
//!
//! A declared connection is followed only by processes that declare it, with their own settings. So no record can name
//! a file to be sent as a token. One whose lock stays free is declared by nobody any more, and goes. Rejected: removing
//! at the start what a process does not declare, by which one restart during a rollout would empty the index.

mod account;
mod confirm;
mod events;
mod follower;
mod registrations;
mod supervisor;
mod tasks;

pub use account::ConnectionAccount;

use crate::IngestHandle;
use ax_changes::ChangeLog;
use ax_cluster::{Cluster, replication::Replicator};
use ax_hosts::{Client, Settings};
use ax_model::{Code, Fault};
use ax_proto::connections::ConnectionSettings;
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};
use tokio_util::sync::CancellationToken;

/// Time between two looks at locks, tokens and renames, and before another try.
const TICK: Duration = Duration::from_secs(1);

/// What a process knows of connections by itself.
pub struct ConnectionsConfig {
    /// Those of its configuration, by name.
    pub declared: BTreeMap<String, ConnectionSettings>,
    /// PEM file of authorities to trust besides the system's.
    pub ca_file: Option<PathBuf>,
    /// The secret of the webhooks that are set up.
    pub webhook_secret: String,
    /// Whether callers read only some repositories, which their names and facts decide.
    pub has_permissions: bool,
    /// The change stream.
    pub log: Arc<dyn ChangeLog>,
    /// The name of this process.
    pub holder: String,
    /// Its locks end so long after it.
    pub lease_ttl: Duration,
}

/// The connections of an ingest process.
pub struct Connections {
    records: Replicator,
    config: ConnectionsConfig,
    /// They stay while coordination is away or empty, so that fetches keep their tokens.
    clients: Mutex<BTreeMap<String, Arc<Client>>>,
    /// Declared connections that nobody follows. Others may adopt their repositories.
    abandoned: Mutex<BTreeSet<String>>,
}

impl Connections {
    /// Gives `ingest` the tokens and webhooks of connections. Returns the work, which lasts until `shutdown`.
    pub fn start(
        records: Replicator,
        config: ConnectionsConfig,
        ingest: IngestHandle,
        shutdown: CancellationToken,
    ) -> Result<impl Future<Output = ()>, Fault> {
        let connections = Arc::new(Self {
            records,
            config,
            clients: Mutex::default(),
            abandoned: Mutex::default(),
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

    /// Whether the configuration vouches for the host of a client.
    fn may_get_secret(&self, client: &Client) -> bool {
        let (host, mut declared) = (
            client.settings().base(),
            self.config.declared.keys().filter_map(|it| self.client(it)),
        );
        host.starts_with("https://") && declared.any(|it| it.settings().base() == host)
    }

    /// Makes the client of a connection, unless there is one with these settings.
    fn open(&self, name: &str, settings: &ConnectionSettings) -> Result<(), Fault> {
        if self.client(name).is_some_and(|known| known.settings().given == *settings) {
            return Ok(());
        }
        let authorities =
            self.config.ca_file.as_deref().map(crate::source::read_authorities).transpose();
        let authorities =
            authorities.map_err(|error| Fault::new(Code::ConfigUnreadable, error.to_string()))?;
        let client =
            Client::new(Settings::new(settings.clone())?, authorities.unwrap_or_default())?;
        self.clients.lock().insert(name.to_owned(), Arc::new(client));
        Ok(())
    }
}

fn lock_name(connection: &str) -> String {
    format!("connection/{connection}")
}

/// Logs a failure once, and not at each try.
#[derive(Default)]
struct LastFailure(Option<Code>);

impl LastFailure {
    fn note(&mut self, connection: &str, result: Result<(), Fault>) {
        let before = std::mem::replace(&mut self.0, result.as_ref().err().map(|it| it.code));
        if let Some(fault) = result.err().filter(|_| before != self.0) {
            tracing::warn!(connection, %fault, "a connection has to wait");
        }
    }
}
