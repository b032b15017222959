//! Distributed search. The [`root::Root`] sends a query to one replica of every shard and merges
//! the results. A [`leaf::Leaf`] searches the shards that are open on its node. A [`search::Searcher`]
//! runs a whole search, and [`lookups::Lookups`] finds names. `ax-query-node` adds listeners, routes,
//! authentication and the web UI.
//!
//! Every search runs through this crate, so development builds optimise it, unlike the rest of the
//! query node. The search entry points return boxed futures, because an `async fn` would be
//! compiled as part of its caller.

pub mod branch_filters;
mod branch_notices;
pub mod cluster_view;
pub mod encryption;
pub mod excerpt;
pub mod grouping;
pub mod grpc_error;
pub mod hedge;
pub mod json;
pub mod leaf;
pub mod lookups;
mod navigate_proto;
pub mod peers;
pub mod placement;
pub mod query_log;
pub mod query_parsing;
pub mod ranking;
pub mod readable_cache;
pub mod response_budget;
pub mod revision;
pub mod root;
pub mod search;
pub mod source_freshness;
mod stale_sources;
mod suggestions;
