//! Values of `rev:` and `branch:` that name a commit, a tag or a date instead of indexed branches.
//!
//! | value | is a revision |
//! |---|---|
//! | `at.time(DATE)`, `refs/tags/v1`, `refs/tags/v*`, `main~3`, `v1..main` | always, because no branch has such a name |
//! | `v1.0`, `4f1c2ab`, `2026-03-01` | in each repository that has it, in addition to the branches that match |
//!
//! A value of the first kind is parsed as a branch filter that matches nothing, and the query node
//! finds it with [`Query::revision`] and removes it before it searches.

use crate::{
    Atom, Expr, Fact, FactFilter, Matcher, MatcherSyntax, Query, QueryError,
    QueryErrorKind::BadValue,
    raw::RawMatcher,
    scanner::{RegexLiteral, Scanner},
};
use ax_common::dates;

const AT_TIME: &str = "at.time(";
/// Maximum length of a revision, in bytes.
const MAX_BYTES: usize = 1024;

/// A revision, as a name and an optional date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Revision<'a> {
    /// A branch, tag or commit ID with an optional `~N` or `^N`. Empty for the default branch.
    pub start: &'a str,
    /// Selects the last commit up to this date among the first parents of `start`.
    pub date: Option<&'a str>,
}

impl<'a> Revision<'a> {
    /// Splits `at.time(DATE)` or `at.time(DATE, START)`. Any other text is a start without a date.
    pub fn parse(text: &'a str) -> Self {
        let text = text.trim();
        let arguments = strip_at_time(text).and_then(|rest| rest.strip_suffix(')'));
        let Some(arguments) = arguments else { return Self { start: text, date: None } };
        let (date, start) = arguments.split_once(',').unwrap_or((arguments, ""));
        let unquoted = |part: &'a str| part.trim().trim_matches(['"', '\'']);
        Self { start: unquoted(start), date: Some(unquoted(date)) }
    }
}

