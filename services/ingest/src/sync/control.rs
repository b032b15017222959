//! Lets the caller monitor and cancel a step.

use super::capacity::Capacity;
use crate::{IngestConfig, ports::ClaimCheck};
use ax_git::{progress::Progress, watcher::Watcher};
use ax_model::{RepoName, now_ms};
use std::{
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

/// State shared between a running step and its caller.
#[derive(Clone)]
pub struct Control {
    /// Flag that cancels the step. Cancellation leaves the recorded state consistent.
    pub stop: Arc<AtomicBool>,
    /// Set when another push waits, so that the step leaves its remaining commits for later.
    pub is_awaited: Arc<AtomicBool>,
    /// Checks whether this process still holds its claim on the repository.
    pub holds_claim: ClaimCheck,
    /// Progress of the step.
    pub progress: Arc<Progress>,
    /// Resources shared by the steps of all repositories.
    pub capacity: Arc<Capacity>,
    /// How long to trust the cached state before re-reading the checkpoint. The checkpoint of a
    /// claimed repository is only changed by a former holder that resumes after a pause.
    pub trust_for: Duration,
    /// Whether the step may skip the fetch if the mirror matches the checkpoint.
    pub(crate) may_resume: bool,
    /// File system watcher, if one is available.
    pub(crate) watcher: Option<Arc<Watcher>>,
    /// Trace contexts of the step's additional triggers. The step's own context is the current
    /// span.
    pub also: Vec<String>,
}

impl Control {
    /// Creates a control for a standalone step, which is never cancelled and never loses its claim.
    /// Must be called within a Tokio runtime.
    pub fn alone(name: &RepoName, config: &IngestConfig) -> Self {
        Self {
            stop: Arc::default(),
            is_awaited: Arc::default(),
            holds_claim: Arc::new(|| true),
            progress: Arc::new(Progress::new(name.clone(), now_ms())),
            capacity: Arc::new(Capacity::new(config, None)),
            trust_for: Duration::from_secs(60),
            may_resume: false,
            watcher: None,
            also: Vec::new(),
        }
    }

    /// Returns the trace contexts to attach to this step's changes.
    pub(super) fn traceparents(&self) -> Vec<String> {
        ax_telemetry::propagation::current().into_iter().chain(self.also.iter().cloned()).collect()
    }
}
