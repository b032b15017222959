//! Decides whether a version at a purged path is from before the purge.
//!
//! A purge lists only the blobs that were indexed. Any other version is withheld unless the commit
//! that put it at the path is **later**: it was both authored and committed after the purge began,
//! and was not on an indexed branch at that time.
//!
//! The branches alone are not enough, because a rewrite or the push of a stale clone brings old
//! versions back in unknown commits, and older releases did not record them. Dates alone are not
//! enough, because a clock can be ahead.
//!
//! A version that is withheld only because of its dates may be clean, so it is reported as a gap.

use super::Withheld;
use ax_git::tree_diff::key_path;
use ax_history::{Graph, HistoryError};
use ax_proto::cluster::PurgedContent;
use gix::{ObjectId, bstr::ByteSlice};
use std::{
    cell::RefCell,
    collections::{BinaryHeap, HashMap, HashSet, hash_map::Entry},
};

/// The search for commits with wrong dates ends after this many commits with plausible ones.
const MAX_PLAUSIBLE_COMMITS: usize = 1000;
/// A date that is this far in the future says nothing about the age of a commit.
const MAX_CLOCK_SKEW_MS: i64 = 86_400_000;

type Result<T> = std::result::Result<T, HistoryError>;

pub(super) struct PurgedPaths<'a> {
    graph: &'a Graph<'a>,
    purged: Option<&'a PurgedContent>,
    /// The newest commits that were indexed when a purge began, by the time of the purge.
    indexed: RefCell<HashMap<i64, Indexed>>,
}

/// The commits that were on indexed branches when a purge began.
struct Indexed {
    newest: HashSet<ObjectId>,
    /// All commits up to this time are included too.
    until_ms: i64,
}

impl<'a> PurgedPaths<'a> {
    pub fn new(graph: &'a Graph<'a>, purged: Option<&'a PurgedContent>) -> Self {
        Self { graph, purged, indexed: RefCell::default() }
    }

    /// Returns the reason to withhold `blob`, which is at `path` in one of `commits`.
    pub fn withholds(
        &self,
        commits: &[ObjectId],
        path: &[u8],
        blob: ObjectId,
    ) -> Result<Option<Withheld>> {
        let Some(at_ms) = self.purged_at_ms(path) else { return Ok(None) };
        let (mut next, mut seen) = (commits.to_vec(), HashSet::new());
        let (mut is_found, mut is_doubtful) = (false, false);
        while let Some(commit) = next.pop() {
            if !seen.insert(commit) || self.graph.blob_at(commit, path)? != Some(blob) {
                continue;
            }
            if self.existed(commit, at_ms)? {
                return Ok(Some(Withheld::Purged));
            }
            // A rebased commit has an old author date, which matters only for its own versions.
            let parents = self.graph.parents(commit)?;
            let has_blob = |id: &ObjectId| self.graph.blob_at(*id, path) == Ok(Some(blob));
            is_doubtful |= self.committed_ms(commit)? <= at_ms
                || !parents.iter().any(has_blob) && !self.is_dated_later(commit, at_ms)?;
            is_found = true;
            next.extend(parents);
        }
        Ok(if is_found {
            is_doubtful.then_some(Withheld::MaybePurged)
        } else {
            Some(Withheld::Purged)
        })
    }

    /// Checks whether a commit is later than the purge of `path`, or else than the last purge.
    pub fn is_later_commit(&self, commit: ObjectId, path: &[u8]) -> Result<bool> {
        let at_ms = self.purged_at_ms(path).or(self.purged.map(|purged| purged.at_ms)).unwrap_or(0);
        Ok(self.committed_ms(commit)? > at_ms
            && !self.existed(commit, at_ms)?
            && self.is_dated_later(commit, at_ms)?)
    }

    fn purged_at_ms(&self, path: &[u8]) -> Option<i64> {
        let (purged, path) = (self.purged?, key_path(path.as_bstr()));
        let matching =
            purged.paths.iter().filter(|entry| ax_api::purge::is_within(&path, &entry.path));
        matching.map(|entry| if entry.at_ms == 0 { purged.at_ms } else { entry.at_ms }).max()
    }

    fn is_dated_later(&self, commit: ObjectId, at_ms: i64) -> Result<bool> {
        let authored_ms = self.graph.author_time(commit)?.saturating_mul(1000);
        Ok(at_ms < authored_ms && authored_ms < ax_model::now_ms() + MAX_CLOCK_SKEW_MS)
    }

    /// Checks whether a commit is known to have existed when the purge at `at_ms` began.
    fn existed(&self, commit: ObjectId, at_ms: i64) -> Result<bool> {
        let mut known = self.indexed.borrow_mut();
        let indexed = match known.entry(at_ms) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(self.indexed_at(at_ms)?),
        };
        Ok(indexed.newest.contains(&commit) || self.committed_ms(commit)? <= indexed.until_ms)
    }

    fn committed_ms(&self, commit: ObjectId) -> Result<i64> {
        Ok(self.graph.time(commit)?.saturating_mul(1000))
    }

    fn indexed_at(&self, at_ms: i64) -> Result<Indexed> {
        let starts = self.purged.iter().flat_map(|purged| &purged.starts);
        let is_recorded = starts.clone().any(|start| start.at_ms == at_ms);
        let heads = starts.filter(|start| start.at_ms <= at_ms).flat_map(|start| &start.heads);
        let mut next = Vec::from_iter(crate::purged_blobs::parse_ids(heads));
        let (mut newest, mut queue, mut num_plausible) = (HashSet::new(), BinaryHeap::new(), 0);
        let until_ms = loop {
            for commit in next.into_iter().filter(|commit| newest.insert(*commit)) {
                match self.committed_ms(commit) {
                    Err(HistoryError::Missing(_)) => {} // the history was rewritten
                    time => queue.push((time?, commit)),
                }
            }
            let Some((time_ms, commit)) = queue.pop() else { break i64::MIN };
            num_plausible += usize::from(time_ms <= at_ms);
            if num_plausible == MAX_PLAUSIBLE_COMMITS {
                break time_ms;
            }
            next = self.graph.parents(commit)?;
        };
        Ok(Indexed { newest, until_ms: if is_recorded { until_ms } else { at_ms } })
    }
}
