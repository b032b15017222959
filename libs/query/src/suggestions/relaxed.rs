//! Suggestions for a query that has no results.

use super::change::{compiled, replaced, replaced_texts};
use super::location::{self, Location, location};
use super::{MOST_CONDITIONS, Parts, Suggestion, interpret, quoted, sentences};
use crate::matcher::guess_syntax;
use crate::{Atom, CaseMode, Expr, Field, Limits, Matcher, MatcherSyntax, Pattern, PatternSyntax};
use crate::{Filter, Query, parse};
use regex::{Captures, Regex};
use std::borrow::Cow;
use std::sync::LazyLock;

/// Quotation marks that can surround text copied from a web page.
const QUOTES: [char; 12] = ['"', '\'', '`', '“', '”', '„', '‘', '’', '‚', '«', '»', '´'];

/// Maximum number of words from one line to search for.
const MOST_WORDS: usize = 16;

/// Returns queries to try when nothing matches, most likely first. Each makes one kind of change.
pub fn relaxed(text: &str, query: &Query) -> Vec<Suggestion> {
    if query.atoms().len() > MOST_CONDITIONS {
        return Vec::new();
    }
    let parts = Parts::of(text);
    let readings = [
        wider(query),
        places(&parts),
        named(text),
        loose(query),
        other_texts(&parts, query),
        names(query),
        without_each(query),
        as_typed(text).into_iter().collect(),
    ];
    let mut readings = readings.concat();
    if query.shape.history.is_some() {
        readings.retain(|reading| {
            parse(&reading.query, &Limits::default())
                .is_ok_and(|other| other.shape.history.is_some())
        });
    }
    readings
}

/// Suggests ignoring case, searching more directories, and treating quoted names as patterns.
fn wider(query: &Query) -> Vec<Suggestion> {
    let is_sensitive =
        query.case != CaseMode::No && query.atoms().iter().any(|(atom, _)| is_case_sensitive(atom));
    let any_case = is_sensitive.then(|| Query { case: CaseMode::No, ..query.clone() });
    let deeper = replaced(query, &|atom| match atom {
        Atom::File(matcher) => anywhere(matcher).map(Atom::File),
        _ => None,
    });
    let below = replaced(query, &|atom| match atom {
        Atom::File(matcher) => below(matcher).map(Atom::File),
        _ => None,
    });
    let patterns = replaced(query, &|atom| match atom {
        Atom::Repo(matcher) => as_pattern(matcher).map(Atom::Repo),
        Atom::File(matcher) => as_pattern(matcher).map(Atom::File),
        Atom::Branch(matcher) => as_pattern(matcher).map(Atom::Branch),
        _ => None,
    });
    let patterns = patterns.map(|query| {
        Suggestion::new("Quoted names are matched literally. Without the quotes", query)
    });
    let any_case = any_case.map(|query| Suggestion::new("Ignoring case", query));
    let deeper = deeper.map(|query| Suggestion::new("At any directory depth", query));
    let below = below.map(|query| Suggestion::new("Including subdirectories", query));
    any_case.into_iter().chain(deeper).chain(below).chain(patterns).collect()
}

/// Suggests splitting the text between the filters into words, or joining it into a phrase.
fn other_texts(parts: &Parts<'_>, query: &Query) -> Vec<Suggestion> {
    let is_text = |(atom, _): &(&Atom, bool)| matches!(atom, Atom::Text { .. });
    if !query.atoms().iter().any(is_text) {
        return Vec::new();
    }
    let (typed, words) = (parts.core.trim(), as_words(query));
    let whole = typed.trim_matches(QUOTES);
    let is_whole = !whole.is_empty() && query.atoms().iter().all(is_text);
    let is_valid = |text: &String| parse(text, &Limits::default()).is_ok();
    let around = |core: &str| Some(parts.around(core)).filter(is_valid);
    let readings = [
        ("Without the line number", without_number(typed).and_then(|line| around(&quoted(line)))),
        (
            "With the same words on one line",
            words.as_ref().and_then(|_| in_order(typed)).and_then(|line| around(&line)),
        ),
        ("Without the variable parts", sentences::without_values(parts).filter(is_valid)),
        ("As separate words", words.map(|query| query.to_string())),
        ("As exact text", is_whole.then(|| quoted(whole))),
    ];
    readings.into_iter().filter_map(|(why, query)| Some(Suggestion::new(why, query?))).collect()
}

