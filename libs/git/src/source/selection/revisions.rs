//! Applies a repository's path rules to commits that are read without being indexed.

use super::{
    Patterns, Selection, Verdict,
    prune::{ignore_file, read_patterns},
};
use crate::SourceError;
use ax_proto::cluster::PathRules;
use gix::ObjectId;

/// The registration's globs, together with the ignore files of several commits.
#[derive(Debug)]
pub struct PathSelection {
    selection: Selection,
    ignore_files: Vec<Patterns>,
    ids: Vec<ObjectId>,
}

impl PathSelection {
    /// Reads the ignore files in the root `trees`. A path is left out if any of them excludes it.
    ///
    /// # Errors
    ///
    /// Fails if an ignore file cannot be read.
    pub fn new(
        repo: &gix::Repository,
        rules: &PathRules,
        trees: &[ObjectId],
    ) -> Result<Self, SourceError> {
        let mut ids: Vec<_> = trees.iter().filter_map(|tree| ignore_file(repo, *tree)).collect();
        ids.sort();
        ids.dedup();
        let mut ignore_files =
            ids.iter().map(|id| read_patterns(repo, *id)).collect::<Result<Vec<_>, _>>()?;
        if ignore_files.is_empty() {
            ignore_files.push(Patterns::default()); // the exclude globs still apply
        }
        Ok(Self { selection: Selection::new(rules), ignore_files, ids })
    }

    /// Returns the blob IDs of the ignore files.
    pub fn ignore_file_ids(&self) -> &[ObjectId] {
        &self.ids
    }

    /// Checks whether a file is selected, including all directories above it.
    pub fn has_file(&self, path: &[u8]) -> bool {
        let mut slashes = (0..path.len()).filter(|at| path[*at] == b'/');
        slashes.all(|slash| self.has_directory(&path[..slash]))
            && !self.excludes(path, false)
            && self.selection.includes(path)
    }

    /// Checks whether a directory can have selected files, if its parent directory can.
    pub fn has_directory(&self, path: &[u8]) -> bool {
        !self.excludes(path, true)
    }

    fn excludes(&self, path: &[u8], is_dir: bool) -> bool {
        self.ignore_files.iter().any(|own| {
            matches!(self.selection.verdict(own, path, is_dir), Some(Verdict::Exclude(_)))
        })
    }
}
