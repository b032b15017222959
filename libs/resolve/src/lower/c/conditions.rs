//! Guesses the outcome of `#if` for a typical build on Linux, from the macros of one file.
//!
//! The indexer does not evaluate conditions, because it lists the symbols of every configuration.

use std::collections::HashMap;

use super::tokens::Token;
use crate::{model::Dialect, words::is_in};

const PREDEFINED: &str = "__linux__ __linux __unix__ __ELF__ __GLIBC__ __x86_64__ __STDC__ \
    __KERNEL__ __LP64__ __EXCEPTIONS __GXX_RTTI __SIZEOF_INT128__";
/// Parts of the names of macros that a build system usually defines.
const FEATURES: [&str; 6] = ["HAVE_", "HAS_", "CONFIG_", "__has_", "__cpp_", "POSIX"];

/// The macros that are defined so far. The value of a macro is `None` if it is not a number.
pub(super) struct Macros<'s>(HashMap<&'s str, Option<i64>>);

impl<'s> Macros<'s> {
    pub(super) fn new(dialect: Dialect) -> Self {
        let standard = if dialect == Dialect::Cpp { "__cplusplus" } else { "__STDC_VERSION__" };
        Self([(standard, Some(201_710)), ("__GNUC__", Some(12))].into())
    }

    /// Applies a `define` or an `undef` directive.
    pub(super) fn apply(&mut self, directive: &str, tokens: &[Token<'s>]) {
        match (directive, tokens) {
            ("define", [name, only]) => _ = self.0.insert(name.text, self.number(only.text)),
            ("define", [name, ..]) => _ = self.0.insert(name.text, None),
            ("undef", [name]) => _ = self.0.remove(name.text),
            _ => {}
        }
    }

    /// Checks whether two lines begin an include guard. A guard such as `APP_CONFIG_H` would
    /// otherwise be taken for a feature that the build defines.
    pub(super) fn is_guard(&self, line: &[Token<'_>], next: &[Token<'_>]) -> bool {
        let ([_, test, tested], [_, define, name, ..]) = (line, next) else { return false };
        (test.text, define.text, tested.text) == ("ifndef", "define", name.text)
            && next.len() <= 4
            && !self.0.contains_key(name.text)
    }

    /// Evaluates the condition of a directive such as `ifdef` or `elif`.
    pub(super) fn holds(&self, directive: &str, condition: &[Token<'_>]) -> bool {
        match (directive, condition.first()) {
            ("else", _) => true,
            (_, Some(name)) if directive.ends_with("def") => {
                self.is_defined(name.text) != directive.ends_with("ndef")
            }
            _ => condition.len() < 200 && self.any(condition),
        }
    }

    fn any(&self, tokens: &[Token<'_>]) -> bool {
        split(tokens, "|").any(|part| split(part, "&").all(|part| self.test(part)))
    }

    fn test(&self, tokens: &[Token<'_>]) -> bool {
        let comparison = split(tokens, "<>=").count() > 1;
        match tokens {
            [not, rest @ ..] if not.text == "!" => !self.test(rest),
            _ if comparison => self.compare(tokens),
            [open, inner @ .., _] if open.text == "(" => self.any(inner),
            [defined, rest @ ..] if defined.text == "defined" => {
                rest.iter().any(|name| self.is_defined(name.text))
            }
            [name, ..] => {
                self.number(name.text).map_or(self.is_defined(name.text), |value| value != 0)
            }
            [] => false,
        }
    }

    fn compare(&self, tokens: &[Token<'_>]) -> bool {
        let operator: String =
            tokens.iter().map(|token| token.text).filter(|text| "<>=!".contains(text)).collect();
        let side = |side: &[Token<'_>]| match side {
            [only] | [only, Token { text: "!", .. }] => {
                self.number(only.text).or((!self.is_defined(only.text)).then_some(0))
            }
            _ => None,
        };
        let sides: Vec<_> = split(tokens, "<>=").map(side).collect();
        // An unknown version is assumed to be recent.
        let order = match sides[..] {
            [Some(left), Some(right)] => left.cmp(&right),
            _ => std::cmp::Ordering::Greater,
        };
        match &*operator {
            "==" => order.is_eq(),
            "!=" => order.is_ne(),
            "<" => order.is_lt(),
            "<=" => order.is_le(),
            ">" => order.is_gt(),
            _ => order.is_ge(),
        }
    }

    fn is_defined(&self, name: &str) -> bool {
        self.0.contains_key(name)
            || is_in(PREDEFINED, name)
            || FEATURES.iter().any(|part| name.contains(part))
    }

    fn number(&self, text: &str) -> Option<i64> {
        text.trim_end_matches(['L', 'U']).parse().ok().or_else(|| *self.0.get(text)?)
    }
}

/// Splits at the operators outside parentheses that consist of the characters in `marks`.
fn split<'t, 's>(
    tokens: &'t [Token<'s>],
    marks: &'static str,
) -> impl Iterator<Item = &'t [Token<'s>]> {
    let mut depth = 0;
    let parts = tokens.split(move |token| {
        depth += i32::from(token.text == "(") - i32::from(token.text == ")");
        depth == 0 && marks.contains(token.text)
    });
    parts.filter(|part| !part.is_empty())
}
