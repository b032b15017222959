//! Finds where two commits diverged. gix can do this too, but its walks have no deadline.

use crate::{Graph, graph::Result};
use gix::ObjectId;
use rustc_hash::FxHashMap;
use std::{cmp::Reverse, collections::BinaryHeap};

const IN_BASE: u8 = 1;
const IN_HEAD: u8 = 2;
const COMMON: u8 = IN_BASE | IN_HEAD;
/// Marks the ancestors of a common ancestor.
const BEHIND: u8 = 4;

/// The relation of two commits.
#[derive(Debug)]
pub struct Divergence {
    /// The newest common ancestor, like `git merge-base`.
    pub merge_base: Option<ObjectId>,
    /// The commits in `base..head`, newest first.
    pub commits: Vec<ObjectId>,
}

/// Walks back from both commits, newest first, and marks each commit with the sides that reach it.
pub fn divergence(graph: &Graph<'_>, base: ObjectId, head: ObjectId) -> Result<Divergence> {
    let (mut marks, mut visited) = (FxHashMap::<ObjectId, u8>::default(), Vec::new());
    let (mut queue, mut oldest) = (BinaryHeap::new(), i64::MAX);
    for (id, side) in [(base, IN_BASE), (head, IN_HEAD)] {
        queue.push((graph.node(id)?.time, side, Reverse(0), id));
    }
    // A commit that is behind can still reach a visited commit that has the same time.
    while queue.iter().any(|(time, added, ..)| added & BEHIND == 0 || *time >= oldest)
        && let Some((time, added, _, id)) = queue.pop()
    {
        let mark = marks.entry(id).or_insert_with(|| {
            visited.push(id);
            0
        });
        if *mark | added == *mark {
            continue;
        }
        *mark |= added;
        if *mark & BEHIND == 0 {
            oldest = oldest.min(time);
        }
        let inherited = if *mark == COMMON { COMMON | BEHIND } else { *mark };
        for parent in graph.parents(id)? {
            queue.push((graph.node(parent)?.time, inherited, Reverse(visited.len()), parent));
        }
    }
    let merge_base = visited.iter().copied().find(|id| marks[id] == COMMON);
    visited.retain(|id| marks[id] == IN_HEAD);
    Ok(Divergence { merge_base, commits: visited })
}
