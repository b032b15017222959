//! The embedded log survives `kill -9` and a full disk. Each test starts this test program again as a child
//! process, and selects one of the ignored `child_` functions in it.
#![allow(clippy::print_stdout, reason = "the child processes report their progress on stdout")]

use anyhow::{Context as _, Result, bail, ensure};
use ax_changes::embedded::{EmbeddedConfig, EmbeddedLog};
use ax_changes::{ChangeLog, LogError, NewRecord, ReadLimits};
use ax_harness::{Process, Spec, eventually};
use ax_model::{Offset, ShardId};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

const LONG: Duration = Duration::from_secs(60);
const PARTITIONS: u32 = 2;
/// Size of file at which the disk of the second test is full, in KiB.
const FULL_KIB: u64 = 8 << 10;

/// The environment variable that gives a child process the path of its log.
const LOG_PATH: &str = "AX_TEST_LOG_PATH";

/// The arguments that make this test program run only the ignored function `name`.
fn child_args(name: &str) -> [&str; 4] {
    ["--ignored", "--exact", name, "--nocapture"]
}

fn child_log_path() -> Result<PathBuf> {
    let path = std::env::var_os(LOG_PATH);
    Ok(path.with_context(|| format!("{LOG_PATH} is not set: another test starts this one"))?.into())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "child process of killed_in_the_middle_of_appends"]
async fn child_that_appends() -> Result<()> {
    append_for_ever(&child_log_path()?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "child process of goes_on_after_a_full_disk"]
async fn child_that_fills_the_disk() -> Result<()> {
    fill(&child_log_path()?).await
}

fn config(path: &Path) -> EmbeddedConfig {
    // A small cache, so that a transaction writes before its end too.
    EmbeddedConfig { cache_bytes: 1 << 20, ..EmbeddedConfig::new(path, PARTITIONS) }
}

fn record(key: &str, number: u64) -> NewRecord {
    // Of a size that changes, not compressible, and telling whether it is whole.
    let num_bytes = 100 + (number * 7919) % 20_000;
    let mut state = number + 1;
    let noise = (0..num_bytes).map(|_| {
        state =
            state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 56) as u8
    });
    NewRecord {
        partition: ShardId((number % u64::from(PARTITIONS)) as u32),
        key: Bytes::copy_from_slice(format!("{key}:{number}").as_bytes()),
        value: Some(noise.collect()),
        headers: Vec::new(),
    }
}

/// What was acknowledged, one line each: partition, offset, key.
fn acknowledge(place: ax_changes::Appended, record: &NewRecord) -> Result<()> {
    let line = format!(
        "ack {} {} {}\n",
        place.partition,
        place.offset,
        String::from_utf8_lossy(&record.key)
    );
    let mut out = std::io::stdout().lock();
    out.write_all(line.as_bytes())?;
    Ok(out.flush()?)
}

async fn append_for_ever(path: &Path) -> Result<()> {
    let log = Arc::new(EmbeddedLog::open(config(path)).await?);
    let run = uuid::Uuid::new_v4();
    let tasks = (0..4).map(|task| {
        let (log, key) = (log.clone(), format!("{run}/{task}"));
        tokio::spawn(async move {
            for number in 0.. {
                let record = record(&key, number);
                let place = log.append(vec![record.clone()]).await?[0];
                acknowledge(place, &record)?;
            }
            Ok::<_, anyhow::Error>(())
        })
    });
    for task in tasks.collect::<Vec<_>>() {
        task.await??;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_in_the_middle_of_appends() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("changes.log");
    let spec = Spec::new("appender", std::env::current_exe()?)
        .args(child_args("faults::child_that_appends"))
        .env(LOG_PATH, &path);
    let mut victim = Process::spawn(spec)?;
    let mut log_id = String::new();
    let mut acknowledged = String::new();
    for round in 1..=5 {
        eventually(LONG, "some appends are acknowledged", async || {
            let lines = victim.log()?.lines().count();
            ensure!(lines > 40 * round, "{lines} lines");
            Ok(())
        })
        .await?;
        let locked = EmbeddedLog::open(config(&path)).await.err().context("it is in use")?;
        ensure!(matches!(locked, LogError::Locked(_)), "{locked}");
        victim.kill9()?;
        acknowledged += &victim.log()?;
        let log = EmbeddedLog::open(config(&path)).await.context("open after the kill")?;
        let found = log.log_id().await?;
        ensure!(log_id.is_empty() || found == log_id, "the identity stays");
        log_id = found;
        check(&log, &acknowledged).await?;
        log.close().await;
        victim.start()?;
    }
    Ok(())
}

/// Every acknowledged record is there, whole, at its place; positions are dense and no other records
/// than whole ones are there.
async fn check(log: &EmbeddedLog, acknowledged: &str) -> Result<()> {
    let mut found = BTreeMap::new();
    for partition in 0..PARTITIONS {
        let end = log.bounds(ShardId(partition)).await?.end;
        let mut reader = log.read(ShardId(partition), Offset(0), "").await?;
        let limits = ReadLimits { max_records: 500, max_bytes: usize::MAX, max_wait: LONG };
        let mut next = 0;
        while reader.position() < end {
            for read in reader.next(limits).await?.records {
                ensure!(read.offset.0 == next, "{} follows {next}", read.offset);
                next += 1;
                let text = String::from_utf8(read.key.to_vec())?;
                let (key, number) = text.rsplit_once(':').context("a key of ours")?;
                ensure!(read.value == record(key, number.parse()?).value, "{text} is damaged");
                found.insert((partition, read.offset.0), text);
            }
        }
    }
    let mut num_lines = 0;
    // The last line may be cut by the kill.
    for line in acknowledged.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let ["ack", partition, offset, key] = fields.as_slice() else { continue };
        let place = (partition.parse()?, offset.parse()?);
        ensure!(found.get(&place).is_some_and(|there| there == key), "{key} at {place:?} is lost");
        num_lines += 1;
    }
    ensure!(num_lines > 0);
    Ok(())
}

