//! Finds the commit that each line of a file comes from, like `git blame`, and caches the result.
//!
//! gix has a blame too, but it cannot skip the commits in `.git-blame-ignore-revs`.

mod reformatted;
mod walk;

use crate::{Graph, HistoryError, graph::Result};
use ax_git::tree_diff::key_path;
use ax_proto::search::Commit;
use gix::{ObjectId, bstr::BString};
use quick_cache::{Weighter, sync::Cache};
use rustc_hash::FxHashSet;
use std::sync::{Arc, LazyLock};
use walk::{Run, Version};

const CACHE_BYTES: u64 = 32 << 20;

/// A commit, a path, and the blob that lists the ignored commits. These determine the result, so
/// entries never go stale. They contain no text, so purges and filters do not affect them.
type Key = (ObjectId, BString, Option<ObjectId>);

static CACHE: LazyLock<Cache<Key, Arc<[Run]>, ByteWeight>> =
    LazyLock::new(|| Cache::with_weighter(256, CACHE_BYTES, ByteWeight));

/// Returns one commit for each run of consecutive lines with the same origin, in line order.
/// Each commit has only its ID and the fields that locate the run.
pub fn blame(graph: &Graph<'_>, commit: ObjectId, path: &[u8]) -> Result<Vec<Commit>> {
    let describe = |run: &Run| {
        let previous = run.previous.as_ref();
        Commit {
            path: key_path(run.path.as_ref()),
            line: u64::from(run.start) + 1,
            num_lines: run.len.into(),
            source_line: u64::from(run.source_start) + 1,
            previous: previous.map(|(id, _)| id.to_string()).unwrap_or_default(),
            previous_path: previous.map(|(_, path)| key_path(path.as_ref())).unwrap_or_default(),
            id: run.commit.to_string(),
            ..Default::default()
        }
    };
    Ok(cached_runs(graph, commit, path)?.iter().map(describe).collect())
}

fn cached_runs(graph: &Graph<'_>, commit: ObjectId, path: &[u8]) -> Result<Arc<[Run]>> {
    let (list, text) = graph.settings(".git-blame-ignore-revs").unzip();
    let ignored = parse_ignored(&text.unwrap_or_default());
    let version = Version::read(graph, &graph.node(commit)?, path)?;
    let mut version = version.ok_or(HistoryError::NoFile)?;
    if !graph.shallow.is_empty() {
        // The result changes when the clone is deepened.
        return Ok(walk::run(graph, version, &ignored)?.into());
    }
    // A push that leaves the file unchanged still finds the result of an earlier commit.
    let runs = loop {
        if let Some(runs) = CACHE.get(&(version.node.id, version.path.clone(), list)) {
            break runs;
        }
        match version.parents(graph)?.pop().filter(|parent| parent.blob == version.blob) {
            Some(parent) => version = parent,
            None => break walk::run(graph, version.clone(), &ignored)?.into(),
        }
    };
    CACHE.insert((version.node.id, version.path, list), runs.clone());
    CACHE.insert((commit, path.into(), list), runs.clone());
    Ok(runs)
}

/// Parses a list of full commit IDs with `#` comments. Other lines are skipped.
fn parse_ignored(text: &str) -> FxHashSet<ObjectId> {
    let ids = text.lines().filter_map(|line| line.split('#').next());
    ids.filter_map(|id| ObjectId::from_hex(id.trim().as_bytes()).ok()).collect()
}

#[derive(Clone)]
struct ByteWeight;

impl Weighter<Key, Arc<[Run]>> for ByteWeight {
    fn weight(&self, (_, path, _): &Key, runs: &Arc<[Run]>) -> u64 {
        ((runs.len() + 1) * (size_of::<Run>() + 2 * path.len())) as u64
    }
}
