//! The faults of a scenario.

use crate::{
    damage::{self, Damage},
    kernel,
    mirrors::MirrorFault,
    network::{Harm, Mishap, Outage, Service, Trap},
    process::Machine,
    random, trace,
    world::World,
};
use ax_cluster::Role;
use std::{fs, io, path::Path, time::Duration};

/// How far a clock may be off. The collector needs that to be less than [`crate::roles::KEEP`].
pub const MAX_SKEW_MS: i64 = 2_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// Unless it is a query node or has mirrors, the writes to its disk are torn, too.
    Kill,
    KillAtCall,
    /// A query node is killed, and files on its disk are lost, cut off or have a flipped bit.
    PowerCut,
    Terminate,
    Stall,
    StallAtCall,
    DelayAtCall,
    ClockStep,
    /// One machine loses all requests, or all replies, of some services.
    Partition,
    ServiceDown,
    /// A share of the calls to a service has mishaps.
    Flaky,
    EtcdCompacted,
    EtcdRestored,
    EtcdWiped,
    StreamCompacted,
    StreamLeaderMoved,
    StreamEndLost,
    /// More is lost than ingest emits again, so that the stream stays shorter than it was.
    StreamMostLost,
    StreamRecreated,
    Damage(Damage),
    Mirror(MirrorFault),
}

/// Each fault, and how often it comes in a scenario that has it.
const WEIGHTS: [(Fault, usize); 19] = [
    (Fault::Kill, 2),
    (Fault::KillAtCall, 4),
    (Fault::PowerCut, 1),
    (Fault::Terminate, 1),
    (Fault::Stall, 2),
    (Fault::StallAtCall, 6),
    (Fault::DelayAtCall, 5),
    (Fault::ClockStep, 1),
    (Fault::Partition, 4),
    (Fault::ServiceDown, 1),
    (Fault::Flaky, 5),
    (Fault::EtcdCompacted, 1),
    (Fault::EtcdRestored, 1),
    (Fault::EtcdWiped, 1),
    (Fault::StreamCompacted, 2),
    (Fault::StreamLeaderMoved, 1),
    (Fault::StreamEndLost, 2),
    (Fault::StreamMostLost, 1),
    (Fault::StreamRecreated, 1),
];

/// The calls that traps wait for; the empty one is any call.
const STEPS: [&str; 13] = [
    "",
    "append",
    "append",
    "put /manifests/",
    "put /manifests/",
    "put /segments/",
    "put /boundary/",
    "put records/",
    "get /segments/",
    "list /segments/",
    "write assignments/",
    "open",
    "open",
];

const SERVICES: [Service; 5] =
    [Service::Store, Service::Store, Service::Etcd, Service::Kafka, Service::Peers];

impl Fault {
    /// About half of the faults, to pick from. With all of them in every run, one would hide the harm of another.
    pub fn draw_mix() -> Vec<Self> {
        let taken = WEIGHTS.into_iter().filter(|it| it.0 == Self::Kill || random::chance(50));
        taken.flat_map(|(fault, weight)| vec![fault; weight]).collect()
    }

    /// The same for the damage scenario, in which etcd and the stream lose no data: they are what it recovers from.
    pub fn draw_mix_with_damage() -> Vec<Self> {
        use Fault::{EtcdRestored, EtcdWiped, StreamEndLost, StreamMostLost, StreamRecreated};
        let losses = [EtcdRestored, EtcdWiped, StreamEndLost, StreamMostLost, StreamRecreated];
        let mut mix = Self::draw_mix();
        mix.retain(|fault| !losses.contains(fault));
        let sure = random::pick(&damage::WEIGHTS).0;
        let taken = damage::WEIGHTS.into_iter().filter(|it| it.0 == sure || random::chance(50));
        mix.extend(taken.flat_map(|(damage, weight)| vec![Self::Damage(damage); weight]));
        mix
    }

    /// The same for seeds with mirrors.
    pub fn draw_mix_with_mirrors() -> Vec<Self> {
        let own = MirrorFault::WEIGHTS.map(|(fault, weight)| vec![Self::Mirror(fault); weight]);
        [Self::draw_mix(), own.concat()].concat()
    }

