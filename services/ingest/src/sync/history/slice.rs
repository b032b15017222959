//! Reads the next commits of the newest pass, and encodes them for the change stream.

use super::{Backlog, Failure, Scope, slow_commit::SlowCommit};
use crate::{
    IngestConfig, IngestError,
    emit::{Appender, Budget, Outgoing, RecordMaker},
    monitors::parse_heads,
    ports::BlobSink,
    sync::history::open,
};
use ax_git_service::{CommitReader, Comparison, unlimited_graph};
use ax_history::{Graph, Head, MovedCommit, moved_commits};
use ax_model::{BlobId, CodedError, Content, FileKind, FileVersion};
use ax_proto::cluster::{HistoryCheckpoint, HistoryHead, Registration};
use gix::ObjectId;
use prost::Message;
use std::{
    cell::OnceCell,
    collections::{BTreeSet, HashSet},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use tokio::{
    runtime::Handle,
    sync::{Semaphore, mpsc},
};

/// The time after which a slice starts no further commit.
const SLICE_TIME: Duration = Duration::from_millis(500);
/// The time after which a slice abandons its commit, so that the repository can be polled.
const MAX_SLICE_TIME: Duration = Duration::from_secs(1);
/// The time for which a push's own commits are not interrupted. One push often causes several notifications.
const PUSH_GRACE: Duration = Duration::from_millis(200);
const SLICE_BYTES: u64 = 8 << 20;
const DELETIONS_PER_APPEND: usize = 1000;

pub(super) struct Slice {
    pub config: IngestConfig,
    pub registration: Registration,
    pub records: RecordMaker,
    /// The repository's count of branch additions, by which a purge recognises older documents.
    pub as_of: u32,
    pub blobs: Arc<dyn BlobSink>,
    pub memory: Budget,
    pub scope: Scope,
    /// Whether another push waits for the end of this step.
    pub is_awaited: Arc<AtomicBool>,
    /// Limits the slow commits of all repositories.
    pub permits: Arc<Semaphore>,
    pub out: mpsc::Sender<Outgoing>,
}

impl Slice {
    /// Sends commits to `out`, and removes them from the backlog. Blocking.
    pub fn run(mut self, backlog: &mut Backlog) -> Result<(), Failure> {
        let repo = open(&self.config, &self.registration).map_err(Failure::History)?;
        let grace = if self.scope == Scope::Push { PUSH_GRACE } else { Duration::ZERO };
        let (began, is_awaited) = (OnceCell::<Instant>::new(), self.is_awaited.clone());
        let must_end = || {
            let limit = if is_awaited.load(Ordering::Relaxed) { grace } else { MAX_SLICE_TIME };
            began.get().is_some_and(|began| began.elapsed() >= limit)
        };
        let graph = unlimited_graph(&repo).interrupted_by(&must_end);
        let heads = parsed(&backlog.state.heads);
        let head = heads.first().map(|(_, id)| *id);
        let mut reader = CommitReader::new(
            (&repo, &graph),
            &self.registration,
            &self.config.filter,
            (head, &heads),
        );
        let mut commits = match backlog.commits.pop().flatten() {
            Some(commits) => commits,
            None => backlog
                .list_newest_pass(&graph, &reader, self.registration.history_depth)
                .map_err(Failure::History)?,
        };
        let mut pass = backlog.state.passes.pop().unwrap_or_default();
        let (began, mut num_bytes) = (began.get_or_init(Instant::now), 0);
        while began.elapsed() < SLICE_TIME
            && num_bytes < SLICE_BYTES
            && let Some(commit) = commits.last()
        {
            let mut documents = Vec::new();
            if !commit.after.is_empty() {
                let header = reader.header(commit.id, commit.after.clone());
                if must_end() {
                    break;
                }
                let changes = if let Some(slow) =
                    backlog.slow.as_mut().filter(|slow| slow.id == commit.id)
                {
                    let Some(changes) = slow.wait(|| must_end() || began.elapsed() >= SLICE_TIME)
                    else {
                        break;
                    };
                    backlog.slow = None;
                    changes
                } else {
                    let changes = reader.changes(commit.id, &commit.after, Comparison::LikeGit);
                    // An interrupted comparison can lack files.
                    if must_end() {
                        if self.scope == Scope::Backlog {
                            backlog.slow = Some(SlowCommit::start(
                                (&self.config, &self.registration, &self.permits),
                                heads.clone(),
                                commit,
                            ));
                        }
                        break;
                    }
                    changes
                };
                let (header, changes) =
                    (header.map_err(Failure::History)?, changes.map_err(Failure::History)?);
                backlog.state.num_incomplete +=
                    u64::from(changes.is_incomplete && commit.before.is_empty());
                documents.push(header.encode_to_vec());
                documents.extend(changes.parts.into_iter().map(|part| part.encode_to_vec()));
            }
            (pass.last_time, pass.last_commit) = (commit.time, commit.id.to_string());
            self.records.committed_at_ms = commit.time.saturating_mul(1000);
            num_bytes += self.send(commit.id, documents)?;
            commits.pop();
        }
        if !commits.is_empty() {
            backlog.state.passes.push(pass);
            backlog.commits.push(Some(commits));
        }
        Ok(())
    }

    /// Sends a commit, or its deletion if it has no documents. Returns their size.
    fn send(&self, id: ObjectId, documents: Vec<Vec<u8>>) -> Result<u64, IngestError> {
        let (mut room, mut versions) = (self.config.inline_limit_bytes, Vec::new());
        for bytes in documents {
            let num_bytes = bytes.len() as u64;
            let content = if bytes.len() <= room {
                room -= bytes.len();
                Content::Inline(bytes.into())
            } else {
                Content::Stored(Handle::current().block_on(self.blobs.put(bytes.into()))?)
            };
            versions.push(FileVersion {
                blob: BlobId(id.as_slice().to_vec()),
                as_of: self.as_of,
                content,
                num_bytes,
                branches: Vec::new(),
                kind: FileKind::Regular,
                encoding: String::new(),
                generated: false,
                vendored: false,
                language: String::new(),
            });
        }
        let text_bytes = versions.iter().map(|version| version.num_bytes).sum();
        let record = self.records.commit(id, versions);
        let reservation = self.memory.reserve(record.num_bytes())?;
        let outgoing = Outgoing { records: vec![record], text_bytes, reservation };
        self.out.blocking_send(outgoing).map_err(|_| IngestError::Stopped)?;
        Ok(text_bytes)
    }
}

impl Backlog {
    /// Lists the remaining commits of the newest pass, and removes them from the older lists, in
    /// which their branches are out of date.
    fn list_newest_pass(
        &mut self,
        graph: &Graph<'_>,
        reader: &CommitReader<'_>,
        depth: u32,
    ) -> Result<Vec<MovedCommit>, CodedError> {
        let HistoryCheckpoint { heads, since, earlier_since, passes, .. } = &mut self.state;
        let pass = passes.last().cloned().unwrap_or_default();
        let (mut before, after) = (parsed(&pass.heads), parsed(heads));
        // If a branch's ignore file has changed, treat it as renamed, so that its own commits are
        // emitted again. The default branch's file is part of the stamp instead.
        for (name, old) in before.iter_mut().skip(1) {
            let ignore_files = |id| {
                reader.selection(id).ok().map(|selection| selection.ignore_file_ids().to_vec())
            };
            let moved = after.iter().find(|head| head.0 == *name && head.1 != *old);
            if moved.is_some_and(|(_, new)| ignore_files(*old) != ignore_files(*new)) {
                name.push('~');
            }
        }
        let mut commits = moved_commits(graph, &before, &after)?;
        // A commit with a future date must not move the limit beyond the next push.
        let num_past = commits.partition_point(|commit| commit.time <= ax_model::now_ms() / 1000);
        let oldest = num_past.checked_sub(depth as usize).and_then(|place| commits.get(place));
        let since = *since
            .get_or_insert(earlier_since.or(oldest.map(|commit| commit.time)).unwrap_or(i64::MIN));
        let last =
            ObjectId::from_hex(pass.last_commit.as_bytes()).ok().map(|id| (pass.last_time, id));
        commits.retain(|commit| {
            commit.time >= since && last.is_none_or(|last| (commit.time, commit.id) < last)
        });
        if !self.commits.is_empty() {
            let ids: HashSet<_> = commits.iter().map(|commit| commit.id).collect();
            self.slow.take_if(|slow| ids.contains(&slow.id));
            self.commits
                .iter_mut()
                .flatten()
                .for_each(|older| older.retain(|commit| !ids.contains(&commit.id)));
        }
        Ok(commits)
    }
}

/// Deletes each indexed commit that git still has, so that the stream can compact its record away.
/// The index does not depend on this.
pub(in crate::sync) async fn delete_commits(
    config: &IngestConfig,
    registration: &Registration,
    state: &HistoryCheckpoint,
    records: &RecordMaker,
    appender: &mut Appender,
) -> Result<(), IngestError> {
    let Some(since) = state.since else { return Ok(()) };
    let heads =
        state.passes.iter().flat_map(|pass| parsed(&pass.heads)).chain(parsed(&state.heads));
    let heads: BTreeSet<Head> = heads.map(|(_, id)| (String::new(), id)).collect();
    let (config, registration) = (config.clone(), registration.clone());
    let listing = ax_telemetry::blocking(move || {
        let repo = open(&config, &registration).ok()?;
        let heads: Vec<_> = heads.into_iter().filter(|(_, id)| repo.has_object(id)).collect();
        moved_commits(&unlimited_graph(&repo), &[], &heads).ok()
    });
    let mut commits = listing.await?.unwrap_or_default();
    commits.retain(|commit| commit.time >= since);
    for batch in commits.chunks(DELETIONS_PER_APPEND) {
        appender
            .append(batch.iter().map(|commit| records.commit(commit.id, Vec::new())).collect())
            .await?;
    }
    Ok(())
}

pub(super) fn parsed(heads: &[HistoryHead]) -> Vec<Head> {
    parse_heads(heads.iter().map(|head| (&head.name, &head.commit)))
}
