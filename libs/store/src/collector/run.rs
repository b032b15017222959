//! Runs the collector: lists a shard's objects, calls [`collector::plan`], and executes the plan.

use crate::{
    ShardStore, Snapshots, Store, StoreError, chain,
    collector::{self, CollectPlan, CollectPolicy, Pins, SeenLink, View},
    layout,
};
use ax_model::{ManifestVersion, SegmentId};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use std::collections::BTreeMap;

/// Maximum number of concurrent reads or deletions.
const AT_ONCE: usize = 8;

/// The result of one collector run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CollectReport {
    /// The GC watermark after the run.
    pub boundary: ManifestVersion,
    /// Number of manifests deleted.
    pub num_links: usize,
    /// Number of segments deleted.
    pub num_segments: usize,
}

/// A garbage collector for one shard. It caches manifests between runs, so each is read only once.
/// Any number of collectors can run concurrently on any nodes: at worst, they duplicate work.
#[derive(Debug)]
pub struct Collector {
    shard: ShardStore,
    policy: CollectPolicy,
    snapshots: Snapshots,
    /// The state of the shard in the last run.
    view: View,
    /// The pins of the last run, if it succeeded.
    last_pins: Option<Pins>,
}

impl ShardStore {
    /// Runs garbage collection once. For periodic runs, reuse a [`Collector`] instead.
    pub async fn collect(
        &self,
        policy: &CollectPolicy,
        pins: &Pins,
        now_ms: i64,
    ) -> Result<CollectReport, StoreError> {
        Collector::new(self.clone(), *policy).run(pins, now_ms).await
    }

    /// Returns all retained links, oldest first, after checking each against its predecessor.
    pub async fn history(&self) -> Result<Vec<chain::Link>, StoreError> {
        let boundary = self.boundary().await?;
        let mut links = Vec::new();
        for version in self.versions().await?.into_keys().filter(|v| *v >= boundary) {
            let path = self.layout.manifest(version).to_string();
            links.push(self.read_link(version).await?.ok_or(StoreError::NotFound { path })?);
        }
        chain::check_all(&links).map_err(|e| self.corrupt(boundary, &e.to_string()))?;
        Ok(links)
    }

    /// Lists every manifest version in the store, with the time when it was stored.
    pub(crate) async fn versions(&self) -> Result<BTreeMap<ManifestVersion, i64>, StoreError> {
        let found = self.objects.list(&self.layout.manifests(), None).await?;
        let versions = found.iter().filter_map(|meta| {
            let version = layout::parse_path_number(&meta.location, ".pb")?;
            Some((ManifestVersion(version), meta.last_modified.timestamp_millis()))
        });
        Ok(versions.collect())
    }

    /// Advances the GC watermark. The watermark is the highest name in its directory, so it never
    /// decreases, even if a slow collector writes late. A single object updated by compare-and-swap
    /// would not work, because the directory backend does not support that.
    pub(crate) async fn advance_boundary(
        &self,
        boundary: ManifestVersion,
    ) -> Result<(), StoreError> {
        let Self { objects, layout, .. } = self;
        let text = format!("The oldest version kept is {boundary}.\n");
        objects.ensure(&layout.boundary(boundary), Bytes::from(text)).await?;
        objects.make_durable(&layout.boundary(boundary)).await?;
        for old in objects.list(&layout.boundaries(), None).await? {
            if layout::parse_path_number(&old.location, "")
                .is_some_and(|number| number < boundary.0)
            {
                objects.delete(&old.location).await?;
            }
        }
        Ok(())
    }
}

impl Collector {
    /// Creates a collector for `shard` with an empty cache.
    pub fn new(shard: ShardStore, policy: CollectPolicy) -> Self {
        let snapshots = Store::from(shard.objects.clone()).snapshots();
        Self { shard, policy, snapshots, view: View::default(), last_pins: None }
    }

    /// Makes the collector use `snapshots`, whose cache is shared with other collectors. This is
    /// required for a shard outside the cluster's own store, because the snapshots that pin its
    /// segments are in the cluster's store.
    pub fn sharing(self, snapshots: Snapshots) -> Self {
        Self { snapshots, ..self }
    }

