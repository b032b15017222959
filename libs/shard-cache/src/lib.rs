//! A query node's local copy of the index. [`shards::Shards`] opens the newest version of each shard
//! through the segment cache. This crate does not place or search shards.

pub mod result_cache;
pub mod scrub;
pub mod segment_cache;
pub mod shards;
