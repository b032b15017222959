//! The engine's interface to analysers, which receive files and return a finding for each.

use ax_proto::manifest::{Finding, FoundDefinition};
use std::{fmt, sync::Arc, time::Instant};

/// Adds tags, fields, definitions and references to files. Must be a pure function of each file.
pub trait Analyser: Send + Sync {
    /// Returns the ID stored in segments. It must change whenever the findings could change.
    fn id(&self) -> &str;

    /// Checks whether this analyser applies to the file at `path`.
    fn concerns(&self, path: &str) -> bool;

    /// Checks whether the analyser can be called now.
    fn is_ready(&self) -> bool;

    /// Returns one finding per file, or `None` for a file that must be retried later. This call
    /// blocks, and starts no new work after `until`.
    fn analyse(&self, files: &[AnalysedFile<'_>], until: Option<Instant>) -> Vec<Option<Finding>>;
}

/// A file passed to an analyser.
#[derive(Debug)]
pub struct AnalysedFile<'a> {
    /// The repository name.
    pub repo: &'a str,
    /// The file path.
    pub path: &'a str,
    /// Language name; empty when unknown.
    pub language: &'a str,
    /// The file contents; empty if they are not indexed.
    pub text: &'a [u8],
    /// The symbol definitions found by the parser, ordered by position.
    pub definitions: Vec<FoundDefinition>,
}

/// The set of installed analysers. Empty by default, and cheap to clone.
#[derive(Clone, Default)]
pub struct Analysers {
    /// The analysers in the set.
    pub all: Vec<Arc<dyn Analyser>>,
    /// Identifies the set in manifests; zero for the empty set.
    pub stamp: u64,
}

impl Analysers {
    /// Checks whether every analyser can be called now.
    pub fn are_ready(&self) -> bool {
        self.all.iter().all(|it| it.is_ready())
    }

    /// Returns the IDs of the analysers that apply to `path`.
    pub(crate) fn ids_for<'a>(&'a self, path: &'a str) -> impl Iterator<Item = &'a str> {
        self.all.iter().filter(|it| it.concerns(path)).map(|it| it.id())
    }

    /// Checks whether `findings` has an entry from every analyser that applies to `path`.
    pub(crate) fn have_seen(&self, path: &str, findings: &[Finding]) -> bool {
        self.ids_for(path).all(|id| findings.iter().any(|it| it.analyser == id))
    }
}

impl fmt::Debug for Analysers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.all.iter().map(|it| it.id())).finish()
    }
}
