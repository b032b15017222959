//! The syntax tree of a query.

use std::ops::Range;

use crate::{FactFilter, KindFilter, LabelFilter, Matcher, OutputOptions, Pattern, SizeRange};

/// A parsed query. `Display` prints its canonical form, which parses to an equal query.
#[derive(Debug, Clone, PartialEq)]
pub struct Query {
    /// What must hold of a file. Never an empty `And` or `Or`.
    pub expr: Expr,
    /// The value of `case:`; the patterns have it applied already.
    pub case: CaseMode,
    /// What the query says about its answer, such as the order.
    pub shape: OutputOptions,
}

/// A boolean formula over [`Atom`]s. `And` and `Or` have at least two members, none of the same kind.
#[derive(Debug, Clone, PartialEq)]
pub enum Expr {
    /// All members hold for the same file.
    And(Vec<Expr>),
    /// At least one member holds.
    Or(Vec<Expr>),
    /// The expression does not hold.
    Not(Box<Expr>),
    /// One condition.
    Atom(Atom),
}

/// One condition on a file.
#[derive(Debug, Clone, PartialEq)]
pub enum Atom {
    /// The pattern matches in the field.
    Text {
        /// What to look for; it knows its case sensitivity.
        pattern: Pattern,
        /// Where to look.
        field: Field,
    },
    /// The repository's name matches (`repo:`).
    Repo(Matcher),
    /// The file's path matches (`file:`).
    File(Matcher),
    /// The file is of a language (`lang:`).
    Lang(LangFilter),
    /// The file is on a branch whose name matches (`branch:`), or on the default branch of its repository if the
    /// value [`is_head`](Matcher::is_head).
    Branch(Matcher),
    /// The name of a symbol defined in the file matches (`sym:`).
    Sym {
        /// What to look for in names.
        pattern: Pattern,
        /// The symbol's kind must be in each of these (`symkind:`).
        kinds: Vec<KindFilter>,
    },
    /// The file's size is within the range (`size:`).
    Size(SizeRange),
    /// The repository has this fact, or has it not (`archived:`, `fork:`, `public:`, `visibility:`).
    Fact(FactFilter),
    /// An analyser has given the file such a tag or field (`tag:`, `field.NAME:`).
    Label(LabelFilter),
}

/// Where a text pattern is searched.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Field {
    /// In the content (`content:`).
    Content,
    /// In the content or in the path: the default of a pattern without a filter.
    Either,
}

/// Whether upper and lower case differ in patterns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum CaseMode {
    /// Sensitive if some text or `sym:` pattern of the query has an upper-case letter.
    #[default]
    Auto,
    /// Always sensitive.
    Yes,
    /// Never sensitive.
    No,
}

/// The value of a `lang:` filter: a name, alias or extension. This crate knows no languages: the caller looks
/// it up.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct LangFilter {
    /// As typed, unquoted.
    pub name: String,
    /// The value's place in the query, so that an error about an unknown name can point at it.
    pub place: QuerySpan,
}

/// Bytes `[start, end)` of the query's text. All places are equal, so that two queries with the same meaning
/// are equal, too.
#[derive(Debug, Clone, Copy, Default)]
pub struct QuerySpan {
    /// First byte.
    pub start: usize,
    /// One past the last byte.
    pub end: usize,
}

impl PartialEq for QuerySpan {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for QuerySpan {}

impl std::hash::Hash for QuerySpan {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

impl From<Range<usize>> for QuerySpan {
    fn from(range: Range<usize>) -> Self {
        Self { start: range.start, end: range.end }
    }
}

impl Query {
    /// Every atom in the order of the text, and whether it is negated (under an odd number of negations).
    pub fn atoms(&self) -> Vec<(&Atom, bool)> {
        let mut found = Vec::new();
        self.expr.collect(false, &mut found);
        found
    }

    /// Whether the query has a pattern that matches in a file's bytes and is not negated. A query without one lists
    /// files.
    pub fn has_text(&self) -> bool {
        let is_text = |atom: &Atom| matches!(atom, Atom::Text { .. } | Atom::Sym { .. });
        self.atoms().into_iter().any(|(atom, negated)| !negated && is_text(atom))
    }
}

impl Expr {
    /// The members of a conjunction, or the expression itself.
    pub fn into_conjuncts(self) -> Vec<Expr> {
        match self {
            Expr::And(members) => members,
            other => vec![other],
        }
    }

    /// The members of a disjunction, or the expression itself.
    pub fn into_disjuncts(self) -> Vec<Expr> {
        match self {
            Expr::Or(members) => members,
            other => vec![other],
        }
    }

    /// The negation; a double negation is removed.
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
