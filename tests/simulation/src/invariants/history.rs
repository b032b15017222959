//! Checks the damage scenario, in which a shard's chain of manifests can fork and its versions can be reused.
//!
//! Each manifest is checked against the one whose hash it names. The stream loses nothing here, so a greater position is
//! always a later state. That shows when an answer has gone back in time without saying so (I8).

use super::{Writer, chain::Link, model::Model, or_end, segment_path};
use crate::{backends::Bucket, kernel, trace};
use ax_invariants::{check_kept, check_order, check_published};
use ax_model::{ContentHash, Manifest};
use ax_proto::search::ShardAnswer;
use bytes::Bytes;
use std::{collections::BTreeMap, time::Duration};

#[derive(Default)]
pub struct History {
    /// Every manifest that was ever stored, with its hash.
    links: Vec<(ContentHash, Link)>,
    /// The greatest position of each shard that a hint has announced.
    announced: BTreeMap<u32, u64>,
    /// For each query process, when it started and what had been announced by then.
    starts: BTreeMap<String, (Duration, BTreeMap<u32, u64>)>,
    /// For each query process and shard, the positions of its complete answers, and when each had arrived.
    served: BTreeMap<(String, u32), Vec<(Duration, u64)>>,
    /// When the last outage of etcd ends.
    etcd_back_at: Duration,
}

impl History {
    pub fn append(&mut self, bytes: &Bytes, manifest: Manifest, bucket: &Bucket, writer: &Writer) {
        let Manifest { shard, version, epoch, applied, previous, .. } = manifest;
        let rebuild = manifest.rebuild.as_ref().map(|rebuild| rebuild.applied.to_string());
        trace::note(format_args!(
            "MANIFEST version {version} of shard {shard}: epoch {epoch}, {applied}, rebuild {rebuild:?}"
        ));
        trace::count("manifests checked");
        let (served, rebuilt) = match self.link(previous) {
            Some(parent) => {
                or_end(check_order(&parent.manifest, &manifest));
                // The collector may delete the uploads of a writer that has been replaced.
                let mut all = self.links.iter().map(|(_, link)| &link.manifest);
                let is_replaced = all.any(|it| it.shard == shard && it.epoch > epoch);
                or_end(check_published(&manifest, |entry| {
                    let path = segment_path(&manifest, entry);
                    is_replaced
                        || bucket.has(&path)
                        || bucket.was_harmed(&path)
                        || parent.manifest.all_segments().any(|it| it.id == entry.id)
                }));
                parent.models_of(&manifest, &writer.delivered)
            }
            None => {
                require!(manifest.segments.is_empty(), I3, "version {version} follows no manifest");
                (Model::default(), Model::default())
            }
        };
        let link = Link { manifest, served, rebuilt, stored_at_ms: kernel::true_ms() };
        self.links.push((ContentHash::of(bytes), link));
    }

    /// The newest manifest that the bucket has of a shard, unless it is corrupt.
    pub fn head(&self, bucket: &Bucket, folder: &str) -> Option<&Link> {
        let newest = bucket.names(&format!("{folder}/manifests/")).pop()?;
        self.link(ContentHash::of(bucket.intact(&newest)?))
    }

    /// The manifests that were stored under a version.
    pub fn with_version(&self, shard: u32, version: u64) -> impl Iterator<Item = &Link> {
        let links = self.links.iter().map(|(_, link)| link);
        links.filter(move |it| (it.manifest.shard.0, it.manifest.version.0) == (shard, version))
    }

    /// The collector must leave the newest manifest's segments. A rollback can overtake a deletion that it has planned.
    pub fn check_collected(&self, bucket: &Bucket, path: &str) {
        let head = path.split_once("/segments/").and_then(|(shard, _)| self.head(bucket, shard));
        if let Some(head) = head.filter(|_| !bucket.has_lost_manifests) {
            or_end(check_kept(&head.manifest, |entry| !path.contains(&entry.id.0)));
            trace::count("deletions checked");
        }
    }

    pub fn note_hint(&mut self, shard: u32, position: u64) {
        let announced = self.announced.entry(shard).or_default();
        *announced = position.max(*announced);
    }

    pub fn note_start(&mut self, process: &str) {
        self.starts.insert(process.to_owned(), (kernel::now(), self.announced.clone()));
    }

    pub fn note_etcd_outage(&mut self, until: Duration) {
        self.etcd_back_at = until.max(self.etcd_back_at);
    }

    /// Checks a part that is marked as complete against what its node had served before the question, and against what
    /// was announced when the node started. A node that was cut off from etcd could not know the latter.
    pub fn check_current(&mut self, part: &ShardAnswer, asked_at: Duration) {
        let ShardAnswer { shard, position, ref node, .. } = *part;
        let served = self.served.entry((node.clone(), shard)).or_default();
        let earlier = served.iter().filter(|(at, _)| *at < asked_at).map(|it| it.1).max();
        require!(
            earlier <= Some(position),
            I8,
            "{node} goes back from position {earlier:?} to {position} in shard {shard}, and does not say so"
        );
        served.push((kernel::now(), position));
        if let Some((_, announced)) = self.starts.get(node).filter(|it| it.0 > self.etcd_back_at) {
            let announced = announced.get(&shard).copied().unwrap_or_default();
            require!(
                announced <= position,
                I8,
                "{node} started after position {announced} of shard {shard} was announced, and calls {position} complete"
            );
        }
    }

    fn link(&self, hash: ContentHash) -> Option<&Link> {
        self.links.iter().find(|it| it.0 == hash).map(|(_, link)| link)
    }
}
