//! Converts between paths and `file:` URIs.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use std::{
    ffi::OsString,
    os::unix::ffi::{OsStrExt, OsStringExt},
    path::{Path, PathBuf},
};

const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Returns the URI of an absolute path.
pub fn from_path(path: &Path) -> String {
    format!("file://{}", percent_encode(path.as_os_str().as_bytes(), ESCAPED))
}

/// Returns the path of a local file, or `None` for any other URI, such as `untitled:1`.
pub fn to_path(uri: &str) -> Option<PathBuf> {
    let rest = uri.strip_prefix("file:")?;
    let path = rest.strip_prefix("//localhost").or_else(|| rest.strip_prefix("//")).unwrap_or(rest);
    let bytes = percent_decode_str(path).collect();
    path.starts_with('/').then(|| OsString::from_vec(bytes).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn special_characters_survive_a_round_trip() {
        let path = Path::new("/src/a b/é#?%41+.rs");
        assert_eq!(from_path(path), "file:///src/a%20b/%C3%A9%23%3F%2541%2B.rs");
        assert_eq!(to_path(&from_path(path)).as_deref(), Some(path));
    }

    #[test]
    fn only_local_files_have_a_path() {
        for uri in ["file:/a", "file:///a", "file://localhost/a"] {
            assert_eq!(to_path(uri), Some("/a".into()), "{uri}");
        }
        for uri in ["untitled:1", "file://host/a", "file://", "git:/a"] {
            assert_eq!(to_path(uri), None, "{uri}");
        }
    }
}
