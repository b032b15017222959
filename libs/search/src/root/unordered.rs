//! Awaits concurrent calls in completion order.
//!
//! `FuturesUnordered` yields after each round of polling. That wakes another runtime thread, which
//! takes a core away from the searches that have just started. For a small number of calls, this
//! module simply polls all of them instead.

use futures::{
    Stream, StreamExt,
    future::select_all,
    stream::{self, FuturesUnordered},
};

/// Maximum number of calls to poll directly. Polling all of them on every completion takes
/// quadratic time.
const MAX_POLLED: usize = 8;

/// Runs the calls concurrently, and yields their results as they complete.
pub(crate) fn as_they_end<F: Future>(
    calls: impl ExactSizeIterator<Item = F>,
) -> impl Stream<Item = F::Output> {
    if calls.len() > MAX_POLLED {
        return FuturesUnordered::from_iter(calls).left_stream();
    }
    let calls: Vec<_> = calls.map(Box::pin).collect();
    stream::unfold(calls, |mut calls| async move { Some((first_done(&mut calls).await?, calls)) })
        .right_stream()
}

/// Waits for the first of a few calls to complete, and removes it from `calls`. This is
/// cancel-safe.
pub(crate) async fn first_done<F: Future + Unpin>(calls: &mut Vec<F>) -> Option<F::Output> {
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
    use futures::FutureExt;
    use tokio::sync::oneshot;

    #[tokio::test]
    async fn the_last_call_waits_for_no_earlier_one() {
        for num in [0, 1, MAX_POLLED, MAX_POLLED + 1, 64] {
            let (ends, calls): (Vec<_>, Vec<_>) = (0..num).map(|_| oneshot::channel()).unzip();
            let mut results = std::pin::pin!(as_they_end(calls.into_iter()));
            for (number, end) in ends.into_iter().enumerate().rev() {
                assert_eq!(results.next().now_or_never(), None);
                end.send(number).unwrap();
                assert_eq!(results.next().await, Some(Ok(number)));
            }
            assert_eq!(results.next().await, None);
        }
    }
}
