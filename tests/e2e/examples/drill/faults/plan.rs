//! The classes of faults, and the sequence that a seed draws from them.

use super::{network::Service, testbed::NODES};
use rand::{Rng as _, SeedableRng as _, rngs::StdRng, seq::IndexedRandom as _};
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    Kill,
    Terminate,
    Pause,
    LostLease,
    Isolation,
    CutLink,
    CutOutgoing,
    CutIncoming,
    PacketLoss,
    Throttle,
    Delay,
    Reset,
    LostReply,
    LostDisk,
    DamagedCache,
    FullDisk,
    KillService,
    PauseService,
    EmptyEtcd,
}

/// The weight of each class. Service faults are rare because they stop all indexing, and the other
/// faults should hit running work.
pub const CLASSES: [(Class, u32, &str); 19] = [
    (Class::Kill, 8, "SIGKILL of a node"),
    (Class::Terminate, 5, "SIGTERM of a node"),
    (Class::Pause, 8, "SIGSTOP of a node"),
    (Class::LostLease, 4, "a lease is revoked"),
    (Class::Isolation, 6, "a node is cut off from all"),
    (Class::CutLink, 7, "one link is cut both ways"),
    (Class::CutOutgoing, 7, "one link is cut from the node"),
    (Class::CutIncoming, 7, "one link is cut towards the node"),
    (Class::PacketLoss, 7, "30 % of packets are lost"),
    (Class::Throttle, 6, "64 kbit/s towards a node"),
    (Class::Delay, 8, "delay of 50 to 400 ms"),
    (Class::Reset, 8, "connections are reset"),
    (Class::LostReply, 7, "the reply to a PUT is lost"),
    (Class::LostDisk, 4, "SIGKILL, and the disk is lost"),
    (Class::DamagedCache, 4, "SIGKILL, and bits flip in the cache"),
    (Class::FullDisk, 5, "a disk is full"),
    (Class::KillService, 2, "SIGKILL of etcd, Kafka or S3"),
    (Class::PauseService, 3, "SIGSTOP of etcd, Kafka or S3"),
    (Class::EmptyEtcd, 1, "etcd loses all data"),
];

#[derive(Debug, Clone, Copy)]
pub struct Fault {
    pub class: Class,
    pub node: &'static str,
    /// A service that the node uses.
    pub service: Service,
    /// The duration, from a fraction of a lease to two leases.
    pub lasts: Duration,
    /// A random value for the remaining choices, such as which bit to flip.
    pub choice: usize,
}

pub struct Plan(StdRng);

impl Plan {
    pub fn new(seed: u64) -> Self {
        Self(StdRng::seed_from_u64(seed))
    }

    pub fn draw(&mut self) -> Fault {
        let class =
            CLASSES.choose_weighted(&mut self.0, |class| class.1).expect("weights are positive").0;
        loop {
            let fault = Fault {
                class,
                node: NODES[self.0.random_range(0..NODES.len())],
                service: Service::ALL[self.0.random_range(0..Service::ALL.len())],
                lasts: Duration::from_millis(self.0.random_range(300..=4_000)),
                choice: self.0.random_range(0..1 << 20),
            };
            if fault.is_possible() {
                return fault;
            }
        }
    }
}

impl Fault {
    fn is_possible(&self) -> bool {
        let is = |role| self.node.starts_with(role);
        let is_used = match self.service {
            Service::Etcd | Service::S3 => true,
            Service::Kafka => is("ingest") || is("indexer"),
            Service::Peers => is("query"),
        };
        is_used
            && match self.class {
                Class::Delay | Class::Reset | Class::KillService | Class::PauseService => {
                    self.service != Service::Peers
                }
                Class::LostReply => is("ingest") || is("indexer"),
                Class::LostDisk => !is("coordinator"),
                Class::FullDisk => is("query") || is("indexer"),
                Class::DamagedCache => is("query"),
                _ => true,
            }
    }
}
