//! A syntax error in one declaration does not affect the declarations after it.

use ax_syntax::{Budget, detect, find_language, outline};
use proptest::prelude::*;

use crate::forms::definitions;

/// A path, the text before the declarations, a declaration of `NAME`, and the text after them.
#[rustfmt::skip] // one line per language
const SAMPLES: &[(&str, &str, &str, &str)] = &[
    ("a.sh", "", "NAME() {\n  x=VALUE\n}\n", ""),
    ("a.cs", "namespace N\n{\n  class A\n  {\n", "    void NAME()\n    {\n      x = VALUE;\n    }\n", "  }\n}\n"),
    ("a.dart", "class A {\n", "  void NAME() {\n    x = VALUE;\n  }\n", "}\n"),
    ("a.ex", "defmodule A do\n", "  def NAME(a) do\n    x = VALUE\n  end\n", "end\n"),
    ("a.erl", "-module(a).\n", "NAME() ->\n  VALUE.\n", ""),
    ("a.go", "package a\n", "func NAME() {\n\tx = VALUE\n}\n", ""),
    ("a.tf", "", "variable \"NAME\" {\n  x = VALUE\n}\n", ""),
    ("A.java", "class A {\n", "  @B\n  void NAME() {\n    x = VALUE;\n  }\n", "}\n"),
    ("a.js", "class A {\n", "  NAME() {\n    x = VALUE;\n  }\n", "}\n"),
    ("a.kt", "class A {\n", "  fun NAME() {\n    x = VALUE\n  }\n", "}\n"),
    ("a.lua", "", "function NAME()\n  x = VALUE\nend\n", ""),
    ("a.pm", "package A;\n", "sub NAME {\n  $x = VALUE;\n}\n", ""),
    ("a.php", "<?php\nclass A {\n", "  function NAME() {\n    $x = VALUE;\n  }\n", "}\n"),
    ("a.proto", "syntax = \"proto3\";\n", "message NAME {\n  option x = VALUE;\n}\n", ""),
    ("a.py", "class A:\n", "  def NAME(self):\n    x = VALUE\n", ""),
    ("a.R", "", "NAME <- function() {\n  x <- VALUE\n}\n", ""),
    ("a.rb", "module M\n  class A\n", "    def NAME\n      x = VALUE\n    end\n", "  end\nend\n"),
    ("a.rs", "impl A {\n", "  fn NAME() {\n    x = VALUE;\n  }\n", "}\n"),
    ("a.scala", "class A {\n", "  def NAME() = {\n    x = VALUE\n  }\n", "}\n"),
    ("a.sql", "", "CREATE VIEW NAME AS\n  SELECT VALUE;\n", ""),
    ("a.bzl", "", "def NAME():\n  x = VALUE\n", ""),
    ("a.swift", "class A {\n", "  func NAME() {\n    x = VALUE\n  }\n", "}\n"),
    ("a.ts", "class A {\n", "  NAME(): void {\n    x = VALUE;\n  }\n", "}\n"),
    ("a.tsx", "", "function NAME() {\n  x = VALUE;\n}\n", ""),
    ("a.zig", "", "fn NAME() void {\n  x = VALUE;\n}\n", ""),
];

const ERRORS: &[&str] = &["f(1", "[1, ", "{ 1", "1 }", "1)", "\"a", "'a", "1 + * = ?"];

#[test]
fn comments_and_long_parameter_lists_do_not_hide_the_members_after_an_error() {
    let java =
        "class A {\n  void b() {\n    c(\"d);\n  }\n /** Misaligned. */\n  void later() {}\n}\n";
    let parameters = "  val b: Int,\n".repeat(9);
    let kotlin = format!(
        "class A(\n{parameters}) {{\n  fun c() {{\n    d(\"e)\n  }}\n  fun later() {{}}\n}}\n"
    );
    for (path, text) in [("A.java", java), ("a.kt", &kotlin)] {
        let found = definitions(path, text);
        assert!(found.contains(&"method A/later".to_owned()), "{path}: {found:?}");
    }
}

#[test]
fn definitions_after_an_error_keep_their_kind_and_container() {
    let mut wrong = Vec::new();
    for (path, before, declaration, after) in SAMPLES {
        let declare =
            |name: &str, value: &str| declaration.replace("NAME", name).replace("VALUE", value);
        let later = |value: &str| {
            let all =
                [declare("broken", value), declare("later1", "\"a\""), declare("later2", "1")];
            let mut found = definitions(path, &format!("{before}{}{after}", all.join("\n")));
            found.retain(|definition| definition.contains("later"));
            found
        };
        let expected = later("1");
        assert_eq!(expected.len(), 2, "{path}");
        for error in ERRORS {
            let found = later(error);
            if found != expected {
                wrong.push(format!("{path} with {error}: {found:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn code_in_documentation_is_not_recovered() {
    let source = "def broken(:\n    pass\n\nTEXT = \"\"\"\ndef example():\n    pass\n\"\"\"\n\ndef later():\n    pass\n";
    let found = definitions("a.py", source).join(", ");
    assert!(found.ends_with("function later") && !found.contains("example"), "{found}");
}

#[test]
fn strings_after_a_missing_quote_are_told_from_code() {
    let source = "fn a() {\n    b(\"c);\n}\n\nfn d() {\n    code(\"text\");\n}\n";
    let found = outline(find_language("rust").unwrap(), source.as_bytes(), &Budget::default());
    let prose = found.unwrap().unwrap().prose;
    let is_prose = |word| prose.iter().any(|range| range.contains(&source.find(word).unwrap()));
    assert!(is_prose("text") && !is_prose("code"));
}

/// Fragments that change the state of a scanner or of the recovery.
const FRAGMENTS: &str = "create |table |type |package |function |alter |add |as |key |begin |end|\ngo\n|sub |use |constant \
    |our |has |class |qw|s|y|<<|$$|$a|@|a|é|::|.|,|;|(|)|{|}|[|]|'|\"|`|\\|/|*|=|#|--|/*| |\n|\n  |\n=a";

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]

    #[test]
    fn any_mix_of_fragments_gives_ordered_ranges_within_the_text(
        path in prop::sample::select(&["a.sql", "a.pm", "a.sql", "a.pm", "a.rb", "a.js", "a.kt"][..]),
        parts in prop::collection::vec(prop::sample::select(FRAGMENTS.split('|').collect::<Vec<_>>()), 0..24),
    ) {
        let text = parts.concat();
        let found = outline(detect(path, b"").unwrap(), text.as_bytes(), &Budget::default()).unwrap().unwrap();
        for one in &found.definitions {
            prop_assert!(one.start < one.end && one.end <= one.whole_end && one.whole_end <= text.len());
        }
        prop_assert!(found.prose.iter().flat_map(|range| [range.start, range.end]).chain([text.len()]).is_sorted());
    }
}
