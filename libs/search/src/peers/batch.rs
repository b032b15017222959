//! Combines the calls that one search makes to the same node.
//!
//! A gRPC call costs more CPU time than searching a small shard. The root still has one future for
//! each shard, with its own retries and hedging. Futures that start together share one
//! `SearchShards` call, and each completes as soon as its own shard has responded.

use crate::grpc_error::{LeafError, from_message};
use ax_model::{Code, CodedError};
use ax_proto::search::{LeafRequest, ShardPart, ShardsRequest};
use ax_shard_cache::result_cache::{ReplyBuilder, ShardReply};
use futures::{Stream, StreamExt};
use parking_lot::Mutex;
use prost::Message;
use std::{collections::HashMap, fmt, sync::Arc, task::Poll};
use tokio::sync::oneshot;
use tonic::Status;

/// Maximum number of shards in one call.
pub const MAX_BATCH_SHARDS: usize = 256;
/// A larger request is sent on its own, so that a batch stays within the leaf's message size limit.
const MAX_REQUEST_BYTES: usize = 16 << 10;

type Outcome = Result<ShardReply, LeafError>;
type Pending = Vec<(LeafRequest, Caller)>;

/// The requests of one search that have not been sent yet, by node address. Cheap to clone.
#[derive(Clone, Default)]
pub struct Batcher(Arc<Mutex<HashMap<String, Pending>>>);

impl fmt::Debug for Batcher {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Batcher")
    }
}

/// A future that waits for one shard's reply. If this is dropped without a reply, the future makes
/// its own `SearchShard` call.
struct Caller {
    reply: ReplyBuilder,
    sender: oneshot::Sender<Outcome>,
}

impl Batcher {
    /// Sends `request` together with the other requests for `address`. The first future to continue
    /// calls `send` for all of them. Returns `None` if the request must be sent on its own.
    pub(super) async fn search(
        &self,
        address: &str,
        request: &LeafRequest,
        max_bytes: usize,
        send: impl FnOnce(ShardsRequest, Callers),
    ) -> Option<Outcome> {
        if request.encoded_len() > MAX_REQUEST_BYTES {
            return None;
        }
        let (sender, receiver) = oneshot::channel();
        let caller = Caller { reply: ReplyBuilder::new(max_bytes), sender };
        self.0.lock().entry(address.to_owned()).or_default().push((request.clone(), caller));
        yield_once().await;
        let batch = self.take(address);
        if batch.len() > 1 {
            let (requests, callers) =
                batch.into_iter().map(|(request, caller)| (request, Some(caller))).unzip();
            send(ShardsRequest { requests }, Callers(callers));
        } else {
            drop(batch);
        }
        receiver.await.ok()
    }

    /// Takes the oldest requests. Any others are taken by their own futures, which continue later.
    fn take(&self, address: &str) -> Pending {
        let mut pending = self.0.lock();
        let Some(waiting) = pending.get_mut(address) else { return Vec::new() };
        waiting.retain(|(_, caller)| !caller.sender.is_closed());
        waiting.drain(..waiting.len().min(MAX_BATCH_SHARDS)).collect()
    }
}

