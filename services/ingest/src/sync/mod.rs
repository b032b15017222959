//! One step of a repository: scan it, compare with the stream, emit the differences, write the checkpoint.
//!
//! The order of the writes makes sure that after a crash between any two of them changes are repeated, and never
//! skipped:
//!
//! 1. the *intent*: the state to reach, among the checkpoint's pending ones;
//! 2. the changes, all acknowledged;
//! 3. the repository's record;
//! 4. the checkpoint: that state complete, nothing pending.
//!
//! **Two ingest processes.** A claim keeps a second process away. But a process that was stopped while it appended may
//! wake after its claim has passed to another one, and its last batches may follow newer ones. So each batch is sent
//! only while the claim holds, and checkpoints are written by compare-and-set. A process that fails after its intent
//! waits until its last batch has landed or failed, and then makes sure that its state is among the pending ones of
//! the current checkpoint. The next step compares with that state and emits again what differs.
//!
//! A process may be killed at any of these steps, whether the step landed or not. The next one repairs everything, and
//! `tests/all/kills.rs` checks each case.
//!
//! One case takes more. The first process is stopped, or cut off, after it has checked its claim and before the broker
//! has its batches. A second process takes over and completes *another* state. Then the batches of the first one land,
//! and it is killed before it has marked its state. So each record has the takeover number of its process, which grows
//! with each takeover. An indexer that finds a smaller number after a greater one writes that down before it applies
//! the records, and ingest emits the repository once more.
//!
//! Rejected: to fence the producer by Kafka's transactions, at the price of one for each batch. Also rejected: to leave
//! such records out when indexing. Compaction would turn that into a loss, since it may have dropped the right ones.

mod capacity;
mod control;
mod deps;
mod emission;
mod emptied;
mod incomplete;
mod last_sync;
mod pending;
mod removal;
mod report;
mod takeover;
mod worker;

pub use capacity::Capacity;
pub use control::Control;
pub use deps::Deps;
pub use report::{Outcome, SyncReport};
pub use worker::Worker;

use crate::{IngestConfig, IngestError};
use ax_proto::cluster::Registration;

/// Opens the repository, makes one step, and closes it.
pub async fn sync_once(
    deps: &Deps,
    config: &IngestConfig,
    registration: &Registration,
) -> Result<SyncReport, IngestError> {
    let mut worker = Worker::new(registration.clone())?;
    let control = Control::alone(worker.name(), config);
    worker.step(deps, config, &control).await
}
