//! Rewrites filter syntax from other search engines into ours: lists of values, text inside a
//! filter, and query-wide pattern modes.

use super::Parts;
use crate::filter::Filter;
use regex::{Captures, Regex};
use std::ops::Range;
use std::sync::LazyLock;

/// A function that rewrites a match, or returns `None` if the match means something else.
type Rewrite = fn(&Captures<'_>) -> Option<String>;

const FORMS: [(&str, Rewrite); 9] = [
    (r"(?i)\b(?<name>[a-z]+):\((?<values>[^():]+)\)", either),
    (r"(?i)\b(?:file|f|path):(?:has|contains)\.content\((?<text>[^()]+)\)", |found| {
        Some(pattern(&found["text"]))
    }),
    (r#"(?i)\bregex:(?<text>"[^"]+"|\S+)"#, |found| Some(between_slashes(&found["text"]))),
    (r"(?i)^(?<before>.*?)\bpatterntype:regexp?\b(?<after>.*)$", |found| {
        let rest = format!("{} {}", found["before"].trim(), found["after"].trim());
        let parts = Parts::of(rest.trim());
        // In Sourcegraph's regexp mode, a space matches anything.
        let core = parts.core.split_whitespace().collect::<Vec<_>>().join(".*?");
        (!core.is_empty() && !core.starts_with(['/', '"'])).then(|| parts.around(&pattern(&core)))
    }),
    (
        r"(?i)^\s*(?:repo:(?:has|contains)\.(?:file|path)\((?:path:)?(?<path>[^\s():]+)\)|repohasfile:(?<name>\S+))\s*$",
        |found| {
            let name = found.name("path").or(found.name("name"))?;
            Some(format!("file:{} select:repo", name.as_str()))
        },
    ),
    (r"(?i)^type:path\s+(?<path>\S+)|(?<word>\S+)\s+type:path$", |found| {
        let path = found.name("path").or(found.name("word"))?;
        Some(format!("file:{}", path.as_str()))
    }),
    (r"(?i)\btype:(?:diff|commit)\b\s*", |_| Some(String::new())),
    (r"(?i)\btype:(?<name>[a-z]+)\b", |found| {
        let name = found["name"].to_lowercase();
        let known = OPENGROK.iter().find(|(known, _)| *known == name);
        known.map(|(_, language)| format!("lang:{language}"))
    }),
    (r"(?i)\bsort:(?:updated|indexed|newest|lastmodified|date|modified)(?:-desc|-asc)?\b", |_| {
        Some("sort:recency".to_owned())
    }),
];

/// OpenGrok's `type:` language names, mapped to ours.
const OPENGROK: &[(&str, &str)] = &[
    ("ada", "ada"),
    ("c", "c"),
    ("clojure", "clojure"),
    ("csharp", "c#"),
    ("cxx", "c++"),
    ("erlang", "erlang"),
    ("golang", "go"),
    ("haskell", "haskell"),
    ("java", "java"),
    ("javascript", "javascript"),
    ("json", "json"),
    ("kotlin", "kotlin"),
    ("lua", "lua"),
    ("perl", "perl"),
    ("php", "php"),
    ("python", "python"),
    ("ruby", "ruby"),
    ("rust", "rust"),
    ("scala", "scala"),
    ("shell", "shell"),
    ("sql", "sql"),
    ("swift", "swift"),
    ("typescript", "typescript"),
    ("xml", "xml"),
];

/// Rewrites the foreign syntax around `place` into ours. Returns `None` if none is recognised.
pub(super) fn rewritten(text: &str, place: &Range<usize>) -> Option<String> {
    static REGEXES: LazyLock<Vec<(Regex, Rewrite)>> = LazyLock::new(|| {
        let compiled = |(form, rewrite): (&str, Rewrite)| Some((Regex::new(form).ok()?, rewrite));
        FORMS.into_iter().filter_map(compiled).collect()
    });
    REGEXES.iter().find_map(|(regex, rewrite)| {
        let has_place = |found: &Captures<'_>| {
            let range = found.get_match().range();
            range.start <= place.start && place.end <= range.end
        };
        let found = regex.captures_iter(text).find(has_place)?;
        let range = found.get_match().range();
        Some(format!("{}{}{}", &text[..range.start], rewrite(&found)?, &text[range.end..]))
    })
}

/// Rewrites `lang:(rust or go)` to `(lang:rust or lang:go)`.
fn either(found: &Captures<'_>) -> Option<String> {
    let name = &found["name"];
    let values = found["values"].replace([',', '|'], " or ");
    let words: Vec<&str> = values.split_whitespace().collect();
    let is_or = |word: &&str| word.eq_ignore_ascii_case("or");
    let is_list = words.len() > 1
        && words.iter().skip(1).step_by(2).all(is_or)
        && !words.iter().step_by(2).any(is_or);
    let filters = words.iter().step_by(2).map(|value| format!("{name}:{value}"));
    (is_list && Filter::is_reserved(name))
        .then(|| format!("({})", filters.collect::<Vec<_>>().join(" or ")))
}

/// Returns a plain word unchanged, and anything else as a regex, as the other engine treats it.
fn pattern(text: &str) -> String {
    let is_word = text.chars().all(|c| c.is_alphanumeric() || c == '_');
    if is_word { text.to_owned() } else { between_slashes(text) }
}

fn between_slashes(text: &str) -> String {
    format!("/{}/", text.trim_matches('"').replace(r"\/", "/").replace('/', r"\/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_others_take_in_one_filter_stands_apart() {
        for (text, expected) in [
            ("docker lang:(rust or go)", "docker (lang:rust or lang:go)"),
            ("docker -LANG:(rust|go, c)", "docker -(LANG:rust or LANG:go or LANG:c)"),
            ("file:has.content(foobar) lang:c", "foobar lang:c"),
            ("x -file:contains.content(a b)", "x -/a b/"),
            ("regex:a/b.* x", r"/a\/b.*/ x"),
            ("regex:\"a b\"", "/a b/"),
            ("patternType:regexp foo.*bar", "/foo.*bar/"),
            ("repo:x a.c b patterntype:regex", "repo:x /a.c.*?b/"),
            ("patterntype:regexp foo", "foo"),
            ("type:java Order", "lang:java Order"),
            ("type:cxx Order", "lang:c++ Order"),
            ("type:path cart", "file:cart"),
            ("sort:updated tokio", "sort:recency tokio"),
            ("repo:has.file(Dockerfile)", "file:Dockerfile select:repo"),
            ("repohasfile:go.mod", "file:go.mod select:repo"),
        ] {
            let error = crate::parse(text, &crate::Limits::default()).expect_err(text);
            assert_eq!(rewritten(text, &error.span).as_deref(), Some(expected), "{text}");
            assert!(crate::parse(expected, &crate::Limits::default()).is_ok(), "{expected}");
        }
        for text in ["f(a, lang:(b", "lang:(or or) x", "lang:(rust go) x", "nosuch:(a or b)"] {
            assert_eq!(rewritten(text, &(text.len() - 1..text.len())), None, "{text}");
        }
    }
}
