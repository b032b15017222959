//! Interprets query text and suggests alternative interpretations. Without these, a user who meant
//! something else would not know why there are few or no results.
//!
//! | input | interpreted as | also suggested |
//! |---|---|---|
//! | `src/main.rs:41:9`, a stack trace line, a file's URL | the file | the exact text |
//! | `max(a, b);` and other code that is not a valid query | the exact text | |
//! | either of these with filters: `max(a, b) lang:c` | the same, with the filters applied | the whole text |
//! | `foo|bar`, `foo.*bar`, `^foo$` | literal text | the regex |
//! | `foo*` | literal text | `foo` |
//! | `"world\n"` | the word and a newline | a literal backslash |
//! | `café` | these code points | the other Unicode normalisation form |
//! | `docker rm -f`, `file not found` | excluding `f`, excluding `found` | the exact text |
//! | `if (x == 0) {` | separate words | the exact text |
//! | `-file:/test/` | the regex `test` | the directory |
//! | `file:[id]` | `i` or `d`, or the literal name | only the literal name |

mod change;
mod corrections;
mod expressions;
mod free_text;
mod location;
mod other_forms;
mod others;
mod parts;
mod relaxed;
mod sentences;

pub(crate) use change::replaced;

pub use corrections::corrections;
pub use free_text::as_question;
pub use location::{Location, location};
pub use relaxed::{conditions, relaxed};

use crate::filter::is_misspelt;
use crate::{Limits, Pattern, Query, QueryError, QueryErrorKind, parse};
use others::other_readings;
use parts::Parts;

/// An alternative query that the user may have meant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Suggestion {
    /// A user-facing explanation of how it differs, without a final full stop.
    pub why: String,
    /// The text of the suggested query.
    pub query: String,
    /// Whether it matches a subset of the original results. It is useless if it matches all of
    /// them.
    pub is_part: bool,
}

impl Suggestion {
    fn new(why: impl Into<String>, query: impl ToString) -> Self {
        Self { why: why.into(), query: query.to_string(), is_part: false }
    }

    fn for_part(self) -> Self {
        Self { is_part: true, ..self }
    }
}

/// Maximum number of conditions in a query that gets suggestions. Larger queries are probably
/// generated, and each suggestion copies the query.
const MOST_CONDITIONS: usize = 12;

/// The interpretation of a query text.
#[derive(Debug, Clone)]
pub struct Interpretation {
    /// Text of the query to run. It differs from the input only for a file location or pasted code.
    pub text: String,
    /// The query to run.
    pub query: Query,
    /// The file location, if the text was interpreted as one.
    pub place: Option<Location>,
    /// Alternative interpretations to show with the results.
    pub others: Vec<Suggestion>,
}

impl Interpretation {
    /// Maps the error's span back to the original input, `typed`. Only spans inside filters can be
    /// mapped, because the rest was rewritten.
    pub fn in_typed(&self, typed: &str, mut error: QueryError) -> QueryError {
        if self.query.shape.mode.is_some() {
            let marked = self.text.get(error.span.clone()).unwrap_or_default();
            let start = typed.rfind(marked).filter(|_| !marked.is_empty());
            error.span = start.map_or(0..typed.len(), |start| start..start + marked.len());
            return error;
        }
        let is_before = typed.get(..error.span.end) == self.text.get(..error.span.end);
        if !is_before {
            let moved = |at: usize| (at + typed.len()).saturating_sub(self.text.len());
            error.span = moved(error.span.start)..moved(error.span.end);
        }
        error
    }
}

/// Decides how to interpret a text. A file location finds that file, and code that is not a valid
/// query is searched for literally. Filters at either end of the text still apply.
///
/// # Errors
///
/// Fails if the text is neither a valid query nor code.
pub fn interpret(text: &str, limits: &Limits) -> Result<Interpretation, QueryError> {
    if let Some(found) = free_text::with_mode(text, limits) {
        return found;
    }
    if let Some(found) = as_place(text, limits).filter(|_| !crate::history::mentions_history(text))
    {
        return found;
    }
    match parse(text, limits) {
        Ok(query) => {
            let others = other_readings(text, &query);
            Ok(Interpretation { text: text.to_owned(), query, place: None, others })
        }
        Err(error) => as_text(text, error, limits),
    }
}

fn as_place(text: &str, limits: &Limits) -> Option<Result<Interpretation, QueryError>> {
    let (parts, place) = [Parts::of(text), Parts::whole(text)]
        .into_iter()
        .find_map(|parts| Some((parts, location(parts.core)?)))?;
    let typed = parts.around(&quoted(parts.core.trim()));
    // A preceding filter may parse differently when it is followed by quotes.
    let is_valid = parse(&typed, limits).is_ok();
    let text = Suggestion::new("Interpreted as a file location. Search for the exact text", typed);
    let others = is_valid.then_some(text).into_iter().collect();
    let found = parts.parse_around(&place.query, limits);
    Some(found.map(|(text, query)| Interpretation { text, query, place: Some(place), others }))
}

