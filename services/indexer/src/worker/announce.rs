//! Reports a worker's progress and failures, through metrics and through the shard's publish
//! notification (`hint` in the code) in the coordination store.

use super::Worker;
use crate::{IndexerError, compaction, status::report};
use ax_cluster::{Published, shard_key};
use ax_model::now_ms;
use ax_store::{Link, ShardStore};

impl Worker {
    /// Announces a manifest and clears the failure. If the shard failed at this same position and
    /// has more to read, the failure is preserved, because the next record may trigger it again.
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

    /// Reports the shard's progress in a publish notification and in metrics. The lag is omitted if
    /// the stream is unavailable.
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
            warning: self.warning(),
            damaged_segments: self.damaged.among(&link.manifest),
            outdated_bytes: if self.config.symbols {
                compaction::outdated_bytes(&link.manifest)
            } else {
                0
            },
            ..report::hint(&link.manifest, lag)
        };
        report::set_gauges(&link.manifest);
        *self.last_hint.lock() = Some(hint.clone());
        report::publish_hint(&self.hints, hint, lag);
    }

    /// Sets the warning about an import, and announces it if it has changed.
    pub(crate) async fn set_import_warning(&self, link: &Link, warning: String) {
        let before = std::mem::replace(&mut *self.import_warning.lock(), warning.clone());
        if before != warning {
            self.announce_healthy(link).await;
        }
    }

    /// Joins the warnings about a postponed rebuild and about an import.
    fn warning(&self) -> String {
        let rebuild = self.put_off.lock().as_ref().map(|it| it.warning.clone());
        let import = Some(self.import_warning.lock().clone()).filter(|it| !it.is_empty());
        rebuild.into_iter().chain(import).collect::<Vec<String>>().join("; ")
    }

    pub(crate) async fn report_fenced(&self, store: &ShardStore, error: &IndexerError) {
        tracing::warn!(shard = %self.shard, epoch = %self.epoch, %error, "fenced by another writer; no longer indexing this shard");
        metrics::counter!("ax_indexer_fenced_total").increment(1);
        self.report_failure(store, error).await;
    }

    pub(crate) async fn report_blocked(&self, store: &ShardStore, error: &IndexerError) {
        tracing::warn!(shard = %self.shard, code = %error.code(), %error, "the shard is stalled");
        metrics::counter!("ax_indexer_errors_total", "code" => error.code().as_str()).increment(1);
        self.report_failure(store, error).await;
    }

    /// Reports why the shard is stalled, for `ax status`, together with the newest manifest. Only
    /// adds the failure to the last notification if the store is unavailable, or if that
    /// notification has a later version, which is the evidence of a rollback.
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

    /// Modifies the last notification and publishes it again.
    pub(crate) async fn amend_hint(&self, change: impl FnOnce(&mut Published)) {
        let last = self.latest_hint().await;
        let mut hint = Published { indexer: self.indexer.clone(), at_ms: now_ms(), ..last };
        change(&mut hint);
        *self.last_hint.lock() = Some(hint.clone());
        report::publish_hint(&self.hints, hint, None);
    }

    /// Returns this worker's last notification, or the previous owner's if this worker has not
    /// announced a version yet.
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
