//! Remotes: mirrors of them ([`Mirror`]), and the transports: ssh, HTTP over TLS, and git's own protocol.
//!
//! Whatever the other side does, a fetch ends: connecting has a timeout, and a fetch fails when the server
//! sends nothing for longer than [`Access::idle_timeout`]. The HTTP client has such a timeout. Over ssh and
//! `git://` we bring a transport of our own (`idle_timeout.rs`), since the library's waits for ever.

mod connect;
mod credentials;
mod guard;
mod http_config;
mod https;
mod idle_timeout;
mod mirror;
mod netrc;
mod ssh;
mod unpack;

pub(super) use credentials::is_same_server;
pub(crate) use https::read_authorities;
pub use mirror::Mirror;

use crate::connections::ConnectionAccount;
use std::{path::PathBuf, time::Duration};

/// Settings for fetches, besides git's own configuration on this machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Access {
    /// Command to run instead of `ssh`, as in `ssh -i /etc/ax/key`; it has to take the options of OpenSSH.
    /// Empty for git's own settings.
    pub ssh_command: String,
    /// PEM file of authorities to trust besides the system's.
    pub ca_file: Option<PathBuf>,
    /// File of lines `https://user:password@host[/path]`, as `git credential-store` keeps them. Read at
    /// each fetch, so that a token can be changed at any time.
    pub credentials_file: Option<PathBuf>,
    /// Longest time without a byte from the server before a fetch fails.
    pub idle_timeout: Duration,
    /// The token of the connection that registered the repository.
    pub connection: Option<Box<ConnectionAccount>>,
}

impl Default for Access {
    fn default() -> Self {
        let idle_timeout = Duration::from_secs(60);
        Self {
            ssh_command: String::new(),
            ca_file: None,
            credentials_file: None,
            idle_timeout,
            connection: None,
        }
    }
}
