//! The conventions of git that both the client and the server need.

use std::path::Path;

/// The prefix of a tag's full name.
pub const TAG_PREFIX: &str = "refs/tags/";

/// Checks whether `path` looks like a git repository, either bare or with a worktree.
pub fn is_repository(path: &Path) -> bool {
    path.join(".git").exists() || (path.join("HEAD").is_file() && path.join("objects").is_dir())
}

/// Checks whether a repository's source is a local path, and not a URL.
pub fn is_local_path(source: &str) -> bool {
    !source.is_empty() && !source.contains("://") && !source.contains("::") && !is_scp_like(source)
}

/// Checks for the scp-style forms `host:path` and `user@host:path`, with a colon before any slash.
fn is_scp_like(source: &str) -> bool {
    source.split_once(':').is_some_and(|(host, path)| {
        !host.is_empty() && !path.is_empty() && !host.contains('/') && !host.starts_with('.')
    })
}