/// Interprets an invalid query as pasted text if possible, and otherwise returns `error`.
fn as_text(text: &str, error: QueryError, limits: &Limits) -> Result<Interpretation, QueryError> {
    // A quoted Windows path contains invalid escape sequences.
    let doubled = text.replace('\\', r"\\");
    if error.kind == QueryErrorKind::Syntax
        && doubled != text
        && let Ok(query) = parse(&doubled, limits)
    {
        let others = vec![Suggestion::new("Backslashes were interpreted literally", "")];
        return Ok(Interpretation { text: doubled, query, place: None, others });
    }
    let parts = Parts::of(text);
    let is_history = crate::mentions_history(text);
    if !parse(parts.core, limits).is_err_and(|error| is_pasted(parts.core, &error, is_history)) {
        return Err(error);
    }
    let (read, query) = parts.parse_around(&quoted(parts.core.trim()), limits)?;
    let mut others = vec![Suggestion::new("Interpreted as exact text", "")];
    if parts.has_filters() {
        others.push(Suggestion::new("Treat the filters as text too", quoted(text.trim())));
    }
    Ok(Interpretation { text: read, query, place: None, others })
}

/// Checks whether an invalid query is pasted code rather than a mistyped query.
fn is_pasted(text: &str, error: &QueryError, is_history: bool) -> bool {
    match error.kind {
        QueryErrorKind::Syntax => is_code(text),
        // `int x:8;` or `localhost:8080`, but not `lnag:c main()`
        QueryErrorKind::UnknownFilter => {
            let value = text[error.span.end..].trim_start_matches(':');
            let is_number = value.starts_with(|c: char| c.is_ascii_digit());
            // `forks:>5`, but not `x:<T>(a)`
            let is_comparison = value.starts_with(['<', '>'])
                && value
                    .trim_start_matches(['<', '>', '='])
                    .starts_with(|c: char| c.is_ascii_digit());
            !is_misspelt(&text[error.span.clone()], is_history)
                && (is_number || is_code(text) && !is_comparison)
        }
        _ => false,
    }
}

/// Checks whether the text contains a function call, or punctuation that queries do not need.
fn is_code(text: &str) -> bool {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let calls = text.match_indices('(').any(|(at, _)| text[..at].ends_with(is_word));
    let ends_call = !text.contains('(') && text.contains(')');
    calls
        || ends_call
        || text.contains(['{', '}', ';', '=', '<', '>', '[', ']', '&', '+', '#', ','])
}

/// Quotes the text so that it is searched for literally.
fn quoted(text: &str) -> String {
    Pattern::from_literal(text.to_owned(), false).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Interpretation, QueryError> {
        interpret(text, &Limits::default())
    }

    #[test]
    fn code_that_is_not_a_valid_query_is_searched_literally() {
        for text in [
            "std::max(a, b)",
            "max(a, b);",
            "} else if (a) {)",
            "a[i] = \"x",
            "foo)",
            "const x:string = \"a\"",
            "const x:<T>(a) => a",
            "def f(x:int, y:str):",
            "for (String s:list) {",
            "x:=1",
            "display:none;",
            "margin:0 auto;",
            "localhost:8080",
        ] {
            let found = read(text).unwrap_or_else(|error| panic!("{text}: {error}"));
            assert_eq!(found.query.to_string(), quoted(text), "{text}");
        }
        for text in ["foo (bar", "foo or", "lnag:rust main", "lnag:c max(a, b)", "foo:bar"] {
            assert!(read(text).is_err(), "{text}");
        }
    }

    #[test]
    fn backslashes_that_escape_nothing_are_text() {
        let found = read(r#""C:\web\src" lang:c"#).unwrap();
        assert_eq!(found.text, r#""C:\\web\\src" lang:c"#);
        assert_eq!(found.others[0].why, "Backslashes were interpreted literally");
    }

    #[test]
    fn pasted_text_keeps_the_filters_around_it() {
        for (text, query) in [
            ("std::max(a, b) lang:c++", "\"std::max(a, b)\" lang:\"c++\""),
            ("sum(a, b); file:*.js", "\"sum(a, b);\" file:*.js"),
            ("sum(a, b) case:no", "\"sum(a, b)\" case:no"),
            ("-file:x sum(a, b) r:y", "-file:/x/ \"sum(a, b)\" repo:/y/"),
            ("src/main.rs:3 repo:shop", r"file:/(^|\/)src\/main\.rs$/ repo:/shop/"),
            ("lang:go main.go:3:1", r"lang:go file:/(^|\/)main\.go$/"),
        ] {
            let found = read(text).unwrap_or_else(|error| panic!("{text}: {error}"));
            assert_eq!(found.query.to_string(), query, "{text}");
            let again = read(&found.text).unwrap();
            assert_eq!((again.text, again.query), (found.text, found.query), "{text}");
        }
    }

    #[test]
    fn filter_error_next_to_pasted_code_has_the_typed_span() {
        for (text, wrong) in [("max(a, b) case:maybe", "maybe"), ("main.rs:3 size:big", "big")] {
            assert_eq!(&text[read(text).unwrap_err().span], wrong, "{text}");
        }
        for text in ["max(a, b) lang:nope", "lang:nope max(a, b)"] {
            let found = read(text).unwrap();
            let at = found.text.find("nope").unwrap();
            let error = QueryError::new(QueryErrorKind::BadValue, at..at + 4, "no such language");
            assert_eq!(&text[found.in_typed(text, error).span], "nope", "{text}");
        }
    }
}
