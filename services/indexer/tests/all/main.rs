//! Tests of the indexer's public interface.

mod gauges;
mod generations;
mod kafka;
mod overtaken;
mod pipeline;
mod rebuild;
mod support;
mod symbols;
