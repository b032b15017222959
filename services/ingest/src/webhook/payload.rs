//! Extracts the repository and its metadata from a webhook payload.

use super::Host;
use crate::HostReport;
use ax_model::{Code, CodedError, PartialFacts};
use ax_proto::cluster::Registration;
use serde::Deserialize;
use serde_json::Value;
use std::borrow::Cow;

/// The normalised names and URLs of the repository in a push.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pushed {
    /// Repository names, without the host.
    full_names: Vec<String>,
    addresses: Vec<String>,
    /// Metadata reported by the host.
    pub report: HostReport,
}

/// Returns the keys under which webhooks find a registration: its host ID, and the last components
/// of its name and its source.
pub(crate) fn lookup_keys(registration: &Registration) -> impl Iterator<Item = String> {
    let paths = [registration.name.to_ascii_lowercase(), normalise(&registration.source)];
    let host_id = Some(registration.host_id.clone()).filter(|id| !id.is_empty());
    paths.map(|path| last_component(&path).to_owned()).into_iter().chain(host_id)
}

fn last_component(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, last)| last)
}

impl Pushed {
    /// Returns the keys to look up. Every registration that [`Self::is`] accepts must have one of
    /// them among its [`lookup_keys`].
    pub fn lookup_keys(&self) -> Vec<&str> {
        let paths = self.addresses.iter().chain(&self.full_names);
        paths.map(|path| last_component(path)).chain([self.report.id.as_str()]).collect()
    }

    /// Checks whether a registration refers to this repository, even if it was renamed on the host.
    pub fn is(&self, registration: &Registration) -> bool {
        let is_known = !self.report.id.is_empty() && registration.host_id == self.report.id;
        is_known || self.is_named(&registration.name, &registration.source)
    }

    fn is_named(&self, name: &str, source: &str) -> bool {
        let name = name.to_ascii_lowercase();
        let source = normalise(source);
        let is_path = |full_name: &String| {
            let host = source.strip_suffix(full_name.as_str()).and_then(|it| it.strip_suffix('/'));
            host.is_some_and(|host| !host.is_empty() && !source.starts_with('/'))
        };
        self.addresses.iter().any(|address| *address == source || *address == name)
            || self.full_names.contains(&name)
            || self.addresses.is_empty() && self.full_names.iter().any(is_path)
    }
}

#[derive(Deserialize)]
struct Push {
    repository: Option<Repository>,
    project: Option<Repository>,
    /// GitLab: the project ID, in system hook events.
    #[serde(default)]
    project_id: Value,
    /// GitHub and Bitbucket: changes to the repository itself.
    #[serde(default)]
    changes: Value,
    /// GitLab: the current and previous names.
    path_with_namespace: Option<String>,
    old_path_with_namespace: Option<String>,
    /// Bitbucket Data Center: the repository before and after a change.
    #[serde(default)]
    old: Value,
    #[serde(default)]
    new: Value,
}

/// The union of all hosts' repository fields. Each host sets only its own.
#[derive(Deserialize, Default)]
#[serde(default)]
struct Repository {
    /// Numeric ID, which is stable across renames.
    id: Value,
    /// Bitbucket Cloud's equivalent of `id`.
    uuid: Option<String>,
    links: Links,
    full_name: Option<String>,
    path_with_namespace: Option<String>,
    clone_url: Option<String>,
    ssh_url: Option<String>,
    git_url: Option<String>,
    html_url: Option<String>,
    git_http_url: Option<String>,
    git_ssh_url: Option<String>,
    web_url: Option<String>,
    #[serde(flatten)]
    facts: HostFacts,
}

/// Repository URLs in Bitbucket's format.
#[derive(Deserialize, Default)]
#[serde(default)]
struct Links {
    html: Value,
    /// Bitbucket Data Center: a list of clone URLs.
    clone: Value,
}

impl Links {
    fn addresses(&self) -> impl Iterator<Item = &str> {
        let listed = self.clone.as_array().into_iter().flatten();
        listed.chain([&self.html]).filter_map(|link| link["href"].as_str())
    }
}

