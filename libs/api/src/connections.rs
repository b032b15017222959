//! Request and response types for code host connections.

use ax_proto::connections::{ConnectionSettings, ConnectionState};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A request to add or replace a code host connection.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewConnection {
    /// Unique name of the connection.
    pub name: String,
    /// The connection's settings. `token_file` is not allowed in the API.
    pub settings: ConnectionSettings,
    /// Whether to replace an existing connection with this name, including its settings and token.
    #[serde(default)]
    pub replace: bool,
}

/// A connection to a code host.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ConnectionBody {
    /// Unique name of the connection.
    pub name: String,
    /// Whether the connection is declared in the configuration, and so is read-only in the API.
    pub declared: bool,
    /// The connection's settings, without the token.
    pub settings: ConnectionSettings,
    /// Number of repositories that the connection has registered.
    pub num_repositories: usize,
    /// The outcome of the most recent listing of the host's repositories.
    pub state: ConnectionState,
}

/// The list of code host connections.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ConnectionsBody {
    /// All connections, except those that are being removed.
    pub connections: Vec<ConnectionBody>,
}

/// How long a task may stay pending, and how long its result is retained.
pub const CONNECTION_TASK_MS: i64 = 600_000;
