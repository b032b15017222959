//! Sends queries continuously, to detect failures that users would see while processes are killed.

use crate::{Api, api::stream_is_away};
use anyhow::ensure;
use ax_harness::eventually;
use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::task::JoinSet;

/// The pause between one client's queries, which leaves most of the CPU to the cluster.
const PAUSE: Duration = Duration::from_millis(100);
/// The number of concurrent clients.
const CLIENTS: usize = 2;
/// The deadline of each query. It catches a query that hangs, not one that is slow under load.
const TIMEOUT: &str = "30s";

/// Repeats a query with a known result until it is dropped.
pub struct Probe {
    seen: Arc<Seen>,
    _clients: JoinSet<()>,
}

#[derive(Default)]
struct Seen {
    answered: AtomicU64,
    failures: Mutex<Vec<String>>,
    slowest_us: AtomicU64,
}

impl Probe {
    /// Starts sending `q`, which must match `num_files` files. Every node behind `api` must already
    /// have these files, because the probe sends no version token.
    pub fn start(api: &Api, q: &str, num_files: u64) -> Self {
        Self::start_allowing(api, q, num_files, &[])
    }

    /// Like [`Self::start`], but allows gaps with these codes. Every file must still be found.
    pub fn start_allowing(api: &Api, q: &str, num_files: u64, codes: &'static [&str]) -> Self {
        let seen = Arc::new(Seen::default());
        let mut clients = JoinSet::new();
        for _ in 0..CLIENTS {
            clients.spawn(ask(api.clone(), q.to_owned(), num_files, codes, seen.clone()));
        }
        Self { seen, _clients: clients }
    }

    /// Complete answers so far.
    pub fn answered(&self) -> u64 {
        self.seen.answered.load(Ordering::Relaxed)
    }

    /// Slowest answer so far.
    pub fn slowest(&self) -> Duration {
        Duration::from_micros(self.seen.slowest_us.load(Ordering::Relaxed))
    }

    /// An error when any query failed or was answered incompletely since the last call.
    pub fn check(&self) -> anyhow::Result<()> {
        let failures = match self.seen.failures.lock() {
            Ok(mut failures) => std::mem::take(&mut *failures),
            Err(_) => anyhow::bail!("a client panicked"),
        };
        ensure!(failures.is_empty(), "{} queries failed:\n{}", failures.len(), failures.join("\n"));
        Ok(())
    }

    /// Waits for `num` more responses. Tests use this instead of sleeping.
    pub async fn answers_more(&self, num: u64) -> anyhow::Result<()> {
        let goal = self.answered() + num;
        eventually(Duration::from_secs(180), &format!("{num} more answers"), async || {
            ensure!(self.answered() >= goal, "{} of {goal}", self.answered());
            Ok(())
        })
        .await
    }
}

async fn ask(api: Api, q: String, num_files: u64, codes: &[&str], seen: Arc<Seen>) {
    let began = tokio::time::Instant::now();
    let mut pace = tokio::time::interval(PAUSE);
    pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        pace.tick().await;
        let asked = tokio::time::Instant::now();
        let result = ask_once(&api, &q, num_files, codes).await;
        let took = asked.elapsed();
        match result {
            Ok(()) => {
                seen.answered.fetch_add(1, Ordering::Relaxed);
                let took_us = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
                seen.slowest_us.fetch_max(took_us, Ordering::Relaxed);
            }
            Err(error) => {
                if let Ok(mut failures) = seen.failures.lock() {
                    failures.push(format!("at {:?}, after {took:?}: {error:#}", asked - began));
                }
            }
        }
    }
}

async fn ask_once(api: &Api, q: &str, num_files: u64, codes: &[&str]) -> anyhow::Result<()> {
    let answer = api.search(q, &[("limit", "1000"), ("timeout", TIMEOUT)]).await?;
    let summary = &answer["summary"];
    ensure!(
        crate::api::is_complete_except(summary, codes) || stream_is_away(summary),
        "partial: {summary}"
    );
    let returned = answer["files"].as_array().map_or(0, Vec::len) as u64;
    let found = summary["num_files"].as_u64();
    ensure!(
        found == Some(num_files) && returned == num_files,
        "{found:?} files of {num_files}, {returned} returned: {summary}"
    );
    Ok(())
}
