//! Calls one of a shard's replicas, with hedging and retries.

use crate::{
    grpc_error::LeafError,
    peers::{Peer, Peers},
};
use ax_model::{Code, CodedError};
use ax_proto::search::{FileResponse, ListResponse, NavigateResponse, ShardAnswer};
use ax_shard_cache::result_cache::ShardReply;
use futures::future::BoxFuture;
use futures::future::select_all;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// How long to wait for an up-to-date replica after an outdated one has responded.
const CURRENT_WITHIN: Duration = Duration::from_millis(500);

/// A response from one replica.
pub(crate) trait Reply: 'static {
    /// Returns the shard version that produced the response.
    fn origin(&self) -> Option<&ShardAnswer>;

    /// Checks whether the replica failed to load changes that other replicas may have.
    fn is_behind(&self) -> bool {
        let stale = self.origin().and_then(|origin| origin.stale.as_ref());
        let causes =
            [Code::StoreFull, Code::SegmentCorrupt, Code::ManifestCorrupt, Code::StoreUnavailable];
        stale.is_some_and(|stale| causes.iter().any(|code| stale.code == code.as_str()))
    }
}

impl Reply for ShardReply {
    fn origin(&self) -> Option<&ShardAnswer> {
        self.summary.answer.as_ref()
    }
}

macro_rules! replies {
    ($($response:ty),+) => {$(
        impl Reply for $response {
            fn origin(&self) -> Option<&ShardAnswer> {
                self.answer.as_ref()
            }
        }
    )+};
}

replies!(FileResponse, ListResponse, NavigateResponse);

/// The nodes that can answer for one shard, in the order in which they are called.
pub(crate) struct Candidates {
    pub nodes: Vec<Peer>,
    /// Whether the last node is only a fallback; see [`Peers::is_last_resort`].
    pub ends_with_fallback: bool,
}

/// Calls `candidates` in order, and returns the first successful response.
///
/// If a call fails, the next candidate is called immediately. If there is no response after the
/// `hedge` delay, the next candidate is called in parallel, and the delay doubles. Once a response
/// wins, the other calls are cancelled. An error caused by the request itself is returned
/// immediately. A response from an outdated replica is used only if no better one arrives in time.
///
/// A hedge to the fallback waits for half of the remaining time. An expensive search is slow on every
/// node, so an earlier hedge would only repeat its work, and make every root download every shard.
pub(crate) async fn first_answer<T: Reply>(
    peers: &Peers,
    (candidates, deadline): (Candidates, Instant),
    hedge: impl FnOnce() -> Duration,
    call: impl Fn(Peer) -> BoxFuture<'static, Result<T, LeafError>>,
) -> Result<T, CodedError> {
    let Candidates { nodes, ends_with_fallback } = candidates;
    let mut hedged = HedgedCall { peers, waiting: nodes.into_iter(), running: Vec::new(), call };
    let mut calls = Vec::new();
    let mut next_hedge = if hedged.waiting.len() > 1 { hedge() } else { Duration::ZERO };
    let mut last = CodedError::new(Code::ShardUnavailable, "no node is available");
    let (mut outdated, mut give_up_at) = (None, deadline);
    calls.extend(hedged.next());
    loop {
        if ends_with_fallback && hedged.waiting.len() == 1 {
            next_hedge = deadline.saturating_duration_since(Instant::now()) / 2;
        }
        tokio::select! {
            // Poll responses before timers, so that a ready response never triggers a hedge.
            biased;
            done = first_done(&mut calls) => match done {
                None => return outdated.ok_or(last),
                // Keep the first outdated response as a fallback and try the next replica. Wait at
                // most half of the remaining time, so that the fallback still meets the deadline.
                Some((peer, Ok(answer))) if answer.is_behind() => {
                    hedged.running.retain(|running| *running != peer);
                    let left = deadline.saturating_duration_since(Instant::now());
                    give_up_at = give_up_at.min(Instant::now() + CURRENT_WITHIN.min(left / 2));
                    outdated.get_or_insert(answer);
                    calls.extend(hedged.next());
                }
                Some((peer, Ok(answer))) => {
                    hedged.won(&peer);
                    return Ok(answer);
                }
                Some((_, Err(error))) if error.is_final() => return Err(error.fault),
                Some((peer, Err(error))) => {
                    hedged.failed(&peer, &error);
                    last = error.fault;
                    calls.extend(hedged.next());
                }
            },
            () = async { sleep_until(give_up_at).await }, if outdated.is_some() => return outdated.ok_or(last),
            () = tokio::time::sleep(next_hedge), if hedged.has_more() => {
                metrics::counter!("ax_query_hedges_total").increment(1);
                next_hedge *= 2;
                calls.extend(hedged.next());
            }
        }
    }
}

