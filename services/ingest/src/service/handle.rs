//! The handle through which the rest of the process calls the ingest role.

use super::{CheckRequest, RECORDS_TIMEOUT, Shared};
use crate::{HostReport, IngestError, ports::Records};
use ax_proto::cluster::{IngestProgress, Registration};
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::{mpsc, oneshot, watch};

/// An in-process client for the ingest role. Cheap to clone.
#[derive(Clone)]
pub struct IngestHandle {
    pub(super) kicks: mpsc::Sender<CheckRequest>,
    pub(super) shared: Arc<Shared>,
    pub(super) records: Arc<dyn Records>,
}

impl IngestHandle {
    /// Triggers an immediate check of a repository. `cause` is the `traceparent` of the trigger.
    /// Returns false if the repository is not registered or the queue is full.
    pub fn kick(&self, name: &str, cause: Option<String>) -> bool {
        let known = self.shared.registrations.lock().contains_key(name);
        let request = CheckRequest { name: name.to_owned(), cause, discard: None };
        // If the queue is full, the next poll finds the change.
        known && self.kicks.try_send(request).is_ok()
    }

    /// Deletes this process's mirror of a repository. If the process holds the repository, waits
    /// for the new clone.
    pub(crate) async fn discard_copies(&self, name: &str) -> Result<(), IngestError> {
        let (reply, result) = oneshot::channel();
        let request = CheckRequest { name: name.to_owned(), cause: None, discard: Some(reply) };
        self.kicks.send(request).await.map_err(|_| IngestError::Stopped)?;
        result.await.map_err(|_| IngestError::Stopped)?
    }

    /// Reads the registrations. Unlike [`Self::registrations`], fails if they have not loaded yet.
    pub(crate) async fn read_registrations(
        &self,
    ) -> Result<BTreeMap<String, Registration>, IngestError> {
        self.records.registrations().await.map(Arc::unwrap_or_clone)
    }

    /// Checks whether this process is responsible for a repository.
    pub(crate) fn holds(&self, name: &str) -> bool {
        self.shared.progress.borrow().contains_key(name)
    }

    /// Forwards a push to the process that holds the repository, unless this process holds it.
    pub(crate) async fn forward(&self, name: &str, cause: Option<String>) {
        self.shared.pacing.note_report(name);
        if self.holds(name) {
            return;
        }
        let forwarding = self.records.forward_check(name, cause);
        if !matches!(tokio::time::timeout(RECORDS_TIMEOUT, forwarding).await, Ok(Ok(()))) {
            tracing::warn!(
                repo = name,
                "cannot forward a webhook; the next poll will find the push"
            );
        }
    }

    /// Saves the repository metadata that a code host sent with a push. If the coordination store
    /// is unavailable, the metadata is dropped, and arrives again with the next push.
    pub async fn save_host_facts(&self, name: &str, report: &HostReport) {
        let saving = self.records.save_host_facts(name, report);
        match tokio::time::timeout(RECORDS_TIMEOUT, saving).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::warn!(repo = name, %error, "cannot save webhook metadata"),
            Err(_) => tracing::warn!(repo = name, "timed out saving webhook metadata"),
        }
    }

    /// Returns ingest's cached registrations.
    pub fn registrations(&self) -> BTreeMap<String, Registration> {
        self.shared.registrations.lock().clone()
    }

    /// Returns the names of the cached registrations that match `is_wanted`.
    pub(crate) fn matching_names(&self, is_wanted: impl Fn(&Registration) -> bool) -> Vec<String> {
        let registrations = self.shared.registrations.lock();
        let matching = registrations.values().filter(|registration| is_wanted(registration));
        matching.map(|registration| registration.name.clone()).collect()
    }

    /// Returns the cached registrations that have one of the [lookup keys](ax_hosts::lookup_keys)
    /// in `keys`, and match `is_wanted`.
    pub(crate) fn look_up(
        &self,
        keys: &[&str],
        is_wanted: impl Fn(&Registration) -> bool,
    ) -> Vec<Registration> {
        let registrations = self.shared.registrations.lock();
        registrations
            .with_keys(keys)
            .into_iter()
            .filter(|registration| is_wanted(registration))
            .cloned()
            .collect()
    }

    /// Counts the cached registrations that are not being removed.
    pub(crate) fn num_registered(&self) -> usize {
        self.shared
            .registrations
            .lock()
            .values()
            .filter(|registration| !registration.removed)
            .count()
    }

    /// Subscribes to the latest progress of each repository that this process holds.
    pub fn progress(&self) -> watch::Receiver<BTreeMap<String, IngestProgress>> {
        self.shared.progress.subscribe()
    }
}
