//! Turns the raw syntax tree into a query: decides case sensitivity and compiles the patterns.

use std::ops::Range;

use crate::QueryErrorKind::{BadValue, Regex, TooLarge};
use crate::cost::{Budget, LimitExceeded};
use crate::fact_filter::FactFilter;
use crate::matcher::MatcherError;
use crate::pattern::{BadRegex, ParsedRegex};
use crate::scanner::RegexLiteral;
use crate::settings::Settings;
use crate::values::{KindFilter, SizeRange};
use crate::{Atom, CaseMode, Expr, Field, LangFilter, Limits, Matcher, MatcherSyntax, Pattern};
use crate::{LabelFilter, Query, QueryError, rewrite};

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
    /// A `symkind:` filter and its span. [`rewrite::apply_settings`] moves it into the patterns
    /// that it restricts.
    SymKind(KindFilter, Range<usize>),
    Size(SizeRange),
    Fact(FactFilter),
    Label(LabelFilter),
    Repo(RawMatcher),
    File(RawMatcher),
    Branch(RawMatcher),
    Lang(LangFilter),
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

    fn any_pattern(&self, test: &impl Fn(&RawPattern) -> bool) -> bool {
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

    fn has_upper(&self) -> bool {
        match self {
            Self::Literal { text, .. } => text.chars().any(char::is_uppercase),
            Self::Regex { regex, .. } => regex.has_upper(),
        }
    }
}

/// Applies the settings and compiles the patterns.
pub(crate) fn resolve(
    expr: RawExpr,
    settings: Settings,
    limits: &Limits,
) -> Result<Query, QueryError> {
    let settings = settings.resolve()?;
    let expr = rewrite::apply_settings(expr, &settings, limits)?;
    let forced = match settings.case {
        CaseMode::Yes => Some(true),
        CaseMode::No => Some(false),
        CaseMode::Auto => None,
    };
    let sensitive = forced.unwrap_or_else(|| expr.any_pattern(&RawPattern::has_upper));
    let mut resolver = Resolver { forced, sensitive, budget: Budget::new(limits) };
    Ok(Query { expr: resolver.expr(expr)?, case: settings.case, shape: settings.shape })
}

struct Resolver<'a> {
    /// The value of `case:`, or `None` for `auto`.
    forced: Option<bool>,
    /// Whether text and `sym:` patterns are case-sensitive.
    sensitive: bool,
    /// The budget shared by all patterns.
    budget: Budget<'a>,
}

