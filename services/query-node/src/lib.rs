//! The query node, which serves searches for the whole cluster by querying one replica of each
//! shard. It reads segments from the object store through a local cache. It holds no durable state,
//! and can serve queries without the coordination store or the change stream. With sign-in, however,
//! it rejects requests once it has been unable to confirm its copy of the permissions for
//! `access.max_age_seconds`, five minutes by default.
//!
//! This crate assembles and runs the node: configuration, listeners, the gRPC services, cluster
//! membership and the open generations. The main type is [`QueryNode`]. The other parts are
//! separate crates:
//!
//! - `ax-search`: distributed search
//! - `ax-shard-cache`: open shards, and the segment and result caches
//! - `ax-auth`: authentication, rate limits and the audit log
//! - `ax-http-api`: the HTTP API
//! - `ax-mcp`: the MCP tools
//! - `ax-web`: the web UI

pub mod config;
mod courier;
mod deps;
mod generations;
mod grpc;
mod leaf_service;
mod membership;
mod node;
mod peer_discovery;
mod serving;
mod unregistered;

pub use config::QueryConfig;
pub use deps::{Certificates, Deps};
pub use node::{QueryNode, StartError, plaintext_incoming};
