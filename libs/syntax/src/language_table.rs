//! The table of languages. One row says how a language is parsed, searched and navigated.
//! Languages without a row are still detected, and have text search.
//!
//! To add symbols, highlighting and structural search for a language:
//!
//! 1. Add its `tree-sitter-*` crate to the `Cargo.toml` of the workspace and of this crate. Run
//!    `cargo update --workspace` in `tests/fuzz`, which has its own lock file.
//! 2. Add a [`Row`] to [`TABLE`], or replace the language's `Row::unparsed`. The compiler reports
//!    each missing field, and a missing crate or query. Its keywords go in `highlight/vocabulary.rs`.
//! 3. Write the query in `queries/`. [`Role`](crate::grammar::Role) lists its captures.
//! 4. Add a sample to `tests/golden/`, and increment [`RULES_VERSION`].
//! 5. Run `AX_UPDATE_DOCS=1 tools/cargo.sh test -p ax-syntax`. It regenerates
//!    `docs/reference/languages.md`, and prints the new checksum for `tests/all/rules.rs`.
//!
//! Tests fail if you skip step 4 or 5, or misspell a language. With [`Scopes`], navigation needs no
//! further code. To follow types and imports, add a [`NameResolution`](crate::NameResolution)
//! variant, and the compiler reports where `ax-resolve` must handle it. Reviews treat all definitions
//! of a new language as public, until `libs/review/src/definitions.rs` and `exports.rs` have rules for it.
//!
//! For symbols without a grammar, replace steps 1 and 3 with a module in `scanners/` and a
//! [`Scanner`] variant. Notebooks have their own list of comment marks, in `libs/git/src/notebook`,
//! because most kernel languages have no row.

use crate::highlight::vocabulary;
use crate::identifiers::{IdentifierRules, PLAIN};
use crate::language_row::NameResolution::{
    ByName, C, Cpp, DeclaredTypes, Go, Java, Python, Rust, Scopes, Script,
};
use crate::language_row::{
    Constructor::{Call, Keyword, Method},
    Declarations, GrammarRules, Guard,
    ModuleUnit::{Directory, File, Repository, Stem},
    Row, Scanner, Shape, SpecialFrames, Symbols, Words,
};
use crate::parser::masking::{non_ascii_in_brace_ranges, unfinished_annotations};
use crate::parser::scanner_state::{PYTHON, RUBY, checked};
use crate::rewrite;

/// The version of the output of [`outline`](crate::outline). Segments store it, and definitions are
/// only copied from segments with the same version. Increment it whenever a change to a grammar, a
/// query or the code alters the output; `tests/all/rules.rs` fails if you forget.
pub const RULES_VERSION: u32 = 5;

const C_FAMILY: &[&str] = &["C", "C++", "Cuda", "Objective-C", "Objective-C++"];
const JAVASCRIPT_FAMILY: &[&str] = &["JavaScript", "TypeScript", "TSX", "Vue", "Svelte", "Astro"];
const JVM_FAMILY: &[&str] = &["Java", "Kotlin", "Scala", "Groovy", "Gradle Kotlin DSL"];

const HYPHENATED: IdentifierRules = IdentifierRules { joiners: "-", ..PLAIN };
const LISP: IdentifierRules = IdentifierRules { letters: "-?!*", ..PLAIN };

const CATCH: SpecialFrames = (Shape::Catch, &["try {} …"]);
const CATCH_IN_METHOD: SpecialFrames = (Shape::Catch, &["class C { void f() { try {} … } }"]);
const ASYNC_STATEMENT: SpecialFrames = (Shape::Statement, &["class C { async void f() { …; } }"]);
const ALIASED_TYPE: SpecialFrames = (Shape::GenericType, &["type T = …;", "…"]);
const FIELD_TYPE: SpecialFrames = (Shape::GenericType, &["class C { … v; };", "…"]);

const C_SHARP_TYPES: Declarations =
    Declarations { type_before: true, type_after: false, constructor: Keyword, import: None };
const DART_TYPES: Declarations =
    Declarations { type_before: true, type_after: false, constructor: Call, import: None };
