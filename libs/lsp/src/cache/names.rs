//! Derives safe file names from the untrusted names in a repository.

use super::Origin;
use std::path::PathBuf;

/// File systems allow 255 bytes in a name, and macOS allows 1,024 bytes in a path.
const MAX_NAME_BYTES: usize = 200;
const MAX_PATH_BYTES: usize = 600;

/// Returns the path of a file within its entry. The path cannot leave the entry, and ends with the
/// file's own name, from which editors detect the language.
pub fn relative_path(origin: &Origin) -> PathBuf {
    let repo = origin.repo.rsplit('/').next().unwrap_or_default();
    let mut path = PathBuf::from(safe_name(repo.trim_start_matches('.')));
    let (directories, file) = origin.path.rsplit_once('/').unwrap_or(("", &origin.path));
    if origin.path.len() <= MAX_PATH_BYTES {
        path.extend(directories.split_terminator('/').map(safe_name));
    }
    path.push(safe_name(file));
    // The index holds the cells of a notebook, which an editor could not open as JSON.
    if file.ends_with(".ipynb") {
        path.as_mut_os_string().push(".txt");
    }
    path
}

fn safe_name(name: &str) -> String {
    // An editor would take a directory with `.git` for a checkout, and run git in it.
    if matches!(name, "" | "." | "..") || name.eq_ignore_ascii_case(".git") {
        return format!("_{name}");
    }
    let end = &name[name.ceil_char_boundary(name.len().saturating_sub(MAX_NAME_BYTES))..];
    end.replace(|c: char| c.is_control() || c == '\\', "_")
}