/// Returns each non-negated condition as its own query, to find out which ones match nothing.
pub fn conditions(query: &Query) -> Vec<Suggestion> {
    let Expr::And(members) = &query.expr else { return Vec::new() };
    let alone = |member: &Expr| {
        let query = Query { expr: member.clone(), ..query.clone() };
        Suggestion::new(format!("Nothing matches {member}"), query)
    };
    let is_wanted = |member: &&Expr| !matches!(member, Expr::Not(_));
    members.iter().filter(is_wanted).take(MOST_CONDITIONS).map(alone).collect()
}

/// Suggests files that the text may refer to.
fn places(parts: &Parts<'_>) -> Vec<Suggestion> {
    let typed = parts.core.trim();
    let within = location::within(typed).into_iter().filter(|place| place != typed);
    let within = within.map(|place| Suggestion::new("As a file location", parts.around(&place)));
    let mut words = typed.split_whitespace();
    let path = words.rfind(|word| word.contains(['/', '\\'])).unwrap_or(typed);
    let target = path.rsplit_once("](").and_then(|(_, rest)| rest.split([')', '#']).next()); // a Markdown link
    let path = target.unwrap_or(path).trim_matches(QUOTES);
    let path = path.split_once("::").map_or(path, |(path, _)| path); // a pytest test ID
    let paths = [
        location::with_spaces(typed),
        location(&format!("{path}:1")),
        location::below_first_folder(path),
    ];
    let as_path = |place: Location| Suggestion::new("As a file path", parts.around(&place.query));
    let is_valid = |found: &Suggestion| interpret(&found.query, &Limits::default()).is_ok();
    within.chain(paths.into_iter().flatten().map(as_path)).filter(is_valid).collect()
}

/// Suggests files and repositories that parts of the text may refer to.
fn named(text: &str) -> Vec<Suggestion> {
    let readings = [
        ("With the filter as a file path", paths_in_filters(text)),
        ("As a repository name", repository_in(text)),
    ];
    let is_valid = |query: &String| parse(query, &Limits::default()).is_ok();
    let readings =
        readings.into_iter().filter_map(|(why, query)| Some((why, query.filter(is_valid)?)));
    readings.map(|(why, query)| Suggestion::new(why, query)).collect()
}

/// Treats the values of path filters as file locations, which may come from another machine.
fn paths_in_filters(text: &str) -> Option<String> {
    static FILE: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let names = Filter::File.row().names.join("|");
        Regex::new(&format!(r"(?i)\b(?:{names}):(?<path>[^\s*]+)")).ok()
    });
    let place = |found: &Captures<'_>| {
        let path = found["path"].trim_matches(['"', '\'', ':', ',', ';']);
        let place = location(path).or_else(|| location(&format!("{path}:1")));
        place.map_or_else(|| found[0].to_owned(), |place| place.query)
    };
    let changed = FILE.as_ref()?.replace_all(text, place);
    (changed != text).then(|| changed.into_owned())
}

/// Turns a word of the form `owner/repository` into a `repo:` filter.
fn repository_in(text: &str) -> Option<String> {
    static NAME: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"(?:^|\s)(?<name>[\w.-]+/[\w.-]+)(?:\s|$)").ok());
    let name = NAME.as_ref()?.captures(text)?.name("name")?;
    Some(format!("{}repo:{}{}", &text[..name.start()], name.as_str(), &text[name.end()..]))
}

/// Returns a regex for the words of a line in order, ignoring differences in spacing and
/// punctuation.
fn in_order(line: &str) -> Option<String> {
    let line = without_number(line).unwrap_or(line);
    let words: Vec<&str> = split_words(line).take(MOST_WORDS).collect();
    (words.len() > 1).then(|| format!("/{}/", words.join(r"\W+")))
}

