//! Tracks the other query nodes, selects the nodes to call for a shard, and provides the client for
//! calling them.

mod batch;
mod health;
mod leaves;

pub use batch::{Batcher, MAX_BATCH_SHARDS};
pub use leaves::{
    GrpcLeaves, Leaves, MAX_MESSAGE_BYTES, PEER_TOKEN, REQUEST_ID, ShardNavigateRequest,
    ShardSearch,
};

use crate::placement::{Candidate, Placement, PlacementRules, place};
use arc_swap::ArcSwap;
use ax_model::ShardId;
use health::Health;
use parking_lot::Mutex;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// A factory for the client that a generation's root uses to call other nodes.
pub type RemoteLeaves = Arc<dyn Fn(ax_model::Generation) -> Arc<dyn Leaves> + Send + Sync>;

/// A query node that the root can call.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Peer {
    /// Unique id.
    pub id: String,
    /// Address of the node's gRPC server, as in `http://10.0.0.7:7081`. Empty for the local node.
    pub grpc: String,
    /// Relative capacity.
    pub weight: u32,
    /// Whether the node is shutting down. If so, it is used only when no other node is available.
    pub draining: bool,
    /// ID of the node's data directory, which survives a restart. Empty in older releases.
    pub disk: String,
    /// Availability zone, or empty if it is unknown.
    pub zone: String,
}

impl Peer {
    fn candidate(&self) -> Candidate {
        let id = if self.disk.is_empty() { &self.id } else { &self.disk };
        Candidate { id: id.clone(), weight: self.weight, zone: self.zone.clone() }
    }
}

/// The last known members and the resulting shard placement.
///
/// Until any members are known, this node serves every shard itself.
pub struct Peers {
    me: Peer,
    shards: u32,
    rules: PlacementRules,
    penalty: Duration,
    known: ArcSwap<Known>,
    health: Mutex<Health>,
    changes: watch::Sender<()>,
}

struct Known {
    members: Vec<Peer>,
    placement: Placement,
    /// The shards placed on this node, either now or once all warming nodes are serving.
    here: Vec<ShardId>,
}

impl ax_shard_cache::shards::LocalPlacement for Peers {
    fn has(&self, shard: ShardId) -> bool {
        self.placed_here().contains(&shard)
    }

    fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }
}

impl Peers {
    /// Creates an instance with no known members.
    pub fn new(
        node_id: &str,
        weight: u32,
        shards: u32,
        rules: PlacementRules,
        penalty: Duration,
    ) -> Self {
        let me = Peer { id: node_id.to_owned(), grpc: String::new(), weight, ..Peer::default() };
        let known = Known {
            members: Vec::new(),
            placement: Placement::default(),
            here: (0..shards).map(ShardId).collect(),
        };
        Self {
            me,
            shards,
            rules,
            penalty,
            known: ArcSwap::from_pointee(known),
            health: Mutex::default(),
            changes: watch::Sender::new(()),
        }
    }

    /// Sets the local node's disk and zone.
    pub fn located(mut self, disk: &str, zone: &str) -> Self {
        (self.me.disk, self.me.zone) = (disk.to_owned(), zone.to_owned());
        self
    }

    /// Returns the local node.
    pub fn me(&self) -> &Peer {
        &self.me
    }

    /// Returns the last known members.
    pub fn members(&self) -> Vec<Peer> {
        self.known.load().members.clone()
    }

    /// Replaces the member list. Draining members are excluded, unless all members are draining.
    pub fn set_members(&self, members: Vec<Peer>) {
        self.set_members_with_warming(members, Vec::new());
    }

    /// Like `set_members`, but with additional `warming` members. These preload their future
    /// shards, and receive requests only if there are no warm members.
    pub fn set_members_with_warming(&self, warm: Vec<Peer>, warming: Vec<Peer>) {
        // After a crash, a node's predecessor remains a member until its lease expires.
        let is_replaced =
            |old: &Peer| !old.disk.is_empty() && warming.iter().any(|new| new.disk == old.disk);
        let soon = self
            .placed(warm.iter().filter(|old| !is_replaced(old)).chain(&warming).cloned().collect());
        let mut known = self.placed(if warm.is_empty() { soon.members } else { warm });
        known.here.extend(soon.here);
        known.here.sort_unstable();
        known.here.dedup();
        self.known.store(Arc::new(known));
        self.changes.send_replace(());
    }

