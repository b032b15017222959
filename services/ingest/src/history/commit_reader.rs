//! Converts commits to the documents that the history index and monitors search. The repository's
//! path rules, purges and content filters apply as they do to files.

use super::{
    lacks,
    text::{Searchable, Texts},
};
use crate::Filter;
use ax_history::{Change, Describer, Entry, Graph, HistoryError, OtherVersions};
use ax_ingest_git::{source::PathSelection, tree_diff::key_path};
use ax_model::CodedError;
use ax_proto::{
    changes::{CommitHeader, DiffPart, FileChange},
    cluster::Registration,
};
use gix::{ObjectId, Repository};
use prost::Message;
use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

/// The size at which a commit's remaining files are left out.
const MAX_COMMIT_BYTES: usize = 128 << 20;
/// A search reads whole parts, so the first few are small. Each later one is an object in the store.
const SMALL_PART_BYTES: usize = 64 << 10;
const NUM_SMALL_PARTS: usize = 6;
const LARGE_PART_BYTES: usize = 1 << 20;

/// Returns a graph for background work, which has no deadline of its own.
pub(crate) fn unlimited_graph(repo: &Repository) -> Graph<'_> {
    Graph::new(repo, Instant::now() + Duration::from_secs(86_400))
}

/// The rules by which a commit is compared with its parents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Comparison {
    /// As in `git log -p`: a merge has no changes, and a new line ending changes a line.
    LikeGit,
    /// By the effect on searches: a merge has the changes that an automatic merge would not have
    /// made, and line endings are ignored.
    Effective,
}

/// The changed lines of a commit.
#[derive(Debug, Default)]
pub(crate) struct Changes {
    pub parts: Vec<DiffPart>,
    /// Whether files are missing, because the commit is too large or they cannot be read.
    pub is_incomplete: bool,
}

pub(crate) struct CommitReader<'a> {
    graph: &'a Graph<'a>,
    describer: Describer<'a>,
    texts: Texts<'a>,
    filter: &'a Filter,
    pub selection: PathSelection,
    /// The language of each path. Detecting it for every version would cost as much as the diff.
    languages: HashMap<String, &'static str>,
}

impl<'a> CommitReader<'a> {
    /// Creates a reader that applies the ignore file in `head`, the commit of the default branch.
    pub fn new(
        (repo, graph): (&'a Repository, &'a Graph<'a>),
        registration: &'a Registration,
        filter: &'a Filter,
        head: Option<ObjectId>,
    ) -> Result<Self, CodedError> {
        let tree = head.map(|id| graph.root_tree(id)).transpose()?;
        let rules = registration.paths.clone().unwrap_or_default();
        let selection = PathSelection::new(repo, &rules, tree.as_slice())
            .map_err(|error| lacks(&error.to_string()))?;
        let (describer, texts) = (Describer::new(graph), Texts::new(repo, registration, filter));
        Ok(Self { graph, describer, texts, filter, selection, languages: HashMap::new() })
    }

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

    pub fn changes(&mut self, id: ObjectId, rules: Comparison) -> Result<Changes, CodedError> {
        let files = match self.changed_files(id, rules) {
            Err(HistoryError::Missing(_) | HistoryError::TooLarge(_)) => {
                return Ok(Changes { parts: Vec::new(), is_incomplete: true });
            }
            files => files?,
        };
        let (mut all, mut num_bytes, mut part_end) = (Changes::default(), 0, 0);
        for (change, others) in files {
            self.graph.check_deadline()?;
            if num_bytes > MAX_COMMIT_BYTES {
                return Ok(Changes { is_incomplete: true, ..all });
            }
            let Ok(file) = self.compare(&change, &others, rules) else {
                self.filter.require_ready()?;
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

    /// Lists the files that differ from all parents. Each change is from the first parent, and comes
    /// with the file's versions in the other parents.
    fn changed_files(
        &self,
        id: ObjectId,
        rules: Comparison,
    ) -> Result<Vec<(Change, OtherVersions)>, HistoryError> {
        if rules == Comparison::LikeGit && self.graph.parents(id)?.len() > 1 {
            return Ok(Vec::new());
        }
        ax_history::own_changes(self.graph, id)
    }

    /// Returns `None` if the file is excluded, or if one of its versions was purged.
    fn compare(
        &mut self,
        change: &Change,
        others: &OtherVersions,
        rules: Comparison,
    ) -> Result<Option<FileChange>, CodedError> {
        let all = [&change.old, &change.new].into_iter().chain(others.as_flattened());
        let versions: Vec<_> =
            all.map(|side| side.as_ref().filter(|it| self.selection.has_file(&it.path))).collect();
        let named = versions[1].or_else(|| versions.iter().find_map(|entry| *entry));
        let [old_path, path] =
            [versions[0], named].map(|side| side.map(|entry| key_path(entry.path.as_ref())));
        let Some(path) = path else { return Ok(None) };
        let texts = versions
            .iter()
            .map(|entry| self.text(*entry))
            .collect::<Result<Option<Vec<_>>, _>>()?;
        let Some(texts @ [old, new, others @ ..]) = texts.as_deref() else { return Ok(None) };
        let others: Vec<&[u8]> = others.iter().map(|other| &other.text[..]).collect();
        let lines = if texts.iter().any(|it| it.text.is_empty() && it.num_bytes > 0) {
            FileChange::default() // a version is binary, too large, or excluded by a filter
        } else if rules == Comparison::LikeGit
            && (old.is_converted || new.is_converted)
            && let Some(before) = versions[0].and_then(|it| self.texts.unconverted(old, it.id))
            && let Some(after) = versions[1].and_then(|it| self.texts.unconverted(new, it.id))
        {
            ax_history::changed_converted_lines([&before, &after], [&old.text, &new.text])
        } else if others.is_empty() {
            ax_history::changed_lines(&old.text, &new.text)
        } else {
            let lines = ax_history::merge_lines(&old.text, others.as_chunks().0, &new.text);
            if lines.text.is_empty() {
                return Ok(None);
            }
            lines
        };
        let shown = if new.text.is_empty() { old } else { new };
        let [old_blob, new_blob] = [0, 1].map(|side| {
            let entry = versions[side].filter(|_| !texts[side].text.is_empty());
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

    fn text(&self, entry: Option<&Entry>) -> Result<Option<Searchable>, CodedError> {
        let Some(entry) = entry else { return Ok(Some(Searchable::default())) };
        if entry.mode.is_commit() {
            let text = format!("Subproject commit {}\n", entry.id).into();
            return Ok(Some(Searchable { text, ..Searchable::default() }));
        }
        self.texts.searchable(&key_path(entry.path.as_ref()), entry.id)
    }

    fn language(&mut self, path: &str, file: &Searchable) -> &'static str {
        if !file.notebook_language.is_empty() {
            return file.notebook_language;
        }
        let detect = || ax_syntax::detect(path, &file.text).map_or("", |language| language.name);
        self.languages.entry(path.to_owned()).or_insert_with(detect)
    }
}
