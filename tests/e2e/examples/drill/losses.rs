//! A half-hour drill in which each dependency of the cluster loses its data once, during one push
//! and 20 searches per second. `tests/cluster/drill.sh` starts the cluster and runs the drill.
//!
//! Each push adds one file, so the number of results may only grow. A response is short if it has
//! fewer files than an earlier one, or lacks a file that was pushed 30 seconds ago, even if it is
//! marked as partial.

use anyhow::{Context as _, ensure};
use ax_changes::{
    ChangeLog as _,
    kafka::{KafkaConfig, KafkaLog},
};
use ax_e2e::{Api, GitRepo, ax, cluster::Shape};
use ax_harness::{eventually, get};
use ax_model::ShardId;
use std::{
    collections::VecDeque,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::SeqCst},
    },
    time::{Duration, Instant},
};
use tokio::{task::JoinSet, time::MissedTickBehavior};

/// A word in every pushed file.
const MARK: &str = "pushed_in_the_drill";
const PUSH_EVERY: Duration = Duration::from_secs(1);
/// The interval between one client's searches.
const ASK_EVERY: Duration = Duration::from_millis(500);
const SEARCHERS: usize = 10;
/// A push must be searchable after this time.
const FOUND_WITHIN: Duration = Duration::from_secs(30);
/// The deadline for the cluster to recover.
const MENDED_WITHIN: Duration = Duration::from_secs(300);
/// The duration of the store outage.
const STORE_AWAY: Duration = Duration::from_secs(120);
/// Kafka loses the records of this most recent period.
const RECORDS_LOST: Duration = Duration::from_secs(5);
/// The interval between calls of `ax status`.
const STATUS_EVERY: Duration = Duration::from_secs(2);
const REPOS: [&str; 3] = ["one", "two", "three"];
const TOPIC: &str = "ax.changes";
const SHARDS: u32 = 4;

#[derive(Clone, Copy)]
enum Loss {
    Nothing,
    Etcd,
    Kafka,
    QueryDisk,
    IndexerDisk,
    Store,
}

const LOSSES: [(Loss, &str); 6] = [
    (Loss::Nothing, "nothing yet"),
    (Loss::Etcd, "etcd emptied"),
    (Loss::Kafka, "the end of Kafka's log cut"),
    (Loss::QueryDisk, "a query node's disk emptied"),
    (Loss::IndexerDisk, "an indexer's disk emptied"),
    (Loss::Store, "the store away for two minutes"),
];

/// Statistics of the search responses.
#[derive(Default)]
struct Seen {
    /// The highest number of files in a complete response.
    files: AtomicU64,
    /// Files that were pushed longer ago than [`FOUND_WITHIN`].
    due: AtomicU64,
    answers: AtomicU64,
    failed: AtomicU64,
    /// Short responses that were marked as partial.
    partial: AtomicU64,
    /// Short responses that were not marked as partial.
    short: AtomicU64,
    /// Milliseconds during which `ax status` reported a problem.
    unwell: AtomicU64,
}

impl Seen {
    fn counts(&self) -> [u64; 5] {
        let Self { answers, failed, partial, short, unwell, .. } = self;
        [answers, failed, partial, short, unwell].map(|count| count.load(SeqCst))
    }
}

pub async fn run(minutes: f64) -> anyhow::Result<()> {
    ensure!((1.0..=600.0).contains(&minutes), "it takes 1 to 600 minutes");
    let phase = Duration::from_secs_f64(minutes * 60.0 / LOSSES.len() as f64);
    let cluster = Cluster::from_environment()?;
    let front = Api::new(format!("http://127.0.0.1:{}", cluster.port("haproxy").await?))?;
    let front = front.with_token(cluster.command(&["token"]).await?.trim())?;
    eprintln!("the drill takes {minutes} minutes, or a little longer; look on at {}", front.base());
    let (seen, pushed) = (Arc::new(Seen::default()), Arc::new(AtomicU64::new(0)));
    let stop = Arc::new(AtomicBool::new(false));
    let pusher = tokio::spawn(push(repos(&cluster, &front).await?, pushed.clone(), stop.clone()));
    let mut searchers = JoinSet::new();
    for _ in 0..SEARCHERS {
        searchers.spawn(search(front.clone(), seen.clone()));
    }
    searchers.spawn(watch_status(front.clone(), seen.clone()));
    searchers.spawn(watch_due(pushed.clone(), seen.clone()));
    println!(
        "| lost | mended after | answers | failed | short, and said so | short in silence | `ax status` unwell |"
    );
    println!("|---|---|---|---|---|---|---|");
    for (loss, name) in LOSSES {
        let (began, before) = (Instant::now(), seen.counts());
        lose(&cluster, loss, phase).await.with_context(|| name.to_owned())?;
        let mended = mended(&cluster, &seen, &pushed).await.with_context(|| name.to_owned())?;
        // tidy: sleep. Each part of the drill takes as long as the others.
        tokio::time::sleep(phase.saturating_sub(began.elapsed())).await;
        let [answers, failed, partial, short, unwell] = seen.counts();
        println!(
            "| {name} | {:.1} s | {} | {} | {} | {} | {} s |",
            mended.as_secs_f64(),
            answers - before[0],
            failed - before[1],
            partial - before[2],
            short - before[3],
            (unwell - before[4]) / 1000
        );
        let is_told = !matches!(loss, Loss::Store) || unwell > before[4];
        ensure!(is_told, "`ax status` said that all is well while the store was away");
    }
    stop.store(true, SeqCst);
    pusher.await??;
    let pushed = pushed.load(SeqCst);
    let found = eventually(MENDED_WITHIN, "every push is found", async || {
        let found = front.count(MARK).await?;
        ensure!(found >= pushed, "{found} of {pushed}");
        Ok(found)
    })
    .await;
    searchers.shutdown().await;
    let found = found.unwrap_or_else(|_| seen.files.load(SeqCst));
    let [answers, failed, partial, short, _] = seen.counts();
    println!("\ncommits pushed {pushed}, lost {}", pushed.saturating_sub(found));
    println!(
        "answers {answers}, failed {failed}, short and said so {partial}, short in silence {short}"
    );
    let whole = eventually(MENDED_WITHIN, "every file is as it was left", async || {
        let num_stale = stale(&front, pushed).await?;
        ensure!(num_stale == 0, "{num_stale} are not");
        Ok(())
    });
    let _ = whole.await; // what is left of them is printed
    let stale = stale(&front, pushed).await?;
    println!("files whose last change is not found: {stale}");
    let status = ax::client(front.base(), &["status"]).await?;
    println!("`ax status` at the end:\n{}", String::from_utf8_lossy(&status.stdout));
    ensure!(found == pushed && short == 0 && stale == 0, "the cluster did not keep its promise");
    ensure!(status.status.success(), "it did not mend itself");
    Ok(())
}

