//! Logs this node's queries and their outcomes as one JSON object per line, without any result
//! text. Queries reveal what people work on, so the log is disabled unless a file is configured or
//! live streaming is enabled.
//!
//! Logging never blocks a query. Entries pass through a bounded queue to a writer thread. If the
//! disk is too slow, entries are dropped and counted.

mod entry;
mod file;

pub use entry::LoggedQuery;
pub use file::{FileRules, LogFile};

use futures::{Stream, StreamExt};
use std::{path::PathBuf, sync::Arc};
use tokio::sync::{broadcast, mpsc};
use tokio_stream::wrappers::{BroadcastStream, errors::BroadcastStreamRecvError};
use tokio_util::sync::CancellationToken;

/// Capacity of the write queue. At 200 bytes per entry, this buffers one second at 20,000 queries/s
/// in 4 MB.
const QUEUE: usize = 20_000;
/// Number of entries that a live reader can fall behind before it starts to miss some.
const LIVE_QUEUE: usize = 4096;

/// Settings for the query log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueryLogRules {
    /// Path of the log file, or `None` to write no file.
    pub path: Option<PathBuf>,
    /// Size at which a file is rotated.
    pub max_bytes: u64,
    /// Number of rotated files to keep; the oldest are deleted.
    pub keep: u32,
    /// Whether live streaming through `/debug/queries` is enabled.
    pub live: bool,
}

impl Default for QueryLogRules {
    fn default() -> Self {
        Self { path: None, max_bytes: 64 << 20, keep: 4, live: false }
    }
}

/// Logs queries. Cheap to clone; the default logs nothing.
#[derive(Debug, Clone, Default)]
pub struct QueryLog {
    file: Option<mpsc::Sender<Arc<LoggedQuery>>>,
    live: Option<broadcast::Sender<Arc<LoggedQuery>>>,
    ended: CancellationToken,
}

impl QueryLog {
    /// Starts the query log. A thread writes to the file until the last clone is dropped. Must be
    /// called within a tokio runtime. Fails if the file cannot be opened.
    pub fn start(rules: &QueryLogRules) -> std::io::Result<Self> {
        let live = rules.live.then(|| broadcast::channel(LIVE_QUEUE).0);
        let whole = Self { file: None, live, ended: CancellationToken::new() };
        let Some(path) = &rules.path else { return Ok(whole) };
        let file_rules = FileRules { max_bytes: rules.max_bytes, keep: rules.keep };
        let file = LogFile::open(path.clone(), file_rules)?;
        let (sender, lines) = mpsc::channel(QUEUE);
        tokio::task::spawn_blocking(move || write_all(file, lines));
        Ok(Self { file: Some(sender), ..whole })
    }

    /// Checks whether there is a log file or a live reader.
    pub fn is_on(&self) -> bool {
        let read = self.live.as_ref().is_some_and(|live| live.receiver_count() > 0);
        self.file.is_some() || read
    }

    /// Logs a query.
    pub fn note(&self, query: LoggedQuery) {
        let query = Arc::new(query);
        if let Some(file) = &self.file
            && file.try_send(query.clone()).is_err()
        {
            metrics::counter!("ax_query_log_dropped_total").increment(1);
        }
        if let Some(live) = &self.live {
            let _ = live.send(query); // fails only if there are no readers
        }
    }

    /// Streams new queries, or returns `None` if live streaming is disabled. An error item reports
    /// how many queries a slow reader missed.
    pub fn follow(
        &self,
    ) -> Option<impl Stream<Item = Result<Arc<LoggedQuery>, BroadcastStreamRecvError>> + use<>>
    {
        let queries = BroadcastStream::new(self.live.as_ref()?.subscribe());
        Some(queries.take_until(self.ended.clone().cancelled_owned()))
    }

    /// Ends the streams of live readers, so that shutdown does not wait for them.
    pub fn end_live(&self) {
        self.ended.cancel();
    }
}

/// Writes until all senders are dropped. Lines that arrive together are flushed together.
fn write_all(mut file: LogFile, mut lines: mpsc::Receiver<Arc<LoggedQuery>>) {
    let mut failing = false;
    let mut batch = Vec::new();
    while lines.blocking_recv_many(&mut batch, usize::MAX) > 0 {
        let count = batch.len() as u64;
        let done = batch.drain(..).try_for_each(|query| file.write(&query));
        let done = done.and_then(|()| file.flush());
        if let Err(error) = &done {
            metrics::counter!("ax_query_log_dropped_total").increment(count);
            if !failing {
                tracing::warn!(%error, "cannot write the query log; searches are not affected");
            }
        }
        failing = done.is_err();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn query(text: &str) -> LoggedQuery {
        LoggedQuery { query: text.to_owned(), ..LoggedQuery::default() }
    }

    #[tokio::test]
    async fn a_live_reader_gets_queries_until_the_node_leaves() {
        let log = QueryLog::start(&QueryLogRules { live: true, ..Default::default() }).unwrap();
        log.note(query("before"));
        let reader = log.follow().unwrap();
        assert!(log.is_on());
        log.note(query("needle"));
        let ending = log.clone();
        let mut reader = Box::pin(reader);
        assert_eq!(reader.next().await.unwrap().unwrap().query, "needle");
        ending.end_live();
        assert!(reader.next().await.is_none());
    }

    #[tokio::test]
    async fn nothing_is_noted_or_shown_unless_asked_for() {
        let log = QueryLog::start(&QueryLogRules::default()).unwrap();
        assert!(!log.is_on() && log.follow().is_none());
        let live = QueryLog::start(&QueryLogRules { live: true, ..Default::default() }).unwrap();
        assert!(!live.is_on(), "nobody reads");
    }

    #[tokio::test]
    async fn a_log_that_cannot_be_opened_is_an_error() {
        let folder = tempfile::tempdir().unwrap();
        let rules = QueryLogRules { path: Some(folder.path().to_owned()), ..Default::default() };
        assert!(QueryLog::start(&rules).is_err());
    }
}
