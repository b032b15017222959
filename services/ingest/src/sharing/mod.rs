//! Shares work between ingest processes: forwards pushes to the process that holds a repository,
//! and moves repositories to processes that have too few.
//!
//! Processes exchange requests through the coordination store, so they do not need to reach each
//! other directly. A lost request is harmless: the next poll finds the push, and the next
//! rebalancing round requests the repository again.

mod mirrors;
mod rebalance;

use crate::{IngestHandle, cluster::ClusterRecords};
use ax_cluster::{IngestRequest, Rows};
use ax_coordination::Expect;
use std::{path::PathBuf, sync::Arc};

/// Runs until dropped.
pub async fn run(records: Arc<ClusterRecords>, ingest: IngestHandle, data_dir: PathBuf) {
    tokio::join!(
        handle_requests(&records, &ingest),
        rebalance::run(&records, &ingest),
        mirrors::run(&records, &ingest, &data_dir)
    );
}

/// Triggers a check for each repository with a new request. The check also performs any handover.
async fn handle_requests(records: &ClusterRecords, ingest: &IngestHandle) {
    let mut table = records.follow_requests();
    let mut handled = Rows::<IngestRequest>::default();
    loop {
        let requests = table.loaded().await;
        for (id, request) in requests.iter().filter(|(id, it)| handled.get(*id) != Some(it)) {
            if request.taker.is_empty() {
                ingest.pacing().note_report(&request.name);
            }
            // Delete before checking, so that the check also covers any newer request lost by the
            // deletion.
            if request.taker.is_empty()
                && ingest.holds(&request.name)
                && let Err(error) = records.cluster().delete::<IngestRequest>(id, Expect::Any).await
            {
                tracing::debug!(repo = request.name, %error, "cannot delete a handled request");
            }
            ingest.kick(
                &request.name,
                Some(request.traceparent.clone()).filter(|parent| !parent.is_empty()),
            );
        }
        handled = requests;
        table.changed().await;
    }
}
