//! Derives the options for reading a repository from its registration.

use crate::IngestConfig;
use ax_ingest_git::{
    SourceConfig,
    source::{SnapshotOptions, tags},
    state::Limits,
};
use ax_proto::cluster::Registration;

pub(super) fn source_config(config: &IngestConfig, registration: &Registration) -> SourceConfig {
    SourceConfig { paths: registration.paths.clone().unwrap_or_default(), ..config.source_config() }
}

pub(super) fn snapshot_options<'a>(
    config: &IngestConfig,
    registration: &'a Registration,
    spread: u32,
    defer_reads: bool,
) -> SnapshotOptions<'a> {
    let limits = Limits {
        filters: config.filter.stamp(),
        purged_at_ms: registration.purged.as_ref().map_or(0, |purged| purged.at_ms),
        ..Limits::new(config.max_file_bytes)
    };
    let (patterns, max_branches) = (&registration.branches, config.max_branches);
    let facts = ax_cluster::registered_facts(registration);
    SnapshotOptions { patterns, max_branches, spread, limits, facts, defer_reads }
}
