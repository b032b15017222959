//! Rewrites valid code that a grammar would misread. Bytes are only replaced, and never within the
//! name of a definition, so offsets and names still refer to the file.

use std::borrow::Cow;
use std::sync::LazyLock;

use regex::bytes::Regex;

use crate::grammar::Grammar;

/// Returns the text to parse with `grammar`.
pub(crate) fn rewrite(grammar: Grammar, mut text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
    static KOTLIN: LazyLock<Vec<(Regex, u8)>> = LazyLock::new(|| compile(KOTLIN_RULES));
    static C_SHARP: LazyLock<Vec<(Regex, u8)>> = LazyLock::new(|| compile(C_SHARP_RULES));
    let rules = match grammar {
        Grammar::Kotlin => &*KOTLIN,
        Grammar::CSharp => &*C_SHARP,
        _ => return text,
    };
    for (pattern, byte) in rules {
        let groups = pattern.captures_iter(&text).filter_map(|found| found.get(1));
        for range in groups.map(|group| group.range()).collect::<Vec<_>>() {
            text.to_mut()[range].fill(*byte);
        }
    }
    text
}

/// Patterns, each with the byte that fills its first group.
type Rules = &'static [(&'static str, u8)];

const KOTLIN_RULES: Rules = &[
    // The last member of a body needs a separator, even in `class Box { val size = 1 }`.
    (r"\b(?:class|interface|object)\b[^\n{}]*\{[^\n]*[^\s{;,]( )\}[ \t]*(?://[^\n]*)?\r?$", b';'),
    // A primary constructor is not always recognised on the line after its class.
    (r"\bclass [^\n{(/]*(\n(?:[ \t]*@\w+\r?\n)*)[ \t]*(?:@?\w+ )*constructor\b", b' '),
    // An annotation makes the next top-level declaration an expression. A call does not.
    (r"^(@)[\w.]+(?:\((?:[^()\n]|\([^()\n]*\))*\)?)?\r?$", b'_'),
    (r#"^((?:@[\w.]+(?:\([^()"\n]*\))? )+)(?:\w+ )?annotation class\b"#, b' '),
];

const C_SHARP_RULES: Rules = &[
    // The grammar allows conditionals only around whole declarations and statements.
    (r"^[ \t]*(#[ \t]*(?:if|elif|else|endif)\b[^\r\n/]*)", b' '),
];

fn compile(rules: Rules) -> Vec<(Regex, u8)> {
    let regex = |pattern| Regex::new(&format!("(?m-u){pattern}")).expect("the patterns are valid");
    rules.iter().map(|(pattern, byte)| (regex(pattern), *byte)).collect()
}
