//! Snapshots and points in time stay whole, and a restore is the index of its time: I11.

use super::{
    Checker,
    chain::{Chain, Link},
    model::Model,
    or_end, segment_path,
};
use crate::{backends::Bucket, faults::MAX_SKEW_MS, kernel};
use ax_invariants::{check_restored, check_retained};
use ax_model::{Generation, Manifest};
use std::ops::RangeInclusive;

impl Checker {
    /// Notes a manifest of a snapshot that the operator was told is taken.
    pub fn pin(&mut self, bucket: &Bucket, manifest: &Manifest) {
        for path in manifest.segments.iter().map(|entry| segment_path(manifest, entry)) {
            require!(bucket.has(&path), I11, "a new snapshot lacks {path}");
            self.pinned.insert(path);
        }
    }

    /// Checks that each shard of a generation began with what was the newest at one of `times`.
    pub fn check_restored(&self, generation: Generation, times: &RangeInclusive<i64>) {
        let firsts = self.chains.values().filter_map(|chain| Some(&chain.link(1)?.manifest));
        for first in firsts.filter(|it| it.generation == generation && !it.segments.is_empty()) {
            let sources =
                self.sources(first).map(|(it, next)| (it.arrival(), next.map(Link::arrival)));
            or_end(check_restored(first, sources, times));
        }
    }

    /// The documents that a first manifest begins with.
    pub(super) fn restored_model(&self, manifest: &Manifest) -> Model {
        if manifest.version.0 > 1 || manifest.segments.is_empty() {
            return Model::default();
        }
        let source = self.sources(manifest).next();
        require!(source.is_some(), I11, "shard {} never was as it is restored", manifest.shard);
        source.map(|(link, _)| link.served.clone()).unwrap_or_default()
    }

    /// Checks an object of `chain` that is deleted.
    pub(super) fn check_not_backed_up(&self, chain: &Chain, path: &str) {
        require!(!self.pinned.contains(path), I11, "{path} is deleted, and in a snapshot");
        let oldest_ms = kernel::true_ms() - self.retention.as_millis() as i64 + 3 * MAX_SKEW_MS;
        // The retention period does not cover a manifest with an import's provisional segments.
        let is_import = |link: &Link| link.manifest.segments.iter().any(|it| it.is_provisional);
        for pair in chain.links.windows(2).filter(|pair| !is_import(&pair[0])) {
            let pair = (&pair[0].manifest, &pair[1].manifest);
            or_end(check_retained(pair, oldest_ms, |entry| !path.contains(&entry.id.0)));
        }
    }

    /// The links of earlier generations with the same content, each with the one that replaced it.
    fn sources<'a>(
        &'a self,
        of: &'a Manifest,
    ) -> impl Iterator<Item = (&'a Link, Option<&'a Link>)> {
        let pairs = |chain: &'a Chain| {
            chain.links.iter().map(|link| (link, chain.link(link.manifest.version.0 + 1)))
        };
        self.chains.values().flat_map(pairs).filter(|(Link { manifest, .. }, _)| {
            manifest.generation < of.generation
                && manifest.position() == of.position()
                && manifest.segments == of.segments
        })
    }
}
