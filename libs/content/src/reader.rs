//! Reads versions of files from git.

use super::{Decoding, Policy, Text, Unfiltered, Withheld, purged_paths::PurgedPaths};
use crate::{Filter, purged_blobs::purged_blob_ids};
use ax_git::{source::PathSelection, tree_diff::key_path};
use ax_history::{Entry, Graph};
use ax_model::{Code, CodedError, SkipReason};
use ax_proto::cluster::Registration;
use bytes::Bytes;
use gix::{ObjectId, Repository, bstr::ByteSlice};
use std::{cell::RefCell, collections::HashMap, rc::Rc};

/// Maximum size of a file that is shown.
const MAX_SHOWN_BYTES: u64 = 4 << 20;
/// Maximum size of a file whose text is searched, which is the default limit of the index.
const MAX_SEARCHED_BYTES: u64 = 64 << 20;
/// The path under which filters receive a commit message.
const MESSAGE_PATH: &str = ".git/COMMIT_EDITMSG";

/// Reads the content of one git repository.
pub struct ContentReader<'a> {
    repo: &'a Repository,
    graph: &'a Graph<'a>,
    registration: &'a Registration,
    purged_paths: PurgedPaths<'a>,
    /// The path rules, by the default branch's commit and the revision's.
    selections: RefCell<HashMap<[ObjectId; 2], Rc<PathSelection>>>,
    /// The rules that do not depend on the revision.
    pub policy: Policy<'a>,
}

/// The context in which files are searched.
pub struct Revision {
    /// The commits that the files come from: one, or a commit and those that it is compared with.
    pub commits: Vec<ObjectId>,
    /// The path rules of each of its branches. As in the index, one of them must select a file.
    pub selections: Vec<Rc<PathSelection>>,
}

/// A version for the file view, a diff or a blame.
pub struct Shown {
    /// The text, or the bytes of an image.
    pub content: Result<Text, Withheld>,
    /// Whether the content is an image instead of text.
    pub is_image: bool,
    /// The text that the filters received; empty if they received none.
    pub(super) unfiltered: Bytes,
    /// The blob of a notebook or a binary file, which can have secrets that are not in the text.
    pub(super) raw: Bytes,
}

impl Revision {
    /// Checks whether the path rules include a file.
    pub fn has_file(&self, path: &[u8]) -> bool {
        self.selections.iter().any(|selection| selection.has_file(path))
    }
}

impl Shown {
    /// Checks whether the two versions differ only in text that a filter hides, given that their
    /// filtered texts are equal.
    pub fn hides_difference(&self, other: &Self) -> bool {
        self.unfiltered != other.unfiltered
    }
}

impl From<Result<Text, Withheld>> for Shown {
    fn from(content: Result<Text, Withheld>) -> Self {
        Self { content, is_image: false, unfiltered: Bytes::new(), raw: Bytes::new() }
    }
}

impl Text {
    /// Returns the line by which git's diffs represent a submodule.
    pub fn for_submodule(commit: ObjectId) -> Self {
        Self { bytes: format!("Subproject commit {commit}\n").into(), ..Self::default() }
    }
}

