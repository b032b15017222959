//! Detects renames by git's rule: a deleted and an added file are paired if at least half of the
//! larger one is in both. The most similar files are paired first.
//!
//! As in git, the cheap cases come first: identical files, and then files that keep their name. A
//! file that is not paired within the limits stays a deletion and an addition, with all its lines.

use crate::{Change, Entry, Graph, HistoryError, changes::compare_trees, graph::Result};
use ax_model::ContentHash;
use gix::{ObjectId, bstr::ByteSlice};
use quick_cache::sync::Cache;
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::{
    cmp::Reverse,
    hash::BuildHasher,
    sync::{Arc, LazyLock},
};

/// Above this number of pairs, files with new names must be identical, as with git's `diff.renameLimit`.
const MAX_PAIRS: usize = 1000 * 1000;
/// Above this total size of the candidates, only identical files are paired.
const MAX_TOTAL_BYTES: u64 = 128 << 20;
/// Lines are compared in chunks of at most this many bytes.
const CHUNK_BYTES: usize = 64;
/// The similarity of identical files.
const FULL_SCORE: usize = 10_000;
/// The similarity at which files with the same name are paired without looking for a better match.
const SAME_NAME_SCORE: usize = FULL_SCORE * 3 / 4;
/// Maximum number of chunk comparisons among files with new names.
const MAX_STEPS: usize = 200_000_000;
/// The result for at least this many candidates is cached, because each page of a diff needs it.
const MIN_CACHED_FILES: usize = 100;

static CACHE: LazyLock<Cache<ContentHash, Arc<[Pair]>>> = LazyLock::new(|| Cache::new(64));

