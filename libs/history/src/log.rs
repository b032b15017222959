//! Lists the commits that changed a file, a directory or the whole repository, like `git log`.
//!
//! At a merge, the walk follows only a parent in which the path is identical, if there is one. A
//! file is followed through renames, and the commits that deleted it are omitted.

use crate::{
    Graph,
    graph::{Found, Node, Result},
    renames,
};
use ax_git::tree_diff::key_path;
use ax_proto::search::Commit;
use gix::{ObjectId, bstr::BString};
use rustc_hash::FxHashSet;
use std::{cmp::Reverse, collections::BTreeMap, time::Instant};

/// The commits at which a page starts. A plain commit ID is the cursor of the first page.
///
/// ```text
/// cursor = start { "." start } ;
/// start  = commit ID, [ "-d" | "-f", [ the file's earlier path, in hex ] ] ;
/// ```
#[derive(Debug)]
pub struct LogCursor(Vec<(ObjectId, Target)>);

/// The path that the walk follows.
#[derive(Debug, Clone)]
struct Target {
    path: BString,
    /// `None` until the walk finds the path, which may have been deleted.
    is_directory: Option<bool>,
}

impl LogCursor {
    /// Parses a cursor for the log of `path`. Returns `None` if it is malformed.
    pub fn parse(text: &str, path: &[u8]) -> Option<Self> {
        let start = |text: &str| {
            let (id, suffix) = text.split_once('-').unwrap_or((text, ""));
            let (path, is_directory) = match suffix {
                "" => (path.into(), None),
                "d" | "f" => (path.into(), Some(suffix == "d")),
                _ => (hex::decode(suffix.strip_prefix('f')?).ok()?.into(), Some(false)),
            };
            let target = Target { path, is_directory };
            Some((ObjectId::from_hex(id.as_bytes()).ok()?, target))
        };
        text.split('.').map(start).collect::<Option<_>>().map(Self)
    }

    /// Returns the commits, which the caller must check before it passes the cursor to [`log`].
    pub fn commits(&self) -> impl Iterator<Item = ObjectId> {
        self.0.iter().map(|(id, _)| *id)
    }
}

/// Returns up to `limit` commits, newest first, and the cursor of the next page, which is empty at
/// the end. The page ends early at the time `until`. An empty `path` selects all commits.
/// Each commit has only its ID and path.
pub fn log(
    graph: &Graph<'_>,
    cursor: LogCursor,
    path: &[u8],
    limit: usize,
    until: Instant,
) -> Result<(Vec<Commit>, String)> {
    let (mut queue, mut commits) = (Queue::default(), Vec::new());
    for (id, target) in cursor.0 {
        queue.push(Version::read(graph, graph.node(id)?, target)?);
    }
    while let Some((_, version)) = queue.by_time.pop_first() {
        let (is_listed, parents) = version.step(graph)?;
        if is_listed {
            let path = key_path(version.target.path.as_ref());
            commits.push(Commit { id: version.node.id.to_string(), path, ..Default::default() });
        }
        parents.into_iter().for_each(|parent| queue.push(parent));
        if commits.len() >= limit || Instant::now() >= until {
            break;
        }
    }
    let next: Vec<_> = queue.by_time.values().map(|version| version.cursor(path)).collect();
    Ok((commits, next.join(".")))
}

/// The commits to visit, newest first. Commits with equal times are visited in order of arrival.
#[derive(Default)]
struct Queue {
    by_time: BTreeMap<(Reverse<i64>, usize), Version>,
    seen: FxHashSet<ObjectId>,
}

impl Queue {
    fn push(&mut self, version: Version) {
        if self.seen.insert(version.node.id) {
            self.by_time.insert((Reverse(version.node.time), self.seen.len()), version);
        }
    }
}

/// The state of the target in one commit.
struct Version {
    node: Node,
    target: Target,
    entry: Found,
}

impl Version {
    fn read(graph: &Graph<'_>, node: Node, mut target: Target) -> Result<Self> {
        let entry =
            if target.path.is_empty() { None } else { graph.entry(node.tree, &target.path)? };
        target.is_directory = target.is_directory.or(entry.map(|(mode, _)| mode.is_tree()));
        let entry = entry.filter(|(mode, _)| Some(mode.is_tree()) == target.is_directory);
        Ok(Self { node, target, entry })
    }

    /// Returns whether this commit is listed, and the parents to follow.
    fn step(&self, graph: &Graph<'_>) -> Result<(bool, Vec<Self>)> {
        let Self { node, target, entry } = self;
        let mut parents = Vec::new();
        for id in &node.parents {
            let parent = Self::read(graph, graph.node(*id)?, target.clone())?;
            if parent.entry == *entry && !target.path.is_empty() {
                return Ok((false, vec![parent]));
            }
            parents.push(parent);
        }
        if entry.is_some() && target.is_directory == Some(false) {
            for parent in parents.iter_mut().filter(|parent| parent.entry.is_none()) {
                if let Some(old) =
                    renames::source(graph, [parent.node.tree, node.tree], &target.path)?
                {
                    (parent.target.path, parent.entry) = (old.path, Some((old.mode, old.id)));
                }
            }
        }
        let is_deleted_directory =
            parents.iter().any(|parent| parent.target.is_directory == Some(true));
        Ok((target.path.is_empty() || entry.is_some() || is_deleted_directory, parents))
    }

    fn cursor(&self, requested_path: &[u8]) -> String {
        let Target { path, is_directory } = &self.target;
        let earlier_path = if path == requested_path { String::new() } else { hex::encode(path) };
        let kind = is_directory.map_or("", |is_directory| if is_directory { "-d" } else { "-f" });
        format!("{}{kind}{earlier_path}", self.node.id)
    }
}
