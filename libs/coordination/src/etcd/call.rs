//! Wraps calls to etcd with timeouts, safe retries and error translation.

use crate::CoordinationError;
use ax_common::Backoff;
use etcd_client::Error;
use std::{error::Error as _, time::Duration};
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tonic::Code;

/// The delays between retries. The first is short because a dead endpoint refuses connections
/// immediately, and the next attempt may use another endpoint.
pub(super) const BACKOFF: Backoff =
    Backoff::new(Duration::from_millis(1), Duration::from_millis(400));

/// Runs a call with a timeout.
pub(super) async fn bounded<T>(
    limit: Duration,
    call: impl Future<Output = Result<T, CoordinationError>>,
) -> Result<T, CoordinationError> {
    let timed_out = || CoordinationError::Unavailable(format!("no response within {limit:?}"));
    timeout(limit, call).await.map_err(|_| timed_out())?
}

/// Runs a read-only or idempotent call, with retries. Returns etcd's own error, so that the caller
/// can recognise a missing lease.
pub(super) async fn idempotent<T, F>(limit: Duration, call: impl FnMut() -> F) -> Result<T, Error>
where
    F: Future<Output = Result<T, Error>>,
{
    repeat(limit, call, is_transient).await
}

/// Runs a non-idempotent call. Retries only if the request cannot have reached etcd.
pub(super) async fn once<T, F>(
    limit: Duration,
    call: impl FnMut() -> F,
) -> Result<T, CoordinationError>
where
    F: Future<Output = Result<T, Error>>,
{
    repeat(limit, call, is_unsent).await.map_err(into_error)
}

async fn repeat<T, F>(
    limit: Duration,
    mut call: impl FnMut() -> F,
    again: impl Fn(&Error) -> bool,
) -> Result<T, Error>
where
    F: Future<Output = Result<T, Error>>,
{
    let deadline = Instant::now() + limit;
    let mut backoff = BACKOFF;
    loop {
        let outcome = timeout_at(deadline, call()).await;
        let error = match outcome {
            Ok(Ok(answer)) => return Ok(answer),
            Ok(Err(error)) => error,
            Err(_) => return Err(timed_out(limit)),
        };
        if !again(&error) || timeout_at(deadline, sleep(backoff.next_delay())).await.is_err() {
            return Err(error);
        }
    }
}

fn timed_out(limit: Duration) -> Error {
    metrics::counter!("ax_coordination_etcd_timeouts_total").increment(1);
    Error::GRpcStatus(tonic::Status::deadline_exceeded(format!("no response within {limit:?}")))
}

/// Checks whether connecting failed, so that nothing was sent.
fn is_unsent(error: &Error) -> bool {
    let Error::GRpcStatus(status) = error else { return false };
    let mut source = status.source();
    while let Some(error) = source {
        if error.is::<tonic::ConnectError>() {
            return true;
        }
        source = error.source();
    }
    false
}

fn is_transient(error: &Error) -> bool {
    match error {
        Error::GRpcStatus(status) => is_transient_code(status.code()),
        Error::TransportError(_) | Error::WatchError(_) | Error::IoError(_) => true,
        _ => false,
    }
}

/// Checks whether a code is transient. That includes `Unknown`, which results from a connection
/// breaking mid-call.
fn is_transient_code(code: Code) -> bool {
    matches!(code, Code::Unavailable | Code::Unknown | Code::Cancelled | Code::Aborted)
}

/// Checks whether an error is permanent: etcd rejects this client, or its data is corrupt.
pub(super) fn is_final(error: &Error) -> bool {
    match error {
        Error::GRpcStatus(status) => matches!(
            status.code(),
            Code::InvalidArgument
                | Code::PermissionDenied
                | Code::Unauthenticated
                | Code::Unimplemented
                | Code::DataLoss
        ),
        Error::InvalidArgs(_) | Error::InvalidUri(_) | Error::Utf8Error(_) => true,
        _ => false,
    }
}

/// Converts an etcd error that does not concern the caller's own lease, key or revision.
pub(super) fn into_error(error: Error) -> CoordinationError {
    match is_final(&error) {
        true => CoordinationError::Broken(error.to_string()),
        false if is_no_space(&error) => CoordinationError::Full,
        false => CoordinationError::Unavailable(error.to_string()),
    }
}

/// Checks whether etcd is out of space. Matches on the message, because "too many requests" has the
/// same code.
fn is_no_space(error: &Error) -> bool {
    matches!(error, Error::GRpcStatus(status)
        if status.code() == Code::ResourceExhausted && status.message().contains("space exceeded"))
}

pub(super) fn is_lease_not_found(error: &Error) -> bool {
    matches!(error, Error::GRpcStatus(status) if status.code() == Code::NotFound)
}

/// Checks whether a read was for a revision that has been compacted or does not exist yet.
pub(super) fn is_compacted(error: &Error) -> bool {
    is_out_of_range(error) && !is_oversized(error)
}

/// Checks whether a response exceeded our size limit. The client library reports this with the same
/// code as compaction.
pub(super) fn is_oversized(error: &Error) -> bool {
    is_out_of_range(error)
        && matches!(error, Error::GRpcStatus(status) if status.message().contains("message length"))
}

fn is_out_of_range(error: &Error) -> bool {
    matches!(error, Error::GRpcStatus(status) if status.code() == Code::OutOfRange)
}
