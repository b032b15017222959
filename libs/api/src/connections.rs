//! Types of the endpoints for connections to code hosts.

use ax_proto::connections::{ConnectionSettings, ConnectionState};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewConnection {
    pub name: String,
    pub settings: ConnectionSettings,
    /// Replace the connection of that name, with all its settings and its token.
    #[serde(default)]
    pub replace: bool,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ConnectionBody {
    pub name: String,
    /// The configuration declares it, and the API does not change it.
    pub declared: bool,
    pub settings: ConnectionSettings,
    /// Repositories that it has registered.
    pub num_repositories: usize,
    pub state: ConnectionState,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ConnectionsBody {
    pub connections: Vec<ConnectionBody>,
}
