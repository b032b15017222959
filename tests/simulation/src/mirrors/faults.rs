//! Faults that move repositories between ingest processes, and that leave mirrors behind.

use super::ingest_machines;
use crate::{
    kernel,
    network::{Harm, Trap},
    random, trace,
    world::{World, world},
};
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MirrorFault {
    Kill,
    Terminate,
    Stall,
    /// The process is killed, and restarts with an empty disk.
    DiskLost,
    /// One process cannot reach the code host.
    HostUnreachable,
    /// The next process that publishes a version is killed, stalled or delayed.
    AtPublication,
}

impl MirrorFault {
    pub const WEIGHTS: [(Self, usize); 6] = [
        (Self::Kill, 3),
        (Self::Terminate, 3),
        (Self::Stall, 3),
        (Self::DiskLost, 1),
        (Self::HostUnreachable, 4),
        (Self::AtPublication, 4),
    ];

    pub fn inject(self, world: &mut World, time: Duration) {
        let number = random::pick(&ingest_machines(world));
        let machine = &mut world.machines[number];
        match self {
            Self::Kill => machine.kill(),
            Self::Terminate => machine.terminate(),
            Self::Stall => machine.stall(time),
            Self::DiskLost => machine.replace_disk(),
            Self::HostUnreachable => machine.host_unreachable_until = kernel::now() + time,
            Self::AtPublication => {
                let harm = random::pick(&[Harm::Kill, Harm::Stall(time), Harm::Delay(time)]);
                let call = random::pick(&["list mirrors/ @", "write mirrors/"]);
                let is_after_effect = random::chance(50);
                world.network.traps.push(Trap { call, is_after_effect, harm, meanwhile: None });
            }
        }
    }
}

/// Delays a fetch, and returns false if its process cannot reach the code host.
pub fn connect() -> bool {
    kernel::block_for(random::millis(1..=random::pick(&[50, 50, 1_500])));
    let thread = std::thread::current();
    let is_reachable = world().machines.iter().any(|machine| {
        thread.name().is_some_and(|id| machine.runs(id))
            && machine.host_unreachable_until <= kernel::now()
    });
    trace::note(if is_reachable { "fetches" } else { "cannot reach the code host" });
    trace::count(if is_reachable { "fetches" } else { "fetches that failed" });
    is_reachable
}