    /// Returns a receiver that is notified whenever the member list is replaced.
    pub fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    fn placed(&self, mut members: Vec<Peer>) -> Known {
        if members.iter().any(|member| !member.draining) {
            members.retain(|member| !member.draining);
        }
        members.sort_by(|a, b| a.id.cmp(&b.id));
        let candidates: Vec<_> = members.iter().map(Peer::candidate).collect();
        let placement = place(self.shards, &candidates, self.rules);
        let here = match members.iter().position(|member| self.is_me(member)) {
            Some(member) => placement.member_shards(member),
            None if members.is_empty() => (0..self.shards).map(ShardId).collect(),
            None => Vec::new(),
        };
        Known { members, placement, here }
    }

    /// Returns the nodes to try for `shard`, in order: healthy replicas, replicas that failed
    /// recently, and finally the local node, which can open any shard. The local zone is preferred.
    pub fn candidates(&self, shard: ShardId) -> Vec<Peer> {
        let known = self.known.load();
        let now = Instant::now();
        let health = self.health.lock();
        let mut peers: Vec<Peer> = known
            .placement
            .shard_replicas(shard)
            .iter()
            .map(|member| self.as_seen_from_here(&known.members[*member]))
            .collect();
        // The sort is stable, so it preserves the placement order.
        peers.sort_by_key(|peer| (health.is_suspect(&peer.id, now), peer.zone != self.me.zone));
        if !peers.contains(&self.me) {
            peers.push(self.me.clone());
        }
        peers
    }

    /// Returns the shards that this node should keep open, or all shards if no members are known.
    pub fn placed_here(&self) -> Vec<ShardId> {
        self.known.load().here.clone()
    }

    /// Checks whether this node should open `shard` only as a last resort, because the shard is placed
    /// on other nodes and one of them is healthy.
    pub fn is_last_resort(&self, shard: ShardId) -> bool {
        let known = self.known.load();
        if known.here.contains(&shard) {
            return false;
        }
        let (health, now) = (self.health.lock(), Instant::now());
        let mut replicas = known.placement.shard_replicas(shard).iter();
        replicas.any(|member| !health.is_suspect(&known.members[*member].id, now))
    }

    /// Records that `peer` is unreachable.
    pub fn note_unreachable(&self, peer: &Peer) {
        self.health.lock().note_unreachable(&peer.id, Instant::now(), self.penalty);
    }

    /// Records that `peer` lost a hedged call to a node that was called later.
    pub fn note_slower(&self, peer: &Peer) {
        self.health.lock().note_slower(&peer.id, Instant::now(), self.penalty);
    }

    /// Records that `peer` responded.
    pub fn note_answered(&self, peer: &Peer) {
        self.health.lock().note_answered(&peer.id);
    }

    /// Checks whether `peer` is the local node.
    pub fn is_me(&self, peer: &Peer) -> bool {
        peer.id == self.me.id
    }

