//! Traces lines back through the commits, newest first. A commit passes each line to the first
//! parent that has it too, and is the origin of the remaining lines.

use super::reformatted;
use crate::{
    Graph, HistoryError,
    graph::{Node, Result},
    renames,
};
use gix::{
    ObjectId,
    bstr::{BString, ByteSlice},
};
use gix_imara_diff::Hunk;
use rustc_hash::FxHashSet;
use std::collections::BTreeMap;

/// Maximum number of runs, which limits the size of a response.
const MAX_RUNS: usize = 100_000;

/// Consecutive lines with the same origin. Line numbers start at 0.
pub(super) struct Run {
    pub start: u32,
    pub len: u32,
    pub commit: ObjectId,
    /// The file's path in `commit`.
    pub path: BString,
    /// The number of the first line in `commit`.
    pub source_start: u32,
    /// The first parent of `commit` that has the file, and the path there.
    pub previous: Option<(ObjectId, BString)>,
}

/// The file in one commit.
#[derive(Clone)]
pub(super) struct Version {
    pub node: Node,
    pub path: BString,
    pub blob: ObjectId,
}

/// A line's number in the blamed file, and in the version that is being examined.
#[derive(Clone, Copy)]
struct Line {
    blamed: u32,
    source: u32,
}

impl Version {
    pub fn read(graph: &Graph<'_>, node: &Node, path: &[u8]) -> Result<Option<Self>> {
        let file = graph.file(node.tree, path)?;
        Ok(file.map(|(_, blob)| Self { node: node.clone(), path: path.into(), blob }))
    }

    /// Returns the file in each parent that has it, or only in a parent where it is identical.
    pub fn parents(&self, graph: &Graph<'_>) -> Result<Vec<Self>> {
        let mut at_same_path = Vec::new();
        for id in &self.node.parents {
            let node = graph.node(*id)?;
            match Self::read(graph, &node, &self.path)? {
                Some(parent) if parent.blob == self.blob => return Ok(vec![parent]),
                parent => at_same_path.push((node, parent)),
            }
        }
        let mut parents = Vec::new();
        for (node, mut parent) in at_same_path {
            if parent.is_none() {
                let old = renames::source(graph, [node.tree, self.node.tree], &self.path)?;
                parent = old.map(|old| Self { node, path: old.path, blob: old.id });
            }
            match parent {
                Some(parent) if parent.blob == self.blob => return Ok(vec![parent]),
                parent => parents.extend(parent),
            }
        }
        Ok(parents)
    }
}

/// Blames all lines of `start`, and returns the runs in line order.
pub(super) fn run(
    graph: &Graph<'_>,
    start: Version,
    ignored: &FxHashSet<ObjectId>,
) -> Result<Vec<Run>> {
    let num_lines = graph.blob(start.blob)?.lines_with_terminator().count() as u32;
    let (mut queue, mut runs) = (Queue::default(), Vec::new());
    queue.push(&start, (0..num_lines).map(|blamed| Line { blamed, source: blamed }).collect());
    while let Some((_, (version, mut lines))) = queue.0.pop_last() {
        let parents = version.parents(graph)?;
        if let Some(same) = parents.iter().find(|parent| parent.blob == version.blob) {
            queue.push(same, lines);
            continue;
        }
        let text = graph.blob(version.blob)?;
        for parent in &parents {
            let edits = graph.diff(&graph.blob(parent.blob)?, &text)?.hunks;
            queue.push(parent, take_lines(&mut lines, |line| unchanged_line(&edits, line)));
        }
        for parent in parents.iter().filter(|_| ignored.contains(&version.node.id)) {
            let wanted = lines.iter().map(|line| line.source);
            let matches =
                reformatted::match_lines(graph, &graph.blob(parent.blob)?, &text, wanted)?;
            queue.push(parent, take_lines(&mut lines, |line| matches.get(&line).copied()));
        }
        runs.extend(into_runs(lines, &version, parents.first()));
        if runs.len() > MAX_RUNS {
            return Err(HistoryError::TooLarge("the blame has more than 100,000 ranges"));
        }
    }
    runs.sort_by_key(|run| run.start);
    Ok(runs)
}

/// The lines whose origin is not known yet, by commit time, commit and path.
#[derive(Default)]
struct Queue(BTreeMap<(i64, ObjectId, BString), (Version, Vec<Line>)>);

impl Queue {
    fn push(&mut self, version: &Version, mut lines: Vec<Line>) {
        let key = (version.node.time, version.node.id, version.path.clone());
        if let Some((_, queued)) = self.0.get_mut(&key) {
            queued.append(&mut lines);
        } else if !lines.is_empty() {
            self.0.insert(key, (version.clone(), lines));
        }
    }
}

/// Removes the lines that `in_parent` finds, and returns them with their numbers in the parent.
fn take_lines(lines: &mut Vec<Line>, in_parent: impl Fn(u32) -> Option<u32>) -> Vec<Line> {
    let mut taken = Vec::new();
    lines.retain(|line| {
        let source = in_parent(line.source);
        taken.extend(source.map(|source| Line { source, ..*line }));
        source.is_none()
    });
    taken
}

/// Returns the old number of a line, or `None` if an edit added it.
fn unchanged_line(edits: &[Hunk], line: u32) -> Option<u32> {
    match edits[..edits.partition_point(|edit| edit.after.start <= line)].last() {
        Some(edit) => Some(edit.before.end + line.checked_sub(edit.after.end)?),
        None => Some(line),
    }
}

fn into_runs(mut lines: Vec<Line>, version: &Version, parent: Option<&Version>) -> Vec<Run> {
    lines.sort_by_key(|line| line.blamed);
    let run = |lines: &[Line]| Run {
        start: lines[0].blamed,
        len: lines.len() as u32,
        commit: version.node.id,
        path: version.path.clone(),
        source_start: lines[0].source,
        previous: parent.map(|parent| (parent.node.id, parent.path.clone())),
    };
    lines.chunk_by(|a, b| a.blamed + 1 == b.blamed).map(run).collect()
}
