//! Polls the change stream for warnings. A stream can be working now but at risk of losing records.

use ax_changes::ChangeLog;
use std::{sync::Arc, time::Duration};
use tokio::sync::watch;

/// Interval between checks. Each check is one request to a broker.
const EVERY: Duration = Duration::from_secs(60);

/// The current warning, or an empty string if there is none.
pub(crate) type Warning = watch::Receiver<String>;

/// Polls until all receivers are dropped. Retains the last warning while the stream is unavailable.
pub(crate) fn follow(log: Arc<dyn ChangeLog>) -> Warning {
    let (tell, warning) = watch::channel(String::new());
    tokio::spawn(async move {
        loop {
            if let Ok(found) = log.warning().await {
                let found = found.unwrap_or_default();
                tell.send_if_modified(|known| std::mem::replace(known, found.clone()) != found);
            }
            tokio::select! {
                () = tell.closed() => return,
                () = tokio::time::sleep(EVERY) => {}
            }
        }
    });
    warning
}
