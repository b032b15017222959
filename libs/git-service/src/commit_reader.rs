//! Converts commits to the documents that the history index and monitors search. The repository's
//! path rules, purges and content filters apply as they do to files.

use ax_content::{ContentReader, Filter, Revision, Text, Withheld};
use ax_git::{source::PathSelection, tree_diff::key_path};
use ax_history::{Change, Describer, Entry, Graph, Head, HistoryError, OtherVersions};
use ax_model::CodedError;
use ax_proto::{
    changes::{CommitHeader, DiffPart, FileChange},
    cluster::Registration,
};
use gix::{ObjectId, Repository};
use prost::Message;
use std::{
    collections::HashMap,
    rc::Rc,
    time::{Duration, Instant},
};

/// The size at which a commit's remaining files are left out.
const MAX_COMMIT_BYTES: usize = 128 << 20;
/// A search reads whole parts, so the first few are small. Each later one is an object in the store.
const SMALL_PART_BYTES: usize = 64 << 10;
const NUM_SMALL_PARTS: usize = 6;
const LARGE_PART_BYTES: usize = 1 << 20;

/// Returns a graph for background work, which has no deadline of its own.
pub fn unlimited_graph(repo: &Repository) -> Graph<'_> {
    Graph::new(repo, Instant::now() + Duration::from_secs(86_400))
}

/// The rules by which a commit is compared with its parents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// As in `git log -p`: a merge has no changes, and a new line ending changes a line.
    LikeGit,
    /// By the effect on searches: a merge has the changes that an automatic merge would not have
    /// made, and line endings are ignored.
    Effective,
}

/// The changed lines of a commit.
#[derive(Debug, Default)]
pub struct Changes {
    /// The changed files, in groups that are stored together.
    pub parts: Vec<DiffPart>,
    /// Whether files are missing, because the commit is too large or they cannot be read.
    pub is_incomplete: bool,
    /// Whether all changes are unknown, because a shallow clone lacks the commit's parents.
    pub is_shallow: bool,
    /// Whether a new version at a purged path is withheld only because the commit is too old.
    pub predates_purge: bool,
}

/// Reads commits as the history index and monitors see them.
pub struct CommitReader<'a> {
    graph: &'a Graph<'a>,
    describer: Describer<'a>,
    texts: ContentReader<'a>,
    default_head: Option<ObjectId>,
    heads: &'a [Head],
    /// The language of each path. Detecting it for every version would cost as much as the diff.
    languages: HashMap<String, &'static str>,
}

