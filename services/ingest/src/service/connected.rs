//! Service operations used by code host connections.

use super::{CheckRequest, IngestHandle, Shared};
use ax_git::source::HostAccount;
use ax_hosts::Event;
use ax_model::CodedError;
use ax_proto::cluster::Registration;
use std::sync::Arc;

/// The code host connections, as the service sees them.
#[async_trait::async_trait]
pub(crate) trait CodeHosts: Send + Sync {
    /// Returns the account with which to fetch a repository that a connection registered.
    fn account(self: Arc<Self>, registration: Registration) -> Arc<dyn HostAccount>;

    /// Checks whether a repository needs few polls, because its pushes are reported.
    fn is_quiet(&self, registration: &Registration, has_webhook: bool) -> bool;

    /// Waits briefly after the start, until [`Self::is_quiet`] knows the connection's last listing.
    async fn loaded(&self, connection: &str);

    /// Applies a webhook event.
    async fn apply_event(
        &self,
        route: &str,
        event: &Event,
        ingest: &IngestHandle,
    ) -> Result<(), CodedError>;
}

impl IngestHandle {
    pub(crate) fn attach(&self, connections: Arc<dyn CodeHosts>) {
        self.shared.connections.get_or_init(|| connections);
    }

    pub(crate) fn connections(&self) -> Option<&Arc<dyn CodeHosts>> {
        self.shared.connections.get()
    }

    /// Returns the registrations that match `is_wanted` and are not being removed.
    pub(crate) fn registered(
        &self,
        is_wanted: impl Fn(&Registration) -> bool,
    ) -> Vec<Registration> {
        self.shared
            .registrations
            .lock()
            .values()
            .filter(|registration| !registration.removed && is_wanted(registration))
            .cloned()
            .collect()
    }

    /// Returns the errors of the connection's failing repositories, whichever process holds them.
    pub(crate) fn failures(&self, connection: &str) -> Vec<String> {
        let names = self.matching_names(|registration| {
            registration.connection == connection && !registration.removed
        });
        let shown = names.iter().filter_map(|name| self.records.shown(name));
        shown.map(|progress| progress.failure).filter(|failure| !failure.is_empty()).collect()
    }

    /// Triggers an immediate check of the connection's repositories whose last step failed.
    pub(crate) async fn retry_failed(&self, connection: &str) {
        for Registration { name, .. } in
            self.registered(|registration| registration.connection == connection)
        {
            let has_failed = self
                .shared
                .progress
                .borrow()
                .get(&name)
                .is_some_and(|progress| !progress.failure.is_empty());
            if has_failed
                && self.kicks.send(CheckRequest { name, cause: None, discard: None }).await.is_err()
            {
                return; // the service has stopped
            }
        }
    }
}

impl Shared {
    /// Returns the connection's account, but only for repositories that the connection registered.
    pub(super) fn connection_account(
        &self,
        registration: &Registration,
    ) -> Option<Arc<dyn HostAccount>> {
        let connections = self.connections.get().filter(|_| !registration.connection.is_empty())?;
        Some(connections.clone().account(registration.clone()))
    }
}