/// The meaning of one value of a branch filter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RevisionTerm<'a> {
    /// A pattern, which selects only indexed branches.
    Pattern,
    /// A pattern that is also the possible name of a branch, a tag, a commit or a day.
    Name(String),
    /// A revision that cannot be the name of a branch.
    Fixed(&'a str),
    /// A glob for the names of tags.
    Tags(&'a str),
    /// The commits of the second revision that the first does not contain.
    Range(&'a str, &'a str),
}

/// The part of a query that may name revisions: one branch filter, or several joined by `or`.
#[derive(Debug, Clone, PartialEq)]
pub struct RevisionFilter {
    /// The values of the filters.
    pub matchers: Vec<Matcher>,
    /// Whether any value cannot be the name of a branch.
    pub is_certain: bool,
}

impl Query {
    /// Returns the filters that may name revisions. They must be the only branch filters, and must
    /// apply to the whole query.
    ///
    /// # Errors
    ///
    /// Fails if a value that is always a revision is in another position.
    pub fn revision(&self) -> Result<Option<RevisionFilter>, QueryError> {
        let filters: Vec<&Matcher> =
            self.atoms().into_iter().filter_map(|(atom, _)| branch_filter(atom)).collect();
        let terms = || filters.iter().map(|filter| filter.revision_term());

        let is_certain = filters.iter().any(|filter| filter.is_revision());
        if terms().any(|term| term != RevisionTerm::Pattern)
            && self.conjuncts().iter().any(|member| num_alternatives(member) == Some(filters.len()))
        {
            return Ok(Some(RevisionFilter {
                matchers: filters.into_iter().cloned().collect(),
                is_certain,
            }));
        }
        filters
            .iter()
            .find(|filter| filter.is_revision())
            .map_or(Ok(None), |filter| Err(filter.misplaced_revision()))
    }

    /// Removes a branch filter that applies to the whole query. Returns `None` if there is none.
    pub fn without_branch_filter(&self) -> Option<Self> {
        let mut members = self.expr.clone().into_conjuncts();
        members.remove(members.iter().position(|member| num_alternatives(member).is_some())?);
        let every_file = Expr::Atom(Atom::Fact(FactFilter { fact: Fact::Archived, wanted: None }));
        let expr = Expr::all(members).unwrap_or(every_file);
        Some(Self { expr, case: self.case, shape: self.shape.clone() })
    }

    /// Makes the branch filters with one of these `names` match only that name.
    pub fn with_exact_branches(&self, names: &[String]) -> Option<Self> {
        crate::suggestions::replaced(self, &|atom| {
            let name = branch_filter(atom)?.source();
            names
                .iter()
                .find(|exact| *exact == name)
                .and_then(|name| Matcher::whole(name))
                .map(Atom::Branch)
        })
    }

    /// Returns the conditions that must all hold.
    pub fn conjuncts(&self) -> &[Expr] {
        match &self.expr {
            Expr::And(members) => members,
            only => std::slice::from_ref(only),
        }
    }
}

impl Matcher {
    /// Checks whether this value of a branch filter is always a revision.
    pub fn is_revision(&self) -> bool {
        self.syntax() == MatcherSyntax::Revision
    }

    /// Interprets this value of a branch filter.
    pub fn revision_term(&self) -> RevisionTerm<'_> {
        let text = self.source();
        if !self.is_revision() {
            let name =
                if is_plain_name(self) { Some(text.to_owned()) } else { anchored_name(text) };
            return name.map_or(RevisionTerm::Pattern, RevisionTerm::Name);
        }
        match (range(text), tag_glob(text)) {
            (Some((from, to)), _) => RevisionTerm::Range(from, to),
            (_, Some(glob)) => RevisionTerm::Tags(glob),
            _ => RevisionTerm::Fixed(text),
        }
    }

    /// Returns the name in this value of a branch filter, also if it was written as `refs/heads/NAME`
    /// or `origin/NAME`. The parser turns those into the pattern `origin/NAME|^NAME$`.
    pub fn named_branch(&self) -> Option<String> {
        if let RevisionTerm::Name(name) = self.revision_term() {
            return Some(name);
        }
        let (written, anchored) = self.source().split_once('|')?;
        anchored_name(anchored)
            .filter(|name| written.replace('\\', "").ends_with(&format!("/{name}")))
    }

    /// Returns the error for a revision that does not apply to the whole query.
    pub fn misplaced_revision(&self) -> QueryError {
        let message = format!(
            "cannot search the revision {} here: it must apply to the whole query, and cannot be negated or part of a pattern",
            self.source()
        );
        QueryError::new(BadValue, 0..0, message).hint("write (rev:A or rev:B) for several revisions, or type:commit rev:A..B for the commits since A")
    }
}

/// Reads a branch filter's value if it is always a revision. Otherwise the scanner does not move.
pub(crate) fn read(scanner: &mut Scanner<'_>) -> Result<Option<RawMatcher>, QueryError> {
    let (start, rest) = (scanner.pos, scanner.rest());
    let text = if strip_at_time(rest).is_some() {
        let text = rest.find(')').map_or(rest, |end| &rest[..=end]);
        check_date(text, start)?;
        text
    } else {
        let word = rest.split(|c: char| c.is_whitespace() || c == ')').next().unwrap_or_default();
        let value = unquoted(word);
        if value.len() > MAX_BYTES
            || !is_tag_or_ancestor(value) && range(value).is_none() && tag_glob(value).is_none()
        {
            return check_supported(value, start..start + word.len()).map(|()| None);
        }
        word
    };
    scanner.pos += text.len();
    let value = RegexLiteral::plain(unquoted(text).to_owned(), start..scanner.pos);
    Ok(Some(RawMatcher { value, syntax: MatcherSyntax::Revision, literal_too: false }))
}

fn unquoted(word: &str) -> &str {
    word.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(word)
}

