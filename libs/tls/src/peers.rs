//! Mutual TLS between nodes. Each node presents a certificate that is signed by a shared CA and
//! contains its role's DNS name. Addresses are not verified, because nodes move.

use crate::{
    CertificateFiles, TlsError,
    certificates::{authorities, certificates, key},
    reloaded::Reloaded,
    server::HANDSHAKE_WITHIN,
};
use std::{
    fmt, io,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::{Semaphore, mpsc},
};
use tokio_rustls::{
    TlsAcceptor, TlsConnector, client,
    rustls::{
        ClientConfig, DigitallySignedStruct, DistinguishedName, Error, ServerConfig,
        SignatureScheme,
        client::{danger::HandshakeSignatureValid, verify_server_name},
        pki_types::{CertificateDer, ServerName, UnixTime},
        server::{
            ParsedCertificate, WebPkiClientVerifier,
            danger::{ClientCertVerified, ClientCertVerifier},
        },
    },
    server,
};
use tokio_stream::{Stream, wrappers::ReceiverStream};

/// The DNS name in the certificate of every query node.
pub const PEER_NAME: &str = "query.automatosx";

/// The DNS name in the certificate of every quorum member.
pub const COORDINATOR_NAME: &str = "coordinator.automatosx";
/// The DNS name in the certificate of a process that is only a client of the quorum.
pub const NODE_NAME: &str = "node.automatosx";

/// The kind of port that nodes connect to. It determines the names that their certificates must
/// have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Port {
    /// A query node's port, used by other query nodes.
    Query,
    /// A quorum member's port, used by all roles.
    Quorum,
}

impl Port {
    fn server_name(self) -> &'static str {
        match self {
            Self::Query => PEER_NAME,
            Self::Quorum => COORDINATOR_NAME,
        }
    }

    fn client_names(self) -> &'static [&'static str] {
        match self {
            Self::Query => &[PEER_NAME],
            Self::Quorum => &[NODE_NAME, PEER_NAME, COORDINATOR_NAME],
        }
    }

    fn count_refusal(self) {
        match self {
            Self::Query => metrics::counter!("ax_query_peers_refused_total").increment(1),
            Self::Quorum => metrics::counter!("ax_quorum_refused_total").increment(1),
        }
    }
}

/// Checks whether a DER certificate is valid for the DNS name `name`. Does not verify the
/// signature.
pub fn has_name(certificate: &[u8], name: &str) -> bool {
    verify_name(&CertificateDer::from(certificate), name).is_ok()
}

/// Maximum number of concurrent TLS handshakes.
const MOST_GREETINGS: usize = 256;
/// Delay after a failure to accept a connection.
const PAUSE: Duration = Duration::from_millis(100);

/// The certificates that nodes use to authenticate each other.
#[derive(Clone)]
pub struct PeerCertificates {
    server: Arc<Reloaded<ServerConfig>>,
    client: Arc<Reloaded<ClientConfig>>,
    port: Port,
}

impl PeerCertificates {
    /// Loads this node's certificate and key, and the trusted CA certificates in `authority`.
    ///
    /// # Errors
    ///
    /// Fails if a file cannot be read, or the key does not match the certificate.
    pub fn open(authority: PathBuf, files: CertificateFiles) -> Result<Self, TlsError> {
        Self::open_for(Port::Query, authority, files)
    }

    /// Like [`open`](Self::open), but for any port instead of [`Port::Query`].
    ///
    /// # Errors
    ///
    /// Fails if a file cannot be read, or the key does not match the certificate.
    pub fn open_for(
        port: Port,
        authority: PathBuf,
        files: CertificateFiles,
    ) -> Result<Self, TlsError> {
        let watched = vec![authority.clone(), files.certificate.clone(), files.key.clone()];
        let (ca, own) = (authority.clone(), files.clone());
        let server = Reloaded::new(watched.clone(), move || server_config(port, &ca, &own))?;
        let client = Reloaded::new(watched, move || client_config(&authority, &files))?;
        Ok(Self { server: Arc::new(server), client: Arc::new(client), port })
    }

