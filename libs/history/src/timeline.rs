//! Finds the commit that a branch pointed to at a given time.

use crate::{Graph, HistoryError, graph::Node, graph::Result};
use gix::ObjectId;

/// A walk along first parents, back in time. A merged commit therefore counts from the time of its
/// merge, as in `git rev-list --first-parent --before`.
pub struct Timeline<'a> {
    graph: &'a Graph<'a>,
    current: Node,
}

impl<'a> Timeline<'a> {
    /// Starts at `commit`.
    pub fn new(graph: &'a Graph<'a>, commit: ObjectId) -> Result<Self> {
        Ok(Self { graph, current: graph.node(commit)? })
    }

    /// Returns the first commit of the walk whose commit time is at most `until_ms`, or `None` if the
    /// history starts later. Successive calls must not go forward in time.
    pub fn back_to(&mut self, until_ms: i64) -> Result<Option<ObjectId>> {
        while self.current.time.saturating_mul(1000) > until_ms {
            match self.current.parents.first() {
                Some(parent) => self.current = self.graph.node(*parent)?,
                None if self.graph.shallow.contains(&self.current.id) => {
                    return Err(HistoryError::Shallow);
                }
                None => return Ok(None),
            }
        }
        Ok(Some(self.current.id))
    }
}
