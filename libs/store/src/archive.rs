//! A shard's manifest history, for point-in-time restores.
//!
//! Before the collector removes manifests from the chain, it writes them to an archive. The archive
//! and the segments that it references are retained for the retention period. Retaining the chain
//! itself would be too expensive: every node that opens a shard lists the chain, and a week
//! produces hundreds of thousands of manifests. The steps of a large import are not archived.

use crate::{
    Link, ShardStore, StoreError,
    layout::{self, ArchiveId},
    manifest::{self, Kind, packed},
};
use ax_model::{Manifest, ManifestVersion};
use ax_proto::manifest::{Archive, ArchivedManifest};
use futures::{StreamExt, TryStreamExt, stream};

/// Maximum number of manifests in an archive.
const MAX_LINKS: usize = 1000;
/// Number of manifests read concurrently.
const AT_ONCE: usize = 8;

impl ShardStore {
    /// Returns the manifest that was current at `at_ms` by its writer's clock, or `None` if the
    /// shard had none yet. Fails with [`StoreError::Collected`] if it is no longer retained.
    pub async fn manifest_at(&self, at_ms: i64) -> Result<Option<Manifest>, StoreError> {
        let boundary = loop {
            let boundary = self.boundary().await?;
            let found = self.in_chain_at(boundary, at_ms).await;
            if self.boundary().await? != boundary {
                continue; // the collector removed manifests during the search
            }
            match found? {
                None if boundary.0 > 1 => break boundary,
                found => return Ok(found),
            }
        };
        for id in self.archives().await?.into_iter().rev() {
            if (id.from_ms..id.until_ms).contains(&at_ms) {
                let mut kept = self.read_archive(id).await?.into_iter().rev();
                if let Some((found, _)) =
                    kept.find(|(it, until_ms)| (it.created_at_ms..*until_ms).contains(&at_ms))
                {
                    return Ok(Some(found));
                }
            } else if id.first.0 == 1 && at_ms < id.from_ms {
                return Ok(None);
            }
        }
        let version = ManifestVersion(boundary.0 - 1);
        Err(StoreError::Collected { shard: self.shard(), version, boundary })
    }

    /// Returns the latest time up to `at_ms` for which [`Self::manifest_at`] finds a manifest.
    pub async fn last_restore_point(&self, at_ms: i64) -> Result<Option<i64>, StoreError> {
        if self.is_restore_point(at_ms).await? {
            return Ok(Some(at_ms));
        }
        let Some(id) = self.archives().await?.into_iter().rfind(|id| id.from_ms <= at_ms) else {
            return Ok(None);
        };
        let ends = self.read_archive(id).await?.into_iter().map(|(_, until_ms)| until_ms);
        Ok(ends.filter(|until_ms| *until_ms <= at_ms).max().map(|until_ms| until_ms - 1))
    }

    /// Returns the earliest time from `at_ms` on for which [`Self::manifest_at`] finds a manifest.
    pub async fn next_restore_point(&self, at_ms: i64) -> Result<Option<i64>, StoreError> {
        if self.is_restore_point(at_ms).await? {
            return Ok(Some(at_ms));
        }
        for id in self.archives().await?.into_iter().filter(|id| id.until_ms > at_ms) {
            let starts = self.read_archive(id).await?.into_iter().map(|(it, _)| it.created_at_ms);
            if let Some(next_ms) = starts.filter(|start_ms| *start_ms > at_ms).min() {
                return Ok(Some(next_ms));
            }
        }
        let oldest = self.boundary().await?.max(ManifestVersion(1));
        Ok(self.read_sound_link(oldest).await?.map(|link| link.manifest.created_at_ms))
    }

    async fn is_restore_point(&self, at_ms: i64) -> Result<bool, StoreError> {
        match self.manifest_at(at_ms).await {
            Err(StoreError::Collected { .. }) => Ok(false),
            found => Ok(found?.is_some()),
        }
    }

