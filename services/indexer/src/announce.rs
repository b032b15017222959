//! Publishes a worker's progress and its failures, as the shard's hint in coordination and as metrics.

use crate::{IndexerError, status::report, worker::Worker};
use ax_cluster::{Published, shard_key};
use ax_model::now_ms;
use ax_store::{Link, ShardStore};

impl Worker {
    /// Announces a link without a failure. If the shard failed at this very position and has more to read, the failure
    /// stays: it may come again with the next record.
    pub(crate) async fn announce_healthy(&self, link: &Link) {
        let last = self.last_hint.lock().clone();
        let position = link.manifest.reading_from();
        let failed_here =
            |last: &Published| !last.failure.is_empty() && last.position == position.0;
        if let Some(last) = last.filter(failed_here) {
            let bounds = self.deps.log.bounds(self.partition()).await;
            if bounds.is_ok_and(|bounds| bounds.end > position) {
                return report::publish_hint(&self.hints, last, None);
            }
        }
        self.announce(link, String::new()).await;
    }

    /// Publishes how far the shard is: as a hint to the other roles, and as metrics. The lag is left out while the
    /// stream does not answer.
    pub(crate) async fn announce(&self, link: &Link, failure: String) {
        let now_ms = now_ms();
        let bounds = self.deps.log.bounds(self.partition()).await.ok();
        let position = link.manifest.reading_from();
        let lag = bounds.map(|bounds| self.lag_at(position, bounds.end));
        let hint = Published {
            failure,
            indexer: self.indexer.clone(),
            at_ms: now_ms,
            causes: self.causes.list(),
            warning: self.put_off.lock().as_ref().map_or_else(String::new, |it| it.warning.clone()),
            damaged_segments: self.damaged.among(&link.manifest),
            ..report::hint(&link.manifest, lag)
        };
        report::set_gauges(&link.manifest);
        *self.last_hint.lock() = Some(hint.clone());
        report::publish_hint(&self.hints, hint, lag);
    }

    pub(crate) async fn report_fenced(&self, store: &ShardStore, error: &IndexerError) {
        tracing::warn!(shard = %self.shard, epoch = %self.epoch, %error, "fenced: this writer halts");
        metrics::counter!("ax_indexer_fenced_total").increment(1);
        self.report_failure(store, error).await;
    }

    pub(crate) async fn report_blocked(&self, store: &ShardStore, error: &IndexerError) {
        tracing::warn!(shard = %self.shard, code = %error.code(), %error, "the shard stands still");
        metrics::counter!("ax_indexer_errors_total", "code" => error.code().as_str()).increment(1);
        self.report_failure(store, error).await;
    }

    /// Publishes why the shard is stalled, for `ax status`, together with the newest link. The last hint stays if the
    /// store does not answer, or if it has a later version, which is the evidence of a rollback.
    async fn report_failure(&self, store: &ShardStore, error: &IndexerError) {
        let failure = format!("{}: {error}", error.code());
        let hinted = self.latest_hint().await.version;
        match store.head().await {
            Ok(Some(link)) if link.version().0 >= hinted || error.is_fenced() => {
                self.announce(&link, failure).await;
            }
            _ => self.amend_hint(|hint| hint.failure = failure).await,
        }
    }

    /// Changes the last hint and publishes it again.
    pub(crate) async fn amend_hint(&self, change: impl FnOnce(&mut Published)) {
        let last = self.latest_hint().await;
        let mut hint = Published { indexer: self.indexer.clone(), at_ms: now_ms(), ..last };
        change(&mut hint);
        *self.last_hint.lock() = Some(hint.clone());
        report::publish_hint(&self.hints, hint, None);
    }

    /// This worker's last hint, or the previous owner's until it has announced a version.
    async fn latest_hint(&self) -> Published {
        let own = || self.last_hint.lock().clone().filter(|hint| hint.version > 0);
        let mut stored = None;
        if own().is_none() {
            let read = self.deps.cluster.get::<Published>(&shard_key(self.shard.0)).await;
            stored = read.ok().flatten().map(|stored| stored.value);
        }
        own().or(stored).unwrap_or_else(|| Published {
            shard: self.shard.0,
            generation: self.sharding.generation.0,
            epoch: self.epoch.0,
            ..Published::default()
        })
    }
}
