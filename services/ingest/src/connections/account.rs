//! Links a fetch to the connection that registered the repository.

use super::Connections;
use ax_git::source::HostAccount;
use ax_proto::cluster::Registration;
use gix::sec::identity::Account;
use std::{fmt, sync::Arc};
use tokio::runtime::Handle;

/// Supplies each fetch with the connection's current token, and verifies the repository's identity.
#[derive(Clone)]
pub(super) struct ConnectionAccount {
    connections: Arc<Connections>,
    name: String,
    registration: Box<Registration>,
    runtime: Handle,
}

impl ConnectionAccount {
    pub(crate) fn new(connections: Arc<Connections>, registration: Registration) -> Self {
        let name = registration.connection.clone();
        Self { connections, name, registration: Box::new(registration), runtime: Handle::current() }
    }
}

impl HostAccount for ConnectionAccount {
    fn name(&self) -> &str {
        &self.name
    }

    fn has_host_id(&self) -> bool {
        self.registration.host_id != self.registration.name
    }

    fn confirm(&self, lost_anonymous_access: bool) -> Result<(), String> {
        self.runtime.block_on(self.connections.confirm(&self.registration, lost_anonymous_access))
    }

    fn note_anonymous_access(&self) {
        if self.registration.is_closed {
            self.runtime.block_on(self.connections.reopen(&self.registration));
        }
    }

    fn get(&self, url: &gix::Url) -> Result<Option<Account>, String> {
        let Some(client) = self.connections.client(&self.name) else { return Ok(None) };
        let found = self.runtime.block_on(client.git_account(&url.to_bstring().to_string()));
        let found =
            found.map_err(|error| format!("connection {}: {}", self.name, error.fault.message))?;
        Ok(found.map(|(username, password)| Account {
            username,
            password,
            oauth_refresh_token: None,
        }))
    }
}

impl fmt::Debug for ConnectionAccount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ConnectionAccount").field(&self.name).finish()
    }
}
