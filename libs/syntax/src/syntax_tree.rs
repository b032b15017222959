//! Parses a text into a tree-sitter tree, for callers that need more than an outline.

use tree_sitter::Tree;

use crate::component::{grammar_for, parsed_text};
use crate::parser::parse;
use crate::quarantine::guard;
use crate::thread_timer::ThreadTimer;
use crate::{Budget, Language, OutlineError};

/// Parses a text. Returns `None` if the language has no grammar. Byte offsets in the tree refer to
/// `text`.
///
/// # Errors
///
/// Returns [`OutlineError`] if the text exceeds the budget.
pub fn syntax_tree(
    language: &Language,
    text: &[u8],
    budget: &Budget,
) -> Result<Option<Tree>, OutlineError> {
    let Some(grammar) = grammar_for(language, text) else {
        return Ok(None);
    };
    if text.len() > budget.max_bytes || u32::try_from(text.len()).is_err() {
        return Err(OutlineError::TooBig);
    }
    let timer = ThreadTimer::start(budget.timeout);
    guard(text, || parse(grammar, &parsed_text(language, text), &timer))?.map(Some)
}