/// Strips the line number that grep, `cat -n`, compilers and pagers put before a line.
fn without_number(line: &str) -> Option<&str> {
    static NUMBER: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"^\d+(?:\s*[|│→]|[:\s-])\s*").ok());
    Some(&line[NUMBER.as_ref()?.find(line)?.end()..]).filter(|rest| !rest.is_empty())
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

/// Suggests alternative interpretations of the text patterns.
fn loose(query: &Query) -> Vec<Suggestion> {
    let files = replaced(query, &|atom| match atom {
        Atom::Text { pattern, .. } => glob_matcher(pattern).map(Atom::File),
        _ => None,
    });
    let of_regexes = |change: &dyn Fn(&Pattern) -> Option<Pattern>| {
        replaced(query, &|atom| match atom {
            Atom::Text { pattern, field } if pattern.syntax() == PatternSyntax::Regex => {
                Some(Atom::Text { pattern: change(pattern)?, field: *field })
            }
            _ => None,
        })
    };
    let literal = |pattern: &Pattern, text| Pattern::from_literal(text, pattern.case_sensitive());
    let readings = [
        ("As a file name", files),
        (
            "As a regular expression",
            replaced_texts(query, &|pattern| compiled(pattern, &between_slashes(pattern.source()))),
        ),
        (
            "With * and ? as wildcards",
            replaced_texts(query, &|pattern| compiled(pattern, &wildcards(pattern.source())?)),
        ),
        (
            "As literal text instead of a regular expression",
            of_regexes(&|pattern| {
                // The parser adds the backslash in `interface\{}`. Any other backslash means that
                // the user intended a regex.
                let text = pattern.source().replace(r"\{", "{");
                (!text.contains('\\')).then(|| literal(pattern, text))
            }),
        ),
        (
            "With unescaped regex operators",
            of_regexes(&|pattern| {
                // grep and sed write these operators with a backslash.
                let is_of_grep = pattern.source().contains(r"\|");
                let signs = ["|", "(", ")", "{", "}", "+", "?"].into_iter();
                let source = signs.fold(pattern.source().to_owned(), |source, sign| {
                    source.replace(&format!(r"\{sign}"), sign)
                });
                is_of_grep.then(|| compiled(pattern, &source))?
            }),
        ),
    ];
    readings.into_iter().filter_map(|(why, query)| Some(Suggestion::new(why, query?))).collect()
}

/// Returns a file name matcher for a bare glob such as `*.sh`.
fn glob_matcher(pattern: &Pattern) -> Option<Matcher> {
    let glob = pattern.source().trim_start_matches('/');
    let is_glob = glob.contains(['*', '?'])
        && glob.chars().all(|c| c.is_alphanumeric() || "_-./*?".contains(c))
        && split_words(glob).next().is_some()
        && pattern.syntax() == PatternSyntax::Literal
        && guess_syntax(glob) == MatcherSyntax::Glob;
    let matcher = is_glob.then(|| {
        Matcher::plain(glob.to_owned(), MatcherSyntax::Glob, pattern.case_sensitive())
    })??;
    Some(anywhere(&matcher).unwrap_or(matcher))
}

/// Extracts the regex from `/foo/i`, which other languages treat as a regex with flags.
fn between_slashes(source: &str) -> Cow<'_, str> {
    let between = source.strip_prefix('/').and_then(|rest| rest.rsplit_once('/'));
    let is_flag = |c: char| "gimsuxy".contains(c);
    match between.filter(|(_, flags)| flags.chars().all(is_flag)) {
        Some((regex, flags)) if flags.contains('i') && regex.contains(char::is_uppercase) => {
            format!("(?i){regex}").into()
        }
        Some((regex, _)) => regex.into(),
        None => source.into(),
    }
}

/// Converts a word with `*` and `?` wildcards to a regex. Returns `None` if it has no wildcards.
fn wildcards(word: &str) -> Option<String> {
    let regex = regex_syntax::escape(word).replace(r"\*", r"\w*").replace(r"\?", r"\w");
    word.contains(['*', '?']).then_some(regex)
}

