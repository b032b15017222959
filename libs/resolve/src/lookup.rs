//! The resolver's view of the index.

use std::sync::Arc;

/// A file in a repository. The [`Lookup`] chooses the branch.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FileId {
    /// Repository name.
    pub repo: String,
    /// Path from the repository's root, without a leading slash.
    pub path: String,
}

impl FileId {
    /// Names a file.
    pub fn new(repo: impl Into<String>, path: impl Into<String>) -> Self {
        Self { repo: repo.into(), path: path.into() }
    }

    /// Returns the path of the directory that contains the file; empty for the root.
    pub(crate) fn directory(&self) -> &str {
        self.path.rsplit_once('/').map_or("", |(directory, _)| directory)
    }

    pub(crate) fn file_name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    /// Returns the directory from which `suffix` leads to this file.
    pub(crate) fn root_before(&self, suffix: &str) -> Option<&str> {
        let root = self.path.strip_suffix(suffix)?;
        if root.is_empty() { Some(root) } else { root.strip_suffix('/') }
    }

    /// Follows a relative path from this directory.
    pub(crate) fn join(&self, relative: &str) -> Self {
        let mut parts = Vec::new();
        for part in self.path.split('/').chain(relative.split('/')) {
            match part {
                "" | "." => {}
                ".." => _ = parts.pop(),
                _ => parts.push(part),
            }
        }
        Self::new(&self.repo, parts.join("/"))
    }

    /// Follows a relative path from the directory that contains this file.
    pub(crate) fn sibling(&self, relative: &str) -> Self {
        Self::new(&self.repo, self.directory()).join(relative)
    }

    /// Checks whether this file is in a directory or below it.
    pub(crate) fn is_below(&self, directory: &Self) -> bool {
        let rest = self.path.strip_prefix(&directory.path);
        self.repo == directory.repo
            && (directory.path.is_empty() || rest.is_some_and(|rest| rest.starts_with('/')))
    }
}

/// A position in a file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    /// Line number, starting at 1.
    pub line: u64,
    /// Column in characters, starting at 1.
    pub column: u32,
}

/// A definition in the index.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Candidate {
    /// The file that contains the definition.
    pub file: FileId,
    /// The file's language name; empty when unknown.
    pub language: String,
    /// Symbol kind, such as `function`.
    pub kind: String,
    /// Name of the enclosing definition.
    pub container: Option<String>,
    /// Position of the name.
    pub position: Position,
}

/// Reads the index, with the permissions of the user who made the request. A method that fails
/// returns nothing; the implementation reports the failure. A [`Resolver`](crate::Resolver) makes
/// each distinct call at most once.
pub trait Lookup {
    /// Returns the indexed text of a file, or `None` if there is no such file.
    fn read(&self, file: &FileId) -> Option<Arc<[u8]>>;

    /// Returns the definitions with exactly this name, in one repository or in all. If there are
    /// more than a few hundred, returns those nearest to the file `near`.
    fn definitions(&self, name: &str, repo: Option<&str>, near: &FileId) -> Vec<Candidate>;

    /// Returns up to a few hundred files whose path is `suffix` or ends with `/` and `suffix`, in
    /// one repository or in all.
    fn files(&self, suffix: &str, repo: Option<&str>) -> Vec<FileId>;
}
