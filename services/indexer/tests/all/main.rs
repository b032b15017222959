//! Tests of the indexer's public interface.

mod extraction_rules;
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
