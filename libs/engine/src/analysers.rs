//! What the engine knows of analysers: they are given files, and say something of each.

use ax_proto::manifest::{Finding, FoundDefinition};
use std::{fmt, sync::Arc, time::Instant};

/// Adds tags, fields, definitions and references to files. It is a pure function of each file.
pub trait Analyser: Send + Sync {
    /// Stands in the segment. It differs whenever the findings may.
    fn id(&self) -> &str;

    /// Whether it wants to see the file of this path.
    fn concerns(&self, path: &str) -> bool;

    /// Whether it can be called now.
    fn is_ready(&self) -> bool;

    /// One finding for each file; `None` if it has to be asked again later. No work begins after `until`. Blocks.
    fn analyse(&self, files: &[AnalysedFile<'_>], until: Option<Instant>) -> Vec<Option<Finding>>;
}

/// A file as an analyser gets it.
#[derive(Debug)]
pub struct AnalysedFile<'a> {
    /// Repository.
    pub repo: &'a str,
    /// Path.
    pub path: &'a str,
    /// Language name; empty when unknown.
    pub language: &'a str,
    /// Empty when the text is left out.
    pub text: &'a [u8],
    /// Those of the parser, in order.
    pub definitions: Vec<FoundDefinition>,
}

/// All analysers that are installed. The default is none. Cheap to clone.
#[derive(Clone, Default)]
pub struct Analysers {
    /// Each of them.
    pub all: Vec<Arc<dyn Analyser>>,
    /// Names the set in manifests; zero for the empty one.
    pub stamp: u64,
}

impl Analysers {
    /// Whether all can be called now.
    pub fn are_ready(&self) -> bool {
        self.all.iter().all(|it| it.is_ready())
    }

    /// The ids of those that concern a path.
    pub(crate) fn ids_for<'a>(&'a self, path: &'a str) -> impl Iterator<Item = &'a str> {
        self.all.iter().filter(|it| it.concerns(path)).map(|it| it.id())
    }

    /// Whether each that concerns a path has its finding.
    pub(crate) fn have_seen(&self, path: &str, findings: &[Finding]) -> bool {
        self.ids_for(path).all(|id| findings.iter().any(|it| it.analyser == id))
    }
}

impl fmt::Debug for Analysers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.all.iter().map(|it| it.id())).finish()
    }
}
