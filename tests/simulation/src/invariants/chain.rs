//! All manifests that a shard ever had, each with the documents that it has to hold: I3, I4, I5 and I10.

use super::{Writer, model::Model, or_end, segment_path};
use crate::{
    backends::{Bucket, Delivered},
    faults::MAX_SKEW_MS,
    kernel,
    roles::KEEP,
    trace,
};
use ax_model::{Manifest, OffsetRange, ShardId};

/// The boundary of a generation that was dropped.
const DROPPED: u64 = u64::MAX;

#[derive(Default)]
pub struct Chain {
    /// From version 1 on.
    pub links: Vec<Link>,
    boundary: u64,
}

pub struct Link {
    pub manifest: Manifest,
    pub served: Model,
    rebuilt: Model,
    pub stored_at_ms: i64,
}

impl Chain {
    pub fn link(&self, version: u64) -> Option<&Link> {
        self.links.get(version.checked_sub(1)? as usize)
    }

    pub fn head(&self) -> Option<&Link> {
        self.links.last()
    }

    /// `restored` is what the chain begins with.
    pub fn append(
        &mut self,
        manifest: Manifest,
        restored: Model,
        bucket: &Bucket,
        writer: &Writer,
    ) {
        let Manifest { shard, version, epoch, applied, .. } = manifest;
        if version.0 < self.boundary {
            return trace::count("collected manifests created again"); // harmless unless somebody believes it
        }
        let rebuild = manifest.rebuild.as_ref().map(|rebuild| rebuild.applied.to_string());
        let name =
            format!("version {version} of shard {shard} in generation {}", manifest.generation);
        trace::note(format_args!("MANIFEST {name}: epoch {epoch}, {applied}, rebuild {rebuild:?}"));
        trace::count("manifests checked");
        require!(version.0 == self.links.len() as u64 + 1, I3, "{name} is not the next one");
        for segment in manifest.all_segments().map(|entry| segment_path(&manifest, entry)) {
            require!(bucket.has(&segment), I5, "{name} names {segment}, which is not stored");
        }
        let (served, rebuilt) = self.head().map_or((restored, Model::default()), |head| {
            require!(
                *writer.id == manifest.writer,
                I4,
                "{} writes {name} in the epoch of another",
                writer.id
            );
            or_end(ax_invariants::check_order(&head.manifest, &manifest));
            head.models_of(&manifest, &writer.delivered)
        });
        self.links.push(Link { manifest, served, rebuilt, stored_at_ms: kernel::true_ms() });
    }

    pub fn move_boundary(&mut self, version: u64) {
        let age_ms = self.link(version).map_or(0, |link| kernel::true_ms() - link.stored_at_ms);
        require!(
            version <= 1 || version == DROPPED || age_ms + MAX_SKEW_MS >= KEEP.as_millis() as i64,
            I10,
            "the manifest before version {version} is collected {age_ms} ms after it was replaced"
        );
        self.boundary = self.boundary.max(version);
    }

    /// Whether an object is the boundary, a manifest from there on, or a segment of one.
    pub fn needs(&self, path: &str) -> bool {
        let mut kept = self.links.iter().skip(self.boundary.saturating_sub(1) as usize);
        path.ends_with(&format!("/boundary/{:020}", self.boundary))
            || kept.any(|Link { manifest, .. }| {
                path.ends_with(&format!("/manifests/{:020}.pb", manifest.version.0))
                    || manifest.all_segments().any(|entry| path.contains(&entry.id.0))
            })
    }
}

impl Link {
    /// What the next manifest serves, and what it has rebuilt so far.
    fn models_of(&self, next: &Manifest, delivered: &Delivered) -> (Model, Model) {
        let before = &self.manifest;
        if next.rebuilt != before.rebuilt {
            trace::count("rebuilds");
            return (self.rebuilt.clone(), Model::default());
        }
        let rebuilt = match (&before.rebuild, &next.rebuild) {
            (Some(was), Some(is)) if was.number == is.number => {
                fold(&self.rebuilt, next.shard, is.applied, delivered)
            }
            _ => Model::default(),
        };
        (fold(&self.served, next.shard, next.applied, delivered), rebuilt)
    }
}

fn fold(model: &Model, shard: ShardId, range: OffsetRange, delivered: &Delivered) -> Model {
    let mut model = model.clone();
    for offset in range.from.0..range.to.0 {
        let record = delivered.get(&offset);
        require!(record.is_some(), I5, "position {shard}:{offset} is published, and was not read");
        record.into_iter().flatten().for_each(|record| model.apply(record));
    }
    model
}
