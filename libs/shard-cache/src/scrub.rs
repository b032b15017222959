//! Scrubs open segments in the background, in slow rounds. A flipped bit in a mapped file is
//! detected within one round, instead of when the file is next opened (I15). A corrupt segment is
//! immediately taken out of service and downloaded again, without a restart.
//!
//! The scrubber reads through the kernel's page cache, so it verifies the same pages that queries
//! use. Only pages that no query has used recently are read from disk.

use crate::{
    segment_cache::{OpenSegment, PartialFile},
    shards::{ShardView, Shards},
};
use ax_model::{ContentHash, ShardId};
use ax_store::SMALL_FRAME_BYTES;
use ax_telemetry::blocking;
use std::{
    fs::File,
    io::{self, Read as _},
    sync::{Arc, Weak},
    time::Duration,
};
use tokio::time::{Instant, sleep_until};

/// Number of bytes to read and hash at a time, about a millisecond of work.
const CHUNK_BYTES: usize = 1 << 20;
/// Minimum read rate. A small node finishes long before the end of the round.
const LEAST_BYTES_PER_SECOND: u64 = 4 << 20;

/// The frequency and rate limit of scrubbing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScrubRules {
    /// Duration of a round, in which each open segment is read once. Zero disables scrubbing.
    pub every: Duration,
    /// Maximum read rate. A round takes longer if necessary.
    pub max_bytes_per_second: u64,
}

impl Default for ScrubRules {
    fn default() -> Self {
        Self { every: Duration::from_secs(3600), max_bytes_per_second: 64 << 20 }
    }
}

impl ScrubRules {
    /// Returns the rate that spreads `num_bytes` over one round, within the rate limits.
    fn bytes_per_second(&self, num_bytes: u64) -> u64 {
        let even = num_bytes.div_ceil(self.every.as_secs().max(1));
        even.max(LEAST_BYTES_PER_SECOND).min(self.max_bytes_per_second.max(1))
    }
}

/// Runs scrub rounds until the future is dropped.
pub async fn run(shards: Arc<Shards>, rules: ScrubRules) {
    if rules.every.is_zero() {
        return;
    }
    loop {
        let began = Instant::now();
        scrub_all(&shards, rules).await;
        sleep_until(began + rules.every).await;
    }
}

/// Verifies all currently open segments. Other segments are verified when they are opened.
async fn scrub_all(shards: &Arc<Shards>, rules: ScrubRules) {
    let views = shards.open_views();
    let open: Vec<(ShardId, Weak<OpenSegment>)> = views
        .iter()
        .flat_map(|view| view.segments().iter().map(|open| (view.shard(), Arc::downgrade(open))))
        .collect();
    let num_bytes = views.iter().map(|view| view.num_bytes()).sum();
    drop(views); // a round is long, so it must not pin obsolete segments
    let mut rate_limit = RateLimit::new(rules.bytes_per_second(num_bytes));
    for (shard, open) in open {
        let Some(open) = open.upgrade() else { continue };
        if let Err(damage) = verify(&open, &mut rate_limit).await {
            replace_damaged(shards, shard, &open, &damage).await;
        }
    }
    metrics::counter!("ax_query_scrub_rounds_total").increment(1);
}

/// A description of a file's corruption.
type Damage = String;

async fn verify(open: &OpenSegment, rate_limit: &mut RateLimit) -> Result<(), Damage> {
    if let Some(file) = open.partial() {
        return verify_frames(file, rate_limit).await;
    }
    let mut file = match File::open(open.path()) {
        // The file was deleted. The mapping remains valid, and the file is downloaded again when it
        // is next opened.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        opened => opened.map_err(|error| error.to_string())?,
    };
    let mut hasher = blake3::Hasher::new();
    let mut num_bytes = 0;
    loop {
        let read = blocking(move || read_chunk(file, hasher)).await;
        let read = read.map_err(|fault| fault.to_string())?;
        let num_read;
        (file, hasher, num_read) = read.map_err(|error| error.to_string())?;
        num_bytes += num_read;
        metrics::counter!("ax_query_scrub_bytes_total").increment(num_read);
        if num_read == 0 || num_bytes > open.entry().num_bytes {
            break;
        }
        rate_limit.wait_after(num_read).await;
    }
    let found = ContentHash(*hasher.finalize().as_bytes());
    match num_bytes == open.entry().num_bytes && found == open.entry().checksum {
        true => Ok(()),
        false => Err("the file's size or checksum does not match the manifest".to_owned()),
    }
}

/// Verifies the frames that a partial file holds.
async fn verify_frames(file: &Arc<PartialFile>, rate_limit: &mut RateLimit) -> Result<(), Damage> {
    let step = CHUNK_BYTES / SMALL_FRAME_BYTES;
    for start in (0..file.num_frames()).step_by(step) {
        let (frames, file) = (start..file.num_frames().min(start + step), file.clone());
        let read =
            blocking(move || frames.map(|frame| file.verify(frame)).sum::<io::Result<u64>>());
        let num_read =
            read.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
        metrics::counter!("ax_query_scrub_bytes_total").increment(num_read);
        rate_limit.wait_after(num_read).await;
    }
    Ok(())
}

/// Reads and hashes the next chunk. Reads zero bytes at the end of the file.
fn read_chunk(
    mut file: File,
    mut hasher: blake3::Hasher,
) -> io::Result<(File, blake3::Hasher, u64)> {
    let mut chunk = Vec::with_capacity(CHUNK_BYTES);
    (&mut file).take(CHUNK_BYTES as u64).read_to_end(&mut chunk)?;
    hasher.update(&chunk);
    Ok((file, hasher, chunk.len() as u64))
}

async fn replace_damaged(
    shards: &Arc<Shards>,
    shard: ShardId,
    open: &Arc<OpenSegment>,
    damage: &Damage,
) {
    metrics::counter!("ax_query_scrub_corrupt_total").increment(1);
    let path = open.path();
    tracing::warn!(%shard, ?path, wrong = %damage, "an open segment is corrupt; downloading it again");
    match shards.replace_damaged(shard, open).await {
        Ok(view) => {
            tracing::info!(%shard, version = %view.version(), "reopened the shard with an intact segment")
        }
        // The shard stays closed, and its requests fail until one of them succeeds in reopening it.
        Err(error) => tracing::warn!(%shard, %error, "cannot replace a corrupt segment"),
    }
}

impl ShardView {
    fn num_bytes(&self) -> u64 {
        self.segments().iter().map(|open| open.entry().num_bytes).sum()
    }
}

/// Limits reading to a number of bytes per second.
struct RateLimit {
    bytes_per_second: u64,
    began: Instant,
    num_bytes: u64,
}

impl RateLimit {
    fn new(bytes_per_second: u64) -> Self {
        Self { bytes_per_second, began: Instant::now(), num_bytes: 0 }
    }

    async fn wait_after(&mut self, num_bytes: u64) {
        self.num_bytes += num_bytes;
        let due = self.num_bytes as f64 / self.bytes_per_second as f64;
        sleep_until(self.began + Duration::from_secs_f64(due)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scrub_rate_spreads_reads_over_the_round_within_its_limits() {
        let rules = ScrubRules::default();
        assert_eq!(rules.bytes_per_second(0), LEAST_BYTES_PER_SECOND);
        assert_eq!(rules.bytes_per_second(36_000 << 20), 10 << 20);
        assert_eq!(rules.bytes_per_second(1 << 50), 64 << 20);
        let short = ScrubRules { every: Duration::from_millis(1), max_bytes_per_second: 0 };
        assert_eq!(short.bytes_per_second(1 << 30), 1);
    }
}
