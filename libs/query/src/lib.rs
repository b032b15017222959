//! The query language: parses text into a syntax tree, and plans n-gram lookups.
//!
//! The main entry point is [`parse`], which returns a [`Query`] whose patterns are already compiled
//! to regex syntax trees ([`Pattern::hir`]). The pure planner [`grams::plan`] turns such a tree
//! into a trigram formula. Resolving language names, listing files and executing plans are left to
//! `ax-syntax` and `ax-engine`.

mod ast;
mod automaton_size;
mod choice;
mod compose;
mod cost;
mod display;
mod error;
mod fact_filter;
mod filter;
mod glob;
pub mod grams;
mod history;
mod label_filter;
mod limits;
mod matcher;
mod mode;
mod name_value;
mod output_options;
mod owners;
mod parser;
mod pattern;
mod property;
mod qualified_name;
mod quote;
mod raw;
mod repository_scope;
mod resolve;
mod revision;
mod rewrite;
mod scanner;
mod sets;
mod settings;
mod span;
mod suggestions;
mod unsupported;
mod values;

pub use ast::{Atom, CaseMode, Expr, Field, LangFilter, Query};
pub use error::{QueryError, QueryErrorKind};
pub use fact_filter::{Fact, FactFilter};
pub use filter::{Completion, Filter, FilterRow, SearchMode, Setting, nearest};
pub use history::{CommitField, CommitFilter, HistoryScope, TimeFilter, mentions_history};
pub use label_filter::LabelFilter;
pub use limits::Limits;
pub use matcher::{Matcher, MatcherSyntax};
pub use mode::Mode;
pub use output_options::{Count, OutputOptions, Select, Sort, Spanned};
pub use owners::{
    CODEOWNERS_PATHS, CodeownersLocation, OwnerFilter, omits_owner_rules, owner_rules,
    owners_of_paths,
};
pub use parser::parse;
pub use pattern::{Pattern, PatternSyntax};
pub use property::PropertyFilter;
pub use qualified_name::QualifiedName;
pub use revision::{Revision, RevisionFilter, RevisionTerm};
pub use sets::is_set_name;
pub use span::QuerySpan;
pub use suggestions::{
    Interpretation, Location, Suggestion, as_question, conditions, corrections, interpret,
    location, relaxed,
};
pub use values::{KindFilter, SizeRange};
