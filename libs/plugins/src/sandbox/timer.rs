//! A single thread that interrupts calls at their deadlines. It sleeps until the next deadline,
//! because a fixed millisecond tick would never let the server go idle.

use parking_lot::{Condvar, Mutex};
use std::{
    collections::BTreeMap,
    sync::Once,
    time::{Duration, Instant},
};
use wasmtime::Engine;

/// Repeat interval for an expired alarm. A call can miss its alarm while handling another call's.
const AGAIN: Duration = Duration::from_millis(1);

struct Alarms {
    /// Pending alarms, keyed by deadline and sequence number.
    set: BTreeMap<(Instant, u64), Engine>,
    num_ever: u64,
    /// The thread's next wake-up time, or `None` if there are no alarms.
    wakes_at: Option<Instant>,
}

static ALARMS: Mutex<Alarms> =
    Mutex::new(Alarms { set: BTreeMap::new(), num_ever: 0, wakes_at: None });
static SOONER: Condvar = Condvar::new();

/// An alarm that fires repeatedly after its deadline, until it is dropped.
pub(super) struct Alarm((Instant, u64));

/// Sets an alarm that makes the calls on `engine` check their deadlines from `deadline` onwards.
pub(super) fn set(engine: &Engine, deadline: Instant) -> Alarm {
    static START: Once = Once::new();
    START.call_once(|| {
        if let Err(error) =
            std::thread::Builder::new().name("ax-plugin-timer".to_owned()).spawn(ring)
        {
            tracing::error!(%error, "cannot start the plugin timer thread; only fuel limits will \
                                     interrupt plugin calls");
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
