//! Opens additional object stores, for snapshot copies and generations. They use the `[store]`
//! settings, unless the URL overrides them:
//! `s3://backups/ax?region=eu-west-1&endpoint=https://s3.example`.

use super::unprobed_store;
use ax_config::Config;
use ax_model::{Code, CodedError};
use ax_store::{OpenStore, Store};
use std::sync::Arc;

/// Returns an opener that accepts any URL or directory. It is meant for CLI commands, which run
/// with the user's own permissions.
pub fn any(config: Config) -> OpenStore {
    Arc::new(move |url| {
        open(config.clone(), find(&config.store.others, url).as_deref().unwrap_or(url))
    })
}

/// Returns an opener that accepts only the stores in `store.others`. Without this restriction, a
/// request could copy the index to any destination.
pub fn listed(config: Config) -> OpenStore {
    Arc::new(move |url| {
        let found = find(&config.store.others, url).ok_or_else(|| {
            CodedError::new(Code::BadRequest, format!("`{url}` is not listed in `store.others`"))
                .hint("add it to `store.others` on every node (see docs/guides/backup.md#another-store)")
        })?;
        open(config.clone(), &found)
    })
}

/// Returns `url` with its configured parameters, if it is a listed store or a cluster's directory
/// in a listed store.
fn find(listed: &[String], url: &str) -> Option<String> {
    listed.iter().find(|it| *it == url).cloned().or_else(|| {
        listed.iter().find_map(|it| {
            let url = url.trim_end_matches('/');
            let below = url.strip_prefix(place(it))?;
            let is_of_cluster =
                below.strip_prefix("/cluster-").is_some_and(|id| uuid::Uuid::try_parse(id).is_ok());
            let settings = it.find('?').map_or("", |at| &it[at..]);
            (below.is_empty() || is_of_cluster).then(|| format!("{url}{settings}"))
        })
    })
}

/// Returns `url` without its query string.
fn place(url: &str) -> &str {
    url.split_once('?').map_or(url, |(place, _)| place).trim_end_matches('/')
}

fn open(mut config: Config, url: &str) -> Result<Store, CodedError> {
    let refused = |why: String| CodedError::new(Code::BadRequest, format!("`{url}`: {why}"));
    let store = &mut config.store;
    if url.starts_with("file://") || !url.contains("://") {
        let folder = std::path::absolute(url.trim_start_matches("file://"))
            .map_err(|error| refused(error.to_string()))?;
        store.url = format!("file://{}", folder.display());
    } else {
        place(url).clone_into(&mut store.url);
        for setting in url.split_once('?').into_iter().flat_map(|(_, all)| all.split('&')) {
            match setting.split_once('=') {
                Some(("region", value)) => value.clone_into(&mut store.region),
                Some(("endpoint", value)) => value.clone_into(&mut store.endpoint),
                Some(("account", value)) => value.clone_into(&mut store.account),
                Some(("kms_key", value)) => value.clone_into(&mut store.kms_key),
                _ => {
                    return Err(refused(format!(
                        "unknown parameter `{setting}`; expected region=, endpoint=, account= or \
                         kms_key="
                    )));
                }
            }
        }
    }
    unprobed_store(&config).map_err(|error| error.fault)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listed_stores_and_their_cluster_directories_are_found() {
        let listed = ["s3://b/ax/?region=r".to_owned()];
        let folder = format!("s3://b/ax/cluster-{}", uuid::Uuid::nil());
        assert_eq!(find(&listed, &listed[0]).as_ref(), listed.first());
        assert_eq!(find(&listed, "s3://b/ax/").unwrap(), "s3://b/ax?region=r");
        assert_eq!(find(&listed, &folder), Some(format!("{folder}?region=r")));
        for url in [
            "s3://b",
            "s3://b/ax2",
            "s3://b/ax/g1",
            "s3://b/ax?endpoint=e",
            &format!("{folder}/../.."),
        ] {
            assert_eq!(find(&listed, url), None, "{url}");
        }
    }
}
