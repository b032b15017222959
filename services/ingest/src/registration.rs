//! Validates a registration before it is saved. An unreachable remote or a missing path is
//! accepted, because it may become available later.

use ax_git::source::{SourceLocation, compile_branches};
use ax_model::{Code, CodedError, RepoName};
use ax_proto::cluster::Registration;

/// Rejects a registration that can never be synced. The error is AX-A001 and identifies the field.
pub fn check_registration(registration: &Registration) -> Result<(), CodedError> {
    RepoName::new(registration.name.as_str())
        .map_err(|error| bad("name", error.to_string()).hint("choose another name"))?;
    check_source(&registration.source)?;
    compile_branches(&registration.branches)
        .map_err(|error| {
            bad("branches", error.to_string()).hint("use glob patterns, such as release/*")
        })
        .map(drop)
}

fn check_source(source: &str) -> Result<(), CodedError> {
    if source.chars().any(char::is_control) {
        return Err(bad("source", "the source contains control characters".to_owned()));
    }
    let place = SourceLocation::parse(source)
        .map_err(|error| bad("source", error.to_string()).hint(WANTED))?;
    match place {
        SourceLocation::Local(path) if !path.is_absolute() => {
            let message = format!("`{}` is not an absolute path", path.display());
            Err(bad("source", message).hint("specify an absolute path on the ingest node"))
        }
        SourceLocation::Remote(url) if url.scheme != gix::url::Scheme::File && no_host(&url) => {
            Err(bad("source", "the URL has no host".to_owned()).hint(WANTED))
        }
        SourceLocation::Local(_) | SourceLocation::Remote(_) => Ok(()),
    }
}

const WANTED: &str = "expected https://host/path, ssh://user@host/path, user@host:path, \
                      file:///path, or an absolute path";

fn no_host(url: &gix::Url) -> bool {
    url.host().is_none_or(str::is_empty)
}

fn bad(field: &str, message: String) -> CodedError {
    CodedError::new(Code::BadRequest, message).in_field(field)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(name: &str, source: &str, branch: &str) -> Result<(), CodedError> {
        check_registration(&Registration {
            name: name.to_owned(),
            source: source.to_owned(),
            branches: vec![branch.to_owned()],
            ..Default::default()
        })
    }

    #[test]
    fn valid_registration_is_accepted() {
        for source in [
            "https://example.org/a.git",
            "https://user:pass@example.org:8443/a",
            "ssh://git@example.org:22/a",
            "git@example.org:a/b.git",
            "file:///srv/git/a.git",
            "/srv/git/a.git",
            "/",
        ] {
            assert_eq!(check("a", source, "release/*"), Ok(()), "{source}");
        }
    }

    #[test]
    fn invalid_registration_is_rejected_with_the_field_name() {
        for (name, source, branch, field) in [
            ("a", "ext::sh -c id", "*", "source"),
            ("a", "ftp://x/y", "*", "source"),
            ("a", "https://", "*", "source"),
            ("a", "https:///path", "*", "source"),
            ("a", "relative/path", "*", "source"),
            ("a", "", "*", "source"),
            ("a", "/srv/a\nb", "*", "source"),
            ("a", "/srv/a", "[", "branches"),
            ("a\nb", "/srv/a", "*", "name"),
            ("../../x", "/srv/a", "*", "name"),
            ("", "/srv/a", "*", "name"),
        ] {
            let fault = check(name, source, branch).unwrap_err();
            assert_eq!((fault.code, fault.field.as_str()), (Code::BadRequest, field), "{source}");
        }
        let fault = check("a", "ftp://u:sekret@h/x", "*").unwrap_err();
        assert!(!format!("{fault:?}").contains("sekret"), "{fault:?}");
    }
}
