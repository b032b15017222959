//! The faults that only the damage scenario has: a bucket that loses or corrupts data, and full disks.

use crate::{kernel, network::Service, random, trace, world::World};
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Damage {
    /// The whole bucket goes back to a backup. Before the first backup, that is an empty bucket.
    BucketRolledBack,
    ShardRolledBack,
    ShardDeleted,
    /// A shard's manifests are deleted, but not its boundary or its segments.
    ManifestsDeleted,
    NewestManifest,
    OlderManifest,
    Segments,
    LargeTexts,
    DiskFull,
    StoreFull,
    /// Coordinators keep their data only in etcd, so this is their full disk.
    EtcdFull,
}

/// Each kind, and how often it comes in a scenario that has it.
pub const WEIGHTS: [(Damage, usize); 11] = [
    (Damage::BucketRolledBack, 4),
    (Damage::ShardRolledBack, 3),
    (Damage::ShardDeleted, 1),
    (Damage::ManifestsDeleted, 1),
    (Damage::NewestManifest, 4),
    (Damage::OlderManifest, 1),
    (Damage::Segments, 5),
    (Damage::LargeTexts, 2),
    (Damage::DiskFull, 8),
    (Damage::StoreFull, 1),
    (Damage::EtcdFull, 1),
];

impl Damage {
    /// A disk stays full for `time`.
    pub fn inject(self, world: &mut World, time: Duration) {
        let shard = format!("g1/s{:05}/", random::index(world.stream.partitions() as usize));
        let (until, bucket) = (kernel::now() + time, &mut world.bucket);
        let manifests = bucket.names(&format!("{shard}manifests/"));
        match self {
            Self::BucketRolledBack => bucket.roll_back(""),
            Self::ShardRolledBack => bucket.roll_back(&shard),
            Self::ShardDeleted => bucket.names(&shard).iter().for_each(|it| bucket.lose(it)),
            Self::ManifestsDeleted => manifests.iter().for_each(|it| bucket.lose(it)),
            Self::NewestManifest => harm(world, manifests.last().cloned()),
            Self::OlderManifest => harm(world, some_of(manifests, 20)),
            Self::Segments => {
                let segments = bucket.names(&format!("{shard}segments/"));
                harm(world, some_of(segments, random::pick(&[20, 50, 100])));
            }
            Self::LargeTexts => {
                let texts = [bucket.names("blobs/"), bucket.names("copies/")].concat();
                harm(world, some_of(texts, 70));
            }
            Self::DiskFull => {
                let number = random::index(world.machines.len());
                trace::note(format_args!("the disk of {} is full", world.machines[number].id()));
                world.machines[number].disk_full_until = until;
                update_disks(world);
            }
            Self::StoreFull => world.network.full.push((Service::Store, until)),
            Self::EtcdFull => world.network.full.push((Service::Etcd, until)),
        }
    }
}

/// Tells the kernel which disks are full now, and counts the writes that they have refused.
pub fn update_disks(world: &World) {
    let (refused, mut full) = (kernel::take_refused_writes(), 0);
    for (number, machine) in world.machines.iter().enumerate() {
        full |= u64::from(machine.disk_full_until > kernel::now()) << number;
        if refused & (1 << number) != 0 {
            trace::count(format_args!("writes refused by the disk of {:?}", machine.role));
        }
    }
    kernel::set_full_disks(full);
}

fn some_of(mut names: Vec<String>, percent: u64) -> Vec<String> {
    names.retain(|_| random::chance(percent));
    names
}

/// Deletes or corrupts each object.
fn harm(world: &mut World, names: impl IntoIterator<Item = String>) {
    for name in names {
        if random::chance(35) { world.bucket.lose(&name) } else { world.bucket.corrupt(&name) }
    }
}
