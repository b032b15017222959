//! Loads the admin token and the TLS certificates, and monitors certificate expiry.

use ax_access::Keys;
use ax_auth::AdminToken;
use ax_config::Config;
use ax_model::{Code, CodedError};
use ax_query_node::Certificates;
use ax_tls::{CertificateFiles, PeerCertificates, ServerCertificates, TlsError};
use std::{path::Path, time::Duration};

/// Interval between checks of certificate expiry dates.
const NOTE_EVERY: Duration = Duration::from_secs(60);

/// Returns the credentials that authorise changes: the admin token and the configured API keys.
pub fn admin_token(config: &Config) -> AdminToken {
    // The keys were validated when the configuration was loaded.
    AdminToken::new(&config.cluster.admin_token)
        .or_keys(Keys::new(&config.keys).unwrap_or_default())
}

/// Loads the certificates for a query node's listeners.
pub fn certificates(config: &Config) -> Result<Certificates, CodedError> {
    let http = files(&config.query.certificate_file, &config.query.key_file);
    let http = http.map(ServerCertificates::open).transpose().map_err(|e| unusable("query", &e))?;
    Ok(Certificates { http, peers: peer_certificates(config)? })
}

/// Loads the certificates for mutual TLS with query nodes, if they are configured.
pub fn peer_certificates(config: &Config) -> Result<Option<PeerCertificates>, CodedError> {
    let cluster = &config.cluster;
    files(&cluster.certificate_file, &cluster.key_file)
        .map(|files| PeerCertificates::open(cluster.ca_file.clone().into(), files))
        .transpose()
        .map_err(|error| unusable("cluster", &error))
}

fn files(certificate: &str, key: &str) -> Option<CertificateFiles> {
    let is_set = !certificate.is_empty();
    is_set.then(|| CertificateFiles { certificate: certificate.into(), key: key.into() })
}

fn unusable(section: &str, error: &TlsError) -> CodedError {
    CodedError::new(Code::ConfigBadValue, format!("{section}: {error}")).in_field(section)
}

/// Records the expiry dates of the certificates that this process presents or trusts. All are
/// checked at startup, and reloadable ones are checked again every minute. An unreadable file is
/// ignored here, because the connection that needs it reports the error.
pub(crate) async fn watch_certificate_expiry(config: Config) {
    let note = |files: &[&str]| {
        for file in files {
            let _ = ax_tls::note_end(Path::new(file));
        }
    };
    note(&read_once(&config));
    let files = read_again(&config);
    while !files.is_empty() {
        note(&files);
        tokio::time::sleep(NOTE_EVERY).await;
    }
}

/// Returns the certificate files that are read only at startup, so renewal requires a restart.
fn read_once(config: &Config) -> Vec<&str> {
    let files: [&str; 6] = [
        &config.changes.ca_file,
        &config.changes.certificate_file,
        &config.coordination.ca_file,
        &config.coordination.certificate_file,
        &config.outgoing.ca_file,
        &config.telemetry.ca_file,
    ];
    files.into_iter().filter(|file| !file.is_empty()).collect()
}

/// Returns the certificate files that can be renewed without a restart.
fn read_again(config: &Config) -> Vec<&str> {
    let files: [&str; 4] = [
        &config.cluster.ca_file,
        &config.cluster.certificate_file,
        &config.query.certificate_file,
        &config.ingest.ca_file,
    ];
    let once = read_once(config);
    files.into_iter().filter(|file| !file.is_empty() && !once.contains(file)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Renewing a file must not clear the expiry alert while the old certificate is still in use.
    #[test]
    fn certificate_is_rechecked_only_if_all_its_users_reload_it() {
        let mut config = Config::default();
        config.query.certificate_file = "page.pem".to_owned();
        config.changes.certificate_file = "kafka.pem".to_owned();
        config.cluster.certificate_file = "node.pem".to_owned();
        config.coordination.certificate_file = "node.pem".to_owned();
        assert_eq!(read_once(&config), ["kafka.pem", "node.pem"]);
        assert_eq!(read_again(&config), ["page.pem"]);
    }
}