/// The positions of a deletion and an addition.
type Pair = (usize, usize);
/// Files, with the positions of their changes.
type Candidates<'a> = Vec<(usize, &'a Entry)>;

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
    for &(deleted, added) in similar_pairs(graph, &changes)?.iter() {
        changes[added].old = changes[deleted].old.take();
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

/// Pairs deletions with similar additions.
fn similar_pairs(graph: &Graph<'_>, changes: &[Change]) -> Result<Arc<[Pair]>> {
    let (mut olds, mut news) = (regular_files(changes, deleted), regular_files(changes, added));
    if olds.is_empty() || news.is_empty() {
        return Ok(Arc::default());
    }
    let mut key = (olds.len() + news.len() >= MIN_CACHED_FILES).then(|| cache_key(&olds, &news));
    if let Some(known) = key.as_ref().and_then(|key| CACHE.get(key)) {
        return Ok(known);
    }
    let mut num_bytes = 0;
    for (_, entry) in olds.iter().chain(&news) {
        graph.check_deadline()?;
        match graph.size(entry.id) {
            Ok(size) => num_bytes += size,
            Err(_) => key = None, // the blob may be restored
        }
        if num_bytes > MAX_TOTAL_BYTES {
            return Ok(Arc::default());
        }
    }
    let (mut pairs, mut is_paired) = (Vec::new(), vec![false; changes.len()]);
    for find in [same_name_pairs, best_pairs] {
        for (old, new) in find(graph, &olds, &news)? {
            if !is_paired[old] && !is_paired[new] {
                (is_paired[old], is_paired[new]) = (true, true);
                pairs.push((old, new));
            }
        }
        olds.retain(|(at, _)| !is_paired[*at]);
        news.retain(|(at, _)| !is_paired[*at]);
    }
    let pairs = Arc::<[Pair]>::from(pairs);
    if let Some(key) = key {
        CACHE.insert(key, pairs.clone());
    }
    Ok(pairs)
}

fn cache_key(olds: &Candidates<'_>, news: &Candidates<'_>) -> ContentHash {
    let mut bytes = olds.len().to_le_bytes().to_vec();
    for (at, entry) in olds.iter().chain(news) {
        bytes.extend([&at.to_le_bytes(), entry.id.as_bytes(), file_name(entry), b"/"].concat());
    }
    ContentHash::of(&bytes)
}

/// Returns the very similar files whose name occurs once on each side.
fn same_name_pairs(
    graph: &Graph<'_>,
    olds: &Candidates<'_>,
    news: &Candidates<'_>,
) -> Result<Vec<Pair>> {
    let mut by_name = FxHashMap::<_, [Candidates<'_>; 2]>::default();
    for (side, files) in [olds, news].into_iter().enumerate() {
        files
            .iter()
            .for_each(|file| by_name.entry(file_name(file.1)).or_default()[side].push(*file));
    }
    let mut pairs = Vec::new();
    for (_, entry) in olds {
        let [[old], [new]] = by_name[file_name(entry)].each_ref().map(Vec::as_slice) else {
            continue;
        };
        let (before, after) = (Chunks::read(graph, old.1.id)?, Chunks::read(graph, new.1.id)?);
        let shared =
            before.by_hash.iter().filter_map(|(hash, n)| after.by_hash.get(hash).min(Some(n)));
        graph.num_rename_steps.update(|sum| sum + before.by_hash.len());
        if score(shared.sum(), [before.num_bytes, after.num_bytes]) >= SAME_NAME_SCORE {
            pairs.push((old.0, new.0));
        }
    }
    Ok(pairs)
}

/// Returns all similar files, best first. An index of the chunks avoids comparing unrelated files.
fn best_pairs(
    graph: &Graph<'_>,
    olds: &Candidates<'_>,
    news: &Candidates<'_>,
) -> Result<Vec<Pair>> {
    if !(1..=MAX_PAIRS).contains(&(olds.len() * news.len())) {
        return Ok(Vec::new());
    }
    // Each entry has a chunk's hash, the number of an added file, and the chunk's bytes in that file.
    let (mut index, mut sizes) = (Vec::new(), Vec::new());
    for (number, (_, new)) in (0_u32..).zip(news) {
        let chunks = Chunks::read(graph, new.id)?;
        index.extend(chunks.by_hash.into_iter().map(|(hash, len)| (hash, number, len as u32)));
        sizes.push(chunks.num_bytes);
    }
    index.sort_unstable_by_key(|(hash, ..)| *hash);
    let by_hash: FxHashMap<_, _> =
        index.chunk_by(|a, b| a.0 == b.0).map(|files| (files[0].0, files)).collect();
    let (mut pairs, mut num_steps) = (Vec::new(), 0);
    for (old_at, old) in olds {
        let (chunks, mut shared) = (Chunks::read(graph, old.id)?, vec![0; news.len()]);
        for (hash, old_len) in chunks.by_hash {
            let files = by_hash.get(&hash).copied().unwrap_or_default();
            files
                .iter()
                .for_each(|&(_, number, len)| shared[number as usize] += old_len.min(len as usize));
            num_steps += 1 + files.len();
        }
        for (((new_at, new), size), shared) in news.iter().zip(&sizes).zip(shared) {
            let score = score(shared, [chunks.num_bytes, *size]);
            if score >= FULL_SCORE / 2 {
                pairs.push((Reverse((score, file_name(old) == file_name(new))), *old_at, *new_at));
            }
        }
        if num_steps > MAX_STEPS {
            break;
        }
    }
    graph.num_rename_steps.update(|sum| sum + num_steps);
    pairs.sort_unstable();
    Ok(pairs.into_iter().map(|(_, old, new)| (old, new)).collect())
}

fn score(num_shared_bytes: usize, [old_size, new_size]: [usize; 2]) -> usize {
    num_shared_bytes * FULL_SCORE / old_size.max(new_size).max(1)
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
}

fn regular_files(changes: &[Change], side: fn(&Change) -> Option<&Entry>) -> Candidates<'_> {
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

/// Compares two commits, detects renames, and sorts the changes by path. Without `old`, every file
/// is added. A non-empty `path` selects a file or directory, on either side of a rename.
pub fn changes(
    graph: &Graph<'_>,
    old: Option<ObjectId>,
    new: ObjectId,
    path: &[u8],
) -> Result<Vec<Change>> {
    let (old, new) =
        (old.map(|id| graph.node(id)).transpose()?.map(|node| node.tree), graph.node(new)?.tree);
    let file = |tree| -> Result<Option<Entry>> {
        let found = graph.entry(tree, path)?.filter(|(mode, _)| mode.is_blob());
        Ok(found.map(|(mode, id)| Entry { path: path.into(), mode, id }))
    };
    // A file that exists on both sides was not renamed, so the other files do not matter.
    if let (Some(old @ Some(_)), new @ Some(_)) = (old.map(file).transpose()?, file(new)?) {
        return Ok(if old == new { Vec::new() } else { vec![Change { old, new }] });
    }
    let is_selected = |entry: &Entry| {
        let rest = entry.path.strip_prefix(path);
        path.is_empty() || rest.is_some_and(|rest| matches!(rest, [] | [b'/', ..]))
    };
    let mut changes = pair(graph, compare_trees(graph, old, new)?)?;
    changes.retain(|change| change.old.iter().chain(&change.new).any(is_selected));
    Ok(changes)
}
