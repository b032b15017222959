//! The token of a connection, for the fetches of its repositories.

use super::Connections;
use gix::sec::identity::Account;
use std::{fmt, sync::Arc};
use tokio::runtime::Handle;

/// Gives each fetch the token that its connection has at that moment.
#[derive(Clone)]
pub struct ConnectionAccount {
    connections: Arc<Connections>,
    name: String,
    runtime: Handle,
}

impl ConnectionAccount {
    pub(crate) fn new(connections: Arc<Connections>, name: String) -> Self {
        Self { connections, name, runtime: Handle::current() }
    }

    /// The account for `url`; `None` for another server than the connection's. Blocking.
    pub(crate) fn get(&self, url: &gix::Url) -> Result<Option<Account>, String> {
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

impl PartialEq for ConnectionAccount {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for ConnectionAccount {}
