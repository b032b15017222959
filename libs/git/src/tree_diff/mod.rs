//! Reads and compares the trees of branches.

mod path;
mod trees;
mod walk;

pub use path::{git_path, key_path};
pub use trees::{OdbTrees, TreeEntry, TreeError, TreeMode, Trees, read_verified};
pub use walk::{Item, OldRoots, PathChange, Roots, WalkError, WalkLimits, walk};