const JVM_TYPES: Declarations = Declarations {
    type_before: false,
    type_after: true,
    constructor: Call,
    import: Some(("import ", '.')),
};
const PHP_TYPES: Declarations = Declarations {
    type_before: true,
    type_after: false,
    constructor: Keyword,
    import: Some(("use ", '\\')),
};
const RUBY_TYPES: Declarations =
    Declarations { type_before: false, type_after: false, constructor: Method, import: None };
const SWIFT_TYPES: Declarations =
    Declarations { type_before: false, type_after: true, constructor: Call, import: None };

const PHP_GLOBALS: &[&str] =
    &["GLOBALS", "_SERVER", "_GET", "_POST", "_FILES", "_COOKIE", "_SESSION", "_REQUEST", "_ENV"];

// tidy: table. One row per language, with its dialects.
#[rustfmt::skip] // Related fields share a line, which keeps a row short.
pub(crate) static TABLE: &[Row] = &[
    Row {
        languages: &[("C", C), ("Objective-C", Scopes)],
        identifiers: IdentifierRules { letters: "$", ..PLAIN }, related: C_FAMILY, module: Repository,
        symbols: Symbols::Scanner(Scanner::CFamily), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_c::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::C),
            stress_tests: &["«#if A\n»«#endif\n»", "int f() { «(a)(»x«)»; }"],
            frames: &["void f() { …; }", "…", "struct s { … };", "struct s v = { … };", "void f() { if (a) {} … }"],
            special_frames: &[], sigil: '\u{10000}', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("C#", DeclaredTypes(C_SHARP_TYPES))],
        identifiers: PLAIN, related: &["F#", "Visual Basic .NET"], module: Repository,
        symbols: Symbols::Query(include_str!("../queries/c_sharp.scm")), has_file_namespaces: true,
        grammar: Some(GrammarRules {
            parser: tree_sitter_c_sharp::LANGUAGE, guard: Guard::None, rewrites: rewrite::C_SHARP,
            vocabulary: Some(&vocabulary::C_SHARP),
            stress_tests: &["a = «$\"{»x«}\"»;", "a = «$»«\"»«{»x«}»«\"»;"],
            frames: &["class C { var v = …; }", "class C { … }", "class C { void f() { …; } }", "…"],
            special_frames: &[CATCH_IN_METHOD, ASYNC_STATEMENT, FIELD_TYPE],
            sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("C++", Cpp), ("Cuda", Cpp), ("Objective-C++", Scopes)],
        identifiers: IdentifierRules { letters: "$", ..PLAIN }, related: C_FAMILY, module: Repository,
        symbols: Symbols::Scanner(Scanner::CFamily), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_cpp::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::CPP),
            stress_tests: &["auto a = R\"«A»(x)«A»\";", "«a<»x«>» b;"],
            frames: &["void f() { …; }", "…", "struct s { … };", "struct s v = { … };", "void f() { if (a) {} … }"],
            special_frames: &[CATCH, FIELD_TYPE], sigil: '\u{10000}', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Dart", DeclaredTypes(DART_TYPES))],
        identifiers: IdentifierRules { has_generated_names: true, ..PLAIN }, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/dart.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_dart::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::DART),
            stress_tests: &["var a = «'${»x«}'»;", "«/*»«*/»"],
            frames: &["class C { var v = …; }", "class C { … }", "class C { void f() { …; } }", "…"],
            special_frames: &[CATCH_IN_METHOD], sigil: '$', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Elixir", Scopes)],
        identifiers: IdentifierRules { suffixes: "?!", ..PLAIN }, related: &["Erlang"], module: File,
        symbols: Symbols::Query(include_str!("../queries/elixir.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_elixir::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::ELIXIR),
            stress_tests: &["«\"#{»x«}\"»", "~«A»(x)", "«if a do\n»«end\n»"],
            frames: &["…"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Partial,
        }),
    },
    Row {
        languages: &[("Erlang", Scopes)],
        identifiers: IdentifierRules { joiners: "@", quotes: "'", ..PLAIN }, related: &["Elixir"], module: File,
        symbols: Symbols::Query(include_str!("../queries/erlang.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_erlang::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::ERLANG),
            stress_tests: &["f() -> «\"»\nx\n«\"».", "f() -> «fun() -> »x« end»."],
            frames: &["f() -> ….", "…"],
            special_frames: &[], sigil: 'z', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Go", Go)],
        identifiers: PLAIN, related: &[], module: Directory,
        symbols: Symbols::Query(include_str!("../queries/go.scm")), has_file_namespaces: true,
        grammar: Some(GrammarRules {
            parser: tree_sitter_go::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::GO),
            stress_tests: &["var a = «func() { »x« }»", "var a = «[]a{»«}»"],
            frames: &[
                "func f() { … }", "…", "var v …",
                "var v = t{ … }", "type t struct { … }", "func f() { switch { … } }",
            ],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("HCL", Scopes)],
        identifiers: HYPHENATED, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/hcl.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_hcl::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::HCL),
            stress_tests: &["a = <<«A»\nx\n«A»\n", "a = «\"${»x«}\"»", "a = «<<A\n${»x«}\nA\n»"],
            frames: &["…", "v = …"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Java", Java)],
        identifiers: IdentifierRules { letters: "$", ..PLAIN }, related: JVM_FAMILY, module: Directory,
        symbols: Symbols::Query(include_str!("../queries/java.scm")), has_file_namespaces: true,
        grammar: Some(GrammarRules {
            parser: tree_sitter_java::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::JAVA),
            stress_tests: &["«class A {»«}»", "«a<»x«>» b;"],
            frames: &["…", "class C { void f() { …; } }", "class C { Object v = …; }", "class C { … }", "… class C {}"],
            special_frames: &[CATCH, FIELD_TYPE], sigil: '$', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("JavaScript", Script)],
        identifiers: IdentifierRules { letters: "$", prefixes: "#", ..PLAIN }, related: JAVASCRIPT_FAMILY, module: Stem,
        symbols: Symbols::Query(include_str!("../queries/javascript.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_javascript::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::JAVASCRIPT),
            stress_tests: &["«`${»x«}`»", "«<a>»«</a>»"],
            frames: &["…", "class C { … }", "v = { … }", "… class C {}"],
            special_frames: &[CATCH], sigil: '$', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Kotlin", DeclaredTypes(JVM_TYPES)), ("Gradle Kotlin DSL", Scopes)],
        identifiers: IdentifierRules { quotes: "`", ..PLAIN }, related: JVM_FAMILY, module: Directory,
        symbols: Symbols::Query(include_str!("../queries/kotlin.scm")), has_file_namespaces: true,
        grammar: Some(GrammarRules {
            parser: tree_sitter_kotlin_ng::LANGUAGE,
            vocabulary: Some(&vocabulary::KOTLIN),
            guard: Guard::Mask(unfinished_annotations),
            rewrites: rewrite::KOTLIN,
            stress_tests: &["val a = «\"${»x«}\"»", "«/*»«*/»", "val a = 1\n«@a »@a( x", "class A\n@«a»"],
            frames: &["…"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Lua", Scopes)],
        identifiers: PLAIN, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/lua.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_lua::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::LUA),
            stress_tests: &["a = [«=»[x]«=»]", "--[«=»[x]«=»]", "«do »«end »"],
            frames: &["…", "v = …"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Perl", ByName)],
        identifiers: PLAIN, related: &[], module: File,
        symbols: Symbols::Scanner(Scanner::Perl), has_file_namespaces: true,
        grammar: None,
    },
    Row {
        languages: &[("PHP", DeclaredTypes(PHP_TYPES))],
        identifiers: PLAIN, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/php.scm")), has_file_namespaces: true,
        grammar: Some(GrammarRules {
            parser: tree_sitter_php::LANGUAGE_PHP, guard: Guard::None, rewrites: &[],
            vocabulary: None,
            stress_tests: &["<?php <<<«A»\nx\n«A»;", "<?php «<<<A\n{$a[»1«]}\nA\n»;"],
            frames: &["<?php …;", "<?php class C { … }", "<?php try {} …"],
            special_frames: &[], sigil: 'µ', globals: PHP_GLOBALS, words: Words::AnyCase,
        }),
    },
    Row {
        languages: &[("Protocol Buffer", Scopes)],
        identifiers: PLAIN, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/proto.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_proto::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::PROTOBUF),
            stress_tests: &["«message A {»«}»"],
            frames: &["…", "message M { … }", "service S { … }"],
            special_frames: &[], sigil: 'z', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Python", Python), ("Cython", Scopes), ("Snakemake", Scopes)],
        identifiers: PLAIN, related: &["Jupyter Notebook"], module: Stem,
        symbols: Symbols::Query(include_str!("../queries/python.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_python::LANGUAGE, guard: Guard::Wrap(checked::<PYTHON>), rewrites: &[],
            vocabulary: Some(&vocabulary::PYTHON),
            stress_tests: &["«if a:\n→»f('x')", "«f'{»x«}'»"],
            frames: &["…", "…\ndef f(): pass", "try: pass\n…", "v = { … }"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("R", Scopes)],
        identifiers: IdentifierRules { letters: ".", quotes: "`", ..PLAIN }, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/r.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_r::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::R),
            stress_tests: &["r\"«-»(x)«-»\"", "«{a[[»x«]]}»"],
            frames: &["…"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Ruby", DeclaredTypes(RUBY_TYPES))],
        identifiers: IdentifierRules { suffixes: "?!", ..PLAIN }, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/ruby.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_ruby::LANGUAGE, guard: Guard::Wrap(checked::<RUBY>), rewrites: &[],
            vocabulary: Some(&vocabulary::RUBY),
            stress_tests: &["a = <<«A»\nx\n«A»\n", "f(<<ABCD«,<<A»)", "«\"#{»x«}\"»", "%w«(»«)»"],
            frames: &["…"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Partial,
        }),
    },
    Row {
        languages: &[("Rust", Rust)],
        identifiers: IdentifierRules { escape: Some("r#"), ..PLAIN }, related: &[], module: Stem,
        symbols: Symbols::Query(include_str!("../queries/rust.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_rust::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::RUST),
            stress_tests: &["let a = r«#»\"x\"«#»;", "«/*»«*/»", "«m!{»«}»"],
            frames: &[
                "fn f() { … }", "…", "fn f() { …; }",
                "type T = …;", "struct S { … }", "fn f() { match a { … } }",
            ],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Scala", DeclaredTypes(JVM_TYPES))],
        identifiers: IdentifierRules { quotes: "`", ..PLAIN }, related: JVM_FAMILY, module: Directory,
        symbols: Symbols::Query(include_str!("../queries/scala.scm")), has_file_namespaces: true,
        grammar: Some(GrammarRules {
            parser: tree_sitter_scala::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::SCALA),
            stress_tests: &["«def a =\n→»x", "«s\"${»x«}\"»", "«/*»«*/»", "a «+» b"],
            frames: &["…"],
            special_frames: &[], sigil: '$', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[
            ("Shell", Scopes), ("Alpine Abuild", Scopes),
            ("Gentoo Ebuild", Scopes), ("Gentoo Eclass", Scopes),
        ],
        identifiers: HYPHENATED, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/bash.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_bash::LANGUAGE, guard: Guard::Mask(non_ascii_in_brace_ranges), rewrites: &[],
            vocabulary: None,
            stress_tests: &["cat <<«A»\nx\n«A»\n", "«cat <<A\n$(»x«)\nA\n»", "«\"${a:-»x«}\"»", "a «@(»«)»"],
            frames: &["…"],
            special_frames: &[], sigil: '$', globals: &[], words: Words::Partial,
        }),
    },
    Row {
        languages: &[("SQL", ByName), ("PLSQL", ByName), ("PLpgSQL", ByName), ("SQLPL", ByName), ("TSQL", ByName)],
        identifiers: IdentifierRules { joiners: "$#", quotes: "`\"", ..PLAIN }, related: &[], module: File,
        symbols: Symbols::Scanner(Scanner::Sql), has_file_namespaces: false,
        grammar: None,
    },
    Row {
        languages: &[("Starlark", Scopes)],
        identifiers: PLAIN, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/starlark.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_python::LANGUAGE, guard: Guard::Wrap(checked::<PYTHON>), rewrites: &[],
            vocabulary: Some(&vocabulary::PYTHON),
            stress_tests: &["«if a:\n→»f('x')", "«f'{»x«}'»"],
            frames: &["…", "…\ndef f(): pass", "try: pass\n…", "v = { … }"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Swift", DeclaredTypes(SWIFT_TYPES))],
        identifiers: IdentifierRules { quotes: "`", ..PLAIN }, related: &["Objective-C"], module: Repository,
        symbols: Symbols::Query(include_str!("../queries/swift.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_swift::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::SWIFT),
            stress_tests: &["«#»\"x\"«#»", "«\"\\(»x«)\"»", "«/*»«*/»"],
            frames: &["…"],
            special_frames: &[], sigil: 'µ', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("TSX", Script)],
        identifiers: IdentifierRules { letters: "$", prefixes: "#", ..PLAIN }, related: JAVASCRIPT_FAMILY, module: Stem,
        symbols: Symbols::Query(include_str!("../queries/typescript.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_typescript::LANGUAGE_TSX, guard: Guard::None, rewrites: &[],
            vocabulary: None,
            stress_tests: &["«`${»x«}`»", "«<a>»«</a>»"],
            frames: &["…", "class C { … }", "v = { … }", "… class C {}"],
            special_frames: &[CATCH, ALIASED_TYPE], sigil: '$', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("TypeScript", Script), ("Svelte", Script), ("Vue", Script)],
        identifiers: IdentifierRules { letters: "$", prefixes: "#", ..PLAIN }, related: JAVASCRIPT_FAMILY, module: Stem,
        symbols: Symbols::Query(include_str!("../queries/typescript.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_typescript::LANGUAGE_TYPESCRIPT, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::TYPESCRIPT),
            stress_tests: &["«`${»x«}`»", "let b: «a<»x«>»"],
            frames: &["…", "class C { … }", "v = { … }", "… class C {}"],
            special_frames: &[CATCH, ALIASED_TYPE], sigil: '$', globals: &[], words: Words::Whole,
        }),
    },
    Row {
        languages: &[("Zig", Scopes)],
        identifiers: PLAIN, related: &[], module: File,
        symbols: Symbols::Query(include_str!("../queries/zig.scm")), has_file_namespaces: false,
        grammar: Some(GrammarRules {
            parser: tree_sitter_zig::LANGUAGE, guard: Guard::None, rewrites: &[],
            vocabulary: Some(&vocabulary::ZIG),
            stress_tests: &["«const a = struct {»«};»"],
            frames: &["fn f() void { …; }", "fn f() void { … }", "…"],
            special_frames: &[], sigil: 'z', globals: &[], words: Words::Whole,
        }),
    },
    Row::unparsed(&[("CSS", ByName)], HYPHENATED),
    Row::unparsed(&[("Clojure", ByName)], LISP),
    Row::unparsed(&[("Common Lisp", ByName)], LISP),
    Row::unparsed(&[("Crystal", ByName)], IdentifierRules { suffixes: "?!", ..PLAIN }),
    Row::unparsed(&[("Emacs Lisp", ByName)], LISP),
    Row::unparsed(&[("Less", ByName)], HYPHENATED),
    Row::unparsed(&[("Nix", ByName)], HYPHENATED),
    Row::unparsed(&[("PowerShell", ByName)], HYPHENATED),
    Row::unparsed(&[("Racket", ByName)], LISP),
    Row::unparsed(&[("SCSS", ByName)], HYPHENATED),
    Row::unparsed(&[("Scheme", ByName)], LISP),
];

const _: () = {
    let mut rows = TABLE;
    while let [row, rest @ ..] = rows {
        let has_query = matches!(row.symbols, Symbols::Query(_));
        assert!(!has_query || row.grammar.is_some(), "a row with a query needs a grammar");
        rows = rest;
    }
};

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_use_exact_language_names() {
        for name in TABLE.iter().flat_map(Row::family) {
            assert_eq!(crate::find_language(name).map(|language| language.name), Some(name));
        }
    }

    #[test]
    fn no_language_has_two_rows() {
        let mut seen = std::collections::HashSet::new();
        for (name, _) in TABLE.iter().flat_map(|row| row.languages) {
            assert!(seen.insert(name), "{name} has two rows");
        }
    }

    #[test]
    fn names_are_resolved_exactly_in_languages_with_a_grammar() {
        for row in TABLE {
            for (name, resolution) in row.languages {
                assert_eq!(*resolution != ByName, row.grammar.is_some(), "{name}");
            }
        }
    }
}
