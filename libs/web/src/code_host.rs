//! Finds the page of a repository on its code host.

use ax_hosts::Site;
use ax_http_api::HttpState;
use ax_proto::{connections::ConnectionSettings, search::Repository};
use std::time::Duration;

/// Time limit for reading a connection, so that pages load while the coordination store is down.
const LOOKUP_TIME: Duration = Duration::from_millis(500);

/// Returns `None` if the repository is not a remote.
pub(super) async fn find_site(state: &HttpState, repo: &Repository) -> Option<Site> {
    let detected = Site::new(&repo.source, &ConnectionSettings::default())?;
    if !detected.is_public_service
        && let Some(settings) = connection(state, &repo.name).await
    {
        return Site::new(&repo.source, &settings);
    }
    Some(detected)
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
