//! Links to repositories and files on their code hosts.

use crate::{
    hosts::{DEFAULT_LINKS, HOSTS, OTHER_SITES, by_kind},
    links::{CloneUrl, Links},
};
use ax_proto::connections::ConnectionSettings;

/// A repository's page on its code host.
pub struct Site {
    /// The host name.
    pub host: String,
    /// The page's URL.
    pub address: String,
    /// Whether the host is a service such as github.com, whose kind is certain without a connection.
    pub is_public_service: bool,
    links: &'static Links,
}

/// A link to a file on its code host.
pub struct HostLink {
    /// The host name.
    pub host: String,
    /// The file's URL.
    pub address: String,
    /// The URL suffix that selects lines, with the placeholders `FROM` and `TO`.
    pub lines: String,
}

impl Site {
    /// Returns `None` if `source` is not a remote. If `connection` names no kind of host, the kind
    /// is detected from `source`.
    pub fn new(source: &str, connection: &ConnectionSettings) -> Option<Self> {
        let mut url = CloneUrl::parse(source)?;
        let service = HOSTS.iter().find_map(|host| {
            let name = host.api.public_url()?.strip_prefix("https://")?;
            (url.host == name || host.links.ssh_hosts.contains(&&*url.host)).then_some((host, name))
        });
        let links = if let Some((host, name)) = service {
            url.host = name.to_owned();
            &host.links
        } else {
            by_kind(&connection.kind).map_or_else(|| detect(&url), |host| &host.links)
        };
        let address = (links.repository)(&url, connection.url.trim_end_matches('/'));
        Some(Self { host: url.host, address, is_public_service: service.is_some(), links })
    }

    /// Returns the link to a percent-encoded path, or `None` if the commit is unknown.
    pub fn file(&self, commit: &str, path: &str) -> Option<HostLink> {
        let Links { file, lines, markdown_source, .. } = *self.links;
        let source = if path.to_ascii_lowercase().ends_with(".md") { markdown_source } else { "" };
        let file = file.replace("{commit}", commit).replace("{path}", path);
        (!commit.is_empty()).then(|| HostLink {
            host: self.host.clone(),
            address: format!("{}{file}", self.address),
            lines: format!("{source}{lines}"),
        })
    }
}

fn detect(url: &CloneUrl) -> &'static Links {
    let mut all = OTHER_SITES.iter().chain(HOSTS.iter().map(|host| &host.links));
    let named =
        all.clone().find(|links| links.host_names.iter().any(|name| url.host.contains(name)));
    named.or_else(|| all.find(|links| (links.recognises)(url))).unwrap_or(DEFAULT_LINKS)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(source: &str, settings: &ConnectionSettings, path: &str) -> String {
        let link = Site::new(source, settings).and_then(|site| site.file("c0", path));
        link.map(|link| link.address + &link.lines).unwrap_or_default()
    }

    #[test]
    fn every_transport_of_a_host_gives_the_same_link() {
        let cases = [
            (
                "https://me@GitHub.com/a/b.git git@github.com:a/b ssh://git@ssh.github.com:443/a/b",
                "https://github.com/a/b/blob/c0/x%23.c#LFROM-LTO",
            ),
            (
                "https://gitlab.com/scm/g/b git+ssh://git@altssh.gitlab.com:443/scm/g/b.git",
                "https://gitlab.com/scm/g/b/-/blob/c0/x%23.c#LFROM-TO",
            ),
            ("ssh://git@gitea.x:22/a/b", "https://gitea.x/a/b/src/commit/c0/x%23.c#LFROM-LTO"),
            (
                "https://bitbucket.org/a/b git@bitbucket.org:a/b.git",
                "https://bitbucket.org/a/b/src/c0/x%23.c#lines-FROM:TO",
            ),
            (
                "https://bitbucket.x/scm/p/b.git ssh://git@bitbucket.x:2222/p/b.git",
                "https://bitbucket.x/projects/p/repos/b/browse/x%23.c?at=c0#FROM-TO",
            ),
            (
                "https://h/scm/~ann/b.git ssh://git@h:7999/~ann/b.git",
                "https://h/users/ann/repos/b/browse/x%23.c?at=c0#FROM-TO",
            ),
            (
                "http://h:81/git/scm/p/b",
                "http://h:81/git/projects/p/repos/b/browse/x%23.c?at=c0#FROM-TO",
            ),
            (
                "https://o@dev.azure.com/o/p/_git/b git@ssh.dev.azure.com:v3/o/p/b \
                 o@vs-ssh.visualstudio.com:v3/o/p/b",
                "https://dev.azure.com/o/p/_git/b?path=/x%23.c&version=GCc0&line=FROM&lineEnd=TO&lineStartColumn=1&lineEndColumn=999",
            ),
            (
                "https://h/c/p/_git/b ssh://h:22/c/p/_ssh/b",
                "https://h/c/p/_git/b?path=/x%23.c&version=GCc0&line=FROM&lineEnd=TO&lineStartColumn=1&lineEndColumn=999",
            ),
            (
                "https://x.googlesource.com/b https://x.googlesource.com/a/b",
                "https://x.googlesource.com/b/+/c0/x%23.c#FROM",
            ),
            (
                "https://gerrit.x/a/p/b ssh://me@gerrit.x:29418/p/b",
                "https://gerrit.x/plugins/gitiles/p/b/+/c0/x%23.c#FROM",
            ),
            ("git@git.sr.ht:~a/b", "https://git.sr.ht/~a/b/tree/c0/item/x%23.c#LFROM-TO"),
            ("ssh://[::1]/a/b ssh://[::1]:22/a/b", "https://[::1]/a/b/blob/c0/x%23.c#LFROM-LTO"),
            ("/srv/a:b file:///srv/a javascript://x/y", ""),
        ];
        for (sources, expected) in cases {
            for source in sources.split(' ') {
                let found = link(source, &ConnectionSettings::default(), "x%23.c");
                assert_eq!(found, expected, "{source}");
            }
        }
    }

    #[test]
    fn connection_takes_precedence_over_the_url() {
        for (kind, source, expected) in [
            ("gitlab", "https://h/r/scm/a/b.git", "https://h/r/scm/a/b/-/blob/c0/x#LFROM-TO"),
            ("forgejo", "https://h/r/a/b.git", "https://h/r/a/b/src/commit/c0/x#LFROM-LTO"),
            ("gerrit", "https://h/r/a/b", "https://h/r/plugins/gitiles/b/+/c0/x#FROM"),
            ("list", "https://gitlab.x/a/b", "https://gitlab.x/a/b/-/blob/c0/x#LFROM-TO"),
        ] {
            let (kind, url) = (kind.to_owned(), "https://h/r/".to_owned());
            let settings = ConnectionSettings { kind, url, ..Default::default() };
            assert_eq!(link(source, &settings, "x"), expected);
        }
    }

    #[test]
    fn lines_of_markdown_link_to_the_source_view() {
        let found = link("https://github.com/a/b", &ConnectionSettings::default(), "x.md");
        assert_eq!(found, "https://github.com/a/b/blob/c0/x.md?plain=1#LFROM-LTO");
    }
}
