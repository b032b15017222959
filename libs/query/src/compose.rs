//! Builds queries from values and from other queries. Values become syntax tree nodes rather than
//! query text, so they cannot inject filters or operators. Callers send the result's canonical
//! form.

use crate::glob::{glob_to_regex, rooted_glob_to_regex};
use crate::pattern::{BadRegex, ParsedRegex};
use crate::{Atom, Expr, LangFilter, Limits, Matcher, MatcherSyntax, OutputOptions, Pattern};
use crate::{CaseMode, PatternSyntax, Query, QueryError, QueryErrorKind, QuerySpan};
use regex_syntax::{
    escape,
    hir::{Hir, HirKind, Look},
};

impl Pattern {
    /// Creates a pattern that matches `text` literally.
    pub fn text(text: &str) -> Self {
        Self::from_literal(text.to_owned(), true)
    }

    /// Creates a literal pattern that ignores case.
    pub fn text_in_any_case(text: &str) -> Self {
        Self::from_literal(text.to_owned(), false)
    }

    /// Creates a pattern from a regex.
    ///
    /// # Errors
    ///
    /// Fails if the regex is invalid or exceeds the limits.
    pub fn regex(source: &str) -> Result<Self, QueryError> {
        let bad = |bad: BadRegex| QueryError::new(QueryErrorKind::Regex, bad.span, bad.message);
        // A slash followed by whitespace does not start a regex, so insert an empty group.
        let first = if source.starts_with(char::is_whitespace) { "(?:)" } else { "" };
        let limits = Limits::default();
        let parsed = ParsedRegex::parse(format!("{first}{source}"), &limits).map_err(bad)?;
        if crate::cost::Budget::new(&limits).add_translation(parsed.cost(), false).is_err() {
            return Err(QueryError::new(
                QueryErrorKind::TooLarge,
                0..source.len(),
                "the regex is too large",
            ));
        }
        Self::from_regex(&parsed, true).map_err(bad)
    }
}

impl Matcher {
    /// Creates a matcher for exactly this name. Returns `None` if it exceeds the limits.
    pub fn whole(name: &str) -> Option<Self> {
        Self::plain(format!("^{}$", escape(name)), MatcherSyntax::Regex, true)
    }

    /// Creates a matcher for paths that match a glob, files with exactly that name, and everything
    /// in directories with that name. A leading `/` or `./` anchors it at the root. Brackets also
    /// match literally, as in `app/[id]/*`. Returns `None` if it exceeds the limits.
    pub fn path(typed: &str) -> Option<Self> {
        let is_rooted = typed.starts_with('/') || typed.starts_with("./");
        let glob = typed.trim_start_matches("./").trim_matches('/');
        let mut regex = format!("{}{}(/|$)", if is_rooted { "^" } else { "(^|/)" }, escape(glob));
        if glob.contains(['*', '?', '{']) {
            let translate = if is_rooted { rooted_glob_to_regex } else { glob_to_regex };
            let mut globs = vec![glob.to_owned(), glob.replace('[', "[[]")];
            globs.dedup();
            regex.extend(globs.iter().flat_map(|glob| translate(glob)).map(|it| format!("|{it}")));
        }
        Self::plain(regex, MatcherSyntax::Regex, true)
    }

    /// Creates a matcher for each repository's default branch.
    pub fn head() -> Option<Self> {
        Self::plain(crate::matcher::HEAD.to_owned(), MatcherSyntax::Literal, true)
    }
}

impl Atom {
    /// Creates a `lang:` condition.
    pub fn language(name: &str) -> Self {
        Self::Lang(LangFilter { name: name.to_owned(), place: QuerySpan::default() })
    }
}

impl Expr {
    /// Returns the conjunction of `members`, or `None` if there are none.
    pub fn all(members: impl IntoIterator<Item = Expr>) -> Option<Self> {
        let mut members: Vec<Expr> = members.into_iter().flat_map(Expr::into_conjuncts).collect();
        if members.len() > 1 { Some(Expr::And(members)) } else { members.pop() }
    }

    /// Returns the disjunction of `members`, or `None` if there are none.
    pub fn any(members: impl IntoIterator<Item = Expr>) -> Option<Self> {
        let mut members: Vec<Expr> = members.into_iter().flat_map(Expr::into_disjuncts).collect();
        if members.len() > 1 { Some(Expr::Or(members)) } else { members.pop() }
    }

