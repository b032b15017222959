//! The section `[coordination]`.

use crate::{
    address,
    check::{bad, within},
};
use ax_coordination::embedded::quorum::MemberConfig;
use ax_model::Fault;
use serde::{Deserialize, Serialize};

/// `[coordination]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CoordinationConfig {
    /// `etcd`, `quorum` for the coordinators' own, or `embedded` for everything in one process.
    pub backend: String,
    /// etcd endpoints, as in `["http://10.0.0.1:2379"]`, or the coordinators of a quorum, as in `["10.0.0.1:7086"]`.
    pub endpoints: Vec<String>,
    /// Address on which a coordinator serves the quorum.
    pub listen: String,
    /// Address by which the others reach it; empty takes `listen`.
    pub advertise: String,
    /// Silence of the quorum's leader after which another one is elected, in milliseconds.
    pub election_ms: u64,
    /// Prefix of every key, so that several clusters can share an etcd.
    pub prefix: String,
    /// How long etcd keeps the history of its keys, in seconds; zero leaves it to etcd.
    pub history_seconds: u64,
    /// PEM file of the authorities to trust at `https://` endpoints; empty takes the system's.
    pub ca_file: String,
    /// PEM file with a certificate of ours, where etcd wants one.
    pub certificate_file: String,
    /// PEM file with its key.
    pub key_file: String,
    /// User, where etcd wants one.
    pub username: String,
    /// Its password, or that of the quorum.
    pub password: String,
    /// File with the password.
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
    /// Whether the coordinators are the store.
    pub fn is_quorum(&self) -> bool {
        self.backend == "quorum"
    }

    /// The endpoints of a quorum, each as `host:port`.
    pub fn members(&self) -> Result<Vec<String>, Fault> {
        self.endpoints
            .iter()
            .map(|text| address::normalize("coordination.endpoints", text))
            .collect()
    }

    /// Where others reach this coordinator's member of the quorum.
    pub fn advertised(&self) -> Result<String, Fault> {
        let key = "coordination.advertise";
        let text = if self.advertise.is_empty() { &self.listen } else { &self.advertise };
        let address = address::normalize(key, text)?;
        if address.starts_with("0.0.0.0:")
            || address.starts_with("[::]:")
            || address.ends_with(":0")
        {
            let hint = "give this coordinator's address as `coordination.endpoints` has it";
            return Err(bad(key, format!("others cannot connect to {address}")).hint(hint));
        }
        Ok(address)
    }

    /// Refuses what cannot work for any role.
    pub(super) fn check_quorum(&self) -> Result<(), Fault> {
        within("coordination.election_ms", self.election_ms, 20, 5_000)?;
        address::normalize("coordination.listen", &self.listen)?;
        if !self.advertise.is_empty() {
            self.advertised()?;
        }
        if self.is_quorum() && self.members()?.is_empty() {
            return Err(bad(
                "coordination.endpoints",
                "a quorum needs the addresses of its coordinators".to_owned(),
            ));
        }
        Ok(())
    }
}
