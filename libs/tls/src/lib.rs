//! TLS for listeners and between nodes. Certificates are renewed externally, so their files are
//! reloaded when they change. Use [`ServerCertificates`] for listeners that accept any client, and
//! [`PeerCertificates`] for mutual TLS between nodes.

mod certificates;
mod peers;
mod reloaded;
mod server;

pub use certificates::{CertificateFiles, TlsError, expiry_time, note_end};
pub use peers::{COORDINATOR_NAME, NODE_NAME, PEER_NAME, PeerCertificates, Port, has_name};
pub use server::ServerCertificates;
pub use tokio_rustls::client::TlsStream;
