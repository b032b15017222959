//! Keeps a text that crashed a parser away from all parsers afterwards.
//!
//! Every parse runs inside [`guard`], which only stores a pointer to the text in a thread-local
//! variable. If that thread aborts or faults, a signal handler appends the text's [`Fingerprint`]
//! to a file, which [`install`] reads at the next start.
//!
//! Rejected: writing a marker before each parse. That costs I/O, and after a `kill -9` it would
//! blame every text that was being parsed.

#[cfg(any(target_os = "linux", target_os = "macos"))]
mod signals;

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{PoisonError, RwLock};
use std::{fmt, fs, io};

use crate::{OutlineError, RULES_VERSION};

/// The reason that listings give for a quarantined file.
pub const REASON: &str = "parser-crash";

static QUARANTINED: RwLock<BTreeSet<Fingerprint>> = RwLock::new(BTreeSet::new());

thread_local! {
    /// The text of this thread's outermost [`guard`].
    static CURRENT: Cell<Option<*const [u8]>> = const { Cell::new(None) };
}

/// Identifies a text. Its stored form is `RULES_VERSION-LENGTH-HASH`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fingerprint {
    num_bytes: usize,
    hash: u64,
}

impl Fingerprint {
    /// Hashes a text with FNV-1a, which is safe to run on a signal handler's small stack.
    pub fn new(text: &[u8]) -> Self {
        let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
        Self { num_bytes: text.len(), hash: text.iter().fold(0xcbf2_9ce4_8422_2325, step) }
    }

    /// Reads the stored form. Ignores other [`RULES_VERSION`]s, so that new parsers try the text again.
    pub fn parse(stored: &str) -> Option<Self> {
        let (length, hash) = stored.strip_prefix(&format!("{RULES_VERSION}-"))?.split_once('-')?;
        Some(Self { num_bytes: length.parse().ok()?, hash: u64::from_str_radix(hash, 16).ok()? })
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{RULES_VERSION}-{}-{:016x}", self.num_bytes, self.hash)
    }
}

/// Quarantines the texts that `file` lists, and records this process's crash there. Call it before
/// starting Wasmtime, whose signal handlers recover from faults and must therefore run first.
pub fn install(file: &Path) -> io::Result<()> {
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    signals::install(file)?;
    let stored = match fs::read(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        stored => stored?,
    };
    String::from_utf8_lossy(&stored).lines().filter_map(Fingerprint::parse).for_each(add);
    Ok(())
}

/// Quarantines a text in this process.
pub fn add(fingerprint: Fingerprint) {
    QUARANTINED.write().unwrap_or_else(PoisonError::into_inner).insert(fingerprint);
}

/// Lists the quarantined texts.
pub fn all() -> Vec<Fingerprint> {
    QUARANTINED.read().unwrap_or_else(PoisonError::into_inner).iter().copied().collect()
}

/// Checks whether any quarantined text has this length. Other texts need not be read or hashed.
pub fn has_length(num_bytes: usize) -> bool {
    let range = Fingerprint { num_bytes, hash: 0 }..=Fingerprint { num_bytes, hash: u64::MAX };
    QUARANTINED.read().unwrap_or_else(PoisonError::into_inner).range(range).next().is_some()
}

/// Checks whether a text is quarantined.
pub fn contains(text: &[u8]) -> bool {
    has_length(text.len()) && all().contains(&Fingerprint::new(text))
}

/// Runs `parse`, and blames `text` if that crashes the process. If guards are nested, the outermost
/// text is blamed, because the others are derived from it.
///
/// # Errors
///
/// Returns [`OutlineError::ParseFailed`] without running `parse` if the text is quarantined.
pub fn guard<T>(text: &[u8], parse: impl FnOnce() -> T) -> Result<T, OutlineError> {
    if contains(text) {
        return Err(OutlineError::ParseFailed);
    }
    let outer = RestoreCurrent(CURRENT.get());
    CURRENT.set(outer.0.or(Some(text)));
    Ok(parse())
}

/// Restores [`CURRENT`] even after a panic, so that the pointer never outlives its text.
struct RestoreCurrent(Option<*const [u8]>);

impl Drop for RestoreCurrent {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests;
