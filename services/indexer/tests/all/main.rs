//! Tests of the indexer's public interface.

mod gauges;
mod generations;
mod imports;
mod kafka;
mod overtaken;
mod pipeline;
mod rebuild;
mod repair;
mod support;
mod symbols;
