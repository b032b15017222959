//! The identity of a process, and the settings that all roles share.

use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The `[cluster]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClusterConfig {
    /// Number of partitions, and of shards in the first generation. Fixed at cluster creation.
    pub shards: u32,
    /// Name of this process in the cluster. Defaults to the name of its role.
    pub node: String,
    /// Availability zone of this process. Replicas are placed in different zones.
    pub zone: String,
    /// Local data directory.
    pub data: PathBuf,
    /// Membership lease TTL, in milliseconds. A crashed process is dropped after this time.
    pub lease_ttl_ms: u64,
    /// Token required for requests that make changes. If empty, anyone can make changes.
    pub admin_token: String,
    /// File that contains the admin token.
    pub admin_token_file: String,
    /// PEM file of the CAs that sign node certificates. Enables mutual TLS between nodes.
    pub ca_file: String,
    /// PEM file with this node's certificate.
    pub certificate_file: String,
    /// PEM file with the private key for `certificate_file`.
    pub key_file: String,
}

impl Default for ClusterConfig {
    fn default() -> Self {
        Self {
            shards: 4,
            node: String::new(),
            zone: String::new(),
            data: PathBuf::from("ax-data"),
            lease_ttl_ms: 3000,
            admin_token: String::new(),
            admin_token_file: String::new(),
            ca_file: String::new(),
            certificate_file: String::new(),
            key_file: String::new(),
        }
    }
}
