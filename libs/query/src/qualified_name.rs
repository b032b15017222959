//! Interprets a `sym:` pattern such as `Store::open` as a name within containers.
//!
//! The interpretation is derived from the pattern, so the syntax tree and its canonical form are
//! the same as for any other `sym:` pattern.

use crate::{Limits, Pattern, PatternSyntax, pattern::ParsedRegex};
use regex_syntax::escape;

/// Longer patterns are not interpreted, because no stored name is that long.
const MAX_BYTES: usize = 512;

/// A `sym:` pattern that has qualifiers.
///
/// A definition matches if its name matches [`candidates`](Self::candidates), and either its name
/// [contains the whole pattern](Self::is_in_name) or the qualifiers name its containers.
#[derive(Debug, Clone)]
pub struct QualifiedName {
    qualifiers: Vec<String>,
    candidates: Pattern,
    typed: AnchoredText,
}

/// Plain text that may have to be at the start or the end of a name.
#[derive(Debug, Clone)]
struct AnchoredText {
    text: String,
    at_start: bool,
    at_end: bool,
}

impl QualifiedName {
    /// The strings that separate the parts of a qualified name.
    pub const SEPARATORS: [&str; 4] = ["::", ".", "#", "\\"];

    /// Interprets a literal, which may be anchored with `^` and `$`. Returns `None` for any other
    /// regex, and for a name without qualifiers.
    pub fn of(pattern: &Pattern) -> Option<Self> {
        let typed = AnchoredText::of(pattern).filter(|it| it.text.len() <= MAX_BYTES)?;
        let mut parts: Vec<&str> = Self::parts(&typed.text).collect();
        let name = parts.pop()?;
        parts.retain(|part| !part.is_empty());
        if parts.is_empty() {
            return None;
        }
        let start = if typed.at_start { "^" } else { "" };
        let end = if typed.at_end { "$" } else { "" };
        let name = if name.is_empty() { ".+".to_owned() } else { escape(name) };
        let either = format!("^{name}{end}|{start}{}{end}", escape(&typed.text));
        let either = ParsedRegex::parse(either, &Limits::default()).ok()?;
        let candidates = Pattern::from_regex(&either, pattern.case_sensitive()).ok()?;
        Some(Self { qualifiers: parts.into_iter().map(str::to_owned).collect(), candidates, typed })
    }

    /// Splits a name at each separator.
    pub fn parts(name: &str) -> impl Iterator<Item = &str> {
        name.split("::").flat_map(|part| part.split(['.', '#', '\\']))
    }

    /// Returns the qualifiers, outermost first. There is at least one.
    pub fn qualifiers(&self) -> &[String] {
        &self.qualifiers
    }

    /// Returns a pattern for the names that start with the last part, or contain the whole text.
    pub fn candidates(&self) -> &Pattern {
        &self.candidates
    }

    /// Checks whether a name contains the whole text, as the name `Acme.Billing` does.
    pub fn is_in_name(&self, name: &[u8]) -> bool {
        let AnchoredText { text, at_start, at_end } = &self.typed;
        let name = String::from_utf8_lossy(name);
        let (name, text) = if self.candidates.case_sensitive() {
            (name, text.into())
        } else {
            (name.to_lowercase().into(), std::borrow::Cow::from(text.to_lowercase()))
        };
        match (at_start, at_end) {
            (true, true) => name == text,
            (true, false) => name.starts_with(&*text),
            (false, true) => name.ends_with(&*text),
            (false, false) => name.contains(&*text),
        }
    }

    /// Checks whether `qualifier` equals `name`, under the pattern's case rule.
    pub fn is_same(&self, qualifier: &str, name: &str) -> bool {
        let lower = |text| str::chars(text).flat_map(char::to_lowercase);
        qualifier == name || !self.candidates.case_sensitive() && lower(qualifier).eq(lower(name))
    }
}

impl AnchoredText {
    /// Reads a literal, or the regex that the parser makes of an anchored literal.
    fn of(pattern: &Pattern) -> Option<Self> {
        let source = pattern.source();
        if pattern.syntax() == PatternSyntax::Literal {
            return Some(Self { text: source.to_owned(), at_start: false, at_end: false });
        }
        let at_start = source.starts_with('^');
        let (mut text, mut at_end) = (String::new(), false);
        let mut chars = source[usize::from(at_start)..].chars();
        while let Some(c) = chars.next() {
            match c {
                '\\' => text.push(chars.next().filter(|c| regex_syntax::is_meta_character(*c))?),
                '$' if chars.as_str().is_empty() => at_end = true,
                c if regex_syntax::is_meta_character(c) => return None,
                c => text.push(c),
            }
        }
        (at_start || at_end).then_some(Self { text, at_start, at_end })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Atom, Expr, parse};

    fn qualified(value: &str) -> Option<QualifiedName> {
        let query = parse(&format!("sym:{value}"), &Limits::default()).unwrap();
        // Leaves receive the canonical form.
        match parse(&query.to_string(), &Limits::default()).unwrap().expr {
            Expr::Atom(Atom::Sym { pattern, .. }) => QualifiedName::of(&pattern),
            other => panic!("{other}"),
        }
    }

    #[test]
    fn every_separator_splits_a_name() {
        for value in ["a::b::c", "a.b.c", "a::b#c", r"a\b\c", r"\a\b\c", "^a.b.c$", "a::b::"] {
            assert_eq!(qualified(value).unwrap().qualifiers(), ["a", "b"], "{value}");
        }
    }

    #[test]
    fn regexes_and_plain_names_have_no_qualifiers() {
        for value in ["a", "^a$", ".env", "\"::a\"", "set:with:", r"/a\.b/", "/^a.b$/", r"/^a\.\w/"]
        {
            assert!(qualified(value).is_none(), "{value}");
        }
    }

    #[test]
    fn whole_text_follows_the_anchors_and_the_case_rule() {
        let found = |value| {
            let name = qualified(value).unwrap();
            ["a.b", "A.B", "xa.b", "a.bx"].map(|it| u8::from(name.is_in_name(it.as_bytes())))
        };
        assert_eq!(found("a.b"), [1, 1, 1, 1]);
        assert_eq!(found("^a.b"), [1, 1, 0, 1]);
        assert_eq!(found("a.b$"), [1, 1, 1, 0]);
        assert_eq!(found("^A.B$"), [0, 1, 0, 0]);
    }
}
