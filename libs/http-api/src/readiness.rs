//! Whether this node should get requests.

use ax_model::{Code, Fault};
use ax_query_node_search::{peers::Peers, shards::Shards};
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};
use tokio_util::sync::CancellationToken;

/// Ready as soon as every shard placed here is open, and until the node drains. A damaged shard does not count,
/// because the same damage would keep every node from serving the other shards. A later placement, or an
/// outage of coordination or the store, does not change that: the node still answers, and otherwise all
/// nodes would become unready at once.
pub struct Readiness {
    shards: Arc<Shards>,
    peers: Arc<Peers>,
    was_ready: AtomicBool,
    was_loaded: AtomicBool,
    leaving: CancellationToken,
}

impl Readiness {
    /// Not ready yet, and never again once `leaving` is cancelled.
    pub fn new(shards: Arc<Shards>, peers: Arc<Peers>, leaving: CancellationToken) -> Self {
        Self {
            shards,
            peers,
            was_ready: AtomicBool::new(false),
            was_loaded: AtomicBool::new(false),
            leaving,
        }
    }

    /// Why the node should not get requests; `None` when it is ready.
    pub fn why_not(&self) -> Option<Fault> {
        if self.leaving.is_cancelled() {
            return Some(Fault::new(Code::NotReady, "the node is shutting down"));
        }
        self.why_cold()
    }

    /// Whether every shard that is placed here has been open. A switch of generations waits for this.
    pub fn is_loaded(&self) -> bool {
        if !self.was_loaded.load(Ordering::Acquire) {
            let is_loaded =
                self.peers.placed_here().iter().all(|shard| self.shards.is_open(*shard));
            self.was_loaded.fetch_or(is_loaded, Ordering::Release);
        }
        self.was_loaded.load(Ordering::Acquire)
    }

    /// What is not loaded yet; `None` once everything has been.
    pub fn why_cold(&self) -> Option<Fault> {
        if self.was_ready.load(Ordering::Acquire) {
            return None;
        }
        let placed = self.peers.placed_here();
        let faults = self.shards.load_faults();
        let is_settled =
            |shard| self.shards.is_open(shard) || faults.iter().any(|(faulty, _)| *faulty == shard);
        let closed = placed.iter().filter(|shard| !is_settled(**shard)).count();
        if closed == 0 {
            self.was_ready.store(true, Ordering::Release);
            return None;
        }
        let mut message = format!("{closed} of {} shards are not loaded yet", placed.len());
        if let Some(why) = self.shards.failure() {
            message = format!("{message}: {why}");
        }
        Some(Fault::new(Code::NotReady, message))
    }
}