/// Suggests alternative interpretations of symbol searches.
fn names(query: &Query) -> Vec<Suggestion> {
    let simple = replaced(query, &|atom| match atom {
        Atom::Sym { pattern, kinds } => {
            Some(Atom::Sym { pattern: symbol_pattern(pattern)?, kinds: kinds.clone() })
        }
        Atom::Text { pattern, .. } if !pattern.source().contains(char::is_whitespace) => {
            Some(Atom::Sym { pattern: symbol_pattern(pattern)?, kinds: Vec::new() })
        }
        _ => None,
    });
    let text = replaced(query, &|atom| match atom {
        Atom::Sym { pattern, .. } => {
            Some(Atom::Text { pattern: pattern.clone(), field: Field::Either })
        }
        _ => None,
    });
    let simple = simple.map(|query| Suggestion::new("As an unqualified symbol name", query));
    let text = text.map(|query| Suggestion::new("As text instead of a symbol", query));
    simple.into_iter().chain(text).collect()
}

/// Suggests a literal search if the text is one word with a colon, as in the pasted code `f:int`.
fn as_typed(text: &str) -> Option<Suggestion> {
    let typed = text.trim();
    let is_word = typed.contains(':') && !typed.contains(char::is_whitespace);
    is_word.then(|| Suggestion::new("As text instead of a filter", quoted(typed)))
}

/// Suggests dropping each condition in turn, starting with the filters.
fn without_each(query: &Query) -> Vec<Suggestion> {
    let mut found = Vec::new();
    let Expr::And(members) = &query.expr else { return found };
    let is_text = |expr: &Expr| matches!(expr, Expr::Atom(Atom::Text { .. } | Atom::Sym { .. }));
    let (texts, filters): (Vec<_>, Vec<_>) =
        members.iter().enumerate().partition(|(_, member)| is_text(member));
    for (place, member) in filters.into_iter().chain(texts) {
        let rest = members.iter().enumerate().filter(|(at, _)| *at != place);
        let mut rest: Vec<Expr> = rest.map(|(_, member)| member.clone()).collect();
        let expr = if rest.len() == 1 { rest.remove(0) } else { Expr::And(rest) };
        let why = match member {
            Expr::Atom(Atom::Branch(_)) => "In all branches".to_owned(),
            member => format!("Without {member}"),
        };
        found.push(Suggestion::new(why, Query { expr, ..query.clone() }));
    }
    found
}

/// Converts `Type.method`, `Type::method`, `method()` or `with*` to a pattern for symbol names,
/// which are unqualified.
fn symbol_pattern(pattern: &Pattern) -> Option<Pattern> {
    let source = pattern.source();
    if pattern.syntax() != PatternSyntax::Literal {
        return None;
    }
    let name = source.trim_end_matches("()").rsplit(['.', ':', '#', '>']).next()?;
    if split_words(name).next() == Some(name) && name != source {
        return Some(Pattern::from_literal(name.to_owned(), pattern.case_sensitive()));
    }
    compiled(pattern, &format!("^{}$", wildcards(source)?))
}

/// Converts a quoted name to the glob or regex that it looks like.
fn as_pattern(matcher: &Matcher) -> Option<Matcher> {
    let source = matcher.source();
    let is_pattern =
        source.starts_with('^') || source.ends_with('$') || source.contains(['*', '\\', '|']);
    (is_pattern && matcher.syntax() == MatcherSyntax::Literal).then(|| {
        Matcher::plain(source.to_owned(), guess_syntax(source), matcher.case_sensitive())
    })?
}

/// Converts `src/*.rs` to `src/**/*.rs`.
fn below(matcher: &Matcher) -> Option<Matcher> {
    let (folder, name) = matcher.source().rsplit_once('/')?;
    let is_glob = matcher.syntax() == MatcherSyntax::Glob && name.starts_with("*.");
    (is_glob && !folder.ends_with("**")).then(|| {
        let glob = format!("{folder}/**/{name}");
        Matcher::plain(glob, MatcherSyntax::Glob, matcher.case_sensitive())
    })?
}

