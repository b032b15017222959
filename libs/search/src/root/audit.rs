//! Checks each response against the invariants that a root can verify on its own.

use ax_invariants::{Coverage, Gap, Part};
use ax_model::{Sharding, VersionToken};
use ax_proto::search::{Missing, ShardAnswer, Summary};

/// Extracts the shard coverage and versions from a summary.
pub fn shard_coverage(summary: &Summary) -> Coverage {
    let part = |answer: &ShardAnswer| {
        let ShardAnswer { shard, generation, manifest_version, epoch, position, .. } = *answer;
        Part { shard, generation: Some(generation), manifest_version, epoch, position }
    };
    let gap = |missing: &Missing| Gap { shard: missing.shard, code: missing.code.clone() };
    Coverage {
        partial: summary.partial,
        version: summary.version.clone(),
        shards: summary.shards.iter().map(part).collect(),
        missing: summary.missing.iter().map(gap).collect(),
    }
}

/// Reports any invariant violation. The response is still sent, because a bug in a check must not
/// cause an outage.
pub(crate) fn audit(summary: &Summary, sharding: Sharding, token: &VersionToken) {
    if let Err(violation) = shard_coverage(summary).check(sharding, Some(token)) {
        ax_telemetry::report_violation(violation.invariant.name(), &violation.evidence);
    }
}
