//! Applies github-linguist's rules for `.h` files without backtracking. Linguist's own matcher takes
//! ten times as long for a C++ header as finding the header's definitions does.

use std::sync::LazyLock;

use linguist::definitions::HEURISTICS;
use regex::Regex;

/// The languages other than C, with the names of their patterns, in the order of linguist's rules.
const RULES: [(&str, &str); 2] = [("Objective-C", "objectivec"), ("C++", "cpp")];

/// Returns the name of the language of a header that begins with `head`.
pub(super) fn language(head: &str) -> &'static str {
    static REGEXES: LazyLock<[(&str, Regex); 2]> = LazyLock::new(|| {
        RULES.map(|(language, name)| {
            let any = HEURISTICS.named_patterns[name].join("|");
            let regex = Regex::new(&format!("(?m){any}"));
            (language, regex.expect("these patterns need no backtracking; a test compiles them"))
        })
    });
    let head = head.strip_prefix('\u{feff}').unwrap_or(head);
    REGEXES.iter().find(|(_, regex)| regex.is_match(head)).map_or("C", |(language, _)| language)
}

#[cfg(test)]
mod tests {
    #[test]
    fn result_is_the_same_as_linguists() {
        for head in [
            "",
            "#include <stdio.h>\nint class;\n",
            "int a;\n  namespace b {",
            "struct a {\n public:\n};",
            "struct a {\r\n public:\r\n};",
            "\u{feff}template <class T>",
            "std::string a;\n@interface B",
        ] {
            let expected = linguist::disambiguate("a.h", head).unwrap();
            assert_eq!(super::language(head), expected[0].name, "{head}");
        }
    }
}
