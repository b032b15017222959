//! Runs the synchronous resolver on a blocking thread, and serves its lookups from the request's
//! task.
//!
//! The thread sends each lookup through a channel instead of blocking on the runtime. If the client
//! disconnects, the channel closes, every further lookup returns nothing, and the thread finishes.

use super::session::Session;
use ax_model::CodedError;
use ax_resolve::{Candidate, FileId, Lookup, ModelCache, Resolver};
use ax_search::{leaf::Admission, root::RequestLimits};
use ax_telemetry::blocking;
use std::{sync::Arc, time::Instant};
use tokio::{
    sync::{mpsc, oneshot},
    time::timeout_at,
};

/// Maximum number of resolver threads. They wait for leaves, which also need blocking threads, so
/// they must never use up the pool.
const MAX_THREADS: usize = 32;

/// The state that all resolvers on a node share.
pub struct Resolvers {
    cache: Arc<ModelCache>,
    pub(super) admission: Admission,
}

impl Resolvers {
    /// Creates the state, with a queue for up to `max_queued` requests.
    pub fn new(max_queued: usize) -> Self {
        Self {
            cache: Arc::new(ModelCache::new(ax_common::MemoryUse::ParsedFiles.num_bytes())),
            admission: Admission::new(MAX_THREADS, max_queued, metrics::Gauge::noop()),
        }
    }
}

/// A lookup, with the channel for its result.
enum Call {
    Read(FileId, oneshot::Sender<Option<Arc<[u8]>>>),
    Definitions(String, Option<String>, FileId, oneshot::Sender<Vec<Candidate>>),
    Files(String, Option<String>, oneshot::Sender<Vec<FileId>>),
}

/// The blocking thread's access to the index.
pub(super) struct ChannelLookup {
    calls: mpsc::Sender<Call>,
    pub(super) limits: RequestLimits,
    deadline: Instant,
}

impl ChannelLookup {
    /// Checks whether the resolver's time is up, or the request was cancelled.
    pub(super) fn must_stop(&self) -> bool {
        self.calls.is_closed() || Instant::now() >= self.deadline
    }

    fn call<T: Default>(&self, call: impl FnOnce(oneshot::Sender<T>) -> Call) -> T {
        let (reply, result) = oneshot::channel();
        // A failed send drops `reply`, which ends the wait below.
        let _ = self.calls.blocking_send(call(reply));
        result.blocking_recv().unwrap_or_default()
    }
}

impl Lookup for ChannelLookup {
    fn read(&self, file: &FileId) -> Option<Arc<[u8]>> {
        self.call(|reply| Call::Read(file.clone(), reply))
    }

    fn definitions(&self, name: &str, repo: Option<&str>, near: &FileId) -> Vec<Candidate> {
        self.call(|reply| Call::Definitions(name.into(), repo.map(Into::into), near.clone(), reply))
    }

    fn files(&self, suffix: &str, repo: Option<&str>) -> Vec<FileId> {
        self.call(|reply| Call::Files(suffix.into(), repo.map(Into::into), reply))
    }
}

impl Session<'_> {
    /// Runs `work` with a resolver that sees the index as the caller does.
    pub(super) async fn resolve<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Resolver<'_>, &ChannelLookup) -> T + Send + 'static,
    ) -> Result<T, CodedError> {
        let resolvers = self.resolvers;
        let permit = resolvers.admission.enter(self.options.deadline).await?;
        let (cache, deadline) = (resolvers.cache.clone(), self.resolver_deadline);
        let (calls, mut pending) = mpsc::channel(1); // the thread waits for each result
        let limits = self.root.limits();
        let thread = blocking(move || {
            let (_permit, lookup) = (permit, ChannelLookup { calls, limits, deadline });
            work(&Resolver::new(&lookup, &cache, deadline), &lookup)
        });
        while let Some(call) = pending.recv().await {
            self.serve(call).await;
        }
        if Instant::now() >= deadline {
            self.note_late();
        }
        Ok(thread.await?)
    }

    async fn serve(&self, call: Call) {
        // A send fails only if the thread has panicked, which `resolve` reports.
        match call {
            Call::Read(file, reply) => {
                // An unresponsive shard must not use up the time for name matches.
                let read = timeout_at(self.resolver_deadline.into(), self.file(&file)).await;
                drop(reply.send(read.ok().flatten().map(|file| file.text.clone())));
            }
            Call::Definitions(name, repo, near, reply) => {
                drop(reply.send(self.candidates(name, repo.unwrap_or_default(), near).await));
            }
            Call::Files(suffix, repo, reply) => {
                drop(reply.send(self.files_ending_with(suffix, repo.unwrap_or_default()).await));
            }
        }
    }
}
