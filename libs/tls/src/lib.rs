//! TLS for listeners, and between nodes. Certificates are files that something else renews, so they are read again when
//! they change. [`ServerCertificates`] are for everybody who connects, [`PeerCertificates`] for nodes that know one another.

mod certificates;
mod peers;
mod reloaded;
mod server;

pub use certificates::{CertificateFiles, TlsError, end_of, note_end};
pub use peers::{COORDINATOR_NAME, NODE_NAME, PEER_NAME, PeerCertificates, Port, has_name};
pub use server::ServerCertificates;
pub use tokio_rustls::client::TlsStream;