impl<'a> CommitReader<'a> {
    /// Creates a reader that applies the ignore files of the default branch, and of each commit's
    /// own branches among `heads`.
    pub fn new(
        (repo, graph): (&'a Repository, &'a Graph<'a>),
        registration: &'a Registration,
        filter: &'a Filter,
        (default_head, heads): (Option<ObjectId>, &'a [Head]),
    ) -> Self {
        let (describer, texts) =
            (Describer::new(graph), ContentReader::new((repo, graph), registration, filter));
        Self { graph, describer, texts, default_head, heads, languages: HashMap::new() }
    }

    /// Returns the path rules of the branch that is at `head`.
    pub fn selection(&self, head: ObjectId) -> Result<Rc<PathSelection>, CodedError> {
        self.texts.selection(self.default_head, head)
    }

    /// Returns a commit's people and filtered message.
    pub fn header(&self, id: ObjectId, branches: Vec<String>) -> Result<CommitHeader, CodedError> {
        let commit = self.describer.describe(id);
        let (name, email) = self.describer.committer(id).unwrap_or_default();
        Ok(CommitHeader {
            author: format!("{} <{}>", commit.author, commit.email),
            committer: format!("{name} <{email}>"),
            message: self.texts.filter_messages([commit.message].into_iter())?.concat(),
            branches,
            committed_at_ms: self.graph.time(id)?.saturating_mul(1000),
        })
    }

    /// Returns the changes of a commit that is on `branches`.
    pub fn changes(
        &mut self,
        id: ObjectId,
        branches: &[String],
        rules: Comparison,
    ) -> Result<Changes, CodedError> {
        if self.graph.lacks_parents(id) {
            return Ok(Changes { is_shallow: true, ..Changes::default() });
        }
        let mut revision = self.revision(id, branches)?;
        let files = match self.changed_files(id, rules, &mut revision) {
            Err(HistoryError::Missing(_) | HistoryError::TooLarge(_)) => {
                return Ok(Changes { is_incomplete: true, ..Changes::default() });
            }
            files => files?,
        };
        let (mut all, mut num_bytes, mut part_end) = (Changes::default(), 0, 0);
        for (change, others) in files {
            self.graph.check_deadline()?;
            if num_bytes > MAX_COMMIT_BYTES {
                return Ok(Changes { is_incomplete: true, ..all });
            }
            let Ok(file) = self.compare(&revision, (&change, &others), rules, &mut all) else {
                self.graph.check_deadline()?;
                self.texts.policy.filter.require_ready()?;
                all.is_incomplete = true;
                continue;
            };
            let Some(file) = file else { continue };
            num_bytes += file.encoded_len();
            match all.parts.last_mut() {
                Some(part) if num_bytes <= part_end => part.files.push(file),
                _ => {
                    let size = if all.parts.len() < NUM_SMALL_PARTS {
                        SMALL_PART_BYTES
                    } else {
                        LARGE_PART_BYTES
                    };
                    part_end = num_bytes - file.encoded_len() + size;
                    all.parts.push(DiffPart { files: vec![file] });
                }
            }
        }
        Ok(all)
    }

    /// Returns the context for a commit. Its own ignore file applies if its branches are gone.
    fn revision(&self, id: ObjectId, branches: &[String]) -> Result<Revision, CodedError> {
        let head = |branch| self.heads.iter().find(|(name, _)| name == branch).map(|(_, id)| *id);
        let mut heads: Vec<_> = branches.iter().filter_map(head).collect();
        if heads.is_empty() {
            heads.push(id);
        }
        let selections = heads.into_iter().map(|head| self.selection(head));
        Ok(Revision { commits: vec![id], selections: selections.collect::<Result<_, _>>()? })
    }

    /// Lists the files that differ from all parents, and adds the compared commits to `revision`. Each
    /// change is from the first parent, and comes with the file's versions in the other parents.
    fn changed_files(
        &self,
        id: ObjectId,
        rules: Comparison,
        revision: &mut Revision,
    ) -> Result<Vec<(Change, OtherVersions)>, HistoryError> {
        if rules == Comparison::LikeGit && self.graph.parents(id)?.len() > 1 {
            return Ok(Vec::new());
        }
        let earlier = ax_history::compared_commits(self.graph, id)?;
        revision.commits.extend(earlier.iter().flatten());
        ax_history::own_changes(self.graph, id, &earlier)
    }

    /// Returns `None` if the file is excluded or purged.
    fn compare(
        &mut self,
        revision: &Revision,
        (change, others): (&Change, &OtherVersions),
        rules: Comparison,
        outcome: &mut Changes,
    ) -> Result<Option<FileChange>, CodedError> {
        let all = [&change.old, &change.new].into_iter().chain(others.as_flattened());
        let versions: Vec<_> =
            all.map(|side| side.as_ref().filter(|entry| revision.has_file(&entry.path))).collect();
        let named = versions[1].or_else(|| versions.iter().find_map(|entry| *entry));
        let [old_path, path] =
            [versions[0], named].map(|side| side.map(|entry| key_path(entry.path.as_ref())));
        let Some(path) = path else { return Ok(None) };
        let Some(texts) = self.read_versions(revision, &versions, outcome)? else {
            return Ok(None);
        };
        let lacks_text = texts.iter().any(Option::is_none);
        let texts: Vec<_> = texts.into_iter().map(Option::unwrap_or_default).collect();
        let [old, new, others @ ..] = &texts[..] else { return Ok(None) };
        let others: Vec<&[u8]> = others.iter().map(|other| &other.bytes[..]).collect();
        let lines = if lacks_text {
            FileChange::default()
        } else if rules == Comparison::LikeGit
            && (old.is_converted || new.is_converted)
            && let Some(before) =
                versions[0].and_then(|entry| self.texts.unconverted(old, entry.id))
            && let Some(after) = versions[1].and_then(|entry| self.texts.unconverted(new, entry.id))
        {
            ax_history::changed_converted_lines(
                self.graph,
                [&before, &after],
                [&old.bytes, &new.bytes],
            )?
        } else if others.is_empty() {
            ax_history::changed_lines_in_time(self.graph, &old.bytes, &new.bytes)?
        } else {
            let lines =
                ax_history::merge_lines(self.graph, &old.bytes, others.as_chunks().0, &new.bytes)?;
            if lines.text.is_empty() {
                return Ok(None);
            }
            lines
        };
        let shown = if new.bytes.is_empty() { old } else { new };
        let [old_blob, new_blob] = [0, 1].map(|side| {
            let entry = versions[side].filter(|_| !texts[side].bytes.is_empty());
            entry.map(|entry| entry.id.to_string()).unwrap_or_default()
        });
        Ok(Some(FileChange {
            old_blob,
            new_blob,
            language: self.language(&path, shown).to_owned(),
            is_notebook: !shown.notebook_language.is_empty(),
            old_path: old_path.filter(|old| *old != path).unwrap_or_default(),
            path,
            ..lines
        }))
    }

    /// Reads the old, the new and any other versions of a file. A version is `None` if it is binary,
    /// too large or withheld by a filter. The result is `None` if a purge hides the change.
    fn read_versions(
        &self,
        revision: &Revision,
        versions: &[Option<&Entry>],
        outcome: &mut Changes,
    ) -> Result<Option<Vec<Option<Text>>>, CodedError> {
        let (mut texts, mut is_hidden) = (Vec::new(), false);
        for (side, entry) in versions.iter().enumerate() {
            let Some(entry) = entry else {
                texts.push(Some(Text::default()));
                continue;
            };
            texts.push(match self.texts.searchable(revision, entry) {
                Ok(text) => Some(text),
                Err(reason @ (Withheld::Purged | Withheld::MaybePurged)) if side == 1 => {
                    outcome.is_incomplete |= matches!(reason, Withheld::MaybePurged);
                    outcome.predates_purge |= !self.texts.policy.is_purged(entry.id);
                    return Ok(None);
                }
                // The first version after a purge adds all its lines. A successor from before the
                // purge must not, because its unchanged lines may be the purged ones.
                Err(Withheld::Purged | Withheld::MaybePurged) => {
                    is_hidden |= versions[1].is_none()
                        || !self.texts.is_after_purge(revision.commits[0], &entry.path);
                    Some(Text::default())
                }
                Err(reason) => {
                    reason.failure(&key_path(entry.path.as_ref())).map_or(Ok(None), Err)?
                }
            });
        }
        Ok(Some(texts).filter(|_| !is_hidden))
    }

    fn language(&mut self, path: &str, file: &Text) -> &'static str {
        if !file.notebook_language.is_empty() {
            return file.notebook_language;
        }
        let detect = || ax_syntax::detect(path, &file.bytes).map_or("", |language| language.name);
        self.languages.entry(path.to_owned()).or_insert_with(detect)
    }
}
