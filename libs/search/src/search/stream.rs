//! Streams search results: the files, either shard by shard or best first, followed by a summary.
//!
//! Shards are searched while files are being sent, so a slow client neither delays a shard nor uses
//! up the deadline. Unread results count against the [response budget](crate::response_budget).

use super::{
    first_page::{FirstPage, remove_sent},
    search_span,
};
use crate::{
    response_budget::{Reader, Reservation, cut_off},
    revision::RevisionSearch,
    root::{ResolvedSearch, check_request_fault, merge::encoded_size},
    search::Searcher,
    suggestions::Suggestions,
};
use ax_model::{CodedError, ShardId};
use ax_proto::search::{FileMatch, SearchEvent, SearchRequest, Summary, search_event::Event};
use futures::{Stream, StreamExt, future::BoxFuture};
use prost::Message;
use std::{
    collections::{BTreeMap, VecDeque},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

/// Number of events to buffer, so that the client does not have to wait for a task to wake up.
const STREAM_BUFFER: usize = 4;

/// An event, and the number of bytes reserved for it until it is read.
type SizedEvent = (Result<SearchEvent, CodedError>, usize);

/// A stream of events that ends with a summary or an error.
pub struct EventStream {
    events: ReceiverStream<SizedEvent>,
    reservation: Arc<Reservation>,
    cancel: CancellationToken,
    ended: bool,
}

impl Stream for EventStream {
    type Item = Result<SearchEvent, CodedError>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        match self.events.poll_next_unpin(cx) {
            Poll::Ready(Some((event, bytes))) => {
                self.reservation.release(bytes);
                self.ended = is_last(&event);
                Poll::Ready(Some(event))
            }
            // If an aborted client keeps reading, return an error instead of a silently truncated
            // response.
            Poll::Ready(None) if !self.ended && self.cancel.is_cancelled() => {
                self.ended = true;
                Poll::Ready(Some(Err(cut_off())))
            }
            other => other.map(|_| None),
        }
    }
}

fn is_last(event: &Result<SearchEvent, CodedError>) -> bool {
    !matches!(event, Ok(SearchEvent { event: Some(Event::File(_)) }))
}

impl<'r> Searcher<'r> {
    /// Runs a search and streams the files, followed by one summary. With a limit or `sort:`, files
    /// are sent in order. With `all` alone, each shard's files are sent as soon as that shard and
    /// all earlier shards have responded.
    ///
    /// Waits for admission first. An invalid request is rejected before the stream starts. Dropping
    /// the stream cancels the search.
    pub fn search_stream(
        self,
        request: SearchRequest,
        reader: Reader,
    ) -> BoxFuture<'r, Result<EventStream, CodedError>> {
        Box::pin(async move {
            let (resolved, permit) = self.admit(request).await?;
            let (events, stream) = mpsc::channel(STREAM_BUFFER);
            let reservation = Arc::new(self.root.response_budget().reserve());
            let cancel = reader.cancel.clone();
            let stream = EventStream {
                events: ReceiverStream::new(stream),
                reservation: reservation.clone(),
                cancel: cancel.clone(),
                ended: false,
            };
            let (waiting, early, next) = (VecDeque::new(), BTreeMap::new(), ShardId(0));
            let queue = EventQueue { events, reservation, reader, waiting, early, next };
            let (root, span) = (self.root.clone(), search_span(&resolved));
            let task = async move {
                let gone = queue.events.clone();
                tokio::select! {
                    () = gone.closed() => tracing::debug!("the client disconnected"),
                    () = cancel.cancelled() => {}
                    () = Searcher::new(&root).feed(&resolved, queue, permit) => {}
                }
            };
            tokio::spawn(task.instrument(span));
            Ok(stream)
        })
    }

    async fn feed(
        self,
        resolved: &ResolvedSearch,
        mut queue: EventQueue,
        permit: OwnedSemaphorePermit,
    ) {
        let answer = if resolved.is_unordered() {
            self.forward(resolved, &mut queue).await
        } else {
            self.best_first(resolved, &mut queue).await
        };
        drop(permit); // the search is done; only sending remains
        super::outcome::note(self.root, resolved, answer.as_ref().map(Some));
        queue.finish(answer.map(|summary| self.root.shown(summary))).await;
    }

    async fn best_first(
        self,
        resolved: &ResolvedSearch,
        queue: &mut EventQueue,
    ) -> Result<Summary, CodedError> {
        let reservation = queue.reservation.clone();
        let early = match self.first_page(resolved).await {
            FirstPage::Best(files) => files,
            FirstPage::Complete(answer) => {
                reservation.grow(encoded_size(&answer.files))?;
                queue.make_ready(answer.files);
                return Ok(answer.summary.unwrap_or_default());
            }
        };
        reservation.grow(encoded_size(&early))?;
        // `make_ready` would treat a client that waits for the remaining files as idle.
        queue.waiting.extend(early.iter().cloned());
        let mut search = std::pin::pin!(self.gather(resolved, &reservation));
        let answer = loop {
            tokio::select! {
                answer = &mut search => break answer?,
                () = queue.send_one(), if !queue.waiting.is_empty() => {}
            }
        };
        let (mut files, mut summary) = (answer.files, answer.summary.unwrap_or_default());
        reservation.release(encoded_size(&remove_sent(&early, &mut files, &mut summary)));
        queue.make_ready(files);
        Ok(summary)
    }

    /// Forwards each shard's files, in shard order.
    async fn forward(
        self,
        resolved: &ResolvedSearch,
        queue: &mut EventQueue,
    ) -> Result<Summary, CodedError> {
        let mut builder = self.root.summary_builder(resolved);
        let mut answers = std::pin::pin!(self.root.ask_shards(resolved));
        loop {
            tokio::select! {
                answer = answers.next() => match answer {
                    Some((shard, result)) => {
                        let files = builder.add(shard, check_request_fault(result)?);
                        queue.push(shard, files)?;
                    }
                    None => break,
                },
                () = queue.send_one(), if !queue.waiting.is_empty() => {}
            }
        }
        let summary = self.root.finish(builder, resolved)?;
        let indexed =
            ax_proto::search::SearchResponse { files: Vec::new(), summary: Some(summary) };
        let (response, is_revision) = RevisionSearch::new(self.root)
            .revision_if_empty(resolved, indexed, &queue.reservation)
            .await?;
        let summary = response.summary.unwrap_or_default();
        if is_revision {
            queue.make_ready(response.files);
            return Ok(summary);
        }
        Ok(Suggestions::new(&self.root.detached()).advised(summary, resolved).await)
    }
}

