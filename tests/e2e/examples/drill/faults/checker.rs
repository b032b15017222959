//! Reads the stream and the bucket, and compares answers with them.

use super::{every, testbed::SHARDS};
use anyhow::{Context as _, Result, ensure};
use ax_changes::{ChangeLog, ReadLimits, codec};
use ax_harness::eventually;
use ax_invariants::{
    Coverage, Files, Model, Part, Violation, check, check_kept, check_order, check_published,
    distinct_files, violation,
};
use ax_model::{
    Change, DocKey, Manifest, Offset, RepoName, Router, SegmentEntry, ShardId, Sharding,
    VersionToken,
};
use futures::future::try_join_all;
use serde::Deserialize;
use std::{
    cell::RefCell,
    collections::BTreeMap,
    convert::Infallible,
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

const READ: ReadLimits =
    ReadLimits { max_records: 1_000, max_bytes: 1 << 20, max_wait: Duration::from_millis(100) };
/// Longer than any restart of Kafka.
const READ_WITHIN: Duration = Duration::from_secs(120);
/// Clients wait for the checker, so its reader is replaced if it lags for this long.
const MAX_BEHIND: Duration = Duration::from_secs(12);
/// The number of replayed states to cache for each shard. Older states are recomputed from the
/// start.
const KEPT_FOLDS: usize = 64;

/// The HTTP response to a search for all files.
#[derive(Clone, Deserialize)]
pub struct Answer {
    pub files: Vec<File>,
    pub summary: Coverage,
}

#[derive(Clone, Deserialize)]
pub struct File {
    pub repo: String,
    pub path: String,
    pub blob: String,
    pub lines: Vec<Line>,
}

#[derive(Clone, Deserialize)]
pub struct Line {
    pub text: String,
}

pub struct Checker {
    shards: Vec<RefCell<Shard>>,
    /// The line of each blob that was pushed.
    lines: RefCell<BTreeMap<String, String>>,
}

#[derive(Default)]
struct Shard {
    /// The shard's directory in the bucket.
    folder: PathBuf,
    /// All manifests, starting at version 1.
    manifests: Vec<Manifest>,
    /// The changes by offset.
    changes: BTreeMap<u64, Change>,
    read_to: u64,
    /// The replayed states by position.
    folds: BTreeMap<u64, Model>,
}

impl Checker {
    pub fn new(bucket: &Path) -> Self {
        let shard =
            |shard| Shard { folder: bucket.join(format!("g1/s{shard:05}")), ..Shard::default() };
        Self {
            shards: (0..SHARDS).map(shard).map(RefCell::new).collect(),
            lines: RefCell::default(),
        }
    }

    pub fn note_push(&self, blob: &str, line: &str) {
        self.lines.borrow_mut().insert(blob.to_owned(), line.to_owned());
    }

    /// Reads every change, and checks every manifest before it is collected. Returns only with an error.
    pub async fn follow(&self, stream: &dyn ChangeLog) -> Result<()> {
        let partitions =
            (0..).zip(&self.shards).map(|(id, shard)| follow_partition(stream, ShardId(id), shard));
        tokio::try_join!(try_join_all(partitions), self.follow_bucket()).map(drop)
    }

    /// Checks the answer to a search that waited for `token`.
    pub async fn check(&self, answer: &Answer, token: Option<&VersionToken>) -> Result<()> {
        let coverage = &answer.summary;
        coverage.check(Sharding::first(SHARDS), token)?;
        let mut by_shard = BTreeMap::<u32, Vec<&File>>::new();
        for file in &answer.files {
            self.check_text(file)?;
            let key = DocKey::new(RepoName::new(&file.repo)?, &file.path)?;
            by_shard
                .entry(Router::new(SHARDS).shard_for_key(&key, SHARDS).0)
                .or_default()
                .push(file);
        }
        for part in &coverage.shards {
            let found = files(by_shard.remove(&part.shard).unwrap_or_default())?;
            self.check_part(coverage, part, &found).await?;
        }
        check!(by_shard.is_empty(), I7, "files of shards {:?} have no version", by_shard.keys());
        Ok(())
    }

    /// Returns a version token that covers every known record in the stream.
    pub fn written(&self) -> VersionToken {
        let ends =
            (0..).zip(&self.shards).map(|(id, it)| (ShardId(id), Offset(it.borrow().read_to)));
        VersionToken { generation: ax_model::Generation::FIRST, positions: ends.collect() }
    }

    pub fn totals(&self) -> String {
        let sum = |count: fn(&Shard) -> usize| {
            self.shards.iter().map(|shard| count(&shard.borrow())).sum::<usize>()
        };
        format!(
            "{} pushes, {} changes, {} manifests in {} epochs",
            self.lines.borrow().len(),
            sum(|shard| shard.changes.len()),
            sum(|shard| shard.manifests.len()),
            sum(|shard| shard.manifests.chunk_by(|a, b| a.epoch == b.epoch).count())
        )
    }

    async fn follow_bucket(&self) -> Result<()> {
        let mut pace = every(Duration::from_millis(500));
        loop {
            pace.tick().await;
            self.shards.iter().try_for_each(|shard| shard.borrow_mut().read_manifests())?;
        }
    }

    fn check_text(&self, File { blob, lines, .. }: &File) -> Result<(), Violation> {
        let (line, pushed) = (lines.first().map(|line| &line.text), self.lines.borrow());
        check!(line.is_some() && line == pushed.get(blob), I15, "nobody pushed {line:?} as {blob}");
        Ok(())
    }

    async fn check_part(&self, coverage: &Coverage, part: &Part, found: &Files) -> Result<()> {
        let shard = &self.shards[part.shard as usize];
        coverage.check_origin(part, shard.borrow_mut().manifest(part.manifest_version)?)?;
        let read = eventually(READ_WITHIN, "the stream is read", async || {
            ensure!(shard.borrow().read_to >= part.position);
            Ok(())
        });
        read.await.context(violation!(I5, "{part} is beyond the end of the stream"))?;
        // If a shard timed out, the files that it did return must still be correct.
        let is_whole = !coverage.is_cut_short(part.shard);
        let is_due =
            |key: &DocKey| is_whole || found.contains_key(&format!("{}/{}", key.repo, key.path));
        Ok(shard.borrow_mut().fold(part.position).check(&part.to_string(), found, is_due)?)
    }
}

impl Shard {
    fn manifest(&mut self, version: u64) -> Result<Option<&Manifest>> {
        if version > self.manifests.len() as u64 {
            self.read_manifests()?;
        }
        Ok(version.checked_sub(1).and_then(|nth| self.manifests.get(nth as usize)))
    }

    /// Reads manifests directly from the S3 server's files, so that faults cannot hide them.
    fn read_manifests(&mut self) -> Result<()> {
        loop {
            let path = self.folder.join(format!("manifests/{:020}.pb", self.manifests.len() + 1));
            let manifest = match fs::read(path) {
                Err(error) if error.kind() == ErrorKind::NotFound => break,
                bytes => ax_store::manifest::decode(&bytes::Bytes::from(bytes?))?,
            };
            self.manifests.last().map_or(Ok(()), |before| check_order(before, &manifest))?;
            check_published(&manifest, |entry| self.is_stored(entry))?;
            self.manifests.push(manifest);
        }
        let head = self.manifests.last();
        Ok(head.map_or(Ok(()), |head| check_kept(head, |entry| self.is_stored(entry)))?)
    }

    fn is_stored(&self, entry: &SegmentEntry) -> bool {
        self.folder.join(format!("segments/{}.seg", entry.id)).exists()
    }

    fn fold(&mut self, position: u64) -> &Model {
        if !self.folds.contains_key(&position) {
            let nearest = self.folds.range(..position).next_back();
            let (from, mut model) =
                nearest.map(|(at, model)| (*at, model.clone())).unwrap_or_default();
            self.changes.range(from..position).for_each(|(_, change)| model.apply(change.clone()));
            if self.folds.len() == KEPT_FOLDS {
                self.folds.pop_first();
            }
            self.folds.insert(position, model);
        }
        &self.folds[&position]
    }
}

pub fn files<'a>(found: impl IntoIterator<Item = &'a File>) -> Result<Files, Violation> {
    distinct_files(found.into_iter().map(|file| (&*file.repo, &*file.path, &*file.blob)))
}

