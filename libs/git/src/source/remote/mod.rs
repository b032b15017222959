//! Mirrors of remotes ([`Mirror`]), and their transports: ssh, HTTPS and the git protocol.
//!
//! A fetch always terminates, whatever the server does. Connecting has a timeout, and a fetch fails
//! if the server sends nothing for longer than [`Access::idle_timeout`]. The HTTP client has such a
//! timeout built in. For ssh and `git://` we use our own transport (`idle_timeout.rs`), because the
//! one in gix waits forever.

mod account;
mod connect;
mod credentials;
mod fetch_lock;
mod guard;
mod http_config;
mod https;
mod idle_timeout;
mod mirror;
mod netrc;
mod read_lock;
mod repack;
mod ssh;
mod stamp;
mod unpack;

pub(super) use credentials::is_same_server;
pub use mirror::Mirror;
pub use read_lock::ReadLock;
pub use stamp::MirrorStamp;

pub use account::HostAccount;
use std::{path::PathBuf, time::Duration};

/// Fetch settings, applied on top of this machine's git configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Access {
    /// Command to run instead of `ssh`, such as `ssh -i /etc/ax/key`. It must accept OpenSSH
    /// options. If empty, git's own settings apply.
    pub ssh_command: String,
    /// PEM file of CA certificates to trust in addition to the system's.
    pub ca_file: Option<PathBuf>,
    /// File of `https://user:password@host[/path]` lines, in `git credential-store` format. It is
    /// read on every fetch, so tokens can be rotated at any time.
    pub credentials_file: Option<PathBuf>,
    /// How long a fetch waits for data from the server before it fails.
    pub idle_timeout: Duration,
    /// Account of the connection that registered the repository, which supplies the token.
    pub connection: Option<std::sync::Arc<dyn HostAccount>>,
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
