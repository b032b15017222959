//! Alternative interpretations of a valid query.

use super::{
    MOST_CONDITIONS, Suggestion,
    change::{replaced, replaced_texts},
    expressions, location, quoted, sentences,
};
use crate::filter::Filter;
use crate::matcher::other_form;
use crate::{Atom, Expr, Limits, Matcher, MatcherSyntax, Pattern, Query, parse};
use regex::{Captures, Regex};
use std::sync::LazyLock;

/// Returns alternative interpretations of a query, to show with its results.
pub(super) fn other_readings(text: &str, query: &Query) -> Vec<Suggestion> {
    if query.atoms().len() > MOST_CONDITIONS {
        return Vec::new();
    }
    let mut found = notes(text, query);
    let is_quoted = |source: &str| text.contains(&format!("\"{source}\""));
    let literal = |pattern: &Pattern, text: &str| {
        Pattern::from_literal(text.to_owned(), pattern.case_sensitive())
    };
    found.extend(expressions::readings(text, query));
    if let Some(hoisted) = with_filters_on_all_alternatives(query).filter(|_| !text.contains('(')) {
        found.push(Suggestion::new("A filter applies only to its own side of `or`", ""));
        found.push(Suggestion::new("With the filters applied to every side", hoisted));
    }
    found.extend(in_double_quotes(text).map(|query| {
        Suggestion::new(
            "Single quotes are matched literally. Use double quotes to search for a phrase",
            query,
        )
    }));
    let without_star = replaced_texts(query, &|pattern| {
        let word = word_before_star(pattern).filter(|_| !is_quoted(pattern.source()))?;
        Some(literal(pattern, word))
    });
    let star = "A * outside slashes is matched literally. Omit it to find words with this prefix";
    found.extend(without_star.map(|query| Suggestion::new(star, query)));
    found.extend(sentences::readings(text, query));
    let folders = replaced(query, &|atom| match atom {
        Atom::File(matcher) => directory_matcher(text, matcher).map(Atom::File),
        _ => None,
    });
    let folder = "Slashes enclose a regular expression. Match the directory instead";
    found.extend(folders.map(|query| Suggestion::new(folder, query)));
    let names = replaced(query, &|atom| match atom {
        Atom::Repo(matcher) => as_name(matcher).map(Atom::Repo),
        Atom::File(matcher) => as_name(matcher).map(Atom::File),
        Atom::Branch(matcher) => as_name(matcher).map(Atom::Branch),
        _ => None,
    });
    let name = "Names are also matched as patterns. Match only the literal name";
    found.extend(names.map(|query| Suggestion::new(name, query).for_part()));
    let as_written = replaced_texts(query, &|pattern| {
        let quoted = pattern.to_string();
        let written = quoted.strip_prefix('"')?.strip_suffix('"')?;
        let has_escapes = written != pattern.source() && text.contains(&quoted);
        has_escapes.then(|| literal(pattern, written))
    });
    found.extend(as_written.map(|query| Suggestion::new("With literal backslashes", query)));
    let accents =
        replaced_texts(query, &|pattern| Some(literal(pattern, &other_form(pattern.source())?)));
    found.extend(
        accents.map(|query| Suggestion::new("With accents in the other Unicode form", query)),
    );
    let repository = location::repository(text);
    found.extend(repository.map(|query| Suggestion::new("Search in this repository", query)));
    found
}

/// Converts `repo:shop a or b` to `repo:shop (a or b)`, which is how Sourcegraph reads it.
fn with_filters_on_all_alternatives(query: &Query) -> Option<Query> {
    let Expr::Or(sides) = &query.expr else { return None };
    let is_filter = |member: &Expr| !Query::of(member.clone()).has_text();
    let (mut shared, mut texts) = (Vec::new(), Vec::new());
    for side in sides {
        let (filters, rest): (Vec<_>, Vec<_>) =
            side.clone().into_conjuncts().into_iter().partition(is_filter);
        shared.extend(Expr::all(filters));
        texts.push(Expr::all(rest)?);
    }
    let [filters] = <[Expr; 1]>::try_from(shared).ok()?;
    Some(Query { expr: Expr::all([filters, Expr::any(texts)?])?, ..query.clone() })
}

