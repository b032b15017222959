//! Connects to the coordination quorum as a client.

use super::BackendError;
use ax_config::Config;
use ax_coordination::{
    Coordination, CoordinationError,
    embedded::quorum::{Access, ClientConfig, QuorumClient},
};
use ax_model::CodedError;
use ax_tls::{CertificateFiles, PeerCertificates, Port};
use std::{sync::Arc, time::Duration};

/// Connects to the quorum's leader.
pub(crate) async fn connect(config: &Config) -> Result<Arc<dyn Coordination>, BackendError> {
    let config = client_config(config).map_err(|fault| BackendError { fault, retryable: false })?;
    match QuorumClient::connect(config).await {
        Ok(client) => Ok(Arc::new(client)),
        Err(error) => Err(BackendError { fault: fault(&error), retryable: error.is_retryable() }),
    }
}

/// Builds the quorum client's settings, with a timeout long enough to outlast an election.
pub fn client_config(config: &Config) -> Result<ClientConfig, CodedError> {
    let mut client = ClientConfig::new(config.coordination.members()?, access(config)?);
    client.timeout = client.timeout.max(4 * Duration::from_millis(config.coordination.election_ms));
    Ok(client)
}

pub(crate) fn access(config: &Config) -> Result<Access, CodedError> {
    let cluster = &config.cluster;
    let open = || {
        let files = CertificateFiles {
            certificate: cluster.certificate_file.clone().into(),
            key: cluster.key_file.clone().into(),
        };
        PeerCertificates::open_for(Port::Quorum, cluster.ca_file.clone().into(), files).map_err(
            |error| CodedError::new(error.code(), format!("cluster: {error}")).in_field("cluster"),
        )
    };
    Ok(Access {
        certificates: (!cluster.ca_file.is_empty()).then(open).transpose()?,
        password: config.coordination.password.clone(),
        admin_token: cluster.admin_token.clone(),
        ..Access::default()
    })
}

pub(crate) fn fault(error: &CoordinationError) -> CodedError {
    CodedError::new(error.code(), format!("coordination: {error}"))
}
