//! All manifests that a shard ever had, each with the documents that it has to hold: I3, I4, I5 and I10.

use super::{Writer, model::Model, or_end, segment_path};
use crate::{
    backends::{Bucket, Delivered},
    faults::MAX_SKEW_MS,
    kernel,
    roles::KEEP,
    trace,
};
use ax_invariants::{Arrival, check_boundary, check_kept, check_order, check_published};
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
    pub rebuilt: Model,
    pub stored_at_ms: i64,
}

impl Chain {
    pub fn link(&self, version: u64) -> Option<&Link> {
        self.links.get(version.checked_sub(1)? as usize)
    }

    pub fn head(&self) -> Option<&Link> {
        self.links.last()
    }

    /// `inherited` is what the manifest serves, if it has that from another generation.
    pub fn append(
        &mut self,
        manifest: Manifest,
        inherited: Option<Model>,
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
        or_end(check_published(&manifest, |entry| bucket.has(&segment_path(&manifest, entry))));
        if let Some(head) = self.head() {
            require!(
                *writer.id == manifest.writer,
                I4,
                "{} writes {name} in the epoch of another",
                writer.id
            );
            or_end(check_order(&head.manifest, &manifest));
        }
        let (served, rebuilt) = match (inherited, self.head()) {
            (None, Some(head)) => head.models_of(&manifest, &writer.delivered),
            (inherited, _) => (inherited.unwrap_or_default(), Model::default()),
        };
        self.links.push(Link { manifest, served, rebuilt, stored_at_ms: kernel::true_ms() });
    }

    pub fn move_boundary(&mut self, version: u64) {
        match self.link(version) {
            Some(link) => {
                let keep_ms = KEEP.as_millis() as i64 - MAX_SKEW_MS;
                or_end(check_boundary(link.arrival(), kernel::true_ms(), keep_ms));
            }
            None => {
                require!(
                    version <= 1 || version == DROPPED,
                    I10,
                    "boundary {version} is beyond the chain"
                );
            }
        }
        self.boundary = self.boundary.max(version);
    }

    /// The boundary, the manifests from there on, and their segments must stay.
    pub fn check_delete(&self, path: &str) {
        let boundary = format!("/boundary/{:020}", self.boundary);
        require!(!path.ends_with(&boundary), I10, "{path} is deleted, and is the boundary");
        for Link { manifest, .. } in
            self.links.iter().skip(self.boundary.saturating_sub(1) as usize)
        {
            let own = format!("/manifests/{:020}.pb", manifest.version.0);
            require!(!path.ends_with(&own), I10, "{path} is deleted, and not before the boundary");
            or_end(check_kept(manifest, |entry| !path.contains(&entry.id.0)));
        }
    }
}

impl Link {
    pub fn arrival(&self) -> Arrival<'_> {
        Arrival { manifest: &self.manifest, at_ms: self.stored_at_ms }
    }

    /// What the next manifest serves, and what it has rebuilt so far.
    pub fn models_of(&self, next: &Manifest, delivered: &Delivered) -> (Model, Model) {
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
