//! Detects renames by git's rule: a deleted and an added file are paired if at least half of the
//! larger one is in both. The most similar files are paired first.

use crate::{Change, Entry, Graph, HistoryError, changes::compare_trees, graph::Result};
use gix::{ObjectId, bstr::ByteSlice};
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::{cmp::Reverse, hash::BuildHasher};

/// Above this number of pairs, only identical files are paired, as with git's `diff.renameLimit`.
const MAX_PAIRS: usize = 1000 * 1000;
/// Above this total size of the candidates, only identical files are paired.
const MAX_TOTAL_BYTES: u64 = 128 << 20;
/// Lines are compared in chunks of at most this many bytes.
const CHUNK_BYTES: usize = 64;
/// The similarity of identical files.
const FULL_SCORE: usize = 10_000;

/// Returns the file in `old_tree` that was renamed to `path` in `new_tree`.
pub(crate) fn source(
    graph: &Graph<'_>,
    [old_tree, new_tree]: [ObjectId; 2],
    path: &[u8],
) -> Result<Option<Entry>> {
    let mut changes = compare_trees(graph, Some(old_tree), new_tree)?;
    changes.retain(|change| change.new.is_none() || change.path() == path);
    let renamed = pair(graph, changes)?.into_iter().find(|change| change.new.is_some());
    Ok(renamed.and_then(|change| change.old).filter(|old| old.mode.is_blob_or_symlink()))
}

/// Replaces each matching deletion and addition with one change.
pub(crate) fn pair(graph: &Graph<'_>, mut changes: Vec<Change>) -> Result<Vec<Change>> {
    pair_identical(&mut changes, true);
    pair_identical(&mut changes, false);
    for (deleted, added) in similar_pairs(graph, &changes)? {
        if changes[added].old.is_none() {
            changes[added].old = changes[deleted].old.take();
        }
    }
    changes.retain(|change| change.old.is_some() || change.new.is_some());
    Ok(changes)
}

fn pair_identical(changes: &mut [Change], needs_same_name: bool) {
    let key = |entry: &Entry| {
        (entry.id, entry.mode.is_blob(), needs_same_name.then(|| file_name(entry).to_vec()))
    };
    let mut sources = FxHashMap::<_, Vec<usize>>::default();
    for (at, change) in changes.iter().enumerate().rev() {
        if let Some(old) = deleted(change) {
            sources.entry(key(old)).or_default().push(at);
        }
    }
    for at in 0..changes.len() {
        if let Some(source) = added(&changes[at]).and_then(|new| sources.get_mut(&key(new))?.pop())
        {
            changes[at].old = changes[source].old.take();
        }
    }
}

/// Returns the positions of similar deletions and additions, best first.
fn similar_pairs(graph: &Graph<'_>, changes: &[Change]) -> Result<Vec<(usize, usize)>> {
    let (olds, news) = (regular_files(changes, deleted), regular_files(changes, added));
    if !(1..=MAX_PAIRS).contains(&(olds.len() * news.len())) {
        return Ok(Vec::new());
    }
    let sizes = olds.iter().chain(&news).map(|(_, entry)| graph.size(entry.id).unwrap_or(0));
    if sizes.sum::<u64>() > MAX_TOTAL_BYTES {
        return Ok(Vec::new());
    }
    let new_chunks: Vec<_> =
        news.iter().map(|(_, new)| Chunks::read(graph, new.id)).collect::<Result<_>>()?;
    let mut pairs = Vec::new();
    for (old_at, old) in olds {
        let old_chunks = Chunks::read(graph, old.id)?;
        for ((new_at, new), chunks) in news.iter().zip(&new_chunks) {
            if let Some(score) = old_chunks.similarity(chunks) {
                pairs.push((Reverse((score, file_name(old) == file_name(new))), old_at, *new_at));
            }
        }
    }
    pairs.sort_unstable();
    Ok(pairs.into_iter().map(|(_, old, new)| (old, new)).collect())
}

/// The content of a file, as the number of bytes for each distinct chunk.
#[derive(Default)]
struct Chunks {
    by_hash: FxHashMap<u64, usize>,
    num_bytes: usize,
}

impl Chunks {
    /// Reads a blob. A blob that is too large or missing is similar to no other.
    fn read(graph: &Graph<'_>, id: ObjectId) -> Result<Self> {
        let data = match graph.blob(id) {
            Err(HistoryError::Timeout) => return Err(HistoryError::Timeout),
            data => data.unwrap_or_default(),
        };
        let mut chunks = Self { num_bytes: data.len(), ..Self::default() };
        let text = data.replace("\r\n", "\n");
        for chunk in text.lines_with_terminator().flat_map(|line| line.chunks(CHUNK_BYTES)) {
            *chunks.by_hash.entry(FxBuildHasher.hash_one(chunk)).or_default() += chunk.len();
        }
        Ok(chunks)
    }

    /// Returns the similarity, if it is high enough for a rename.
    fn similarity(&self, other: &Self) -> Option<usize> {
        let larger = self.num_bytes.max(other.num_bytes).max(1);
        if self.num_bytes.min(other.num_bytes) * 2 < larger {
            return None;
        }
        let shared =
            self.by_hash.iter().filter_map(|(hash, n)| other.by_hash.get(hash).min(Some(n)));
        let shared: usize = shared.sum();
        (shared * 2 >= larger).then_some(shared * FULL_SCORE / larger)
    }
}

fn regular_files(changes: &[Change], side: fn(&Change) -> Option<&Entry>) -> Vec<(usize, &Entry)> {
    let entries = changes.iter().enumerate().filter_map(|(at, change)| Some((at, side(change)?)));
    entries.filter(|(_, entry)| entry.mode.is_blob()).collect()
}

fn deleted(change: &Change) -> Option<&Entry> {
    change.old.as_ref().filter(|_| change.new.is_none())
}

fn added(change: &Change) -> Option<&Entry> {
    change.new.as_ref().filter(|_| change.old.is_none())
}

fn file_name(entry: &Entry) -> &[u8] {
    entry.path.rsplit_str("/").next().unwrap_or_default()
}
