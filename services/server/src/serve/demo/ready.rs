//! Waits until the sample repositories are completely indexed.
//!
//! Files, symbols and a repository's record become visible one after another. Without this wait,
//! the first commands of a tutorial could see only some of them.

use super::REPOSITORIES;
use ax_cluster::{Cluster, IngestProgress};
use ax_model::VersionToken;
use ax_proto::search::SearchOptions;
use ax_query_node::QueryNode;
use ax_search::search::Searcher;
use std::time::Duration;

/// The server starts anyway after this time, and `ax status` then shows the cause of the delay.
const MAX_WAIT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// Waits for the repositories at `paths`, which [`super::prepare`] returned.
pub(crate) async fn wait_until_indexed(cluster: &Cluster, node: &QueryNode, paths: &[String]) {
    let names = REPOSITORIES.iter().map(|(name, _)| *name);
    let names: Vec<&str> =
        names.filter(|name| paths.iter().any(|path| path.ends_with(name))).collect();
    let polling = async {
        while is_indexed(cluster, node, &names).await != Some(true) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    if tokio::time::timeout(MAX_WAIT, polling).await.is_err() {
        tracing::warn!("the sample repositories are not indexed yet; see `ax status`");
    }
}

/// Returns `None` if the state cannot be read yet. A failed import is not waited for.
async fn is_indexed(cluster: &Cluster, node: &QueryNode, names: &[&str]) -> Option<bool> {
    let root = node.root();
    // A symbol search is partial while definitions are still being extracted.
    let summary = Searcher::new(&root)
        .search_auxiliary("sym:main", SearchOptions::default())
        .await
        .ok()?
        .summary?;
    let searched: VersionToken = summary.version.parse().ok()?;
    for name in names {
        let progress = cluster.get::<IngestProgress>(name).await.ok()??.value;
        if !progress.failure.is_empty() {
            continue;
        }
        let emitted = root.sharding().translate(progress.version.parse().ok()?);
        let is_applied = emitted.positions.iter().all(|(shard, position)| {
            searched.positions.get(shard).is_some_and(|reached| reached >= position)
        });
        if progress.phase != "done" || !is_applied {
            return Some(false);
        }
    }
    Some(!ax_search::root::has_shard_gap(&summary))
}
