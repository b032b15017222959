//! A recursive descent parser, with one `Parser` method per grammar rule.
//!
//! ```text
//! disjunction := conjunction { "or" conjunction }
//! conjunction := term { [ "and" ] term }
//! term        := ( "not" | "-" ) term | "(" disjunction ")" | filter | pattern
//! filter      := name ":" value                 e.g. file:*.rs; no spaces around the colon
//! pattern     := word | '"' text '"' | "/" regular expression "/"
//! ```
//!
//! See `docs/reference/query.md` for the full grammar and the values of each filter.

mod filters;

use std::ops::Range;

use crate::{
    Fact, FactFilter, Field, Limits, Query, QueryError,
    QueryErrorKind::{BadValue, Empty, Syntax, TooLarge},
    raw::{RawAtom, RawExpr, RawPattern},
    resolve::resolve,
    scanner::{Keyword, Scanner},
    settings::Settings,
};

/// Parses a query and compiles its patterns.
///
/// | query | finds files that |
/// |---|---|
/// | `parse_config` | have this word in their content or path |
/// | `"return nil, err"` | contain exactly this text |
/// | `/fn\s+\w+_config/` | match this regex |
/// | `parse config` | contain both words |
/// | `parse (config or settings)` | contain the first word and either of the others |
/// | `parse -test` | contain the first word but not the second |
/// | `parse file:*.go lang:go` | contain the word, and match the path and language |
/// | `sym:^parse$` | define this symbol |
///
/// # Examples
///
/// A query prints in canonical form, which shows how the text was parsed:
///
/// ```
/// use ax_query::{Limits, parse};
///
/// let read = |text: &str| parse(text, &Limits::default()).map(|query| query.to_string());
/// assert_eq!(read("parse and not test")?, "parse -test");
/// assert_eq!(read("(a or b) c")?, "(a or b) c"); // `and` binds tighter than `or`
/// assert_eq!(read("l:rust sym:^parse$")?, "lang:rust sym:/^parse$/");
/// assert_eq!(read("a->b")?, "\"a->b\""); // most code needs no quotes
/// # Ok::<(), ax_query::QueryError>(())
/// ```
///
/// A parsed query is a tree, and an error carries the span of the offending text:
///
/// ```
/// use ax_query::{Atom, Expr, Limits, parse};
///
/// let query = parse("kmalloc -file:*.md", &Limits::default())?;
/// let Expr::And(members) = &query.expr else { panic!("expected a conjunction") };
/// assert!(matches!(&members[0], Expr::Atom(Atom::Text { .. })));
/// assert!(matches!(&members[1], Expr::Not(_)));
///
/// let text = "kmalloc lnag:c";
/// let error = parse(text, &Limits::default()).expect_err("there is no such filter");
/// assert_eq!(&text[error.span.clone()], "lnag");
/// assert!(error.hint.starts_with("did you mean lang:"));
/// # Ok::<(), ax_query::QueryError>(())
/// ```
///
/// # Errors
///
/// Fails if the text has a syntax error or an invalid regex, has nothing to search for, or exceeds
/// a limit. The error includes the position and a suggested fix.
pub fn parse(text: &str, limits: &Limits) -> Result<Query, QueryError> {
    if text.len() > limits.max_bytes {
        return Err(too_long(text.len(), limits));
    }
    if crate::history::mentions_history(text) {
        let query = parse_as(text, limits, true)?;
        if query.shape.history.is_some() {
            return Ok(query);
        }
    }
    parse_as(text, limits, false)
}

