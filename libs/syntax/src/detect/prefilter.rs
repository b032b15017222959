//! A fast prefilter for github-linguist's disambiguation regexes. Linguist tries them one at a time
//! with backtracking, which is slow, yet most texts match none.

use linguist::definitions::HEURISTICS;
use regex::Regex;
use std::{
    collections::HashMap,
    sync::{LazyLock, OnceLock},
};

/// Checks whether the extension's rules treat `head` like an empty text. Returns false if unsure.
pub(super) fn says_nothing(extension: &str, head: &str) -> bool {
    static OF_EXTENSION: LazyLock<HashMap<&str, OnceLock<Option<Regex>>>> = LazyLock::new(|| {
        let all = HEURISTICS.disambiguations.iter().flat_map(|it| &it.extensions);
        all.filter_map(|it| Some((it.strip_prefix('.')?, OnceLock::new()))).collect()
    });
    let any = OF_EXTENSION
        .get(extension)
        .and_then(|it| it.get_or_init(|| combined_regex(extension)).as_ref());
    any.is_some_and(|any| !any.is_match(head.strip_prefix('\u{feff}').unwrap_or(head)))
}

/// Combines the extension's regexes into one. Returns `None` if any of them needs backtracking or
/// matches the empty string.
fn combined_regex(extension: &str) -> Option<Regex> {
    // The rules for `.in` also apply to `x.cmake.in`.
    let name = format!("x.{extension}");
    let concerned = HEURISTICS.disambiguations.iter();
    let concerned = concerned.filter(|it| it.extensions.iter().any(|it| name.ends_with(it)));
    let mut rules: Vec<_> = concerned.flat_map(|it| &it.rules).collect();
    let mut all = Vec::new();
    while let Some(rule) = rules.pop() {
        let named = rule.named_pattern.as_ref().and_then(|it| HEURISTICS.named_patterns.get(it));
        let own = [named, rule.pattern.as_ref(), rule.negative_pattern.as_ref()];
        all.extend(own.into_iter().flatten().flatten().map(|it| format!("(?m:{it})")));
        rules.extend(rule.and.iter().flatten());
    }
    Regex::new(&all.join("|")).ok().filter(|any| !any.is_match(""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_text_without_any_sign_says_nothing() {
        assert!(says_nothing("h", "#include <stdio.h>\nint a;\n"));
        for head in ["int a;\n  namespace b {", "\u{feff}@interface A", "std::string a;"] {
            assert!(!says_nothing("h", head), "{head}");
        }
        assert!(!says_nothing("unknown", "a"));
    }

    #[test]
    fn what_says_nothing_is_judged_as_an_empty_text() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden");
        let read = |it: std::io::Result<std::fs::DirEntry>| std::fs::read_to_string(it?.path());
        let samples: Vec<_> =
            std::fs::read_dir(folder).unwrap().map(|it| read(it).unwrap()).collect();
        let mut num_compared = 0;
        for extension in ["h", "m", "rs", "ts", "cs", "php", "pl", "sql", "md", "inc", "r", "s"] {
            let judged = |text: &str| {
                let found = linguist::disambiguate(format!("x.{extension}"), text).unwrap();
                found.iter().map(|it| it.name).collect::<Vec<_>>()
            };
            for sample in samples.iter().filter(|it| says_nothing(extension, it)) {
                assert_eq!(judged(sample), judged(""), "{extension}: {sample}");
                num_compared += 1;
            }
        }
        assert!(num_compared > 50, "{num_compared}");
    }
}