/// The state of a hedged call: the nodes that have been called, and those that remain.
struct HedgedCall<'a, C> {
    peers: &'a Peers,
    waiting: std::vec::IntoIter<Peer>,
    running: Vec<Peer>,
    call: C,
}

type Call<T> = BoxFuture<'static, (Peer, Result<T, LeafError>)>;

impl<C> HedgedCall<'_, C> {
    fn next<T: 'static>(&mut self) -> Option<Call<T>>
    where
        C: Fn(Peer) -> BoxFuture<'static, Result<T, LeafError>>,
    {
        let peer = self.waiting.next()?;
        self.running.push(peer.clone());
        let answer = (self.call)(peer.clone());
        Some(Box::pin(async move { (peer, answer.await) }))
    }

    fn has_more(&self) -> bool {
        !self.waiting.as_slice().is_empty()
    }

    fn won(&self, winner: &Peer) {
        self.peers.note_answered(winner);
        // `running` is in call order. Only nodes that were called before the winner had a head
        // start, so only they are recorded as slow.
        for peer in self.running.iter().take_while(|peer| *peer != winner) {
            self.peers.note_slower(peer);
        }
    }

    fn failed(&mut self, peer: &Peer, error: &LeafError) {
        self.running.retain(|running| running != peer);
        metrics::counter!("ax_query_retries_total").increment(1);
        tracing::debug!(node = peer.id, %error, "a leaf call failed; trying another replica");
        if error.unreachable {
            self.peers.note_unreachable(peer);
        }
    }
}

