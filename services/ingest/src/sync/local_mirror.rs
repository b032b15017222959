//! This process's copy of a [replicated mirror](crate::replicas).

use super::{deps::Deps, fetch_timeout::within_timeout, removal::drop_folders};
use crate::{
    IngestConfig, IngestError,
    replicas::{Ownership, Replicas},
};
use ax_cluster::{MirrorCopy, Registration};
use ax_git::source::{GitRepo, Mirror, MirrorStamp, SourceLocation};
use ax_model::{Code, RepoName, now_ms};
use ax_telemetry::try_blocking;
use std::{
    path::PathBuf,
    sync::{Arc, atomic::AtomicBool},
};

/// A mirror during one step. Create it before the fetch, which is then at least as new as `newest`.
pub(crate) struct LocalMirror<'a> {
    pub(super) deps: &'a Deps,
    pub(super) replicas: &'a Replicas,
    pub(super) registration: &'a Registration,
    pub(super) newest: Option<MirrorCopy>,
    config: &'a IngestConfig,
    name: RepoName,
    url: Box<gix::Url>,
    folder: PathBuf,
}

impl<'a> LocalMirror<'a> {
    /// Returns `None` if the source is not a remote, or this process does not replicate mirrors.
    pub fn of(
        deps: &'a Deps,
        config: &'a IngestConfig,
        registration: &'a Registration,
    ) -> Option<Self> {
        let replicas = deps.records.replicas()?;
        let SourceLocation::Remote(url) = SourceLocation::parse(&registration.source).ok()? else {
            return None;
        };
        let name = RepoName::new(registration.name.as_str()).ok()?;
        let folder = Mirror::folder(&config.data_dir, &name, &registration.source);
        let newest = replicas.newest(name.as_str());
        Some(Self { deps, replicas, registration, newest, config, name, url, folder })
    }

    pub(super) fn exists(&self) -> bool {
        self.folder.exists()
    }

    /// Runs the owner's scan, and announces its fetch, even if a later part of the scan fails.
    pub(super) async fn announce_after<T>(
        self,
        scanning: impl Future<Output = Result<T, IngestError>>,
    ) -> Result<T, IngestError> {
        let before = self.read().await.ok();
        // A crash can separate an announcement from its stamp, and the fetch may fail.
        if let Some(((refs, stamped), newest)) = before.as_ref().zip(self.newest.as_ref())
            && *refs == newest.refs
            && *stamped < newest.version
        {
            self.stamp(newest.version).await?;
        }
        let result = scanning.await;
        let is_cloned =
            !Mirror::is_fresh(&self.config.data_dir, &self.name, &self.registration.source);
        let has_fetched = async || {
            self.read().await.is_ok_and(|(refs, _)| before.is_none_or(|before| before.0 != refs))
        };
        if result.is_err() && !(is_cloned && has_fetched().await) {
            return result;
        }
        // A failure stops the emission. Otherwise a standby could serve a commit that the index has dropped.
        let announced = self.announce().await;
        result.and_then(|scan| announced.map(|()| scan))
    }

    /// Publishes the refs after the owner's fetch. Makes no request if they are already published.
    async fn announce(&self) -> Result<(), IngestError> {
        let (name, (refs, stamped)) = (self.name.as_str(), self.read().await?);
        let is_own = |own: MirrorCopy| own.is_owner && (&own.refs, own.version) == (&refs, stamped);
        if self.replicas.own_copy(name).is_some_and(is_own)
            && self.replicas.newest(name).is_some_and(|newest| newest.version == stamped)
        {
            return Ok(());
        }
        let ownership = self.replicas.ownership(name, self.deps.records.holder()).await?;
        let newest = &ownership.newest;
        let version = if refs == newest.refs && stamped <= newest.version {
            newest.version
        } else {
            // The time makes versions increase even if the records are lost.
            now_ms().unsigned_abs().max(newest.version.max(stamped) + 1)
        };
        self.publish_and_stamp(ownership, version, refs).await
    }

    /// Becomes the owner of the newest version without a fetch. Returns false if the mirror has other refs.
    pub(super) async fn adopt(&self) -> Result<bool, IngestError> {
        let (name, (refs, _)) = (self.name.as_str(), self.read().await?);
        let ownership = self.replicas.ownership(name, self.deps.records.holder()).await?;
        if refs != ownership.newest.refs {
            return Ok(false);
        }
        let version = ownership.newest.version;
        self.publish_and_stamp(ownership, version, refs).await.map(|()| true)
    }

    /// The stamp follows the record, because the next owner could reuse an unpublished version.
    async fn publish_and_stamp(
        &self,
        ownership: Ownership<'_>,
        version: u64,
        refs: String,
    ) -> Result<(), IngestError> {
        match ownership.publish(self.name.as_str(), version, refs).await {
            // Indexing continues. The record then differs from the stamp, which causes another check.
            Err(error) if error.code() == Code::CoordinationFull => {
                tracing::warn!(repo = %self.name, %error, "cannot publish the version of a mirror");
            }
            result => result?,
        }
        self.stamp(version).await
    }

    /// Returns the digest of the refs, and the version in the stamp.
    pub(super) async fn read(&self) -> Result<(String, u64), IngestError> {
        let (folder, name) = (self.folder.clone(), self.name.clone());
        try_blocking(move || {
            let refs = GitRepo::open_for_snapshot(&folder, name.as_str())?.refs()?;
            Ok((refs.digest(), MirrorStamp::read(&folder).version))
        })
        .await
    }

    pub(super) async fn stamp(&self, version: u64) -> Result<(), IngestError> {
        let (folder, name) = (self.folder.clone(), self.name.to_string());
        try_blocking(move || Ok(MirrorStamp { name, version }.write(&folder)?)).await
    }

    pub(super) async fn fetch(&self, stop: &Arc<AtomicBool>) -> Result<(), IngestError> {
        let (name, source, url) =
            (self.name.clone(), self.registration.source.clone(), self.url.clone());
        let (config, interrupt) = (self.config.source_config(), stop.clone());
        let fetching = try_blocking(move || {
            let mirror = Mirror::open(&config.data_dir, &name, &source, url)?;
            mirror.fetch(&config.access, &interrupt)?;
            Ok(())
        });
        within_timeout(self.registration, self.config, stop, fetching).await
    }

    /// Deletes the record, and then the mirror.
    pub(super) async fn delete(&self) -> Result<(), IngestError> {
        if let Some(copy) = self.replicas.own_copy(self.name.as_str()) {
            self.replicas.forget(&copy).await?;
        }
        if self.exists() {
            drop_folders(self.config, &self.name, &self.registration.source).await?;
        }
        Ok(())
    }
}
