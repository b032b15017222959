//! Turns the tree as written into a query: decides whether case counts, and compiles the patterns.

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

/// A query as it is written: before its settings are applied and its patterns compiled.
#[derive(Debug)]
pub(crate) enum RawExpr {
    And(Vec<RawExpr>),
    Or(Vec<RawExpr>),
    Not(Box<RawExpr>),
    Atom(RawAtom),
}

/// A condition as it is written.
#[derive(Debug)]
pub(crate) enum RawAtom {
    Text(RawPattern, Field),
    Sym(RawPattern, Vec<KindFilter>),
    /// With its place. [`rewrite::apply_settings`] moves it into the patterns that it restricts.
    SymKind(KindFilter, Range<usize>),
    Size(SizeRange),
    Fact(FactFilter),
    Label(LabelFilter),
    Repo(RawMatcher),
    File(RawMatcher),
    Branch(RawMatcher),
    Lang(LangFilter),
}

/// A pattern before it is known whether case counts.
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

/// The value of a filter on names.
#[derive(Debug)]
pub(crate) struct RawMatcher {
    pub value: RegexLiteral,
    pub syntax: MatcherSyntax,
    /// Also matches the value as it stands.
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
    /// The value of `case:`; none for `auto`.
    forced: Option<bool>,
    /// Whether case counts in text and `sym:` patterns.
    sensitive: bool,
    /// The limits of all patterns together.
    budget: Budget<'a>,
}

impl Resolver<'_> {
    fn expr(&mut self, raw: RawExpr) -> Result<Expr, QueryError> {
        Ok(match raw {
            // a `symkind:` that was moved into its pattern leaves a conjunction of one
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

    /// The members; `flatten` replaces a member of the same kind as its parent by its own members.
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
                .hint("remove the filter, or write a name, a glob or a /regex/"));
        }
        Matcher::new(value.source.clone(), syntax, literal_too, self.forced, &mut self.budget)
            .map_err(|error| bad_matcher(&error, &value, syntax))
    }
}

fn lonely_kind(span: Range<usize>) -> QueryError {
    QueryError::new(BadValue, span, "symkind: has no sym: beside it that it could restrict")
        .hint("write them together, as in sym:main symkind:function")
}

fn negated_kind(span: Range<usize>) -> QueryError {
    QueryError::new(BadValue, span, "symkind: cannot be negated")
        .hint("name the kinds that are wanted, as in sym:main symkind:struct,enum")
}

fn too_large(exceeded: LimitExceeded, span: Range<usize>) -> QueryError {
    let (message, hint) = match exceeded {
        LimitExceeded::Classes => (
            "with this regular expression, the query has too many classes such as \\w and \\pL",
            "count instead of repeating, as in \\w{3}, or name ASCII letters only, as in [a-z]",
        ),
        LimitExceeded::ClassSteps => (
            "with this regular expression, the classes in brackets become too large",
            "list fewer characters; case:yes makes classes smaller, and so does one . for [\\s\\S]",
        ),
        LimitExceeded::RegexStates => (
            "this regular expression becomes too large",
            "use smaller counts in {…}, or \\w with (?-u) for ASCII letters only",
        ),
        LimitExceeded::States => (
            "the patterns of the query are too large together",
            "leave some out, or ask for them in a second query",
        ),
    };
    QueryError::new(TooLarge, span, message).hint(hint)
}

fn bad_matcher(error: &MatcherError, value: &RegexLiteral, syntax: MatcherSyntax) -> QueryError {
    match error {
        // its places are those of the expression that the glob became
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
    let message = format!("regular expression: {}", error.message);
    let span = literal.place(marked(&error.span, &literal.source));
    QueryError::new(kind, span, message).hint(
        "put the text in quotes to search for it as it stands; write \\/ for a slash in a regex",
    )
}

/// The span, or the character at it where it is empty.
fn marked(span: &Range<usize>, source: &str) -> Range<usize> {
    let next = source.get(span.start..).and_then(|rest| rest.chars().next());
    let len = next.map_or(0, char::len_utf8);
    span.start..span.end.max(span.start + len)
}
