//! Traces a push through to the manifest that publishes it.
//!
//! A span has one parent, but a batch can contain changes from many pushes. With a single push, the
//! batch's span is a child of the push's span. With several, the batch starts its own trace, and
//! each push's trace gets a span that records the manifest version and links to the batch's span.

use crate::fold::Folded;
use ax_cluster::Cause;
use ax_model::{Manifest, ManifestVersion, ShardId};
use ax_telemetry::{Causes, propagation};
use parking_lot::Mutex;
use std::collections::VecDeque;
use tracing::{Span, field::Empty};

/// The spans of one batch, from reading its last record to publishing its manifest.
pub(crate) struct BatchTrace {
    batch: Span,
    /// One span in each push's trace. Empty if the batch's span is a child of its only push.
    in_causes: Vec<Span>,
}

impl BatchTrace {
    /// Starts the spans for a batch of `shard`.
    pub fn begin(shard: ShardId, folded: &Folded) -> Self {
        let causes = folded.causes.contexts();
        let batch = tracing::info_span!(
            "index",
            otel.kind = "consumer",
            %shard,
            range = %folded.range,
            records = folded.num_records,
            causes = causes.len() + folded.causes.left_out(),
            manifest_version = Empty,
        );
        let in_causes = match causes {
            [cause] if folded.causes.left_out() == 0 => {
                propagation::set_parent(&batch, cause);
                Vec::new()
            }
            causes => causes.iter().map(|cause| beside(&batch, shard, cause)).collect(),
        };
        Self { batch, in_causes }
    }

    /// Returns the span in which the batch is processed.
    pub fn span(&self) -> Span {
        self.batch.clone()
    }

    /// Records the published manifest version, and ends the spans.
    pub fn published(self, version: ManifestVersion) {
        for span in self.in_causes.iter().chain([&self.batch]) {
            span.record("manifest_version", tracing::field::display(version));
        }
    }
}

/// Creates a span in the trace of `cause`, linked to the batch's span.
fn beside(batch: &Span, shard: ShardId, cause: &str) -> Span {
    let span = tracing::info_span!(
        parent: None,
        "indexed",
        otel.kind = "consumer",
        %shard,
        manifest_version = Empty,
    );
    propagation::set_parent(&span, cause);
    if let Some(batch) = propagation::of(batch) {
        propagation::follows(&span, &batch);
    }
    span
}

/// The trace contexts of the pushes in recent manifest versions. Query nodes also need those of
/// earlier versions, because a version is often superseded before any node opens it.
#[derive(Default)]
pub(crate) struct RecentCauses(Mutex<VecDeque<Cause>>);

impl RecentCauses {
    /// Adds the trace contexts of the changes that `manifest` publishes.
    pub fn add(&self, causes: &Causes, manifest: &Manifest) {
        let mut recent = self.0.lock();
        recent.extend(causes.contexts().iter().map(|context| Cause {
            traceparent: context.clone(),
            version: manifest.version.0,
            at_ms: manifest.created_at_ms,
        }));
        let excess = recent.len().saturating_sub(Causes::MAX);
        recent.drain(..excess);
    }

    /// Returns the retained trace contexts, oldest first.
    pub fn list(&self) -> Vec<Cause> {
        self.0.lock().iter().cloned().collect()
    }
}
