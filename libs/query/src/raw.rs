//! The raw syntax tree: a query as written, before its patterns are compiled.

use crate::{
    Field, LangFilter, Limits, MatcherSyntax, PropertyFilter, QueryError,
    QueryErrorKind::{Regex, TooLarge},
    fact_filter::FactFilter,
    pattern::{BadRegex, ParsedRegex},
    scanner::RegexLiteral,
    values::KindFilter,
};
use std::ops::Range;

/// A query as written, before settings are applied and patterns are compiled.
#[derive(Debug)]
pub(crate) enum RawExpr {
    And(Vec<RawExpr>),
    Or(Vec<RawExpr>),
    Not(Box<RawExpr>),
    Atom(RawAtom),
}

/// A condition as written.
#[derive(Debug)]
pub(crate) enum RawAtom {
    Text(RawPattern, Field),
    Sym(RawPattern, Vec<KindFilter>),
    /// A `symkind:` filter and its span. [`crate::rewrite::apply_settings`] moves it into the
    /// patterns that it restricts.
    SymKind(KindFilter, Range<usize>),
    Property(PropertyFilter),
    Fact(FactFilter),
    Repo(RawMatcher),
    File(RawMatcher),
    Branch(RawMatcher),
    Lang(LangFilter),
    CommitField(crate::CommitField, RawMatcher),
    CommitTime(crate::TimeFilter),
}

/// A pattern whose case sensitivity has not been decided yet.
#[derive(Debug)]
pub(crate) enum RawPattern {
    Literal { text: String, span: Range<usize> },
    Regex { regex: ParsedRegex, literal: RegexLiteral },
}

impl Default for RawPattern {
    fn default() -> Self {
        Self::Literal { text: String::new(), span: 0..0 }
    }
}

/// The value of a repository, path or branch filter.
#[derive(Debug)]
pub(crate) struct RawMatcher {
    pub value: RegexLiteral,
    pub syntax: MatcherSyntax,
    /// Whether the value also matches literally.
    pub literal_too: bool,
}

impl RawExpr {
    pub(crate) fn and(mut members: Vec<RawExpr>) -> Option<RawExpr> {
        if members.len() > 1 { Some(RawExpr::And(members)) } else { members.pop() }
    }

    pub(crate) fn or(mut members: Vec<RawExpr>) -> Option<RawExpr> {
        if members.len() > 1 { Some(RawExpr::Or(members)) } else { members.pop() }
    }

    pub(crate) fn any_pattern(&self, test: &impl Fn(&RawPattern) -> bool) -> bool {
        match self {
            RawExpr::And(members) | RawExpr::Or(members) => {
                members.iter().any(|member| member.any_pattern(test))
            }
            RawExpr::Not(inner) => inner.any_pattern(test),
            RawExpr::Atom(RawAtom::Text(pattern, _) | RawAtom::Sym(pattern, _)) => test(pattern),
            RawExpr::Atom(_) => false,
        }
    }
}

impl RawPattern {
    pub(crate) fn regex(literal: RegexLiteral, limits: &Limits) -> Result<Self, QueryError> {
        let regex = ParsedRegex::parse(literal.source.clone(), limits)
            .map_err(|error| bad_regex(&error, &literal))?;
        Ok(Self::Regex { regex, literal })
    }

    pub(crate) fn has_upper(&self) -> bool {
        match self {
            Self::Literal { text, .. } => text.chars().any(char::is_uppercase),
            Self::Regex { regex, .. } => regex.has_upper(),
        }
    }
}

pub(crate) fn bad_regex(error: &BadRegex, literal: &RegexLiteral) -> QueryError {
    let kind = if error.too_deep { TooLarge } else { Regex };
    let message = format!("invalid regular expression: {}", error.message);
    let span = literal.place(marked(&error.span, &literal.source));
    QueryError::new(kind, span, message)
        .hint("put the text in quotes to search for it literally; use \\/ for a slash in a regex")
}

/// Returns the span, widened to one character if it is empty.
fn marked(span: &Range<usize>, source: &str) -> Range<usize> {
    let next = source.get(span.start..).and_then(|rest| rest.chars().next());
    let len = next.map_or(0, char::len_utf8);
    span.start..span.end.max(span.start + len)
}