impl<'a> ContentReader<'a> {
    /// Creates a reader with the rules of `registration`.
    pub fn new(
        (repo, graph): (&'a Repository, &'a Graph<'a>),
        registration: &'a Registration,
        filter: &'a Filter,
    ) -> Self {
        let policy = Policy {
            repo: &registration.name,
            filter,
            purged_blobs: purged_blob_ids(registration),
        };
        let purged_paths = PurgedPaths::new(graph, registration.purged.as_ref());
        Self { repo, graph, registration, purged_paths, selections: RefCell::default(), policy }
    }

    /// Returns the path rules for the revision or branch at `commit`. The ignore file of the default
    /// branch applies too, so that a file that is excluded today cannot be found in an earlier version.
    pub fn selection(
        &self,
        default_head: Option<ObjectId>,
        commit: ObjectId,
    ) -> Result<Rc<PathSelection>, CodedError> {
        let commits = [default_head.unwrap_or(commit), commit];
        if let Some(known) = self.selections.borrow().get(&commits) {
            return Ok(known.clone());
        }
        let trees = [self.graph.root_tree(commits[0])?, self.graph.root_tree(commit)?];
        let rules = self.registration.paths.clone().unwrap_or_default();
        let selection = PathSelection::new(self.repo, &rules, &trees)
            .map_err(|error| CodedError::new(Code::NoHistory, error.to_string()))?;
        let mut all = self.selections.borrow_mut();
        // Most revisions have the same ignore files, which can be large.
        let same =
            all.values().find(|other| other.ignore_file_ids() == selection.ignore_file_ids());
        let selection = same.cloned().unwrap_or_else(|| Rc::new(selection));
        all.insert(commits, selection.clone());
        Ok(selection)
    }

    /// Returns the text to search in a file, as the index would store it.
    pub fn searchable(&self, revision: &Revision, file: &Entry) -> Result<Text, Withheld> {
        if !revision.has_file(&file.path) {
            return Err(Withheld::Excluded);
        }
        if file.mode.is_commit() {
            return Ok(Text::for_submodule(file.id));
        }
        let data = self.load(&revision.commits, &file.path, file.id, MAX_SEARCHED_BYTES)?;
        self.convert(&file.path, file.id, data).content
    }

    /// Returns the text or the image to show for the `blob` at `path` in `commit`. Path rules do not
    /// apply, because they only select the files to search.
    pub fn shown(&self, commit: ObjectId, path: &[u8], blob: ObjectId) -> Shown {
        let data = match self.load(&[commit], path, blob, MAX_SHOWN_BYTES) {
            Ok(data) => data,
            Err(reason) => return Err(reason).into(),
        };
        let raw = Bytes::copy_from_slice(&data);
        let image = has_image_signature(&data).then(|| raw.clone());
        match (self.convert(path, blob, data), image) {
            // Filters accept only text, so they receive an empty file, which they can exclude by its path.
            (Shown { content: Err(Withheld::NotText(_)), .. }, Some(bytes)) => {
                let content =
                    self.filtered(path, Bytes::new()).map(|_| Text { bytes, ..Text::default() });
                Shown { is_image: true, ..content.into() }
            }
            (shown @ Shown { content: Ok(Text { notebook_language: "", .. }), .. }, _) => shown,
            (shown, _) => Shown { raw, ..shown },
        }
    }

    /// Returns the reason if a blob that is too large to show is not text either.
    pub fn not_text(&self, path: &[u8], blob: ObjectId) -> Option<Withheld> {
        let blob = Some(blob).filter(|id| self.size(*id) <= MAX_SEARCHED_BYTES)?;
        let data = self.repo.find_blob(blob).ok()?.take_data();
        self.policy.decode(path, (blob, data), Decoding::default()).err()
    }

    /// Checks whether `commit` was made after the last purge that can affect `path`.
    pub fn is_after_purge(&self, commit: ObjectId, path: &[u8]) -> bool {
        self.purged_paths.is_later_commit(commit, path).unwrap_or(false)
    }

    /// Returns the size of a blob, or zero if it cannot be read.
    pub fn size(&self, blob: ObjectId) -> u64 {
        self.repo.find_header(blob).map_or(0, |header| header.size())
    }

    /// Returns the blob that `text` was converted from, if both have the same lines.
    pub fn unconverted(&self, text: &Text, blob: ObjectId) -> Option<Bytes> {
        if text.is_redacted || !text.notebook_language.is_empty() || text.bytes.is_empty() {
            return None;
        }
        let data = self.repo.find_blob(blob).ok()?.take_data();
        let num_lines = |text: &[u8]| text.lines_with_terminator().count();
        (!data.contains(&0) && num_lines(&data) == num_lines(&text.bytes)).then(|| data.into())
    }

    /// Returns a number that changes whenever the output of the filters can change.
    pub fn filter_stamp(&self) -> u64 {
        self.policy.filter.stamp()
    }

    /// Filters commit messages. An excluded message becomes empty.
    pub fn filter_messages(
        &self,
        messages: impl Iterator<Item = String>,
    ) -> Result<Vec<String>, CodedError> {
        let files = messages.map(|text| (MESSAGE_PATH.to_owned(), text.into())).collect();
        let texts = self.policy.filter(files).map_err(unavailable)?.into_iter();
        Ok(texts.map(|text| String::from_utf8_lossy(&text.unwrap_or_default()).into()).collect())
    }

    fn load(
        &self,
        commits: &[ObjectId],
        path: &[u8],
        blob: ObjectId,
        max_bytes: u64,
    ) -> Result<Vec<u8>, Withheld> {
        if self.policy.is_purged(blob) {
            return Err(Withheld::Purged);
        }
        self.purged_paths
            .withholds(commits, path, blob)
            .map_err(|_| Withheld::Unreadable)?
            .map_or(Ok(()), Err)?;
        if self.size(blob) > max_bytes {
            return Err(Withheld::TooLarge { max_bytes });
        }
        Ok(self.repo.find_blob(blob).map_err(|_| Withheld::Unreadable)?.take_data())
    }

    fn convert(&self, path: &[u8], blob: ObjectId, data: Vec<u8>) -> Shown {
        let num_bytes = data.len();
        let Unfiltered { bytes: unfiltered, encoding, notebook_language } =
            match self.policy.decode(path, (blob, data), Decoding::default()) {
                Ok(decoded) => decoded,
                Err(reason) => return Err(reason).into(),
            };
        let content = self.filtered(path, unfiltered.clone()).map(|bytes| Text {
            is_converted: !encoding.is_empty() || unfiltered.len() != num_bytes,
            is_redacted: bytes.as_ptr_range() != unfiltered.as_ptr_range() && bytes != unfiltered,
            notebook_language,
            bytes,
        });
        Shown { content, is_image: false, unfiltered, raw: Bytes::new() }
    }

    fn filtered(&self, path: &[u8], text: Bytes) -> Result<Bytes, Withheld> {
        match self.policy.filter_one(&key_path(path.as_bstr()), text).map_err(unavailable)? {
            Ok(text) => Ok(text),
            Err(SkipReason::FilterFailed) => Err(Withheld::FilterFailed),
            Err(_) => Err(Withheld::Filtered),
        }
    }
}

fn unavailable(error: CodedError) -> Withheld {
    Withheld::FilterUnavailable(error.message)
}

/// Checks for the first bytes of a PNG, JPEG, GIF or WebP file.
fn has_image_signature(data: &[u8]) -> bool {
    data.starts_with(b"\x89PNG")
        || data.starts_with(b"\xff\xd8\xff")
        || data.starts_with(b"GIF8")
        || data.starts_with(b"RIFF") && data.get(8..).is_some_and(|rest| rest.starts_with(b"WEBP"))
}
