//! `set:NAME`, which selects a named set of repositories.
//!
//! This crate does not know the members of a set. The filter is parsed as a repository filter that
//! matches nothing, and the query node replaces it with [`Query::with_set`] before it searches.
//!
//! `set` is common in code, so it starts a filter only before a valid name: `set:1` remains text.
//! Between braces or square brackets, as in `{ set:handler }`, it is pasted text too.

use crate::glob::rooted_glob_to_regex;
use crate::raw::RawMatcher;
use crate::scanner::{RegexLiteral, Scanner};
use crate::{Atom, Expr, Matcher, MatcherSyntax, Query};

const MAX_NAME_BYTES: usize = 64;

/// The regex of a set that has not been replaced. No character follows the end of a name.
pub(crate) const MATCHES_NOTHING: &str = r"\z.";

/// Checks whether `name` can follow `set:`: a letter, then up to 63 letters, digits, `-` and `_`.
pub fn is_set_name(name: &str) -> bool {
    name.len() <= MAX_NAME_BYTES
        && name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'))
}

/// Checks whether the scanner, which is at the filter name `filter`, is at a set.
pub(crate) fn is_at(scanner: &Scanner<'_>, filter: &str) -> bool {
    is_set_name(first_word(&scanner.rest()[filter.len() + 1..])) && !is_in_brackets(scanner)
}

fn is_in_brackets(scanner: &Scanner<'_>) -> bool {
    bracket_balance(scanner.consumed()) > 0 && bracket_balance(scanner.rest()) < 0
}

/// Returns the number of `{` and `[` minus the number of `}` and `]`. Quoted text and words with
/// escapes are skipped, because they are deliberate query syntax.
fn bracket_balance(text: &str) -> i32 {
    let words = text.split('"').step_by(2).flat_map(str::split_whitespace);
    let bytes = words.filter(|word| !word.contains('\\')).flat_map(str::bytes);
    bytes
        .map(|byte| match byte {
            b'{' | b'[' => 1,
            b'}' | b']' => -1,
            _ => 0,
        })
        .sum()
}

/// Reads the value of the filter that [`is_at`] has found.
pub(crate) fn read(scanner: &mut Scanner<'_>) -> RawMatcher {
    let start = scanner.pos;
    let name = first_word(scanner.rest());
    scanner.pos = start + name.len();
    let value = RegexLiteral::plain(name.to_ascii_lowercase(), start..scanner.pos);
    RawMatcher { value, syntax: MatcherSyntax::Set, literal_too: false }
}

fn first_word(text: &str) -> &str {
    text.split(|c: char| c.is_whitespace() || c == ')').next().unwrap_or_default()
}

impl Matcher {
    /// Returns the name in lower case if this is the value of a `set:` filter.
    pub fn set_name(&self) -> Option<&str> {
        (self.syntax() == MatcherSyntax::Set).then_some(self.source())
    }

    /// Creates a matcher for the names that match one of the globs as a whole, ignoring case.
    /// Returns `None` if there are no globs, or if they are invalid or exceed the limits.
    pub fn any_glob(globs: &[String]) -> Option<Self> {
        let regexes: Option<Vec<String>> =
            globs.iter().map(|glob| rooted_glob_to_regex(glob).ok()).collect();
        let regexes = regexes.filter(|all| !all.is_empty())?;
        // The inline flag takes precedence over a `case:yes` in the query.
        Self::plain(format!("(?i){}", regexes.join("|")), MatcherSyntax::Regex, true)
    }
}

impl Query {
    /// Returns the name of each `set:` filter, in source order.
    pub fn set_names(&self) -> Vec<&str> {
        let names = self.atoms().into_iter().filter_map(|(atom, _)| match atom {
            Atom::Repo(matcher) => matcher.set_name(),
            _ => None,
        });
        names.collect()
    }

    /// Replaces each `set:NAME` with a repository filter for `members`.
    pub fn with_set(mut self, name: &str, members: &Matcher) -> Self {
        replace(&mut self.expr, name, members);
        self
    }
}

fn replace(expr: &mut Expr, name: &str, members: &Matcher) {
    match expr {
        Expr::And(operands) | Expr::Or(operands) => {
            operands.iter_mut().for_each(|operand| replace(operand, name, members));
        }
        Expr::Not(inner) => replace(inner, name, members),
        Expr::Atom(Atom::Repo(matcher)) if matcher.set_name() == Some(name) => {
            *matcher = members.clone();
        }
        Expr::Atom(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Limits, QueryErrorKind, interpret, parse};

    fn canonical(text: &str) -> String {
        interpret(text, &Limits::default()).unwrap().query.to_string()
    }

    #[test]
    fn set_is_a_filter_that_can_be_negated_and_combined() {
        for (text, expected) in [
            ("SET:Web x", "set:web x"),
            ("x not set:web-2", "x -set:web-2"),
            ("(set:a or set:b_c) x", "(set:a or set:b_c) x"),
            ("max(a, b); set:web", "\"max(a, b);\" set:web"),
        ] {
            assert_eq!(canonical(text), expected, "{text}");
        }
    }

    #[test]
    fn code_that_contains_set_or_a_similar_word_remains_text() {
        for text in ["set:1", "set:fn;", "max(a, set:b)", "{ get:f, set:g }", "get:1", "let:x;"] {
            assert_eq!(canonical(text), format!("\"{text}\""));
        }
        assert_eq!(canonical("set: x"), "\"set:\" x");
        let error = parse("set:a.b", &Limits::default()).unwrap_err();
        assert_eq!(error.kind, QueryErrorKind::UnknownFilter);
    }

    #[test]
    fn set_between_brackets_is_pasted_code() {
        for text in ["{ set:handler }", "x = [ set:a ];"] {
            assert_eq!(canonical(text), format!("\"{text}\""));
        }
        assert_eq!(canonical("{ set:handler } set:web"), "\"{ set:handler }\" set:web");
        for text in
            ["main() { set:web", "a[0] set:web b[1]", r#""{" set:web "}""#, r"/\{/ set:web /\}/"]
        {
            let query = interpret(text, &Limits::default()).unwrap().query;
            assert_eq!(query.set_names(), ["web"], "{text}");
        }
    }

    #[test]
    fn replaced_set_matches_whole_names_in_any_case_after_printing() {
        let members = Matcher::any_glob(&["acme/*".into(), "lab/**".into(), "c++".into()]).unwrap();
        let query = parse("-set:web set:other case:yes", &Limits::default()).unwrap();
        let printed = query.with_set("web", &members).to_string();
        let parsed = parse(&printed, &Limits::default()).unwrap();
        assert_eq!(parsed.set_names(), ["other"]);
        let atoms = parsed.atoms();
        let [(Atom::Repo(web), true), (Atom::Repo(other), false)] = atoms[..] else {
            panic!("{printed}")
        };
        for name in ["Acme/web", "lab/a/b", "c++"] {
            assert!(web.is_match(name.as_bytes()), "{name}");
        }
        for name in ["acme/a/b", "x/acme/web", "c++17"] {
            assert!(!web.is_match(name.as_bytes()), "{name}");
        }
        assert!(!other.is_match(b"other"));
    }

    #[test]
    fn missing_or_invalid_globs_give_no_matcher() {
        assert!(Matcher::any_glob(&[]).is_none());
        assert!(Matcher::any_glob(&["a".into(), "b[".into()]).is_none());
    }
}
