//! The segments in one manifest, together with the set of live documents in each.
//!
//! A document is live unless a newer segment puts or deletes its key, a newer segment deletes its
//! repository, or its repository has since been rewritten.

pub(crate) mod browse;
mod code_owners;
pub(crate) mod current_repositories;
pub(crate) mod each_definition;
pub(crate) mod mask;
mod repository_list;
mod scope;
mod unparsed;

use crate::{
    FileView, LiveDoc, Mask, Result, Segment, SkippedDoc, Stats,
    segment::docs::DocRecord,
    snapshot::current_repositories::{CurrentRepositories, RankingFacts},
    util::bit_set::BitSet,
};
use ax_model::{DocKey, RepoName};
use ax_syntax::quarantine;
use std::sync::{Arc, OnceLock};

/// Segments that are searched together, oldest first. Immutable, and cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Snapshot {
    pub(crate) parts: Vec<LiveSegment>,
    repositories: CurrentRepositories,
    /// Shared by all masked views of this snapshot.
    records: Arc<repository_list::RecordLists>,
}

/// A segment and its live documents.
#[derive(Debug, Clone)]
pub(crate) struct LiveSegment {
    pub(crate) segment: Arc<Segment>,
    pub(crate) live: Arc<BitSet>,
    pub(crate) repositories: CurrentRepositories,
    /// Caches lookups in `repositories`, indexed by the repository's number in the segment. Entries
    /// are filled on first use, so a new snapshot costs no more lookups than its searches need.
    known_facts: Arc<OnceLock<Vec<OnceLock<RankingFacts>>>>,
    /// The caller's visibility mask. `live` is already restricted to it.
    pub(crate) mask: Option<Arc<Mask>>,
}

impl Snapshot {
    /// Creates a snapshot from `segments`, which must be ordered oldest first.
    pub fn new(segments: Vec<Arc<Segment>>) -> Result<Self> {
        Ok(Self::default().extended(segments))
    }

    /// Returns a snapshot with a newer segment added. Live document sets that do not change are
    /// shared with this snapshot.
    pub fn with_newer(&self, segment: Arc<Segment>) -> Result<Self> {
        Ok(self.clone().extended([segment]))
    }

    fn extended(mut self, segments: impl IntoIterator<Item = Arc<Segment>>) -> Self {
        for segment in segments {
            let rewritten = self.repositories.rewritten_by(&segment);
            self.repositories.add_newer(&segment);
            self.parts.iter_mut().for_each(|part| part.remove_superseded(&segment, &rewritten));
            let mut live = BitSet::all(segment.docs.num());
            segment.dead.iter().for_each(|doc| live.remove(*doc));
            let rewritten = CurrentRepositories::default().rewritten_by(&segment);
            segment.older_than(&rewritten).for_each(|doc| live.remove(doc));
            let (live, repositories) = (Arc::new(live), CurrentRepositories::default());
            let known_facts = Arc::default();
            self.parts.push(LiveSegment { segment, live, repositories, known_facts, mask: None });
        }
        self.records = Arc::default();
        // Sharing the records any earlier would make each segment copy them.
        for part in &mut self.parts {
            part.repositories = self.repositories.clone();
            part.known_facts = Arc::default();
        }
        self
    }

    /// Returns this snapshot of history segments with the repository records of `files`.
    pub fn with_repositories_of(&self, files: &Self) -> Self {
        let mut joined = self.clone();
        joined.parts.iter_mut().for_each(|part| part.repositories = files.repositories.clone());
        joined
    }

    /// Returns the segments, oldest first.
    pub fn segments(&self) -> impl ExactSizeIterator<Item = &Arc<Segment>> {
        self.parts.iter().map(|part| &part.segment)
    }

    /// Lists up to `limit` files in `repo` that have no indexed text or crashed a parser, in path
    /// order starting after `after`. Also returns whether there are more.
    pub fn skipped(
        &self,
        repo: &RepoName,
        after: &str,
        limit: usize,
    ) -> Result<(Vec<SkippedDoc>, bool)> {
        let mut found = Vec::new();
        for part in &self.parts {
            part.collect_skipped(repo, after, limit.saturating_add(1), &mut found)?;
        }
        found.sort_by(|a, b| (&a.path, &a.branches).cmp(&(&b.path, &b.branches)));
        let more = found.len() > limit;
        found.truncate(limit);
        Ok((found, more))
    }

