//! Links to repositories and files on their code hosts.
//!
//! The kind of host comes from the repository's connection. Without a connection, it is detected
//! from the clone URL, and GitHub is the default.

use crate::html::encoded;
use ax_http_api::HttpState;
use ax_proto::{connections::ConnectionSettings, search::Repository};
use std::time::Duration;

/// Time limit for reading a connection, so that pages load while the coordination store is down.
const LOOKUP_TIME: Duration = Duration::from_millis(500);
/// Hosts whose kind is certain without a connection.
const PUBLIC_HOSTS: [&str; 4] = ["github.com", "gitlab.com", "bitbucket.org", "dev.azure.com"];

/// A repository's page on its code host.
pub(super) struct Site {
    kind: Kind,
    pub(super) host: String,
    pub(super) address: String,
}

/// A link to a file on its code host.
pub(super) struct HostLink {
    pub(super) host: String,
    pub(super) address: String,
    /// The URL suffix that selects lines, with the placeholders `FROM` and `TO`.
    pub(super) lines: String,
}

#[derive(Clone, Copy)]
enum Kind {
    GitHub,
    GitLab,
    Gitea,
    Bitbucket,
    BitbucketDataCenter,
    Azure,
    Gerrit,
    Gitiles,
    SourceHut,
}

/// A clone URL, translated to the scheme and host of the web site.
struct CloneUrl {
    scheme: &'static str,
    host: String,
    /// The port of an SSH or git URL, which may be empty. `None` for HTTP.
    git_port: Option<String>,
    path: String,
}

impl Site {
    /// Returns `None` if the repository is not a remote.
    pub(super) async fn of(state: &HttpState, repo: &Repository) -> Option<Self> {
        let url = CloneUrl::parse(&repo.source)?;
        let is_public = PUBLIC_HOSTS.contains(&url.host.as_str());
        let settings = if is_public { None } else { connection(state, &repo.name).await };
        Some(Self::new(url, &settings.unwrap_or_default()))
    }

    fn new(url: CloneUrl, settings: &ConnectionSettings) -> Self {
        let kind = Kind::named(&settings.kind).unwrap_or_else(|| url.kind());
        let origin = format!("{}://{}", url.scheme, url.host);
        let whole = format!("{origin}/{}", url.path);
        let address = match kind {
            Kind::BitbucketDataCenter => data_center_address(&whole).unwrap_or(whole),
            Kind::Azure => whole.replace("/_ssh/", "/_git/"),
            Kind::Gerrit => {
                let base = settings.url.trim_end_matches('/');
                let below = whole.strip_prefix(base).and_then(|rest| rest.strip_prefix('/'));
                let (base, path) = match below {
                    Some(path) => (base, path),
                    None => (origin.as_str(), url.path.as_str()),
                };
                format!("{base}/plugins/gitiles/{}", url.gerrit_project(path))
            }
            Kind::Gitiles => format!("{origin}/{}", url.gerrit_project(&url.path)),
            _ => whole,
        };
        Self { kind, host: url.host, address }
    }

    /// Returns the link to a file, or `None` if the commit is unknown.
    pub(super) fn file(&self, commit: &str, path: &str) -> Option<HostLink> {
        if commit.is_empty() {
            return None;
        }
        // Hosts render Markdown without line numbers, unless a parameter selects the source.
        let source = match self.kind {
            _ if !path.to_ascii_lowercase().ends_with(".md") => "",
            Kind::GitHub | Kind::GitLab => "?plain=1",
            Kind::Gitea => "?display=source",
            _ => "",
        };
        let path = encoded(path);
        let (file, lines) = match self.kind {
            Kind::GitHub => (format!("/blob/{commit}/{path}"), "#LFROM-LTO"),
            Kind::GitLab => (format!("/-/blob/{commit}/{path}"), "#LFROM-TO"),
            Kind::Gitea => (format!("/src/commit/{commit}/{path}"), "#LFROM-LTO"),
            Kind::Bitbucket => (format!("/src/{commit}/{path}"), "#lines-FROM:TO"),
            Kind::BitbucketDataCenter => (format!("/browse/{path}?at={commit}"), "#FROM-TO"),
            Kind::Azure => (
                format!("?path=/{path}&version=GC{commit}"),
                "&line=FROM&lineEnd=TO&lineStartColumn=1&lineEndColumn=999",
            ),
            Kind::Gerrit | Kind::Gitiles => (format!("/+/{commit}/{path}"), "#FROM"),
            Kind::SourceHut => (format!("/tree/{commit}/item/{path}"), "#LFROM-TO"),
        };
        Some(HostLink {
            host: self.host.clone(),
            address: format!("{}{file}", self.address),
            lines: format!("{source}{lines}"),
        })
    }
}

