//! Derives the options for reading a repository from its registration.

use crate::IngestConfig;
use ax_git::{SourceConfig, progress::Phase, source::SnapshotOptions, state::Limits};
use ax_proto::cluster::Registration;
use std::path::Path;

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
    SnapshotOptions {
        patterns,
        max_branches,
        spread,
        limits,
        facts,
        defer_reads,
        skips_fetch: false,
    }
}

/// Returns the first phase of a scan.
pub(super) fn phase(source: &str, remote: bool, clones: bool) -> Phase {
    match remote {
        true if clones => Phase::Cloning,
        true => Phase::Fetching,
        false if ax_common::git::is_repository(Path::new(source)) => Phase::Diffing,
        false => Phase::Scanning,
    }
}
