//! One member: the store's driver, and around it a listener and links to the others.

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

/// Messages that wait to be sorted to their links, which never blocks.
const OUTBOX: usize = 4_096;

/// Longest wait for another leader at an orderly end: this time, or so many ticks if they take longer.
const HAND_OVER_WITHIN: Duration = Duration::from_secs(2);
const HAND_OVER_TICKS: u32 = 50;

/// The settings of a member.
#[derive(Clone)]
pub struct MemberConfig {
    /// Its log. That of an [`EmbeddedStore`](crate::embedded::EmbeddedStore) becomes a quorum of one.
    pub store: EmbeddedConfig,
    /// Where the others reach it, as `host:port`.
    pub address: String,
    /// Addresses of all that are to found the quorum. Without effect once the log belongs to one.
    pub endpoints: Vec<String>,
    /// What it shows and asks for.
    pub access: Access,
}

impl MemberConfig {
    /// The usual silence of a leader after which another one is elected.
    pub const ELECTION_TIMEOUT: Duration = Duration::from_millis(80);

    /// A member with its log in `dir` that lets everybody in.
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

/// A running member. To drop it is like a crash; [`close`](Self::close) is the orderly end.
pub struct Member {
    driver: Driver,
    shared: Arc<Shared>,
    /// Its own, so that other work of the process delays no heartbeat. `None` only while it is dropped.
    runtime: Option<Runtime>,
}

/// What the tasks of a member have in common.
struct Shared {
    handle: Handle,
    config: MemberConfig,
    /// When a message for another identity last came.
    claimed_at: watch::Sender<Option<Instant>>,
    /// What it waits for while it has no quorum.
    founding: watch::Sender<String>,
}

impl Member {
    /// Opens the log and serves on `listener`, without waiting for other members. Fails as
    /// [`EmbeddedStore::open`](crate::embedded::EmbeddedStore::open) does, and for the log of another address.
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

    /// What keeps it from being a voter that has a leader and has caught up, if anything.
    pub fn waits_for(&self) -> Option<String> {
        self.shared.waits_for(&self.shared.standing())
    }

    /// Whether it leads, as far as it knows.
    pub fn leads(&self) -> bool {
        self.shared.handle.standing.borrow().serves
    }

    /// Returns when the member has ended, as it does when its log is damaged.
    pub async fn ended(&self) -> CoordinationError {
        let mut health = self.shared.handle.health.clone();
        let _ = health.wait_for(|now| matches!(now, Health::Failed(_) | Health::Closed)).await;
        health.borrow().error()
    }

    /// Hands the lead over if it has it, and closes the log. It stays a member.
    pub async fn close(&self) {
        let hand_over = async {
            while matches!(self.shared.handle.run(Node::hand_over).await, Ok(false)) {
                sleep(self.shared.config.store.tick).await;
            }
        };
        let within = HAND_OVER_WITHIN.max(HAND_OVER_TICKS * self.shared.config.store.tick);
        if self.leads() && timeout(within, hand_over).await.is_err() {
            tracing::warn!("no other member took the lead of the quorum");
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
    CoordinationError::Broken(format!("the member cannot start: {error}"))
}
