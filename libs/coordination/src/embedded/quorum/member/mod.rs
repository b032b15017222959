//! A quorum member: the store's driver, a listener, and links to the other members.

mod calls;
mod changes;
mod founding;
mod links;
mod report;
mod service;

use super::{Access, new_id};
use crate::{
    CoordinationError,
    embedded::{
        EmbeddedConfig,
        driver::{Disk, Driver},
        handle::Handle,
        health::Health,
        node::{ELECTION_TICKS, Network, Node},
    },
};
use std::{io, path::PathBuf, sync::Arc, time::Duration};
use tokio::{
    net::TcpListener,
    runtime::{self, Runtime},
    sync::{mpsc, watch},
    time::{Instant, sleep, timeout},
};

/// Capacity of the queue of messages waiting to be routed. Routing never blocks.
const OUTBOX: usize = 4_096;

/// How long a graceful shutdown waits for a new leader: this duration or `HAND_OVER_TICKS` ticks,
/// whichever is longer.
const HAND_OVER_WITHIN: Duration = Duration::from_secs(2);
const HAND_OVER_TICKS: u32 = 50;

/// Member settings.
#[derive(Clone)]
pub struct MemberConfig {
    /// Log settings. The log of an existing [`EmbeddedStore`](crate::embedded::EmbeddedStore)
    /// becomes a single-member quorum.
    pub store: EmbeddedConfig,
    /// The advertised address, as `host:port`.
    pub address: String,
    /// Addresses of all initial members. Ignored once the log belongs to a quorum.
    pub endpoints: Vec<String>,
    /// The credentials that the member presents and requires.
    pub access: Access,
}

impl MemberConfig {
    /// Default time without contact from the leader before a new one is elected.
    pub const ELECTION_TIMEOUT: Duration = Duration::from_millis(80);

    /// Returns the settings for a member with its log in `dir` and no authentication.
    pub fn new(
        dir: impl Into<PathBuf>,
        address: String,
        endpoints: Vec<String>,
        election_timeout: Duration,
    ) -> Self {
        let store = EmbeddedConfig {
            tick: election_timeout / ELECTION_TICKS as u32,
            ..EmbeddedConfig::new(dir)
        };
        Self { store, address, endpoints, access: Access::default() }
    }
}

/// A running member. Dropping it behaves like a crash. Call [`close`](Self::close) to shut down
/// gracefully.
pub struct Member {
    driver: Driver,
    shared: Arc<Shared>,
    /// A dedicated runtime, so that other work cannot delay heartbeats. `None` only during drop.
    runtime: Option<Runtime>,
}

/// State shared by a member's tasks.
struct Shared {
    handle: Handle,
    config: MemberConfig,
    /// When a message addressed to a different member id last arrived.
    claimed_at: watch::Sender<Option<Instant>>,
    /// The reason for waiting, while the member has no quorum.
    founding: watch::Sender<String>,
}

impl Member {
    /// Opens the log and serves on `listener`, without waiting for other members. Fails in the same
    /// cases as [`EmbeddedStore::open`](crate::embedded::EmbeddedStore::open), and if the log
    /// belongs to another address.
    pub async fn start(
        mut config: MemberConfig,
        listener: TcpListener,
    ) -> Result<Self, CoordinationError> {
        config.endpoints.sort();
        config.endpoints.dedup();
        let (outbox, outgoing) = mpsc::channel(OUTBOX);
        let network = Network { new_id: new_id(), address: config.address.clone(), outbox };
        let driver =
            Driver::start(config.store.clone(), Disk::of(&config.store), Some(network)).await?;
        let shared = Arc::new(Shared {
            handle: driver.handle.clone(),
            config,
            claimed_at: watch::Sender::new(None),
            founding: watch::Sender::new("the other coordinators".to_owned()),
        });
        let mut builder = runtime::Builder::new_multi_thread();
        let runtime = builder
            .worker_threads(2)
            .thread_name("ax-quorum")
            .enable_all()
            .build()
            .map_err(broken)?;
        let tasks = runtime.handle().clone();
        let member = Self { driver, shared: shared.clone(), runtime: Some(runtime) };
        let _inside = tasks.enter();
        let listener = listener.into_std().and_then(TcpListener::from_std).map_err(broken)?;
        tasks.spawn(service::serve(shared.clone(), listener));
        tasks.spawn(links::route(shared.clone(), outgoing));
        tasks.spawn(founding::run(shared.clone()));
        tasks.spawn(report::run(shared));
        Ok(member)
    }

    /// Returns the reason for waiting, or `None` if the member is an up-to-date voter with a
    /// leader.
    pub fn waits_for(&self) -> Option<String> {
        self.shared.waits_for(&self.shared.member_state())
    }

    /// Checks whether the member considers itself the leader.
    pub fn leads(&self) -> bool {
        self.shared.handle.member_state.borrow().serves
    }

    /// Waits until the member has stopped, for example because its log is corrupt.
    pub async fn ended(&self) -> CoordinationError {
        let mut health = self.shared.handle.health.clone();
        let _ = health.wait_for(|now| matches!(now, Health::Failed(_) | Health::Closed)).await;
        health.borrow().error()
    }

    /// Hands over leadership if necessary, and closes the log. The member stays in the quorum.
    pub async fn close(&self) {
        let hand_over = async {
            while matches!(self.shared.handle.run(Node::hand_over).await, Ok(false)) {
                sleep(self.shared.config.store.tick).await;
            }
        };
        let within = HAND_OVER_WITHIN.max(HAND_OVER_TICKS * self.shared.config.store.tick);
        if self.leads() && timeout(within, hand_over).await.is_err() {
            tracing::warn!("no other member took over as quorum leader");
        }
        self.driver.close().await;
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

fn broken(error: io::Error) -> CoordinationError {
    CoordinationError::Broken(format!("cannot start the quorum member: {error}"))
}