    fn in_names(self) -> Self {
        match self {
            Expr::And(members) => Expr::And(members.into_iter().map(Self::in_names).collect()),
            Expr::Or(members) => Expr::Or(members.into_iter().map(Self::in_names).collect()),
            Expr::Not(inner) => inner.in_names().negate(),
            Expr::Atom(Atom::Text { pattern, .. }) => {
                Expr::Atom(Atom::Sym { pattern, kinds: Vec::new() })
            }
            atom => atom,
        }
    }

    /// Returns a regex that matches every symbol name that satisfies this expression.
    fn needed_of_names(&self) -> Option<String> {
        match self {
            Expr::And(members) => members.iter().find_map(Self::needed_of_names),
            Expr::Or(members) => {
                let each: Option<Vec<_>> = members.iter().map(Self::needed_of_names).collect();
                Some(each?.join("|"))
            }
            Expr::Atom(Atom::Sym { pattern, .. }) => Some(match pattern.syntax() {
                PatternSyntax::Literal => escape(pattern.source()),
                PatternSyntax::Regex => format!("(?:{})", pattern.source()),
            }),
            _ => None,
        }
    }
}

impl Query {
    /// Creates a query from a condition, with default settings.
    pub fn of(expr: Expr) -> Self {
        Self { expr, case: CaseMode::Auto, shape: OutputOptions::default() }
    }

    /// Adds more conditions to the query.
    pub fn and(self, more: impl IntoIterator<Item = Atom>) -> Self {
        let members = std::iter::once(self.expr.clone()).chain(more.into_iter().map(Expr::Atom));
        Self { expr: Expr::all(members).unwrap_or(self.expr), ..self }
    }

    /// Returns the query as text, preserving the user's spelling where possible: `typed` without
    /// the word `dropped` if that parses to this query, and the canonical form otherwise.
    pub fn written_like(&self, typed: &str, dropped: &str) -> String {
        let text = typed.split(' ').filter(|word| *word != dropped).collect::<Vec<_>>().join(" ");
        let limits = Limits { max_bytes: 256, ..Limits::default() };
        if crate::parse(&text, &limits).as_ref() == Ok(self) { text } else { self.to_string() }
    }

    /// Converts each `sym:` condition to a search for its name in the text. Returns `None` if there is none.
    pub fn with_symbols_as_text(&self) -> Option<Self> {
        self.atoms().iter().find(|(atom, _)| matches!(atom, Atom::Sym { .. }))?;
        crate::suggestions::replaced(self, &|atom| {
            let Atom::Sym { pattern, .. } = atom else { return None };
            let qualified = crate::QualifiedName::of(pattern);
            let name = qualified.as_ref().map_or(pattern, |name| name.candidates());
            let regex = without_anchors(name.hir());
            let pattern =
                Pattern::regex(&regex.to_string()).or_else(|_| Pattern::regex(".")).ok()?;
            Some(Atom::Text { pattern, field: crate::Field::Content })
        })
    }

    /// Converts the query to a search for symbol definitions whose names contain its words, with
    /// the same filters. The result always has a top-level `sym:` condition, so that an index can
    /// find the symbols.
    pub fn for_symbols(&self) -> Self {
        let names = Self { case: self.case, ..Self::of(self.expr.clone().in_names()) };
        let members = names.expr.clone().into_conjuncts();
        if members.iter().any(|member| matches!(member, Expr::Atom(Atom::Sym { .. }))) {
            return names;
        }
        let needed = names.expr.needed_of_names().and_then(|regex| Pattern::regex(&regex).ok());
        let needed = needed.or_else(|| Pattern::regex(".").ok());
        names.and(needed.map(|pattern| Atom::Sym { pattern, kinds: Vec::new() }))
    }
}

/// Replaces the anchors at the ends of a name with word boundaries, so that the name matches within a line.
fn without_anchors(regex: &Hir) -> Hir {
    match regex.kind() {
        HirKind::Look(Look::Start | Look::StartLF | Look::StartCRLF) => {
            Hir::look(Look::WordStartHalfAscii)
        }
        HirKind::Look(Look::End | Look::EndLF | Look::EndCRLF) => Hir::look(Look::WordEndHalfAscii),
        HirKind::Capture(group) => without_anchors(&group.sub),
        HirKind::Repetition(repeated) => {
            Hir::repetition(repeated.with(without_anchors(&repeated.sub)))
        }
        HirKind::Concat(parts) => Hir::concat(parts.iter().map(without_anchors).collect()),
        HirKind::Alternation(parts) => {
            Hir::alternation(parts.iter().map(without_anchors).collect())
        }
        _ => regex.clone(),
    }
}
