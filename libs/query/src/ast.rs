//! The syntax tree of a query.

use crate::{
    Fact, FactFilter, Filter, KindFilter, Matcher, OutputOptions, Pattern, PropertyFilter,
    SearchMode, span::QuerySpan,
};

/// A parsed query. `Display` prints its canonical form, which parses to an equal query.
#[derive(Debug, Clone, PartialEq)]
pub struct Query {
    /// The condition that a file must satisfy. Never an empty `And` or `Or`.
    pub expr: Expr,
    /// The value of `case:`. It has already been applied to the patterns.
    pub case: CaseMode,
    /// Output options set in the query, such as the sort order.
    pub shape: OutputOptions,
}

/// A boolean formula over [`Atom`]s. `And` and `Or` have at least two operands, and never directly
/// contain a node of their own kind.
#[derive(Debug, Clone, PartialEq)]
pub enum Expr {
    /// Matches if all operands match the same file.
    And(Vec<Expr>),
    /// Matches if at least one operand matches.
    Or(Vec<Expr>),
    /// Matches if the operand does not match.
    Not(Box<Expr>),
    /// A single condition.
    Atom(Atom),
}

/// One condition on a file.
#[derive(Debug, Clone, PartialEq)]
pub enum Atom {
    /// The pattern matches in the field.
    Text {
        /// The pattern to search for, including its case sensitivity.
        pattern: Pattern,
        /// The field to search.
        field: Field,
    },
    /// The repository's name matches (`repo:`, `set:`).
    Repo(Matcher),
    /// The file's path matches (`file:`).
    File(Matcher),
    /// The file is written in the given language (`lang:`).
    Lang(LangFilter),
    /// The file is on a branch whose name matches (`branch:`), or on the default branch of its repository if the
    /// value [`is_head`](Matcher::is_head).
    Branch(Matcher),
    /// The name of a symbol defined in the file matches (`sym:`).
    Sym {
        /// The pattern to match against symbol names.
        pattern: Pattern,
        /// Filters that the symbol's kind must all satisfy (`symkind:`).
        kinds: Vec<KindFilter>,
    },
    /// A property of the file matches (`size:`, `owner:` and others).
    Property(PropertyFilter),
    /// The repository's metadata matches (`archived:`, `fork:`, `public:`, `visibility:`).
    Fact(FactFilter),
    /// In a history search, the commit matches (`author:`, `message:`, `before:` and others).
    Commit(crate::CommitFilter),
}

/// Where a text pattern is searched.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Field {
    /// The file content (`content:`).
    Content,
    /// The file content or path. This is the default for a pattern without a filter.
    Either,
}

/// The case sensitivity of patterns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum CaseMode {
    /// Case-sensitive if any text or `sym:` pattern in the query contains an upper-case letter.
    #[default]
    Auto,
    /// Always case-sensitive.
    Yes,
    /// Always case-insensitive.
    No,
}

/// The value of a `lang:` filter: a name, alias or extension. This crate has no list of languages,
/// so the caller resolves the value.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct LangFilter {
    /// The value as typed, without quotes.
    pub name: String,
    /// Position of the value in the query, for errors about unknown languages.
    pub place: QuerySpan,
}

impl Query {
    /// Returns all atoms in source order, each with a flag that is true if the atom is under an odd
    /// number of negations.
    pub fn atoms(&self) -> Vec<(&Atom, bool)> {
        let mut found = Vec::new();
        self.expr.collect(false, &mut found);
        found
    }

    /// Returns the first filter that `mode` cannot evaluate.
    pub fn unsupported_filter(&self, mode: SearchMode) -> Option<Filter> {
        self.atoms()
            .into_iter()
            .map(|(atom, _)| atom.filter())
            .find(|filter| !filter.supports(mode))
    }

    /// Checks whether the query has a non-negated pattern that can match file content. A query
    /// without one only lists files.
    pub fn has_text(&self) -> bool {
        let is_text = |atom: &Atom| matches!(atom, Atom::Text { .. } | Atom::Sym { .. });
        self.atoms().into_iter().any(|(atom, negated)| !negated && is_text(atom))
    }
}

impl Atom {
    /// Returns the filter that expresses this condition. For a bare pattern, that is `content:`.
    pub fn filter(&self) -> Filter {
        match self {
            Self::Text { .. } => Filter::Content,
            Self::Repo(matcher) if matcher.set_name().is_some() => Filter::Set,
            Self::Repo(_) => Filter::Repo,
            Self::File(_) => Filter::File,
            Self::Lang(_) => Filter::Lang,
            Self::Branch(_) => Filter::Branch,
            Self::Sym { .. } => Filter::Sym,
            Self::Property(property) => property.filter(),
            Self::Fact(FactFilter { fact: Fact::Archived, .. }) => Filter::Archived,
            Self::Fact(FactFilter { fact: Fact::Fork, .. }) => Filter::Fork,
            Self::Fact(FactFilter { fact: Fact::Public, .. }) => Filter::Public,
            Self::Commit(condition) => condition.filter(),
        }
    }
}

impl Expr {
    /// Returns the operands of a conjunction, or else the expression itself.
    pub fn into_conjuncts(self) -> Vec<Expr> {
        match self {
            Expr::And(members) => members,
            other => vec![other],
        }
    }

    /// Returns the operands of a disjunction, or else the expression itself.
    pub fn into_disjuncts(self) -> Vec<Expr> {
        match self {
            Expr::Or(members) => members,
            other => vec![other],
        }
    }

    /// Negates the expression, removing a double negation.
    pub fn negate(self) -> Expr {
        match self {
            Expr::Not(inner) => *inner,
            other => Expr::Not(Box::new(other)),
        }
    }

    fn collect<'a>(&'a self, negated: bool, found: &mut Vec<(&'a Atom, bool)>) {
        match self {
            Expr::And(members) | Expr::Or(members) => {
                members.iter().for_each(|member| member.collect(negated, found));
            }
            Expr::Not(inner) => inner.collect(!negated, found),
            Expr::Atom(atom) => found.push((atom, negated)),
        }
    }
}
