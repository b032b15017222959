//! The parts of the cluster that an indexer works with.

use ax_changes::ChangeLog;
use ax_cluster::Cluster;
use ax_store::Store;
use std::sync::Arc;

/// The cluster as an indexer sees it.
#[derive(Clone)]
pub struct IndexerDeps {
    /// The cluster's records.
    pub cluster: Cluster,
    /// The change stream.
    pub log: Arc<dyn ChangeLog>,
    /// The object store.
    pub store: Store,
}