    /// Substitutes `me` for the local member. It has no address, because local calls bypass the
    /// network.
    fn as_seen_from_here(&self, member: &Peer) -> Peer {
        if self.is_me(member) { self.me.clone() } else { member.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(id: &str) -> Peer {
        Peer { id: id.into(), grpc: format!("http://{id}:1"), weight: 1, ..Peer::default() }
    }

    fn peers_of(me: &str) -> Peers {
        Peers::new(me, 1, 8, PlacementRules::default(), Duration::from_secs(60))
    }

    #[test]
    fn single_node_serves_every_shard() {
        let peers = peers_of("a");
        assert_eq!(peers.candidates(ShardId(3)), vec![peers.me().clone()]);
        assert_eq!(peers.placed_here().len(), 8);
    }

    #[test]
    fn unreachable_replica_is_tried_after_other_replicas_and_before_the_fallback() {
        let peers = peers_of("c");
        peers.set_members(vec![peer("a"), peer("b")]);
        let before = peers.candidates(ShardId(0));
        peers.note_unreachable(&before[0]);
        let after = peers.candidates(ShardId(0));
        assert_eq!(after[0], before[1]);
        assert_eq!(after[1], before[0]);
        assert_eq!(after[2], *peers.me());
        peers.note_answered(&before[0]);
        assert_eq!(peers.candidates(ShardId(0)), before);
        assert!(peers.placed_here().is_empty());
    }

    #[test]
    fn node_without_the_shard_is_the_last_resort_while_a_replica_is_healthy() {
        let (peers, shard) = (peers_of("c"), ShardId(0));
        assert!(!peers.is_last_resort(shard), "without members, it serves every shard");
        peers.set_members(vec![peer("a"), peer("b")]);
        peers.note_unreachable(&peer("a"));
        assert!(peers.is_last_resort(shard));
        peers.note_unreachable(&peer("b"));
        assert!(!peers.is_last_resort(shard));
        peers.note_answered(&peer("a"));
        peers.set_members(vec![peer("a"), peer("c")]);
        assert!(!peers.is_last_resort(shard), "it is a replica");
    }

    #[test]
    fn restarted_node_gets_the_same_shards_while_its_predecessor_is_still_a_member() {
        let members =
            ["a", "b", "c", "d", "e"].map(|id| Peer { disk: format!("disk-{id}"), ..peer(id) });
        let [before, after] = ["a", "z"].map(|id| {
            Peers::new(id, 1, 64, PlacementRules::default(), Duration::ZERO).located("disk-a", "")
        });
        before.set_members(members.to_vec());
        for others in [&members[..], &members[1..]] {
            after.set_members_with_warming(others.to_vec(), vec![after.me().clone()]);
            assert_eq!(after.placed_here(), before.placed_here());
        }
    }

    #[test]
    fn healthy_replica_in_the_local_zone_is_tried_first() {
        let peers = peers_of("c").located("", "b");
        peers.set_members(["a", "b"].map(|id| Peer { zone: id.into(), ..peer(id) }).to_vec());
        let firsts = || {
            (0..8).map(|shard| peers.candidates(ShardId(shard)).remove(0).id).collect::<String>()
        };
        assert_eq!(firsts(), "bbbbbbbb");
        peers.note_unreachable(&peer("b"));
        assert_eq!(firsts(), "aaaaaaaa");
    }

    #[test]
    fn local_node_has_no_grpc_address() {
        let peers = peers_of("a");
        peers.set_members(vec![peer("a"), peer("b")]);
        for shard in 0..8 {
            let mine = peers.candidates(ShardId(shard)).into_iter().find(|p| p.id == "a").unwrap();
            assert_eq!(mine.grpc, "");
        }
    }

    #[test]
    fn draining_node_is_excluded_while_another_remains() {
        let peers = peers_of("c");
        let leaving = Peer { draining: true, ..peer("a") };
        peers.set_members(vec![leaving.clone(), peer("b")]);
        assert_eq!(peers.members(), vec![peer("b")]);
        peers.set_members(vec![leaving.clone()]);
        assert_eq!(peers.members(), vec![leaving]);
    }

    #[test]
    fn a_new_node_loads_its_shards_before_it_is_asked() {
        let peer = |id: &str| Peer { id: id.into(), grpc: id.into(), weight: 1, ..Peer::default() };
        let seen_from = |id| {
            let peers = Peers::new(id, 1, 12, PlacementRules::default(), Duration::ZERO);
            peers.set_members_with_warming(vec![peer("a"), peer("z")], vec![peer("new")]);
            peers
        };
        let (old, new) = (seen_from("a"), seen_from("new"));
        assert!((0..12).all(|shard| !old.candidates(ShardId(shard)).contains(&peer("new"))));
        let loaded = new.placed_here();
        new.set_members(["a", "new", "z"].map(peer).to_vec());
        assert!(!loaded.is_empty() && loaded == new.placed_here());
    }
}
