//! Looks up which repository currently has a given name, and whether it is public.

use super::Client;
use crate::{HostError, api::Scope, http::Request};
use ax_model::Code;
use tokio::time::Instant;

/// The repository that a name resolves to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// Repository ID, in the format of [`super::Listed::host_id`].
    pub host_id: String,
    /// Whether the host lists it as public.
    pub is_public: bool,
}

impl Client {
    /// Resolves `name` to a repository, or returns `None` if there is none. Like git, this follows
    /// redirects for renamed repositories. It usually takes one request, and falls back to a full
    /// listing if the response is unusable.
    pub async fn look_up(&self, name: &str) -> Result<Option<Identity>, HostError> {
        let limited_until = *self.lookups_limited_until.lock().await;
        if let Some(wait) = limited_until.and_then(|at| at.checked_duration_since(Instant::now())) {
            let seconds = wait.as_secs() + 1;
            let message =
                format!("the host's rate limit was reached; requests resume in {seconds} s");
            return Err(HostError::new(Code::HostLimited, message));
        }
        let found = match self.request_repository(name).await {
            Ok(None) => self.find_in_listing(name).await,
            Err(error) if error.fault.code == Code::UnknownOwner => {
                self.find_in_listing(name).await
            }
            found => found,
        };
        if let Some(wait) = found.as_ref().err().and_then(|error| error.wait) {
            *self.lookups_limited_until.lock().await = Some(Instant::now() + wait);
        }
        found
    }

    /// Returns false if the host requires a sign-in even for public repositories.
    pub async fn allows_anonymous_access(&self) -> Result<bool, HostError> {
        match &self.remote {
            Some(remote) => remote.allows_anonymous_access().await,
            None => Ok(true),
        }
    }

    async fn request_repository(&self, name: &str) -> Result<Option<Identity>, HostError> {
        let server = self.settings.server();
        let path = name.strip_prefix(server).and_then(|rest| rest.strip_prefix('/'));
        let (Some(remote), Some(path)) = (&self.remote, path) else { return Ok(None) };
        let Some(address) = remote.host.repository_path(path) else { return Ok(None) };
        let url = remote.http.url(&address)?;
        let body = self.send(remote, &url, Request::default()).await?.json();
        let owner = Scope::Org(path.split('/').next().unwrap_or_default().to_owned());
        let page = remote.host.page(&owner, &url, &remote.host.as_page(body));
        Ok(page.and_then(|mut page| page.repositories.pop()).map(|repository| Identity {
            host_id: format!("{server}/{}", repository.id),
            is_public: repository.facts.public == Some(true),
        }))
    }

    async fn find_in_listing(&self, name: &str) -> Result<Option<Identity>, HostError> {
        let listing = self.list().await;
        match listing.repositories.into_iter().find(|listed| listed.name == name) {
            Some(listed) => {
                let is_public = listed.facts.public == Some(true);
                Ok(Some(Identity { host_id: listed.host_id, is_public }))
            }
            None => listing.failure.map_or(Ok(None), Err),
        }
    }
}
