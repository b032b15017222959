//! Service operations used by code host connections.

use super::{CheckRequest, IngestHandle, Shared};
use ax_hosts::Event;
use ax_ingest_git::source::HostAccount;
use ax_model::CodedError;
use ax_proto::cluster::Registration;
use std::sync::Arc;

/// The code host connections, as the service sees them.
#[async_trait::async_trait]
pub(crate) trait CodeHosts: Send + Sync {
    /// Returns the account with which to fetch a repository that a connection registered.
    fn account(self: Arc<Self>, registration: Registration) -> Arc<dyn HostAccount>;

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
            .filter(|it| !it.removed && is_wanted(it))
            .cloned()
            .collect()
    }

    /// Triggers an immediate check of the connection's repositories whose last step failed.
    pub(crate) async fn retry_failed(&self, connection: &str) {
        for Registration { name, .. } in self.registered(|it| it.connection == connection) {
            let has_failed =
                self.shared.progress.borrow().get(&name).is_some_and(|it| !it.failure.is_empty());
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
