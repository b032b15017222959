//! Exports finished spans to the collector. Limits the backlog, counts sent and lost spans, and
//! logs when span loss starts and stops.
//!
//! The SDK's processor silently drops spans when its queue is full. This module enforces the limit
//! first, so that losses can be counted and the SDK's queue never fills up.

use opentelemetry::Context;
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    trace::{Span, SpanData, SpanExporter, SpanProcessor},
};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering},
    },
    time::Duration,
};

/// The count of finished spans that have not been exported yet.
#[derive(Debug)]
pub(crate) struct Backlog {
    max: usize,
    waiting: AtomicUsize,
    /// Number of spans dropped since the last report because the backlog was full.
    overflowed: AtomicU64,
}

impl Backlog {
    /// Creates a backlog with capacity for `max` spans.
    pub(crate) fn new(max: usize) -> Self {
        Self { max, waiting: AtomicUsize::new(0), overflowed: AtomicU64::new(0) }
    }

    /// Adds a span. Returns false if the backlog is full.
    fn enter(&self) -> bool {
        let more = |waiting: usize| (waiting < self.max).then_some(waiting + 1);
        let entered = self.waiting.fetch_update(Ordering::Relaxed, Ordering::Relaxed, more).is_ok();
        if !entered {
            self.overflowed.fetch_add(1, Ordering::Relaxed);
        }
        entered
    }

    fn leave(&self, num_spans: usize) {
        self.waiting.fetch_sub(num_spans, Ordering::Relaxed);
    }

    /// Checks whether the backlog is at most half full, which indicates that the collector is
    /// keeping up.
    fn is_short(&self) -> bool {
        self.waiting.load(Ordering::Relaxed) <= self.max / 2
    }
}

/// A span processor that drops spans when the backlog is full. It must not log, because spans end
/// inside the logging code.
#[derive(Debug)]
pub(crate) struct Bounded<P> {
    next: P,
    backlog: Arc<Backlog>,
}

impl<P> Bounded<P> {
    /// Wraps `next` with the backlog limit.
    pub(crate) fn new(next: P, backlog: Arc<Backlog>) -> Self {
        Self { next, backlog }
    }
}

impl<P: SpanProcessor> SpanProcessor for Bounded<P> {
    fn on_start(&self, span: &mut Span, context: &Context) {
        self.next.on_start(span, context);
    }

    fn on_end(&self, span: SpanData) {
        if span.span_context.is_sampled() && self.backlog.enter() {
            self.next.on_end(span);
        }
    }

    fn force_flush(&self) -> OTelSdkResult {
        self.next.force_flush()
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.next.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.next.set_resource(resource);
    }
}

/// An exporter that counts spans. It logs once when span loss starts, and once when it stops.
#[derive(Debug)]
pub(crate) struct Reporting<E> {
    next: E,
    endpoint: String,
    backlog: Arc<Backlog>,
    in_trouble: AtomicBool,
    /// Number of spans lost since the last warning.
    lost: AtomicU64,
}

impl<E> Reporting<E> {
    /// Wraps `next`, which exports to `endpoint`.
    pub(crate) fn new(next: E, endpoint: &str, backlog: Arc<Backlog>) -> Self {
        let (in_trouble, lost) = (AtomicBool::new(false), AtomicU64::new(0));
        Self { next, endpoint: endpoint.to_owned(), backlog, in_trouble, lost }
    }

    fn note(&self, num_spans: usize, result: &OTelSdkResult) {
        self.backlog.leave(num_spans);
        let overflowed = self.backlog.overflowed.swap(0, Ordering::Relaxed);
        match result {
            Ok(()) => {
                metrics::counter!("ax_telemetry_spans_sent_total").increment(num_spans as u64);
                if overflowed > 0 {
                    self.note_lost(overflowed, "the collector is too slow");
                } else if self.backlog.is_short() {
                    self.note_well();
                }
            }
            Err(error) => self.note_lost(overflowed + num_spans as u64, &error.to_string()),
        }
    }

    fn note_lost(&self, num_spans: u64, reason: &str) {
        metrics::counter!("ax_telemetry_spans_lost_total").increment(num_spans);
        self.lost.fetch_add(num_spans, Ordering::Relaxed);
        if !self.in_trouble.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                collector = self.endpoint,
                reason,
                "the collector is not accepting spans; dropping them until it recovers (only \
                 tracing is affected)"
            );
        }
    }

    fn note_well(&self) {
        if self.in_trouble.swap(false, Ordering::Relaxed) {
            let lost = self.lost.swap(0, Ordering::Relaxed);
            tracing::info!(
                collector = self.endpoint,
                lost,
                "the collector is accepting spans again"
            );
        }
    }
}

impl<E: SpanExporter> SpanExporter for Reporting<E> {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let num_spans = batch.len();
        let result = self.next.export(batch).await;
        self.note(num_spans, &result);
        result
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.next.shutdown_with_timeout(timeout)
    }

    fn shutdown(&self) -> OTelSdkResult {
        self.next.shutdown()
    }

    fn force_flush(&self) -> OTelSdkResult {
        self.next.force_flush()
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.next.set_resource(resource);
    }
}

#[cfg(test)]
mod tests;