    /// Marks the shard's generation as dropped, so that the next run closes its chain.
    pub fn set_dropped(&mut self) {
        self.view.is_dropped = true;
    }

    /// Checks whether the last run retained superseded steps of an import, so that more can be deleted soon.
    pub fn has_import_steps(&self) -> bool {
        let mut superseded = self.view.links.range(self.view.boundary..).rev().skip(1);
        superseded.any(|(_, link)| link.is_import_step)
    }

    /// Checks with one read that nothing was published or has expired since the last run. It does not
    /// notice new orphans, deleted snapshots or a rollback.
    pub async fn is_idle(&self, now_ms: i64) -> bool {
        let Some((pins, newest)) = self.last_pins.as_ref().zip(self.view.links.keys().last())
        else {
            return false;
        };
        collector::plan(&self.view, pins, &self.policy, now_ms) == CollectPlan::default()
            && matches!(self.shard.has_successor(*newest).await, Ok(false))
    }

    /// Deletes everything that the policy, snapshots and `pins` do not retain. After pinning a
    /// version, a reader must check with [`ShardStore::link`] that it still exists. `now_ms` is in
    /// Unix milliseconds.
    ///
    /// If the newest manifest is corrupt, the run fails before it changes anything, because the
    /// indexer repairs the chain from the earlier manifests.
    pub async fn run(&mut self, pins: &Pins, now_ms: i64) -> Result<CollectReport, StoreError> {
        self.last_pins = None;
        self.see_chain().await?;
        if let Some(boundary) = collector::plan(&self.view, pins, &self.policy, now_ms).boundary {
            self.retire_links(boundary, now_ms).await?;
        }
        // List archives and snapshots only after advancing the watermark, and then plan again. A
        // snapshot stored before this point is in the listing. The writer of a later snapshot sees
        // the new watermark, and starts over if it used a manifest below it.
        self.see_archives(now_ms).await?;
        let mut pins = pins.clone();
        pins.segments.extend(self.snapshots.pinned(&self.shard).await?);
        let plan = collector::plan(&self.view, &pins, &self.policy, now_ms);
        self.carry_out(&plan).await?;
        self.last_pins = Some(pins);
        metrics::counter!("ax_store_collected_total", "kind" => "link")
            .increment(plan.links.len() as u64);
        metrics::counter!("ax_store_collected_total", "kind" => "segment")
            .increment(plan.segments.len() as u64);
        Ok(CollectReport {
            boundary: self.view.boundary,
            num_links: plan.links.len(),
            num_segments: plan.segments.len(),
        })
    }

    /// Refreshes the view. Segments are listed before manifests, so a segment that is uploaded and
    /// published in between is not mistaken for an orphan.
    async fn see_chain(&mut self) -> Result<(), StoreError> {
        let segments = self.segments().await?;
        let boundary = self.shard.boundary().await?;
        let versions = self.shard.versions().await?;
        // After a store rollback, a different manifest can have the same version.
        self.view.links.retain(|version, link| versions.get(version) == Some(&link.stored_at_ms));
        let newest = versions.keys().last().copied();
        let fresh: Vec<_> = versions
            .into_iter()
            .filter(|(version, _)| !self.view.links.contains_key(version))
            .collect();
        let (shard, is_dropped) = (&self.shard, self.view.is_dropped);
        let links: Vec<_> = stream::iter(fresh)
            .map(|(version, at)| see(shard, version, at, is_dropped || Some(version) < newest))
            .buffer_unordered(AT_ONCE)
            .try_collect()
            .await?;
        self.view.links.extend(links.into_iter().flatten());
        (self.view.boundary, self.view.segments) = (boundary, segments);
        Ok(())
    }

