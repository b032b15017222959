//! This process's copy of a [replicated mirror](crate::replicas).

use super::{deps::Deps, fetch_timeout::within_timeout, removal::drop_folders};
use crate::{IngestConfig, IngestError, replicas::Replicas};
use ax_cluster::{MirrorCopy, Registration};
use ax_git::source::{GitRepo, Mirror, MirrorStamp, SourceLocation};
use ax_model::{RepoName, now_ms};
use ax_telemetry::try_blocking;
use std::{
    path::PathBuf,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

/// How long an announcement may delay a push.
const ANNOUNCE_TIMEOUT: Duration = Duration::from_secs(2);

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
    started_at_ms: u64,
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
        let (newest, started_at_ms) = (replicas.newest(name.as_str()), now_ms().unsigned_abs());
        Some(Self {
            deps,
            replicas,
            registration,
            newest,
            config,
            name,
            url,
            folder,
            started_at_ms,
        })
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
        let result = scanning.await;
        let is_cloned =
            !Mirror::is_fresh(&self.config.data_dir, &self.name, &self.registration.source);
        if result.is_ok() || is_cloned && self.read().await.ok() != before {
            self.announce().await;
        }
        result
    }

    /// Publishes the refs after the owner's fetch. A failure does not stop indexing: the record then
    /// differs from the stamp, which causes another check.
    async fn announce(self) {
        let announcing = async {
            let (refs, stamped) = self.read().await?;
            let newest = self.newest.clone().unwrap_or_default();
            // Versions are based on the time, so that they increase even if the records are lost.
            let next = self.started_at_ms.max(newest.version.max(stamped) + 1);
            let version = if refs == newest.refs && stamped <= newest.version {
                newest.version
            } else {
                next
            };
            self.stamp(version).await?;
            let publishing = self
                .replicas
                .publish(MirrorCopy { name: self.name.to_string(), version, refs, ..newest }, true);
            tokio::time::timeout(ANNOUNCE_TIMEOUT, publishing).await.unwrap_or(Ok(()))
        };
        if let Err(error) = announcing.await {
            tracing::warn!(repo = %self.name, %error, "cannot publish the version of a mirror");
        }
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
            // The name lets a removal find an unfinished clone.
            MirrorStamp { name: name.to_string(), ..MirrorStamp::read(mirror.path()) }
                .write(mirror.path())?;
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
