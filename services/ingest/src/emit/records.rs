//! Builds change records and routes them to shards.

use ax_changes::{NewRecord, codec};
use ax_model::{
    Change, ChangeBody, DocKey, FileVersion, RepoName, RepositoryInfo, Router, ShardId,
};
use bytes::Bytes;
use gix::bstr::BStr;
use std::collections::BTreeSet;

/// Builds the records for one emission.
#[derive(Debug, Clone)]
pub struct RecordMaker {
    /// Repository name.
    pub repo: RepoName,
    /// Maps keys to shards.
    pub router: Router,
    /// Number of shards that paths are currently spread over.
    pub spread: u32,
    /// Other spreads under which the stream may still contain paths.
    pub old_spreads: BTreeSet<u32>,
    /// Time of the newest commit among the changed branches, in milliseconds since 1970.
    pub committed_at_ms: i64,
    /// Current time, in milliseconds since 1970.
    pub emitted_at_ms: i64,
    /// Takeover number of this process; see [`codec::TAKEOVER`].
    pub takeover: u64,
    /// Trace contexts of the emission (first) and of its causes. Empty if tracing is disabled.
    pub traceparents: Vec<String>,
}

impl RecordMaker {
    /// Builds the change for a path, preceded by deletions for the shards that held the path under
    /// other spreads. If `versions` is empty, the path is deleted.
    ///
    /// No path is rejected here, because [`ax_git::tree_diff::key_path`] turns any path into a valid
    /// key.
    pub fn path(&self, path: &BStr, versions: Vec<FileVersion>) -> Vec<NewRecord> {
        let Ok(key) = DocKey::new(self.repo.clone(), ax_git::tree_diff::key_path(path)) else {
            return Vec::new();
        };
        let here = self.router.shard_for_key(&key, self.spread);
        let elsewhere: BTreeSet<ShardId> = self
            .old_spreads
            .iter()
            .map(|spread| self.router.shard_for_key(&key, *spread))
            .filter(|shard| *shard != here)
            .collect();
        let mut records: Vec<NewRecord> = elsewhere
            .into_iter()
            .map(|shard| self.record(key.clone(), ChangeBody::Delete, shard))
            .collect();
        let body = match versions.is_empty() {
            true => ChangeBody::Delete,
            false => ChangeBody::Put(versions),
        };
        records.push(self.record(key, body, here));
        records
    }

    /// Builds the change for a commit. If `versions` is empty, the commit is deleted.
    pub fn commit(&self, id: gix::ObjectId, versions: Vec<FileVersion>) -> NewRecord {
        let key = DocKey::for_commit(self.repo.clone(), id);
        let shard = self.router.shard_for_key(&key, self.spread);
        let body = if versions.is_empty() { ChangeBody::Delete } else { ChangeBody::Put(versions) };
        self.record(key, body, shard)
    }

    /// Builds records that delete the repository's commits from all shards.
    pub fn wipe_history(&self) -> Vec<NewRecord> {
        let key = DocKey::for_history(self.repo.clone());
        self.router
            .all()
            .map(|shard| self.record(key.clone(), ChangeBody::DeleteHistory, shard))
            .collect()
    }

    /// Builds records that delete the whole repository from the shards of its current spread.
    pub fn wipe(&self) -> Vec<NewRecord> {
        self.deletions(self.router.shards_of_repo(&self.repo, self.spread))
    }

    /// Builds records that delete the repository from all other shards, which may hold it under a
    /// spread that is no longer recorded.
    pub fn leave(&self) -> Vec<NewRecord> {
        let here = self.router.shards_of_repo(&self.repo, self.spread);
        self.deletions(self.router.all().filter(|shard| !here.contains(shard)).collect())
    }

    fn deletions(&self, shards: Vec<ShardId>) -> Vec<NewRecord> {
        let key = DocKey::for_repo(self.repo.clone());
        let delete = |shard| self.record(key.clone(), ChangeBody::DeleteRepository, shard);
        shards.into_iter().map(delete).collect()
    }

    /// Builds the repository record for the home shard and, if `copies` is set, for the other
    /// shards of the spread.
    pub fn repository_record(&self, info: &RepositoryInfo, copies: bool) -> Vec<NewRecord> {
        let key = DocKey::for_repo(self.repo.clone());
        let mut shards = self.router.shards_of_repo(&self.repo, self.spread);
        shards.truncate(if copies { usize::MAX } else { 1 });
        let home = self.router.home_of_repo(&self.repo);
        let to = |shard| {
            let info = RepositoryInfo { is_copy: shard != home, ..info.clone() };
            self.record(key.clone(), ChangeBody::Repository(info), shard)
        };
        shards.into_iter().map(to).collect()
    }

    fn record(&self, key: DocKey, body: ChangeBody, shard: ShardId) -> NewRecord {
        let change = Change {
            key,
            body,
            committed_at_ms: self.committed_at_ms,
            emitted_at_ms: self.emitted_at_ms,
        };
        let mut record = codec::encode(&change, shard, None);
        let header =
            |context: &String| (codec::TRACEPARENT.to_owned(), Bytes::from(context.clone()));
        record.headers.extend(self.traceparents.iter().map(header));
        record.headers.push((codec::TAKEOVER.to_owned(), self.takeover.to_string().into()));
        record
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn maker(spread: u32, old_spreads: &[u32]) -> RecordMaker {
        RecordMaker {
            repo: RepoName::new("r").unwrap(),
            router: Router::new(8),
            spread,
            old_spreads: old_spreads.iter().copied().collect(),
            committed_at_ms: 1,
            emitted_at_ms: 2,
            takeover: 3,
            traceparents: vec!["00-trace".into(), "00-other".into()],
        }
    }

    #[test]
    fn a_path_leaves_the_shard_of_its_old_spread() {
        let router = Router::new(8);
        let moves = (0..100).filter(|n| {
            let path = format!("f{n}");
            let records = maker(8, &[1]).path(path.as_str().into(), Vec::new());
            let key = DocKey::new(RepoName::new("r").unwrap(), path).unwrap();
            let (old, new) = (router.shard_for_key(&key, 1), router.shard_for_key(&key, 8));
            assert_eq!(records.last().unwrap().partition, new);
            assert_eq!(records.len() == 2, old != new);
            old != new
        });
        assert!(moves.count() > 50);
    }

    #[test]
    fn repository_deletion_reaches_every_shard_once() {
        let records = maker(2, &[]);
        let (here, elsewhere) = (records.wipe(), records.leave());
        let shards: BTreeSet<_> =
            here.iter().chain(&elsewhere).map(|record| record.partition).collect();
        assert_eq!((here.len(), elsewhere.len(), shards.len()), (2, 6, 8));
    }

    #[test]
    fn records_carry_the_trace_context() {
        let records = maker(1, &[]).path("f".into(), Vec::new());
        let traces: Vec<_> = codec::traceparents(&records[0].headers).collect();
        assert_eq!(traces, ["00-trace", "00-other"]);
    }
}
