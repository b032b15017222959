//! Searches several shards for one `SearchShards` call.

use super::Leaf;
use crate::{grpc_error::to_message, peers::MAX_BATCH_SHARDS};
use ax_model::{Code, CodedError};
use ax_proto::search::{LeafRequest, ShardPart};
use ax_shard_cache::result_cache::ShardReply;
use futures::{
    StreamExt,
    stream::{self, BoxStream, FuturesUnordered},
};
use prost::Message;
use tokio::sync::mpsc;
use tracing::{Instrument, Span};

/// A part ends with the file that takes it past this size.
const PART_BYTES: usize = 1 << 20;

impl Leaf {
    /// Searches the shards concurrently, and yields each reply as soon as it is ready. Dropping the
    /// stream cancels the searches.
    pub fn search_shards(
        &self,
        requests: Vec<LeafRequest>,
        span: &Span,
    ) -> Result<BoxStream<'static, ShardPart>, CodedError> {
        if requests.len() > MAX_BATCH_SHARDS {
            let message = format!("a call may search at most {MAX_BATCH_SHARDS} shards");
            return Err(CodedError::new(Code::TooLarge, message));
        }
        let searches = (0..).zip(requests).map(|(index, request)| {
            let leaf = self.clone();
            async move { parts(index, leaf.search_shard(request).await) }.instrument(span.clone())
        });
        Ok(run_in_task(searches.collect::<FuturesUnordered<_>>()).flat_map(stream::iter).boxed())
    }
}

/// Runs the searches whether or not the returned stream is polled, until that stream is dropped.
///
/// The server stops polling a response while the caller is not reading it. A queued search that is
/// not polled still receives an admission permit, and would hold it until the caller continues. One
/// stalled root could then block every search on this node.
fn run_in_task<F>(mut searches: FuturesUnordered<F>) -> BoxStream<'static, F::Output>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    let (sender, mut receiver) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        loop {
            let next = tokio::select! {
                biased;
                () = sender.closed() => None,
                next = searches.next() => next,
            };
            let Some(reply) = next else { return };
            let _ = sender.send(reply); // fails if the call was cancelled
        }
    });
    stream::poll_fn(move |context| receiver.poll_recv(context)).boxed()
}

fn parts(index: u32, result: Result<ShardReply, CodedError>) -> Vec<ShardPart> {
    let empty = || ShardPart { index, ..Default::default() };
    let ShardReply { files, summary, file_bytes } = match result {
        Ok(reply) => reply,
        Err(fault) => return vec![ShardPart { fault: Some(to_message(&fault)), ..empty() }],
    };
    if file_bytes <= PART_BYTES as u64 {
        return vec![ShardPart { files, summary: Some(summary), ..empty() }];
    }
    let (mut parts, mut part, mut bytes) = (Vec::new(), empty(), 0);
    for file in files {
        bytes += file.encoded_len();
        part.files.push(file);
        if bytes > PART_BYTES {
            parts.push(std::mem::replace(&mut part, empty()));
            bytes = 0;
        }
    }
    parts.push(ShardPart { summary: Some(summary), ..part });
    parts
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_proto::search::{FileMatch, LeafSummary};
    use std::time::Duration;
    use tokio::{sync::oneshot, time::timeout};

    #[tokio::test]
    async fn searches_run_while_the_stream_is_unread_and_stop_when_it_is_dropped() {
        let (started, has_started) = oneshot::channel();
        let (mut never_sent, blocked) = oneshot::channel::<()>();
        let search = async move {
            started.send(()).unwrap();
            blocked.await
        };
        let replies = run_in_task(FuturesUnordered::from_iter([search]));
        let limit = Duration::from_secs(30);
        timeout(limit, has_started).await.unwrap().unwrap();
        drop(replies);
        timeout(limit, never_sent.closed()).await.unwrap();
    }

    #[test]
    fn large_reply_is_split_and_only_the_last_part_has_the_summary() {
        let file = FileMatch { path: "x".repeat(PART_BYTES / 2), ..Default::default() };
        let parts = parts(7, Ok(ShardReply::new(vec![file; 5], LeafSummary::default())));
        let shapes: Vec<_> = parts
            .iter()
            .map(|part| (part.index, part.files.len(), part.summary.is_some()))
            .collect();
        assert_eq!(shapes, [(7, 2, false), (7, 2, false), (7, 1, true)]);
    }
}
