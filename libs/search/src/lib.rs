//! Distributed search. The [`root::Root`] sends a query to one replica of every shard and merges
//! the results. A [`leaf::Leaf`] searches the shards that are open on its node. This crate also
//! contains the segment cache and the result cache. `ax-query-node` adds listeners, routes,
//! authentication and the web UI.
//!
//! Every search runs through this crate, so development builds optimise it, unlike the rest of the
//! query node. The search entry points return boxed futures, because an `async fn` would be
//! compiled as part of its caller.

pub mod cluster_view;
pub mod encryption;
pub mod excerpt;
pub mod grouping;
pub mod grpc_error;
pub mod hedge;
pub mod json;
pub mod leaf;
mod navigate_proto;
pub mod navigation;
pub mod peers;
pub mod placement;
pub mod query_log;
pub mod query_parsing;
pub mod ranking;
pub mod readable_cache;
pub mod response_budget;
pub mod result_cache;
pub mod root;
pub mod scip;
pub mod scrub;
pub mod segment_cache;
pub mod shards;
pub mod source_freshness;
mod stale_sources;