    /// Performs the TLS handshake on an outgoing connection to another node.
    ///
    /// # Errors
    ///
    /// Fails if the peer's certificate lacks the name for this port, or is signed by a different
    /// CA.
    pub async fn connect(&self, stream: TcpStream) -> io::Result<client::TlsStream<TcpStream>> {
        let connector = TlsConnector::from(self.client.get());
        let name = ServerName::try_from(self.port.server_name()).map_err(io::Error::other)?;
        let greeting = connector.connect(name, stream);
        tokio::time::timeout(HANDSHAKE_WITHIN, greeting).await?
    }

    /// Accepts connections from other nodes. Clients without a valid certificate for this port are
    /// rejected and logged.
    pub fn incoming(
        &self,
        listener: TcpListener,
    ) -> impl Stream<Item = io::Result<server::TlsStream<TcpStream>>> + use<> {
        let (accepted, connections) = mpsc::channel(1);
        let (config, port) = (self.server.clone(), self.port);
        tokio::spawn(async move {
            let greetings = Arc::new(Semaphore::new(MOST_GREETINGS));
            loop {
                let Ok(permit) = greetings.clone().acquire_owned().await else { return };
                let connection = tokio::select! {
                    () = accepted.closed() => return,
                    connection = listener.accept() => connection,
                };
                let (config, accepted) = (config.clone(), accepted.clone());
                match connection {
                    Err(error) => {
                        // Most likely out of file descriptors. Wait for some connections to close.
                        tracing::warn!(%error, "cannot accept a connection from another node");
                        tokio::time::sleep(PAUSE).await;
                    }
                    Ok((stream, address)) => {
                        tokio::spawn(async move {
                            let _permit = permit;
                            match greet(&config, stream).await {
                                Ok(stream) => drop(accepted.send(Ok(stream)).await),
                                Err(error) => {
                                    port.count_refusal();
                                    tracing::warn!(%address, %error, "rejected a connection to the peer port");
                                }
                            }
                        });
                    }
                }
            }
        });
        ReceiverStream::new(connections)
    }
}

impl fmt::Debug for PeerCertificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PeerCertificates")
    }
}

async fn greet(
    config: &Reloaded<ServerConfig>,
    stream: TcpStream,
) -> io::Result<server::TlsStream<TcpStream>> {
    stream.set_nodelay(true)?;
    let greeting = TlsAcceptor::from(config.get()).accept(stream);
    tokio::time::timeout(HANDSHAKE_WITHIN, greeting).await?
}

fn verify_name(certificate: &CertificateDer<'_>, name: &str) -> Result<(), Error> {
    let name = ServerName::try_from(name).map_err(|error| Error::General(error.to_string()))?;
    verify_server_name(&ParsedCertificate::try_from(certificate)?, &name)
}

fn server_config(port: Port, ca: &Path, own: &CertificateFiles) -> Result<ServerConfig, TlsError> {
    let verifier = WebPkiClientVerifier::builder(Arc::new(authorities(ca)?)).build();
    let verifier = verifier.map_err(|error| TlsError::new(ca, error))?;
    let mut config = ServerConfig::builder()
        .with_client_cert_verifier(Arc::new(PeerVerifier(verifier, port)))
        .with_single_cert(certificates(&own.certificate)?, key(&own.key)?)
        .map_err(|error| TlsError::new(&own.certificate, error))?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(config)
}

fn client_config(ca: &Path, own: &CertificateFiles) -> Result<ClientConfig, TlsError> {
    let mut config = ClientConfig::builder()
        .with_root_certificates(authorities(ca)?)
        .with_client_auth_cert(certificates(&own.certificate)?, key(&own.key)?)
        .map_err(|error| TlsError::new(&own.certificate, error))?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(config)
}

/// Accepts a client certificate only if the CA signed it and it has a name that is allowed on this
/// port.
#[derive(Debug)]
struct PeerVerifier(Arc<dyn ClientCertVerifier>, Port);

impl ClientCertVerifier for PeerVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.0.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let verified = self.0.verify_client_cert(certificate, intermediates, now)?;
        let checks = self.1.client_names().iter().map(|name| verify_name(certificate, name));
        checks.reduce(Result::or).unwrap_or(Err(Error::UnsupportedNameType))?;
        Ok(verified)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
