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

mod history;

use std::ops::Range;

use crate::{
    Field, LabelFilter, LangFilter, Limits, OwnerFilter, Query, QueryError,
    QueryErrorKind::{BadValue, Empty, Syntax, TooLarge, Unavailable, UnknownFilter},
    choice::{ValueSpans, out_of_range},
    fact_filter::{self, Fact, FactFilter, FactValues},
    filter::{Filter, Setting, nearest_name},
    name_value,
    raw::{RawAtom, RawExpr, RawPattern},
    resolve::resolve,
    scanner::{Keyword, RegexLiteral, Scanner, Word},
    sets,
    settings::{Settings, no_kind},
    unsupported,
    values::{KindFilter, SizeRange},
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
        let of_commit = self.commit_filter()?;
        let part = match self.scanner.filter_name() {
            _ if of_commit.is_some() => of_commit,
            Some(name) if sets::is_at(&self.scanner, name) => Some(sets::read(&mut self.scanner)),
            Some(name) if OwnerFilter::is_next(&self.scanner, name) => {
                Some(RawExpr::Atom(RawAtom::Owner(OwnerFilter::read(&mut self.scanner)?)))
            }
            Some(name) if self.is_filter(name)? => self.filter(name)?,
            _ => Some(self.text(Field::Either)?),
        };
        if self.history_conflict.is_none()
            && let Some(term) = &part
        {
            self.history_conflict = history::conflict(term, start..self.scanner.pos);
        }
        self.num_atoms += 1;
        if self.num_atoms <= self.limits.max_atoms {
            return Ok(part);
        }
        let message = format!("the query has more than {} terms", self.limits.max_atoms);
        Err(QueryError::new(TooLarge, start..self.scanner.pos, message)
            .hint("combine alternatives into one /regex/"))
    }

    /// Checks whether `name:` starts a filter. Strings such as `TODO:` and URLs are plain text.
    fn is_filter(&self, name: &str) -> Result<bool, QueryError> {
        let after = self.scanner.rest()[name.len() + 1..].chars().next();
        let has_value = after.is_some_and(|c| !c.is_whitespace() && c != ')');
        if let Some(filter) = Filter::find(name) {
            return Ok(has_value || !filter.is_text_without_value());
        }
        if !has_value || after == Some('/') {
            return Ok(false);
        }
        let span = self.scanner.pos..self.scanner.pos + name.len();
        if let Some((why, hint)) =
            unsupported::find_filter(name, &self.scanner.rest()[name.len() + 1..])
        {
            let message = format!("the {name}: filter is not supported: {why}");
            return Err(QueryError::new(Unavailable, span, message).hint(hint));
        }
        let error = QueryError::new(UnknownFilter, span, format!("unknown filter {name}:"));
        Err(error.hint(match nearest_name(name) {
            Some(known) => {
                format!("did you mean {known}: ? To search for the text, put it in quotes")
            }
            None => "to search for the text, put it in quotes".to_owned(),
        }))
    }

    fn filter(&mut self, name: &str) -> Result<Part, QueryError> {
        let start = self.scanner.pos;
        let filter = Filter::find(name).unwrap_or(Filter::Content);
        self.scanner.pos += name.len() + 1;
        if self.scanner.peek().is_none_or(|c| c.is_whitespace() || c == ')') {
            let message = format!("{}: has no value", filter.name());
            return Err(QueryError::new(BadValue, start..self.scanner.pos, message)
                .hint(format!("omit the space after the colon, as in {}", filter.example())));
        }
        let atom = match filter {
            Filter::Content => return self.text(Field::Content).map(Some),
            Filter::Sym => RawAtom::Sym(self.name_pattern()?, Vec::new()),
            Filter::SymKind => self.kinds(start)?,
            Filter::Size => self.size()?,
            Filter::Label => RawAtom::Label(self.label(name)?),
            Filter::Archived => self.fact(filter, fact_filter::ARCHIVED, start)?,
            Filter::Fork => self.fact(filter, fact_filter::FORK, start)?,
            Filter::Public => self.fact(filter, fact_filter::PUBLIC, start)?,
            Filter::Visibility => self.fact(filter, fact_filter::VISIBILITY, start)?,
            Filter::Repo => RawAtom::Repo(name_value::read(&mut self.scanner, filter)?),
            Filter::File => RawAtom::File(name_value::read_path(&mut self.scanner, name)?),
            Filter::Branch => RawAtom::Branch(name_value::read(&mut self.scanner, filter)?),
            Filter::Lang => RawAtom::Lang(self.lang()?),
            Filter::Setting(setting) => return self.setting(setting, start).map(|()| None),
        };
        Ok(Some(RawExpr::Atom(atom)))
    }

    fn text(&mut self, field: Field) -> Result<RawExpr, QueryError> {
        let pattern = match field {
            Field::Content => self.value_pattern()?,
            Field::Either => self.pattern()?,
        };
        Ok(RawExpr::Atom(RawAtom::Text(pattern, field)))
    }

    /// Parses a pattern that directly follows a filter's colon. Here a slash followed by whitespace
    /// starts a regex. Elsewhere it is text, as in a division.
    fn value_pattern(&mut self) -> Result<RawPattern, QueryError> {
        if self.scanner.at_spaced_regex() {
            return RawPattern::regex(self.scanner.regex()?, self.limits);
        }
        self.pattern()
    }

    /// Parses a symbol pattern. A bare word may use `^` and `$` as anchors, as in search engines
    /// that treat every pattern as a regex.
    fn name_pattern(&mut self) -> Result<RawPattern, QueryError> {
        if self.scanner.at_spaced_regex() || self.scanner.at_regex() {
            return self.value_pattern();
        }
        if self.scanner.at_quote() {
            return self.pattern();
        }
        let Word { raw, text, span } = self.scanner.word();
        if [".*", ".+", "|"].iter().any(|part| raw.contains(part)) {
            // Symbol names never contain these, and other engines treat them as regex syntax.
            return RawPattern::regex(RegexLiteral::from_raw(raw, span.start), self.limits);
        }
        let Some((core, regex)) = anchored(raw, &text) else {
            return Ok(RawPattern::Literal { text, span });
        };
        if core.is_empty() {
            return Err(QueryError::new(
                BadValue,
                span,
                "the symbol name is missing; only ^ or $ was given",
            )
            .hint("use sym:^main$ to match an exact name, or sym:/./ to match any symbol"));
        }
        RawPattern::regex(RegexLiteral::plain(regex, span), self.limits)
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

    fn lang(&mut self) -> Result<LangFilter, QueryError> {
        let (name, span) = self.plain()?;
        if name.is_empty() {
            return Err(
                QueryError::new(BadValue, span, "lang: has no value").hint(Filter::Lang.example())
            );
        }
        Ok(LangFilter { name, place: span.into() })
    }

    /// Parses a label filter. A trailing `*` in a bare word makes it a prefix match.
    fn label(&mut self, name: &str) -> Result<LabelFilter, QueryError> {
        if !self.scanner.at_quote() {
            let Word { raw, mut text, .. } = self.scanner.word();
            let is_prefix = raw.strip_suffix('*').is_some_and(|before| !ends_in_escape(before));
            text.truncate(text.len() - usize::from(is_prefix));
            return Ok(LabelFilter::new(name, text, is_prefix));
        }
        match self.scanner.quoted()? {
            (text, span) if text.is_empty() => {
                let error = QueryError::new(BadValue, span, format!("{name}: has no value"));
                Err(error.hint(format!("use {name}:* to match any value")))
            }
            (text, _) => Ok(LabelFilter::new(name, text, false)),
        }
    }

    fn kinds(&mut self, start: usize) -> Result<RawAtom, QueryError> {
        let (value, span) = self.plain()?;
        let kinds = KindFilter::parse(&value, span.clone().into()).ok_or_else(|| no_kind(span))?;
        Ok(RawAtom::SymKind(kinds, start..self.scanner.pos))
    }

    fn size(&mut self) -> Result<RawAtom, QueryError> {
        let (value, span) = self.plain()?;
        let accepted = "a size or a non-empty range, such as >10k, <=2m or 1k..5k";
        let range = SizeRange::parse(&value);
        range.map(RawAtom::Size).ok_or_else(|| out_of_range(Filter::Size, accepted, &span))
    }

    fn fact(
        &mut self,
        filter: Filter,
        known: FactValues,
        start: usize,
    ) -> Result<RawAtom, QueryError> {
        let (text, value) = self.plain()?;
        let places = ValueSpans { whole: start..self.scanner.pos, value };
        FactFilter::parse(filter, known, &text, &places).map(RawAtom::Fact)
    }

    fn setting(&mut self, setting: Setting, start: usize) -> Result<(), QueryError> {
        let (text, value) = self.plain()?;
        let places = ValueSpans { whole: start..self.scanner.pos, value };
        self.settings.set(setting, &text, &places)
    }
}

/// Strips a leading `^` and a trailing `$` from a word. Returns the remaining text and the
/// equivalent regex, or `None` if there is no anchor. Escaped anchors are literal text.
fn anchored<'t>(raw: &str, text: &'t str) -> Option<(&'t str, String)> {
    let from_start = raw.starts_with('^');
    let before_end = raw.strip_suffix('$');
    let to_end = before_end.is_some_and(|before| !ends_in_escape(before));
    let core = if from_start { text.strip_prefix('^')? } else { text };
    let core = if to_end { core.strip_suffix('$')? } else { core };
    let (start, end) = (if from_start { "^" } else { "" }, if to_end { "$" } else { "" });
    (from_start || to_end).then(|| (core, format!("{start}{}{end}", regex_syntax::escape(core))))
}

/// Checks whether the text ends with an unescaped backslash.
fn ends_in_escape(text: &str) -> bool {
    text.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1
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
