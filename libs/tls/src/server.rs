//! TLS for HTTPS listeners.

use crate::{
    CertificateFiles, TlsError,
    certificates::{certificates, key},
    reloaded::Reloaded,
};
use std::{fmt, io, sync::Arc, time::Duration};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::{TlsAcceptor, rustls::ServerConfig, server::TlsStream};

/// Timeout for a TLS handshake.
pub(crate) const HANDSHAKE_WITHIN: Duration = Duration::from_secs(5);

/// The certificates of a listener that does not require client certificates.
#[derive(Clone)]
pub struct ServerCertificates(Arc<Reloaded<ServerConfig>>);

impl ServerCertificates {
    /// Loads the certificate and key.
    ///
    /// # Errors
    ///
    /// Fails if a file cannot be read, or the key does not match the certificate.
    pub fn open(files: CertificateFiles) -> Result<Self, TlsError> {
        let watched = vec![files.certificate.clone(), files.key.clone()];
        let make = move || {
            let mut config = ServerConfig::builder()
                .with_no_client_auth()
                .with_single_cert(certificates(&files.certificate)?, key(&files.key)?)
                .map_err(|error| TlsError::new(&files.certificate, error))?;
            config.alpn_protocols = vec![b"http/1.1".to_vec()];
            Ok(config)
        };
        Ok(Self(Arc::new(Reloaded::new(watched, make)?)))
    }

    /// Performs the TLS handshake with a client.
    ///
    /// # Errors
    ///
    /// Fails if the client does not use TLS, or the handshake times out.
    pub async fn accept<S>(&self, stream: S) -> io::Result<TlsStream<S>>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let greeting = TlsAcceptor::from(self.0.get()).accept(stream);
        tokio::time::timeout(HANDSHAKE_WITHIN, greeting).await?
    }
}

impl fmt::Debug for ServerCertificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ServerCertificates")
    }
}
