//! The external services that an indexer depends on.

use ax_changes::ChangeLog;
use ax_cluster::Cluster;
use ax_store::Store;
use std::sync::Arc;

/// An indexer's handles to the rest of the cluster.
#[derive(Clone)]
pub struct IndexerDeps {
    /// The cluster's records in the coordination store.
    pub cluster: Cluster,
    /// The change stream.
    pub log: Arc<dyn ChangeLog>,
    /// The object store.
    pub store: Store,
}
