//! Reports slow object store calls. S3 can take minutes to complete a large upload, so a call is
//! not abandoned while it may still succeed.

use super::Worker;
use ax_model::Code;
use ax_store::{Link, StoreError};
use std::future::Future;
use tokio::time::{Instant, sleep};

impl Worker {
    /// Waits for a store call. If it takes longer than [`crate::IndexerConfig::slow_after`], it is
    /// reported as a shard failure until it finishes.
    pub(crate) async fn wait_for_store<T>(
        &self,
        link: &Link,
        step: impl Future<Output = Result<T, StoreError>>,
    ) -> Result<T, StoreError> {
        let began = Instant::now();
        tokio::pin!(step);
        loop {
            let report = async {
                sleep(self.config.slow_after).await;
                let waited = began.elapsed().as_secs();
                let failure = format!(
                    "{}: no response from the object store for {waited} s",
                    Code::StoreUnavailable
                );
                tracing::warn!(shard = %self.shard, failure, "the shard is stalled");
                self.announce(link, failure).await;
            };
            tokio::select! {
                done = &mut step => return done,
                () = report => {}
            }
        }
    }
}
