//! A static list of repository URLs, which needs no API requests.

use ax_model::RepoName;
use reqwest::Url;

/// Derives the `host/path` name from a URL or a `user@host:path` address.
pub(crate) fn name_from_address(address: &str) -> Option<String> {
    let url = match address.contains("://") {
        true => Url::parse(address),
        false => address
            .split_once(':')
            .map(|(host, path)| Url::parse(&format!("ssh://{host}/{path}")))?,
    };
    let url = url.ok().filter(|it| {
        matches!(it.scheme(), "https" | "http" | "ssh" | "git") && it.query().is_none()
    })?;
    let (server, path) = (url.authority().rsplit('@').next()?, url.path().trim_matches('/'));
    RepoName::new(format!("{server}/{}", path.strip_suffix(".git").unwrap_or(path)))
        .ok()
        .map(String::from)
}
