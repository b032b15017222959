//! A static list of repository URLs, which needs no API requests.

use super::Repository;
use crate::{Listed, Settings};
use ax_model::RepoName;
use reqwest::Url;

pub(crate) fn listed(settings: &Settings) -> Vec<Listed> {
    let one = |url: &String| {
        let name = name_of(url)?;
        let repo = Repository { path: name.split_once('/')?.1.to_owned(), ..Repository::default() };
        let excluded_by = settings.rules.against(&repo, true);
        Some(Listed {
            host_id: name.clone(),
            name,
            source: url.clone(),
            facts: repo.facts,
            excluded_by,
        })
    };
    settings.given.urls.iter().filter_map(one).collect()
}

/// Derives the `host/path` name from a URL or a `user@host:path` address.
pub(crate) fn name_of(address: &str) -> Option<String> {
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
