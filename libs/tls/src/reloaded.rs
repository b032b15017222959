//! A value that is loaded from files, and reloaded when they change.

use crate::TlsError;
use arc_swap::ArcSwap;
use parking_lot::Mutex;
use std::{
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant, SystemTime},
};

/// Minimum interval between checks for changes. Checks run when a connection is made.
const LOOK_EVERY: Duration = Duration::from_secs(1);

type Make<T> = Box<dyn Fn() -> Result<T, TlsError> + Send + Sync>;

/// Holds the last value that loaded successfully. A failed reload may be due to a half-written
/// file, which is checked again soon.
pub(crate) struct Reloaded<T> {
    files: Vec<PathBuf>,
    make: Make<T>,
    current: ArcSwap<T>,
    last_look: Mutex<Look>,
}

struct Look {
    at: Instant,
    /// Modification time and size of each file.
    seen: Vec<Option<(SystemTime, u64)>>,
}

impl<T> Reloaded<T> {
    pub(crate) fn new(
        files: Vec<PathBuf>,
        make: impl Fn() -> Result<T, TlsError> + Send + Sync + 'static,
    ) -> Result<Self, TlsError> {
        let last_look = Mutex::new(Look { at: Instant::now(), seen: look_at(&files) });
        let current = ArcSwap::from_pointee(make()?);
        Ok(Self { files, make: Box::new(make), current, last_look })
    }

    /// Returns the current value for a new connection, reloading it first if necessary.
    pub(crate) fn get(&self) -> Arc<T> {
        if let Some(mut last) = self.last_look.try_lock()
            && last.at.elapsed() >= LOOK_EVERY
        {
            last.at = Instant::now();
            let seen = look_at(&self.files);
            if seen != last.seen {
                last.seen = seen;
                self.make_anew();
            }
        }
        self.current.load_full()
    }

    fn make_anew(&self) {
        match (self.make)() {
            Ok(value) => {
                self.current.store(Arc::new(value));
                tracing::info!(files = ?self.files, "reloaded the TLS certificates");
            }
            Err(error) => {
                tracing::error!(%error, "cannot reload the TLS certificates; still using the previous ones");
            }
        }
    }
}

fn look_at(files: &[PathBuf]) -> Vec<Option<(SystemTime, u64)>> {
    let look = |file: &PathBuf| {
        let found = std::fs::metadata(file).ok()?;
        Some((found.modified().ok()?, found.len()))
    };
    files.iter().map(look).collect()
}
