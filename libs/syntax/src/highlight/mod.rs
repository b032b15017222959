//! Syntax highlighting for the web UI, based on the names of the grammars' nodes.
//!
//! The grammars' own highlight queries are not used: some crates have none, and each query would
//! have to be compiled before the first file in its language could be shown.
//!
//! Search results are highlighted without parsing: see [`SnippetLexer`].

mod html;
mod snippet;
pub(crate) mod vocabulary;

pub use html::write_highlighted;
pub use snippet::SnippetLexer;

use std::ops::Range;

use tree_sitter::{Node, TreeCursor};

use crate::{
    Budget, Language,
    component::{grammar_for, parsed_text},
    grammar::Grammar,
    parser::parse,
    quarantine::guard,
    thread_timer::ThreadTimer,
};

/// The highlighting category of a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenKind {
    /// A comment.
    Comment,
    /// A string or character literal.
    String,
    /// A language keyword.
    Keyword,
    /// A number, boolean or null literal.
    Constant,
    /// The name of a type.
    Type,
    /// An identifier followed by an opening parenthesis.
    Function,
}

/// A byte range and its highlighting category.
pub type Token = (Range<usize>, TokenKind);

/// Returns the tokens in order, or an empty list if there is no grammar or the budget is exceeded.
pub fn highlight(language: &Language, text: &[u8], budget: &Budget) -> Vec<Token> {
    let timer = ThreadTimer::start(budget.timeout);
    let grammar =
        grammar_for(language, text).filter(|_| text.len() <= budget.max_bytes && !timer.is_over());
    let Some(grammar) = grammar else { return Vec::new() };
    guard(text, || find_tokens(grammar, &parsed_text(language, text), &timer)).unwrap_or_default()
}

fn find_tokens(grammar: Grammar, text: &[u8], timer: &ThreadTimer) -> Vec<Token> {
    let Ok(tree) = parse(grammar, text, timer) else { return Vec::new() };
    let (mut cursor, mut tokens) = (tree.walk(), Vec::new());
    loop {
        let node = cursor.node();
        let kind = token_kind(node, text);
        tokens.extend(kind.map(|kind| (node.byte_range(), kind)));
        let is_within = kind.is_none() && cursor.goto_first_child();
        if !is_within && !step_over(&mut cursor) {
            return tokens;
        }
    }
}

fn step_over(cursor: &mut TreeCursor<'_>) -> bool {
    while !cursor.goto_next_sibling() {
        if !cursor.goto_parent() {
            return false;
        }
    }
    true
}

fn token_kind(node: Node<'_>, text: &[u8]) -> Option<TokenKind> {
    let name = node.kind();
    if !node.is_named() {
        let word = name.trim_start_matches(['#', '@']);
        return (word.len() > 1 && word.starts_with(char::is_alphabetic))
            .then_some(TokenKind::Keyword);
    }
    let name = name.trim_end_matches("_literal").trim_end_matches("_lit");
    Some(match (name, name.rsplit('_').next()?) {
        (_, "comment") => TokenKind::Comment,
        ("char" | "character" | "rune" | "regex" | "heredoc_body", _) | (_, "string") => {
            TokenKind::String
        }
        ("true" | "false" | "boolean" | "null" | "nil" | "none" | "int" | "float" | "real", _)
        | (_, "number" | "numeric" | "integer" | "point") => TokenKind::Constant,
        ("self" | "this" | "super" | "crate" | "mutable_specifier", _) => TokenKind::Keyword,
        ("type_identifier" | "primitive_type" | "predefined_type" | "void_type", _) => {
            TokenKind::Type
        }
        (_, "identifier" | "name" | "atom")
            if text.get(node.end_byte()) == Some(&b'(') && node.child_count() == 0 =>
        {
            TokenKind::Function
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::{TokenKind::*, *};
    use crate::find_language;
    use std::time::Duration;

    fn tokens<'a>(language: &str, text: &'a str, budget: &Budget) -> Vec<(&'a str, TokenKind)> {
        let found = highlight(find_language(language).unwrap(), text.as_bytes(), budget);
        found.into_iter().map(|(range, kind)| (&text[range], kind)).collect()
    }

    #[test]
    fn each_grammar_has_its_colours() {
        for (languages, text) in [
            ("c c++ c# java dart", "int f() { g(\"a\", 1); return; } // c"),
            ("javascript typescript tsx", "function f() { g(\"a\", 1); } // c"),
            ("go swift", "func f() { g(\"a\", 1) } // c"),
            ("rust", "fn f() { g(\"a\", 1) } // c"),
            ("zig", "fn f() void { g(\"a\", 1); } // c"),
            ("kotlin scala", "val x = g(\"a\", 1) // c"),
            ("php", "<?php return g(\"a\", 1); // c"),
            ("python ruby elixir", "x = not g(\"a\", 1) # c"),
            ("lua", "return g(\"a\", 1) -- c"),
            ("r", "if (x) g(\"a\", 1) # c"),
            ("shell", "if g \"a\" 1; then x; fi # c"),
            ("erlang", "f() -> not g(\"a\", 1). % c"),
            ("hcl", "x = [for y in g(\"a\", 1) : y] # c"),
            ("protobuf", "import \"a\"; message M { bool b = 1; } // c"),
        ] {
            for language in languages.split(' ') {
                let found = tokens(language, text, &Budget::default());
                let has = |kind| found.iter().any(|token| token.1 == kind);
                let has_values =
                    found.contains(&("\"a\"", String)) && found.contains(&("1", Constant));
                assert!(has_values && has(Keyword) && has(Comment), "{language}: {found:?}");
            }
        }
    }

    #[test]
    fn over_the_budget_there_are_none() {
        let of = |budget| tokens("rust", "fn f(_: T) {}", &budget);
        assert_eq!(of(Budget::default()), [("fn", Keyword), ("f", Function), ("T", Type)]);
        assert_eq!(of(Budget { max_bytes: 5, ..Budget::default() }), []);
        assert_eq!(of(Budget { timeout: Duration::ZERO, ..Budget::default() }), []);
    }
}
