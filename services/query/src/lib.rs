//! The query node: searches any shard straight from the object store through a local cache of
//! segments, and answers for the whole cluster by asking a replica of every shard. The main type is
//! [`QueryNode`], which serves HTTP, gRPC and the search page; [`Root`] is the same within a process.
//! It keeps nothing that cannot be lost, and needs neither coordination nor the change stream to
//! answer. The search itself is in `ax-query-node-search`, whose modules are re-exported here.

pub mod config;
mod generations;
mod grpc;
mod leaf_service;
mod membership;
mod node;
mod serving;
mod unregistered;

pub use config::QueryConfig;
pub use node::{Certificates, Deps, QueryNode, StartError};
