//! Builds the purge report.

use ax_cluster::jobs::{Outcome, Purge, PurgeReport, PurgedPlace, PurgedVersion};
use std::collections::BTreeSet;

/// Maximum number of versions, and of remaining copies, to list. The report must fit in one
/// coordination store value.
pub(super) const MAX_LISTED: usize = 100;

/// Locations that a purge cannot check. `docs/guides/purge.md` explains each entry.
const OUT_OF_REACH: [&str; 7] = [
    "The code host, its forks, and clones that people have made.",
    "Copies of snapshots in other stores.",
    "A standby region, until it has caught up. It then erases its own copies.",
    "Old object versions, unfinished uploads and backups of the bucket.",
    "Backups, mirrors and tiered storage of the Kafka topic, and brokers that are down.",
    "Disks of processes that are not running. Each is cleaned when its process restarts.",
    "Query logs, if anyone searched for the secret itself.",
];

/// The report under construction.
#[derive(Debug, Default)]
pub(super) struct Report {
    versions: BTreeSet<(String, String)>,
    places: Vec<PurgedPlace>,
    remaining: BTreeSet<String>,
    others: BTreeSet<String>,
}

impl Report {
    pub fn version(&mut self, path: &str, blob: String) {
        if self.versions.len() < MAX_LISTED {
            self.versions.insert((path.to_owned(), blob));
        }
    }

    pub fn place(&mut self, place: &str, count: u64, detail: impl Into<String>) {
        self.places.push(PurgedPlace { place: place.to_owned(), count, detail: detail.into() });
    }

    /// Records a copy that is known to remain.
    pub fn remains(&mut self, message: String) {
        if self.remaining.len() < MAX_LISTED {
            self.remaining.insert(message);
        }
    }

    /// Records that another repository contains one of the purged blobs.
    pub fn other_repository(&mut self, name: String) {
        self.others.insert(name);
    }

    pub fn finish(mut self, wanted: &Purge) -> Outcome {
        if !self.others.is_empty() {
            let others = list_some(&Vec::from_iter(self.others));
            self.remaining.insert(format!(
                "Other repositories have or had the same content: {others}. Purge each with --blob, or with --all if it \
                 was removed or renamed."
            ));
        }
        let repo = &wanted.repository;
        let is_empty = self.places.iter().all(|place| place.count == 0);
        let summary = match (wanted.dry_run, self.remaining.len()) {
            (true, _) if is_empty => format!(
                "Dry run: no matching content from {repo} was found in the change stream or the \
                 store. Check the spelling."
            ),
            (true, _) => format!("Dry run for {repo}: nothing was changed."),
            (false, 0) => format!("The purge of {repo} is complete."),
            (false, _) => format!("The purge of {repo} has finished, but some copies remain."),
        };
        let versions = self.versions.into_iter().map(|(path, blob)| PurgedVersion { path, blob });
        let report = PurgeReport {
            versions: versions.collect(),
            places: self.places,
            remaining: self.remaining.into_iter().collect(),
            out_of_reach: OUT_OF_REACH.map(str::to_owned).into(),
        };
        Outcome { summary, purge: Some(report), ..Outcome::default() }
    }
}

/// Joins the first few names, and appends a count of the rest.
pub(super) fn list_some(names: &[String]) -> String {
    const NAMED: usize = 20;
    match names.split_at_checked(NAMED) {
        Some((named, rest)) if !rest.is_empty() => {
            format!("{} and {} more", named.join(", "), rest.len())
        }
        _ => names.join(", "),
    }
}
