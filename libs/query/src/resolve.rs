//! Turns the raw syntax tree into a query: decides case sensitivity and compiles the patterns.

use std::ops::Range;

use crate::{
    Atom, CaseMode, CommitFilter, Expr, Limits, Matcher, MatcherSyntax, Pattern, Query, QueryError,
    QueryErrorKind::{BadValue, Regex, TooLarge},
    cost::{Budget, LimitExceeded},
    matcher::MatcherError,
    pattern::BadRegex,
    raw::{RawAtom, RawExpr, RawMatcher, RawPattern, bad_regex},
    rewrite,
    scanner::RegexLiteral,
    settings::Settings,
};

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
            RawAtom::Property(filter) => Atom::Property(filter),
            RawAtom::Fact(filter) => Atom::Fact(filter),
            RawAtom::Repo(value) => Atom::Repo(self.matcher(value)?),
            RawAtom::File(value) => Atom::File(self.matcher(value)?),
            RawAtom::Branch(value) => Atom::Branch(self.matcher(value)?),
            RawAtom::Lang(lang) => Atom::Lang(lang),
            RawAtom::CommitField(field, value) => {
                Atom::Commit(CommitFilter::Field(field, self.matcher(value)?))
            }
            RawAtom::CommitTime(filter) => Atom::Commit(CommitFilter::Time(filter)),
        })
    }

    fn pattern(&mut self, raw: RawPattern) -> Result<Pattern, QueryError> {
        let (pattern, span) = match raw {
            RawPattern::Literal { text, span } => {
                (Pattern::from_literal(text, self.sensitive), span)
            }
            RawPattern::Regex { regex, literal } => {
                let within = self.budget.add_translation(regex.cost(), !self.sensitive);
                within.map_err(|exceeded| too_large(exceeded, literal.span.clone()))?;
                let pattern = Pattern::from_regex(&regex, self.sensitive)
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
