//! Extracts the repository and its metadata from a webhook payload.

use crate::{api::stars, metered_host};
use ax_model::PartialFacts;
use ax_proto::cluster::Registration;
use serde_json::Value;

/// The fields in which hosts give a repository's URLs.
const URL_FIELDS: [&str; 7] =
    ["clone_url", "ssh_url", "git_url", "html_url", "git_http_url", "git_ssh_url", "web_url"];
/// GitLab's visibility level for public repositories.
pub(crate) const PUBLIC_LEVEL: u64 = 20;

/// Repository information reported by a code host.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HostReport {
    /// Repository metadata.
    pub facts: PartialFacts,
    /// The host's stable ID for the repository, or empty if it was not provided.
    pub id: String,
}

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
pub fn lookup_keys(registration: &Registration) -> impl Iterator<Item = String> {
    let paths = [registration.name.to_ascii_lowercase(), normalise(&registration.source)];
    let host_id = Some(registration.host_id.clone()).filter(|id| !id.is_empty());
    paths.map(|path| last_component(&path).to_owned()).into_iter().chain(host_id)
}

fn last_component(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, last)| last)
}

impl Pushed {
    /// Describes a repository by its paths on the host, such as `acme/api`, its web and clone URLs,
    /// and its ID on the host. Any of them may be missing.
    pub(crate) fn new(
        names: &[&str],
        urls: &[&str],
        id: Option<String>,
        facts: PartialFacts,
    ) -> Self {
        let id = repository_host(urls).zip(id).map(|(host, id)| format!("{host}/{id}"));
        Self {
            full_names: names.iter().map(|name| name.to_ascii_lowercase()).collect(),
            addresses: urls.iter().copied().map(normalise).collect(),
            report: HostReport { facts, id: id.unwrap_or_default() },
        }
    }

    /// Reads a repository object with the field names of GitHub, GitLab, Gitea or Bitbucket.
    /// `other_id` applies if the object has no ID.
    pub(crate) fn from_object(repo: &Value, other_id: Option<u64>) -> Option<Self> {
        repo.as_object()?;
        let name = repo["full_name"].as_str().or(repo["path_with_namespace"].as_str());
        let clone_links = repo["links"]["clone"].as_array().into_iter().flatten();
        let links = clone_links.chain([&repo["links"]["html"]]).map(|link| &link["href"]);
        let urls = URL_FIELDS.iter().map(|field| &repo[field]).chain(links);
        let urls: Vec<_> = urls.filter_map(Value::as_str).collect();
        let number = repo["id"].as_u64().or(other_id).map(|id| id.to_string());
        let id = repo["uuid"].as_str().map(str::to_owned).or(number);
        Some(Self::new(name.as_slice(), &urls, id, facts(repo)))
    }