/// Returns notes on how the query was interpreted. They do not suggest another query.
fn notes(text: &str, query: &Query) -> Vec<Suggestion> {
    let is_of = |test: &dyn Fn(&Pattern) -> bool| {
        query
            .atoms()
            .iter()
            .any(|(atom, _)| matches!(atom, Atom::Text { pattern, .. } if test(pattern)))
    };
    let mut found = Vec::new();
    if is_of(&|pattern| pattern.source().starts_with("meta.") && pattern.source().contains(':')) {
        let why =
            "meta.* filters are not supported: repository topics and descriptions are not indexed";
        found.push(Suggestion::new(why, ""));
    }
    let has_return =
        |pattern: &Pattern| pattern.source().contains('\r') || pattern.source().contains(r"\r");
    if is_of(&has_return) && !text.contains(r"\r\n") {
        let why =
            r"Line endings are stored as \n, so \r only matches carriage returns within a line";
        found.push(Suggestion::new(why, ""));
    }
    found
}

/// Replaces single quotes with double quotes around filter values and multi-word phrases.
fn in_double_quotes(text: &str) -> Option<String> {
    const QUOTED: &str = r#"(?<before>\b(?<name>[A-Za-z]+):|^|\s)['`‘](?<value>[^'`’"]+)['`’]\B"#;
    static VALUE: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(QUOTED).ok());
    let in_quotes = |found: &Captures<'_>| {
        let is_one = match found.name("name") {
            Some(name) => Filter::is_reserved(name.as_str()),
            None => found["value"].contains(' '),
        };
        match is_one {
            true => format!("{}{}", &found["before"], quoted(&found["value"])),
            false => found[0].to_owned(),
        }
    };
    let changed = VALUE.as_ref()?.replace_all(text, in_quotes);
    (changed != text && parse(&changed, &Limits::default()).is_ok()).then(|| changed.into_owned())
}

/// Returns `foo` for the literal `foo*`.
fn word_before_star(pattern: &Pattern) -> Option<&str> {
    let word = pattern.source().strip_suffix('*')?;
    let is_word = word.len() > 1 && word.chars().all(|c| c.is_alphanumeric() || c == '_');
    is_word.then_some(word)
}

/// Returns a matcher for the directory that a plain word between slashes may refer to.
fn directory_matcher(text: &str, matcher: &Matcher) -> Option<Matcher> {
    let name = matcher.source();
    let is_plain = name.chars().all(|c| c.is_alphanumeric() || matches!(c, '_' | '-'));
    let is_enclosed = text.contains(&format!(":/{name}/"));
    (is_plain && is_enclosed).then(|| {
        let regex = format!("(^|/){name}/");
        Matcher::plain(regex, MatcherSyntax::Regex, matcher.case_sensitive())
    })?
}

/// Returns a literal matcher for a filter value that contains pattern metacharacters.
fn as_name(matcher: &Matcher) -> Option<Matcher> {
    let name = matcher.source();
    let is_name = matcher.literal_too() && !name.starts_with('^') && !name.contains('*');
    let has_meaning = name.trim_end_matches('$').contains(['+', '(', '[', '{', '$']);
    (is_name && has_meaning).then(|| {
        Matcher::plain(name.to_owned(), MatcherSyntax::Literal, matcher.case_sensitive())
    })?
}

#[cfg(test)]
mod tests {
    use super::super::interpret;
    use super::*;

    fn others(text: &str) -> Vec<String> {
        let found = interpret(text, &Limits::default()).unwrap();
        found.others.into_iter().map(|reading| reading.query).collect()
    }

