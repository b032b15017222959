//! A scheduler, a clock and a source of randomness in the place of the operating system's.
//!
//! Only one thread runs at a time. It runs until it waits; then the seed picks the next one. When all threads wait,
//! the clock jumps to the first deadline. So computing takes no time, waiting costs none, and a run depends on its seed
//! alone. [`system`] leads the waits of the standard library, tokio and rayon here.
//!
//! Rejected: tokio's paused clock with blocking work run inline. Downloads and emissions have threads that wait for
//! tasks, which would deadlock; and a task cannot be killed without running its destructors.

mod disks;
mod programs;
mod scheduler;
mod system;

pub use disks::{set_full_disks, take_refused_writes};
pub use programs::before_fetch;
use rand::RngCore;
use scheduler::Scheduler;
pub use scheduler::ThreadId;
use std::{
    cell::Cell,
    sync::{Mutex, OnceLock, PoisonError},
    time::Duration,
};
pub use system::keep_to_core;

/// What calendar clocks show at the start: 2020-09-13. Files have real times, which must be later in every run.
const START: Duration = Duration::from_secs(1_600_000_000);

/// Never contended: only the running thread takes it.
static SCHEDULER: OnceLock<Mutex<Scheduler>> = OnceLock::new();

thread_local! {
    /// `None` outside a simulation, where the operating system answers.
    static CURRENT: Cell<Option<ThreadId>> = const { Cell::new(None) };
    /// Made before a thread's other variables, and so dropped after them.
    static EXIT: Exit = const { Exit };
}

/// Passes the turn on when a thread ends.
struct Exit;

impl Drop for Exit {
    fn drop(&mut self) {
        if let Some(me) = CURRENT.take() {
            with(|scheduler| scheduler.exit(me)).open();
        }
    }
}

/// Takes over this thread, and all that it starts, for the rest of the program.
pub fn start(seed: u64) {
    SCHEDULER.get_or_init(|| Mutex::new(Scheduler::new(seed)));
    CURRENT.set(Some(ThreadId::FIRST));
}

/// Ends the program. No other thread gets a turn meanwhile.
pub fn exit(code: i32) -> ! {
    CURRENT.set(None);
    std::process::exit(code)
}

/// Time since the start.
pub fn now() -> Duration {
    with(|scheduler| scheduler.now)
}

/// The right calendar time, in milliseconds since 1970.
pub fn true_ms() -> i64 {
    (START + now()).as_millis() as i64
}

/// Starts the main thread of a simulated process, which has a calendar clock of its own.
pub fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> ThreadId {
    let builder = std::thread::Builder::new().name(name.to_owned()).stack_size(16 << 20);
    builder.spawn(work).expect("a thread can be started");
    with(Scheduler::detach_newest)
}

/// Gives a thread no turn before `until`: SIGSTOP, or with [`Duration::MAX`] SIGKILL. If it is running, it goes on to
/// its next wait.
pub fn stop(thread: ThreadId, until: Duration) {
    with(|scheduler| scheduler.stop(thread, until));
}

/// Blocks this thread for `time`, and for as long as its process is stopped then.
pub fn block_for(time: Duration) {
    let Some(me) = CURRENT.get() else { return };
    wait(me, 0, Some(now() + time));
    with(|scheduler| scheduler.stop_with_process(me));
    wait(me, 0, Some(now()));
}

/// Whether a thread is stopped now, or has ended.
pub fn is_stopped(thread: ThreadId) -> bool {
    with(|scheduler| scheduler.is_stopped(thread))
}

/// Makes the calendar clock of a process wrong by so much.
pub fn skew_clock(process: ThreadId, skew_ms: i64) {
    with(|scheduler| scheduler.set_skew(process, skew_ms));
}

fn calendar_time(me: ThreadId) -> Duration {
    Duration::from_millis((true_ms() + with(|scheduler| scheduler.skew_ms(me))).unsigned_abs())
}

fn fill_random(bytes: &mut [u8]) {
    with(|scheduler| scheduler.random.fill_bytes(bytes));
}

/// Lets others run until `address` is woken. False when the deadline came first.
fn wait(me: ThreadId, address: usize, deadline: Option<Duration>) -> bool {
    let (mine, next) = with(|scheduler| scheduler.wait(me, address, deadline));
    if !std::ptr::eq(mine, next) {
        next.open();
        mine.pass();
    }
    with(|scheduler| scheduler.was_woken(me))
}

fn with<T>(work: impl FnOnce(&mut Scheduler) -> T) -> T {
    let scheduler = SCHEDULER.get().expect("the simulation has started");
    work(&mut scheduler.lock().unwrap_or_else(PoisonError::into_inner))
}
