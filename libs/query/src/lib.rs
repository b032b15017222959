//! The query language: text to syntax tree to n-gram plan. The main entry is [`parse`], which gives a
//! [`Query`] whose patterns are already compiled to the regex syntax tree ([`Pattern::hir`]), and the
//! pure planner [`grams::plan`], which turns such a tree into a formula over trigrams. What a language
//! name means, which files exist and how a plan is run are left to `ax-syntax` and `ax-engine`.

mod ast;
mod automaton_size;
mod compose;
mod cost;
mod display;
mod error;
mod fact_filter;
mod filter;
mod glob;
pub mod grams;
mod label_filter;
mod limits;
mod matcher;
mod name_value;
mod output_options;
mod parser;
mod pattern;
mod resolve;
mod rewrite;
mod scanner;
mod settings;
mod suggestions;
mod unsupported;
mod values;

pub use ast::{Atom, CaseMode, Expr, Field, LangFilter, Query, QuerySpan};
pub use error::{QueryError, QueryErrorKind};
pub use fact_filter::{Fact, FactFilter};
pub use filter::nearest;
pub use label_filter::LabelFilter;
pub use limits::Limits;
pub use matcher::{Matcher, MatcherSyntax};
pub use output_options::{Count, OutputOptions, Select, Sort, Spanned};
pub use parser::parse;
pub use pattern::{Pattern, PatternSyntax};
pub use suggestions::{
    Interpretation, Location, Suggestion, conditions, corrections, interpret, location, relaxed,
};
pub use values::{KindFilter, SizeRange};
