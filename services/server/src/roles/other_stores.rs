//! Stores beside the cluster's own, for copies of snapshots and for generations. They are reached with the settings of
//! `[store]`, but for what the URL says: `s3://backups/ax?region=eu-west-1&endpoint=https://s3.example`.

use super::backends::unprobed_store;
use ax_config::Config;
use ax_model::{Code, Fault};
use ax_store::{OpenStore, Store};
use std::sync::Arc;

/// Opens any store, by its URL or as a folder: for a command, which has the rights of who types it.
pub fn any(config: Config) -> OpenStore {
    Arc::new(move |url| {
        open(config.clone(), find(&config.store.others, url).as_deref().unwrap_or(url))
    })
}

/// Opens only those that the configuration lists. Otherwise a request could send the index anywhere.
pub fn listed(config: Config) -> OpenStore {
    Arc::new(move |url| {
        let found = find(&config.store.others, url).ok_or_else(|| {
            Fault::new(Code::BadRequest, format!("`{url}` is not in `store.others`"))
                .hint("add it there, on every node (docs/backup.md#another-store)")
        })?;
        open(config.clone(), &found)
    })
}

/// `url` with its settings, if it is a listed store or a cluster's folder in one.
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

/// A URL without its settings.
fn place(url: &str) -> &str {
    url.split_once('?').map_or(url, |(place, _)| place).trim_end_matches('/')
}

fn open(mut config: Config, url: &str) -> Result<Store, Fault> {
    let refused = |why: String| Fault::new(Code::BadRequest, format!("`{url}`: {why}"));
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
                        "`{setting}` is none of region=, endpoint=, account= and kms_key="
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
    fn only_listed_stores_and_folders_of_clusters_in_them_are_found() {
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
