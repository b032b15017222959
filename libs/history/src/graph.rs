//! Reads commits, trees and blobs for one request.

use crate::line_diff::{self, LineDiff};
use ax_git::content;
use ax_model::{Code, CodedError};
use gix::{ObjectId, Repository, bstr::BString, objs::TreeRefIter, objs::tree::EntryMode};
use rustc_hash::{FxHashMap, FxHashSet};
use std::{
    cell::{Cell, RefCell},
    time::Instant,
};

/// Maximum size of a blob that is read.
const MAX_BLOB_BYTES: u64 = 16 << 20;
/// The cache of tree entries is cleared when it reaches this size.
const MAX_CACHED_ENTRIES: usize = 100_000;

/// The reason why history could not be computed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum HistoryError {
    /// An object cannot be read.
    #[error("git object {0} is missing or corrupt")]
    Missing(ObjectId),
    /// The commit has no file at the path.
    #[error("the file does not exist in that commit")]
    NoFile,
    /// The deadline has passed.
    #[error("the request timed out, because the history or the change is too large")]
    Timeout,
    /// The requested time is before the oldest commit of a shallow clone.
    #[error("the repository is a shallow clone, and its history does not reach that date")]
    Shallow,
    /// A size limit was exceeded. Contains the description.
    #[error("{0}")]
    TooLarge(&'static str),
}

impl From<HistoryError> for CodedError {
    fn from(error: HistoryError) -> Self {
        let code =
            if error == HistoryError::Timeout { Code::QueryDeadline } else { Code::NoHistory };
        Self::new(code, error.to_string())
    }
}

pub(crate) type Result<T> = std::result::Result<T, HistoryError>;
/// The mode and ID of a tree entry, or `None` if there is no such entry.
pub(crate) type Found = Option<(EntryMode, ObjectId)>;

/// A repository's commit graph, with the deadline of a request.
pub struct Graph<'a> {
    pub(crate) repo: &'a Repository,
    deadline: Instant,
    is_interrupted: &'a dyn Fn() -> bool,
    /// The commits whose parents a shallow clone omits.
    pub(crate) shallow: FxHashSet<ObjectId>,
    /// Entries by tree and name. Neighbouring commits share most of their trees.
    entries: RefCell<FxHashMap<(ObjectId, BString), Found>>,
    pub(crate) num_rename_steps: Cell<usize>,
}

/// The parts of a commit that a walk needs.
#[derive(Debug, Clone)]
pub(crate) struct Node {
    pub id: ObjectId,
    pub tree: ObjectId,
    pub parents: Vec<ObjectId>,
    /// Commit time, in seconds since 1970.
    pub time: i64,
}

impl<'a> Graph<'a> {
    /// Creates a reader whose work fails with [`HistoryError::Timeout`] after `deadline`.
    pub fn new(repo: &'a Repository, deadline: Instant) -> Self {
        let shallow = repo.shallow_commits().ok().flatten();
        let shallow = shallow.iter().flat_map(|commits| commits.iter().copied()).collect();
        Self {
            repo,
            deadline,
            is_interrupted: &|| false,
            shallow,
            entries: RefCell::default(),
            num_rename_steps: Cell::new(0),
        }
    }

    /// Ends the deadline early, as soon as `is_interrupted`. The function must then stay true.
    pub fn interrupted_by(self, is_interrupted: &'a dyn Fn() -> bool) -> Self {
        Self { is_interrupted, ..self }
    }

    /// Returns the parents of a commit. As in git, the oldest commits of a shallow clone have none.
    pub fn parents(&self, commit: ObjectId) -> Result<Vec<ObjectId>> {
        Ok(self.node(commit)?.parents)
    }

    /// Returns the root tree of a commit.
    pub fn root_tree(&self, commit: ObjectId) -> Result<ObjectId> {
        Ok(self.node(commit)?.tree)
    }

    /// Returns the commit time, in seconds since 1970.
    pub fn time(&self, commit: ObjectId) -> Result<i64> {
        Ok(self.node(commit)?.time)
    }

    /// Returns the author time, in seconds since 1970, or zero if it is malformed.
    pub fn author_time(&self, id: ObjectId) -> Result<i64> {
        let commit = self.repo.find_commit(id).map_err(|_| HistoryError::Missing(id))?;
        Ok(commit
            .author()
            .ok()
            .and_then(|author| author.time().ok())
            .map_or(0, |time| time.seconds))
    }

    /// Returns the blob at a path in a commit, if it is a file or a symbolic link.
    pub fn blob_at(&self, commit: ObjectId, path: &[u8]) -> Result<Option<ObjectId>> {
        Ok(self.file(self.root_tree(commit)?, path)?.map(|(_, id)| id))
    }