    /// Describes a repository of which only the old and the new path are known.
    pub(crate) fn renamed(names: [Option<&str>; 2]) -> Option<Self> {
        let names: Vec<_> = names.into_iter().flatten().collect();
        (!names.is_empty()).then(|| Self::new(&names, &[], None, PartialFacts::default()))
    }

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
            let host =
                source.strip_suffix(full_name.as_str()).and_then(|rest| rest.strip_suffix('/'));
            host.is_some_and(|host| !host.is_empty() && !source.starts_with('/'))
        };
        self.addresses.iter().any(|address| *address == source || *address == name)
            || self.full_names.contains(&name)
            || self.addresses.is_empty() && self.full_names.iter().any(is_path)
    }

    /// Adds the URLs that the repository had before it was renamed or transferred.
    pub(crate) fn with_former_names(mut self, changes: &Value) -> Self {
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

/// Reads the metadata fields of all hosts. A field of an unexpected type is treated as unknown, so
/// that it cannot cause a push to be rejected.
fn facts(repo: &Value) -> PartialFacts {
    let by_level = repo["visibility_level"].as_u64().map(|level| level == PUBLIC_LEVEL);
    PartialFacts {
        archived: repo["archived"].as_bool(),
        fork: repo["fork"].as_bool(),
        public: by_level.or(repo["private"].as_bool().map(|private| !private && !is_closed(repo))),
        rank: stars(&repo["stargazers_count"]).or(stars(&repo["stars_count"])),
    }
}

/// Checks whether a repository's code is hidden from anonymous users even if it is not `private`.
pub(crate) fn is_closed(repo: &Value) -> bool {
    let is_owner_closed =
        repo["owner"]["visibility"].as_str().is_some_and(|level| level != "public");
    is_owner_closed || repo["internal"] == true || repo["has_code"] == false
}

/// Returns the host that assigns repository IDs, including its port, because one machine can run
/// several servers. Prefers web URLs, because ssh uses a different port.
fn repository_host(urls: &[&str]) -> Option<String> {
    let first = || normalise(urls.first()?).split('/').next().map(str::to_owned);
    urls.iter().find_map(|url| metered_host(url)).or_else(first)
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
    use ax_model::{Code, CodedError};

    fn repository(route: &str, body: &[u8]) -> Result<Option<Pushed>, CodedError> {
        Ok(crate::webhook_at(route)?.parse(&Default::default(), body)?.1)
    }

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
        let pushed = repository("github", body).unwrap().unwrap();
        assert!(pushed.is_named("anything", "git@example.org:acme/api.git"));
        assert!(pushed.is_named("anything", "https://x:y@example.org/acme/api"));
        assert!(pushed.is_named("acme/api", "/srv/mirror"));
        assert!(pushed.is_named("example.org/acme/api", "/srv/mirror"));
        assert!(!pushed.is_named("api", "https://example.org/acme/other"));
    }

    #[test]
    fn gitlab_push_is_read_from_the_project_field() {
        let body = br#"{"project": {"path_with_namespace": "g/sub/p",
            "git_http_url": "https://lab.example/g/sub/p.git"}, "repository": {"name": "p"}}"#;
        let pushed = repository("gitlab", body).unwrap().unwrap();
        assert!(pushed.is_named("x", "https://lab.example/g/sub/p"));
    }

    #[test]
    fn metadata_is_read_in_the_format_of_each_host() {
        let check = |host, body: &str, expected: (_, _, _, _)| {
            let PartialFacts { archived, fork, public, rank, .. } =
                repository(host, body.as_bytes()).unwrap().unwrap().report.facts;
            assert_eq!((archived, fork, public, rank), expected, "{body}");
        };
        check(
            "github",
            r#"{"repository": {"full_name": "a/b", "private": false, "fork": true, "archived": false,
                "visibility": "public", "stargazers_count": 42}}"#,
            (Some(false), Some(true), Some(true), Some(42)),
        );
        check(
            "gitea",
            r#"{"repository": {"full_name": "a/b", "private": false, "internal": true, "fork": false,
                "archived": true, "stars_count": 7}}"#,
            (Some(true), Some(false), Some(false), Some(7)),
        );
        for (level, public) in [(0, false), (10, false), (20, true)] {
            let body = format!(r#"{{"project": {{"visibility_level": {level}}}}}"#);
            check("gitlab", &body, (None, None, Some(public), None));
        }
        check(
            "github",
            r#"{"repository": {"full_name": "a/b", "private": "no", "fork": 1, "archived": null,
                "stargazers_count": -3}}"#,
            (None, None, None, None),
        );
        check("github", r#"{"repository": {"full_name": "a/b"}}"#, (None, None, None, None));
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
            let pushed = repository("bitbucket", body).unwrap().unwrap();
            assert!(pushed.is_named("x", source), "{pushed:?}");
        }
    }

    #[test]
    fn renamed_repository_is_found_by_its_id() {
        let pushed = |name: &str| {
            let body = format!(
                r#"{{"repository": {{"id": 42, "clone_url": "https://github.com/acme/{name}.git"}}}}"#
            );
            repository("github", body.as_bytes()).unwrap().unwrap()
        };
        let source = "https://github.com/acme/old".to_owned();
        let registration = Registration { source, ..Default::default() };
        assert!(pushed("old").is(&registration) && !pushed("new").is(&registration));
        let host_id = pushed("old").report.id;
        assert!(pushed("new").is(&Registration { host_id, ..registration }));
    }

    #[test]
    fn rename_event_matches_the_old_name() {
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
            let pushed = repository("github", body(changes).as_bytes()).unwrap().unwrap();
            assert!(pushed.is_named("x", source), "{pushed:?}");
        }
        for (host, body, source) in [
            (
                "gitlab",
                r#"{"event_name": "project_rename", "project_id": 7, "path_with_namespace": "g/new",
                    "old_path_with_namespace": "g/Old"}"#,
                "https://lab.example/g/old.git",
            ),
            (
                "bitbucket",
                r#"{"changes": {"full_name": {"old": "acme/old", "new": "acme/new"}}, "repository":
                    {"links": {"html": {"href": "https://bitbucket.org/acme/new"}}}}"#,
                "git@bitbucket.org:acme/old.git",
            ),
            (
                "bitbucket",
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
    fn id_includes_the_host_and_port() {
        let id = |host, body: &str| repository(host, body.as_bytes()).unwrap().unwrap().report.id;
        let at = |port| {
            let body = format!(
                r#"{{"repository": {{"id": 1, "clone_url": "http://127.0.0.1:{port}/a/b.git"}}}}"#
            );
            id("gitea", &body)
        };
        assert_eq!((at(3000), at(80)), ("127.0.0.1:3000/1".into(), "127.0.0.1/1".into()));
        let system = r#"{"project_id": 15, "project": {"git_ssh_url": "git@lab.example:a/b.git",
            "git_http_url": "https://lab.example/a/b.git"}}"#;
        assert_eq!(id("gitlab", system), "lab.example/15");
    }

    /// GitHub sends form-encoded payloads by default, including its ping.
    #[test]
    fn form_encoded_payload_is_accepted() {
        let body =
            b"payload=%7B%22repository%22%3A+%7B%22full_name%22%3A%22acme%2Fa%2Bb%22%7D%7D&x=1";
        let pushed = repository("github", body).unwrap().unwrap();
        assert!(pushed.is_named("acme/a+b", ""), "{pushed:?}");
        assert_eq!(repository("github", b"payload=%7B%22zen%22%3A+%22%22%7D").unwrap(), None);
    }

    #[test]
    fn events_about_no_repository_are_accepted() {
        for body in
            [&b"{}"[..], br#"{"zen": "Design for failure.", "hook_id": 1}"#, br#"{"test": true}"#]
        {
            assert_eq!(repository("github", body).unwrap(), None);
        }
    }

    #[test]
    fn malformed_bodies_are_rejected() {
        for body in
            [&b""[..], b"[]", b"payload=%5B%5D", b"payload", b"{\"repository\": 3}", b"\xff"]
        {
            let code = repository("gitea", body).unwrap_err().code;
            assert_eq!(code, Code::BadRequest);
        }
    }
}
