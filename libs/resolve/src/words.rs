//! Lists of words, written as one string so that they stay compact.

/// Checks whether a list of words, separated by single spaces, contains `word`.
pub(crate) fn is_in(list: &str, word: &str) -> bool {
    !word.is_empty()
        && list.as_bytes().split(|byte| *byte == b' ').any(|known| known == word.as_bytes())
}