/// Lets the other futures of the same task start. Unlike `tokio::task::yield_now`, this does not
/// wait for the runtime's other tasks.
async fn yield_once() {
    let mut has_yielded = false;
    std::future::poll_fn(|context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// The futures that wait for one `SearchShards` call, in the order of its requests.
pub(super) struct Callers(Vec<Option<Caller>>);

impl Callers {
    /// Delivers the replies of `node`. Cancels the call if no future waits for it any more.
    pub(super) async fn receive(
        mut self,
        node: &str,
        mut parts: impl Stream<Item = Result<ShardPart, Status>> + Unpin,
    ) {
        let error = loop {
            let part = tokio::select! {
                biased;
                part = parts.next() => part,
                () = self.all_gone() => return,
            };
            match part {
                Some(Ok(part)) => self.deliver(part),
                // The node runs an older release, so each future falls back to its own call.
                Some(Err(status)) if status.code() == tonic::Code::Unimplemented => return,
                Some(Err(status)) => break LeafError::from_status(&status, node),
                None => break LeafError::ended_early(node),
            }
        };
        for caller in self.0.into_iter().flatten() {
            let _ = caller.sender.send(Err(error.clone())); // fails if the future was cancelled
        }
    }

    async fn all_gone(&mut self) {
        let mut closed: Vec<_> =
            self.0.iter_mut().flatten().map(|caller| Box::pin(caller.sender.closed())).collect();
        if closed.is_empty() {
            // Read the end of the response. Dropping the call earlier would reset its stream.
            return std::future::pending().await;
        }
        while let Some(next) = closed.pop() {
            next.await;
        }
    }

    fn deliver(&mut self, part: ShardPart) {
        let Some(slot) = self.0.get_mut(part.index as usize) else { return };
        let Some(Caller { mut reply, sender }) = slot.take() else { return };
        part.files.into_iter().for_each(|file| reply.push(file));
        let outcome = match (part.fault, part.summary) {
            (Some(fault), _) => Err(LeafError::from(from_message(&fault).unwrap_or_else(|| {
                // A newer release may have error codes that this one does not know.
                CodedError::new(Code::ShardUnavailable, fault.message)
            }))),
            (None, Some(summary)) => Ok(reply.finish(summary)),
            (None, None) => return *slot = Some(Caller { reply, sender }),
        };
        let _ = sender.send(outcome); // fails if the future was cancelled
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grpc_error::to_message;
    use ax_proto::search::{FileMatch, LeafSummary};
    use futures::{FutureExt, channel::mpsc, future::join_all, stream};

    fn part(index: u32, paths: &[&str], is_last: bool) -> Result<ShardPart, Status> {
        let file = |path: &&str| FileMatch { path: (*path).into(), ..Default::default() };
        let (files, summary) = (paths.iter().map(file).collect(), LeafSummary::default());
        Ok(ShardPart { index, files, summary: is_last.then_some(summary), fault: None })
    }

    /// Searches one shard on each address. Returns the outcomes, and the shards of each batch.
    async fn search_all(
        addresses: &[&str],
        parts: Vec<Result<ShardPart, Status>>,
    ) -> (Vec<Option<Outcome>>, Vec<Vec<u32>>) {
        let (batcher, batches) = (Batcher::default(), Mutex::new(Vec::new()));
        let send = |request: ShardsRequest, callers: Callers| {
            batches.lock().push(request.requests.iter().map(|request| request.shard).collect());
            tokio::spawn(callers.receive("node", stream::iter(parts.clone())));
        };
        let requests: Vec<_> = (0..addresses.len() as u32)
            .map(|shard| LeafRequest { shard, ..Default::default() })
            .collect();
        let searches = addresses.iter().zip(&requests);
        let searches =
            searches.map(|(address, request)| batcher.search(address, request, usize::MAX, send));
        (join_all(searches).await, batches.into_inner())
    }

    fn paths(outcome: &Option<Outcome>) -> Vec<&str> {
        let reply = outcome.as_ref().unwrap().as_ref().unwrap();
        reply.files.iter().map(|file| file.path.as_str()).collect()
    }

    fn error(outcome: &Option<Outcome>) -> (Code, bool) {
        let error = outcome.as_ref().unwrap().as_ref().unwrap_err();
        (error.fault.code, error.unreachable)
    }

    #[tokio::test]
    async fn requests_for_one_node_share_a_call() {
        let parts = vec![part(1, &["x"], false), part(0, &["y"], true), part(1, &["z"], true)];
        let (outcomes, batches) = search_all(&["a", "b", "a"], parts).await;
        assert_eq!(batches, [[0, 2]]);
        assert_eq!((paths(&outcomes[0]), paths(&outcomes[2])), (vec!["y"], vec!["x", "z"]));
        assert!(outcomes[1].is_none(), "a single request is sent on its own");
    }

    #[tokio::test]
    async fn error_in_one_shard_does_not_affect_the_others() {
        let fault = Some(to_message(&CodedError::new(Code::Overloaded, "the queue is full")));
        let failed = Ok(ShardPart { index: 0, fault, ..Default::default() });
        let parts = vec![failed, part(1, &["x"], true), part(2, &["y"], false)];
        let (outcomes, _) = search_all(&["a"; 3], parts).await;
        assert_eq!(error(&outcomes[0]), (Code::Overloaded, false));
        assert_eq!(paths(&outcomes[1]), ["x"]);
        assert_eq!(error(&outcomes[2]), (Code::ShardUnavailable, true), "it has no summary");
    }

    #[tokio::test]
    async fn older_node_gets_separate_calls() {
        let (outcomes, _) = search_all(&["a"; 2], vec![Err(Status::unimplemented(""))]).await;
        assert!(outcomes.iter().all(Option::is_none));
    }

    #[tokio::test]
    async fn large_batch_is_split() {
        let (_, batches) = search_all(&["a"; MAX_BATCH_SHARDS + 2], Vec::new()).await;
        assert_eq!(batches.iter().map(Vec::len).collect::<Vec<_>>(), [MAX_BATCH_SHARDS, 2]);
    }

    #[tokio::test]
    async fn call_is_cancelled_when_the_last_future_is_dropped() {
        let (senders, mut receivers): (Vec<_>, Vec<_>) = (0..2).map(|_| oneshot::channel()).unzip();
        let caller = |sender| Some(Caller { reply: ReplyBuilder::new(0), sender });
        let (_node, parts) = mpsc::unbounded();
        let callers = Callers(senders.into_iter().map(caller).collect());
        let mut call = Box::pin(callers.receive("node", parts));
        receivers.pop();
        assert!((&mut call).now_or_never().is_none());
        receivers.pop();
        assert!(call.now_or_never().is_some());
    }
}
