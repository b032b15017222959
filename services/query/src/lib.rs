//! The query node: searches any shard straight from the object store through a local cache of
//! segments, and answers for the whole cluster by asking a replica of every shard. The main type is
//! [`QueryNode`], which serves HTTP, gRPC and the search page; [`Root`] is the same within a process.
//! It keeps nothing that cannot be lost, and needs neither coordination nor the change stream to
//! answer. The search itself is in `ax-query-node-search`, whose modules are re-exported here.

pub mod access;
pub mod admin;
pub mod config;
mod excerpt;
mod generations;
mod grpc;
mod history;
pub mod http;
mod leaf_service;
pub mod mcp;
mod membership;
mod node;
mod page;
mod quarantine;
pub mod readiness;
mod serving;
mod status;
mod unregistered;

pub use admin::{Admin, AskedRebuild, NewRepository};
pub use ax_query_node_search::{
    cluster_view, grpc_error, hedge, leaf, peers, placement, query_log, ranking, response_budget,
    result_cache, root, scrub, segment_cache, shards,
};
pub use config::QueryConfig;
pub use history::History;
pub use node::{Certificates, Deps, QueryNode, StartError};
pub use peers::GENERATION_HEADER;
pub use root::{RequestLimits, Root, Sight};

use ax_query_node_search::{json, query_parsing};
