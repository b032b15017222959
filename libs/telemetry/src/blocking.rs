//! Runs blocking or CPU-heavy work on separate threads, so that it does not stall async tasks.

use ax_model::{Code, CodedError};
use std::any::Any;
use thread_priority::{ThreadPriority, ThreadPriorityValue};
use tokio::{
    runtime::Handle,
    sync::oneshot,
    task::{JoinError, JoinHandle, spawn_blocking},
};
use tracing::Span;

/// The priority of a background thread.
#[derive(Debug, Clone, Copy)]
pub enum Priority {
    /// Nice 5 on Linux, for work that must make progress on a machine that is always busy.
    Reduced = 34,
    /// Nice 15 on Linux, which gets a thirtieth of the time of an ordinary thread.
    Low = 8,
}

/// The error for a task that produced no result, because it panicked or the runtime shut down.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Panicked {
    message: String,
    /// Whether the task was cancelled, for example at shutdown. This is not logged as an error.
    is_cancelled: bool,
}

impl Panicked {
    fn new(message: impl ToString) -> Self {
        Self { message: crate::panics::without_secrets(&message.to_string()), is_cancelled: false }
    }
}

impl From<JoinError> for Panicked {
    fn from(error: JoinError) -> Self {
        Self { is_cancelled: error.is_cancelled(), ..Self::new(error) }
    }
}

/// Logs the panic. The `CodedError` omits the panic message, which clients must not see.
impl From<Panicked> for CodedError {
    fn from(panic: Panicked) -> Self {
        if !panic.is_cancelled {
            tracing::error!(%panic, "a task panicked");
        }
        CodedError::new(Code::Internal, Code::Internal.meaning())
    }
}

/// Starts `work` immediately on a blocking thread, in the current span. A panic fails only this
/// call.
pub fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, Panicked>> + Send {
    let task = spawn_erased(Box::new(move || Box::new(work())));
    async move { Ok(*task.await?.downcast::<T>().expect("`work` returns this type")) }
}

type AnyResult = Box<dyn Any + Send>;

/// This is not generic, because Tokio's task code would be compiled again for each caller.
fn spawn_erased(work: Box<dyn FnOnce() -> AnyResult + Send>) -> JoinHandle<AnyResult> {
    let span = Span::current();
    spawn_blocking(move || span.in_scope(work))
}

/// Like [`blocking`], but for fallible work. A panic is converted to the same error type.
pub fn try_blocking<T: Send + 'static, E: From<Panicked> + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> impl Future<Output = Result<T, E>> + Send {
    let done = blocking(work);
    async move { done.await? }
}

/// Like [`try_blocking`], but on a dedicated low-priority thread, for work that no client is
/// waiting for.
pub fn in_background<T: Send + 'static, E: From<Panicked> + Send + 'static>(
    name: &str,
    priority: Priority,
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> impl Future<Output = Result<T, E>> + Send {
    let (done, outcome) = oneshot::channel();
    // Sending fails if the caller was cancelled.
    let started = spawn_thread(name, priority, Box::new(move || drop(done.send(work()))));
    async move {
        started.map_err(Panicked::new)?;
        outcome.await.map_err(|_| Panicked::new("a background thread panicked"))?
    }
}

fn spawn_thread(
    name: &str,
    priority: Priority,
    work: Box<dyn FnOnce() + Send>,
) -> std::io::Result<()> {
    let (span, runtime) = (Span::current(), Handle::current());
    std::thread::Builder::new().name(name.to_owned()).spawn(move || {
        let _runtime = runtime.enter();
        let low = ThreadPriorityValue::try_from(priority as u8).map(ThreadPriority::Crossplatform);
        if let Err(error) = low.unwrap_or(ThreadPriority::Min).set_for_current() {
            tracing::warn!(%error, "cannot lower the priority of a background thread");
        }
        span.in_scope(work);
    })?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A task that is cancelled during shutdown is not logged as a panic.
    #[tokio::test]
    async fn a_cancelled_task_is_no_panic() {
        let task = tokio::spawn(std::future::pending::<()>());
        task.abort();
        assert!(Panicked::from(task.await.unwrap_err()).is_cancelled);
        assert!(!blocking(|| panic!("real")).await.map(|()| 0).unwrap_err().is_cancelled);
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_panic_fails_only_its_call() {
        let panicked = blocking(|| panic!("the reason")).await.map(|()| 0).unwrap_err();
        assert!(panicked.to_string().contains("the reason"), "{panicked}");
        let fault = CodedError::from(panicked);
        assert_eq!(
            (fault.code, fault.message.as_str()),
            (Code::Internal, Code::Internal.meaning())
        );
        assert_eq!(try_blocking(|| Ok::<_, CodedError>(1)).await.unwrap(), 1);
        let work = || -> Result<(), CodedError> { panic!("again") };
        assert_eq!(try_blocking(work).await.unwrap_err().code, Code::Internal);
        assert_eq!(
            in_background("test", Priority::Low, work).await.unwrap_err().code,
            Code::Internal
        );
        assert_eq!(
            in_background("test", Priority::Low, || Ok::<_, CodedError>(2)).await.unwrap(),
            2
        );
    }
}