impl Kind {
    /// Parses the `kind` of a connection.
    fn named(name: &str) -> Option<Self> {
        Some(match name {
            "github" => Self::GitHub,
            "gitlab" => Self::GitLab,
            "gitea" | "forgejo" => Self::Gitea,
            "bitbucket" => Self::Bitbucket,
            "bitbucket-data-center" => Self::BitbucketDataCenter,
            "azure-devops" => Self::Azure,
            "gerrit" => Self::Gerrit,
            _ => return None,
        })
    }
}

impl CloneUrl {
    fn parse(source: &str) -> Option<Self> {
        let (scheme, (authority, path)) = match source.split_once("://") {
            Some((scheme, rest)) => (scheme, rest.split_once('/')?),
            None => ("ssh", source.split_once(':').filter(|(host, _)| !host.contains('/'))?),
        };
        let host = authority.rsplit('@').next()?.to_ascii_lowercase();
        let path = path.trim_matches('/');
        let path = path.strip_suffix(".git").unwrap_or(path).to_owned();
        match scheme {
            "http" => Some(Self { scheme: "http", host, git_port: None, path }),
            "https" => Some(Self { scheme: "https", host, git_port: None, path }),
            "ssh" | "git" | "git+ssh" | "ssh+git" => Self::from_ssh(&host, path),
            _ => None,
        }
    }

    /// Some services have a separate host name, or a different path, for SSH.
    fn from_ssh(authority: &str, path: String) -> Option<Self> {
        let with_port = authority.rsplit_once(':').filter(|(_, port)| !port.ends_with(']'));
        let (host, port) = with_port.unwrap_or((authority, ""));
        let (host, path) = match host {
            "ssh.github.com" => ("github.com", path),
            "altssh.gitlab.com" => ("gitlab.com", path),
            "altssh.bitbucket.org" => ("bitbucket.org", path),
            "ssh.dev.azure.com" | "vs-ssh.visualstudio.com" => {
                let (project, name) = path.strip_prefix("v3/")?.rsplit_once('/')?;
                ("dev.azure.com", format!("{project}/_git/{name}"))
            }
            _ => (host, path),
        };
        Some(Self { scheme: "https", host: host.to_owned(), git_port: Some(port.to_owned()), path })
    }

    fn kind(&self) -> Kind {
        let is = |name: &str| self.host.contains(name);
        let has = |folder: &str| self.path.split('/').rev().skip(1).any(|it| it == folder);
        let is_below_scm = self.path.rsplit('/').nth(2) == Some("scm");
        // 7999 and 29418 are the default SSH ports of Bitbucket Data Center and Gerrit.
        let port = self.git_port.as_deref();
        match self.host.as_str() {
            "bitbucket.org" => Kind::Bitbucket,
            "git.sr.ht" => Kind::SourceHut,
            _ if is("github") => Kind::GitHub,
            _ if is("gitlab") => Kind::GitLab,
            _ if is("gitea") || is("forgejo") || is("codeberg") => Kind::Gitea,
            _ if is("googlesource") => Kind::Gitiles,
            _ if is("gerrit") || port == Some("29418") => Kind::Gerrit,
            _ if has("_git") || has("_ssh") => Kind::Azure,
            _ if is("bitbucket") || port == Some("7999") => Kind::BitbucketDataCenter,
            _ if is_below_scm && port.is_none() => Kind::BitbucketDataCenter,
            _ => Kind::GitHub,
        }
    }

    /// Removes the prefix that Gerrit requires for authenticated HTTP requests.
    fn gerrit_project<'a>(&self, path: &'a str) -> &'a str {
        path.strip_prefix("a/").filter(|_| self.git_port.is_none()).unwrap_or(path)
    }
}

/// Converts `BASE/scm/PROJECT/NAME`, or the SSH form without `/scm`, to the repository's page.
fn data_center_address(clone_url: &str) -> Option<String> {
    let (rest, name) = clone_url.rsplit_once('/')?;
    let (base, project) = rest.rsplit_once('/').filter(|(base, _)| base.contains("://"))?;
    let base = base.strip_suffix("/scm").filter(|base| base.contains("://")).unwrap_or(base);
    Some(match project.strip_prefix('~') {
        Some(user) => format!("{base}/users/{user}/repos/{name}"),
        None => format!("{base}/projects/{project}/repos/{name}"),
    })
}

/// Returns the settings of the connection that registered the repository, if there is one.
async fn connection(state: &HttpState, repo: &str) -> Option<ConnectionSettings> {
    let view = state.cluster.as_ref()?;
    let name = view.registrations.rows().get(repo)?.connection.clone();
    if name.is_empty() {
        return None;
    }
    tokio::time::timeout(LOOKUP_TIME, view.cluster.connection(&name)).await.ok()?.ok()?.settings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(source: &str, settings: &ConnectionSettings, path: &str) -> String {
        let site = CloneUrl::parse(source).map(|url| Site::new(url, settings));
        let link = site.and_then(|site| site.file("c0", path));
        link.map(|it| format!("{}{}", it.address, it.lines)).unwrap_or_default()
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
                let found = link(source, &ConnectionSettings::default(), "x#.c");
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
