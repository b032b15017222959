//! Decides which segments need their definitions extracted again after the rules have changed.
//!
//! | rules version in the manifest | in the segment's footer | a parse job |
//! |---|---|---|
//! | current or newer | any | is not due, so an older indexer never undoes the work of a newer one |
//! | older or unknown | current or newer | only corrects the manifest, from which an older indexer dropped the version |
//! | older or unknown | older or mixed | rewrites the segment |

use ax_engine::RULES_VERSION;
use ax_model::{Manifest, SegmentEntry};

/// Checks whether a segment may have definitions from older rules.
pub(crate) fn has_older_rules(entry: &SegmentEntry) -> bool {
    !entry.is_history && entry.num_docs > 0 && entry.rules < RULES_VERSION
}

/// Returns the size of the text in the served segments that may have definitions from older rules.
pub(crate) fn outdated_bytes(manifest: &Manifest) -> u64 {
    manifest.segments.iter().filter(|entry| has_older_rules(entry)).map(|it| it.text_bytes).sum()
}

/// Returns the oldest rules version in the result of merging `parts`. The result's footer cannot
/// provide it, because a footer has no version if the parts differ.
pub(crate) fn merged_rules(parts: &[SegmentEntry], parses: bool) -> u32 {
    let oldest = parts.iter().filter(|part| part.num_docs > 0).map(|part| part.rules).min();
    oldest.filter(|_| !parses).unwrap_or(RULES_VERSION)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compaction::entry;

    #[test]
    fn merge_is_outdated_only_if_it_copies_definitions_from_older_rules() {
        let part = |rules| SegmentEntry { rules, ..entry("a", 1) };
        let is_due = |parts: &[_], parses| has_older_rules(&part(merged_rules(parts, parses)));
        let [older, current, newer] =
            [RULES_VERSION - 1, RULES_VERSION, RULES_VERSION + 1].map(part);
        assert!(is_due(&[older.clone(), current.clone()], false));
        assert!(!is_due(&[older.clone(), current.clone()], true));
        assert!(!is_due(&[SegmentEntry { num_docs: 0, ..older }, current.clone()], false));
        assert!(!is_due(&[newer.clone(), current], false) && !is_due(&[newer], false));
    }
}
