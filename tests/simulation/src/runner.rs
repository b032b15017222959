//! Runs each seed in a process and a folder of its own, so that nothing of one run gets into the next.

use crate::{scenario::Seed, trace::Outcome};
use anyhow::{Result, ensure};
use nix::sys::{
    resource::{Resource, UsageWho, getrlimit, getrusage, setrlimit},
    time::TimeValLike,
};
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    ops::Range,
    process::{Command, Stdio},
};
use tempfile::TempDir;

/// A loop that never waits stops the simulated clock. This ends it.
const MAX_CPU_SECONDS: u64 = 60;
/// The same for a wait that the simulated kernel does not see.
const MAX_REAL_SECONDS: u32 = 900;

/// Freed memory stays with the process: each build of a segment would fault its buffers in again. Buffers of a megabyte
/// and more are mapped anew: they are mostly unused, and to clear them costs more.
const MALLOC: &str = "glibc.malloc.arena_max=1:glibc.malloc.mmap_threshold=1048576:\
                      glibc.malloc.trim_threshold=1073741824";

/// Runs seeds, prints each failure with its command, and then the totals.
pub fn run_seeds(seeds: Range<u64>, damage: bool, twice: bool, jobs: Option<usize>) -> Result<()> {
    let before = cpu_seconds_of_children()?; // a shell hands its own on, such as the compiler's
    let outcomes = in_parallel(seeds.map(|number| Seed { number, damage }), jobs, |seed| {
        let mut outcome = run(seed, None)?;
        if twice && run(seed, None)? != outcome {
            outcome.violation = Some("two runs have different traces".to_owned());
        }
        report_failure(seed, &outcome);
        Ok(outcome)
    })?;
    print_totals(&outcomes, cpu_seconds_of_children()? - before);
    let num_failed = outcomes.iter().filter(|outcome| outcome.violation.is_some()).count();
    ensure!(num_failed == 0, "{num_failed} of {} seeds failed", outcomes.len());
    Ok(())
}

/// Prints the command that repeats a seed, if it has failed.
pub fn report_failure(seed: Seed, outcome: &Outcome) -> bool {
    let (number, scenario) = (seed.number, if seed.damage { " DAMAGE=1" } else { "" });
    let print = |why: &&String| println!("make simulate{scenario} SEED={number}  # {why}");
    outcome.violation.as_ref().inspect(print).is_some()
}

pub fn print_trace(seed: Seed, bug: Option<&str>) -> Result<()> {
    let (mut command, _folder) = child(seed, bug)?;
    ensure!(command.arg("--print").status()?.success(), "seed {} failed", seed.number);
    Ok(())
}

pub fn run(seed: Seed, bug: Option<&str>) -> Result<Outcome> {
    let (mut command, _folder) = child(seed, bug)?;
    let output = command.stderr(Stdio::inherit()).output()?;
    Ok(serde_json::from_slice(&output.stdout).unwrap_or_else(|_| Outcome {
        violation: Some(format!("no outcome: {}", output.status)),
        ..Outcome::default()
    }))
}

/// Bounds this process, which is about to run a seed.
pub fn limit_child() -> Result<()> {
    setrlimit(Resource::RLIMIT_CPU, MAX_CPU_SECONDS, MAX_CPU_SECONDS)?;
    nix::unistd::alarm::set(MAX_REAL_SECONDS);
    let (_, most_files) = getrlimit(Resource::RLIMIT_NOFILE)?; // killed processes keep theirs
    Ok(setrlimit(Resource::RLIMIT_NOFILE, most_files, most_files)?)
}

/// The results of `work` for all items, in no order.
pub fn in_parallel<I, T: Send>(
    items: impl Iterator<Item = I> + Send,
    jobs: Option<usize>,
    work: impl Fn(I) -> Result<T> + Sync,
) -> Result<Vec<T>> {
    let cores = std::thread::available_parallelism()?.get();
    let jobs = jobs.unwrap_or(cores).max(1);
    let (items, results) = (Mutex::new(items), Mutex::new(Vec::new()));
    let job = |number| {
        if jobs == cores {
            crate::kernel::keep_to_core(number);
        }
        let mine = std::iter::from_fn(|| items.lock().next());
        mine.map(&work).for_each(|result| results.lock().push(result));
    };
    std::thread::scope(|scope| (0..jobs).for_each(|number| drop(scope.spawn(move || job(number)))));
    results.into_inner().into_iter().collect()
}

fn child(seed: Seed, bug: Option<&str>) -> Result<(Command, TempDir)> {
    let folder = TempDir::new_in("/dev/shm").or_else(|_| TempDir::new())?; // in memory, a sync costs nothing
    let mut command = Command::new(std::env::current_exe()?);
    command.arg("child").arg(seed.number.to_string()).args(bug).current_dir(&folder);
    command.args(seed.damage.then_some("--damage"));
    command.env_clear().env("HOME", folder.path()).env("GIT_CONFIG_NOSYSTEM", "1");
    command.env("GLIBC_TUNABLES", MALLOC);
    Ok((command, folder))
}

fn cpu_seconds_of_children() -> Result<f64> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    Ok((usage.user_time() + usage.system_time()).num_milliseconds() as f64 / 1e3)
}

fn print_totals(outcomes: &[Outcome], cpu: f64) {
    let mut counts = BTreeMap::<&str, u64>::new();
    for (what, count) in outcomes.iter().flat_map(|outcome| &outcome.counts) {
        *counts.entry(what).or_default() += count;
    }
    counts.iter().for_each(|(what, count)| println!("{count:9} {what}"));
    let simulated: f64 = outcomes.iter().map(|outcome| outcome.simulated_seconds).sum();
    let (seeds, hours, speed) = (outcomes.len(), simulated / 3600.0, simulated / cpu);
    println!(
        "{seeds} seeds, {hours:.2} simulated hours in {cpu:.0} s of CPU: {speed:.0} times real time"
    );
}
