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

mod c_family;
mod comments_and_strings;
mod component;
mod detect;
mod extract;
mod grammar;
mod highlight;
mod identifiers;
mod kind;
mod language;
mod languages;
mod matches;
mod nest;
pub mod notebook;
mod outline_rows;
mod parser;
pub mod quarantine;
mod recovery;
mod rewrite;
mod rules;
mod scanners;
pub mod secrets;
mod structural;
mod subwords;
mod syntax_tree;
mod thread_timer;

pub use detect::detect;
pub use extract::{Budget, Definition, Outline, OutlineError, outline};
pub use highlight::{Token, TokenKind, highlight};
pub use identifiers::IdentifierRules;
pub use kind::Kind;
pub use language::{Language, find_language, languages};
pub use outline_rows::{OutlineRow, outline_rows};
pub use rules::RULES_VERSION;
pub use structural::{Edit, PatternReading, StructuralPattern};
pub use subwords::{Subword, starts_subword, subwords};
pub use syntax_tree::syntax_tree;
