//! Space usage and history compaction for etcd.

use super::{EtcdStore, call, read};
use crate::{CoordinationError, Revision, Usage};
use etcd_client::StatusResponse;

/// The alarm that appears in a member's errors when the store is full.
const NO_SPACE: &str = "NOSPACE";

/// Returns the usage of whichever member responds. The others are about the same size, and alarms
/// are cluster-wide.
pub(super) async fn usage(store: &EtcdStore) -> Result<Usage, CoordinationError> {
    let status = call::idempotent(store.request_timeout, || {
        let mut client = store.client.maintenance_client();
        async move { client.status().await }
    });
    let usage = usage_from_status(&status.await.map_err(call::into_error)?);
    metrics::gauge!("ax_coordination_etcd_bytes").set(usage.num_bytes as f64);
    metrics::gauge!("ax_coordination_etcd_used_bytes").set(usage.used_bytes as f64);
    metrics::gauge!("ax_coordination_etcd_full").set(if usage.is_full { 1.0 } else { 0.0 });
    Ok(usage)
}

fn usage_from_status(status: &StatusResponse) -> Usage {
    let bytes = |bytes: i64| u64::try_from(bytes).unwrap_or(0);
    Usage {
        num_bytes: bytes(status.db_size()),
        used_bytes: bytes(status.raft_used_db_size()),
        quota_bytes: Some(bytes(status.db_size_quota())).filter(|bytes| *bytes > 0),
        is_full: status.errors().iter().any(|error| error.contains(NO_SPACE)),
        revision: read::revision(status.header().map_or(0, etcd_client::ResponseHeader::revision)),
    }
}

/// Compacts the history before `revision`. Succeeds if it has already been compacted.
pub(super) async fn compact(
    store: &EtcdStore,
    revision: Revision,
) -> Result<(), CoordinationError> {
    let at = i64::try_from(revision.0).unwrap_or(i64::MAX);
    let compacted = call::idempotent(store.request_timeout, || {
        let mut client = store.client.kv_client();
        async move { client.compact(at, None).await }
    });
    match compacted.await {
        Err(error) if !call::is_compacted(&error) => Err(call::into_error(error)),
        _ => Ok(()),
    }
}
