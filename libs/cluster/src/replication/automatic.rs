//! The backup of records that need no leader and no particular order.

use super::{Replicated, Replicator};
use ax_model::{CodedError, now_ms};
use std::time::Duration;
use tokio::time::{sleep, timeout};

const RETRY_AFTER: Duration = Duration::from_secs(30);
const BACK_UP_EVERY: Duration = Duration::from_secs(300);
const PAUSE: Duration = Duration::from_secs(1);
/// How long the object store retains a replaced version of a record.
const REPLACED_MS: i64 = 600_000;

impl Replicator {
    /// Reconciles a record type between the two stores whenever it changes. Never returns.
    pub(crate) async fn keep_reconciled<R: Replicated>(&self, on_error: fn(&CodedError)) {
        let mut table = self.cluster().table::<R>();
        loop {
            let reconciled = async {
                let differences = self.differences::<R>(false, now_ms() - REPLACED_MS).await?;
                self.reconcile(differences).await
            };
            let wait = match reconciled.await {
                Ok(()) => BACK_UP_EVERY,
                Err(error) => {
                    on_error(&error.into());
                    RETRY_AFTER
                }
            };
            sleep(PAUSE).await;
            let _ = timeout(wait, table.changed()).await;
        }
    }
}
