//! Adapts the grammars to ast-grep.

use crate::grammar::Grammar;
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

/// These variables look like metavariables.
const PHP_GLOBALS: &str =
    "$GLOBALS $_SERVER $_GET $_POST $_FILES $_COOKIE $_SESSION $_REQUEST $_ENV";

#[derive(Debug, Clone, Copy)]
pub(super) struct Dialect(pub Grammar);

impl Dialect {
    /// Returns the code in which a pattern may be valid, most likely first. `…` is the pattern.
    ///
    /// A fragment often means something else at the top of a file. For example, C's `free($A)` is
    /// a type there, and Go's `fmt.Println($A)` is a conversion.
    pub(super) fn frames(self, pattern: &str) -> &'static [&'static str] {
        let first_word =
            pattern.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default();
        let is_type = pattern.ends_with('>') && !pattern.starts_with(['<', '#']);
        let is_statement = matches!(first_word, "return" | "var" | "throw" | "await" | "yield");
        match self.0 {
            Grammar::Java
            | Grammar::JavaScript
            | Grammar::TypeScript
            | Grammar::Tsx
            | Grammar::Cpp
                if first_word == "catch" =>
            {
                &["try {} …"]
            }
            Grammar::CSharp | Grammar::Dart if first_word == "catch" => {
                &["class C { void f() { try {} … } }"]
            }
            Grammar::CSharp if is_statement => &["class C { async void f() { …; } }"],
            Grammar::TypeScript | Grammar::Tsx if is_type => &["type T = …;", "…"],
            Grammar::Cpp | Grammar::CSharp | Grammar::Java if is_type => {
                &["class C { … v; };", "…"]
            }
            Grammar::C | Grammar::Cpp => &[
                "void f() { …; }",
                "…",
                "struct s { … };",
                "struct s v = { … };",
                "void f() { if (a) {} … }",
            ],
            Grammar::Go => &[
                "func f() { … }",
                "…",
                "var v …",
                "var v = t{ … }",
                "type t struct { … }",
                "func f() { switch { … } }",
            ],
            Grammar::Java => &[
                "…",
                "class C { void f() { …; } }",
                "class C { Object v = …; }",
                "class C { … }",
                "… class C {}",
            ],
            Grammar::CSharp | Grammar::Dart => {
                &["class C { var v = …; }", "class C { … }", "class C { void f() { …; } }", "…"]
            }
            Grammar::Php => &["<?php …;", "<?php class C { … }", "<?php try {} …"],
            Grammar::Rust => &[
                "fn f() { … }",
                "…",
                "fn f() { …; }",
                "type T = …;",
                "struct S { … }",
                "fn f() { match a { … } }",
            ],
            Grammar::JavaScript | Grammar::TypeScript | Grammar::Tsx => {
                &["…", "class C { … }", "v = { … }", "… class C {}"]
            }
            Grammar::Python | Grammar::Starlark => {
                &["…", "…\ndef f(): pass", "try: pass\n…", "v = { … }"]
            }
            Grammar::Erlang => &["f() -> ….", "…"],
            Grammar::Zig => &["fn f() void { …; }", "fn f() void { … }", "…"],
            Grammar::Hcl | Grammar::Lua => &["…", "v = …"],
            Grammar::Proto => &["…", "message M { … }", "service S { … }"],
            _ => &["…"],
        }
    }
}

impl Language for Dialect {
    /// Returns a replacement for `$` that can start an identifier in the language.
    fn expando_char(&self) -> char {
        match self.0 {
            Grammar::Bash
            | Grammar::Dart
            | Grammar::Java
            | Grammar::JavaScript
            | Grammar::Scala
            | Grammar::Tsx
            | Grammar::TypeScript => '$',
            Grammar::C | Grammar::Cpp => '\u{10000}',
            Grammar::Erlang | Grammar::Proto | Grammar::Zig => 'z',
            _ => 'µ',
        }
    }

    fn pre_process_pattern<'q>(&self, pattern: &'q str) -> Cow<'q, str> {
        let expando = self.expando_char().to_string();
        METAVARIABLE.replace_all(pattern, |found: &Captures<'_>| {
            if self.0 == Grammar::Php && PHP_GLOBALS.split(' ').any(|name| name == &found[0]) {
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
