//! Simulates a kill at a given step. That step may take effect, but no later step does.

use super::{
    Fixture, eventually,
    hooked::{Call, Hook, HookedLog, HookedRecords},
};
use ax_ingest::{Deps, sync_once};
use futures::future::BoxFuture;
use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicI64, Ordering},
};

/// Runs until the kill at step `n`. Returns false if the work finished first.
pub async fn killed(fixture: &Fixture, n: i64, last_lands: bool) -> bool {
    let life = Life::of(n, last_lands);
    let (deps, config) = (life.deps(fixture), fixture.config.clone());
    let registration = fixture.registration.clone();
    let process = tokio::spawn(async move { sync_once(&deps, &config, &registration).await });
    let what = "it ends or is killed";
    eventually(what, async || process.is_finished() || life.is_over()).await;
    process.abort();
    let _ = process.await; // its end, or that it was aborted
    life.is_over()
}

/// Counts the steps of a process: appends, and writes of records.
#[derive(Clone)]
struct Life(Arc<Steps>);

struct Steps {
    left: AtomicI64,
    last_lands: bool,
    over: AtomicBool,
}

impl Life {
    /// Schedules a kill at step `n`, counted from zero, before or after the step takes effect.
    fn of(n: i64, last_lands: bool) -> Self {
        let (left, over) = (AtomicI64::new(n), AtomicBool::new(false));
        Self(Arc::new(Steps { left, last_lands, over }))
    }

    /// True once the last step was taken.
    fn is_over(&self) -> bool {
        self.0.over.load(Ordering::SeqCst)
    }

    /// Wraps the fixture's dependencies so that they count steps and apply the kill.
    fn deps(&self, fixture: &Fixture) -> Deps {
        let log = Arc::new(HookedLog { inner: fixture.deps.log.clone(), hook: self.clone() });
        let records =
            Arc::new(HookedRecords { inner: fixture.records.clone(), hook: self.clone() });
        Deps { log, records, ..fixture.deps.clone() }
    }
}

#[async_trait::async_trait]
impl<E: Send + 'static> Hook<E> for Life {
    async fn around<T: Send>(&self, call: Call, made: BoxFuture<'_, Result<T, E>>) -> Result<T, E> {
        if !matches!(call, Call::Append | Call::SaveCheckpoint | Call::Write) {
            return made.await;
        }
        let Steps { left, last_lands, over } = &*self.0;
        let left = left.fetch_sub(1, Ordering::SeqCst);
        if left > 0 {
            return made.await;
        }
        if left == 0 && *last_lands {
            let _ = made.await;
        }
        over.store(true, Ordering::SeqCst);
        std::future::pending().await // the dead do not learn what became of it
    }
}