/// Runs under a limit on the size of files, which the shell sets and this program raises later: like a
/// disk that fills up and is made room on, and it needs no privilege.
async fn fill(path: &Path) -> Result<()> {
    let log = EmbeddedLog::open(config(path)).await?;
    let mut last = None;
    let mut number = 0;
    let refused = loop {
        let record = record("filling", number);
        match log.append(vec![record.clone()]).await {
            Ok(places) => acknowledge(places[0], &record)?,
            Err(error) => break error,
        }
        last = Some(record.key);
        number += 1;
    };
    ensure!(matches!(refused, LogError::Storage(_)), "{refused}");
    ensure!(refused.code() == ax_model::Code::StoreFull);
    println!("refused {refused}");
    let last = last.context("some fitted")?;
    // Still full: reading goes on, writing is refused each time.
    for _ in 0..3 {
        ensure!(newest(&log, number - 1).await? == last);
        ensure!(log.append(vec![record("filling", number)]).await.is_err());
    }
    make_room()?;
    for number in number..number + 20 {
        let record = record("room again", number);
        acknowledge(log.append(vec![record.clone()]).await?[0], &record)?;
    }
    println!("done");
    log.close().await;
    Ok(())
}

/// The key of the last record in the partition of `number`.
async fn newest(log: &EmbeddedLog, number: u64) -> Result<Bytes> {
    let partition = ShardId((number % u64::from(PARTITIONS)) as u32);
    let end = log.bounds(partition).await?.end;
    let mut reader = log.read(partition, Offset(end.0 - 1), "").await?;
    let limits = ReadLimits { max_records: 1, max_bytes: usize::MAX, max_wait: LONG };
    Ok(reader.next(limits).await?.records.pop().context("the last record")?.key)
}

fn make_room() -> Result<()> {
    use nix::sys::resource::{Resource, getrlimit, setrlimit};
    let (_, most) = getrlimit(Resource::RLIMIT_FSIZE)?;
    Ok(setrlimit(Resource::RLIMIT_FSIZE, most, most)?)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn goes_on_after_a_full_disk() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("changes.log");
    // The signal that comes with the limit is ignored, so that the write fails as on a full disk.
    let script = format!("trap '' XFSZ; ulimit -S -f {FULL_KIB}; exec \"$0\" \"$@\"");
    let spec = Spec::new("filler", "bash")
        .arg("-c")
        .arg(script)
        .arg(std::env::current_exe()?)
        .args(child_args("faults::child_that_fills_the_disk"))
        .env(LOG_PATH, &path);
    let mut filler = Process::spawn(spec)?;
    let status = filler.wait_exit(LONG).await?;
    let output = filler.log()?;
    if !status.success() || !output.contains("\ndone\n") {
        bail!("{status}: {}", filler.log_tail());
    }
    let log = EmbeddedLog::open(config(&path)).await?;
    check(&log, &output).await
}
