//! The columns of the [table of languages](crate::language_table). They have no defaults, so that
//! the compiler reports an omission.

use std::ops::Range;

use tree_sitter_language::LanguageFn;

use crate::{identifiers::IdentifierRules, rewrite};

/// The rules for one language and its dialects.
pub(crate) struct Row {
    /// The name of each language in github-linguist, and how navigation resolves names in it.
    pub languages: &'static [(&'static str, NameResolution)],
    pub identifiers: IdentifierRules,
    /// These languages and the row's own all use each other's definitions without bindings.
    pub related: &'static [&'static str],
    pub symbols: Symbols,
    /// Whether a namespace or package declaration can apply to the rest of the file.
    pub has_file_namespaces: bool,
    pub module: ModuleUnit,
    /// A query, highlighting, structural search and name resolution all need a grammar.
    pub grammar: Option<GrammarRules>,
}

impl Row {
    /// Returns the row of a language that has its own identifier rules, but no symbols.
    pub(crate) const fn unparsed(
        languages: &'static [(&'static str, NameResolution)],
        identifiers: IdentifierRules,
    ) -> Self {
        let symbols = Symbols::None;
        Self {
            languages,
            identifiers,
            related: &[],
            symbols,
            has_file_namespaces: false,
            module: ModuleUnit::File,
            grammar: None,
        }
    }

    /// Returns the names of the row's own and related languages.
    pub(crate) fn family(&self) -> impl Iterator<Item = &'static str> {
        self.languages.iter().map(|(name, _)| name).chain(self.related).copied()
    }
}

/// The rules with which `ax-resolve` resolves the names in a language.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NameResolution {
    /// The language has no grammar, so definitions match only by name.
    ByName,
    /// Generic rules for parameters, local variables and names in the same file. They work with any
    /// grammar.
    Scopes,
    /// The generic rules, and the types that variables declare or construct. A capitalised
    /// qualifier is assumed to be a type.
    DeclaredTypes(Declarations),
    /// The rules of C, or of C++ for a header with its syntax.
    C,
    /// The rules of C++.
    Cpp,
    /// The rules of Go.
    Go,
    /// The rules of Java.
    Java,
    /// The rules of Python.
    Python,
    /// The rules of Rust.
    Rust,
    /// The rules of JavaScript and TypeScript.
    Script,
}

/// How a language writes the types of its variables.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Declarations {
    /// Whether a type can precede the name, as in `Store store`.
    pub type_before: bool,
    /// Whether a type can follow the name, as in `store: Store`.
    pub type_after: bool,
    /// The syntax of a constructor call.
    pub constructor: Constructor,
    /// The keyword and the separator of a statement that imports one type, if there is one.
    pub import: Option<(&'static str, char)>,
}

/// The syntax of a constructor call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Constructor {
    /// `new Store()`.
    Keyword,
    /// `Store()`, optionally after `new`.
    Call,
    /// `Store.new`.
    Method,
}

/// The unit within which a definition can move without affecting its callers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModuleUnit {
    /// The file.
    File,
    /// The path without its extension, where a file such as `index.js` stands for its directory.
    Stem,
    /// The directory.
    Directory,
    /// The whole repository.
    Repository,
}

/// The source of a language's definitions, comments and strings.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Symbols {
    None,
    /// The text of a tree-sitter query for the row's grammar.
    Query(&'static str),
    Scanner(Scanner),
}

/// A scanner in this crate, which finds definitions in linear time.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Scanner {
    CFamily,
    Perl,
    Sql,
}

/// How to parse files and structural patterns with a tree-sitter grammar.
pub(crate) struct GrammarRules {
    pub parser: LanguageFn,
    pub guard: Guard,
    /// Replacements for valid code that the grammar would misread when it extracts symbols.
    pub rewrites: rewrite::Rules,
    /// Texts that must not crash the parser when each part between `«` and `»` is repeated. `→` is
    /// an indentation that grows with each repetition. Read the grammar's `scanner.c`, and cover
    /// every stack, string and counter in its state.
    #[cfg_attr(not(test), expect(dead_code, reason = "only the parser's tests read it"))]
    pub stress_tests: &'static [&'static str],
    /// The code in which a structural pattern may be valid, most likely first. `…` is the pattern.
    ///
    /// A fragment often means something else at the top of a file. For example, C's `free($A)` is
    /// a type there, and Go's `fmt.Println($A)` is a conversion.
    pub frames: &'static [&'static str],
    /// The first entry with the pattern's shape replaces `frames`.
    pub special_frames: &'static [SpecialFrames],
    /// A replacement for the `$` of a metavariable. It must be able to start an identifier.
    pub sigil: char,
    /// Built-in variables that look like metavariables, without their `$`.
    pub globals: &'static [&'static str],
    pub words: Words,
    /// The words and comment marks that search results highlight. `None` if the query does not mark all text that
    /// is not code, so that results have to be parsed.
    pub vocabulary: Option<&'static crate::highlight::vocabulary::Vocabulary>,
}

/// The protection against a defect in a grammar's external scanner.
pub(crate) enum Guard {
    /// The stress tests pass without protection.
    None,
    /// Finds the bytes to [mask](crate::parser::masking) in the parsed ranges of a text.
    Mask(fn(&[u8], &[Range<usize>]) -> Vec<usize>),
    /// Returns a copy of the grammar that [checks its state](crate::parser::scanner_state).
    Wrap(fn(LanguageFn) -> tree_sitter::Language),
}

pub(crate) type SpecialFrames = (Shape, &'static [&'static str]);

/// A kind of structural pattern that can be recognised before it is parsed.
pub(crate) enum Shape {
    /// It starts with `catch`.
    Catch,
    /// It starts with a keyword such as `return`.
    Statement,
    /// It ends with type arguments.
    GenericType,
}

/// How the words of a structural pattern appear in matching code. Code without them is skipped.
#[derive(PartialEq, Eq)]
pub(crate) enum Words {
    /// A token is never part of a longer word, except next to an escape sequence.
    Whole,
    /// A token may be part of a longer word.
    Partial,
    /// A keyword may differ in case.
    AnyCase,
}