    /// Checks whether a shallow clone omits the parents of a commit, so that its changes are unknown.
    pub fn lacks_parents(&self, commit: ObjectId) -> bool {
        // Git also lists a root commit as shallow if the depth ends exactly there.
        self.shallow.contains(&commit)
            && self
                .repo
                .find_commit(commit)
                .is_ok_and(|object| object.parent_ids().next().is_some())
    }

    /// Checks whether the repository is a shallow clone that lacks commits.
    pub fn is_shallow(&self) -> bool {
        self.shallow.iter().any(|commit| self.lacks_parents(*commit))
    }

    /// Fails if the deadline has passed.
    pub fn check_deadline(&self) -> Result<()> {
        if Instant::now() < self.deadline && !(self.is_interrupted)() {
            Ok(())
        } else {
            Err(HistoryError::Timeout)
        }
    }

    /// Returns how many pieces of files rename detection has compared so far.
    pub fn num_rename_steps(&self) -> usize {
        self.num_rename_steps.get()
    }

    /// Compares two texts within the deadline.
    pub(crate) fn diff<'t>(&self, old: &'t [u8], new: &'t [u8]) -> Result<LineDiff<'t>> {
        line_diff::compare([old, new], || self.check_deadline())
    }

    pub(crate) fn node(&self, id: ObjectId) -> Result<Node> {
        self.check_deadline()?;
        let commit = self.repo.find_commit(id).map_err(|_| HistoryError::Missing(id))?;
        let tree = commit.tree_id().map_err(|_| HistoryError::Missing(id))?.detach();
        let parents = commit.parent_ids().filter(|_| !self.shallow.contains(&id));
        let parents = parents.map(gix::Id::detach).collect();
        Ok(Node { id, tree, parents, time: commit.time().map_or(0, |time| time.seconds) })
    }

    pub(crate) fn tree(&self, id: ObjectId) -> Result<gix::Tree<'a>> {
        self.check_deadline()?;
        self.repo.find_tree(id).map_err(|_| HistoryError::Missing(id))
    }

    pub(crate) fn size(&self, id: ObjectId) -> Result<u64> {
        Ok(self.repo.find_header(id).map_err(|_| HistoryError::Missing(id))?.size())
    }

    pub(crate) fn blob(&self, id: ObjectId) -> Result<Vec<u8>> {
        self.check_deadline()?;
        if self.size(id)? > MAX_BLOB_BYTES {
            return Err(HistoryError::TooLarge("a version of the file is larger than 16 MiB"));
        }
        Ok(self.repo.find_blob(id).map_err(|_| HistoryError::Missing(id))?.take_data())
    }

    /// Returns the entry at a path, which must not be empty.
    pub(crate) fn entry(&self, root: ObjectId, path: &[u8]) -> Result<Found> {
        let (mut directory, mut found) = (Some(root), None);
        for name in path.split(|byte| *byte == b'/') {
            let Some(tree) = directory else { return Ok(None) };
            found = self.child(tree, name)?;
            directory = found.filter(|(mode, _)| mode.is_tree()).map(|(_, id)| id);
        }
        Ok(found)
    }

    /// Returns the entry at a path, if it is a file or a symbolic link.
    pub(crate) fn file(&self, root: ObjectId, path: &[u8]) -> Result<Found> {
        Ok(self.entry(root, path)?.filter(|(mode, _)| mode.is_blob_or_symlink()))
    }

    /// Returns the ID and text of a settings file on the default branch, such as `.mailmap`.
    pub(crate) fn settings(&self, name: &str) -> Option<(ObjectId, String)> {
        let head = ax_git::source::head_commit(self.repo)?;
        let (_, id) = self.file(self.node(head).ok()?.tree, name.as_bytes()).ok()??;
        let text = content::classify(self.blob(id).ok()?, None).ok()?.bytes;
        Some((id, String::from_utf8_lossy(&text).into_owned()))
    }

    fn child(&self, id: ObjectId, name: &[u8]) -> Result<Found> {
        let (key, mut cache) = ((id, BString::from(name)), self.entries.borrow_mut());
        if let Some(found) = cache.get(&key) {
            return Ok(*found);
        }
        let tree = self.tree(id)?;
        let entry = TreeRefIter::from_bytes(&tree.data, id.kind())
            .find(|entry| entry.as_ref().map_or(true, |entry| entry.filename == name))
            .transpose()
            .map_err(|_| HistoryError::Missing(id))?;
        // Some tools write modes such as 040000 and 100664, which git reads as 40000 and 100644.
        let found = entry.map(|entry| (entry.mode.kind().into(), entry.oid.to_owned()));
        if cache.len() >= MAX_CACHED_ENTRIES {
            cache.clear();
        }
        cache.insert(key, found);
        Ok(found)
    }
}
