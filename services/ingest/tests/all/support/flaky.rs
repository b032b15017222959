//! Hooks that make calls fail, panic or wait.

use super::hooked::{Call, Hook, HookedLog, HookedRecords};
use ax_changes::{ChangeLog, LogError};
use ax_ingest::{IngestError, memory::MemoryRecords};
use ax_model::Code;
use futures::future::BoxFuture;
use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicI64, Ordering},
};
use tokio::sync::Semaphore;

/// Injected failures of checkpoint reads and writes.
pub struct Faults {
    /// The number of checkpoint writes that succeed before the rest fail.
    pub saves_left: AtomicI64,
    /// While set, each read of a checkpoint panics.
    pub panics: AtomicBool,
}

impl Faults {
    /// Wraps `records` with these faults.
    pub fn of(records: &MemoryRecords, saves_left: i64, panics: bool) -> Arc<HookedRecords<Self>> {
        let hook = Self { saves_left: AtomicI64::new(saves_left), panics: AtomicBool::new(panics) };
        Arc::new(HookedRecords { inner: records.clone(), hook })
    }
}

#[async_trait::async_trait]
impl Hook<IngestError> for Faults {
    async fn around<T: Send>(
        &self,
        call: Call,
        made: BoxFuture<'_, Result<T, IngestError>>,
    ) -> Result<T, IngestError> {
        if call == Call::LoadCheckpoint {
            assert!(!self.panics.load(Ordering::SeqCst), "told to panic");
        }
        if call == Call::SaveCheckpoint && self.saves_left.fetch_sub(1, Ordering::SeqCst) <= 0 {
            let code = Code::CoordinationUnavailable;
            return Err(IngestError::Coordination { code, reason: "told to fail".into() });
        }
        made.await
    }
}

/// Blocks appends, to simulate a process that is paused while it sends.
pub struct Gate {
    /// A permit lets an append pass.
    pub permits: Semaphore,
    /// The number of appends that have reached the gate.
    pub num_arrived: AtomicI64,
}

impl Gate {
    /// `log` behind a closed gate.
    pub fn before(log: Arc<dyn ChangeLog>) -> Arc<HookedLog<Self>> {
        let hook = Self { permits: Semaphore::new(0), num_arrived: AtomicI64::new(0) };
        Arc::new(HookedLog { inner: log, hook })
    }
}

#[async_trait::async_trait]
impl Hook<LogError> for Gate {
    async fn around<T: Send>(
        &self,
        call: Call,
        made: BoxFuture<'_, Result<T, LogError>>,
    ) -> Result<T, LogError> {
        if call != Call::Append {
            return made.await;
        }
        self.num_arrived.fetch_add(1, Ordering::SeqCst);
        let _permit = self.permits.acquire().await;
        made.await
    }
}
