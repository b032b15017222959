//! Finds the commits whose branches change when the heads move.
//!
//! A commit's branches are just the default branch if that contains it, and otherwise all branches
//! that contain it. A new branch therefore affects only its own commits.

use crate::{Graph, graph::Result};
use gix::ObjectId;
use rustc_hash::{FxHashMap, FxHashSet};
use std::{collections::BinaryHeap, rc::Rc};

/// Number of commits to visit after the walk seems complete, because commit times can be wrong.
const EXTRA_COMMITS: usize = 100;

/// A branch's name and commit. In a list, the default branch is first.
pub type Head = (String, ObjectId);

/// A commit that is new, dropped, or on different branches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MovedCommit {
    /// The commit ID.
    pub id: ObjectId,
    /// Commit time, in seconds since 1970.
    pub time: i64,
    /// Its earlier branches; empty if it is new.
    pub before: Vec<String>,
    /// Its branches now; empty if it was dropped.
    pub after: Vec<String>,
}

/// Returns the moved commits, sorted by time and ID. For an ordinary push, the cost is proportional
/// to the number of commits since the oldest of them. If commits were dropped, it reads all.
pub fn moved_commits(
    graph: &Graph<'_>,
    before: &[Head],
    after: &[Head],
) -> Result<Vec<MovedCommit>> {
    let defaults = [before, after].map(|heads| heads.first().map_or("", |(name, _)| name.as_str()));
    let mut walk = Walk {
        graph,
        defaults,
        commits: FxHashMap::default(),
        queue: BinaryHeap::new(),
        num_differing: 0,
    };
    for (side, heads) in [before, after].into_iter().enumerate() {
        for (name, id) in heads {
            let mut branches = Sides::default();
            branches[side] = Rc::new([name.as_str()]);
            walk.mark(*id, &branches)?;
        }
    }
    walk.run(EXTRA_COMMITS)?;
    if walk.commits.values().any(|commit| commit.branches[1].is_empty()) {
        walk.run(usize::MAX)?; // a wrong time must never delete a commit that is still reachable
    }
    let differing = walk.commits.into_iter().filter(|(_, commit)| commit.differs());
    let mut moved: Vec<_> = differing
        .map(|(id, Visited { time, branches, .. })| {
            let [before, after] =
                branches.map(|names| names.iter().map(ToString::to_string).collect());
            MovedCommit { id, time, before, after }
        })
        .collect();
    moved.sort_unstable_by_key(|commit| (commit.time, commit.id));
    Ok(moved)
}

/// Returns up to `limit` commits that the heads contain, newest first. Each has one of its branches.
pub fn newest_commits(graph: &Graph<'_>, heads: &[Head], limit: usize) -> Result<Vec<Head>> {
    let (mut queue, mut seen, mut found) = (BinaryHeap::new(), FxHashSet::default(), Vec::new());
    for (number, (name, id)) in heads.iter().enumerate() {
        queue.push((graph.time(*id)?, number == 0, name, *id));
    }
    while found.len() < limit
        && let Some((_, is_default, name, id)) = queue.pop()
    {
        if seen.insert(id) {
            found.push((name.clone(), id));
            for parent in graph.parents(id)? {
                queue.push((graph.time(parent)?, is_default, name, parent));
            }
        }
    }
    Ok(found)
}

/// A commit's sorted branches before and after the move. Most commits share them with a child.
type Sides<'a> = [Rc<[&'a str]>; 2];

struct Visited<'a> {
    time: i64,
    parents: Vec<ObjectId>,
    branches: Sides<'a>,
    is_queued: bool,
}

impl Visited<'_> {
    fn differs(&self) -> bool {
        self.branches[0] != self.branches[1]
    }
}

/// Passes branches from commits to their parents, newest first.
struct Walk<'a, 'g> {
    graph: &'a Graph<'g>,
    defaults: [&'a str; 2],
    commits: FxHashMap<ObjectId, Visited<'a>>,
    queue: BinaryHeap<(i64, ObjectId)>,
    /// The number of queued commits whose branches differ.
    num_differing: usize,
}

impl<'a> Walk<'a, '_> {
    fn run(&mut self, mut num_extra: usize) -> Result<()> {
        let mut oldest_differing = i64::MAX;
        while num_extra > 0
            && let Some((time, id)) = self.queue.pop()
        {
            let commit = self.commits.get_mut(&id).expect("a commit is stored before it is queued");
            commit.is_queued = false;
            if commit.differs() {
                self.num_differing -= 1;
                oldest_differing = oldest_differing.min(time);
            }
            let (parents, branches) = (commit.parents.clone(), commit.branches.clone());
            parents.into_iter().try_for_each(|parent| self.mark(parent, &branches))?;
            num_extra -= usize::from(self.num_differing == 0 && time < oldest_differing);
        }
        Ok(())
    }

    /// Adds branches to a commit, and queues it if any of them is new.
    fn mark(&mut self, id: ObjectId, added: &Sides<'a>) -> Result<()> {
        use std::collections::hash_map::Entry;
        let commit = match self.commits.entry(id) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(place) => {
                let node = self.graph.node(id)?;
                place.insert(Visited {
                    time: node.time,
                    parents: node.parents,
                    branches: Sides::default(),
                    is_queued: false,
                })
            }
        };
        let branches =
            [0, 1].map(|side| join(&commit.branches[side], &added[side], self.defaults[side]));
        if branches == commit.branches {
            return Ok(());
        }
        if commit.is_queued {
            self.num_differing -= usize::from(commit.differs());
        } else {
            self.queue.push((commit.time, id));
        }
        (commit.branches, commit.is_queued) = (branches, true);
        self.num_differing += usize::from(commit.differs());
        Ok(())
    }
}

fn join<'a>(known: &Rc<[&'a str]>, added: &Rc<[&'a str]>, default: &str) -> Rc<[&'a str]> {
    if known.is_empty() || **added == [default] {
        return added.clone();
    }
    if added.is_empty() || **known == [default] {
        return known.clone();
    }
    let mut all = [&known[..], &added[..]].concat();
    all.sort_unstable();
    all.dedup();
    all.into()
}
