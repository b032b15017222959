//! Repository names and document keys.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Maximum length of a repository name or path, in bytes. Keeps Kafka keys and index terms small.
pub const MAX_KEY_PART_BYTES: usize = 4096;

/// The reason a name cannot be used in a key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKey {
    /// The repository name is empty.
    #[error("a repository name must not be empty")]
    EmptyRepo,
    /// A part contains a NUL byte, which is the key separator.
    #[error("a repository name or path must not contain a NUL byte")]
    Nul,
    /// A part is longer than 4,096 bytes.
    #[error("repository name or path is {num_bytes} bytes long, which is over the limit of 4096")]
    TooLong {
        /// The actual length in bytes.
        num_bytes: usize,
    },
    /// A repository name contains a control character. A line break could forge lines of output.
    #[error("a repository name must not contain control characters")]
    Control,
    /// A slash-separated component of a repository name is empty, `.` or `..`.
    #[error("the slash-separated parts of a repository name must not be empty, `.` or `..`")]
    BadPart,
    /// An encoded key has no separator, or is not valid UTF-8.
    #[error("malformed key: expected `repo NUL path` in UTF-8")]
    Malformed,
}

/// A repository name that is unique within a cluster, such as `github.com/acme/api` or the value of
/// `--name`. It contains no control characters, and no slash-separated component is empty, `.` or
/// `..`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct RepoName(String);

impl RepoName {
    /// Validates and wraps a name.
    pub fn new(name: impl Into<String>) -> Result<Self, InvalidKey> {
        let name = name.into();
        if name.is_empty() {
            return Err(InvalidKey::EmptyRepo);
        }
        check_part(&name)?;
        if name.chars().any(char::is_control) {
            return Err(InvalidKey::Control);
        }
        let mut parts = name.as_bytes().split(|byte| *byte == b'/');
        if parts.any(|part| matches!(part, b"" | b"." | b"..")) {
            return Err(InvalidKey::BadPart);
        }
        Ok(Self(name))
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for RepoName {
    type Error = InvalidKey;
    fn try_from(name: String) -> Result<Self, InvalidKey> {
        Self::new(name)
    }
}

impl From<RepoName> for String {
    fn from(name: RepoName) -> Self {
        name.0
    }
}

impl std::borrow::Borrow<str> for RepoName {
    fn borrow(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for RepoName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Identifies a document: one path in one repository, across all branches.
///
/// The empty path is the repository's own key, used for its [`crate::RepositoryInfo`] and its
/// deletion. Keys are encoded as `repo NUL path`, so all keys in a repository share a prefix and
/// sort together.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DocKey {
    /// The repository.
    pub repo: RepoName,
    /// The `/`-separated path relative to the repository root, with no leading slash.
    pub path: String,
}

impl DocKey {
    /// Validates the path and creates a key.
    pub fn new(repo: RepoName, path: impl Into<String>) -> Result<Self, InvalidKey> {
        let path = path.into();
        check_part(&path)?;
        Ok(Self { repo, path })
    }

    /// Returns the key of the repository itself.
    pub fn for_repo(repo: RepoName) -> Self {
        Self { repo, path: String::new() }
    }

    /// Checks whether this is the repository's own key.
    pub fn is_repo(&self) -> bool {
        self.path.is_empty()
    }

    /// Encodes the key as `repo NUL path`.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.repo.0.len() + 1 + self.path.len());
        bytes.extend_from_slice(self.repo.0.as_bytes());
        bytes.push(0);
        bytes.extend_from_slice(self.path.as_bytes());
        bytes
    }

    /// Decodes a key produced by [`DocKey::encode`].
    pub fn decode(bytes: &[u8]) -> Result<Self, InvalidKey> {
        let text = std::str::from_utf8(bytes).map_err(|_| InvalidKey::Malformed)?;
        let end = bytes.iter().position(|byte| *byte == 0).ok_or(InvalidKey::Malformed)?;
        Self::new(RepoName::new(&text[..end])?, &text[end + 1..])
    }

    /// Returns the prefix shared by all encoded keys in `repo`.
    pub fn repo_prefix(repo: &RepoName) -> Vec<u8> {
        Self::for_repo(repo.clone()).encode()
    }
}

impl fmt::Display for DocKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.repo, self.path)
    }
}

fn check_part(part: &str) -> Result<(), InvalidKey> {
    if part.len() > MAX_KEY_PART_BYTES {
        return Err(InvalidKey::TooLong { num_bytes: part.len() });
    }
    // This runs for every file in a response, and `contains` is slow on short strings.
    if part.bytes().fold(false, |any, byte| any | (byte == 0)) {
        return Err(InvalidKey::Nul);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encodes_and_decodes() {
        let key = DocKey::new(RepoName::new("a/b").unwrap(), "src/é.rs").unwrap();
        assert_eq!(key.encode(), "a/b\0src/é.rs".as_bytes());
        assert_eq!(DocKey::decode(&key.encode()), Ok(key));
    }

    #[test]
    fn refuses_what_would_break_the_order() {
        assert_eq!(RepoName::new(""), Err(InvalidKey::EmptyRepo));
        assert_eq!(RepoName::new("a\0b"), Err(InvalidKey::Nul));
        assert_eq!(DocKey::decode(b"no separator"), Err(InvalidKey::Malformed));
        assert_eq!(DocKey::decode(b"a\0\xff"), Err(InvalidKey::Malformed));
        let long = "x".repeat(MAX_KEY_PART_BYTES + 1);
        assert_eq!(RepoName::new(long), Err(InvalidKey::TooLong { num_bytes: 4097 }));
    }

    #[test]
    fn names_that_climb_or_forge_lines_are_refused() {
        for name in ["a\nb", "a\u{1b}[31m", "a\u{9b}b"] {
            assert_eq!(RepoName::new(name), Err(InvalidKey::Control), "{name:?}");
        }
        for name in ["../../x", "x/../y", ".", "./x", "/x", "x/", "a//b"] {
            assert_eq!(RepoName::new(name), Err(InvalidKey::BadPart), "{name:?}");
        }
        for name in ["github.com/acme/api", "host:22/a b/c", "...", ".github", "é"] {
            assert!(RepoName::new(name).is_ok(), "{name:?}");
        }
    }

    #[test]
    fn keys_of_one_repository_share_a_prefix_that_no_other_has() {
        let prefix = DocKey::repo_prefix(&RepoName::new("a").unwrap());
        let other = DocKey::new(RepoName::new("ab").unwrap(), "x").unwrap();
        assert!(!other.encode().starts_with(&prefix));
    }
}
