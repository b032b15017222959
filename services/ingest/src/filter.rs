//! What ingest knows of filters: they see each text before it is stored or sent, and say what is left of it.

use ax_model::{Code, Fault, SkipReason};
use ax_proto::cluster::IngestCheckpoint;
use bytes::Bytes;
use std::{collections::BTreeSet, fmt, sync::Arc};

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
    /// The filters that were installed at any time, according to the plugin catalogue.
    pub ever_installed: Arc<BTreeSet<String>>,
}

/// What checkpoints show of the filters that were installed.
#[derive(Debug, Clone, Default)]
pub struct UsedFilters {
    names: BTreeSet<String>,
    /// Some content went through a filter. Checkpoints of older releases show only this, and no names.
    has_filtered: bool,
}

impl UsedFilters {
    /// Combines the checkpoints.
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
    /// Fails if checkpoints show a filter of which the catalogue has no record.
    pub fn require_none_lost(&self, used: &UsedFilters) -> Result<(), Fault> {
        match used.names.iter().find(|name| !self.ever_installed.contains(*name)) {
            Some(name) => Err(Fault::new(
                Code::PluginUnavailable,
                format!(
                    "the store has lost the installation of the filter `{name}`; bring `plugins/` back, or install the \
                     filter again. To go on without it, install it and then remove it"
                ),
            )),
            None if used.has_filtered => self.require_catalogue(),
            None => Ok(()),
        }
    }

    /// Fails unless the catalogue has a record of some filter. It applies when any content is known to have been filtered.
    fn require_catalogue(&self) -> Result<(), Fault> {
        if !self.ever_installed.is_empty() {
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

/// Whether a repository's content went through installed filters. Filters that an author only tries out are ignored.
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