fn parse_as(text: &str, limits: &Limits, is_history: bool) -> Result<Query, QueryError> {
    let mut parser = Parser {
        scanner: Scanner::new(text),
        limits,
        depth: 0,
        num_atoms: 0,
        settings: Settings::default(),
        is_history,
        history_conflict: None,
    };
    let expr = parser.disjunction()?;
    if let Some(')') = parser.scanner.peek() {
        let at = parser.scanner.pos;
        return Err(QueryError::new(Syntax, at..at + 1, "unmatched closing parenthesis")
            .hint("remove it, or put the text in quotes: \")\""));
    }
    if let Some(error) = parser.history_conflict.filter(|_| parser.settings.is_history()) {
        return Err(error);
    }
    // `type:commit` alone lists the newest commits.
    let every = || RawExpr::Atom(RawAtom::Fact(FactFilter { fact: Fact::Archived, wanted: None }));
    let Some(expr) = expr.or_else(|| parser.settings.is_history().then(every)) else {
        return Err(QueryError::new(Empty, 0..text.len(), "the query has nothing to search for")
            .hint("enter a word, a \"phrase\", a /regex/ or a filter such as file:*.rs"));
    };
    resolve(expr, parser.settings, limits)?.check_subject(0..text.len())
}

fn too_long(num_bytes: usize, limits: &Limits) -> QueryError {
    let message = format!("the query is {num_bytes} bytes long; the limit is {}", limits.max_bytes);
    QueryError::new(TooLarge, 0..0, message).hint("search for a shorter part of the text")
}

struct Parser<'a> {
    scanner: Scanner<'a>,
    limits: &'a Limits,
    depth: usize,
    num_atoms: usize,
    settings: Settings,
    /// Whether filters such as `author:` are recognised.
    is_history: bool,
    /// The error for the first term that a history search does not support.
    history_conflict: Option<QueryError>,
}

/// A subexpression, or `None` if it consists only of query-wide settings.
type Part = Option<RawExpr>;

impl<'a> Parser<'a> {
    fn disjunction(&mut self) -> Result<Part, QueryError> {
        let mut members = vec![self.conjunction()?];
        while let Some((operator, Keyword::Or)) = self.take_keyword(Keyword::Or) {
            members.push(self.conjunction()?);
            if members[members.len() - 2..].iter().any(Option::is_none) {
                return Err(lone_operator(operator, "or"));
            }
        }
        Ok(RawExpr::or(members.into_iter().flatten().collect()))
    }

    fn conjunction(&mut self) -> Result<Part, QueryError> {
        let mut members = Vec::new();
        loop {
            if let Some((operator, _)) = self.take_keyword(Keyword::And)
                && (members.is_empty() || self.at_end())
            {
                return Err(lone_operator(operator, "and"));
            }
            if self.at_end() {
                return Ok(RawExpr::and(members));
            }
            members.extend(self.term()?);
        }
    }

    /// Checks whether the current conjunction has no more terms.
    fn at_end(&mut self) -> bool {
        self.scanner.skip_space();
        matches!(self.scanner.peek(), None | Some(')'))
            || matches!(self.scanner.keyword(), Some((Keyword::Or | Keyword::And, _)))
    }

    fn take_keyword(&mut self, wanted: Keyword) -> Option<(Range<usize>, Keyword)> {
        self.scanner.skip_space();
        let (keyword, len) = self.scanner.keyword().filter(|(keyword, _)| *keyword == wanted)?;
        let start = self.scanner.pos;
        self.scanner.pos += len;
        Some((start..start + len, keyword))
    }

    fn term(&mut self) -> Result<Part, QueryError> {
        if let Some((operator, _)) = self.take_keyword(Keyword::Not) {
            if self.at_end() {
                return Err(lone_operator(operator, "not"));
            }
            return self.negated(operator);
        }
        if self.scanner.at_negation() {
            let start = self.scanner.pos;
            self.scanner.pos += 1;
            return self.negated(start..start + 1);
        }
        match self.scanner.peek() {
            Some('(') => self.group(),
            _ => self.atom(),
        }
    }