/// The outgoing events of a stream: a queue that counts against the response budget, followed by a
/// small buffer.
struct EventQueue {
    events: mpsc::Sender<SizedEvent>,
    reservation: Arc<Reservation>,
    reader: Reader,
    waiting: VecDeque<FileMatch>,
    /// Results that arrived before those of shard `next`. They are held back to keep the order
    /// deterministic.
    early: BTreeMap<ShardId, Vec<FileMatch>>,
    next: ShardId,
}

impl EventQueue {
    /// Adds the results of a shard. Called once per shard.
    fn push(&mut self, shard: ShardId, files: Vec<FileMatch>) -> Result<(), CodedError> {
        self.reservation.grow(encoded_size(&files))?;
        self.early.insert(shard, files);
        while let Some(files) = self.early.remove(&self.next) {
            self.next.0 += 1;
            self.make_ready(files);
        }
        Ok(())
    }

    /// Makes files available to the client, which can be disconnected from now on if it stays idle.
    fn make_ready(&mut self, files: Vec<FileMatch>) {
        self.reservation.start_reading(self.reader.cancel.clone());
        self.waiting.extend(files);
    }

    /// Sends the next file once the buffer has room. This is cancel-safe.
    async fn send_one(&mut self) {
        let slot = match self.reader.timeout {
            None => self.events.reserve().await,
            Some(timeout) => match tokio::time::timeout(timeout, self.events.reserve()).await {
                Ok(slot) => slot,
                Err(_) => {
                    tracing::warn!(
                        ?timeout,
                        "disconnected a client that stopped reading the stream"
                    );
                    self.reader.cancel.cancel(); // stops this task at its next await
                    return std::future::pending().await;
                }
            },
        };
        match slot {
            Err(_) => std::future::pending().await, // the client is gone, so the task will stop
            Ok(slot) => {
                if let Some(file) = self.waiting.pop_front() {
                    let bytes = file.encoded_len();
                    slot.send((Ok(SearchEvent { event: Some(Event::File(file)) }), bytes));
                }
            }
        }
    }

    /// Sends the remaining files and then the summary. An error is sent immediately.
    async fn finish(mut self, answer: Result<Summary, CodedError>) {
        while answer.is_ok() && !self.waiting.is_empty() {
            self.send_one().await;
        }
        let last = answer.map(|summary| SearchEvent { event: Some(Event::Summary(summary)) });
        let _ = self.events.send((last, 0)).await; // fails only if the client is gone
    }
}
