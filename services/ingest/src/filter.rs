//! What ingest knows of filters: they see each text before it is stored or sent, and say what is left of it.

use ax_model::{Code, Fault, SkipReason};
use bytes::Bytes;
use std::{fmt, sync::Arc};

/// A text as it may be indexed, with its former length; or why it may not.
pub type Filtered = Result<Bytes, SkipReason>;

/// All filters that are installed, as one.
pub trait TextFilter: Send + Sync {
    /// Differs whenever the outcome may, so that all files are emitted again. Zero stands for no filter, and an
    /// odd number for those alone that an author tries.
    fn stamp(&self) -> u64;

    /// Fails while it cannot be called. Then nothing is emitted.
    fn require_ready(&self) -> Result<(), Fault>;

    /// One outcome for each path and text of a repository. Blocks.
    fn apply(&self, repo: &str, files: Vec<(String, Bytes)>) -> Result<Vec<Filtered>, Fault>;
}

/// The filters in force; by default none. Cheap to clone.
#[derive(Clone, Default)]
pub struct Filter {
    /// `None` for none.
    pub plugins: Option<Arc<dyn TextFilter>>,
    /// The catalogue of plugins knows that one was installed at some time.
    pub was_installed: bool,
}

impl Filter {
    /// Fails if the filters of the stamp `before` were installed and are gone, though nobody has removed them.
    pub(crate) fn require_none_lost(&self, before: u64) -> Result<(), Fault> {
        if self.was_installed || before == 0 || before % 2 == 1 {
            return Ok(());
        }
        let message = "the store has lost `plugins/`; bring it back, or install the filters again. To go on without \
                       any, install `secrets` and remove it";
        Err(Fault::new(Code::PluginUnavailable, message))
    }

    pub(crate) fn stamp(&self) -> u64 {
        self.plugins.as_ref().map_or(0, |it| it.stamp())
    }

    pub(crate) fn require_ready(&self) -> Result<(), Fault> {
        self.plugins.as_ref().map_or(Ok(()), |it| it.require_ready())
    }

    /// What is left of one text. Blocks.
    pub fn apply_to(&self, repo: &str, path: &str, text: Bytes) -> Result<Filtered, Fault> {
        let Some(filter) = &self.plugins else { return Ok(Ok(text)) };
        let mut outcomes = filter.apply(repo, vec![(path.to_owned(), text)])?;
        Ok(outcomes.pop().unwrap_or(Err(SkipReason::FilterFailed)))
    }
}

impl PartialEq for Filter {
    fn eq(&self, other: &Self) -> bool {
        (self.stamp(), self.was_installed) == (other.stamp(), other.was_installed)
    }
}

impl Eq for Filter {}

impl fmt::Debug for Filter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Filter({:x})", self.stamp())
    }
}
