//! Orders definitions that match only by name.

use std::cmp::Reverse;

use ax_syntax::RelatedLanguages;

use crate::{Candidate, FileId};

/// Checks whether code in one language can refer to definitions in the other.
pub fn are_related(language: &str, other: &str) -> bool {
    RelatedLanguages::new(language).contains(other)
}

/// Removes the matches in languages that are unrelated to `language`, and sorts the others by
/// their distance from the file `from`. The order of equally distant matches is preserved.
pub fn rank_name_matches<T>(
    from: &FileId,
    language: &str,
    matches: &mut Vec<T>,
    candidate: impl Fn(&T) -> Candidate,
) {
    matches.retain(|found| are_related(language, &candidate(found).language));
    matches.sort_by_cached_key(|found| Reverse(proximity(from, &candidate(found).file)));
}

/// Returns a score that is higher the more likely code in `from` is to refer to `to`.
pub(crate) fn proximity(from: &FileId, to: &FileId) -> (bool, bool, bool, usize, Reverse<usize>) {
    let shared = from.path.split('/').zip(to.path.split('/')).take_while(|(a, b)| a == b).count();
    let is_visible = is_test(&from.path) || !is_test(&to.path);
    (from.repo == to.repo, from == to, is_visible, shared, Reverse(to.path.split('/').count()))
}

fn is_test(path: &str) -> bool {
    path.split(['/', '_', '.', '-']).any(|word| matches!(word, "test" | "tests" | "testdata"))
}
