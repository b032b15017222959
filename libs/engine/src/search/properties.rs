//! Evaluates the filters on a file's properties, for each kind of search.
//!
//! A function returns `None` for a filter whose row in `ax_query::Filter` lacks its mode. Queries with
//! such a filter are rejected before they run.

use crate::{Result, Segment, Stop, UnindexedFile, util::bit_set::BitSet};
use ax_proto::changes::FileChange;
use ax_query::PropertyFilter;

/// Tests an indexed file, for a search of files or of symbols.
#[inline]
pub(super) fn in_index(filter: &PropertyFilter, segment: &Segment, doc: u32) -> Result<bool> {
    let docs = &segment.docs;
    Ok(match filter {
        PropertyFilter::Size(range) => range.holds(docs.num_bytes(doc)),
        PropertyFilter::Owner(owner) => {
            let repo = &docs.strings.repos[docs.repo(doc) as usize];
            owner.holds(repo, segment.keys.path(docs.key(doc)))
        }
        PropertyFilter::Label(label) => segment.findings.has(doc, label),
    })
}

/// Tests a file that was read from git.
pub(super) fn in_revision(filter: &PropertyFilter, file: &UnindexedFile<'_>) -> Option<bool> {
    match filter {
        PropertyFilter::Size(range) => Some(range.holds(file.num_bytes)),
        PropertyFilter::Owner(_) | PropertyFilter::Label(_) => None,
    }
}

/// Tests a file that a commit changed.
pub(super) fn in_history(filter: &PropertyFilter, _file: &FileChange) -> Option<bool> {
    match filter {
        PropertyFilter::Size(_) | PropertyFilter::Owner(_) | PropertyFilter::Label(_) => None,
    }
}

/// Returns the evaluation order: 0 for a table lookup, and 6 to run after the text patterns.
pub(super) fn cost(filter: &PropertyFilter) -> u32 {
    match filter {
        PropertyFilter::Size(_) => 0,
        PropertyFilter::Label(_) => 1,
        PropertyFilter::Owner(_) => 6,
    }
}

/// Returns the documents in `within` that pass. The result is incomplete if `stop` fires.
pub(super) fn select(
    filter: &PropertyFilter,
    segment: &Segment,
    within: &BitSet,
    stop: &Stop,
) -> Result<BitSet> {
    let mut docs = within.clone();
    match filter {
        // These two are only shortcuts for the general case.
        PropertyFilter::Size(range) => docs.retain(|doc| range.holds(segment.docs.num_bytes(doc))),
        PropertyFilter::Label(label) => docs.retain(segment.findings.matching(label)),
        _ => {
            docs = BitSet::none(within.len());
            for doc in within.iter().take_while(|_| !stop.is_due()) {
                if in_index(filter, segment, doc)? {
                    docs.insert(doc);
                }
            }
        }
    }
    Ok(docs)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_query::{Atom, Filter, Limits, SearchMode, parse};

    #[test]
    fn properties_are_evaluated_in_exactly_the_modes_of_their_rows() {
        let file = UnindexedFile { path: "a", text: b"", num_bytes: 0, notebook_language: "" };
        for filter in Filter::ALL {
            let query = parse(&format!("{} x", filter.row().example), &Limits::default()).unwrap();
            let (atom @ Atom::Property(property), _) = query.atoms()[0] else { continue };
            assert_eq!(atom.filter(), *filter);
            for (mode, result) in [
                (SearchMode::Revision, in_revision(property, &file)),
                (SearchMode::History, in_history(property, &FileChange::default())),
            ] {
                assert_eq!(result.is_some(), filter.supports(mode), "{filter:?} in {mode:?}");
            }
        }
    }
}