    /// Binary-searches the chain. A corrupt manifest only causes an error if it could be the one
    /// wanted, because later corruption is a common reason for a restore.
    async fn in_chain_at(
        &self,
        boundary: ManifestVersion,
        at_ms: i64,
    ) -> Result<Option<Manifest>, StoreError> {
        let versions = self.versions().await?.split_off(&boundary);
        let versions: Vec<_> = versions.into_iter().collect();
        let (mut rest, mut found) = (&versions[..], None);
        while let Some((version, stored_at_ms)) = rest.get(rest.len() / 2) {
            let link = match self.read_link(*version).await {
                Err(StoreError::ManifestCorrupt { .. }) if *stored_at_ms > at_ms => None,
                link => link?,
            };
            match link.filter(|link| link.manifest.created_at_ms <= at_ms) {
                Some(link) => (rest, found) = (&rest[rest.len() / 2 + 1..], Some(link.manifest)),
                None => rest = &rest[..rest.len() / 2],
            }
        }
        Ok(found)
    }

    /// Lists all archives, oldest first.
    pub(crate) async fn archives(&self) -> Result<Vec<ArchiveId>, StoreError> {
        let found = self.objects.list(&self.layout.archives(), None).await?;
        let mut ids: Vec<_> =
            found.iter().filter_map(|meta| layout::parse_archive_path(&meta.location)).collect();
        ids.sort_unstable();
        Ok(ids)
    }

    /// Returns the manifests in an archive, each with the time when it was superseded. The result
    /// is empty if the archive no longer exists.
    pub(crate) async fn read_archive(
        &self,
        id: ArchiveId,
    ) -> Result<Vec<(Manifest, i64)>, StoreError> {
        let path = self.layout.archive(id);
        let archive: Option<Archive> = packed::read(&self.objects, Kind::Archive, &path).await?;
        let decode = |kept: ArchivedManifest| match manifest::decode(&kept.manifest) {
            Ok(manifest) => Ok((manifest, kept.until_ms)),
            Err(error) => Err(packed::corrupt(&path, error)),
        };
        archive.unwrap_or_default().manifests.into_iter().map(decode).collect()
    }

    /// Archives each of `versions` whose hash is referenced by the next manifest. This skips
    /// versions that a stalled writer has recreated. The last version is only archived if the chain
    /// has ended, at `ends_at_ms`.
    pub(crate) async fn archive(
        &self,
        versions: &[ManifestVersion],
        ends_at_ms: Option<i64>,
    ) -> Result<(), StoreError> {
        for start in (0..versions.len()).step_by(MAX_LINKS) {
            let some = versions[start..versions.len().min(start + MAX_LINKS + 1)].to_vec();
            let ends_at_ms = ends_at_ms.filter(|_| some.len() <= MAX_LINKS);
            let read =
                stream::iter(some).map(|version| self.read_sound_link(version)).buffered(AT_ONCE);
            let links: Vec<Link> =
                read.try_collect::<Vec<_>>().await?.into_iter().flatten().collect();
            let mut kept = replaced(&links);
            kept.retain(|(manifest, _)| manifest.is_restore_point());
            kept.extend(links.last().map(|last| &last.manifest).zip(ends_at_ms));
            self.write_archive(&kept).await?;
        }
        Ok(())
    }

    /// Reads a manifest, or returns `None` if it is corrupt. That point in time is already lost,
    /// and must not prevent later manifests from being archived.
    pub(crate) async fn read_sound_link(
        &self,
        version: ManifestVersion,
    ) -> Result<Option<Link>, StoreError> {
        match self.read_link(version).await {
            Err(StoreError::ManifestCorrupt { .. }) => Ok(None),
            link => link,
        }
    }

    async fn write_archive(&self, kept: &[(&Manifest, i64)]) -> Result<(), StoreError> {
        let (Some((first, _)), Some((_, until_ms))) = (kept.first(), kept.last()) else {
            return Ok(());
        };
        let id =
            ArchiveId { first: first.version, from_ms: first.created_at_ms, until_ms: *until_ms };
        let manifests = kept
            .iter()
            .map(|(it, until_ms)| ArchivedManifest {
                manifest: manifest::encode(it),
                until_ms: *until_ms,
            })
            .collect();
        let bytes = packed::encode(Kind::Archive, Archive { manifests }).await?;
        self.objects.ensure(&self.layout.archive(id), bytes).await.map(drop)
    }
}

/// Returns the manifests that have a valid successor, each with its successor's creation time.
fn replaced(links: &[Link]) -> Vec<(&Manifest, i64)> {
    let pairs = links.windows(2).filter(|pair| pair[1].manifest.previous == pair[0].hash);
    pairs.map(|pair| (&pair[0].manifest, pair[1].manifest.created_at_ms)).collect()
}
