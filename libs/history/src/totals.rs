//! Adds up a count over all files of a commit.
//!
//! The counts of files and directories are cached for the whole process. Successive commits share
//! most directories, so only the first commit is read in full. A request that runs out of time also
//! leaves its progress in the cache, and the next request continues from there.

use crate::{Entry, Graph, HistoryError};
use ax_model::{CodedError, ContentHash};
use gix::{
    ObjectId,
    objs::{TreeRefIter, tree::EntryMode},
};
use quick_cache::sync::Cache;
use std::sync::LazyLock;

/// Number of cached counts, which take about 100 bytes each.
const MAX_CACHED: usize = 250_000;
/// Maximum directory depth, which bounds the recursion.
const MAX_DEPTH: usize = 256;

static CACHE: LazyLock<Cache<ContentHash, Totals>> = LazyLock::new(|| Cache::new(MAX_CACHED));

/// Numbers of matching files and lines.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Totals {
    /// Number of matching files.
    pub num_files: u64,
    /// Number of matching lines.
    pub num_lines: u64,
}

/// Counts the matches in single files.
pub trait Counter {
    /// Returns a hash of everything that affects a count, apart from the file's path and content.
    fn context(&self) -> ContentHash;

    /// Checks whether to look into a directory.
    fn has_directory(&self, path: &[u8]) -> bool;

    /// Counts the matches in a file or a symbolic link.
    fn count(&mut self, file: &Entry) -> Result<Totals, CodedError>;
}

/// Adds up the counts of all files in `commit`. Submodules are not entered.
pub fn totals(
    graph: &Graph<'_>,
    commit: ObjectId,
    counter: &mut dyn Counter,
) -> Result<Totals, CodedError> {
    let mode = gix::objs::tree::EntryKind::Tree.into();
    let root = Entry { path: "".into(), mode, id: graph.root_tree(commit)? };
    Walk { graph, context: counter.context(), counter }.cached(&root, 0)
}

struct Walk<'a> {
    graph: &'a Graph<'a>,
    context: ContentHash,
    counter: &'a mut dyn Counter,
}

impl Walk<'_> {
    fn cached(&mut self, entry: &Entry, depth: usize) -> Result<Totals, CodedError> {
        let is_link = [u8::from(entry.mode.is_link())];
        let parts = [&self.context.0[..], entry.id.as_bytes(), &is_link, &entry.path];
        let key = ContentHash::of(&parts.concat());
        if let Some(known) = CACHE.get(&key) {
            return Ok(known);
        }
        let totals = if entry.mode.is_tree() {
            self.directory(entry, depth)?
        } else {
            self.counter.count(entry)?
        };
        // A search that the deadline interrupted has a wrong count.
        self.graph.check_deadline()?;
        CACHE.insert(key, totals);
        Ok(totals)
    }

    fn directory(&mut self, directory: &Entry, depth: usize) -> Result<Totals, CodedError> {
        if depth > MAX_DEPTH {
            return Err(HistoryError::TooLarge("the directories are nested too deeply").into());
        }
        let (id, mut sum) = (directory.id, Totals::default());
        let slash: &[u8] = if directory.path.is_empty() { b"" } else { b"/" };
        for child in TreeRefIter::from_bytes(&self.graph.tree(id)?.data, id.kind()) {
            let child = child.map_err(|_| HistoryError::Missing(id))?;
            let path = [&directory.path[..], slash, child.filename].concat();
            let mode = EntryMode::from(child.mode.kind());
            if mode.is_commit() || mode.is_tree() && !self.counter.has_directory(&path) {
                continue;
            }
            let entry = Entry { path: path.into(), mode, id: child.oid.to_owned() };
            let Totals { num_files, num_lines } = self.cached(&entry, depth + 1)?;
            sum.num_files += num_files;
            sum.num_lines += num_lines;
        }
        Ok(sum)
    }
}