    /// Archives the manifests below `boundary`, and then advances the GC watermark to it.
    async fn retire_links(
        &mut self,
        boundary: ManifestVersion,
        now_ms: i64,
    ) -> Result<(), StoreError> {
        // The steps of an import are not archived, so they need not be downloaded again.
        let mut retired = self.view.links.range(self.view.boundary..boundary);
        let is_import = !self.view.is_dropped && retired.all(|(_, link)| link.is_import_step);
        // Archive first: once the watermark has moved, any collector may delete these manifests.
        if !self.policy.retention.is_zero() && !is_import {
            let links = self.view.links.range(self.view.boundary..=boundary);
            let versions: Vec<_> = links.map(|(version, _)| *version).collect();
            match self.shard.archive(&versions, self.view.is_dropped.then_some(now_ms)).await {
                // Permissions set up for an older release may not cover archives. Keep collecting,
                // or the store would fill up.
                Err(error @ StoreError::Refused { .. }) => {
                    tracing::error!(%error, "cannot archive manifests for point-in-time restore; \
                                             grant the missing permission, or set \
                                             `store.retention_seconds = 0`");
                }
                archived => archived?,
            }
        }
        self.shard.advance_boundary(boundary).await?;
        self.view.boundary = boundary;
        Ok(())
    }

    /// Reads new archives. A corrupt archive makes every run fail until it expires.
    async fn see_archives(&mut self, now_ms: i64) -> Result<(), StoreError> {
        let (shard, seen) = (&self.shard, &mut self.view.archives);
        let mut ids = shard.archives().await?;
        seen.retain(|id, _| ids.binary_search(id).is_ok());
        ids.retain(|id| !seen.contains_key(id));
        let read = |id| async move { (id, shard.read_archive(id).await) };
        let mut archives = stream::iter(ids).map(read).buffer_unordered(AT_ONCE);
        while let Some((id, kept)) = archives.next().await {
            let is_expired = collector::age(id.until_ms, now_ms) >= self.policy.retention;
            let kept = match kept {
                Err(StoreError::ManifestCorrupt { .. }) if is_expired => Vec::new(),
                kept => kept?,
            };
            let segments = kept.iter().flat_map(|(manifest, _)| &manifest.segments);
            seen.insert(id, segments.map(|entry| entry.id.clone()).collect());
        }
        Ok(())
    }

    async fn segments(&self) -> Result<BTreeMap<SegmentId, i64>, StoreError> {
        let listed = self.shard.list_segments().await?;
        Ok(listed.into_iter().map(|segment| (segment.id, segment.stored_at_ms)).collect())
    }

    /// Deletes segments first, and then the manifests and archives that identify them as obsolete.
    async fn carry_out(&self, plan: &CollectPlan) -> Result<(), StoreError> {
        let ShardStore { objects, layout, .. } = &self.shard;
        let segments = plan.segments.iter().map(|id| layout.segment(id));
        let segments = stream::iter(segments.collect::<Vec<_>>());
        segments
            .map(Ok)
            .try_for_each_concurrent(AT_ONCE, |path| async move { objects.delete(&path).await })
            .await?;
        let links = plan.links.iter().map(|version| layout.manifest(*version));
        let archives = plan.archives.iter().map(|id| layout.archive(*id));
        let links = stream::iter(links.chain(archives).collect::<Vec<_>>());
        links
            .map(Ok)
            .try_for_each_concurrent(AT_ONCE, |path| async move { objects.delete(&path).await })
            .await
    }
}

/// Reads one manifest. Returns `None` if another collector has just deleted it.
async fn see(
    shard: &ShardStore,
    version: ManifestVersion,
    stored_at_ms: i64,
    may_be_corrupt: bool,
) -> Result<Option<(ManifestVersion, SeenLink)>, StoreError> {
    let link = match shard.read_link(version).await {
        Err(StoreError::ManifestCorrupt { .. }) if may_be_corrupt => {
            let (epoch, segments) = Default::default();
            let seen =
                SeenLink { epoch, segments, stored_at_ms, is_corrupt: true, is_import_step: false };
            return Ok(Some((version, seen)));
        }
        link => link?,
    };
    let Some(link) = link else { return Ok(None) };
    let segments = link.manifest.all_segments().map(|entry| entry.id.clone()).collect();
    let (epoch, is_import_step) = (link.manifest.epoch, link.manifest.is_import_step());
    Ok(Some((
        version,
        SeenLink { epoch, segments, stored_at_ms, is_corrupt: false, is_import_step },
    )))
}
