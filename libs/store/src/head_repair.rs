//! Checks a shard's newest manifest, and continues the chain if that manifest is corrupt or
//! missing.
//!
//! A repair never overwrites a manifest. It creates the next version, so it fences other writers
//! like any takeover.

use crate::{Link, ShardStore, StoreError, chain, manifest, shard::CLOSED};
use ax_model::{Epoch, Manifest, ManifestVersion};
use std::sync::Arc;

/// The state of the newest manifest in the store.
#[derive(Debug)]
pub enum HeadState {
    /// The newest manifest is readable, or the shard was never written.
    Intact(Option<Arc<Link>>),
    /// The newest manifest is readable, but this process has seen a later one.
    RolledBack(Option<Arc<Link>>),
    /// The newest manifest is corrupt, or only the GC watermark remains of the chain.
    Unreadable {
        /// The newest version that is known to have existed.
        version: ManifestVersion,
        /// This process's cached copy of that version.
        copy: Option<Arc<Link>>,
    },
}

impl ShardStore {
    /// Reads the newest manifest from the store, even if this process has it in memory.
    pub async fn check_head(&self) -> Result<HeadState, StoreError> {
        let known = self.known_head();
        for _ in self.objects.retry_policy.tries() {
            let boundary = self.boundary().await?;
            if boundary == CLOSED {
                return self.head().await.map(HeadState::Intact);
            }
            let version = self.last_version_from(boundary).await?.unwrap_or(boundary);
            let found = match self.read_link(version).await {
                // The collector has deleted it since the listing.
                Ok(None) if self.boundary().await? > version => continue,
                Ok(None) if version.0 == 0 => None,
                Ok(Some(link)) => Some(Arc::new(link)),
                Err(error @ StoreError::ManifestCorrupt { .. })
                    if self.is_of_later_release(version).await? =>
                {
                    return Err(error);
                }
                Ok(None) | Err(StoreError::ManifestCorrupt { .. }) => {
                    let copy = known.filter(|known| known.version() >= version);
                    let version = copy.as_ref().map_or(version, |copy| copy.version());
                    return Ok(HeadState::Unreadable { version, copy });
                }
                Err(error) => return Err(error),
            };
            let is_lost = known.is_some_and(|known| {
                known.version() > version
                    || found.as_ref().is_some_and(|head| head.manifest.epoch < known.manifest.epoch)
                    || known.version() == version && found.as_ref() != Some(&known)
            });
            if !is_lost {
                return Ok(HeadState::Intact(found));
            }
            self.forget_head();
            return Ok(HeadState::RolledBack(found));
        }
        let source =
            "the newest manifest disappeared between listing and reading on every attempt".into();
        Err(StoreError::Unavailable { path: self.layout.manifests().to_string(), source })
    }

    /// Checks whether a newer release wrote the manifest. If so, it is not corrupt and must not be
    /// skipped.
    async fn is_of_later_release(&self, version: ManifestVersion) -> Result<bool, StoreError> {
        match self.objects.read(&self.layout.manifest(version), manifest::MAX_BYTES).await {
            Err(StoreError::ManifestCorrupt { .. }) => Ok(false),
            bytes => Ok(bytes?.as_ref().is_some_and(manifest::is_of_later_release)),
        }
    }

    /// Returns the newest readable manifest at or above the GC watermark.
    pub async fn last_readable_link(&self) -> Result<Option<Link>, StoreError> {
        let boundary = self.boundary().await?;
        for version in self.versions().await?.split_off(&boundary).into_keys().rev() {
            if let Some(link) = self.read_sound_link(version).await? {
                return Ok(Some(link));
            }
        }
        Ok(None)
    }

    /// Takes the shard over with a manifest that follows the unreadable version and has the content of `base`. Without a
    /// base, the shard is empty.
    pub async fn continue_after(
        &self,
        unreadable: ManifestVersion,
        base: Option<&Link>,
        (epoch, writer): (Epoch, &str),
        now_ms: i64,
    ) -> Result<Arc<Link>, StoreError> {
        let next = match base {
            Some(base) => chain::fence(base, epoch, writer, now_ms),
            None => chain::first(self.shard(), self.generation(), epoch, writer, now_ms),
        };
        self.check(base, &next)?;
        self.store_link(Manifest { version: ManifestVersion(unreadable.0 + 1), ..next }).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        RetryPolicy, Store,
        manifest::{Frame, Kind},
    };
    use ax_model::{Generation, ShardId};
    use object_store::memory::InMemory;

    #[tokio::test]
    async fn checks_without_a_listing_notice_new_expired_corrupt_and_missing_manifests() {
        let store = Store::over(Arc::new(InMemory::new()), RetryPolicy::without_waits(1));
        let shard = store.shard(Generation(1), ShardId(0));
        let policy = crate::CollectPolicy { keep_last: 1, ..Default::default() };
        let mut collector = crate::Collector::new(shard.clone(), policy);
        let first = shard.take_over(Epoch(1), "a", 0).await.unwrap();
        collector.run(&Default::default(), 0).await.unwrap();
        assert!(shard.is_still_head(&first).await.unwrap() && collector.is_idle(i64::MAX).await);

        let second = shard.take_over(Epoch(2), "b", 0).await.unwrap();
        assert!(!shard.is_still_head(&first).await.unwrap() && !collector.is_idle(0).await);
        collector.run(&Default::default(), 0).await.unwrap();
        assert!(collector.is_idle(0).await && !collector.is_idle(i64::MAX).await);

        let path = shard.layout.manifest(second.version());
        shard.objects.replace(&path, "corrupt".into()).await.unwrap();
        assert!(!shard.is_still_head(&second).await.unwrap());
        shard.objects.delete(&path).await.unwrap();
        assert!(!shard.is_still_head(&second).await.unwrap());
    }

    #[tokio::test]
    async fn a_manifest_of_a_later_release_is_not_taken_for_a_corrupt_one() {
        let store = Store::over(Arc::new(InMemory::new()), RetryPolicy::without_waits(1));
        let shard = store.shard(Generation(1), ShardId(0));
        let path = shard.layout.manifest(ManifestVersion(1));
        let later = Frame(Kind::Manifest).wrap(9, b"unknown");
        shard.objects.replace(&path, later.clone()).await.unwrap();
        let error = shard.check_head().await.unwrap_err();
        assert!(error.to_string().contains("unsupported format version 9"), "{error}");

        shard.objects.replace(&path, later.slice(..later.len() - 1)).await.unwrap();
        let state = shard.check_head().await.unwrap();
        assert!(matches!(state, HeadState::Unreadable { copy: None, .. }), "{state:?}");
    }
}
