//! Groups the records of an emission into batches for the change stream.
//!
//! Each append costs Kafka three requests per partition, however small it is. An import therefore
//! waits briefly for a batch to fill. A push does not wait.

use super::{
    backpressure::{Costs, record_cost},
    budget::Reservation,
};
use ax_changes::NewRecord;
use std::time::Duration;
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};

/// Maximum time that the first record of an import's batch waits for more records.
const IMPORT_LINGER: Duration = Duration::from_millis(100);
/// Maximum number of paths in a batch. Even empty files take time to index, and delay pushes.
const MAX_PATHS: usize = 1024;

/// The records for one path, ready to be appended.
pub struct Outgoing {
    /// The encoded records.
    pub records: Vec<NewRecord>,
    /// Total bytes of text, whether inline or in the object store.
    pub text_bytes: u64,
    /// Memory reserved for the records.
    pub reservation: Reservation,
}

/// Records that are sent together.
#[derive(Default)]
pub(super) struct Batch {
    pub records: Vec<NewRecord>,
    /// One reservation for each path.
    pub reservations: Vec<Reservation>,
    pub text_bytes: u64,
    pub costs: Costs,
    /// The size of the records, including their texts in the object store.
    pub num_bytes: usize,
}

/// Reads batches from the channel that the readers write to.
pub(super) struct Batcher {
    outgoing: mpsc::Receiver<Outgoing>,
    max_bytes: usize,
    is_import: bool,
    /// The batch that is being filled, and the time when it is sent even if it is not full.
    open: Option<(Batch, Instant)>,
}

impl Batcher {
    pub fn new(outgoing: mpsc::Receiver<Outgoing>, max_bytes: usize, is_import: bool) -> Self {
        Self { outgoing, max_bytes, is_import, open: None }
    }

    /// Returns the next batch, or `None` after the last one. The last batch does not wait, so small
    /// imports are not delayed. Cancel-safe.
    pub async fn next(&mut self) -> Option<Batch> {
        if self.open.is_none() {
            let mut batch = Batch::default();
            batch.add(self.outgoing.recv().await?);
            self.open = Some((batch, Instant::now() + IMPORT_LINGER));
        }
        let (batch, due) = self.open.as_mut()?;
        while batch.num_bytes < self.max_bytes && batch.reservations.len() < MAX_PATHS {
            let mut next = self.outgoing.try_recv().ok();
            if next.is_none() && self.is_import {
                next = timeout_at(*due, self.outgoing.recv()).await.ok().flatten();
            }
            let Some(path) = next else { break };
            batch.add(path);
        }
        self.open.take().map(|(batch, _)| batch)
    }

    /// Makes the readers stop.
    pub fn close(&mut self) {
        self.outgoing.close();
    }
}

impl Batch {
    fn add(&mut self, path: Outgoing) {
        let path_bytes = path.records.iter().map(NewRecord::num_bytes).sum::<usize>();
        // The record of a large text is tiny, but the indexer still has to index the text, and
        // backpressure admits a batch as a whole.
        self.num_bytes += path_bytes.max(usize::try_from(path.text_bytes).unwrap_or(usize::MAX));
        if let Some(record) = path.records.last() {
            *self.costs.entry(record.partition).or_default() +=
                record_cost(path_bytes, path.text_bytes);
        }
        self.records.extend(path.records);
        self.reservations.push(path.reservation);
        self.text_bytes += path.text_bytes;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::emit::Budget;
    use futures::FutureExt as _;

    /// Returns a batcher with a limit of 1,000 bytes, and a function that sends a text of some size.
    fn batcher(is_import: bool) -> (Batcher, impl Fn(u64)) {
        let (budget, (sender, outgoing)) = (Budget::new(4 << 20), mpsc::channel(2 * MAX_PATHS));
        let send = move |text_bytes| {
            let reservation = budget.reserve(1).unwrap();
            let path = Outgoing { records: Vec::new(), text_bytes, reservation };
            assert!(sender.try_send(path).is_ok());
        };
        (Batcher::new(outgoing, 1000, is_import), send)
    }

    /// Returns the number of paths in the next batch, or `None` if that batch has to wait.
    fn ready(batcher: &mut Batcher) -> Option<usize> {
        batcher.next().now_or_never().map(|batch| batch.unwrap().reservations.len())
    }

    #[tokio::test(start_paused = true)]
    async fn texts_in_the_object_store_count_towards_the_size_of_a_batch() {
        let (mut batcher, send) = batcher(false);
        (0..4).for_each(|_| send(600));
        assert_eq!(batcher.next().await.unwrap().text_bytes, 1200);
    }

    #[tokio::test(start_paused = true)]
    async fn push_does_not_wait() {
        let (mut batcher, send) = batcher(false);
        send(1);
        assert_eq!(ready(&mut batcher), Some(1));
    }

    #[tokio::test(start_paused = true)]
    async fn import_waits_for_a_full_batch_and_loses_nothing_if_the_wait_is_cancelled() {
        let (mut batcher, send) = batcher(true);
        for expected in [None, None, Some(3)] {
            send(400);
            assert_eq!(ready(&mut batcher), expected);
        }
        (0..=MAX_PATHS).for_each(|_| send(0));
        assert_eq!(ready(&mut batcher), Some(MAX_PATHS));
    }

    #[tokio::test(start_paused = true)]
    async fn import_sends_a_small_batch_after_a_while_or_at_its_end() {
        let (mut batcher, send) = batcher(true);
        send(1);
        assert_eq!(batcher.next().await.unwrap().text_bytes, 1);
        send(2);
        drop(send);
        assert_eq!(ready(&mut batcher), Some(1));
        assert!(batcher.next().await.is_none());
    }
}