/// Opens the partition again after each error.
async fn follow_partition(
    stream: &dyn ChangeLog,
    id: ShardId,
    shard: &RefCell<Shard>,
) -> Result<()> {
    let mut pace = every(Duration::from_millis(500));
    loop {
        pace.tick().await;
        let Err(error) = read_partition(stream, id, shard).await;
        if !error.is::<ax_changes::LogError>() {
            eprintln!("the checker opens partition {id} again: {error}");
        }
    }
}

async fn read_partition(
    stream: &dyn ChangeLog,
    id: ShardId,
    shard: &RefCell<Shard>,
) -> Result<Infallible> {
    let from = Offset(shard.borrow().read_to);
    let (mut reader, mut current_at) = (stream.read(id, from, "").await?, Instant::now());
    loop {
        let batch = reader.next(READ).await?;
        let mut shard = shard.borrow_mut();
        for record in &batch.records {
            shard.changes.insert(record.offset.0, codec::decode(record)?);
        }
        shard.read_to = batch.next.0;
        if shard.manifests.last().is_none_or(|head| head.position() <= batch.next) {
            current_at = Instant::now();
        }
        ensure!(
            current_at.elapsed() < MAX_BEHIND,
            "it stays at {}, behind the indexer",
            batch.next
        );
    }
}