    /// Returns the version of a file on `branch`. If no branch is given, returns the version on the
    /// default branch, falling back to the first version.
    pub fn file(&self, key: &DocKey, branch: Option<&str>) -> Result<Option<FileView>> {
        self.file_with_blob(key, branch, None)
    }

    /// Like [`Self::file`]. If `blob` (in hex) is given, considers only versions with that blob ID.
    pub fn file_with_blob(
        &self,
        key: &DocKey,
        branch: Option<&str>,
        blob: Option<&str>,
    ) -> Result<Option<FileView>> {
        let version = self.version(key, branch, blob)?;
        version.map(|(part, doc)| part.view(doc)).transpose()
    }

    /// Finds the segment and document for a version of a file. If `blob` (in hex) is given, only
    /// versions with that blob ID are considered.
    pub(crate) fn version(
        &self,
        key: &DocKey,
        branch: Option<&str>,
        blob: Option<&str>,
    ) -> Result<Option<(&LiveSegment, u32)>> {
        let Some((part, mut docs)) = self.parts.iter().rev().find_map(|part| part.live_docs(key))
        else {
            return Ok(None);
        };
        if let Some(blob) = blob {
            let mut with_blob = Vec::new();
            for doc in docs {
                if part.segment.docs.record(doc)?.blob.to_string() == blob {
                    with_blob.push(doc);
                }
            }
            docs = with_blob;
        }
        let shows = |doc: &u32, branch: &str| part.branches(*doc).contains(&branch);
        let doc = match branch {
            Some(branch) => docs.iter().find(|doc| shows(doc, branch)),
            None => {
                let default = self.repositories.repo_default_branch(key.repo.as_str());
                docs.iter().find(|doc| shows(doc, default)).or(docs.first())
            }
        };
        Ok(doc.map(|doc| (part, *doc)))
    }

    /// Returns size statistics for the snapshot.
    pub fn stats(&self) -> Stats {
        self.parts.iter().fold(Stats::default(), |stats, part| {
            let live = part.live.count();
            Stats {
                num_segments: stats.num_segments + 1,
                live_docs: stats.live_docs + live,
                dead_docs: stats.dead_docs + part.segment.num_docs() - live,
                text_bytes: stats.text_bytes + part.segment.text_bytes(),
                index_bytes: stats.index_bytes + part.segment.num_bytes(),
            }
        })
    }

    /// Returns the number of dead documents in each segment, oldest first.
    pub fn dead_docs(&self) -> impl ExactSizeIterator<Item = u64> {
        self.parts.iter().map(|part| part.segment.num_docs() - part.live.count())
    }

    /// Iterates over all live documents, in no particular order.
    pub fn documents(&self) -> impl Iterator<Item = Result<LiveDoc>> + '_ {
        let live = self.parts.iter().flat_map(|part| part.live.iter().map(move |doc| (part, doc)));
        live.map(|(part, doc)| {
            let record = part.segment.docs.record(doc)?;
            Ok(LiveDoc {
                key: part.segment.keys.decode(record.key)?,
                branches: part.branch_names(doc),
                blob: record.blob,
                skip: record.skip,
            })
        })
    }
}

impl LiveSegment {
    /// Removes the documents that a newer segment supersedes.
    fn remove_superseded(&mut self, newer: &Segment, rewritten: &[(&RepoName, u32)]) {
        let older = &self.segment.keys;
        let deleted =
            newer.deletions.iter().flat_map(|key| older.with_prefix(newer.keys.bytes(*key)));
        let keys = deleted.chain(older.shared_with(&newer.keys));
        let docs = keys.flat_map(|key| older.docs(key)).chain(self.segment.older_than(rewritten));
        for doc in docs {
            if self.live.has(doc) {
                Arc::make_mut(&mut self.live).remove(doc);
            }
        }
    }

    /// Returns the key's live documents in this part, if there are any.
    fn live_docs(&self, key: &DocKey) -> Option<(&Self, Vec<u32>)> {
        let place = self.segment.keys.seek(&key.encode(), 0).ok()?;
        let docs: Vec<u32> =
            self.segment.keys.docs(place).filter(|doc| self.live.has(*doc)).collect();
        (!docs.is_empty()).then_some((self, docs))
    }

    /// Returns the ranking facts of the repository that has number `repo` in the segment.
    pub(crate) fn ranking_facts(&self, repo: usize) -> RankingFacts {
        let names = &self.segment.docs.strings.repos;
        let known = self.known_facts.get_or_init(|| vec![OnceLock::new(); names.len()]);
        *known[repo].get_or_init(|| self.repositories.ranking_facts(&names[repo]))
    }

