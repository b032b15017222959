//! Mutual TLS between nodes: each shows a certificate of one authority, with the name of its role in it. Addresses play no
//! part, since nodes move.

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

/// The DNS name that the certificate of each query node has.
pub const PEER_NAME: &str = "query.automatosx";

/// The DNS name that the certificate of each member of the quorum has.
pub const COORDINATOR_NAME: &str = "coordinator.automatosx";
/// The DNS name in the certificate of a process that is only a client of the quorum.
pub const NODE_NAME: &str = "node.automatosx";

/// What nodes connect to. It decides which names their certificates need.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Port {
    /// That of a query node, for other query nodes.
    Query,
    /// That of a member of the quorum, for all roles.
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

/// Whether a certificate in DER is for the DNS name `name`. Its signature is not checked.
pub fn has_name(certificate: &[u8], name: &str) -> bool {
    verify_name(&CertificateDer::from(certificate), name).is_ok()
}

/// Greetings that go on at the same time.
const MOST_GREETINGS: usize = 256;
/// Pause after a connection that could not be accepted.
const PAUSE: Duration = Duration::from_millis(100);

/// What nodes show one another.
#[derive(Clone)]
pub struct PeerCertificates {
    server: Arc<Reloaded<ServerConfig>>,
    client: Arc<Reloaded<ClientConfig>>,
    port: Port,
}

impl PeerCertificates {
    /// Reads the files: those of this node, and `authority`, whose certificates are trusted.
    ///
    /// # Errors
    ///
    /// When one of them cannot be read, or they do not belong together.
    pub fn open(authority: PathBuf, files: CertificateFiles) -> Result<Self, TlsError> {
        Self::open_for(Port::Query, authority, files)
    }

    /// As [`open`](Self::open), which is for [`Port::Query`].
    ///
    /// # Errors
    ///
    /// The same.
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

    /// Greets the node at the other end of a connection that this one has made.
    ///
    /// # Errors
    ///
    /// When the other lacks the name for the port, or is of another authority.
    pub async fn connect(&self, stream: TcpStream) -> io::Result<client::TlsStream<TcpStream>> {
        let connector = TlsConnector::from(self.client.get());
        let name = ServerName::try_from(self.port.server_name()).map_err(io::Error::other)?;
        let greeting = connector.connect(name, stream);
        tokio::time::timeout(HANDSHAKE_WITHIN, greeting).await?
    }

    /// The connections of other nodes. Whoever has no certificate for the port is refused, which is logged.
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
                        // Out of file descriptors, most likely: a pause lets some connections end.
                        tracing::warn!(%error, "cannot accept a connection of another node");
                        tokio::time::sleep(PAUSE).await;
                    }
                    Ok((stream, address)) => {
                        tokio::spawn(async move {
                            let _permit = permit;
                            match greet(&config, stream).await {
                                Ok(stream) => drop(accepted.send(Ok(stream)).await),
                                Err(error) => {
                                    port.count_refusal();
                                    tracing::warn!(%address, %error, "refused a connection to the port for nodes");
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

/// Takes certificates of an authority only if they have a name that may use the port.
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