/// Widens a glob to match at any depth. A trailing `/*` is extended to subdirectories.
fn anywhere(matcher: &Matcher) -> Option<Matcher> {
    let glob = matcher.source();
    if matcher.syntax() != MatcherSyntax::Glob || !glob.contains('/') {
        return None;
    }
    let start = if glob.starts_with("**") { "" } else { "**/" };
    let end = if glob.ends_with("/*") { "*" } else { "" };
    let is_changed = !start.is_empty() || !end.is_empty();
    is_changed.then(|| {
        let glob = format!("{start}{glob}{end}");
        Matcher::plain(glob, MatcherSyntax::Glob, matcher.case_sensitive())
    })?
}

/// Splits each literal that is not a single word into one condition per word.
fn as_words(query: &Query) -> Option<Query> {
    let of_words = |expr: Expr| match &expr {
        Expr::Atom(Atom::Text { pattern, field }) if is_of_words(pattern) => {
            let word = |word: &str| {
                let pattern = Pattern::from_literal(word.to_owned(), pattern.case_sensitive());
                Expr::Atom(Atom::Text { pattern, field: *field })
            };
            split_words(pattern.source()).map(word).collect()
        }
        _ => vec![expr],
    };
    let members = query.expr.clone().into_conjuncts();
    let mut words: Vec<Expr> = members.iter().cloned().flat_map(of_words).collect();
    let is_changed = words != members && words.len() <= MOST_WORDS;
    let expr = if words.len() == 1 { words.remove(0) } else { Expr::And(words) };
    is_changed.then(|| Query { expr, ..query.clone() })
}

/// Checks whether the pattern is a literal with more than a single word. Excludes literals with
/// tabs or newlines, which come from accidental escapes such as `"C:\new\table"`.
fn is_of_words(pattern: &Pattern) -> bool {
    let source = pattern.source();
    pattern.syntax() == PatternSyntax::Literal
        && !source.contains(char::is_control)
        && split_words(source).next().is_some_and(|word| word != source)
}