/// Repository metadata in the hosts' formats. A field of an unexpected type is treated as unknown,
/// so that it cannot cause a push to be rejected.
#[derive(Deserialize, Default)]
#[serde(default)]
struct HostFacts {
    archived: Value,
    fork: Value,
    private: Value,
    /// Gitea: whether the repository is visible to all signed-in users.
    internal: Value,
    /// Gitea: the owner, whose `visibility` restricts the repository's visibility.
    owner: Value,
    has_code: Value,
    /// GitLab: the visibility level, where 20 means public.
    visibility_level: Value,
    stargazers_count: Value,
    stars_count: Value,
}

/// GitLab's visibility level for public repositories.
const PUBLIC_LEVEL: u64 = 20;

impl From<HostFacts> for PartialFacts {
    fn from(host: HostFacts) -> Self {
        let by_level = host.visibility_level.as_u64().map(|level| level == PUBLIC_LEVEL);
        let is_internal = host.internal == true
            || host.has_code == false
            || host.owner["visibility"].as_str().is_some_and(|it| it != "public");
        let by_flag = host.private.as_bool().map(|private| !private && !is_internal);
        let stars = host.stargazers_count.as_u64().or(host.stars_count.as_u64());
        let rank = stars.map(|stars| u32::try_from(stars).unwrap_or(u32::MAX));
        let mut facts = Self { rank, ..Self::default() };
        facts.archived = host.archived.as_bool();
        facts.fork = host.fork.as_bool();
        facts.public = by_level.or(by_flag);
        facts
    }
}

/// Parses a push payload. Returns `None` for events that have no repository, such as pings.
pub fn repository(host: Host, body: &[u8]) -> Result<Option<Pushed>, CodedError> {
    let push: Push = serde_json::from_slice(&extract_json(body)).map_err(|error| {
        CodedError::new(
            Code::BadRequest,
            format!("the body is not a valid JSON push payload: {error}"),
        )
        .hint("set the webhook's content type to application/json")
    })?;
    let named = match host {
        Host::GitLab => push.project.map(|mut project| {
            if project.id.is_null() {
                project.id = push.project_id;
            }
            project
        }),
        Host::GitHub | Host::Gitea | Host::Bitbucket => push.repository,
    };
    if let Some(named) = named {
        return Ok(Some(Pushed::from(named).before(&push.changes)));
    }
    let at_server = |repo: &Value| {
        Some(format!("{}/{}", repo["project"]["key"].as_str()?, repo["slug"].as_str()?))
    };
    let renamed = match host {
        Host::GitLab => [push.old_path_with_namespace, push.path_with_namespace],
        Host::Bitbucket => [at_server(&push.old), at_server(&push.new)],
        Host::GitHub | Host::Gitea => [None, None],
    };
    let full_names: Vec<String> =
        renamed.into_iter().flatten().map(|name| name.to_ascii_lowercase()).collect();
    let pushed = Pushed { full_names, addresses: Vec::new(), report: HostReport::default() };
    Ok((!pushed.full_names.is_empty()).then_some(pushed))
}

/// Extracts the JSON from a body. With GitHub's default content type, it is in the form field
/// `payload`.
pub fn extract_json(body: &[u8]) -> Cow<'_, [u8]> {
    let Some(field) = body.strip_prefix(b"payload=") else { return body.into() };
    let field = field.split(|byte| *byte == b'&').next().unwrap_or_default();
    let spaced: Vec<u8> =
        field.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect();
    percent_encoding::percent_decode(&spaced).collect::<Vec<u8>>().into()
}