    #[test]
    fn what_else_may_be_meant_is_offered() {
        for (text, other) in [
            ("foo|bar", "/foo|bar/"),
            ("foo.*bar lang:c", "/foo.*bar/ lang:c"),
            ("^foobar$", "/^foobar$/"),
            (r"\w+_test", r"/\w+_test/"),
            (r"foo\|bar", "/foo|bar/"),
            (r"\d+\.\d+", r"/\d+\.\d+/"),
            (r"fmt\.\w+\( lang:go", r"/fmt\.\w+\(/ lang:go"),
            (r"fmt\.(Errorf|Sprintf)\(", r"/fmt\.(Errorf|Sprintf)\(/"),
            ("(get|set)Name", "/(get|set)Name/"),
            ("(?i)SETNAME", "/(?i)SETNAME/"),
            ("https?://", "/https?:\\/\\//"),
            ("v[0-9]", "/v[0-9]/"),
            ("serde || regex", "(serde or regex)"),
            ("unwrap && spawn lang:rust", "(unwrap and spawn) lang:rust"),
            ("No such file or directory", "\"No such file or directory\""),
            ("level: debug", "\"level: debug\""),
            ("*const c_char", "\"*const c_char\""),
            ("(s *Server)", "\"(s *Server)\""),
            ("https://github.com/acme/web cart", r"repo:/(^|\/)web$/ cart"),
            ("type:symbol get.*", "sym:/get.*/"),
            ("content:'docker rm'", "content:\"docker rm\""),
            ("file:'c.py' x", "file:c.py x"),
            ("foo*", "foo"),
            ("docker rm -f", "\"docker rm -f\""),
            ("file not found", "\"file not found\""),
            ("not found", "\"not found\""),
            ("module not found lang:js", "\"module not found\" lang:js"),
            ("go test -race", "\"go test -race\""),
            ("gcc -Wall case:no", "\"gcc -Wall\" case:no"),
            ("foo -bar*x", "\"foo -bar*x\""),
            ("x -file:/test/", r"x -file:/(^|\/)test\//"),
            ("if (x == 0) {", "\"if (x == 0) {\""),
            ("/* a note */", "\"/* a note */\""),
            ("GET /api/v1/users", "\"GET /api/v1/users\""),
            ("src/main.rs:41:9", "\"src/main.rs:41:9\""),
            ("src/main.rs:41:9 repo:x", "\"src/main.rs:41:9\" repo:x"),
            (r"\bfoobar\b", r"/\bfoobar\b/"),
            (r"foo\sbar lang:c", r"/foo\sbar/ lang:c"),
            (r#""world\n""#, r#""world\\n""#),
            (r#""a \"b\"" lang:c"#, r#""a \\\"b\\\"" lang:c"#),
            (r#""C:\new\table""#, r#""C:\\new\\table""#),
            ("caf\u{e9}", "\"cafe\u{301}\""),
            ("x file:[id]", "x file:\"[id]\""),
            ("repo:c++ x", "repo:\"c++\" x"),
            ("https://github.com/acme/shop", r"repo:/(^|\/)shop$/"),
            ("git@gitlab.acme.org:web/shop.git", r"repo:/(^|\/)shop$/"),
        ] {
            assert_eq!(others(text).first().map(String::as_str), Some(other), "{text}");
            assert!(parse(other, &Limits::default()).is_ok(), "{other}");
        }
    }

    #[test]
    fn ordinary_queries_have_no_other_readings() {
        for text in [
            "foo",
            "a or b",
            "open file",
            "\"foo|bar\"",
            r"/a\nb/",
            "x -file:test",
            "x -lang:c case:yes",
            "file:/a.c/",
            "repo:^shop$ x",
            "file:src/*.rs x",
            "https://example.org/docs/guide",
        ] {
            assert!(others(text).is_empty(), "{text}: {:?}", others(text));
        }
    }

    #[test]
    fn what_is_not_kept_is_told() {
        for (text, why) in [
            ("x meta.license:MIT", "meta.* filters are not supported"),
            (r"/a\r/", "Line endings are stored as"),
            ("\"two;\\r\"", "Line endings are stored as"),
        ] {
            let found = interpret(text, &Limits::default()).unwrap();
            assert!(found.others[0].why.starts_with(why), "{text}: {:?}", found.others);
        }
    }
}
