//! Searches commits. `proto/ax/changes/v1/commits.proto` describes their documents.
//!
//! The trigram index selects candidate documents, and a [`CommitMatcher`] verifies their commits,
//! newest first, until the page is full. Monitors use the same matcher without the index.

mod candidates;
mod changed_lines;
mod matcher;
mod prefilter;

pub use matcher::{CommitMatcher, CommitSource};
pub use prefilter::{CommitPrefilter, Trigrams};

use super::lanes::{LongLane, QUICK, Turn};
use crate::{
    EngineError, GroupCount, Result, SearchOptions, SearchOutcome, Snapshot, Stop,
    layout::format::section, scheduling::activity::SEARCHES, snapshot::LiveSegment,
    util::bit_set::BitSet,
};
use ax_model::HISTORY_PREFIX;
use ax_proto::{
    changes::{CommitHeader, DiffPart},
    search::{FileMatch, FileScope},
};
use ax_query::{HistoryScope, Query};
use bytes::Bytes;
use prost::Message;
use std::{cell::Cell, cmp::Reverse, collections::BTreeMap, time::Instant};

/// Number of commits whose documents are requested together from a partly loaded segment.
const READ_AHEAD: usize = 32;

/// The results of a history search.
#[derive(Debug, Default)]
pub struct HistoryOutcome {
    /// The matching commits, newest first; empty when only counting.
    pub commits: Vec<FileMatch>,
    /// The counts, in which each commit is one file.
    pub totals: SearchOutcome,
}

/// A commit that may match.
struct Candidate<'a> {
    part: &'a LiveSegment,
    key: u32,
    time_ms: i64,
    /// The segment's candidate documents.
    docs: &'a BitSet,
}

impl Snapshot {
    /// Finds the commits that match a history query, in a snapshot of history segments. This call
    /// blocks, and fails in the same cases as [`Snapshot::search`].
    pub fn search_history(
        &self,
        query: &Query,
        options: &SearchOptions,
        stop: &Stop,
    ) -> Result<HistoryOutcome> {
        self.search_history_within(query, options, None, stop)
    }

    /// Searches only the repositories in `scope`, without the commits that it excludes.
    pub fn search_history_within(
        &self,
        query: &Query,
        options: &SearchOptions,
        scope: Option<&FileScope>,
        stop: &Stop,
    ) -> Result<HistoryOutcome> {
        let (_active, begun) = (SEARCHES.enter(), Instant::now());
        let mut options = options.clone();
        if options.group_by.is_some() {
            (options.count_only, options.limit) = (true, usize::MAX);
        }
        let mut matcher = CommitMatcher::new(query, options.clone(), stop)?;
        let chosen = self.parts.iter().map(|part| candidates::choose(&matcher, part, stop));
        let chosen: Vec<BitSet> = chosen.collect::<Result<_>>()?;
        let mut all = self.newest_first(&chosen);
        all.retain(|candidate| scope.is_none_or(|scope| candidate.is_within(scope)));
        let (mut page, mut turn, num_bytes) = (Page::default(), None, Cell::new(0));
        let mut timed_out = stop.is_due();
        for (number, candidate) in all.iter().enumerate() {
            if number.is_multiple_of(READ_AHEAD) {
                all[number..].iter().take(READ_AHEAD).for_each(Candidate::request);
            }
            let found = candidate.verify(&mut matcher, &num_bytes)?;
            page.outcome.totals.num_candidates += 1;
            timed_out = stop.is_due()
                || begun.elapsed() > QUICK && !take_turn(&mut turn, stop, options.num_shards);
            if timed_out || found.is_some_and(|found| !page.add(found, &options)) {
                break;
            }
        }
        let Page { mut outcome, groups, .. } = page;
        let totals = &mut outcome.totals;
        (totals.timed_out, totals.num_bytes_verified) = (timed_out, num_bytes.get());
        totals.groups = groups.into_values().collect();
        if self.is_masked() {
            (totals.num_candidates, totals.num_bytes_verified) = (0, 0); // as for files
        }
        Ok(outcome)
    }