    fn negated(&mut self, operator: Range<usize>) -> Result<Part, QueryError> {
        self.enter(&operator)?;
        let inner = self.term()?;
        self.depth -= 1;
        match inner {
            Some(RawExpr::Atom(RawAtom::Fact(filter))) if filter.wanted.is_none() => {
                Err(negates_nothing(operator.start..self.scanner.pos, filter))
            }
            Some(inner) => Ok(Some(RawExpr::Not(Box::new(inner)))),
            None => Err(QueryError::new(Syntax, operator, "a setting cannot be negated").hint(
                "settings such as case: and type: apply to the whole query; use a different \
                 value instead",
            )),
        }
    }

    fn group(&mut self) -> Result<Part, QueryError> {
        let open = self.scanner.pos..self.scanner.pos + 1;
        self.enter(&open)?;
        self.scanner.pos += 1;
        let before = self.num_atoms;
        let inner = self.disjunction()?;
        if self.scanner.peek() != Some(')') {
            return Err(QueryError::new(Syntax, open, "this parenthesis is not closed")
                .hint("close it with ), or put the text in quotes: \"(\""));
        }
        self.scanner.pos += 1;
        self.depth -= 1;
        if self.num_atoms == before {
            let span = open.start..self.scanner.pos;
            return Err(QueryError::new(Syntax, span, "these parentheses are empty")
                .hint("remove them, or put the text in quotes: \"()\""));
        }
        Ok(inner)
    }

    fn enter(&mut self, at: &Range<usize>) -> Result<(), QueryError> {
        self.depth += 1;
        if self.depth <= self.limits.max_depth {
            return Ok(());
        }
        let message =
            format!("the query is nested more than {} levels deep", self.limits.max_depth);
        Err(QueryError::new(TooLarge, at.clone(), message).hint("use fewer parentheses"))
    }

    fn atom(&mut self) -> Result<Part, QueryError> {
        let start = self.scanner.pos;
        let part = match self.next_filter()? {
            Some((filter, name)) => self.filter(filter, name)?,
            None => Some(RawAtom::Text(self.pattern()?, Field::Either)),
        };
        self.num_atoms += 1;
        if self.num_atoms <= self.limits.max_atoms {
            return Ok(part.map(RawExpr::Atom));
        }
        let message = format!("the query has more than {} terms", self.limits.max_atoms);
        Err(QueryError::new(TooLarge, start..self.scanner.pos, message)
            .hint("combine alternatives into one /regex/"))
    }

    fn pattern(&mut self) -> Result<RawPattern, QueryError> {
        if self.scanner.at_regex() {
            return RawPattern::regex(self.scanner.regex()?, self.limits);
        }
        let (text, span) = self.plain()?;
        if text.is_empty() {
            return Err(QueryError::new(Syntax, span, "the quoted string is empty")
                .hint("remove the quotes, or use \\\" to search for a quote character"));
        }
        Ok(RawPattern::Literal { text, span })
    }

    /// Reads a quoted string or a word, and unescapes it.
    fn plain(&mut self) -> Result<(String, Range<usize>), QueryError> {
        if self.scanner.at_quote() {
            return self.scanner.quoted();
        }
        let word = self.scanner.word();
        Ok((word.text, word.span))
    }
}

/// Returns the error for negating a condition that is always true.
fn negates_nothing(span: Range<usize>, filter: FactFilter) -> QueryError {
    let message = format!("{filter} matches every repository, so its negation matches nothing");
    let hint = match filter.fact {
        Fact::Archived => {
            "use archived:no to exclude archived repositories, or archived:only to select them"
        }
        Fact::Fork => "use fork:no to exclude forks, or fork:only to select them",
        Fact::Public => {
            "use public:no to exclude public repositories, or public:yes to select them"
        }
    };
    QueryError::new(BadValue, span, message).hint(hint)
}

fn lone_operator(span: Range<usize>, name: &str) -> QueryError {
    let message = match name {
        "not" => "`not` needs a search term after it".to_owned(),
        _ => format!("`{name}` needs a search term on both sides"),
    };
    QueryError::new(Syntax, span, message)
        .hint(format!("to search for the word, put it in quotes: \"{name}\""))
}
