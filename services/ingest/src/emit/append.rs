//! Appends batches to the change stream concurrently, and retries while the stream is unavailable.

use super::{
    backpressure::Backpressure,
    batcher::{Batch, Batcher, Outgoing},
};
use crate::{
    IngestConfig, IngestError,
    ports::ClaimCheck,
    watermarks::{self, LeaderEpochs, Watermarks},
};
use ax_changes::{Appended, ChangeLog, LogError, NewRecord, codec};
use ax_common::Backoff;
use ax_git::progress::Progress;
use ax_model::{Generation, VersionToken};
use futures::{StreamExt, stream::FuturesUnordered};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::mpsc;

/// Appends records and tracks the watermarks of the acknowledged ones.
pub struct Appender {
    log: Arc<dyn ChangeLog>,
    holds_claim: ClaimCheck,
    batch_bytes: usize,
    max_in_flight: usize,
    retry_for: Duration,
    /// Set for imports, which wait for the indexers.
    backpressure: Option<Arc<Backpressure>>,
    generation: Generation,
    watermarks: Watermarks,
}

impl Appender {
    /// Creates an appender for `log`.
    pub fn new(
        log: Arc<dyn ChangeLog>,
        holds_claim: ClaimCheck,
        generation: Generation,
        config: &IngestConfig,
    ) -> Self {
        Self {
            log,
            holds_claim,
            batch_bytes: config.batch_bytes,
            max_in_flight: config.max_batches_in_flight.max(1),
            retry_for: config.append_retry_for,
            backpressure: None,
            generation,
            watermarks: Watermarks::default(),
        }
    }

    /// Marks the records as an import, and limits appends to the rate at which the indexers publish.
    pub fn with_backpressure(self, backpressure: Option<Arc<Backpressure>>) -> Self {
        Self { backpressure, ..self }
    }

    /// Checks whether appends wait for the indexers.
    pub fn has_backpressure(&self) -> bool {
        self.backpressure.is_some()
    }

    /// Returns a version token that covers everything acknowledged so far.
    pub fn token(&self) -> VersionToken {
        self.watermarks.token(self.generation)
    }

    /// Returns the watermarks of everything acknowledged so far.
    pub fn watermarks(&self) -> &Watermarks {
        &self.watermarks
    }

    /// Appends a few records and waits for the acknowledgement.
    pub async fn append(&mut self, records: Vec<NewRecord>) -> Result<(), IngestError> {
        let batch = Batch { records, ..Batch::default() };
        let (result, _) = self.send(batch).await;
        self.watermarks.merge(&result?);
        Ok(())
    }

    /// Appends everything from the channel until it closes. On failure, closes the channel to stop
    /// the readers and waits for the batches in flight, so that nothing from this emission can
    /// reach the stream after the call returns.
    pub async fn drain(
        &mut self,
        outgoing: mpsc::Receiver<Outgoing>,
        progress: &Progress,
    ) -> Result<(), IngestError> {
        let mut batches = Batcher::new(outgoing, self.batch_bytes, self.has_backpressure());
        let mut in_flight = FuturesUnordered::new();
        let mut failure = None;
        let mut open = true;
        loop {
            tokio::select! {
                Some((result, batch)) = in_flight.next() => match result {
                    Ok(reached) => {
                        self.watermarks.merge(&reached);
                        acknowledge(progress, &batch);
                    }
                    Err(error) => {
                        failure.get_or_insert(error);
                        batches.close();
                        open = false;
                    }
                },
                next = batches.next(), if open && in_flight.len() < self.max_in_flight => match next {
                    Some(batch) => in_flight.push(self.send(batch)),
                    None => open = false,
                },
                else => break,
            }
        }
        failure.map_or(Ok(()), Err)
    }

    /// Sends a batch and returns its watermarks. If the stream is unavailable, retries for the
    /// configured time.
    fn send(
        &self,
        mut batch: Batch,
    ) -> impl Future<Output = (Result<Watermarks, IngestError>, Batch)> + use<> {
        let (log, holds_claim) = (self.log.clone(), self.holds_claim.clone());
        let retry_for = self.retry_for;
        let (backpressure, costs) = (self.backpressure.clone(), std::mem::take(&mut batch.costs));
        if backpressure.is_some() {
            let mark =
                |record: &mut NewRecord| record.headers.push((codec::IMPORT.into(), "".into()));
            batch.records.iter_mut().for_each(mark);
        }
        async move {
            let admitted = match &backpressure {
                Some(backpressure) => Some(backpressure.admit(costs, &holds_claim).await),
                None => None,
            };
            let started = Instant::now();
            let mut backoff = Backoff::new(Duration::from_millis(50), Duration::from_secs(2));
            loop {
                // Check before every attempt: the claim may have been lost while this batch waited,
                // and a late append could overwrite the new holder's changes.
                if !holds_claim() {
                    return (Err(IngestError::Superseded), batch);
                }
                match append(&*log, &batch.records).await {
                    Ok((appended, epochs)) => {
                        if let Some(admitted) = admitted {
                            admitted.appended(&appended);
                        }
                        return (Ok(Watermarks::new(&appended, &epochs)), batch);
                    }
                    Err(error) if error.is_retryable() && started.elapsed() < retry_for => {
                        note_retry(&error);
                        tokio::time::sleep(backoff.next_delay()).await;
                    }
                    Err(error) => return (Err(error.into()), batch),
                }
            }
        }
    }
}

/// Appends records and returns their leader epochs. If a shard's leader changed during the append,
/// the epoch of the records is unknown, so they must be appended again. Duplicates are harmless.
async fn append(
    log: &dyn ChangeLog,
    records: &[NewRecord],
) -> Result<(Vec<Appended>, LeaderEpochs), LogError> {
    let epochs = watermarks::epochs_for_records(log, records).await?;
    let appended = log.append(records.to_vec()).await?;
    match watermarks::epochs_for_records(log, records).await? == epochs {
        true => Ok((appended, epochs)),
        false => {
            Err(LogError::Unavailable("a partition leader changed during the append".to_owned()))
        }
    }
}

fn acknowledge(progress: &Progress, batch: &Batch) {
    let num_files = batch.reservations.len() as u64; // one reservation per path
    progress.add(num_files, batch.text_bytes);
    metrics::counter!("ax_ingest_files_total").increment(num_files);
    metrics::counter!("ax_ingest_text_bytes_total").increment(batch.text_bytes);
}

fn note_retry(error: &LogError) {
    metrics::counter!("ax_ingest_append_retries_total").increment(1);
    tracing::debug!(%error, "append failed; retrying");
}
