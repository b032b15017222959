//! Validates purge requests and reads a registration's list of purged content.

use ax_model::{Code, CodedError, RepoName};
use ax_proto::{cluster::PurgedContent, jobs::Purge};

/// Maximum number of purged paths and blobs per repository. They are stored in its registration.
pub const MAX_PURGED: usize = 1000;
/// Maximum length of a path, in bytes.
const MAX_PATH_BYTES: usize = 1024;

/// Checks whether `path` is the file `target` or is inside the directory `target`.
pub fn is_within(path: &str, target: &str) -> bool {
    path.strip_prefix(target).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the ids of all purged blobs, whether they were given by id or found at a path.
pub fn purged_blobs(purged: &PurgedContent) -> impl Iterator<Item = &String> {
    purged.paths.iter().flat_map(|path| &path.blobs).chain(&purged.blobs)
}

/// Validates a request, and converts its paths and blob ids to the form that the index uses.
pub fn normalize_purge(purge: &Purge) -> Result<Purge, CodedError> {
    RepoName::new(purge.repository.as_str()).map_err(|error| invalid("repository", error))?;
    let num_targets = purge.paths.len() + purge.blobs.len();
    if purge.everything == (num_targets > 0) {
        return Err(invalid(
            "everything",
            "specify either `everything`, or paths or blobs, but not both",
        ));
    }
    if num_targets > MAX_PURGED {
        return Err(invalid(
            "paths",
            format!("a purge must not have more than {MAX_PURGED} paths and blobs"),
        ));
    }
    let paths = purge.paths.iter().map(|path| normalize_path(path)).collect::<Result<_, _>>()?;
    let blobs = purge.blobs.iter().map(|blob| normalize_blob(blob)).collect::<Result<_, _>>()?;
    Ok(Purge { paths, blobs, ..purge.clone() })
}

fn normalize_path(path: &str) -> Result<String, CodedError> {
    let parts: Vec<_> = path.split('/').filter(|part| !matches!(*part, "" | ".")).collect();
    if path.len() > MAX_PATH_BYTES {
        return Err(invalid("paths", format!("a path must not exceed {MAX_PATH_BYTES} bytes")));
    }
    if parts.is_empty() || parts.contains(&"..") {
        let fault = invalid("paths", format!("`{path}` is not a valid repository path"));
        return Err(
            fault.hint("use a path relative to the repository root, such as config/prod.env")
        );
    }
    Ok(parts.join("/"))
}

fn normalize_blob(blob: &str) -> Result<String, CodedError> {
    let id = blob.trim().to_ascii_lowercase();
    if matches!(id.len(), 40 | 64) && id.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return Ok(id);
    }
    let fault = invalid("blobs", "a blob id must have 40 or 64 hex digits");
    Err(fault.hint("`git rev-parse COMMIT:PATH` prints the full id"))
}

fn invalid(field: &str, message: impl ToString) -> CodedError {
    CodedError::new(Code::BadRequest, message.to_string()).in_field(field)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn purge(paths: &[&str], blobs: &[&str]) -> Purge {
        let owned = |all: &[&str]| all.iter().map(|text| (*text).to_owned()).collect();
        let repository = "acme/api".to_owned();
        Purge { repository, paths: owned(paths), blobs: owned(blobs), ..Purge::default() }
    }

    #[test]
    fn paths_and_ids_are_accepted_as_people_type_them() {
        let typed = purge(&["./a//b.env", "/keys/"], &[&format!(" {}\r\n", "AB".repeat(20))]);
        assert_eq!(normalize_purge(&typed), Ok(purge(&["a/b.env", "keys"], &[&"ab".repeat(20)])));
    }

    #[test]
    fn an_empty_argument_never_means_the_whole_repository() {
        for paths in [&[][..], &[""], &["/"], &["."], &["a/.."]] {
            assert!(normalize_purge(&purge(paths, &[])).is_err(), "{paths:?}");
        }
        assert_eq!(normalize_purge(&purge(&[], &["abc123"])).unwrap_err().field, "blobs");
        assert!(normalize_purge(&Purge { everything: true, ..purge(&["a"], &[]) }).is_err());
    }

    #[test]
    fn folder_does_not_contain_paths_that_only_share_its_prefix() {
        assert!(is_within("keys", "keys") && is_within("keys/a", "keys"));
        assert!(!is_within("keys.rs", "keys") && !is_within("a/keys", "keys"));
    }
}
