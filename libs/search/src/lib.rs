//! Distributed search: the [`root::Root`] sends a query to a replica of every shard and merges the results, and a
//! [`leaf::Leaf`] searches the shards that are open on its node. The caches of segments and results are here too.
//! `ax-query-node` adds listeners, routes, authentication and the web UI.
//!
//! Every search runs through this crate, so the everyday build optimises it, but not the rest of the query node. The
//! entry points of a search return boxed futures, because an `async fn` would be compiled as part of its caller.
//!
//! The crate's name starts with that of the query node, so that the log filter `ax_query_node=debug` covers both.

pub mod cluster_view;
pub mod grpc_error;
pub mod hedge;
pub mod json;
pub mod leaf;
mod navigate_proto;
pub mod peers;
pub mod placement;
pub mod query_log;
pub mod query_parsing;
pub mod ranking;
pub mod readable_cache;
pub mod response_budget;
pub mod result_cache;
pub mod root;
pub mod scrub;
pub mod seal;
pub mod segment_cache;
pub mod shards;
pub mod source_freshness;
