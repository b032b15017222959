//! Adapts the grammars to ast-grep.

use crate::{grammar::Grammar, language_row::Shape};
use ast_grep_core::{
    Language, Pattern, PatternError,
    matcher::PatternBuilder,
    tree_sitter::{LanguageExt, StrDoc},
};
use regex::{Captures, Regex};
use std::{borrow::Cow, sync::LazyLock};

/// `$NAME`, `$$NAME`, `$$$NAME` or `$$$`. The group is the name.
pub(super) static METAVARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\${1,3}([A-Z_][A-Z0-9_]*)(?-u:\b)|\${3}").expect("the regex is valid")
});

#[derive(Debug, Clone, Copy)]
pub(super) struct Dialect(pub Grammar);

impl Dialect {
    /// Returns the code in which a pattern may be valid, most likely first. `…` is the pattern.
    pub(super) fn frames(self, pattern: &str) -> &'static [&'static str] {
        let first_word =
            pattern.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default();
        let rules = self.0.rules();
        let special = rules.special_frames.iter().find(|(shape, _)| match shape {
            Shape::Catch => first_word == "catch",
            Shape::Statement => {
                matches!(first_word, "return" | "var" | "throw" | "await" | "yield")
            }
            Shape::GenericType => pattern.ends_with('>') && !pattern.starts_with(['<', '#']),
        });
        special.map_or(rules.frames, |(_, frames)| frames)
    }
}

impl Language for Dialect {
    fn expando_char(&self) -> char {
        self.0.rules().sigil
    }

    fn pre_process_pattern<'q>(&self, pattern: &'q str) -> Cow<'q, str> {
        let expando = self.expando_char().to_string();
        METAVARIABLE.replace_all(pattern, |found: &Captures<'_>| {
            if self.0.rules().globals.contains(&&found[0][1..]) {
                found[0].to_owned()
            } else {
                found[0].replace('$', &expando)
            }
        })
    }

    fn kind_to_id(&self, kind: &str) -> u16 {
        self.get_ts_language().id_for_node_kind(kind, true)
    }

    fn field_to_id(&self, field: &str) -> Option<u16> {
        self.get_ts_language().field_id_for_name(field).map(u16::from)
    }

    fn build_pattern(&self, builder: &PatternBuilder<'_>) -> Result<Pattern, PatternError> {
        builder.build(|source| StrDoc::try_new(source, *self))
    }
}

impl LanguageExt for Dialect {
    fn get_ts_language(&self) -> tree_sitter::Language {
        self.0.language()
    }
}
