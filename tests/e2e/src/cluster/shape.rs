//! The processes of a cluster, and their zones.

/// The admin token of a cluster in the shape of production. Its clients send the token.
pub const ADMIN_TOKEN: &str = "the-admin-token-of-the-test-cluster";

/// The names of the `ax` processes that every cluster has, in start order.
pub const ROLES: [&str; 6] =
    ["coordinator", "indexer-1", "indexer-2", "ingest", "query-1", "query-2"];

/// The query nodes that every cluster has.
pub const QUERY_NODES: [&str; 2] = ["query-1", "query-2"];

/// Which processes a cluster starts with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// Only [`ROLES`], so each query node has every shard. This suits a test of one feature.
    Minimal,
    /// Two ingest processes that serve history, and three query nodes for two replicas, in three
    /// zones. Use this for a test of failures, which the minimal shape can hide.
    Production,
}

impl Shape {
    /// Returns the names of the `ax` processes. Query nodes come last, because they need the
    /// addresses of the ingest processes.
    pub fn roles(self) -> Vec<&'static str> {
        let mut roles = ROLES.to_vec();
        if self == Self::Production {
            roles.extend(["ingest-2", "query-3"]);
        }
        roles.sort_unstable();
        roles
    }

    /// Returns the names of the query nodes.
    pub fn query_nodes(self) -> Vec<&'static str> {
        self.roles().into_iter().filter(|name| name.starts_with("query")).collect()
    }

    /// Returns the variables of a process that depend on the shape.
    pub fn variables(self, name: &str) -> Vec<(&'static str, &'static str)> {
        // The processes of a role are in different zones.
        let zone = match name.rsplit('-').next() {
            Some("2") => "b",
            Some("3") => "c",
            _ => "a",
        };
        match self {
            Self::Minimal => Vec::new(),
            Self::Production => {
                vec![("AX_CLUSTER__ZONE", zone), ("AX_CLUSTER__ADMIN_TOKEN", ADMIN_TOKEN)]
            }
        }
    }
}
