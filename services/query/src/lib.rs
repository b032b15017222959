//! The query node: searches any shard straight from the object store through a local cache of
//! segments, and answers for the whole cluster by asking a replica of every shard. The main type is
//! [`QueryNode`], which serves HTTP, gRPC and the search page; [`Root`] is the same within a process.
//! It keeps nothing that cannot be lost, and needs neither coordination nor the change stream to
//! answer. `ax-engine` matches text, and `ax-store` reads and writes the object store.

pub mod access;
pub mod admin;
pub mod cluster_view;
pub mod config;
mod excerpt;
mod generations;
mod grpc;
pub mod grpc_error;
pub mod hedge;
mod history;
pub mod http;
pub mod leaf;
pub mod mcp;
mod membership;
mod navigate_proto;
mod node;
mod page;
pub mod peers;
pub mod placement;
mod quarantine;
pub mod query_log;
mod query_parsing;
pub mod ranking;
pub mod readiness;
pub mod response_budget;
pub mod result_cache;
pub mod root;
pub mod scrub;
pub mod segment_cache;
mod serving;
pub mod shards;
mod status;

pub use admin::{Admin, AskedRebuild, NewRepository};
pub use config::QueryConfig;
pub use generations::GENERATION_HEADER;
pub use history::History;
pub use node::{Certificates, Deps, QueryNode, StartError};
pub use root::{RequestLimits, Root, Sight};
