//! Checks each answer against the invariants that a root can judge by itself.

use ax_invariants::{Coverage, Gap, Part};
use ax_model::{Sharding, VersionToken};
use ax_proto::search::{Missing, ShardAnswer, Summary};

/// What a summary says about the origin of its answer.
pub fn coverage_of(summary: &Summary) -> Coverage {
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

/// Reports a violation. The answer is still sent: a mistake in a check must not become an outage.
pub(super) fn audit(summary: &Summary, sharding: Sharding, token: &VersionToken) {
    if let Err(violation) = coverage_of(summary).check(sharding, Some(token)) {
        ax_telemetry::report_violation(violation.invariant.name(), &violation.evidence);
    }
}
