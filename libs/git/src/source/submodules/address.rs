//! Resolves submodule URLs. They are untrusted, because anyone who can push to the parent controls
//! them.

use crate::source::{SourceLocation, remote::is_same_server};
use gix::{
    Url,
    bstr::{BString, ByteSlice},
    url::Scheme,
};

/// Resolves the URL of a submodule of the repository at `parent`. As in git, URLs that start with
/// `./` or `../` are relative to the parent's URL. The parent's credentials are only sent to the
/// same server. On failure, returns the reason that the submodule is not fetched.
pub fn resolve(parent: &Url, written: &str) -> Result<Url, String> {
    if written.starts_with("./") || written.starts_with("../") {
        let mut url = parent.clone();
        url.path = relative(&parent.path, written).ok_or_else(|| {
            format!("`{written}` cannot be resolved relative to {}", shown(parent))
        })?;
        return Ok(url);
    }
    let mut url = match SourceLocation::parse(written) {
        Ok(SourceLocation::Remote(url)) => *url,
        Ok(SourceLocation::Local(_)) => {
            gix::url::parse(written).map_err(|error| error.to_string())?
        }
        Err(_) => {
            let written = ax_model::without_secrets(written);
            return Err(format!("its URL `{written}` does not use https, ssh or git"));
        }
    };
    if url.scheme == Scheme::File && parent.scheme != Scheme::File {
        return Err("its URL is a local path".to_owned()); // off limits to untrusted committers
    }
    if url.user().is_none() && is_same_server(parent, &url) {
        url.set_user(parent.user().map(str::to_owned));
        url.set_password(parent.password().map(str::to_owned));
    }
    Ok(url)
}

/// Fails unless `url` is on the same host as the registered repository `own`, or on one of `hosts`.
/// Otherwise anyone with push access could make ingest contact any server that it can reach.
pub fn check_host(own: Option<&Url>, url: &Url, hosts: &[String]) -> Result<(), String> {
    let Some(host) = url.host() else { return Ok(()) };
    let is_own = own.and_then(Url::host).is_some_and(|own| own.eq_ignore_ascii_case(host));
    if is_own || hosts.iter().any(|known| known.eq_ignore_ascii_case(host)) {
        return Ok(());
    }
    Err(format!("its host `{host}` is not in `ingest.submodule_hosts`"))
}

/// Resolves a path relative to the parent repository's path. Returns `None` if it escapes the root.
fn relative(parent: &[u8], written: &str) -> Option<BString> {
    let parent = parent.trim_end_with(|c| c == '/');
    let (root, parent) = match parent.strip_prefix(b"/") {
        Some(rest) => ("/", rest),
        None => ("", parent), // as in `host:path`
    };
    let mut parts: Vec<&[u8]> = parent.split(|byte| *byte == b'/').collect();
    for part in written.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()?),
            name => parts.push(name.as_bytes()),
        }
    }
    Some(format!("{root}{}", parts.join(&b'/').as_bstr()).into())
}

fn shown(url: &Url) -> String {
    ax_model::without_secrets(&url.to_bstring().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolved(parent: &str, written: &str) -> Option<String> {
        let parent = gix::url::parse(parent).unwrap();
        resolve(&parent, written).ok().map(|url| url.to_bstring().to_string())
    }

    #[test]
    fn relative_addresses_are_resolved_as_git_does() {
        for (parent, written, expected) in [
            ("https://host/team/app.git", "../lib.git", Some("https://host/team/lib.git")),
            ("https://host/team/app/", "../../other/lib", Some("https://host/other/lib")),
            ("https://host/team/app", "./lib", Some("https://host/team/app/lib")),
            ("git@host:team/app.git", "../lib.git", Some("git@host:team/lib.git")),
            ("git@host:app.git", "../lib.git", Some("git@host:lib.git")),
            ("file:///srv/app", "../lib", Some("file:///srv/lib")),
            ("https://host/app", "../../../evil/x", None),
        ] {
            assert_eq!(resolved(parent, written).as_deref(), expected, "{parent} {written}");
        }
    }

    #[test]
    fn servers_that_nobody_named_are_not_asked() {
        let own = gix::url::parse("https://host/app").unwrap();
        let hosts = ["GitHub.com".to_owned()];
        for (written, expected) in [
            ("https://host/lib", true),
            ("git@HOST:lib", true),
            ("https://github.com/a/b", true),
            ("https://github.com.evil/a/b", false),
            ("http://10.0.0.1/x", false),
        ] {
            let url = gix::url::parse(written).unwrap();
            assert_eq!(check_host(Some(&own), &url, &hosts).is_ok(), expected, "{written}");
        }
    }

    #[test]
    fn the_password_stays_with_its_server() {
        let parent = "https://me:secret@host/app";
        for (written, expected) in [
            ("../lib", Some("https://me:secret@host/lib")),
            ("https://host/lib", Some("https://me:secret@host/lib")),
            ("https://you:own@host/lib", Some("https://you:own@host/lib")),
            ("https://other/lib", Some("https://other/lib")),
            ("http://host/lib", Some("http://host/lib")),
            ("https://host:8443/lib", Some("https://host:8443/lib")),
        ] {
            assert_eq!(resolved(parent, written).as_deref(), expected, "{written}");
        }
    }

    #[test]
    fn nobody_reads_this_machine_or_runs_commands() {
        for written in ["/srv/secret", "file:///srv/secret", "ext::sh -c id", "", "ftp://host/x"] {
            assert_eq!(resolved("https://host/app", written), None, "{written}");
        }
        assert_eq!(resolved("file:///srv/app", "/srv/lib").as_deref(), Some("/srv/lib"));
    }
}
