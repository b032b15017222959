//! The `[coordination]` section and its validation.

use crate::{
    address,
    value_checks::{bad, within},
};
use ax_coordination::embedded::quorum::MemberConfig;
use ax_model::CodedError;
use serde::{Deserialize, Serialize};

/// The `[coordination]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CoordinationConfig {
    /// `etcd`, `quorum` (run by the coordinators), or `embedded` (single process only).
    pub backend: String,
    /// etcd endpoints, such as `["http://10.0.0.1:2379"]`, or the addresses of the quorum's
    /// coordinators, such as `["10.0.0.1:7086"]`.
    pub endpoints: Vec<String>,
    /// Address on which a coordinator listens for quorum traffic.
    pub listen: String,
    /// Address that other nodes use to reach this coordinator. Defaults to `listen`.
    pub advertise: String,
    /// Election timeout: how long the leader may be silent before it is replaced, in milliseconds.
    pub election_ms: u64,
    /// Prefix for all keys, so that several clusters can share one etcd.
    pub prefix: String,
    /// How long etcd retains key history, in seconds. Zero leaves compaction to etcd.
    pub history_seconds: u64,
    /// PEM file of trusted CAs for `https://` endpoints. Defaults to the system's CAs.
    pub ca_file: String,
    /// PEM file with the client certificate, if etcd requires one.
    pub certificate_file: String,
    /// PEM file with the private key for `certificate_file`.
    pub key_file: String,
    /// User name, if etcd requires authentication.
    pub username: String,
    /// Password for the etcd user or for the quorum.
    pub password: String,
    /// File that contains the password.
    pub password_file: String,
}

impl Default for CoordinationConfig {
    fn default() -> Self {
        Self {
            backend: "embedded".to_owned(),
            endpoints: Vec::new(),
            listen: "127.0.0.1:7086".to_owned(),
            advertise: String::new(),
            election_ms: MemberConfig::ELECTION_TIMEOUT.as_millis() as u64,
            prefix: "/automatosx/".to_owned(),
            history_seconds: 300,
            ca_file: String::new(),
            certificate_file: String::new(),
            key_file: String::new(),
            username: String::new(),
            password: String::new(),
            password_file: String::new(),
        }
    }
}

impl CoordinationConfig {
    /// Checks whether the coordinators run the coordination store themselves.
    pub fn is_quorum(&self) -> bool {
        self.backend == "quorum"
    }

    /// Returns the quorum's endpoints, normalised to `host:port`.
    pub fn members(&self) -> Result<Vec<String>, CodedError> {
        self.endpoints
            .iter()
            .map(|text| address::normalize("coordination.endpoints", text))
            .collect()
    }

    /// Returns the address that other nodes use to reach this coordinator's quorum member.
    pub fn advertised(&self) -> Result<String, CodedError> {
        let key = "coordination.advertise";
        let text = if self.advertise.is_empty() { &self.listen } else { &self.advertise };
        let address = address::normalize(key, text)?;
        if address.starts_with("0.0.0.0:")
            || address.starts_with("[::]:")
            || address.ends_with(":0")
        {
            let hint =
                "set it to this coordinator's address, as listed in `coordination.endpoints`";
            return Err(bad(key, format!("other nodes cannot connect to {address}")).hint(hint));
        }
        Ok(address)
    }

    /// Validates the quorum settings that apply to all roles.
    pub(super) fn check_quorum(&self) -> Result<(), CodedError> {
        within("coordination.election_ms", self.election_ms, 20, 5_000)?;
        address::normalize("coordination.listen", &self.listen)?;
        if !self.advertise.is_empty() {
            self.advertised()?;
        }
        if self.is_quorum() && self.members()?.is_empty() {
            return Err(bad(
                "coordination.endpoints",
                "a quorum requires the addresses of its coordinators".to_owned(),
            ));
        }
        Ok(())
    }
}
