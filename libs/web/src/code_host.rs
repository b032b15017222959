//! Links to files on their code hosts. The host type is detected from the URL; GitHub is the
//! default.

use crate::html::encoded;

/// A link to a file on its code host.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct HostLink {
    pub(super) host: String,
    pub(super) address: String,
    /// The URL suffix that selects lines, with the placeholders `FROM` and `TO`.
    pub(super) lines: &'static str,
}

/// Returns the link, or `None` if the repository is not a remote or the commit is unknown.
pub(super) fn link(source: &str, commit: &str, path: &str) -> Option<HostLink> {
    let (scheme, host, repo) = parts(source).filter(|_| !commit.is_empty())?;
    let (repo, path) = (repo.trim_matches('/').trim_end_matches(".git"), encoded(path));
    let is = |kinds: &[&str]| kinds.iter().any(|kind| host.contains(kind));
    let (file, lines) = match repo.strip_prefix("scm/").and_then(|it| it.split_once('/')) {
        Some((project, name)) => {
            (format!("projects/{project}/repos/{name}/browse/{path}?at={commit}"), "#FROM-TO")
        }
        _ if repo.contains("/_git/") => (
            format!("{repo}?path=/{path}&version=GC{commit}"),
            "&line=FROM&lineEnd=TO&lineStartColumn=1&lineEndColumn=999",
        ),
        _ if is(&["gitlab"]) => (format!("{repo}/-/blob/{commit}/{path}"), "#LFROM-TO"),
        _ if is(&["bitbucket"]) => (format!("{repo}/src/{commit}/{path}"), "#lines-FROM:TO"),
        _ if is(&["gitea", "forgejo", "codeberg"]) => {
            (format!("{repo}/src/commit/{commit}/{path}"), "#LFROM-LTO")
        }
        _ if is(&["googlesource"]) => (format!("{repo}/+/{commit}/{path}"), "#FROM"),
        _ => (format!("{repo}/blob/{commit}/{path}"), "#LFROM-LTO"),
    };
    Some(HostLink { host: host.to_owned(), address: format!("{scheme}://{host}/{file}"), lines })
}

/// Splits a clone URL into the scheme and host of the web site, and the repository path.
fn parts(source: &str) -> Option<(&str, &str, &str)> {
    let (scheme, (host, repo)) = match source.split_once("://") {
        Some((scheme, rest)) => (scheme, rest.split_once('/')?),
        None => ("ssh", source.split_once(':').filter(|(host, _)| !host.contains('/'))?),
    };
    let host = host.rsplit('@').next()?;
    match scheme {
        "http" | "https" => Some((scheme, host, repo)),
        "ssh" | "git" => Some(("https", host.split(':').next()?, repo)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_host_gets_its_url_format() {
        for (source, expected) in [
            ("https://me@github.com/a/b.git", "https://github.com/a/b/blob/c0/x%23.c#LFROM-LTO"),
            ("git@gitlab.com:a/g/b.git", "https://gitlab.com/a/g/b/-/blob/c0/x%23.c#LFROM-TO"),
            ("ssh://git@gitea.x:22/a/b", "https://gitea.x/a/b/src/commit/c0/x%23.c#LFROM-LTO"),
            ("https://bitbucket.org/a/b", "https://bitbucket.org/a/b/src/c0/x%23.c#lines-FROM:TO"),
            ("http://h:81/scm/p/b", "http://h:81/projects/p/repos/b/browse/x%23.c?at=c0#FROM-TO"),
            ("https://a.googlesource.com/b", "https://a.googlesource.com/b/+/c0/x%23.c#FROM"),
            (
                "https://h/p/_git/b",
                "https://h/p/_git/b?path=/x%23.c&version=GCc0&line=FROM&lineEnd=TO&lineStartColumn=1&lineEndColumn=999",
            ),
            ("/srv/a:b", ""),
            ("file:///srv/a", ""),
            ("javascript://x/y", ""),
        ] {
            let found = link(source, "c0", "x#.c").map(|it| it.address + it.lines);
            assert_eq!(found.unwrap_or_default(), expected);
        }
    }
}
