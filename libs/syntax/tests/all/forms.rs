//! Everyday forms of declarations: conditional, destructured, qualified and generated ones.

use ax_syntax::{Budget, detect, outline};

/// Returns each definition as `kind name` or `kind container/name`.
pub(crate) fn definitions(path: &str, source: &str) -> Vec<String> {
    let language = detect(path, source.as_bytes()).unwrap();
    let found = outline(language, source.as_bytes(), &Budget::default()).unwrap().unwrap();
    let describe = |one: ax_syntax::Definition| {
        assert_eq!(source[one.start..one.end], one.name, "{path}");
        let container = one.container.map(|name| name + "/").unwrap_or_default();
        format!("{} {container}{}", one.kind.as_str(), one.name)
    };
    found.definitions.into_iter().map(describe).collect()
}

/// Checks each path, source and expected definitions, with both kinds of line break.
fn check(cases: &[(&str, &str, &str)]) {
    let mut wrong = Vec::new();
    for (path, source, expected) in cases {
        for source in [(*source).to_owned(), source.replace('\n', "\r\n")] {
            let found = definitions(path, &source).join(", ");
            if found != *expected {
                wrong.push(format!("{source:?}\n  expected {expected}\n  found    {found}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[rustfmt::skip] // one case per line, or two
fn declarations_in_conditionals_and_namespaces_are_found_but_locals_are_not() {
    check(&[
        ("a.py", "if a:\n    B = 1\nclass C:\n    if a:\n        d = 1\ndef e():\n    f = 1\n",
            "variable B, class C, field C/d, function e"),
        ("a.ts", "export var a = 1;\nexport declare const b: string;\nnamespace C.D { export const e = 1; }\n",
            "variable a, constant b, module C/D, constant D/e"),
        ("a.js", "if (a) { var b = 1; }\nfor (let i;;) {}\nrun(() => { const c = { d: 1 }; });\n", "variable b"),
        ("a.sh", "if a; then B=1; fi\nC=1 run\nf() { D=1; }\nalias ll='ls -l'\n", "variable B, function f, macro ll"),
        ("a.R", "library(x)\nif (a) { b <- 1 }\nf <- function() { c <- 1 }\n", "variable b, function f"),
        ("a.cs", "class A\n#if B\n    : C\n#endif\n{\n    int d;\n}\n", "class A, field A/d"),
        ("a.rs", "cfg_unix! {\n    impl A { fn b() {} }\n}\nfn c() { quote! { fn d() {} } }\n", "method A/b, function c"),
    ]);
}

#[test]
#[rustfmt::skip] // one case per line, or two
fn second_names_of_functions_are_found() {
    check(&[
        ("a.js", "a.b = function c() {};\na.d = function d() {};\na[e] = function f() {};\n",
            "function b, function c, function d, function f"),
        ("a.ts", "(function a() {})();\n", "function a"),
        ("a.sh", "alias a=b\nalias -g c=d\nalias e\n", "macro a, macro c"),
    ]);
}

#[test]
#[rustfmt::skip] // one case per line, or two
fn every_name_of_a_pattern_is_found() {
    check(&[
        ("a.py", "a, (b, *c) = d = e\nf.g, _ = h\n", "variable a, variable b, variable c, variable d"),
        ("a.ts", "export const { a, b: [c = d], ...e } = f;\n", "constant a, constant c, constant e"),
        ("a.js", "const { a } = require('b');\nconst c = { d: { e: 1 } };\n", "constant c, field c/d, field d/e"),
        ("a.go", "package p\nconst a, b = 1, 2\nvar c, d int\n", "module p, constant a, constant b, variable c, variable d"),
        ("a.rb", "A, B = 1, 2\n", "constant A, constant B"),
        ("a.lua", "local a, b = 1, 2\n", "variable a, variable b"),
        ("a.scala", "val (a, b) = c\n", "constant a, constant b"),
        ("a.swift", "let (a, b) = c\n", "variable a, variable b"),
    ]);
}

#[test]
#[rustfmt::skip] // one case per line, or two
fn generated_members_belong_to_their_type() {
    check(&[
        ("a.rb", "class A\n  attr_accessor :b, :c\n  alias_method :d?, :b\nend\nE = Struct.new(:f)\n",
            "class A, field A/b, field A/c, method A/d?, constant E, field E/f"),
        ("A.java", "record A(int b, int... c) {}\n", "class A, field A/b, field A/c"),
        ("a.cs", "public record A(int B);\n", "class A, field A/B"),
        ("a.ts", "class A { constructor(private readonly b: B, c: C) {} }\ntype D = { e: string };\n",
            "class A, method A/constructor, field A/b, type D, field D/e"),
        ("a.php", "<?php\ndefine('A', 1);\nclass B { function __construct(private int $c, $d) {} }\n",
            "constant A, class B, method B/__construct, field B/c"),
        ("a.py", "class A:\n    def b(self):\n        self.c = self.d = 1\n        self.c = 2\n    d = 0\n",
            "class A, method A/b, field A/c, field A/d"),
        ("a.js", "class A { constructor() { this.b = 1; } }\n", "class A, method A/constructor, field A/b"),
        ("a.go", "package p\ntype A struct { *B; c.D }\n", "module p, struct A, field A/B, field A/D"),
        ("a.scala", "case class A(b: Int)\nclass C(d: Int, val e: Int)\n", "class A, field A/b, class C, field C/e"),
        ("a.ex", "defmodule A do\n  defstruct [:b, c: 1]\n  @type t :: map\n  @callback d(t) :: t\nend\n",
            "module A, field A/b, field A/c, type A/t, function A/d"),
    ]);
}

#[test]
#[rustfmt::skip] // one case per line, or two
fn qualified_names_and_file_level_namespaces_give_the_container() {
    check(&[
        ("a.rb", "class A::B\nend\nclass ::C\nend\nA::D = 1\n", "class A/B, class C, constant A/D"),
        ("a.js", "A.prototype.b = function () {};\nexports.c = 1;\n", "method A/b, variable c"),
        ("a.cs", "namespace A.B;\nclass C {}\n", "module A.B, class A.B/C"),
        ("a.php", "<?php\nnamespace A;\nclass B {}\nnamespace C;\nfunction d() {}\n",
            "module A, class A/B, module C, function C/d"),
    ]);
}

#[test]
#[rustfmt::skip] // one case per line, or two
fn names_have_their_special_characters_but_no_quotes() {
    check(&[
        ("a.kt", "fun `adds two`() {}\n", "function adds two"),
        ("a.rs", "fn r#type() {}\nfn größe() {}\n", "function type, function größe"),
        ("a.cs", "class @class {}\n", "class class"),
        ("a.js", "function $a() {}\nclass B { #c; }\n", "function $a, class B, field B/#c"),
        ("a.sh", "run-all() { :; }\n", "function run-all"),
        ("a.erl", "'a b'() -> 1.\n", "function a b"),
    ]);
}

#[test]
#[rustfmt::skip] // one case per line, or two
fn valid_kotlin_that_the_grammar_misreads_is_found() {
    check(&[
        ("a.kt", "class A { val b = 1 }\n\nclass C { val d = 1 }\n\nclass E {\n    fun f() = 1\n}\n",
            "class A, field A/b, class C, field C/d, class E, method E/f"),
        ("a.kt", "interface A { fun b() }\n\ninterface C { fun d() }\n", "interface A, method A/b, interface C, method C/d"),
        ("a.kt", "@Target(A)\nannotation class B\n", "class B"),
        ("a.kt", "@A @Target(B) public annotation class C\n", "class C"),
        ("a.kt", "class A\n@B\nconstructor(\n  val b: B,\n) {\n  var d = 0\n}\n", "class A, field A/b, field A/d"),
        ("a.kt", "class A\ninternal constructor(\n  val b: B,\n) {\n  @C var d = 0\n}\n", "class A, field A/b, field A/d"),
    ]);
}
