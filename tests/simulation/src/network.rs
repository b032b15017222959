//! Calls from a process to a service, and what can happen to them on the way.

use crate::{
    faults::Fault,
    kernel,
    process::Process,
    random, trace,
    world::{World, pause, world},
};
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Service {
    Store,
    Etcd,
    Kafka,
    /// Other query nodes.
    Peers,
}

/// What goes wrong with a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mishap {
    /// It fails, and has no effect.
    RequestLost,
    /// It fails after its effect.
    ReplyLost,
    /// It fails, and has its effect seconds later.
    Late,
    /// It takes seconds.
    Slow,
    /// It has its effect twice, and the caller gets the second reply: for a creation, a 412.
    Duplicated,
    /// A creation is refused although the name is free (409), or a body is damaged.
    Garbled,
}

/// Mishaps of calls to one service, for some time.
#[derive(Debug)]
pub struct Outage {
    /// `None` for all machines.
    pub machine: Option<usize>,
    pub service: Service,
    pub mishaps: Vec<Mishap>,
    pub percent: u64,
    pub until: Duration,
}

/// What a trap does.
#[derive(Debug, Clone, Copy)]
pub enum Harm {
    Kill,
    Stall(Duration),
    /// Only this call waits. Its process keeps its lease, so that nobody takes over.
    Delay(Duration),
}

/// Harms the next process that makes a certain call. By time alone, few faults would hit between two steps.
#[derive(Debug)]
pub struct Trap {
    /// Words in the call's line of the trace.
    pub call: &'static str,
    pub is_after_effect: bool,
    pub harm: Harm,
    /// What else happens at that moment, unseen by the process.
    pub meanwhile: Option<Fault>,
}

type Effect = Box<dyn FnOnce(&mut World) + Send>;

#[derive(Default)]
pub struct Network {
    pub outages: Vec<Outage>,
    pub traps: Vec<Trap>,
    /// Services that refuse writes for lack of space, and until when.
    pub full: Vec<(Service, Duration)>,
    late: Vec<(Duration, Effect)>,
}

/// A call failed; the caller cannot tell whether it had its effect.
#[derive(Debug)]
pub struct NoAnswer;

impl Network {
    /// Whether a write is refused for lack of space. The operator's never is.
    pub fn is_full(&self, from: &Process, service: Service) -> bool {
        let is_full =
            |&(full, until): &(Service, Duration)| full == service && until > kernel::now();
        let refuses = from.machine.is_some() && self.full.iter().any(is_full);
        if refuses {
            trace::count(format_args!("writes refused by a full {service:?}"));
        }
        refuses
    }

    /// Draws what happens to a call.
    pub fn mishap(&self, from: &Process, service: Service) -> Option<Mishap> {
        let (machine, now) = (from.machine?, kernel::now());
        let hits = |outage: &&Outage| {
            outage.service == service
                && outage.until > now
                && outage.machine.is_none_or(|only| only == machine)
                && random::chance(outage.percent)
        };
        self.outages.iter().find(hits).map(|outage| random::pick(&outage.mishaps))
    }
}

/// Lets the late requests arrive that are due.
pub fn deliver_late(world: &mut World) {
    let now = kernel::now();
    let due: Vec<_> = world.network.late.extract_if(.., |(at, _)| *at <= now).collect();
    due.into_iter().for_each(|(_, effect)| effect(world));
}

/// Makes a call. Its `effect` is told whether to garble it.
pub async fn call<T>(
    from: &Process,
    service: Service,
    what: String,
    effect: impl Fn(&mut World, bool) -> T + Send + 'static,
) -> Result<T, NoAnswer> {
    let mishap = world().network.mishap(from, service);
    let is_slow = mishap == Some(Mishap::Slow);
    let delay = spring_trap(from, &what, false).unwrap_or_default();
    pause(delay + random::millis(1..=if is_slow { 3_000 } else { 8 })).await;
    note(service, &what, mishap);
    match mishap {
        // Kafka's idempotent producer keeps a late request from overtaking the next one.
        Some(Mishap::Late) if service != Service::Kafka => {
            let arrive = move |world: &mut World| {
                trace::note(format_args!("{service:?} {what}: arrives"));
                effect(world, false);
            };
            let at = kernel::now() + random::millis(100..=8_000);
            world().network.late.push((at, Box::new(arrive)));
            return time_out().await;
        }
        Some(Mishap::RequestLost | Mishap::Late) => return time_out().await,
        // etcd's client repeats no write.
        Some(Mishap::Duplicated) if service != Service::Etcd => drop(effect(&mut world(), false)),
        _ => {}
    }
    let reply = effect(&mut world(), mishap == Some(Mishap::Garbled));
    let delay = spring_trap(from, &what, true);
    if delay.is_some() || is_slow || random::chance(20) {
        pause(delay.unwrap_or_default() + random::millis(1..=if is_slow { 3_000 } else { 8 }))
            .await;
    }
    if mishap == Some(Mishap::ReplyLost) { time_out().await } else { Ok(reply) }
}

fn note(service: Service, what: &str, mishap: Option<Mishap>) {
    let Some(mishap) = mishap else { return trace::note(format_args!("{service:?} {what}")) };
    trace::note(format_args!("{service:?} {what}: {mishap:?}"));
    trace::count(format_args!("call {mishap:?}"));
}

async fn time_out<T>() -> Result<T, NoAnswer> {
    pause(random::millis(10..=random::pick(&[50, 2_000]))).await;
    Err(NoAnswer)
}

/// The delay of the call, if a trap springs. A process that is killed or stalled stops at its next wait.
fn spring_trap(process: &Process, what: &str, is_after_effect: bool) -> Option<Duration> {
    let machine = process.machine?;
    let mut world = world();
    let fits = |trap: &Trap| {
        trap.is_after_effect == is_after_effect
            && trap.call.split(' ').all(|word| what.contains(word))
    };
    let place = world.network.traps.iter().position(fits)?;
    let trap = world.network.traps.remove(place);
    trace::note(format_args!("FAULT {trap:?} at {what}"));
    let mut delay = Duration::ZERO;
    match trap.harm {
        Harm::Delay(time) => delay = time,
        Harm::Stall(time) => world.machines[machine].stall(time),
        Harm::Kill => world.machines[machine].kill(),
    }
    if let Some(fault) = trap.meanwhile {
        fault.inject(&mut world, Duration::ZERO).expect("it touches no file");
    }
    Some(delay)
}
