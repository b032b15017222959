//! A watch on etcd that takes over a second to open says `Interrupted`, and its user begins again.

use ax_coordination::{Coordination, CoordinationError, Event, Revision, Watch};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

const OPEN_WITHIN: Duration = Duration::from_secs(1);

struct LateWatch {
    store: Arc<dyn Coordination>,
    prefix: &'static str,
    from: Revision,
    inner: Box<dyn Watch>,
    /// `None` from the first event on.
    began: Option<Instant>,
}

/// A watch that begins again when it opened too late. It passes on every other error.
pub async fn open(
    store: Arc<dyn Coordination>,
    prefix: &'static str,
    from: Revision,
) -> Box<dyn Watch> {
    let began = Some(Instant::now());
    let inner = store.watch(prefix, from).await.unwrap();
    Box::new(LateWatch { store, prefix, from, inner, began })
}

#[async_trait::async_trait]
impl Watch for LateWatch {
    async fn next(&mut self) -> Result<Vec<Event>, CoordinationError> {
        loop {
            let next = self.inner.next().await;
            let is_late = self.began.is_some_and(|began| began.elapsed() > OPEN_WITHIN);
            match next {
                Ok(events) => {
                    self.began = None;
                    return Ok(events);
                }
                Err(CoordinationError::Interrupted { .. }) if is_late => {
                    self.began = Some(Instant::now());
                    self.inner = self.store.watch(self.prefix, self.from).await?;
                }
                Err(error) => return Err(error),
            }
        }
    }
}
