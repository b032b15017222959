//! Parses a registration's source, which is a local path or a URL.

use crate::SourceError;
use ax_model::without_secrets;
use gix::url::Scheme;
use std::path::PathBuf;

/// A parsed source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SourceLocation {
    /// A path, which is read in place.
    Local(PathBuf),
    /// A URL, which is mirrored.
    Remote(Box<gix::Url>),
}

impl SourceLocation {
    /// Parses `https://…`, `http://…`, `ssh://…`, `git://…`, `file://…`, `user@host:path`, or a
    /// path. Other schemes are rejected, because git's remote helpers run commands.
    pub fn parse(source: &str) -> Result<Self, SourceError> {
        let refuse = |why: String| SourceError::BadRegistration(format!("source: {why}"));
        if source.is_empty() || source.contains('\0') {
            return Err(refuse("expected a path or a URL".into()));
        }
        if ax_common::git::is_local_path(source) {
            return Ok(Self::Local(PathBuf::from(source)));
        }
        let url = gix::url::parse(source).map_err(|error| {
            refuse(format!("invalid URL: {}", without_secrets(&error.to_string())))
        })?;
        match url.scheme {
            Scheme::Https | Scheme::Http | Scheme::Ssh | Scheme::Git | Scheme::File => {
                Ok(Self::Remote(Box::new(url)))
            }
            _ => {
                Err(refuse("unsupported URL scheme; expected https, http, ssh, git or file".into()))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_remote(source: &str) -> bool {
        matches!(SourceLocation::parse(source).unwrap(), SourceLocation::Remote(_))
    }

    #[test]
    fn paths_and_urls() {
        for local in ["/srv/git/a.git", "repo", "./a:b", "../x", "a/b:c", "~/x"] {
            assert!(!is_remote(local), "{local}");
        }
        for remote in [
            "https://example.org/a.git",
            "ssh://git@example.org:22/a",
            "git@example.org:a/b.git",
            "file:///srv/git/a.git",
            "git://example.org/a",
        ] {
            assert!(is_remote(remote), "{remote}");
        }
    }

    #[test]
    fn commands_are_refused() {
        for bad in ["ext::sh -c id", "ext://sh", "ftp://example.org/a", "", "a\0b"] {
            assert!(SourceLocation::parse(bad).is_err(), "{bad}");
        }
    }
}