impl Pushed {
    /// Adds the URLs that the repository had before it was renamed or transferred.
    fn before(mut self, changes: &Value) -> Self {
        if let Some(full_name) = changes["full_name"]["old"].as_str() {
            let hosts = self.addresses.iter().filter_map(|address| address.split('/').next());
            let before: Vec<String> =
                hosts.map(|host| format!("{host}/{full_name}").to_ascii_lowercase()).collect();
            self.addresses.extend(before);
        }
        let name = changes["repository"]["name"]["from"].as_str();
        let owners = ["user", "organization"].map(|kind| &changes["owner"]["from"][kind]["login"]);
        let owner = owners.into_iter().find_map(Value::as_str);
        if name.is_none() && owner.is_none() {
            return self;
        }
        let old = |address: &String| {
            let (rest, last) = address.rsplit_once('/')?;
            let (host, now) = rest.rsplit_once('/')?;
            let (owner, name) = (owner.unwrap_or(now), name.unwrap_or(last));
            Some(format!("{host}/{owner}/{name}").to_ascii_lowercase())
        };
        let before: Vec<String> = self.addresses.iter().filter_map(old).collect();
        self.addresses.extend(before);
        self
    }
}

impl From<Repository> for Pushed {
    fn from(named: Repository) -> Self {
        let full_name = named.full_name.or(named.path_with_namespace);
        let urls = [
            named.clone_url,
            named.ssh_url,
            named.git_url,
            named.html_url,
            named.git_http_url,
            named.git_ssh_url,
            named.web_url,
        ];
        let urls: Vec<&str> =
            urls.iter().flatten().map(String::as_str).chain(named.links.addresses()).collect();
        let id = named.uuid.or_else(|| named.id.as_u64().map(|id| id.to_string()));
        let id = repository_host(&urls).zip(id).map(|(host, id)| format!("{host}/{id}"));
        let normalised = urls.into_iter().map(normalise);
        Self {
            full_names: Vec::from_iter(full_name.map(|name| name.to_ascii_lowercase())),
            report: HostReport { facts: named.facts.into(), id: id.unwrap_or_default() },
            addresses: normalised.filter(|address| !address.is_empty()).collect(),
        }
    }
}

/// Returns the host that assigns repository IDs, including its port, because one machine can run
/// several servers. Prefers web URLs, because ssh uses a different port.
fn repository_host(urls: &[&str]) -> Option<String> {
    let web = |url: &&str| {
        let url = gix::url::parse(url).ok()?;
        let usual = match url.scheme {
            gix::url::Scheme::Https => 443,
            gix::url::Scheme::Http => 80,
            _ => return None,
        };
        let port = url.port.filter(|port| *port != usual).map(|port| format!(":{port}"));
        Some(format!("{}{}", url.host()?.to_ascii_lowercase(), port.unwrap_or_default()))
    };
    let first = || normalise(urls.first()?).split('/').next().map(str::to_owned);
    urls.iter().find_map(web).or_else(first)
}