/// Rejects the other revision forms of git and Sourcegraph, which would match no branch or the wrong ones.
fn check_supported(value: &str, span: std::ops::Range<usize>) -> Result<(), QueryError> {
    let has_mark =
        ["@{", "^{", "^!", "^@", ":^", ":*", "*!", "~"].iter().any(|mark| value.contains(mark));
    let is_other_ref = value
        .trim_start_matches(['^', '*'])
        .strip_prefix("refs/")
        .is_some_and(|rest| !rest.starts_with("heads/") && !rest.starts_with("remotes/"));
    let is_other_range = value.contains("..") && !value.contains(['\\', '|', '[', '$']);
    if value.starts_with(['/', '(', '[']) || !(has_mark || is_other_ref || is_other_range) {
        return Ok(());
    }
    let error = QueryError::new(BadValue, span, "this form of revision is not supported");
    Err(error.hint(
        "use NAME, NAME~N, refs/tags/GLOB, at.time(DATE), or A..B with type:diff or type:commit",
    ))
}

/// Splits `A..B`. As in git, an omitted side is `HEAD`.
fn range(word: &str) -> Option<(&str, &str)> {
    let (from, to) = word.split_once("..").filter(|_| word != "..")?;
    let sides = [from, to].map(|side| if side.is_empty() { crate::matcher::HEAD } else { side });
    sides.iter().all(|side| is_name(side) || is_tag_or_ancestor(side)).then_some(sides.into())
}

/// Returns the glob in `refs/tags/GLOB`, or in Sourcegraph's `*refs/tags/GLOB`.
fn tag_glob(word: &str) -> Option<&str> {
    let glob = word.strip_prefix('*').unwrap_or(word).strip_prefix("refs/tags/")?;
    let glob = if glob.is_empty() { "*" } else { glob };
    (glob.contains(['*', '?']) && is_name(&glob.replace(['*', '?'], "x"))).then_some(glob)
}

fn check_date(text: &str, start: usize) -> Result<(), QueryError> {
    let date = Revision::parse(text).date.filter(|_| text.len() <= MAX_BYTES);
    if date.is_some_and(|date| dates::parse(date, ax_model::now_ms()).is_some()) {
        return Ok(());
    }
    let error =
        QueryError::new(BadValue, start..start + text.len(), "at.time(…) has no valid date");
    Err(error.hint("use at.time(2026-03-01), at.time(3 months ago) or at.time(yesterday, BRANCH)"))
}

fn strip_at_time(text: &str) -> Option<&str> {
    let (name, rest) = text.split_at_checked(AT_TIME.len())?;
    name.eq_ignore_ascii_case(AT_TIME).then_some(rest)
}

/// Recognises `refs/tags/NAME`, and a name that ends with `~N` or `^N`.
fn is_tag_or_ancestor(word: &str) -> bool {
    let (name, suffix) = word.split_at(word.find(['~', '^']).unwrap_or(word.len()));
    word.len() <= MAX_BYTES
        && is_name(name)
        && suffix.chars().all(|c| c.is_ascii_digit() || matches!(c, '~' | '^'))
        && (!suffix.is_empty() || name.strip_prefix("refs/tags/").is_some_and(is_name))
}

/// Checks whether a value is spelt like a single name, and not like a pattern.
fn is_plain_name(matcher: &Matcher) -> bool {
    !matcher.is_head() && matcher.source().len() <= MAX_BYTES && is_name(matcher.source())
}

fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_alphanumeric() || matches!(c, '_' | '@'))
        && text.chars().all(|c| c.is_alphanumeric() || "._-/+@".contains(c))
        && !text.contains("..")
}

/// Returns the name in a filter of the form `^NAME$`.
fn anchored_name(pattern: &str) -> Option<String> {
    let escaped = pattern.strip_prefix('^')?.strip_suffix('$')?;
    let name = escaped.replace('\\', "");
    let is_literal = escaped == regex_syntax::escape(&name) || !escaped.contains(['\\', '+']);
    (is_literal && name.len() <= MAX_BYTES && is_name(&name)).then_some(name)
}

