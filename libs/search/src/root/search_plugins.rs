//! The rankers and analysers that are selected for one search.

use ax_plugins::Slot;
use ax_proto::search::Advice;
use std::fmt;

/// Number of top files passed to a ranker.
pub(crate) const RANKED: u32 = 200;

/// The plugins that apply to one search.
#[derive(Clone, Default)]
pub(crate) struct SearchPlugins {
    pub(crate) rankers: Vec<Slot>,
    /// The stamp of the installed analysers, if the query uses tags or fields.
    pub(crate) analysers: Option<u64>,
}

impl SearchPlugins {
    /// Returns the number of files to collect for rankers, or zero if no ranker is active.
    pub(crate) fn num_ranked(&self) -> u32 {
        if self.rankers.iter().any(|ranker| ranker.plugin().is_ok()) { RANKED } else { 0 }
    }

    /// Returns a notice if the query uses tags or fields but no analyser is installed.
    pub(crate) fn about_labels(&self) -> Option<Advice> {
        let text = "Tags and fields require an analyser plugin, and none is installed: see \
                    docs/guides/plugins/README.md. To search a git tag, use rev:NAME.";
        (self.analysers == Some(0)).then(|| Advice { text: text.to_owned(), query: String::new() })
    }
}

impl fmt::Debug for SearchPlugins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.rankers.iter().map(|ranker| &ranker.id)).finish()
    }
}
