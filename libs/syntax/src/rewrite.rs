//! Rewrites valid code that a grammar would misread. Bytes are only replaced, and never within the
//! name of a definition, so offsets and names still refer to the file.

use std::borrow::Cow;

use regex::bytes::Regex;

/// Patterns, each with the byte that fills its first group.
pub(crate) type Rules = &'static [(&'static str, u8)];

pub(crate) const KOTLIN: Rules = &[
    // The last member of a body needs a separator, even in `class Box { val size = 1 }`.
    (r"\b(?:class|interface|object)\b[^\n{}]*\{[^\n]*[^\s{;,]( )\}[ \t]*(?://[^\n]*)?\r?$", b';'),
    // A primary constructor is not always recognised on the line after its class.
    (r"\bclass [^\n{(/]*(\n(?:[ \t]*@\w+\r?\n)*)[ \t]*(?:@?\w+ )*constructor\b", b' '),
    // An annotation makes the next top-level declaration an expression. A call does not.
    (r"^(@)[\w.]+(?:\((?:[^()\n]|\([^()\n]*\))*\)?)?\r?$", b'_'),
    (r#"^((?:@[\w.]+(?:\([^()"\n]*\))? )+)(?:\w+ )?annotation class\b"#, b' '),
];

pub(crate) const C_SHARP: Rules = &[
    // The grammar allows conditionals only around whole declarations and statements.
    (r"^[ \t]*(#[ \t]*(?:if|elif|else|endif)\b[^\r\n/]*)", b' '),
];

/// Compiled [`Rules`].
#[derive(Debug)]
pub(crate) struct Rewriter(Vec<(Regex, u8)>);

impl Rewriter {
    pub(crate) fn new(rules: Rules) -> Self {
        let regex =
            |pattern| Regex::new(&format!("(?m-u){pattern}")).expect("the patterns are valid");
        Self(rules.iter().map(|(pattern, byte)| (regex(pattern), *byte)).collect())
    }

    /// Returns the text to parse.
    pub(crate) fn apply<'a>(&self, mut text: Cow<'a, [u8]>) -> Cow<'a, [u8]> {
        for (pattern, byte) in &self.0 {
            let groups = pattern.captures_iter(&text).filter_map(|found| found.get(1));
            for range in groups.map(|group| group.range()).collect::<Vec<_>>() {
                text.to_mut()[range].fill(*byte);
            }
        }
        text
    }
}
