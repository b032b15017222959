//! What a process protects itself with: the admin token, and certificates.

use ax_access::Keys;
use ax_config::Config;
use ax_model::{Code, Fault};
use ax_query_node::Certificates;
use ax_query_node_auth::AdminToken;
use ax_tls::{CertificateFiles, PeerCertificates, ServerCertificates, TlsError};
use std::{path::Path, time::Duration};

/// Time between two looks at when certificates end.
const NOTE_EVERY: Duration = Duration::from_secs(60);

/// The token that changes need, or a key.
pub fn admin_token(config: &Config) -> AdminToken {
    // The declarations were checked when they were read.
    AdminToken::new(&config.cluster.admin_token)
        .or_keys(Keys::new(&config.keys).unwrap_or_default())
}

/// The certificates of a query node's listeners.
pub fn certificates(config: &Config) -> Result<Certificates, Fault> {
    let (cluster, query) = (&config.cluster, &config.query);
    let files = |certificate: &str, key: &str| {
        let is_set = !certificate.is_empty();
        is_set.then(|| CertificateFiles { certificate: certificate.into(), key: key.into() })
    };
    let http = files(&query.certificate_file, &query.key_file);
    let http = http.map(ServerCertificates::open).transpose().map_err(|e| unusable("query", &e))?;
    let peers = files(&cluster.certificate_file, &cluster.key_file)
        .map(|files| PeerCertificates::open(cluster.ca_file.clone().into(), files))
        .transpose()
        .map_err(|error| unusable("cluster", &error))?;
    Ok(Certificates { http, peers })
}

fn unusable(section: &str, error: &TlsError) -> Fault {
    Fault::new(Code::ConfigBadValue, format!("{section}: {error}")).in_field(section)
}

/// Notes when certificates end that this process shows to others, or trusts: all at once, and each minute those that
/// it reads again. A file that cannot be read is reported by the connection that needs it.
pub async fn watch_ends(config: Config) {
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

/// Certificates that stay in use until the process ends, whatever becomes of their files.
fn read_once(config: &Config) -> Vec<&str> {
    let files: [&str; 5] = [
        &config.changes.ca_file,
        &config.changes.certificate_file,
        &config.coordination.ca_file,
        &config.coordination.certificate_file,
        &config.telemetry.ca_file,
    ];
    files.into_iter().filter(|file| !file.is_empty()).collect()
}

/// Certificates for which a new file is enough.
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

    /// What broke: a renewed file ended the alert, while the process went on with the old certificate.
    #[test]
    fn a_renewed_file_counts_only_if_all_its_users_read_it_again() {
        let mut config = Config::default();
        config.query.certificate_file = "page.pem".to_owned();
        config.changes.certificate_file = "kafka.pem".to_owned();
        config.cluster.certificate_file = "node.pem".to_owned();
        config.coordination.certificate_file = "node.pem".to_owned();
        assert_eq!(read_once(&config), ["kafka.pem", "node.pem"]);
        assert_eq!(read_again(&config), ["page.pem"]);
    }
}
