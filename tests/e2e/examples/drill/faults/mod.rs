//! Causes faults in rounds while clients push and search, and checks every answer. docs/guides/drills.md has the method.
//!
//! All but the proxies run in one task, so they share their state without locks.

mod checker;
mod clients;
mod forgeries;
mod inject;
mod network;
mod plan;
mod pusher;
mod tally;
mod testbed;

use anyhow::{Context as _, bail, ensure};
use ax_harness::eventually;
use checker::Checker;
use futures::{StreamExt as _, future::try_join_all, stream::FuturesUnordered};
use plan::Plan;
use pusher::Pusher;
use std::{
    path::Path,
    time::{Duration, Instant},
};
use tally::Tally;
use testbed::Testbed;
use tokio::time::{Interval, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

/// The cluster must settle after this many faults. Otherwise, a later kill could hide a stuck
/// process.
const FAULTS_PER_ROUND: u64 = 100;
const MAX_AT_ONCE: usize = 5;
const FAULT_EVERY: Duration = Duration::from_millis(600);
/// The bound of I14, as in the simulation.
const SETTLED_WITHIN: Duration = Duration::from_secs(120);

/// The shared state of a run.
struct Run {
    testbed: Testbed,
    checker: Checker,
    tally: Tally,
}

pub async fn run(folder: &Path, num_faults: u64, seed: u64) -> anyhow::Result<()> {
    let testbed = Testbed::start(folder).await?;
    let run = Run { checker: Checker::new(&testbed.bucket), testbed, tally: Tally::default() };
    let searchers = run.testbed.query_nodes().map(|node| clients::search(&run, node));
    let began = Instant::now();
    let ended = tokio::select! {
        ended = run.rounds(num_faults, seed) => ended,
        ended = run.checker.follow(&run.testbed.stream) => ended,
        ended = try_join_all(searchers) => ended.map(drop),
    };
    run.tally.print();
    println!("{}; seed {seed}; {} s", run.checker.totals(), began.elapsed().as_secs());
    ended.inspect(|()| println!("no invariant was violated"))
}

impl Run {
    async fn rounds(&self, num_faults: u64, seed: u64) -> anyhow::Result<()> {
        let (mut plan, mut pusher) = (Plan::new(seed), Pusher::new(self, seed).await?);
        self.settle(&pusher).await?;
        forgeries::are_caught(self).await?;
        while self.tally.num_faults() < num_faults {
            let goal = num_faults.min(self.tally.num_faults() + FAULTS_PER_ROUND);
            let healed = CancellationToken::new();
            let faults = async { self.cause(&mut plan, goal).await.map(|()| healed.cancel()) };
            tokio::try_join!(faults, pusher.push_until(&healed))?;
            let took = self.settle(&pusher).await?;
            self.tally.note_settled(took);
            pusher.begin_round().await?;
            self.settle(&pusher).await?;
            eprintln!(
                "{goal} of {num_faults} faults; settled after {took:.1?}; {}",
                self.checker.totals()
            );
        }
        Ok(())
    }

    /// Returns when `goal` faults of the run have taken effect, and are over.
    async fn cause(&self, plan: &mut Plan, goal: u64) -> anyhow::Result<()> {
        let (mut active, mut pace) = (FuturesUnordered::new(), every(FAULT_EVERY));
        let mut num_tried = 0;
        while self.tally.num_faults() < goal {
            ensure!(num_tried < 3 * FAULTS_PER_ROUND, "most faults have no effect");
            let is_needed = self.tally.num_faults() + (active.len() as u64) < goal;
            tokio::select! {
                _ = pace.tick(), if is_needed && active.len() < MAX_AT_ONCE => {
                    num_tried += 1;
                    active.push(inject::cause(self, plan.draw()));
                }
                Some(ended) = active.next() => ended?,
            }
        }
        Ok(())
    }

    /// Waits until the cluster is healthy and matches git, and returns the time that this took.
    async fn settle(&self, pusher: &Pusher<'_>) -> anyhow::Result<Duration> {
        let (began, pushed) = (Instant::now(), pusher.files().await?);
        let heads = pusher.heads().await?;
        let mut pace = every(Duration::from_millis(250));
        eventually(SETTLED_WITHIN, "the cluster settles", async || {
            pace.tick().await;
            clients::check_settled(self, &pushed).await?;
            clients::check_history(self, &heads).await
        })
        .await?;
        let took = began.elapsed();
        self.testbed.check_logs().await?;
        Ok(took)
    }
}

fn every(period: Duration) -> Interval {
    let mut interval = tokio::time::interval(period);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    interval
}

/// Runs a program to its end, and returns what it printed.
async fn output(program: &str, args: &[&str]) -> anyhow::Result<String> {
    let done = tokio::process::Command::new(program).args(args).kill_on_drop(true).output().await;
    let done = done.with_context(|| format!("run {program}"))?;
    if !done.status.success() {
        bail!("{program} {args:?}: {}", String::from_utf8_lossy(&done.stderr));
    }
    Ok(String::from_utf8(done.stdout)?)
}
