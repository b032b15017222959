//! Ingest does not busy-loop while Kafka is unavailable.

use crate::support::{Call, Fixture, Hook, HookedLog, Repo, eventually};
use ax_changes::{
    ChangeLog, LogError,
    kafka::{KafkaConfig, KafkaLog},
};
use ax_harness::Kafka;
use ax_ingest::IngestService;
use ax_model::ShardId;
use futures::future::BoxFuture;
use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio_util::sync::CancellationToken;

/// Counts the calls that fail.
#[derive(Default)]
struct NumFailed(AtomicU64);

#[async_trait::async_trait]
impl Hook<LogError> for NumFailed {
    async fn around<T: Send>(
        &self,
        _: Call,
        made: BoxFuture<'_, Result<T, LogError>>,
    ) -> Result<T, LogError> {
        let result = made.await;
        self.0.fetch_add(result.is_err().into(), Ordering::Relaxed);
        result
    }
}

/// Counts how often the Kafka client's threads have slept, which equals their wake-ups. No other
/// test in this program has such threads.
fn num_wakeups() -> u64 {
    let tasks = fs::read_dir("/proc/self/task").unwrap().filter_map(Result::ok);
    let of_client = |task: &fs::DirEntry| {
        fs::read_to_string(task.path().join("comm")).is_ok_and(|name| name.starts_with("rdk:"))
    };
    let sleeps = |task: fs::DirEntry| -> Option<u64> {
        let status = fs::read_to_string(task.path().join("status")).ok()?;
        status
            .lines()
            .find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"))?
            .trim()
            .parse()
            .ok()
    };
    tasks.filter(of_client).filter_map(sleeps).sum()
}

/// The client backs off after a refused connection, instead of reconnecting in a busy loop.
#[tokio::test(flavor = "multi_thread")]
async fn unreachable_broker_causes_few_wakeups_per_request() {
    let mut kafka = Kafka::start().await.unwrap();
    let config = KafkaConfig {
        request_timeout: Duration::from_secs(1),
        delivery_timeout: Duration::from_secs(2),
        ..KafkaConfig::new(kafka.bootstrap(), "changes", 4)
    };
    // A broker that has just started may take longer than these time-outs.
    let kafka_log = ax_harness::eventually(Duration::from_secs(60), "it connects", async || {
        Ok(KafkaLog::connect(config.clone()).await?)
    });
    let kafka_log = kafka_log.await.unwrap();
    let log = Arc::new(HookedLog { inner: Arc::new(kafka_log), hook: NumFailed::default() });
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let mut fixture = Fixture::new(repo.path());
    fixture.deps.log = log.clone();
    (fixture.config.retry_first, fixture.config.retry_max) = (Duration::ZERO, Duration::ZERO);
    fixture.records.register(fixture.registration.clone());
    let (service, _handle) = IngestService::new(fixture.deps.clone(), fixture.config.clone());
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(service.run(shutdown.clone()));
    eventually("the import", async || {
        let mut ends = 0;
        for shard in (0..4).map(ShardId) {
            ends += log.bounds(shard).await.map_or(0, |bounds| bounds.end.0);
        }
        ends >= 2
    })
    .await;
    log.hook.0.store(0, Ordering::Relaxed);
    kafka.kill9().unwrap();
    repo.write("a", "2").commit("two");
    let failed = || log.hook.0.load(Ordering::Relaxed);
    // The first failures show the client that the broker is unavailable.
    eventually("the first questions fail", async || failed() >= 4).await;
    // A request that was in flight at the kill spins until its timeout, so use the median of three
    // samples.
    let mut each = [0; 3];
    for each in &mut each {
        let (before, asleep) = (failed(), num_wakeups());
        eventually("others fail", async || failed() >= before + 6).await;
        *each = num_wakeups().saturating_sub(asleep) / (failed() - before);
    }
    each.sort_unstable();
    assert!(each[1] < 1_000, "{each:?} wake-ups for each question");
    shutdown.cancel();
    task.await.unwrap();
}
