//! Replaces matches, and detects the cases in which ast-grep changes more than a user expects.

use super::{
    StructuralPattern,
    compile::{Compiled, words},
    dialect::Dialect,
    variables,
};
use crate::{Language, OutlineError, component::grammar_for};
use ast_grep_core::{NodeMatch, tree_sitter::StrDoc};
use std::{collections::HashSet, ops::Range};

/// The replacement of one match.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Edit {
    /// The bytes to replace.
    pub range: Range<usize>,
    /// The new text.
    pub text: String,
    /// A side effect that a person should check, such as `drops a comment`.
    pub warning: Option<String>,
}

impl StructuralPattern {
    /// Returns a metavariable in `replacement` that the pattern `source` does not capture.
    pub fn unknown_variable<'a>(source: &str, replacement: &'a str) -> Option<&'a str> {
        let is_captured = |name: &str| {
            !name.contains("$_") && name != "$$$" && variables(source).any(|it| it == name)
        };
        // In a replacement, a lower-case letter ends a name.
        replacement.split(char::is_lowercase).flat_map(variables).find(|name| !is_captured(name))
    }

    /// Returns an edit for each match that [`find`](Self::find) returns.
    pub fn replace(
        &self,
        language: &Language,
        text: &str,
        replacement: &str,
        is_due: &dyn Fn() -> bool,
    ) -> Result<Vec<Edit>, OutlineError> {
        let (mut edits, end) = (Vec::new(), replacement.trim_end());
        self.each_match(language, text.as_bytes(), is_due, &mut |compiled, found| {
            let made = found.make_edit(&compiled.pattern, &replacement);
            let range = made.position..made.position + made.deleted_length;
            let mut text = String::from_utf8_lossy(&made.inserted_text).into_owned();
            if compiled.has_added_semicolon && !end.is_empty() && !end.ends_with(';') {
                text.push(';');
            }
            edits.push(Edit {
                warning: side_effect(compiled, &found, range.end, &text),
                range,
                text,
            });
        })?;
        Ok(edits)
    }

    /// Returns the line number of each syntax error in a text.
    pub fn error_lines(
        &self,
        language: &Language,
        text: &str,
        is_due: &dyn Fn() -> bool,
    ) -> Result<Vec<usize>, OutlineError> {
        let Some(grammar) = grammar_for(language, text.as_bytes()) else { return Ok(Vec::new()) };
        let parsed = self.parse(language, grammar, text.as_bytes(), is_due)?;
        let root = parsed.root();
        Ok(root
            .dfs()
            .filter(|it| it.is_error() || it.is_missing())
            .map(|it| it.start_pos().line() + 1)
            .collect())
    }
}

fn side_effect(
    Compiled { pattern, .. }: &Compiled,
    found: &NodeMatch<'_, StrDoc<Dialect>>,
    end: usize,
    new: &str,
) -> Option<String> {
    let mut expected: HashSet<&str> =
        new.split(|c: char| !c.is_alphanumeric() && c != '_').collect();
    expected.extend(words(&pattern.node));
    let lost = found.dfs().take_while(|node| node.range().start < end).find_map(|node| {
        let (text, kind) = (node.text(), node.kind());
        let is_keyword = node.is_leaf()
            && (!node.is_named() || kind.ends_with("ifier") && !kind.ends_with("identifier"));
        if is_keyword
            && text.len() > 1
            && text.chars().all(char::is_alphabetic)
            && !expected.contains(&*text)
        {
            Some(format!("drops `{text}`"))
        } else if kind.contains("comment") && !new.contains(text.lines().next()?) {
            Some("drops a comment".to_owned())
        } else {
            let is_changed =
                kind.contains("string") && text.contains('\n') && !new.contains(&*text);
            is_changed.then(|| "changes a string of several lines".to_owned())
        }
    });
    lost.or_else(|| {
        found
            .find_all(pattern)
            .nth(1)
            .map(|_| "contains another match, which needs a second rewrite".to_owned())
    })
}
