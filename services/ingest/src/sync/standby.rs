//! Keeps a mirror current while another process owns the repository. See [`crate::replicas`].

use super::local_mirror::LocalMirror;
use crate::{IngestError, replicas::Duty};
use ax_cluster::MirrorCopy;
use ax_common::Backoff;
use std::{
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};
use tokio::time::Instant;

/// The first and the longest delay before another fetch for the same version.
const RETRY: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(300)];

/// The progress towards the owner's newest version.
#[derive(Default)]
pub(crate) struct Standby {
    version: u64,
    /// Whether the mirror has exactly the refs of that version.
    is_equal: bool,
    num_attempts: u32,
    retry_at: Option<Instant>,
}

impl Standby {
    /// Checks whether the next step is known to need no clone.
    pub fn has_mirror(&self) -> bool {
        self.is_equal
    }

    /// Fetches or deletes the mirror if necessary. Most steps make no request.
    pub async fn step(
        &mut self,
        mirror: &LocalMirror<'_>,
        stop: &Arc<AtomicBool>,
    ) -> Result<(), IngestError> {
        let (replicas, name) = (mirror.replicas, &mirror.registration.name);
        let Some(newest) = mirror.newest.as_ref().filter(|_| replicas.is_live()) else {
            return Ok(());
        };
        let (duty, exists) = (replicas.duty(name), mirror.exists());
        if mirror.registration.removed || duty == Duty::Surplus || duty == Duty::Retain && !exists {
            *self = Self::default();
            return mirror.delete().await;
        }
        let is_published = replicas.own_copy(name).is_some_and(|own| own.version == newest.version);
        if self.version != newest.version || self.is_equal && !(exists && is_published) {
            *self = Self { version: newest.version, ..Self::default() };
        }
        if self.is_equal || self.retry_at.is_some_and(|at| Instant::now() < at) {
            return Ok(());
        }
        // A later step retries. Waiting here would fill the lane that first imports need.
        let permit = replicas.own_copy(name).is_none().then(|| replicas.clones.try_acquire());
        let Ok(_permit) = permit.transpose() else { return Ok(()) };
        let result = catch_up(mirror, newest, stop).await;
        self.retry_at =
            Some(Instant::now() + Backoff::new(RETRY[0], RETRY[1]).delay(self.num_attempts));
        self.num_attempts += 1;
        self.is_equal = result?;
        Ok(())
    }
}

/// Returns false if the fetch found newer refs than the owner's. The attempt must then be repeated,
/// because a force push could undo those refs before the owner sees them.
async fn catch_up(
    mirror: &LocalMirror<'_>,
    newest: &MirrorCopy,
    stop: &Arc<AtomicBool>,
) -> Result<bool, IngestError> {
    let mut is_equal = mirror.read().await.is_ok_and(|(refs, _)| refs == newest.refs);
    if !is_equal {
        metrics::counter!("ax_ingest_standby_fetches_total").increment(1);
        if let Err(error) = mirror.fetch(stop).await {
            // After a purge, the record can still describe the deleted mirror.
            if let Some(own) = mirror.replicas.own_copy(&newest.name)
                && !mirror.read().await.is_ok_and(|(_, stamped)| stamped >= own.version)
            {
                mirror.replicas.forget(&own).await?;
            }
            return Err(error);
        }
        is_equal = mirror.read().await?.0 == newest.refs;
    }
    mirror.stamp(newest.version).await?;
    mirror.replicas.publish(newest.clone()).await?;
    if !is_equal {
        mirror.deps.records.forward_check(&newest.name, None).await?;
    }
    Ok(is_equal)
}
