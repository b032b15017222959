//! Everything that happens in a run, as lines with their hash; and how the run ends.

use crate::kernel;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::{self, Display, Write},
    sync::LazyLock,
};
use tracing::{Event, Level, Metadata, field::Field, level_filters::LevelFilter, span};

static TRACE: LazyLock<Mutex<Trace>> = LazyLock::new(Mutex::default);
/// The folder of this run, whose name no seed decides.
static FOLDER: LazyLock<String> =
    LazyLock::new(|| std::env::current_dir().expect("it runs in a folder").display().to_string());

#[derive(Default)]
struct Trace {
    is_printed: bool,
    hasher: blake3::Hasher,
    switches: BTreeSet<String>,
    counts: BTreeMap<String, u64>,
}

/// The result of one seed: the last line that its process prints.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Outcome {
    /// The invariant that was broken, a colon, and how.
    pub violation: Option<String>,
    /// Hash of all lines.
    pub hash: String,
    pub simulated_seconds: f64,
    /// How often each fault and each check happened.
    pub counts: BTreeMap<String, u64>,
    /// The switches of planted bugs that were reached.
    pub switches: BTreeSet<String>,
}

/// Adds the roles' logs to the trace, and makes a panic end the run.
pub fn start(is_printed: bool) {
    TRACE.lock().is_printed = is_printed;
    tracing::subscriber::set_global_default(Logs).expect("there is one run in a process");
    std::panic::set_hook(Box::new(|panic| end(Some(format!("panic: {panic}")))));
}

/// Adds a line, with the time and the process.
pub fn note(what: impl Display) {
    let (now, thread) = (kernel::now(), std::thread::current());
    let (seconds, ms, who) = (now.as_secs(), now.subsec_millis(), thread.name().unwrap_or("pool"));
    let line = format!("{seconds:3}.{ms:03} {who:16} {what}");
    let line = line.replace(&*FOLDER, "."); // errors may name it
    let mut trace = TRACE.lock();
    trace.hasher.update(line.as_bytes());
    if trace.is_printed {
        println!("{line}");
    }
}

pub fn count(what: impl Display) {
    *TRACE.lock().counts.entry(what.to_string()).or_default() += 1;
}

pub fn note_switch(name: &str) {
    TRACE.lock().switches.insert(name.to_owned());
}

/// Prints the outcome, and ends the process.
pub fn end(violation: Option<String>) -> ! {
    let Trace { hasher, counts, switches, .. } = std::mem::take(&mut *TRACE.lock());
    let (hash, simulated_seconds) = (hasher.finalize().to_string(), kernel::now().as_secs_f64());
    let outcome = Outcome { violation, hash, simulated_seconds, counts, switches };
    println!("{}", serde_json::json!(outcome));
    kernel::exit(outcome.violation.is_some().into())
}

/// Takes the events of this project's crates, and no spans.
struct Logs;

impl tracing::Subscriber for Logs {
    fn enabled(&self, of: &Metadata<'_>) -> bool {
        of.is_event() && *of.level() <= Level::INFO && of.target().starts_with("ax_")
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::INFO)
    }

    fn event(&self, event: &Event<'_>) {
        let mut line = event.metadata().level().to_string();
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
            let _ = match field.name() {
                "message" => write!(line, " {value:?}"),
                name => write!(line, " {name}={value:?}"),
            };
        });
        note(line);
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}
