//! Detects stale writes: changes from an ingest process that no longer owns the repository. They
//! occur when a process pauses between checking its claim and appending, another process takes
//! over, and the old changes then arrive after newer ones.
//!
//! Stale changes are still applied, because log compaction may have dropped the records that they
//! overwrite. An `Overtaken` record then makes ingest re-emit the repository. That record is stored
//! before the stale changes are published, because the shard's next owner starts reading after them
//! and would not see them.
//!
//! Each takeover of a repository has a number, and each change carries the number of its writer:
//!
//! | takeover number of the change | the change is |
//! |---|---|
//! | at least as high as any seen for the repository | valid |
//! | lower | stale |
//! | the first one seen for the repository | stale if the checkpoint shows a higher takeover before the append |

use crate::IndexerError;
use ax_changes::{Batch, codec};
use ax_cluster::{IngestCheckpoint, replication::Replicator};
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap};

/// Maximum clock skew between ingest and the brokers. A change appended within this time before a
/// takeover is treated as stale. At worst, a repository is re-emitted unnecessarily.
const CLOCKS_MS: i64 = 60_000;

/// Number of checkpoints read concurrently.
const READS: usize = 32;

/// The highest takeover number seen for each repository, and the stale writes to report.
#[derive(Default)]
pub(crate) struct StaleWriteDetector(Mutex<TakeoverNumbers>);

#[derive(Default)]
struct TakeoverNumbers {
    newest: HashMap<Box<[u8]>, u64>,
    /// The changes that still have to be compared with their checkpoints.
    firsts: Vec<FirstChange>,
    /// For each repository with stale changes, the takeover number that superseded them.
    late: BTreeMap<String, u64>,
}

/// The first change that this process reads for a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
struct FirstChange {
    repo: String,
    number: u64,
    appended_at_ms: i64,
}

impl TakeoverNumbers {
    fn note(&mut self, batches: &[Batch]) {
        for record in batches.iter().flat_map(|batch| &batch.records) {
            let Some((repo, number)) = codec::takeover(record) else { continue };
            let name = || String::from_utf8_lossy(repo).into_owned();
            match self.newest.get_mut(repo) {
                Some(newest) if number < *newest => drop(self.late.insert(name(), *newest)),
                Some(newest) => *newest = number,
                None => {
                    self.newest.insert(repo.into(), number);
                    let appended_at_ms = record.timestamp_ms;
                    self.firsts.push(FirstChange { repo: name(), number, appended_at_ms });
                }
            }
        }
    }
}

/// Checks whether a change is stale according to its repository's checkpoint.
fn is_late(first: &FirstChange, checkpoint: &IngestCheckpoint) -> bool {
    checkpoint.takeover > first.number
        && first.appended_at_ms + CLOCKS_MS > checkpoint.taken_over_at_ms
}

impl StaleWriteDetector {
    /// Checks changes before they are applied, and reports stale ones to ingest. This works without
    /// the coordination store. It fails if the object store is unavailable, but then nothing can be
    /// published anyway.
    pub async fn check(
        &self,
        replicator: &Replicator,
        batches: &[Batch],
    ) -> Result<(), IndexerError> {
        self.0.lock().note(batches);
        self.check_firsts(replicator).await?;
        self.write_notes(replicator).await
    }

    /// Clears the takeover numbers, because a new reader may start at older changes.
    pub fn reset(&self) {
        self.0.lock().newest.clear();
    }

    /// Compares the first change of each repository with its checkpoint.
    async fn check_firsts(&self, replicator: &Replicator) -> Result<(), IndexerError> {
        let firsts = self.0.lock().firsts.clone();
        let Some(any) = firsts.first() else { return Ok(()) };
        // Probe once for all repositories. If the coordination store is unavailable, every request
        // to it would wait for a timeout.
        let is_away = replicator.cluster().get::<IngestCheckpoint>(&any.repo).await.is_err();
        let find = |first: FirstChange| async move {
            (replicator.find_checkpoint(&first.repo, is_away).await, first)
        };
        let mut found = stream::iter(firsts).map(find).buffer_unordered(READS);
        while let Some((known, first)) = found.next().await {
            if let Some(known) = known?.filter(|known| is_late(&first, known)) {
                self.0.lock().late.insert(first.repo, known.takeover);
            }
        }
        self.0.lock().firsts.clear();
        Ok(())
    }

    async fn write_notes(&self, replicator: &Replicator) -> Result<(), IndexerError> {
        let late = self.0.lock().late.clone();
        for (name, takeover) in late {
            replicator.note_overtaken(&name, takeover).await?;
            tracing::warn!(
                repo = name,
                "detected stale writes from a previous ingest process; the repository will be \
                 re-emitted"
            );
            self.0.lock().late.remove(&name);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_changes::Record;
    use ax_model::Offset;

    fn batch(records: &[(&str, u64)]) -> Batch {
        let record = |(repo, number): &(&str, u64)| Record {
            offset: Offset(0),
            key: format!("{repo}\0path").into(),
            value: None,
            headers: vec![(codec::TAKEOVER.to_owned(), number.to_string().into())],
            timestamp_ms: 7,
        };
        Batch { records: records.iter().map(record).collect(), next: Offset(0) }
    }

    #[test]
    fn lower_takeover_number_after_a_higher_one_is_late() {
        let mut seen = TakeoverNumbers::default();
        seen.note(&[batch(&[("a", 5), ("b", 1), ("a", 5), ("a", 9)])]);
        let repos: Vec<_> =
            seen.firsts.iter().map(|first| (first.repo.as_str(), first.number)).collect();
        assert_eq!(repos, [("a", 5), ("b", 1)]);
        assert!(seen.late.is_empty());
        seen.note(&[batch(&[("b", 1), ("a", 5)])]);
        assert_eq!(seen.firsts.len(), 2);
        assert_eq!(seen.late, BTreeMap::from([("a".to_owned(), 9)]));
    }

    #[test]
    fn first_change_is_compared_with_the_checkpoint() {
        let checkpoint =
            IngestCheckpoint { takeover: 9, taken_over_at_ms: 1_000_000, ..Default::default() };
        let late = |number, appended_at_ms| {
            is_late(&FirstChange { repo: "a".into(), number, appended_at_ms }, &checkpoint)
        };
        assert!(late(8, 1_000_001), "it landed after the takeover");
        assert!(!late(8, 900_000), "a shard that lags reads what was right");
        assert!(!late(9, 1_000_001));
    }
}