/// Waits for the first of a few calls to complete, and removes it from `calls`. This is
/// cancel-safe.
async fn first_done<F: Future + Unpin>(calls: &mut Vec<F>) -> Option<F::Output> {
    if calls.is_empty() {
        return None;
    }
    let (done, place, _) = select_all(calls.iter_mut()).await;
    drop(calls.remove(place));
    Some(done)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::placement::PlacementRules;
    use std::sync::{Arc, Mutex};

    /// A node's response is its name. Nodes whose name starts with `full` are behind.
    impl Reply for String {
        fn origin(&self) -> Option<&ShardAnswer> {
            None
        }

        fn is_behind(&self) -> bool {
            self.starts_with("full")
        }
    }

    fn never() -> Instant {
        Instant::now() + Duration::from_millis(NEVER)
    }

    const HEDGE: Duration = Duration::from_millis(50);

    fn peer(id: &str) -> Peer {
        Peer { id: id.into(), grpc: id.into(), weight: 1, ..Peer::default() }
    }

    /// A node called `me` is the fallback.
    fn candidates<'a>(ids: impl IntoIterator<Item = &'a str>) -> Candidates {
        let nodes: Vec<_> = ids.into_iter().map(peer).collect();
        Candidates { ends_with_fallback: nodes.last() == Some(&peer("me")), nodes }
    }

    fn peers() -> Peers {
        Peers::new("me", 1, 1, PlacementRules::default(), Duration::from_secs(60))
    }

    fn unreachable() -> LeafError {
        LeafError { fault: CodedError::new(Code::ShardUnavailable, "refused"), unreachable: true }
    }

    /// Longer than a test waits for an answer.
    const NEVER: u64 = 3_600_000;

    /// Each node responds or fails after its delay in milliseconds. Returns the response and the
    /// called nodes.
    async fn run(
        nodes: &'static [(&'static str, u64, bool)],
    ) -> (Result<String, CodedError>, Vec<String>) {
        run_with(HEDGE, nodes).await
    }

    async fn run_with(
        hedge: Duration,
        nodes: &'static [(&'static str, u64, bool)],
    ) -> (Result<String, CodedError>, Vec<String>) {
        run_until(never(), hedge, nodes).await
    }

    async fn run_until(
        deadline: Instant,
        hedge: Duration,
        nodes: &'static [(&'static str, u64, bool)],
    ) -> (Result<String, CodedError>, Vec<String>) {
        let asked = Arc::new(Mutex::new(Vec::new()));
        let log = asked.clone();
        let peers = peers();
        let answer = first_answer(
            &peers,
            (candidates(nodes.iter().map(|node| node.0)), deadline),
            || hedge,
            move |peer| {
                log.lock().unwrap().push(peer.id.clone());
                let (_, after, ok) = *nodes.iter().find(|node| node.0 == peer.id).unwrap();
                Box::pin(async move {
                    // tidy: sleep: how long the fake node takes to respond
                    tokio::time::sleep(Duration::from_millis(after)).await;
                    if ok { Ok(peer.id) } else { Err(unreachable()) }
                })
            },
        );
        let answer = tokio::time::timeout(Duration::from_secs(30), answer).await;
        let asked = asked.lock().unwrap().clone();
        (answer.expect("somebody else was asked"), asked)
    }

    #[tokio::test]
    async fn fast_response_is_not_hedged() {
        let hedge = Duration::from_millis(NEVER);
        let (answer, asked) = run_with(hedge, &[("a", 10, true), ("b", 10, true)]).await;
        assert_eq!((answer.unwrap().as_str(), asked.len()), ("a", 1));
    }

    #[tokio::test]
    async fn a_failure_is_retried_at_once() {
        let hedge = Duration::from_millis(NEVER);
        let (answer, _) = run_with(hedge, &[("a", 0, false), ("b", 10, true)]).await;
        assert_eq!(answer.unwrap(), "b");
    }

    #[tokio::test]
    async fn replica_that_is_behind_is_the_last_resort() {
        let (answer, _) = run(&[("full", 0, true), ("b", 10, true)]).await;
        assert_eq!(answer.unwrap(), "b");
        let (answer, _) = run(&[("full", 0, true), ("b", 0, false)]).await;
        assert_eq!(answer.unwrap(), "full");
        let (answer, _) = run(&[("full", 0, true), ("b", NEVER, true)]).await;
        assert_eq!(answer.unwrap(), "full");
    }

    #[tokio::test]
    async fn slow_call_is_hedged() {
        let (answer, _) = run(&[("a", NEVER, true), ("b", 10, true)]).await;
        assert_eq!(answer.unwrap(), "b");
    }

    #[tokio::test]
    async fn when_the_first_two_hang_the_third_is_asked() {
        let (answer, _) = run(&[("a", NEVER, true), ("b", NEVER, true), ("c", 1, true)]).await;
        assert_eq!(answer.unwrap(), "c");
    }

    #[tokio::test]
    async fn slow_search_is_hedged_to_a_replica_but_not_to_the_fallback() {
        let nodes = &[("a", NEVER, true), ("b", 200, true), ("me", 1, true)];
        let (answer, asked) = run_with(Duration::from_millis(1), nodes).await;
        assert_eq!(answer.unwrap(), "b");
        assert_eq!(asked, ["a", "b"]);
    }

    #[tokio::test]
    async fn fallback_answers_if_the_replicas_fail_or_hang() {
        let (answer, _) = run(&[("a", 0, false), ("me", 1, true)]).await;
        assert_eq!(answer.unwrap(), "me");
        let deadline = Instant::now() + Duration::from_millis(200);
        let (answer, _) = run_until(deadline, HEDGE, &[("a", NEVER, true), ("me", 1, true)]).await;
        assert_eq!(answer.unwrap(), "me");
    }

    #[tokio::test]
    async fn last_error_is_returned_if_all_replicas_fail() {
        let (answer, asked) = run(&[("a", 0, false), ("b", 0, false)]).await;
        assert_eq!(answer.unwrap_err().code, Code::ShardUnavailable);
        assert_eq!(asked, ["a", "b"]);
    }

    #[tokio::test]
    async fn invalid_request_is_not_retried() {
        let answer: Result<String, _> = first_answer(
            &peers(),
            (candidates(["a", "b"]), never()),
            || HEDGE,
            |peer| {
                assert_eq!(peer.id, "a");
                let fault = CodedError::new(Code::QuerySyntax, "no");
                Box::pin(async { Err(fault.into()) })
            },
        )
        .await;
        assert_eq!(answer.unwrap_err().code, Code::QuerySyntax);
    }
}
