//! Detects languages and parses source files. Does no IO, except to record crashes.
//!
//! - [`detect`] finds the [`Language`] of a file.
//! - [`outline`] lists the definitions, comments and strings of a text. It uses tree-sitter, within a [`Budget`],
//!   or a scanner for the C family, Perl and SQL.
//! - [`outline_rows()`] nests those definitions under their containers.
//! - [`highlight()`] lists the tokens that a page shows in colours.
//! - [`IdentifierRules`] finds the name at a position.
//! - [`StructuralPattern`] finds and rewrites code by its syntax tree.
//! - [`subwords`] splits identifiers into words.
//! - [`quarantine`] keeps a text that crashed a parser from being parsed again.
//! - [`secrets`] recognises credentials.
//!
//! To add a language, follow the steps in `language_table.rs`.

mod budget;
mod c_family;
mod comments_and_strings;
mod component;
mod definition;
mod detect;
mod extract;
mod grammar;
mod highlight;
mod identifiers;
mod kind;
mod language;
mod language_names;
mod language_row;
mod language_table;
mod matches;
mod nest;
pub mod notebook;
mod outline_rows;
mod parser;
pub mod quarantine;
mod recovery;
mod rewrite;
mod scanners;
pub mod secrets;
mod structural;
mod subwords;
mod syntax_tree;
mod thread_timer;

pub use budget::{Budget, OutlineError};
pub use c_family::for_each_c_token;
pub use definition::{Definition, Outline};
pub use detect::detect;
pub use extract::outline;
pub use highlight::{SnippetLexer, Token, TokenKind, highlight, write_highlighted};
pub use identifiers::IdentifierRules;
pub use kind::Kind;
pub use language::{
    Language, RelatedLanguages, find_language, has_file_namespaces, languages, module_unit,
};
pub use language_row::{Constructor, Declarations, ModuleUnit, NameResolution};
pub use language_table::RULES_VERSION;
pub use outline_rows::{OutlineRow, outline_rows};
pub use structural::{Edit, PatternReading, StructuralPattern};
pub use subwords::{Subword, starts_subword, subwords};
pub use syntax_tree::syntax_tree;
pub use thread_timer::ThreadTimer;
