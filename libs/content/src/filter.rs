//! The interface to content filters, which can redact or drop each text before it is stored or
//! sent.

use ax_model::{Code, CodedError, SkipReason};
use ax_proto::cluster::IngestCheckpoint;
use bytes::Bytes;
use std::{collections::BTreeSet, fmt, sync::Arc};

/// The filtered text, with its length unchanged, or the reason that it must not be indexed.
pub type Filtered = Result<Bytes, SkipReason>;

/// All installed filters, combined.
pub trait TextFilter: Send + Sync {
    /// Returns a stamp that changes whenever the output could change, which causes all files to be
    /// re-emitted. Zero means no filters. An odd stamp means only filters that an author is
    /// testing.
    fn stamp(&self) -> u64;

    /// Fails if the filters are unavailable, in which case nothing is emitted.
    fn require_ready(&self) -> Result<(), CodedError>;

    /// Filters files from a repository, and returns one result per file. Blocking.
    fn apply(&self, repo: &str, files: Vec<(String, Bytes)>) -> Result<Vec<Filtered>, CodedError>;
}

/// The active filters. Empty by default, and cheap to clone.
#[derive(Clone, Default)]
pub struct Filter {
    /// The filter plugins, or `None` if there are none.
    pub plugins: Option<Arc<dyn TextFilter>>,
    /// Every filter that has ever been installed, according to the plugin catalogue.
    pub ever_installed: Arc<BTreeSet<String>>,
}

/// The filter usage recorded in checkpoints.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct UsedFilters {
    names: BTreeSet<String>,
    /// Whether any content was filtered. Checkpoints from older releases do not record filter
    /// names.
    has_filtered: bool,
}

impl UsedFilters {
    /// Collects the filter usage from the checkpoints.
    pub fn of<'a>(checkpoints: impl IntoIterator<Item = &'a IngestCheckpoint>) -> Self {
        let mut used = Self::default();
        for checkpoint in checkpoints {
            used.names.extend(checkpoint.known_filters.iter().cloned());
            used.has_filtered |= was_filtered(checkpoint);
        }
        used
    }
}

impl Filter {
    /// Fails if a checkpoint refers to a filter that is missing from the catalogue.
    pub fn require_none_lost(&self, used: &UsedFilters) -> Result<(), CodedError> {
        match used.names.iter().find(|name| !self.ever_installed.contains(*name)) {
            Some(name) => Err(CodedError::new(
                Code::PluginUnavailable,
                format!(
                    "the installation record of filter `{name}` is missing from the store; \
                     restore `plugins/`, or reinstall the filter. To continue without the \
                     filter, install it and then remove it"
                ),
            )),
            None if used.has_filtered => self.require_catalogue(),
            None => Ok(()),
        }
    }

    /// Fails if the catalogue has no record of any filter. Used when content is known to have been
    /// filtered.
    fn require_catalogue(&self) -> Result<(), CodedError> {
        if !self.ever_installed.is_empty() {
            return Ok(());
        }
        let message = "`plugins/` is missing from the store; restore it, or reinstall the \
                       filters. To continue without filters, install `secrets` and then remove it";
        Err(CodedError::new(Code::PluginUnavailable, message))
    }

    /// Identifies the active filters.
    pub fn stamp(&self) -> u64 {
        self.plugins.as_ref().map_or(0, |plugins| plugins.stamp())
    }

    /// Fails if the filters cannot run now.
    pub fn require_ready(&self) -> Result<(), CodedError> {
        self.plugins.as_ref().map_or(Ok(()), |plugins| plugins.require_ready())
    }
}

/// Checks whether a repository's content passed through installed filters, ignoring filters that an
/// author was only testing.
fn was_filtered(checkpoint: &IngestCheckpoint) -> bool {
    let pending = checkpoint.pending.iter().map(|pending| pending.limits);
    let mut limits = pending.chain([checkpoint.limits]).flatten();
    limits.any(|limits| limits.filters != 0 && limits.filters.is_multiple_of(2))
}

impl PartialEq for Filter {
    fn eq(&self, other: &Self) -> bool {
        (self.stamp(), &self.ever_installed) == (other.stamp(), &other.ever_installed)
    }
}

impl Eq for Filter {}

impl fmt::Debug for Filter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Filter({:x})", self.stamp())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn catalogue_that_lacks_one_of_two_filters_is_refused() {
        let checkpoint =
            IngestCheckpoint { known_filters: vec!["a".into(), "b".into()], ..Default::default() };
        let check = |names: &[&str]| {
            let ever_installed = Arc::new(names.iter().map(|name| (*name).to_owned()).collect());
            Filter { plugins: None, ever_installed }
                .require_none_lost(&UsedFilters::of([&Default::default(), &checkpoint]))
        };
        assert!(check(&["a"]).unwrap_err().message.contains("`b`"));
        assert_eq!(check(&["a", "b", "c"]), Ok(()));
    }
}
