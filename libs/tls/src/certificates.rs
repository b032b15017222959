//! Reads certificates and keys from PEM files, tolerating the different ways that editors and tools
//! save them.

use ax_model::{Code, decode_saved_text};
use std::path::{Path, PathBuf};
use tokio_rustls::rustls::{
    RootCertStore,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
};
use x509_cert::{Certificate, der::Decode};

/// The certificate and key files that identify a server or client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CertificateFiles {
    /// PEM file with the certificate, followed by any intermediate certificates.
    pub certificate: PathBuf,
    /// PEM file with the certificate's private key.
    pub key: PathBuf,
}

/// An error in a certificate or key file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {reason}", path = path.display())]
pub struct TlsError {
    /// Path of the file.
    pub path: PathBuf,
    /// Description of the problem.
    pub reason: String,
}

impl TlsError {
    pub(crate) fn new(path: &Path, reason: impl ToString) -> Self {
        Self { path: path.to_owned(), reason: reason.to_string() }
    }

    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        Code::ConfigBadValue
    }

    /// Checks whether a retry may succeed without intervention.
    pub fn is_retryable(&self) -> bool {
        false
    }
}

/// Reads the certificates in a file, in order.
pub(crate) fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let text = text(path)?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    let found = found.map_err(|error| TlsError::new(path, error))?;
    match found.is_empty() {
        true => {
            Err(TlsError::new(path, "no PEM certificate found (`-----BEGIN CERTIFICATE-----`)"))
        }
        false => Ok(found),
    }
}

pub(crate) fn key(path: &Path) -> Result<PrivateKeyDer<'static>, TlsError> {
    let text = text(path)?;
    if text.contains("ENCRYPTED") {
        let hint = "the key is protected by a passphrase; remove it with `openssl pkey -in FILE \
                    -out NEW`";
        return Err(TlsError::new(path, hint));
    }
    PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(|_| {
        TlsError::new(path, "no PEM private key found (`-----BEGIN PRIVATE KEY-----`)")
    })
}

/// Reads the CA certificates in a file.
pub(crate) fn authorities(path: &Path) -> Result<RootCertStore, TlsError> {
    let mut roots = RootCertStore::empty();
    for authority in certificates(path)? {
        roots.add(authority).map_err(|error| TlsError::new(path, error))?;
    }
    Ok(roots)
}

fn text(path: &Path) -> Result<String, TlsError> {
    let bytes = std::fs::read(path).map_err(|error| TlsError::new(path, error))?;
    decode_saved_text(bytes).map_err(|error| TlsError::new(path, error))
}

/// Records the expiry time of a file's certificates in the metric `ax_certificate_expires_seconds`.
///
/// # Errors
///
/// Fails if the file cannot be read or contains no certificates.
pub fn note_end(path: &Path) -> Result<(), TlsError> {
    if let Some(end) = expiry_time(path)? {
        let file = path.display().to_string();
        metrics::gauge!("ax_certificate_expires_seconds", "file" => file).set(end as f64);
    }
    Ok(())
}

/// Returns the expiry time of a file's certificates as a Unix timestamp. For a chain, this is the
/// earliest expiry. For a CA bundle it is the latest, because system bundles always contain some
/// expired certificates.
///
/// # Errors
///
/// Fails if the file cannot be read or contains no certificates.
pub fn expiry_time(path: &Path) -> Result<Option<u64>, TlsError> {
    let (mut ends, mut is_of_authorities) = (Vec::new(), true);
    for certificate in certificates(path)? {
        let Ok(certificate) = Certificate::from_der(&certificate) else { continue };
        let certificate = certificate.tbs_certificate();
        ends.push(certificate.validity().not_after.to_unix_duration().as_secs());
        is_of_authorities &= certificate.subject() == certificate.issuer();
    }
    let ends = ends.into_iter();
    Ok(if is_of_authorities { ends.max() } else { ends.min() })
}
