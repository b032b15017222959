//! Collects the paths that a snapshot leaves out, and warnings about the source.

use ax_proto::cluster::{ExcludedCount, ExcludedPath, SourceNotes};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashSet},
    hash::BuildHasher,
};

/// Maximum number of listed paths. The list is kept in the coordination store, so it must be small.
const MAX_LISTED: usize = 50;
/// Maximum length of a listed path or reason, in bytes.
const MAX_BYTES: usize = 200;
/// Maximum number of reasons with their own count. The rest are counted as [`OTHER_RULES`].
const MAX_REASONS: usize = 20;
const OTHER_RULES: &str = "other rules";
const NOT_INCLUDED: &str = "matches no include glob";

/// Builds the [`SourceNotes`] of one snapshot.
#[derive(Default)]
pub(in crate::source) struct Notes {
    excluded: BTreeMap<String, String>,
    /// Numbers of the paths that are not in `excluded`, by reason.
    more_excluded: BTreeMap<String, u64>,
    /// Hashes of the recorded paths, so that a path on several branches is counted once.
    seen: HashSet<u64>,
    warnings: Vec<String>,
}

impl Notes {
    /// Records that a path was left out.
    pub(in crate::source) fn exclude(&mut self, path: &[u8], is_dir: bool, reason: &str) {
        if !self.mark_seen(path, is_dir) {
            return;
        }
        // Long paths can be shortened to the same text.
        if let Some(replaced) = self.excluded.insert(Self::display(path, is_dir), shorten(reason)) {
            self.count(replaced);
        }
        if self.excluded.len() > MAX_LISTED
            && let Some((_, dropped)) = self.excluded.pop_last()
        {
            self.count(dropped);
        }
    }

    /// Records that a file matches no include glob. Such files are only counted, because they would
    /// crowd the other paths out of the list.
    pub(in crate::source) fn not_included(&mut self, path: &[u8]) {
        if self.mark_seen(path, false) {
            self.count(NOT_INCLUDED.to_owned());
        }
    }

    /// Returns whether the path is new.
    fn mark_seen(&mut self, path: &[u8], is_dir: bool) -> bool {
        let hash = self.seen.hasher().hash_one((path, is_dir));
        self.seen.insert(hash)
    }

    fn count(&mut self, reason: String) {
        *self.more_excluded.entry(reason).or_default() += 1;
    }

    /// Adds a warning, which should end with its remedy.
    pub(in crate::source) fn warn(&mut self, warning: String) {
        self.warnings.push(warning);
    }

    /// Formats a path for a note.
    pub(in crate::source) fn display(path: &[u8], is_dir: bool) -> String {
        shorten(&String::from_utf8_lossy(path)) + if is_dir { "/" } else { "" }
    }

    /// Returns the notes. `is_empty` means that the snapshot has no files.
    pub(in crate::source) fn finish(mut self, is_empty: bool) -> SourceNotes {
        if is_empty && self.warnings.is_empty() {
            let warning = "the source has no files, or its rules leave all of them out; \
                           run `ax repos show` to see the rules";
            self.warnings.push(warning.to_owned());
        }
        let excluded =
            self.excluded.into_iter().map(|(path, reason)| ExcludedPath { path, reason });
        SourceNotes {
            history: None,
            excluded: excluded.collect(),
            more_excluded: largest_first(self.more_excluded),
            warnings: self.warnings,
            is_empty,
        }
    }
}

fn largest_first(counts: BTreeMap<String, u64>) -> Vec<ExcludedCount> {
    let mut counts: Vec<ExcludedCount> =
        counts.into_iter().map(|(reason, num_paths)| ExcludedCount { reason, num_paths }).collect();
    counts.sort_by_key(|count| Reverse(count.num_paths));
    if counts.len() > MAX_REASONS {
        let num_paths: u64 = counts.drain(MAX_REASONS..).map(|count| count.num_paths).sum();
        counts.push(ExcludedCount { reason: OTHER_RULES.to_owned(), num_paths });
    }
    counts
}

fn shorten(text: &str) -> String {
    if text.len() <= MAX_BYTES {
        return text.to_owned();
    }
    format!("{}…", &text[..text.floor_char_boundary(MAX_BYTES)])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counts(notes: &SourceNotes) -> Vec<(&str, u64)> {
        notes.more_excluded.iter().map(|count| (count.reason.as_str(), count.num_paths)).collect()
    }

    #[test]
    fn first_paths_are_listed_and_the_rest_are_counted_once() {
        let mut notes = Notes::default();
        for _branch in 0..2 {
            for number in (0..MAX_LISTED + 3).rev() {
                let reason = if number % 2 == 0 { "even" } else { "odd" };
                notes.exclude(format!("{number:03}").as_bytes(), true, reason);
            }
            notes.not_included(b"README");
        }
        let notes = notes.finish(false);
        assert_eq!((notes.excluded.len(), notes.excluded[0].path.as_str()), (MAX_LISTED, "000/"));
        assert_eq!(counts(&notes), [("even", 2), (NOT_INCLUDED, 1), ("odd", 1)]);
    }

    #[test]
    fn rare_reasons_share_one_count() {
        let mut notes = Notes::default();
        for number in 0..MAX_LISTED + MAX_REASONS + 5 {
            let name = number.to_string();
            notes.exclude(name.as_bytes(), false, &name);
        }
        assert_eq!(counts(&notes.finish(false))[MAX_REASONS..], [(OTHER_RULES, 5)]);
    }
}
