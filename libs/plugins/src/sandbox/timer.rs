//! One thread that interrupts calls at their deadlines. It sleeps while none is near. Rejected: a tick each
//! millisecond, which never lets a server be idle.

use parking_lot::{Condvar, Mutex};
use std::{
    collections::BTreeMap,
    sync::Once,
    time::{Duration, Instant},
};
use wasmtime::Engine;

/// An alarm rings again after this: a call misses one that comes while it handles that of another call.
const AGAIN: Duration = Duration::from_millis(1);

struct Alarms {
    /// By deadline and number.
    set: BTreeMap<(Instant, u64), Engine>,
    num_ever: u64,
    /// `None` while the thread waits for an alarm.
    wakes_at: Option<Instant>,
}

static ALARMS: Mutex<Alarms> =
    Mutex::new(Alarms { set: BTreeMap::new(), num_ever: 0, wakes_at: None });
static SOONER: Condvar = Condvar::new();

/// Rings until it is dropped.
pub(super) struct Alarm((Instant, u64));

/// Has the calls of `engine` look at the time from `deadline` on.
pub(super) fn set(engine: &Engine, deadline: Instant) -> Alarm {
    static START: Once = Once::new();
    START.call_once(|| {
        if let Err(error) =
            std::thread::Builder::new().name("ax-plugin-timer".to_owned()).spawn(ring)
        {
            tracing::error!(%error, "plugins have no deadlines; only their fuel ends them");
        }
    });
    let mut alarms = ALARMS.lock();
    alarms.num_ever += 1;
    let key = (deadline, alarms.num_ever);
    alarms.set.insert(key, engine.clone());
    if alarms.wakes_at.is_none_or(|at| deadline < at) {
        SOONER.notify_one();
    }
    Alarm(key)
}

impl Drop for Alarm {
    fn drop(&mut self) {
        ALARMS.lock().set.remove(&self.0);
    }
}

fn ring() {
    let mut alarms = ALARMS.lock();
    loop {
        let now = Instant::now();
        alarms.set.range(..(now, u64::MAX)).for_each(|(_, engine)| engine.increment_epoch());
        alarms.wakes_at =
            alarms.set.keys().next().map(|(at, _)| if *at > now { *at } else { now + AGAIN });
        match alarms.wakes_at {
            Some(at) => _ = SOONER.wait_until(&mut alarms, at),
            None => SOONER.wait(&mut alarms),
        }
    }
}