/// Counts the repeatedly changed files that do not have the content of their last push.
async fn stale(front: &Api, pushed: u64) -> anyhow::Result<usize> {
    let mut num_stale = 0;
    for last in pushed.saturating_sub(REPOS.len() as u64)..pushed {
        let found = front.count(&format!("/^changed by push {last}$/")).await?;
        num_stale += usize::from(found != 1);
    }
    Ok(num_stale)
}

/// The cluster of `cluster.sh`.
struct Cluster {
    home: PathBuf,
}

impl Cluster {
    fn from_environment() -> anyhow::Result<Self> {
        let home =
            std::env::var_os("AX_CLUSTER").context("AX_CLUSTER names the cluster's folder")?;
        Ok(Self { home: home.into() })
    }

    /// Runs `cluster.sh`, and returns its output.
    async fn command(&self, args: &[&str]) -> anyhow::Result<String> {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../cluster/cluster.sh");
        let done = tokio::process::Command::new(script).args(args).output().await?;
        let said = String::from_utf8_lossy(&done.stderr);
        ensure!(done.status.success(), "cluster.sh {args:?}: {said}");
        Ok(String::from_utf8(done.stdout)?)
    }

    async fn port(&self, name: &str) -> anyhow::Result<u16> {
        let status = self.command(&["status"]).await?;
        let line = status.lines().find(|line| line.starts_with(name));
        let port = line.and_then(|line| line.split_whitespace().nth(2));
        port.with_context(|| format!("no {name} in:\n{status}"))?.parse().context("a port")
    }

    fn data_of(&self, name: &str) -> PathBuf {
        self.home.join("data").join(name)
    }

    /// Kills a process, empties its disk, and starts it again.
    async fn empty_disk(&self, name: &str) -> anyhow::Result<()> {
        self.kill(name).await?;
        std::fs::remove_dir_all(self.data_of(name))?;
        self.command(&["start", name]).await.map(drop)
    }

    /// Kills a process, and waits until it is gone.
    async fn kill(&self, name: &str) -> anyhow::Result<()> {
        self.command(&["kill", name]).await?;
        eventually(MENDED_WITHIN, "it is gone", async || {
            let status = self.command(&["status"]).await?;
            let line = status.lines().find(|line| line.starts_with(name)).unwrap_or_default();
            ensure!(line.split_whitespace().nth(1) == Some("down"), "{line}");
            Ok(())
        })
        .await
    }

    /// The end of each shard's stream.
    async fn ends(&self) -> anyhow::Result<Vec<u64>> {
        let bootstrap = format!("127.0.0.1:{}", self.port("kafka").await?);
        let log = KafkaLog::connect(KafkaConfig::new(&bootstrap, TOPIC, SHARDS)).await?;
        let mut ends = Vec::new();
        for shard in 0..SHARDS {
            ends.push(log.bounds(ShardId(shard)).await?.end.0);
        }
        Ok(ends)
    }
}

async fn repos(cluster: &Cluster, front: &Api) -> anyhow::Result<Vec<GitRepo>> {
    let mut repos = Vec::new();
    for name in REPOS {
        let repo = GitRepo::init(cluster.home.join("repos").join(name), name).await?;
        for n in 0..200 {
            repo.write(&format!("src/file{n}.txt"), format!("file {n} of {name}\n"))?;
        }
        repo.commit("all there is").await?;
        front.register(repo.path().to_str().context("a plain path")?, name).await?;
        repos.push(repo);
    }
    Ok(repos)
}

