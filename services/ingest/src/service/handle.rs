//! How the rest of the process reaches the ingest role.

use super::{CheckRequest, RECORDS_TIMEOUT, Shared};
use crate::{HostReport, IngestError, ports::Records};
use ax_proto::cluster::{IngestProgress, Registration};
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::{mpsc, oneshot, watch};

/// A client of the ingest role in the same process. Cheap to clone.
#[derive(Clone)]
pub struct IngestHandle {
    pub(super) kicks: mpsc::Sender<CheckRequest>,
    pub(super) shared: Arc<Shared>,
    pub(super) records: Arc<dyn Records>,
}

impl IngestHandle {
    /// Has a repository checked now. `cause` is the `traceparent` of the reason. False when the repository is not
    /// registered.
    pub fn kick(&self, name: &str, cause: Option<String>) -> bool {
        let known = self.shared.registrations.lock().contains_key(name);
        let request = CheckRequest { name: name.to_owned(), cause, discard: None };
        // When the queue is full, the next poll finds the change.
        known && self.kicks.try_send(request).is_ok()
    }

    /// Deletes this process's mirror of a repository. If the process holds the repository, it waits for the new clone.
    pub(crate) async fn discard_copies(&self, name: &str) -> Result<(), IngestError> {
        let (reply, result) = oneshot::channel();
        let request = CheckRequest { name: name.to_owned(), cause: None, discard: Some(reply) };
        self.kicks.send(request).await.map_err(|_| IngestError::Stopped)?;
        result.await.map_err(|_| IngestError::Stopped)?
    }

    /// Reads the registrations. Unlike [`Self::registrations`], it fails while they are unknown.
    pub(crate) async fn read_registrations(
        &self,
    ) -> Result<BTreeMap<String, Registration>, IngestError> {
        self.records.registrations().await
    }

    /// Whether this process works on a repository.
    pub(crate) fn holds(&self, name: &str) -> bool {
        self.shared.progress.borrow().contains_key(name)
    }

    /// Passes a push on to the process that holds the repository, unless that is this process.
    pub(crate) async fn forward(&self, name: &str, cause: Option<String>) {
        if self.holds(name) {
            return;
        }
        let forwarding = self.records.forward_check(name, cause);
        if !matches!(tokio::time::timeout(RECORDS_TIMEOUT, forwarding).await, Ok(Ok(()))) {
            tracing::warn!(repo = name, "cannot forward a webhook; the next poll finds the push");
        }
    }

    /// Saves facts that a code host sent with a push. While coordination is away they are lost, and come again
    /// with the next push.
    pub async fn save_host_facts(&self, name: &str, report: &HostReport) {
        let saving = self.records.save_host_facts(name, report);
        match tokio::time::timeout(RECORDS_TIMEOUT, saving).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::warn!(repo = name, %error, "facts of a webhook are lost"),
            Err(_) => tracing::warn!(repo = name, "facts of a webhook are lost: not kept in time"),
        }
    }

    /// The registrations as ingest knows them.
    pub fn registrations(&self) -> BTreeMap<String, Registration> {
        self.shared.registrations.lock().clone()
    }

    /// The last progress of each repository that this process works on.
    pub fn progress(&self) -> watch::Receiver<BTreeMap<String, IngestProgress>> {
        self.shared.progress.subscribe()
    }
}