    /// `longest` bounds the time that the fault lasts.
    pub fn inject(self, world: &mut World, longest: Duration) -> io::Result<()> {
        trace::note(format_args!("FAULT {self:?}"));
        trace::count(format_args!("fault {self:?}"));
        let number = random::index(world.machines.len());
        let machine = &mut world.machines[number];
        let time = random::millis(500..=random::pick(&[6_000, 20_000, 70_000])).min(longest);
        match self {
            Self::Kill => {
                machine.kill();
                let has_mirrors = machine.role == Role::Ingest && world.mirrors.is_enabled;
                if machine.role != Role::Query && !has_mirrors {
                    each_file(&machine.disk(), &tear)?;
                }
            }
            Self::KillAtCall => set_trap(world, Harm::Kill),
            Self::PowerCut => cut_power(world)?,
            Self::Terminate => machine.terminate(),
            Self::Stall => machine.stall(time),
            Self::StallAtCall => set_trap(world, Harm::Stall(time)),
            Self::DelayAtCall => set_trap(world, Harm::Delay(time)),
            Self::ClockStep => machine.skew_clock(random::pick(&[-MAX_SKEW_MS, 0, MAX_SKEW_MS])),
            Self::Partition => {
                let mishap = random::pick(&[Mishap::RequestLost, Mishap::ReplyLost, Mishap::Late]);
                for _ in 0..random::number(1..=4) {
                    begin_outage(world, Some(number), vec![mishap], 100, time);
                }
            }
            Self::ServiceDown => begin_outage(world, None, vec![Mishap::RequestLost], 100, time),
            Self::Flaky => {
                use Mishap::{Duplicated, Garbled, Late, ReplyLost, RequestLost, Slow};
                let all = [RequestLost, ReplyLost, Late, Slow, Duplicated, Garbled, Garbled];
                let mishaps = vec![random::pick(&all), random::pick(&all)];
                begin_outage(world, None, mishaps, random::pick(&[10, 30, 50]), time);
            }
            Self::EtcdCompacted => world.etcd.compact(),
            Self::EtcdRestored => world.etcd.restore(),
            Self::EtcdWiped => world.etcd.wipe(),
            Self::StreamCompacted => world.stream.compact(),
            Self::StreamLeaderMoved => world.stream.elect(0),
            Self::StreamEndLost => world.stream.elect(random::number(1..=8)),
            Self::StreamMostLost => world.stream.elect(random::number(20..=100)),
            Self::StreamRecreated => world.stream.create(world.stream.partitions()),
            Self::Damage(damage) => damage.inject(world, time),
            Self::Mirror(fault) => fault.inject(world, time),
        }
        Ok(())
    }
}

/// The stream loses records right after the next manifest is written. Aimed at the target of a rebuild.
pub fn lose_records_after_manifest(world: &mut World) {
    let (meanwhile, harm) = (Some(Fault::StreamMostLost), Harm::Delay(random::millis(1..=500)));
    let trap = Trap { meanwhile, call: "put /manifests/", is_after_effect: true, harm };
    world.network.traps.push(trap);
}

/// Coordination goes back to its backup while no coordinator runs, so that other roles act on what it says.
pub fn restore_unattended(world: &mut World) -> io::Result<()> {
    world.machines.iter_mut().filter(|it| it.role == Role::Coordinator).for_each(Machine::kill);
    Fault::EtcdRestored.inject(world, Duration::ZERO)
}

fn set_trap(world: &mut World, harm: Harm) {
    use Fault::{EtcdRestored, EtcdWiped, StreamEndLost, StreamRecreated};
    let call = random::pick(&STEPS);
    let losses =
        [StreamEndLost, StreamEndLost, StreamEndLost, StreamRecreated, EtcdRestored, EtcdWiped];
    let percent = if matches!(harm, Harm::Delay(_)) { 80 } else { 40 };
    let meanwhile = random::chance(percent).then(|| match world.checker.history {
        Some(_) => Fault::Damage(random::pick(&damage::WEIGHTS).0),
        None => random::pick(&losses),
    });
    if ["open", "write assignments/"].contains(&call) {
        // These calls come only when a shard moves.
        pick_machine(world, Role::Indexer).terminate();
    }
    let trap = Trap { meanwhile, call, is_after_effect: random::chance(50), harm };
    world.network.traps.push(trap);
}

fn begin_outage(
    world: &mut World,
    machine: Option<usize>,
    mishaps: Vec<Mishap>,
    percent: u64,
    time: Duration,
) {
    let (service, until) = (random::pick(&SERVICES), kernel::now() + time);
    let outage = Outage { machine, service, mishaps, percent, until };
    trace::note(format_args!("FAULT {outage:?}"));
    if let (Service::Etcd, Some(history)) = (service, &mut world.checker.history) {
        history.note_etcd_outage(until);
    }
    world.network.outages.push(outage);
}

/// Query nodes use what they find on their disks, so that it is damaged in more ways.
fn cut_power(world: &mut World) -> io::Result<()> {
    let node = pick_machine(world, Role::Query);
    node.kill();
    each_file(&node.disk(), &damage)
}

fn each_file(path: &Path, harm: &impl Fn(&Path) -> io::Result<()>) -> io::Result<()> {
    if path.is_dir() {
        let children = fs::read_dir(path)?.map(|child| Ok(child?.path()));
        let mut children = children.collect::<io::Result<Vec<_>>>()?;
        children.sort();
        return children.iter().try_for_each(|child| each_file(child, harm));
    }
    let full_disks = kernel::set_full_disks(0);
    let harmed = if path.exists() { harm(path) } else { Ok(()) };
    kernel::set_full_disks(full_disks);
    harmed
}

fn tear(path: &Path) -> io::Result<()> {
    let bytes = fs::read(path)?;
    fs::remove_file(path)?; // the killed process may still have it mapped
    trace::count("files torn");
    fs::write(path, &bytes[..bytes.len() / 2])
}

fn damage(path: &Path) -> io::Result<()> {
    if random::chance(40) {
        return Ok(());
    }
    let mut bytes = fs::read(path)?;
    fs::remove_file(path)?; // the killed process still has it mapped
    random::damage(&mut bytes);
    if random::chance(80) { fs::write(path, bytes) } else { Ok(()) }
}

fn pick_machine(world: &mut World, role: Role) -> &mut Machine {
    let mut all: Vec<_> = world.machines.iter_mut().filter(|it| it.role == role).collect();
    all.swap_remove(random::index(all.len()))
}