    /// Returns the branches that contain a document.
    pub(crate) fn branches(&self, doc: u32) -> Vec<&str> {
        self.repositories.containing_branches(&self.segment.docs, doc)
    }

    /// Returns a predicate that checks whether a document is on `branch` (the default if empty).
    pub(crate) fn shows<'a>(&'a self, branch: &'a str) -> impl FnMut(u32) -> bool + 'a {
        let mut on_head = self.repositories.on_head(&self.segment);
        let mut on_branch =
            self.repositories.on_matching_branch(&self.segment.docs, move |name| name == branch);
        move |doc| if branch.is_empty() { on_head(doc) } else { on_branch(doc) }
    }

    pub(crate) fn branch_names(&self, doc: u32) -> Vec<String> {
        self.branches(doc).into_iter().map(str::to_owned).collect()
    }

    /// Returns a document's branches for a response. The default branch goes first, because the
    /// first branch represents them all.
    pub(crate) fn branches_to_show(&self, doc: u32) -> Vec<String> {
        let docs = &self.segment.docs;
        let mut branches = self.branch_names(doc);
        let repo = &docs.strings.repos[docs.repo(doc) as usize];
        let default = self.repositories.repo_default_branch(repo);
        if let Some(place) = branches.iter().position(|name| name == default) {
            branches[..=place].rotate_right(1);
        }
        branches
    }

    fn collect_skipped(
        &self,
        repo: &RepoName,
        after: &str,
        limit: usize,
        found: &mut Vec<SkippedDoc>,
    ) -> Result<()> {
        let keys = &self.segment.keys;
        let of_repo = keys.with_prefix(&DocKey::repo_prefix(repo));
        let docs = of_repo
            .filter(|key| keys.path(*key) > after.as_bytes())
            .flat_map(|key| keys.docs(key))
            .filter(|doc| self.live.has(*doc));
        let mut num = 0;
        for doc in docs {
            let record = self.segment.docs.record(doc)?;
            let reason = match record.skip {
                Some(reason) => Some(reason.as_str()),
                None => self.has_crashed_parser(doc)?.then_some(quarantine::REASON),
            };
            if let Some(reason) = reason {
                found.push(SkippedDoc {
                    path: keys.decode(record.key)?.path,
                    branches: self.branch_names(doc),
                    reason,
                    num_bytes: record.num_bytes,
                });
                num += 1;
                if num == limit {
                    break;
                }
            }
        }
        Ok(())
    }

    fn has_crashed_parser(&self, doc: u32) -> Result<bool> {
        Ok(quarantine::has_length(self.segment.docs.text(doc).len())
            && quarantine::contains(&self.segment.text(doc)?))
    }

    fn view(&self, doc: u32) -> Result<FileView> {
        let DocRecord { key, language, encoding, skip, blob, kind, num_bytes, .. } =
            self.segment.docs.record(doc)?;
        let strings = &self.segment.docs.strings;
        let encoding = strings.encodings.get(encoding as usize);
        Ok(FileView {
            key: self.segment.keys.decode(key)?,
            text: match skip {
                None => Ok(self.segment.text(doc)?.to_vec()),
                Some(reason) => Err(reason),
            },
            num_bytes,
            branches: self.branches_to_show(doc),
            language: strings.language(language).to_owned(),
            blob,
            kind,
            encoding: encoding.cloned().unwrap_or_default(),
        })
    }
}

impl Segment {
    /// Returns the documents that were written before their repository was rewritten.
    fn older_than<'a>(
        &'a self,
        rewritten: &'a [(&RepoName, u32)],
    ) -> impl Iterator<Item = u32> + 'a {
        rewritten.iter().flat_map(|(repo, number)| {
            let keys = self.keys.with_prefix(&DocKey::repo_prefix(repo));
            let docs = keys.flat_map(|key| self.keys.docs(key));
            docs.filter(|doc| self.docs.as_of(*doc) < *number)
        })
    }

    /// Returns the names of the repositories whose older documents this segment deletes.
    pub(crate) fn deleted_repositories(&self) -> impl Iterator<Item = String> + '_ {
        let prefixes = self.deletions.iter().map(|key| self.keys.bytes(*key));
        prefixes.filter_map(|prefix| {
            let name = prefix.strip_suffix(&[0])?;
            String::from_utf8(name.to_vec()).ok()
        })
    }
}
