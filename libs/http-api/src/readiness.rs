//! Tracks whether this node is ready for requests.

use ax_model::{Code, CodedError};
use ax_search::peers::Peers;
use ax_shard_cache::shards::Shards;
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};
use tokio_util::sync::CancellationToken;

/// The readiness state of a node.
///
/// A node is ready from the moment every shard placed on it is open until it starts draining.
/// Damaged shards are ignored, because the same damage would stop every node from serving the other
/// shards. Later placement changes and outages of the coordination store or object store do not
/// affect readiness: the node can still serve queries, and otherwise all nodes would become unready
/// at once.
pub struct Readiness {
    shards: Arc<Shards>,
    peers: Arc<Peers>,
    was_ready: AtomicBool,
    was_loaded: AtomicBool,
    leaving: CancellationToken,
}

impl Readiness {
    /// Creates the state of a node that is not ready yet. Cancelling `leaving` makes the node
    /// permanently unready.
    pub fn new(shards: Arc<Shards>, peers: Arc<Peers>, leaving: CancellationToken) -> Self {
        Self {
            shards,
            peers,
            was_ready: AtomicBool::new(false),
            was_loaded: AtomicBool::new(false),
            leaving,
        }
    }

    /// Returns the reason why the node is not ready, or `None` if it is ready.
    pub fn why_not(&self) -> Option<CodedError> {
        if self.leaving.is_cancelled() {
            return Some(CodedError::new(Code::NotReady, "the node is shutting down"));
        }
        self.loading_error()
    }

    /// Checks whether all shards placed on this node have been opened. Switching generations waits
    /// for this.
    pub fn is_loaded(&self) -> bool {
        if !self.was_loaded.load(Ordering::Acquire) {
            let is_loaded =
                self.peers.placed_here().iter().all(|shard| self.shards.is_open(*shard));
            self.was_loaded.fetch_or(is_loaded, Ordering::Release);
        }
        self.was_loaded.load(Ordering::Acquire)
    }

    /// Returns an error while shards are still loading, and `None` once the initial load has
    /// finished.
    pub fn loading_error(&self) -> Option<CodedError> {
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
        Some(CodedError::new(Code::NotReady, message))
    }
}
