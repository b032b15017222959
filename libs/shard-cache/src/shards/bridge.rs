//! Shows new changes while the output of a large merge is being downloaded.
//!
//! The download can take seconds, and every later manifest needs it. A merge does not change the
//! documents, so in the meantime a **bridge** serves the later manifests: it has the segments of the
//! current view, followed by the new ones.

use super::{FETCHES, ShardError, ShardView, Shards, Slot};
use crate::segment_cache::{CacheError, OpenSegment};
use ax_model::{Manifest, SegmentEntry};
use ax_store::{Link, may_have_frame_table};
use ax_telemetry::blocking;
use futures::{FutureExt, StreamExt, stream};
use std::{sync::Arc, time::Duration};
use tokio_util::sync::CancellationToken;

/// Interval between reads of the newest manifest during a download.
const POLL: Duration = Duration::from_millis(200);

/// Returns the large segments of `head` that only replace segments of `current`, if there are any.
pub(super) fn large_merges(
    current: Option<&ShardView>,
    head: Option<&Link>,
) -> Option<Vec<SegmentEntry>> {
    let (current, head) = (current.filter(|view| !view.is_unconfirmed())?, &head?.manifest);
    let is_open =
        |entry: &SegmentEntry| current.segments().iter().any(|open| open.entry().id == entry.id);
    let old = head.segments.iter().filter(|entry| entry.range.to <= current.position());
    let merged: Vec<_> =
        old.filter(|entry| may_have_frame_table(entry) && !is_open(entry)).cloned().collect();
    (!merged.is_empty()).then_some(merged)
}

/// Returns the segments that bring a view of `shown` up to `head`, or `None` if adding segments
/// cannot do that.
fn additions<'a>(shown: &Manifest, head: &'a Manifest) -> Option<Vec<&'a SegmentEntry>> {
    let lineage =
        |manifest: &Manifest| (manifest.log_id.clone(), manifest.rebuilt, manifest.resumptions);
    if head.position() <= shown.position() || lineage(head) != lineage(shown) {
        return None;
    }
    // A segment that repeats some shown changes is harmless, if it has their deletions. A merge of
    // the oldest segment drops its deletions.
    let is_new = |entry: &&SegmentEntry| entry.range.to > shown.position();
    let lacks_deletions = [false, true].into_iter().any(|is_history| {
        let is_of_kind = |entry: &&SegmentEntry| entry.is_history == is_history;
        shown.segments.iter().any(|entry| is_of_kind(&entry))
            && head.segments.iter().find(is_of_kind).is_none_or(|oldest| is_new(&oldest))
    });
    (!lacks_deletions).then(|| head.segments.iter().filter(is_new).collect())
}

impl Shards {
    /// Downloads `outputs`, and shows bridges until that ends. The caller must hold `refreshing`.
    pub(super) async fn download_merged(
        &self,
        slot: &Slot,
        outputs: &[SegmentEntry],
    ) -> Result<Vec<Arc<OpenSegment>>, ShardError> {
        let done = CancellationToken::new();
        let download = async {
            let _done = done.clone().drop_guard();
            let fetches: Vec<_> = outputs
                .iter()
                .map(|entry| self.cache.get(&slot.store, entry, false).boxed())
                .collect();
            stream::iter(fetches).buffered(FETCHES).collect::<Vec<_>>().await
        };
        let bridges = async {
            while done.run_until_cancelled(tokio::time::sleep(POLL)).await.is_some() {
                if let Err(error) = self.show_bridge(slot).await {
                    tracing::debug!(%error, "cannot show new changes during a download");
                }
            }
        };
        let (mut opened, ()) = futures::join!(download, bridges);
        opened.retain(|result| !result.as_ref().is_err_and(CacheError::is_gone)); // merged again
        Ok(opened.into_iter().collect::<Result<_, _>>()?)
    }

    async fn show_bridge(&self, slot: &Slot) -> Result<(), ShardError> {
        let (Some(head), false) = self.checked_head(slot).await? else { return Ok(()) };
        let Some(current) = slot.view.load_full() else { return Ok(()) };
        let Some(added) =
            current.head().and_then(|shown| additions(&shown.manifest, &head.manifest))
        else {
            return Ok(());
        };
        let mut opened = current.segments().to_vec();
        for entry in added {
            opened.push(self.cache.get(&slot.store, entry, false).await?);
        }
        let (generation, shard, previous) =
            (slot.store.generation(), slot.store.shard(), Some(current.reusable()));
        let build = move || ShardView::build(generation, shard, Some(head), opened, previous);
        let view = blocking(build).await.map_err(CacheError::from)??;
        // The view may have been closed in the meantime, because one of its segments is damaged.
        if slot.view.load().is_some() {
            slot.show(view.bridge().with_freshness(slot.freshness.clone()))?;
            slot.freshness.confirm();
        }
        Ok(())
    }
}
