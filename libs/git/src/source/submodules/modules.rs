//! Reads the submodules of a tree from `.gitmodules` and from the tree's entries.

use crate::{
    SourceError,
    source::tree_store,
    tree_diff::{OdbTrees, TreeEntry, TreeMode, Trees, read_verified},
};
use ax_model::FileKind;
use gix::{
    ObjectId,
    bstr::{BStr, BString, ByteSlice},
    objs::Kind,
};
use std::{
    collections::{BTreeMap, HashSet},
    path::{Component, Path},
};

/// Maximum size of a `.gitmodules` file, in bytes.
const MAX_BYTES: u64 = 4 << 20;
/// A submodule in a deeper directory is not read, which bounds the recursion of grafting.
const MAX_PATH_DEPTH: usize = 256;

/// A submodule in a tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Module {
    /// Submodule name, which is also its path under `.git/modules`.
    pub name: String,
    /// Path in the tree.
    pub path: BString,
    /// URL as written, which may be relative to the parent's URL.
    pub url: String,
    /// Commit recorded in the tree.
    pub commit: ObjectId,
}

/// Returns the submodules that are both declared in `.gitmodules` and present in a root tree.
/// Returns none if the tree or the file cannot be read.
pub fn modules(repo: &gix::Repository, root: ObjectId) -> Vec<Module> {
    let Some(file) = described(repo, root) else { return Vec::new() };
    let module = |name: &BStr| {
        let path = file.path(name).ok().filter(|it| it.split_str("/").count() <= MAX_PATH_DEPTH)?;
        let url = file.config().string_by("submodule", Some(name), "url").unwrap_or_default();
        let commit = commit_at(repo, root, path.as_bstr())?;
        let (name, url) = (name.to_str().ok()?.to_owned(), url.to_str_lossy().into_owned());
        is_below(&name).then_some(Module { name, path, url, commit })
    };
    file.names().filter_map(module).collect()
}

/// Parses the `.gitmodules` of a root tree. As in git, a symlink with that name is ignored.
fn described(repo: &gix::Repository, root: ObjectId) -> Option<gix::submodule::File> {
    let is_file = |entry: &TreeEntry| {
        entry.name == ".gitmodules"
            && matches!(entry.mode, TreeMode::File(FileKind::Regular | FileKind::Executable))
    };
    let entry = OdbTrees(repo).tree(root).ok()?.into_iter().find(is_file)?;
    repo.find_header(entry.id).ok().filter(|header| header.size() <= MAX_BYTES)?;
    let bytes = read_verified(repo, entry.id, Kind::Blob).ok()?;
    gix::submodule::File::from_bytes(&bytes, None, &gix::config::File::default()).ok()
}

/// Checks that a name is a relative path that cannot escape its directory. Trees are untrusted.
fn is_below(name: &str) -> bool {
    let mut parts = Path::new(name).components().peekable();
    parts.peek().is_some() && parts.all(|part| matches!(part, Component::Normal(_)))
}

fn commit_at(repo: &gix::Repository, root: ObjectId, path: &BStr) -> Option<ObjectId> {
    let mut tree = root;
    let mut names = path.split(|byte| *byte == b'/').peekable();
    while let Some(name) = names.next() {
        let entries = OdbTrees(repo).tree(tree).ok()?;
        let entry = entries.into_iter().find(|entry| entry.name == name)?;
        match (entry.mode, names.peek()) {
            (TreeMode::Directory, Some(_)) => tree = entry.id,
            (TreeMode::File(FileKind::Submodule), None) => return Some(entry.id),
            _ => return None,
        }
    }
    None
}

/// Checks whether every tree under `root` can be read.
pub fn is_whole(repo: &gix::Repository, root: ObjectId) -> bool {
    let (mut seen, mut todo) = (HashSet::from([root]), vec![root]);
    while let Some(tree) = todo.pop() {
        let Ok(entries) = OdbTrees(repo).tree(tree) else { return false };
        let below = entries.iter().filter(|entry| entry.mode == TreeMode::Directory);
        todo.extend(below.map(|entry| entry.id).filter(|id| seen.insert(*id)));
    }
    true
}

/// Replaces submodule entries in the tree `root` of `from` with trees. Writes new trees to `to`.
pub fn graft(
    from: &gix::Repository,
    to: &gix::Repository,
    root: ObjectId,
    grafts: &BTreeMap<BString, ObjectId>,
) -> Result<ObjectId, SourceError> {
    let grafts: Vec<_> = grafts.iter().map(|(path, tree)| (path.as_slice(), *tree)).collect();
    graft_below(from, to, root, &grafts)
}

/// Applies grafts within one directory. The paths are relative to that directory.
fn graft_below(
    from: &gix::Repository,
    to: &gix::Repository,
    tree: ObjectId,
    grafts: &[(&[u8], ObjectId)],
) -> Result<ObjectId, SourceError> {
    let mut entries =
        OdbTrees(from).tree(tree).map_err(|error| SourceError::Corrupt(error.to_string()))?;
    for entry in &mut entries {
        if entry.mode == TreeMode::Directory {
            let below =
                |(path, tree): &(_, ObjectId)| Some((relative_path(path, &entry.name)?, *tree));
            let below: Vec<(&[u8], ObjectId)> = grafts.iter().filter_map(below).collect();
            if !below.is_empty() {
                entry.id = graft_below(from, to, entry.id, &below)?;
            }
        } else if let Some((_, tree)) = grafts.iter().find(|(path, _)| *path == *entry.name) {
            (entry.mode, entry.id) = (TreeMode::Directory, *tree);
        }
    }
    tree_store::write(to, &entries)
}

/// Returns `path` relative to the directory `name`, or `None` if it is outside that directory.
fn relative_path<'a>(path: &&'a [u8], name: &BString) -> Option<&'a [u8]> {
    path.strip_prefix(name.as_slice())?.strip_prefix(b"/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stays_below_its_folder() {
        for (name, is_fine) in [
            ("libs/sub", true),
            ("a..b", true),
            ("", false),
            ("..", false),
            ("a/../../b", false),
            ("/etc", false),
        ] {
            assert_eq!(is_below(name), is_fine, "{name}");
        }
    }
}