impl Resolver<'_> {
    fn expr(&mut self, raw: RawExpr) -> Result<Expr, QueryError> {
        Ok(match raw {
            // Moving a `symkind:` into its pattern can leave a conjunction with one operand.
            RawExpr::And(mut members) if members.len() == 1 => self.expr(members.remove(0))?,
            RawExpr::And(members) => Expr::And(self.exprs(members, Expr::into_conjuncts)?),
            RawExpr::Or(members) => Expr::Or(self.exprs(members, Expr::into_disjuncts)?),
            RawExpr::Not(inner) => match *inner {
                RawExpr::Atom(RawAtom::SymKind(_, span)) => return Err(negated_kind(span)),
                inner => self.expr(inner)?.negate(),
            },
            RawExpr::Atom(atom) => Expr::Atom(self.atom(atom)?),
        })
    }

    /// Resolves the operands. `flatten` inlines any operand that is of the same kind as its parent.
    fn exprs(
        &mut self,
        members: Vec<RawExpr>,
        flatten: fn(Expr) -> Vec<Expr>,
    ) -> Result<Vec<Expr>, QueryError> {
        let mut flat = Vec::with_capacity(members.len());
        for member in members {
            flat.extend(flatten(self.expr(member)?));
        }
        Ok(flat)
    }

    fn atom(&mut self, raw: RawAtom) -> Result<Atom, QueryError> {
        Ok(match raw {
            RawAtom::Text(pattern, field) => Atom::Text { pattern: self.pattern(pattern)?, field },
            RawAtom::Sym(pattern, kinds) => Atom::Sym { pattern: self.pattern(pattern)?, kinds },
            RawAtom::SymKind(_, span) => return Err(lonely_kind(span)),
            RawAtom::Size(range) => Atom::Size(range),
            RawAtom::Fact(filter) => Atom::Fact(filter),
            RawAtom::Label(filter) => Atom::Label(filter),
            RawAtom::Repo(value) => Atom::Repo(self.matcher(value)?),
            RawAtom::File(value) => Atom::File(self.matcher(value)?),
            RawAtom::Branch(value) => Atom::Branch(self.matcher(value)?),
            RawAtom::Lang(lang) => Atom::Lang(lang),
        })
    }

    fn pattern(&mut self, raw: RawPattern) -> Result<Pattern, QueryError> {
        let (pattern, span) = match raw {
            RawPattern::Literal { text, span } => (Pattern::of_literal(text, self.sensitive), span),
            RawPattern::Regex { regex, literal } => {
                let within = self.budget.add_translation(regex.cost(), !self.sensitive);
                within.map_err(|exceeded| too_large(exceeded, literal.span.clone()))?;
                let pattern = Pattern::of_regex(&regex, self.sensitive)
                    .map_err(|error| bad_regex(&error, &literal))?;
                (pattern, literal.span)
            }
        };
        self.budget.add_states(pattern.hir()).map_err(|exceeded| too_large(exceeded, span))?;
        Ok(pattern)
    }

    fn matcher(&mut self, raw: RawMatcher) -> Result<Matcher, QueryError> {
        let RawMatcher { value, syntax, literal_too } = raw;
        if value.source.is_empty() {
            return Err(QueryError::new(BadValue, value.span, "this filter has no value")
                .hint("remove the filter, or give it a name, a glob or a /regex/"));
        }
        Matcher::new(value.source.clone(), syntax, literal_too, self.forced, &mut self.budget)
            .map_err(|error| bad_matcher(&error, &value, syntax))
    }
}

fn lonely_kind(span: Range<usize>) -> QueryError {
    QueryError::new(BadValue, span, "symkind: requires an accompanying sym: filter")
        .hint("use them together, as in sym:main symkind:function")
}

fn negated_kind(span: Range<usize>) -> QueryError {
    QueryError::new(BadValue, span, "symkind: cannot be negated")
        .hint("list the kinds that you want, as in sym:main symkind:struct,enum")
}

fn too_large(exceeded: LimitExceeded, span: Range<usize>) -> QueryError {
    let (message, hint) = match exceeded {
        LimitExceeded::Classes => (
            "the query has too many Unicode classes such as \\w and \\pL",
            "use a repetition count, as in \\w{3}, or an ASCII class such as [a-z]",
        ),
        LimitExceeded::ClassSteps => (
            "the query's bracketed character classes are too large",
            "use smaller classes, add case:yes, or replace [\\s\\S] with (?s:.)",
        ),
        LimitExceeded::RegexStates => (
            "this regular expression is too large",
            "use smaller counts in {…}, or add (?-u) to restrict \\w to ASCII",
        ),
        LimitExceeded::States => (
            "the combined size of the query's patterns is too large",
            "remove some patterns, or split them across several queries",
        ),
    };
    QueryError::new(TooLarge, span, message).hint(hint)
}

fn bad_matcher(error: &MatcherError, value: &RegexLiteral, syntax: MatcherSyntax) -> QueryError {
    match error {
        // The error's span refers to the generated regex, so mark the whole glob instead.
        MatcherError::Regex(BadRegex { message, too_deep, .. })
            if syntax == MatcherSyntax::Glob =>
        {
            let (span, message) = (0..value.source.len(), message.clone());
            bad_regex(&BadRegex { span, message, too_deep: *too_deep }, value)
        }
        MatcherError::Regex(error) => bad_regex(error, value),
        MatcherError::TooLarge(exceeded) => too_large(*exceeded, value.span.clone()),
        MatcherError::Glob(error) => {
            QueryError::new(Regex, value.place(error.at..error.at + 1), error.message)
                .hint("close it, or put the name in quotes")
        }
    }
}

fn bad_regex(error: &BadRegex, literal: &RegexLiteral) -> QueryError {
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
