//! Waits for calls in the order in which they end.
//!
//! `FuturesUnordered` yields after each round of polls. That wakes another thread of the runtime, which takes a core from
//! the searches that have just begun. So a few calls are simply all polled.

use futures::{
    Stream, StreamExt,
    future::select_all,
    stream::{self, FuturesUnordered},
};

/// To poll all calls whenever one ends takes the square of their number.
const MAX_POLLED: usize = 8;

/// The results of calls that run side by side.
pub(super) fn as_they_end<F: Future>(
    calls: impl ExactSizeIterator<Item = F>,
) -> impl Stream<Item = F::Output> {
    if calls.len() > MAX_POLLED {
        return FuturesUnordered::from_iter(calls).left_stream();
    }
    let calls: Vec<_> = calls.map(Box::pin).collect();
    stream::unfold(calls, |mut calls| async move { Some((first_done(&mut calls).await?, calls)) })
        .right_stream()
}

/// Waits for one of a few calls, and removes it. Dropping the future loses nothing.
pub(super) async fn first_done<F: Future + Unpin>(calls: &mut Vec<F>) -> Option<F::Output> {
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
