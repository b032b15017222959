//! A watch on the embedded store. It reads from the shared history, so a slow watcher needs no
//! buffer. It waits while the store is reopening its log.

use super::handle::Handle;
use crate::{CoordinationError, Event, Revision, Watch};
use async_trait::async_trait;
use std::sync::Arc;

pub(super) struct EmbeddedWatch {
    handle: Handle,
    prefix: Arc<str>,
    /// The next revision to read.
    next: Revision,
}

impl EmbeddedWatch {
    pub(super) fn new(handle: Handle, prefix: &str, from: Revision) -> Self {
        Self { handle, prefix: prefix.into(), next: Revision(from.0.max(1)) }
    }
}

#[async_trait]
impl Watch for EmbeddedWatch {
    async fn next(&mut self) -> Result<Vec<Event>, CoordinationError> {
        loop {
            self.handle.reached(self.next).await?;
            let (prefix, from) = (self.prefix.clone(), self.next);
            let look = self.handle.read(move |view| view.state.history().since(from, &prefix));
            let looked = match look.await {
                Err(error) if error.is_retryable() => {
                    self.handle.recovered().await?;
                    continue;
                }
                looked => looked?,
            };
            let batch = looked.map_err(|compacted| CoordinationError::Compacted {
                asked: from,
                oldest: compacted.oldest,
            })?;
            self.next = batch.next;
            if !batch.events.is_empty() {
                return Ok(batch.events);
            }
        }
    }
}