/// Counts the filters of an expression that is one branch filter, or several joined by `or`.
fn num_alternatives(expr: &Expr) -> Option<usize> {
    match expr {
        Expr::Atom(Atom::Branch(_)) => Some(1),
        Expr::Or(members) => members.iter().map(num_alternatives).sum(),
        _ => None,
    }
}

fn branch_filter(atom: &Atom) -> Option<&Matcher> {
    match atom {
        Atom::Branch(matcher) => Some(matcher),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Limits, interpret, parse};

    /// Returns the revision, whether it is certain, and the rest of the query.
    fn split(text: &str) -> Option<(String, bool, String)> {
        let query = interpret(text, &Limits::default()).unwrap().query;
        assert_eq!(parse(&query.to_string(), &Limits::default()).unwrap(), query, "{text}");
        let RevisionFilter { matchers, is_certain } = query.revision().unwrap()?;
        let rest = query.without_branch_filter().unwrap();
        Some((
            matchers.iter().map(Matcher::source).collect::<Vec<_>>().join(" "),
            is_certain,
            rest.to_string(),
        ))
    }

    #[test]
    fn revision_is_separated_from_the_rest_of_the_query() {
        for (text, revision, is_certain, rest) in [
            ("x rev:at.time(1 year ago, main) y", "at.time(1 year ago, main)", true, "x y"),
            ("(x rev:refs/tags/v1.0)", "refs/tags/v1.0", true, "x"),
            ("x branch:release/2.x~3^2 count:5", "release/2.x~3^2", true, "x count:5"),
            ("x (rev:a or rev:b~1)", "a b~1", true, "x"),
            ("x rev:^main$", "^main$", false, "x"),
            ("x rev:*refs/tags/v*", "*refs/tags/v*", true, "x"),
            ("x rev:\"refs/tags/v1\"", "refs/tags/v1", true, "x"),
            ("rev:HEAD~", "HEAD~", true, "archived:yes"),
            ("(a or b) rev:v1.0+build", "v1.0+build", false, "a or b"),
            ("x rev:\"4f1c2ab\"", "4f1c2ab", false, "x"),
            ("max(a, b); rev:main~1", "main~1", true, "\"max(a, b);\""),
        ] {
            assert_eq!(split(text), Some((revision.into(), is_certain, rest.into())), "{text}");
        }
    }

    #[test]
    fn branch_patterns_are_not_revisions() {
        for text in
            ["x", "x rev:HEAD", "x rev:v1.*", "x -rev:v1", "x (rev:a* or rev:HEAD)", "x or rev:a"]
        {
            assert_eq!(split(text), None, "{text}");
        }
    }

    #[test]
    fn revision_that_does_not_apply_to_the_whole_query_is_an_error() {
        for text in ["x -rev:main~1", "x or rev:main~1", "x rev:main~1 branch:main"] {
            assert!(parse(text, &Limits::default()).unwrap().revision().is_err(), "{text}");
        }
    }

    #[test]
    fn other_revision_forms_are_marked_in_the_query() {
        for value in [
            "a...b",
            "a..b..c",
            "main@{1}",
            "v1^{commit}",
            "main~x",
            "*!refs/heads/a",
            "*refs/heads/:^main",
            "refs/pull/1/head",
            "refs/tags/v[12]",
        ] {
            let text = format!("type:diff x rev:{value}");
            assert_eq!(&text[interpret(&text, &Limits::default()).unwrap_err().span], value);
        }
    }

    #[test]
    fn invalid_date_is_marked_in_the_query() {
        for value in ["at.time(2026-13-01)", "at.time()", "at.time(yesterday"] {
            let text = format!("x rev:{value}");
            assert_eq!(&text[parse(&text, &Limits::default()).unwrap_err().span], value);
        }
    }

    #[test]
    fn date_and_start_may_be_quoted() {
        let revision = Revision::parse("AT.TIME(\"2 days ago\" , 'v1')");
        assert_eq!(revision, Revision { start: "v1", date: Some("2 days ago") });
    }
}