/// Normalises a URL to lower-case `host/path`, so that `https://user@host:443/path.git/`,
/// `ssh://git@host/path` and `git@host:path` all compare equal.
fn normalise(url: &str) -> String {
    let (address, is_url) = match url.split_once("://") {
        Some((_, rest)) => (rest.to_owned(), true),
        None => (url.replacen(':', "/", 1), false),
    };
    let (host, path) = address.split_once('/').unwrap_or((&address, ""));
    let host = host.rsplit_once('@').map_or(host, |(_, host)| host);
    let host = if is_url { host.split_once(':').map_or(host, |(host, _)| host) } else { host };
    let path = path.trim_matches('/');
    let path = path.strip_suffix(".git").unwrap_or(path);
    format!("{host}/{path}").to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_of_one_repository_are_equal() {
        for url in [
            "https://example.org/Acme/api.git",
            "https://token@example.org/acme/api",
            "https://example.org:8443/acme/api/",
            "ssh://git@example.org:22/acme/api.git",
            "git@example.org:acme/api.git",
            "git://example.org/acme/api.git",
        ] {
            assert_eq!(normalise(url), "example.org/acme/api", "{url}");
        }
        assert_ne!(normalise("/srv/acme/api"), "example.org/acme/api");
    }

    #[test]
    fn a_registration_is_found_by_source_or_name() {
        let body = br#"{"ref": "refs/heads/main", "repository": {
            "full_name": "acme/api", "clone_url": "https://example.org/acme/api.git",
            "ssh_url": "git@example.org:acme/api.git"}}"#;
        let pushed = repository(Host::GitHub, body).unwrap().unwrap();
        assert!(pushed.is_named("anything", "git@example.org:acme/api.git"));
        assert!(pushed.is_named("anything", "https://x:y@example.org/acme/api"));
        assert!(pushed.is_named("acme/api", "/srv/mirror"));
        assert!(pushed.is_named("example.org/acme/api", "/srv/mirror"));
        assert!(!pushed.is_named("api", "https://example.org/acme/other"));
    }

    #[test]
    fn gitlab_speaks_of_projects() {
        let body = br#"{"project": {"path_with_namespace": "g/sub/p",
            "git_http_url": "https://lab.example/g/sub/p.git"}, "repository": {"name": "p"}}"#;
        let pushed = repository(Host::GitLab, body).unwrap().unwrap();
        assert!(pushed.is_named("x", "https://lab.example/g/sub/p"));
    }

    #[test]
    fn facts_are_read_as_each_host_writes_them() {
        let check = |host, body: &str, expected: (_, _, _, _)| {
            let PartialFacts { archived, fork, public, rank, .. } =
                repository(host, body.as_bytes()).unwrap().unwrap().report.facts;
            assert_eq!((archived, fork, public, rank), expected, "{body}");
        };
        check(
            Host::GitHub,
            r#"{"repository": {"full_name": "a/b", "private": false, "fork": true, "archived": false,
                "visibility": "public", "stargazers_count": 42}}"#,
            (Some(false), Some(true), Some(true), Some(42)),
        );
        check(
            Host::Gitea,
            r#"{"repository": {"full_name": "a/b", "private": false, "internal": true, "fork": false,
                "archived": true, "stars_count": 7}}"#,
            (Some(true), Some(false), Some(false), Some(7)),
        );
        for (level, public) in [(0, false), (10, false), (20, true)] {
            let body = format!(r#"{{"project": {{"visibility_level": {level}}}}}"#);
            check(Host::GitLab, &body, (None, None, Some(public), None));
        }
        check(
            Host::GitHub,
            r#"{"repository": {"full_name": "a/b", "private": "no", "fork": 1, "archived": null,
                "stargazers_count": -3}}"#,
            (None, None, None, None),
        );
        check(Host::GitHub, r#"{"repository": {"full_name": "a/b"}}"#, (None, None, None, None));
    }

    #[test]
    fn bitbucket_has_its_addresses_in_links() {
        let cloud = br#"{"repository": {"full_name": "acme/api", "uuid": "{7}",
            "links": {"html": {"href": "https://bitbucket.org/acme/api"}}}}"#;
        let server = br#"{"repository": {"id": 7, "slug": "api", "links": {"clone": [
            {"href": "ssh://git@host:7999/ac/api.git"}, {"href": "https://host/scm/ac/api.git"}]}}}"#;
        for (body, source) in
            [(&cloud[..], "git@bitbucket.org:acme/api.git"), (server, "https://host/scm/ac/api")]
        {
            let pushed = repository(Host::Bitbucket, body).unwrap().unwrap();
            assert!(pushed.is_named("x", source), "{pushed:?}");
        }
    }

    #[test]
    fn a_renamed_repository_is_known_by_its_number() {
        let pushed = |name: &str| {
            let body = format!(
                r#"{{"repository": {{"id": 42, "clone_url": "https://github.com/acme/{name}.git"}}}}"#
            );
            repository(Host::GitHub, body.as_bytes()).unwrap().unwrap()
        };
        let source = "https://github.com/acme/old".to_owned();
        let registration = Registration { source, ..Default::default() };
        assert!(pushed("old").is(&registration) && !pushed("new").is(&registration));
        let host_id = pushed("old").report.id;
        assert!(pushed("new").is(&Registration { host_id, ..registration }));
    }

    #[test]
    fn the_event_of_a_renaming_tells_the_old_name() {
        let body = |changes: &str| {
            format!(
                r#"{{"action": "renamed", "changes": {changes}, "repository":
                    {{"id": 42, "clone_url": "https://github.com/acme/new.git"}}}}"#
            )
        };
        for (changes, source) in [
            (r#"{"repository": {"name": {"from": "Old"}}}"#, "https://github.com/acme/old"),
            (r#"{"owner": {"from": {"user": {"login": "me"}}}}"#, "git@github.com:me/new.git"),
        ] {
            let pushed = repository(Host::GitHub, body(changes).as_bytes()).unwrap().unwrap();
            assert!(pushed.is_named("x", source), "{pushed:?}");
        }
        for (host, body, source) in [
            (
                Host::GitLab,
                r#"{"event_name": "project_rename", "project_id": 7, "path_with_namespace": "g/new",
                    "old_path_with_namespace": "g/Old"}"#,
                "https://lab.example/g/old.git",
            ),
            (
                Host::Bitbucket,
                r#"{"changes": {"full_name": {"old": "acme/old", "new": "acme/new"}}, "repository":
                    {"links": {"html": {"href": "https://bitbucket.org/acme/new"}}}}"#,
                "git@bitbucket.org:acme/old.git",
            ),
            (
                Host::Bitbucket,
                r#"{"eventKey": "repo:modified", "new": {"slug": "new", "project": {"key": "AC"}},
                    "old": {"slug": "old", "project": {"key": "AC"}}}"#,
                "https://host/scm/ac/old.git",
            ),
        ] {
            let pushed = repository(host, body.as_bytes()).unwrap().unwrap();
            assert!(pushed.is_named("x", source), "{pushed:?}");
            assert!(!pushed.is_named("x", "https://lab.example/g/older"), "{pushed:?}");
        }
    }

    #[test]
    fn a_number_counts_at_its_own_host() {
        let id = |host, body: &str| repository(host, body.as_bytes()).unwrap().unwrap().report.id;
        let at = |port| {
            let body = format!(
                r#"{{"repository": {{"id": 1, "clone_url": "http://127.0.0.1:{port}/a/b.git"}}}}"#
            );
            id(Host::Gitea, &body)
        };
        assert_eq!((at(3000), at(80)), ("127.0.0.1:3000/1".into(), "127.0.0.1/1".into()));
        let system = r#"{"project_id": 15, "project": {"git_ssh_url": "git@lab.example:a/b.git",
            "git_http_url": "https://lab.example/a/b.git"}}"#;
        assert_eq!(id(Host::GitLab, system), "lab.example/15");
    }

    /// GitHub sends form-encoded payloads by default, including its ping.
    #[test]
    fn a_form_has_the_same_in_a_field() {
        let body =
            b"payload=%7B%22repository%22%3A+%7B%22full_name%22%3A%22acme%2Fa%2Bb%22%7D%7D&x=1";
        let pushed = repository(Host::GitHub, body).unwrap().unwrap();
        assert!(pushed.is_named("acme/a+b", ""), "{pushed:?}");
        assert_eq!(repository(Host::GitHub, b"payload=%7B%22zen%22%3A+%22%22%7D").unwrap(), None);
    }

    #[test]
    fn events_about_no_repository_are_accepted() {
        for body in
            [&b"{}"[..], br#"{"zen": "Design for failure.", "hook_id": 1}"#, br#"{"test": true}"#]
        {
            assert_eq!(repository(Host::GitHub, body).unwrap(), None);
        }
    }

    #[test]
    fn other_bodies_are_refused() {
        for body in
            [&b""[..], b"[]", b"payload=%5B%5D", b"payload", b"{\"repository\": 3}", b"\xff"]
        {
            let code = repository(Host::Gitea, body).unwrap_err().code;
            assert_eq!(code, Code::BadRequest);
        }
    }
}