fn is_case_sensitive(atom: &Atom) -> bool {
    match atom {
        Atom::Text { pattern, .. } | Atom::Sym { pattern, .. } => pattern.case_sensitive(),
        Atom::Repo(matcher) | Atom::File(matcher) | Atom::Branch(matcher) => {
            matcher.case_sensitive()
        }
        Atom::Commit(_) | Atom::Lang(_) | Atom::Property(_) | Atom::Fact(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tried(text: &str) -> Vec<(String, String)> {
        let query = interpret(text, &Limits::default()).unwrap().query;
        relaxed(text, &query).into_iter().map(|found| (found.why, found.query)).collect()
    }

    #[test]
    fn each_condition_is_relaxed_in_turn() {
        let expected = [
            ("Ignoring case", "Foo file:src/*.rs branch:/dev/ case:no"),
            ("At any directory depth", "Foo file:**/src/*.rs branch:/dev/"),
            ("Including subdirectories", "Foo file:src/**/*.rs branch:/dev/"),
            ("Without file:src/*.rs", "Foo branch:/dev/"),
            ("In all branches", "Foo file:src/*.rs"),
            ("Without Foo", "file:src/*.rs branch:/dev/"),
        ];
        let expected = expected.map(|(why, query)| (why.to_owned(), query.to_owned()));
        assert_eq!(tried("Foo file:src/*.rs branch:dev"), expected);
    }

    #[test]
    fn query_without_results_gets_other_interpretations() {
        for (text, other) in [
            ("\"open file\"", "open file"),
            ("\"open file\" lang:c", "open file lang:c"),
            ("foo.bar", "/foo.bar/"),
            ("/main()/", "\"main()\""),
            ("/map[string]interface{}/ lang:go", "\"map[string]interface{}\" lang:go"),
            ("/foobar/i", "/foobar/"),
            ("/FooBar/i", "/(?i)FooBar/"),
            (r"/foo\|zzz/", "/foo|zzz/"),
            (r"\<foobar\>", "foobar"),
            ("+foobar", "foobar"),
            ("foobar)", "foobar"),
            ("*.sh foobar", "file:*.sh foobar"),
            ("src/*.rs", "file:**/src/*.rs"),
            ("foob?r", r"/foob\wr/"),
            (
                "Field to sort index created_at not found in schema",
                "Field to sort index \"not\" found in schema",
            ),
            ("Error: User 42 missing in table", "User missing in table"),
            ("12:01 ERROR listening on port 0.0.0.0:80", "listening on port"),
            ("gave up after 3 retries: connection refused", "gave up after retries"),
            ("file:./server/app.py flask", r"file:/(^|\/)server\/app\.py$/ flask"),
            ("file:/home/me/shop/server/app.py x", r"file:/(^|\/)server\/app\.py$/ x"),
            ("x file:server/app.py:17", r"x file:/(^|\/)server\/app\.py$/"),
            ("file:src/*.java Order", "file:src/**/*.java Order"),
            ("acme/web.shop-v2 cart", "repo:acme/web.shop-v2 cart"),
            ("Server.Handle", "sym:Handle"),
            ("Server.Handle", "Server Handle"),
            ("let x=std::max(a, b)", r"/let\W+x\W+std\W+max\W+a\W+b/"),
            ("3:    let x = 1; lang:c", r"/let\W+x\W+1/ lang:c"),
            ("+++ b/src/main.rs", r"file:/(^|\/)src\/main\.rs$/"),
            ("from a/x.rb:3:in 'run'", "a/x.rb:3"),
            ("file:libstdc++/*", "file:**/libstdc++/**"),
            ("sym:Server.handle", "sym:handle"),
            ("sym:Type::method lang:rust", "sym:method lang:rust"),
            ("sym:With*", r"sym:/^With\w*$/"),
            ("sym:(*Client).FetchAll", "sym:FetchAll"),
            (r#"file:"\.go$" x"#, r"file:/\.go$/ x"),
            ("file:\"*.py\" x", "file:*.py x"),
            ("repo:\"^p6$\"", "repo:/^p6$/"),
            ("sym:zzzz", "zzzz"),
            ("./src/main.rs", r"file:/(^|\/)src\/main\.rs$/"),
            (r"src\main.rs repo:x", r"file:/(^|\/)src\/main\.rs$/ repo:x"),
            ("b/src/main.rs", r"file:/(^|\/)src\/main\.rs$/"),
            ("docs/c d/e f.md:2", r"file:/(^|\/)docs\/c d\/e f\.md$/"),
            ("FAILED src/x.py::test_foo - oops", r"file:/(^|\/)src\/x\.py$/"),
            (r"file:C:\work\src\main.rs", r"file:/(^|\/)src\/main\.rs$/"),
            ("f:int", "\"f:int\""),
        ] {
            let tried = tried(text);
            assert!(tried.iter().any(|(_, query)| query == other), "{text}: {tried:?}");
            assert!(parse(other, &Limits::default()).is_ok(), "{other}");
        }
        let path = tried(r#""C:\new\table""#);
        assert!(path.iter().all(|(why, _)| why != "As separate words"), "{path:?}");
    }

    #[test]
    fn each_positive_condition_becomes_its_own_query() {
        let query = parse("Foo lang:c -bar (x or y)", &Limits::default()).unwrap();
        let alone: Vec<_> = conditions(&query).into_iter().map(|one| one.query).collect();
        assert_eq!(alone, ["Foo", "lang:c", "x or y"]);
        assert!(conditions(&parse("foo", &Limits::default()).unwrap()).is_empty());
    }

    #[test]
    fn location_is_retried_without_its_first_directory() {
        let place = location("shop/src/main.rs:3").unwrap();
        let query = parse(&place.query, &Limits::default()).unwrap();
        let tried = relaxed("shop/src/main.rs:3", &query);
        assert!(tried.iter().any(|one| one.query == r"file:/(^|\/)src\/main\.rs$/"), "{tried:?}");
    }
}