/// Commits one new and one changed file every second, to each repository in turn.
async fn push(
    repos: Vec<GitRepo>,
    pushed: Arc<AtomicU64>,
    stop: Arc<AtomicBool>,
) -> anyhow::Result<()> {
    let mut every = tokio::time::interval(PUSH_EVERY);
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    for repo in repos.iter().cycle() {
        every.tick().await;
        if stop.load(SeqCst) {
            break;
        }
        let number = pushed.load(SeqCst);
        repo.write(&format!("pushed/{number}.txt"), format!("{MARK} {number}\n"))?;
        repo.write("src/file0.txt", format!("changed by push {number}\n"))?;
        repo.commit(&format!("push {number}")).await?;
        pushed.store(number + 1, SeqCst);
    }
    Ok(())
}

async fn search(front: Api, seen: Arc<Seen>) {
    let mut every = tokio::time::interval(ASK_EVERY);
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        every.tick().await;
        let least = seen.files.load(SeqCst).max(seen.due.load(SeqCst));
        let options = [("count", "true"), ("all", "true"), ("cache", "false"), ("timeout", "5s")];
        let answer = front.search(MARK, &options).await;
        seen.answers.fetch_add(1, SeqCst);
        let Ok(answer) = answer else {
            seen.failed.fetch_add(1, SeqCst);
            continue;
        };
        let summary = &answer["summary"];
        let found = summary["num_files"].as_u64().unwrap_or_default();
        if found < least {
            let count = if summary["partial"] == true { &seen.partial } else { &seen.short };
            count.fetch_add(1, SeqCst);
        }
        seen.files.fetch_max(found, SeqCst);
    }
}

/// Tracks the number of files that must be searchable by now.
async fn watch_due(pushed: Arc<AtomicU64>, seen: Arc<Seen>) {
    let (mut every, mut recent) = (tokio::time::interval(PUSH_EVERY), VecDeque::new());
    loop {
        recent.push_back((every.tick().await, pushed.load(SeqCst)));
        while let Some((at, files)) = recent.front().copied()
            && at.elapsed() > FOUND_WITHIN
        {
            seen.due.store(files, SeqCst);
            recent.pop_front();
        }
    }
}

/// Adds up the time during which `ax status` reports a problem.
async fn watch_status(front: Api, seen: Arc<Seen>) {
    let mut every = tokio::time::interval(STATUS_EVERY);
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut told_at = Instant::now();
    loop {
        every.tick().await;
        let is_well = ax::client(front.base(), &["status"]).await;
        let is_well = is_well.is_ok_and(|said| said.status.success());
        let since = std::mem::replace(&mut told_at, Instant::now()).elapsed();
        if !is_well {
            seen.unwell.fetch_add(u64::try_from(since.as_millis()).unwrap_or(0), SeqCst);
        }
    }
}

async fn lose(cluster: &Cluster, loss: Loss, phase: Duration) -> anyhow::Result<()> {
    match loss {
        Loss::Nothing => Ok(()),
        Loss::Etcd => cluster.empty_disk("etcd").await,
        Loss::Kafka => {
            let ends = cluster.ends().await?;
            tokio::time::sleep(RECORDS_LOST).await; // tidy: sleep. Pushes come meanwhile, and are lost.
            cluster.kill("kafka").await?;
            let logs = cluster.data_of("kafka").join("log");
            for (shard, end) in ends.into_iter().enumerate() {
                ax_harness::cut(&logs.join(format!("{TOPIC}-{shard}")), end)?;
            }
            cluster.command(&["start", "kafka"]).await.map(drop)
        }
        Loss::QueryDisk => cluster.empty_disk("query-1").await,
        Loss::IndexerDisk => cluster.empty_disk("indexer-1").await,
        Loss::Store => {
            cluster.command(&["pause", "s3"]).await?;
            tokio::time::sleep(STORE_AWAY.min(phase / 2)).await; // tidy: sleep. So long is it away.
            cluster.command(&["resume", "s3"]).await.map(drop)
        }
    }
}

/// Waits until all pushes so far are searchable, and all query nodes are ready.
async fn mended(cluster: &Cluster, seen: &Seen, pushed: &AtomicU64) -> anyhow::Result<Duration> {
    let (began, wanted) = (Instant::now(), pushed.load(SeqCst));
    eventually(MENDED_WITHIN, "what was pushed is found", async || {
        let found = seen.files.load(SeqCst);
        ensure!(found >= wanted, "{found} of {wanted}");
        Ok(())
    })
    .await?;
    for name in Shape::Production.query_nodes() {
        let url = format!("http://127.0.0.1:{}/readyz", cluster.port(name).await?);
        eventually(MENDED_WITHIN, "the node is ready", async || {
            let (status, said) = get(&url).await?;
            ensure!(status == 200, "{name}: {status} {said}");
            Ok(())
        })
        .await?;
    }
    Ok(began.elapsed())
}