    fn newest_first<'a>(&'a self, chosen: &'a [BitSet]) -> Vec<Candidate<'a>> {
        let mut all = Vec::new();
        for (part, docs) in self.parts.iter().zip(chosen) {
            let (table, mut last) = (&part.segment.docs, None);
            for doc in docs.iter() {
                let key = table.key(doc);
                if last.replace(key) != Some(key) {
                    all.push(Candidate { part, key, time_ms: table.committed_at_ms(doc), docs });
                }
            }
        }
        all.sort_unstable_by_key(|it| (Reverse(it.time_ms), it.part.segment.keys.bytes(it.key)));
        all
    }
}

/// Queues behind other long searches when necessary. Returns false if the search has to stop.
fn take_turn(turn: &mut Option<Turn<'static>>, stop: &Stop, num_shards: usize) -> bool {
    if turn.as_ref().is_none_or(Turn::is_over) {
        if turn.take().is_none() {
            stop.notify_long_search();
        }
        *turn = LongLane::shared().enter(stop, num_shards);
    }
    turn.is_some()
}

impl Candidate<'_> {
    fn is_within(&self, scope: &FileScope) -> bool {
        let segment = &self.part.segment;
        let repo = segment.docs.repo(segment.keys.docs(self.key).start);
        let repo = &segment.docs.strings.repos[repo as usize];
        let id = segment.keys.path(self.key).get(HISTORY_PREFIX.len()..).unwrap_or_default();
        scope.branches.iter().find(|it| it.repo == *repo).is_some_and(|found| {
            found.excluded_commits.binary_search_by(|it| it.as_bytes().cmp(id)).is_ok()
                == found.is_inverted
        })
    }

    fn request(&self) {
        let docs = self.part.segment.keys.docs(self.key);
        let header = docs.start;
        self.part.segment.request_texts(docs.filter(|doc| *doc == header || self.docs.has(*doc)));
    }

    fn verify(
        &self,
        matcher: &mut CommitMatcher<'_>,
        num_bytes: &Cell<u64>,
    ) -> Result<Option<FileMatch>> {
        let LiveSegment { segment, repositories, .. } = self.part;
        let docs = segment.keys.docs(self.key);
        let header: CommitHeader = self.read(docs.start, num_bytes)?;
        let repo = &segment.docs.strings.repos[segment.docs.repo(docs.start) as usize];
        let id = segment.keys.path(self.key).get(HISTORY_PREFIX.len()..).unwrap_or_default();
        let source = CommitSource {
            repo,
            facts: repositories.repo_metadata(repo),
            default_branch: repositories.repo_default_branch(repo),
            id: &String::from_utf8_lossy(id),
        };
        let needs_all = matcher.scope == HistoryScope::Message;
        let parts = docs.skip(1).filter(|doc| needs_all || self.docs.has(*doc));
        matcher.find(source, &header, parts.map(|doc| self.read::<DiffPart>(doc, num_bytes)))
    }

    fn read<M: Message + Default>(&self, doc: u32, num_bytes: &Cell<u64>) -> Result<M> {
        let text = Bytes::copy_from_slice(&self.part.segment.text(doc)?);
        num_bytes.set(num_bytes.get() + text.len() as u64);
        M::decode(text).map_err(|error| EngineError::corrupt(section::CONTENT, error.to_string()))
    }
}

/// The results so far.
#[derive(Default)]
struct Page {
    outcome: HistoryOutcome,
    groups: BTreeMap<String, GroupCount>,
    num_bytes: usize,
}

impl Page {
    /// Adds a commit. Returns false if the page was already full.
    fn add(&mut self, found: FileMatch, options: &SearchOptions) -> bool {
        let HistoryOutcome { commits, totals } = &mut self.outcome;
        totals.more =
            totals.num_files >= options.limit as u64 || self.num_bytes > options.max_bytes;
        if totals.more {
            return false;
        }
        totals.num_files += 1;
        totals.num_lines += found.num_matched_lines;
        if options.group_by.is_some() {
            let empty = GroupCount { name: found.repo.clone(), num_files: 0, num_lines: 0 };
            let group = self.groups.entry(found.repo).or_insert(empty);
            group.num_files += 1;
            group.num_lines += found.num_matched_lines;
        } else if !options.count_only {
            self.num_bytes += size_of::<FileMatch>() + 2 * found.encoded_len();
            commits.push(found);
        }
        true
    }
}
