//! Compares an answer with the manifests that it names: I1, I2, I6, I7, I8, I13 and I15.

use super::{Checker, Files, chain::Link, or_end};
use crate::trace;
use ax_invariants::{Coverage, Model, Part, distinct_files};
use ax_model::{ContentHash, Manifest, ShardId, Sharding, VersionToken};
use ax_proto::search::{FileMatch, SearchResponse};
use prost::Message;
use std::{path::Path, time::Duration};

/// A search for all files.
pub struct Question<'a> {
    pub root: &'a str,
    /// What the root served when it was asked.
    pub sharding: Sharding,
    pub token: Option<VersionToken>,
    pub asked_at: Duration,
}

/// Checks the files of a manifest that a node searches.
pub fn check_open_files(disk: &Path, manifest: &Manifest) {
    let folder = ax_store::local_folder(disk, manifest.generation, manifest.shard);
    for entry in &manifest.segments {
        let bytes = std::fs::read(folder.join(format!("{}.seg", entry.id))).unwrap_or_default();
        require!(
            ContentHash::of(&bytes) == entry.checksum,
            I15,
            "{} is served, and damaged",
            entry.id
        );
    }
}

impl Checker {
    pub fn check_answer(&mut self, question: &Question<'_>, answer: &SearchResponse) {
        let Question { root, sharding, .. } = *question;
        let summary = answer.summary.as_ref().expect("an answer has a summary");
        let hash = ContentHash::of(&answer.encode_to_vec()).to_string();
        trace::note(format_args!("ANSWER {hash:.8} at {} {:?}", summary.version, summary.missing));
        trace::count(if summary.partial {
            "answers checked, partial"
        } else {
            "answers checked, complete"
        });
        let coverage = ax_search::root::shard_coverage(summary);
        or_end(coverage.check(sharding, question.token.as_ref()));
        answer.files.iter().for_each(|file| self.check_text(file));
        self.last_token = coverage.token();
        for part in &coverage.shards {
            self.check_part(sharding, part, &coverage, &answer.files);
        }
        if let Some(history) = self.history.as_mut().filter(|_| !summary.partial) {
            summary.shards.iter().for_each(|part| history.check_current(part, question.asked_at));
        }
        match summary.partial {
            true => self.answers.remove(root),
            false => self
                .answers
                .insert(root.to_owned(), (sharding.generation, files(answer.files.iter()))),
        };
    }

    fn check_text(&self, file: &FileMatch) {
        let line = file.lines.first().map(|line| &line.text);
        require!(
            line == self.lines.get(&file.blob),
            I15,
            "nobody pushed {line:?} as {}",
            file.blob
        );
    }

    fn check_part(
        &self,
        sharding: Sharding,
        part: &Part,
        coverage: &Coverage,
        found: &[FileMatch],
    ) {
        let found = files(found.iter().filter(|file| file.shard == part.shard));
        let check = |link: Option<&Link>| {
            coverage.check_origin(part, link.map(|link| &link.manifest))?;
            if coverage.is_cut_short(part.shard) {
                return Ok(());
            }
            let (empty, shard) = (Model::default(), ShardId(part.shard));
            let model = link.map_or(&empty, |link| &link.served.documents);
            model.check(&part.to_string(), &found, |key| sharding.keeps(shard, key))
        };
        let links = self.links(sharding.generation.0, part.shard, part.manifest_version);
        if !links.iter().any(|link| check(Some(link)).is_ok()) {
            or_end(check(links.last().copied()));
        }
    }
}

fn files<'a>(found: impl Iterator<Item = &'a FileMatch>) -> Files {
    or_end(distinct_files(found.map(|file| (&*file.repo, &*file.path, &*file.blob))))
}
