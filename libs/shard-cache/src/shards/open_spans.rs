//! Creates the last span in the trace of a push, which covers opening the manifest that contains
//! the push.

use ax_cluster::Cause;
use ax_model::{ManifestVersion, ShardId, now_ms};
use ax_telemetry::{Causes, propagation};
use tracing::{Span, field::Empty};

/// The spans for versions of one shard that are published but not yet open on this node.
pub(super) struct OpenSpans {
    shard: ShardId,
    /// Versions published before this time get no span, because this node was not following the
    /// shard yet.
    since_ms: i64,
    /// The highest version whose causes have been handled.
    seen: u64,
    waiting: Vec<(u64, Span)>,
}

impl OpenSpans {
    /// Starts tracking `shard` from now on.
    pub(super) fn new(shard: ShardId) -> Self {
        Self { shard, since_ms: now_ms(), seen: 0, waiting: Vec::new() }
    }

    /// Starts a span for each new cause.
    pub(super) fn begin(&mut self, causes: &[Cause]) {
        let (seen, since_ms) = (self.seen, self.since_ms);
        let news = causes.iter().filter(|cause| cause.version > seen && cause.at_ms >= since_ms);
        for Cause { traceparent, version, .. } in news {
            let shard = self.shard;
            let span = tracing::info_span!(
                parent: None,
                "open",
                %shard,
                published_version = version,
                manifest_version = Empty,
            );
            propagation::set_parent(&span, traceparent);
            self.waiting.push((*version, span));
        }
        let excess = self.waiting.len().saturating_sub(Causes::MAX);
        self.waiting.drain(..excess);
        self.skip(causes);
    }

    /// Marks causes as handled without creating spans, for a shard that is not open on this node.
    pub(super) fn skip(&mut self, causes: &[Cause]) {
        let newest = causes.iter().map(|cause| cause.version).max();
        self.seen = self.seen.max(newest.unwrap_or_default());
    }

    /// Ends the spans of the pushes that `version` contains.
    pub(super) fn shown(&mut self, version: ManifestVersion) {
        self.waiting.retain(|(published, span)| {
            let is_shown = *published <= version.0;
            if is_shown {
                span.record("manifest_version", tracing::field::display(version));
            }
            !is_shown
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cause_is_opened_once_and_old_ones_never() {
        let cause = |version, at_ms| Cause { traceparent: String::new(), version, at_ms };
        let mut spans = OpenSpans::new(ShardId(0));
        let later = spans.since_ms + 1;
        let waiting =
            |o: &OpenSpans| o.waiting.iter().map(|(version, _)| *version).collect::<Vec<_>>();
        spans.begin(&[cause(3, 0), cause(4, later), cause(5, later)]);
        spans.begin(&[cause(4, later), cause(5, later)]);
        assert_eq!(waiting(&spans), [4, 5]);
        spans.shown(ManifestVersion(4));
        assert_eq!(waiting(&spans), [5]);
        spans.skip(&[cause(6, later)]);
        spans.begin(&[cause(6, later), cause(7, later), cause(7, later)]);
        assert_eq!(waiting(&spans), [5, 7, 7]);
        spans.shown(ManifestVersion(9));
        assert!(waiting(&spans).is_empty());
        let many: Vec<_> = (100..200).map(|version| cause(version, later)).collect();
        spans.begin(&many);
        assert_eq!(spans.waiting.len(), Causes::MAX);
    }
}
