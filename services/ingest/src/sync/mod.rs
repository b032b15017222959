//! Runs one step for a repository: scans it, compares it with the stream, emits the differences,
//! and writes the checkpoint.
//!
//! Writes happen in this order, so that a crash between any two can repeat changes but never skip
//! them:
//!
//! 1. the *intent*, which adds the target to the checkpoint's pending states;
//! 2. the changes, all of which must be acknowledged;
//! 3. the repository record;
//! 4. the checkpoint, with the target complete and nothing pending.
//!
//! **Concurrent ingest processes.** A claim excludes other processes. However, a process that was
//! paused while appending can resume after its claim has passed to another process, and its last
//! batches can land after newer ones. Each batch is therefore sent only while the claim is held,
//! and checkpoints are written with compare-and-set. A process that fails after writing its intent
//! waits until its last batch has landed or failed, and then ensures that its state is pending in
//! the current checkpoint. The next step compares with that state and re-emits any differences.
//!
//! A process can be killed at any of these points, whether or not the write landed. Its successor
//! repairs everything, and `tests/all/kills.rs` covers each case.
//!
//! One case needs more protection. The first process is paused or partitioned after checking its
//! claim, but before the broker receives its batches. A second process takes over and completes a
//! *different* state. The first process's batches then land, and it is killed before it marks its
//! state as pending. To detect this, each record carries its process's takeover number, which
//! increases with every takeover. An indexer that sees a lower number after a higher one reports it
//! before applying the records, and ingest re-emits the repository.
//!
//! Fencing the producer with Kafka transactions would cost one transaction per batch. Skipping late
//! records in the indexer could lose data, because compaction may already have dropped the correct
//! ones.

mod capacity;
mod control;
mod deps;
mod emission;
mod emptied;
mod fetch_timeout;
mod history;
mod incomplete;
mod last_sync;
mod local_mirror;
mod pending;
mod preview;
mod removal;
mod report;
mod resume;
mod source_options;
mod standby;
mod takeover;
mod worker;

pub use capacity::Capacity;
pub use control::Control;
pub use deps::Deps;
pub(crate) use local_mirror::LocalMirror;
pub use report::{Outcome, SyncReport};
pub use worker::Worker;

use crate::{IngestConfig, IngestError};
use ax_proto::cluster::Registration;

/// Opens the repository, runs one step, and closes it.
pub async fn sync_once(
    deps: &Deps,
    config: &IngestConfig,
    registration: &Registration,
) -> Result<SyncReport, IngestError> {
    let mut worker = Worker::new(registration.clone())?;
    let control = Control::alone(worker.name(), config);
    worker.step(deps, config, &control).await
}
