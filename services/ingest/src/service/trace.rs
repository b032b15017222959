//! Tracing spans for a step. A step triggered by a push joins the trace of that push. A poll is not
//! traced unless it finds changes, in which case a trace starts when they are appended.

use crate::{IngestError, Outcome, SyncReport};
use ax_telemetry::{Causes, propagation};
use tracing::{Span, field::Empty};

/// Maximum number of additional trace contexts per change. Each takes about 60 bytes.
const MAX_ALSO: usize = 7;

/// The spans for one step.
pub(super) struct StepTrace {
    causes: Causes,
    span: Span,
    /// Spans for the other pushes that this step handles. A span can only have one parent.
    others: Vec<Span>,
    /// Trace context of the previous emission.
    last_emission: Option<String>,
}

impl StepTrace {
    /// Starts the spans for a step of `repo`.
    pub(super) fn begin(repo: &str, causes: Causes, last_emission: Option<String>) -> Self {
        let [first, others @ ..] = causes.contexts() else {
            let span = tracing::info_span!(target: "ax_ingest::untraced", "sync", repo);
            return Self { causes, span, others: Vec::new(), last_emission };
        };
        let in_trace_of = |cause: &str| {
            let span = tracing::info_span!(parent: None, "sync", repo, outcome = Empty);
            propagation::set_parent(&span, cause);
            span
        };
        let span = in_trace_of(first);
        let others: Vec<Span> = others.iter().map(|cause| in_trace_of(cause)).collect();
        if let Some(step) = propagation::of(&span) {
            others.iter().for_each(|other| propagation::follows(other, &step));
        }
        Self { span, others, last_emission, causes }
    }

    /// Returns the span that the step runs in.
    pub(super) fn span(&self) -> Span {
        self.span.clone()
    }

    /// Returns the trace contexts of the other pushes. The number is capped, because they are
    /// attached to every change.
    pub(super) fn also(&self) -> Vec<String> {
        self.others.iter().take(MAX_ALSO).filter_map(propagation::of).collect()
    }

    /// Ends the spans and returns the step's triggers.
    pub(super) fn ended(self, result: Option<&Result<SyncReport, IngestError>>) -> Causes {
        let outcome = match result {
            None => "another process has the repository",
            Some(Err(error)) => error.code().as_str(),
            Some(Ok(report)) => match report.outcome {
                Outcome::UpToDate => "up to date",
                Outcome::Emitted => "emitted",
                Outcome::Removed => "removed",
            },
        };
        for span in self.others.iter().chain([&self.span]) {
            span.record("outcome", outcome);
            // An earlier step emitted the push before its webhook arrived, so link to that step's
            // trace.
            if let (Some(earlier), "up to date") = (&self.last_emission, outcome) {
                propagation::follows(span, earlier);
            }
        }
        self.causes
    }
}
