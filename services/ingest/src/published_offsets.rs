//! Tracks the offset that the indexers have published for each shard.

use crate::ports::PublishedOffsets;
use ax_cluster::{Cluster, Published, Rows};
use ax_model::{Code, ShardId};
use tokio::sync::watch;

/// Watches the published offsets until the receiver is dropped.
pub(crate) fn follow(cluster: &Cluster) -> watch::Receiver<PublishedOffsets> {
    let mut published = cluster.table::<Published>();
    let (offsets_tx, offsets) = watch::channel(PublishedOffsets::new());
    tokio::spawn(async move {
        loop {
            offsets_tx.send_replace(offsets_from_rows(&published.rows()));
            tokio::select! {
                () = offsets_tx.closed() => return,
                () = published.changed() => {}
            }
        }
    });
    offsets
}

/// Returns the published offset of each shard. A shard that is being rebuilt is treated as fully
/// published: it serves the same data until the rebuild finishes, so waiting for it is pointless.
/// The same applies to a shard whose stream was recreated, because it waits for everything to be
/// re-emitted before it rebuilds.
fn offsets_from_rows(rows: &Rows<Published>) -> PublishedOffsets {
    let is_recreated = |hint: &Published| hint.failure.starts_with(Code::LogRecreated.as_str());
    let offset = |hint: &Published| match hint.rebuild.is_some() || is_recreated(hint) {
        true => u64::MAX,
        false => hint.position,
    };
    rows.values().map(|hint| (ShardId(hint.shard), offset(hint))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_cluster::RebuildProgress;
    use std::sync::Arc;

    #[test]
    fn nobody_waits_for_a_rebuild() {
        let hint = |shard, rebuild| Published { shard, position: 7, rebuild, ..Default::default() };
        let recreated =
            Published { failure: "AX-C001: it was created again".into(), ..hint(2, None) };
        let rows = [hint(0, None), hint(1, Some(RebuildProgress::default())), recreated];
        let rows = rows.into_iter().map(|hint| (hint.shard.to_string(), hint)).collect();
        let end = u64::MAX;
        let expected =
            PublishedOffsets::from([(ShardId(0), 7), (ShardId(1), end), (ShardId(2), end)]);
        assert_eq!(offsets_from_rows(&Arc::new(rows)), expected);
    }
}
