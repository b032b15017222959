use super::*;
use proptest::{collection::vec, prelude::*, sample::select};

fn left_of(text: &str) -> String {
    let left = String::from_utf8(Skeleton::of(text.as_bytes()).text).unwrap();
    left.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn what_defines_nothing_is_taken_out() {
    for (text, left) in [
        ("f(void) { if (a) { g(\"}\", '}'); } /* } */ }", "f(void) { }"),
        ("f(struct t *a) { struct u b = { 1 }; }", "f(struct t *a) { }"),
        ("int a[] = { {1}, {2} }; // b \\\r\n c\r\nint d = 1;", "int a[] = { }; int d = 1;"),
        ("f() {\n#define A {\\\n  1\n}", "f() { }"),
        ("f() { enum { A } a; if (a) { b; } }", "f() { enum { A } a; if (a) { } }"),
        ("f() { typedef int t; } g() { 1'000; }", "f() { typedef int t; } g() { }"),
        ("f() {\n#if A\nif (a) { b; }\n#else\nc;\n#endif\n}", "f() { }"),
        ("f() {\n#if A\nif (a) {\n#endif\n} }", "f() { #if A if (a) { #endif } }"),
        ("f() {\n#if A\n}\n#else\n}\n#endif", "f() { #if A } #else } #endif"),
        ("#error don't\n#include <a>\nf() { a; }", "f() { }"),
        ("extern int a; int f(int); EXPORT(f); typedef int t;", "typedef int t;"),
        ("DECLARE(a)\nDECLARE(b) /* c */ typedef int t;", "typedef int t;"),
        ("API(int)\nf(void) { a; }", "API(int) f(void) { }"),
        ("API(int)\nF(int (*a)(int))\n{ a; }", "API(int) F(int (*a)(int)) { }"),
        ("VEC(int) const a[] = {1};", "VEC(int) const a[] = { };"),
        ("VEC(int)\r\nA[] = {1};", "VEC(int) A[] = { };"),
        ("DECLARE(a)\nconst int b = 1;", "const int b = 1;"),
        ("int f(a) int a; { a; }", "int f(a) int a; { a; }"),
    ] {
        assert_eq!(left_of(text), left, "{text}");
    }
    for whole in [
        "struct __attribute__((a(1), b)) { int c, d; u8 e __packed; unsigned int : 3; GROUP(int f; int g;); };",
        "enum e : int { A };",
        "int f() { a;",
    ] {
        assert_eq!(left_of(whole), whole);
    }
}

#[test]
fn plain_definitions_need_no_parser() {
    let text = "extern \"C\" { static struct s * __init f(int (*a)(int)) { return 0; } }
        struct s { unsigned long b; void __iomem *c; char *d[2][N]; u8 e : 1; int *(*g)(int h); };
        enum { I, J = F(1, 2), K };";
    let found = Skeleton::of(text.as_bytes());
    let found: Vec<_> = found.plain.into_iter().map(|it| (it.kind, &text[it.name])).collect();
    let fields = ["b", "c", "d", "e", "g"].map(|name| (Kind::Field, name));
    let variants = ["I", "J"].map(|name| (Kind::Variant, name));
    assert_eq!(found, [&[(Kind::Function, "f")][..], &fields, &variants].concat());
    assert_eq!(left_of(text), "extern \"C\" { } struct s { }; enum { K };");
}

#[test]
fn macros_comments_and_strings_are_found() {
    let text =
        "#include <a//b>\n# define /* c */ D(x) L\"e\\\"\" // f\n/*/\n#define G\n*/ #define H";
    let found = Skeleton::of(text.as_bytes());
    let names: Vec<_> = found.plain.iter().map(|it| &text[it.name.clone()]).collect();
    let marks: Vec<_> = found.marks.iter().map(|it| &text[it.range.clone()]).collect();
    assert_eq!(names, ["D", "H"]);
    assert_eq!(marks, ["<a//b>", "/* c */", "L\"e\\\"\"", "// f", "/*/\n#define G\n*/"]);
}

const PIECES: &[&str] = &[
    "{",
    "}",
    ")",
    "(",
    "=",
    ";",
    "/*",
    "*/",
    "//",
    "\n",
    "\r",
    "\\",
    "\"",
    "'",
    "#",
    "define ",
    "include <",
    "a",
    "1",
    "L",
    "struct ",
    "enum ",
    "int a",
    "A(a)",
    "if ",
    "endif",
    ",",
    "*",
    "[",
    "]",
    ":",
    "__attribute__",
    "é",
];

proptest! {
    #[test]
    fn what_is_left_has_its_place_in_any_text(pieces in vec(select(PIECES), 0..40)) {
        let text = pieces.concat().into_bytes();
        let found = Skeleton::of(&text);
        for (at, byte) in found.text.iter().enumerate().filter(|it| *it.1 != b' ') {
            prop_assert_eq!(&text[found.in_whole(&(at..at + 1))], &[*byte]);
        }
        let mut ranges = found.marks.iter().map(|it| &it.range).chain(found.plain.iter().map(|it| &it.whole));
        prop_assert!(ranges.all(|range| text.get(range.clone()).is_some()));
    }
}
