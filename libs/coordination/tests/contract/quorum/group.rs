//! Places for members, each with a folder and an address.

use crate::backend::{HISTORY, LONG};
use anyhow::{Context as _, ensure};
use ax_coordination::embedded::{
    ManualClock,
    quorum::{Access, ClientConfig, Member, MemberConfig, QuorumClient},
};
use ax_harness::{eventually, free_port};
use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{Arc, Mutex},
};
use tempfile::TempDir;
use tokio::net::TcpListener;

const NUM_PLACES: usize = 5;

pub struct Group {
    running: Mutex<BTreeMap<usize, Member>>,
    pub addresses: Vec<String>,
    /// The first so many addresses are the endpoints.
    pub num_endpoints: usize,
    pub access: Access,
    pub clock: Arc<ManualClock>,
    dir: TempDir,
}

impl Group {
    /// Nothing runs yet. Place 0 is the one that would found a quorum.
    pub fn new(num_endpoints: usize) -> Self {
        let mut addresses: Vec<_> =
            (0..NUM_PLACES).map(|_| format!("127.0.0.1:{}", free_port().unwrap())).collect();
        addresses.sort();
        let (running, access, clock) = Default::default();
        Self { running, addresses, num_endpoints, access, clock, dir: tempfile::tempdir().unwrap() }
    }

    pub async fn of(num_voters: usize) -> Self {
        let group = Self::new(num_voters);
        group.start_all().await;
        group
    }

    pub async fn start_all(&self) {
        for place in 0..self.num_endpoints {
            self.start(place).await;
        }
        self.settled().await;
    }

    pub fn folder(&self, place: usize) -> PathBuf {
        self.dir.path().join(place.to_string())
    }

    pub fn config(&self, place: usize) -> MemberConfig {
        let (address, endpoints) = (self.addresses[place].clone(), self.endpoints());
        let mut config = MemberConfig::new(
            self.folder(place),
            address,
            endpoints,
            MemberConfig::ELECTION_TIMEOUT,
        );
        config.access = self.access.clone();
        config.store.clock = self.clock.clone();
        config.store.history_revisions = HISTORY;
        config
    }

    pub async fn start(&self, place: usize) {
        self.start_with(place, self.config(place)).await;
    }

    pub async fn start_with(&self, place: usize, config: MemberConfig) {
        let member = eventually(LONG, "port and folder are free", async || {
            let listener = TcpListener::bind(&config.address).await?;
            Ok(Member::start(config.clone(), listener).await?)
        });
        let member = member.await.unwrap();
        self.running.lock().unwrap().insert(place, member);
    }

    /// To drop what it returns is to kill the member.
    pub fn take(&self, place: usize) -> Member {
        self.running.lock().unwrap().remove(&place).unwrap()
    }

    pub fn lose_disk(&self, place: usize) {
        drop(self.take(place));
        std::fs::remove_dir_all(self.folder(place)).unwrap();
    }

    pub fn leader_now(&self) -> Option<usize> {
        self.running
            .lock()
            .unwrap()
            .iter()
            .find(|(_, member)| member.leads())
            .map(|(place, _)| *place)
    }

    pub async fn leader(&self) -> usize {
        eventually(LONG, "a leader", async || self.leader_now().context("none")).await.unwrap()
    }

    /// Waits until all that run are voters with a leader.
    pub async fn settled(&self) {
        let settled = eventually(LONG, "all vote", async || {
            let waiting = self.running.lock().unwrap().values().find_map(Member::waits_for);
            ensure!(waiting.is_none(), "{waiting:?}");
            Ok(())
        });
        settled.await.unwrap();
    }

    pub async fn waits_for(&self, place: usize, what: &str) {
        let said = eventually(LONG, what, async || {
            let said = self.running.lock().unwrap()[&place].waits_for().unwrap_or_default();
            ensure!(said.contains(what), "it waits for `{said}`");
            Ok(())
        });
        said.await.unwrap();
    }

    pub fn client_config(&self) -> ClientConfig {
        ClientConfig { endpoints: self.endpoints(), access: self.access.clone(), timeout: LONG }
    }

    pub fn client(&self) -> QuorumClient {
        QuorumClient::new(self.client_config())
    }

    fn endpoints(&self) -> Vec<String> {
        self.addresses[..self.num_endpoints].to_vec()
    }
}
