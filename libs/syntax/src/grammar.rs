//! The built-in grammars, each with the query that finds definitions, comments and strings.

use std::sync::OnceLock;

use tree_sitter::Query;

use crate::Kind;
use crate::language_row::{GrammarRules, Guard, Symbols};
use crate::language_table::TABLE;
use crate::rewrite::Rewriter;

/// The cost of parsing and extraction. It was measured on unstripped C files, and is assumed to be
/// the same for other languages.
pub(crate) const NANOS_PER_BYTE: u64 = 130;

/// A built-in grammar, identified by the index of its row in the table of languages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Grammar(usize);

impl Grammar {
    /// Returns the grammar of a row, if it has one.
    pub(crate) fn in_row(index: usize) -> Option<Self> {
        TABLE[index].grammar.is_some().then_some(Self(index))
    }

    pub(crate) fn rules(self) -> &'static GrammarRules {
        TABLE[self.0].grammar.as_ref().expect("`in_row` checked that the row has a grammar")
    }

    /// Returns the grammar for tree-sitter. Parse with it only through [`crate::parser`].
    pub(crate) fn language(self) -> tree_sitter::Language {
        crate::parser::stack_limit::install();
        let rules = self.rules();
        match rules.guard {
            Guard::Wrap(wrap) => wrap(rules.parser),
            Guard::None | Guard::Mask(_) => rules.parser.into(),
        }
    }

    /// Returns the grammar with its query, if it has one. The query is compiled on first use.
    pub(crate) fn compiled(self) -> Option<&'static Compiled> {
        static COMPILED: [OnceLock<Compiled>; TABLE.len()] = [const { OnceLock::new() }; _];
        let Symbols::Query(query) = TABLE[self.0].symbols else { return None };
        Some(COMPILED[self.0].get_or_init(|| Compiled::new(self, query)))
    }
}

/// A compiled grammar.
#[derive(Debug)]
pub(crate) struct Compiled {
    pub grammar: Grammar,
    pub rewriter: Rewriter,
    pub query: Query,
    /// The role of each capture in the query, by capture index.
    pub roles: Vec<Role>,
}

/// The role of a capture. A capture is named after its role in lower case, or after a symbol kind.
/// Captures that start with `_` are used in pattern predicates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// The name of the definition.
    Name,
    /// A name or destructuring pattern. It defines nothing inside a [`Role::Local`], and defines
    /// fields inside a type.
    Names,
    /// An object literal or type whose keys are fields, unless it is inside a [`Role::Local`].
    Keys,
    /// A function or block whose variables are local.
    Local,
    /// The name of a field that a method declares for the enclosing type.
    Member,
    /// The name of a namespace that extends to the next such namespace, or to the end of the file.
    Header,
    /// The body of a macro call, including its brackets, which may contain declarations.
    Items,
    /// The name of the owning type, if the definition specifies it.
    Container,
    /// The whole definition.
    Definition(Kind),
    /// A named container for definitions that is not itself a definition.
    Scope,
    /// All or part of a comment or string.
    Text,
    /// Code within a string.
    Code,
    /// A capture used only in a pattern predicate.
    Condition,
}

impl Compiled {
    fn new(grammar: Grammar, query: &str) -> Self {
        let query = Query::new(&grammar.language(), query)
            .expect("built-in queries are valid; a test compiles each one");
        let roles = query.capture_names().iter().map(|name| role(name)).collect();
        Self { grammar, rewriter: Rewriter::new(grammar.rules().rewrites), query, roles }
    }
}

fn role(capture: &str) -> Role {
    match capture {
        "name" => Role::Name,
        "names" => Role::Names,
        "keys" => Role::Keys,
        "local" => Role::Local,
        "member" => Role::Member,
        "header" => Role::Header,
        "items" => Role::Items,
        "container" => Role::Container,
        "scope" => Role::Scope,
        "text" => Role::Text,
        "code" => Role::Code,
        condition if condition.starts_with('_') => Role::Condition,
        kind => Role::Definition(
            Kind::from_name(kind)
                .expect("other captures are named after symbol kinds; a test compiles each query"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_query_compiles() {
        for (index, row) in TABLE.iter().enumerate() {
            let compiled = Grammar::in_row(index).and_then(Grammar::compiled);
            let has_patterns = compiled.is_some_and(|compiled| compiled.query.pattern_count() > 0);
            assert_eq!(
                has_patterns,
                matches!(row.symbols, Symbols::Query(_)),
                "{:?}",
                row.languages
            );
        }
    }
}
