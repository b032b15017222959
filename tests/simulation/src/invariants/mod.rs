//! Checks the invariants from outside, on each write to the object store and to coordination and on each answer. This
//! keeps the history, and `ax-invariants` judges it.

/// Ends the run unless a condition holds. The invariant and the message follow it.
macro_rules! require {
    ($condition:expr, $($message:tt)+) => {
        let holds: bool = $condition;
        if !holds {
            $crate::trace::end(Some(ax_invariants::violation!($($message)+).to_string()));
        }
    };
}

mod answers;
mod backups;
mod chain;
mod history;
mod model;
mod settled;

pub use answers::{Question, check_open_files};
pub use ax_invariants::Files;
pub use settled::check_settled;

use crate::backends::{Bucket, Delivered, Etcd};
use ax_cluster::{Assignment, Published, Record};
use ax_invariants::Violation;
use ax_model::{Generation, Manifest, SegmentEntry, VersionToken};
use bytes::Bytes;
use chain::{Chain, Link};
use history::History;
use model::Model;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

/// The process that writes an object, and what it had read of the stream when it sent it.
pub struct Writer {
    pub id: Arc<str>,
    pub delivered: Delivered,
}

/// What was seen so far.
#[derive(Default)]
pub struct Checker {
    pub retention: Duration,
    /// The first line of each blob that was ever pushed.
    pub lines: BTreeMap<String, String>,
    /// Of the last answer of any node.
    pub last_token: Option<VersionToken>,
    /// Replaces `chains` in the damage scenario.
    pub history: Option<History>,
    /// By the shard's folder.
    chains: BTreeMap<String, Chain>,
    /// The last answer of each root, if it was complete.
    answers: BTreeMap<String, (Generation, Files)>,
    /// The segments of snapshots.
    pinned: BTreeSet<String>,
}

impl Checker {
    /// Checks an object before it is stored.
    pub fn check_put(&mut self, bucket: &Bucket, path: &str, bytes: &Bytes, writer: &Writer) {
        if path.contains("/repairs/") {
            crate::trace::count("copies offered for repairs");
        } else if let Some((shard, _)) = path.split_once("/manifests/") {
            require!(!bucket.has(path), I4, "{path} is overwritten");
            let manifest = ax_store::manifest::decode(bytes).expect("writes are not damaged");
            if let Some(history) = &mut self.history {
                return history.append(bytes, manifest, bucket, writer);
            }
            let inherited = self.inherited_model(&manifest);
            self.chains
                .entry(shard.to_owned())
                .or_default()
                .append(manifest, inherited, bucket, writer);
        } else if let Some((shard, version)) = path.split_once("/boundary/")
            && self.history.is_none()
        {
            let version = version.parse().expect("a boundary is a number");
            self.chains.entry(shard.to_owned()).or_default().move_boundary(version);
        }
    }

    pub fn check_delete(&self, bucket: &Bucket, path: &str, deleter: &str) {
        if let Some(history) = self.history.as_ref().filter(|_| deleter.starts_with("coordinator"))
        {
            history.check_collected(bucket, path);
        }
        for (_, chain) in self.chains.iter().filter(|(shard, _)| path.starts_with(*shard)) {
            chain.check_delete(path);
            self.check_not_backed_up(chain, path);
            crate::trace::count("deletions checked");
        }
    }

    /// Checks a key of coordination after it was written.
    pub fn check_record(&mut self, etcd: &Etcd, key: &str) {
        if let Some(Assignment { term, .. }) = record(etcd, key) {
            let leading = etcd.get("election/coordinator").map(|leader| leader.created.0);
            or_end(ax_invariants::check_term(key, term, leading));
        }
        if let Some(Published { generation, shard, version, epoch, position, .. }) =
            record(etcd, key)
            && version > 0
        {
            if let Some(history) = &mut self.history {
                history.note_hint(shard, position);
            }
            let links = self.links(generation, shard, version);
            require!(
                links.iter().any(|link| link.manifest.epoch.0 == epoch),
                I4,
                "epoch {epoch} announces version {version} of shard {shard}, which it has not published"
            );
        }
    }

    /// The documents that a manifest has from another generation, and not from the stream.
    fn inherited_model(&self, manifest: &Manifest) -> Option<Model> {
        let Some(head) = self.chain(manifest.generation.0, manifest.shard.0).and_then(Chain::head)
        else {
            return Some(self.restored_model(manifest));
        };
        if !head.manifest.log_id.is_empty() || manifest.log_id.is_empty() {
            return None;
        }
        let state = |it: &Manifest| {
            let ranges: Vec<_> = it.segments.iter().map(|entry| entry.range).collect();
            (it.log_id.clone(), it.position(), it.leader_epoch, it.complete_at_ms, ranges)
        };
        let parents = (1..manifest.generation.0).rev().filter_map(|generation| {
            let shards = (0..).take_while(|shard| self.chain(generation, *shard).is_some()).count();
            self.chain(generation, manifest.shard.0.checked_rem(shards as u32)?)
        });
        let mut links = parents.flat_map(|chain| chain.links.iter().rev());
        let source = links.find(|it| state(&it.manifest) == state(manifest))?;
        crate::trace::count("shards begun with segments");
        Some(source.served.clone())
    }

    /// The manifests that were stored under a version. Only damage makes that more than one.
    fn links(&self, generation: u32, shard: u32, version: u64) -> Vec<&Link> {
        match &self.history {
            Some(history) => history.with_version(shard, version).collect(),
            None => Vec::from_iter(self.chain(generation, shard).and_then(|it| it.link(version))),
        }
    }

    fn head(&self, bucket: &Bucket, generation: u32, shard: u32) -> Option<&Link> {
        match &self.history {
            Some(history) => history.head(bucket, &folder(generation, shard)),
            None => self.chain(generation, shard)?.head(),
        }
    }

    fn chain(&self, generation: u32, shard: u32) -> Option<&Chain> {
        self.chains.get(&folder(generation, shard))
    }
}

/// Ends the run at a violation.
fn or_end<T>(checked: Result<T, Violation>) -> T {
    checked.unwrap_or_else(|violation| crate::trace::end(Some(violation.to_string())))
}

/// `None` when the key is missing or of another kind.
pub fn record<R: Record>(etcd: &Etcd, key: &str) -> Option<R> {
    let entry = etcd.get(key).filter(|_| key.contains(R::PREFIX))?;
    R::decode(entry.value.clone()).ok()
}

fn folder(generation: u32, shard: u32) -> String {
    format!("g{generation}/s{shard:05}")
}

fn segment_path(manifest: &Manifest, entry: &SegmentEntry) -> String {
    format!("{}/segments/{}.seg", folder(manifest.generation.0, manifest.shard.0), entry.id)
}
