use proptest::{collection::vec, prelude::*, sample::select};

use super::*;

/// Compares the definitions with `expected`, which has the form `kind Container.name, …`.
#[track_caller]
fn check(text: &str, expected: &str) {
    let describe = |one: &Definition| {
        let container = one.container.as_ref().map(|name| format!("{name}.")).unwrap_or_default();
        format!("{} {container}{}", one.kind.as_str(), one.name)
    };
    for text in [text.to_owned(), format!("\u{feff}{}", text.replace('\n', "\r\n"))] {
        let found: Vec<_> = outline(text.as_bytes()).definitions.iter().map(describe).collect();
        assert_eq!(found.join(", "), expected, "{text}");
    }
}

#[test]
fn declarations_that_define_nothing_are_skipped() {
    for text in [
        "int f(int); extern int a; struct s; EXPORT(f); static_assert(a); API_EXTERN int b;",
        "int f(void) __THROW; int g OF((int a)); int WINAPI F(HANDLE); t __f(u); int h(t) hidden;",
        "class API C; using namespace std; using a::b; template class V<int>; t *f(t) NONNULL(1);",
        "add r1, r2, r3\nld r4, 8(r3)\n",
        "UNLINK_BEGIN(C)\n  tmp->a = nullptr;\n  tmp->b();\nUNLINK_END",
        "@class A, B; @protocol P;",
    ] {
        check(text, "");
    }
}

#[test]
fn macros_around_a_name_are_not_the_name() {
    check("static __printf(1, 2) int __init f(char *a, ...) __acquires(b) {}", "function f");
    check("int SECTION(\"a\") f(void) {} API(int)\nG(int (*a)(int)) {}", "function f, function G");
    check(
        "static int a __initdata = 1, b __cacheline; T C_D;",
        "variable a, variable b, variable C_D",
    );
    check(
        "struct s { u8 a __aligned(8); VEC(t) b; __IO uint32_t C_R; } __packed;",
        "struct s, field s.a, field s.b, field s.C_R",
    );
    check(
        "class API LOCKABLE(\"m\") C final : B<int> { Q_OBJECT\npublic: T a_ GUARDED_BY(m); NO_COPY(C); };",
        "class C, field C.a_",
    );
    check("BEGIN\nnamespace n VISIBLE(a) { DECLARE(a)\nint b; }", "module n, variable n.b");
    check("struct s { GROUP(g, int a; int b;); };", "struct s, field s.a, field s.b");
    check(
        "enum e { LIST(X)\nA DEPRECATED = F(1, 2),\nMORE\nB };",
        "enum e, variant e.A, variant e.MORE, variant e.B",
    );
}

#[test]
fn macro_with_a_body_defines_its_argument() {
    check("SYSCALL_DEFINE1(close, int, fd) {}", "function close");
    check("TEST_F(Suite, Works) {} TEST_CASE(\"a\") { int b; }", "method Suite.Works");
    check("int PREFIX(f)(int a) {} char PREFIX(b)[2];", "function f, variable b");
}

#[test]
fn nested_declarators_are_read() {
    check("void (*signal(int a, void (*b)(int)))(int) {}", "function signal");
    check("t (*a)(int), (*b[2])(void); int (c)(int);", "variable a, variable b");
    check(
        "typedef t (CALL *a)(int); typedef int (C::*b)(); typedef int c(int);",
        "type a, type b, type c",
    );
    check(
        "struct s f(void) {} struct s *g(a, b) struct s *a; int (*b)(); {}",
        "function f, function g",
    );
    check(
        "struct s { int : 2, a : 1; u8 b : 1, c : N; };",
        "struct s, field s.a, field s.b, field s.c",
    );
}

#[test]
fn c_may_use_the_keywords_of_cpp() {
    check(
        "struct class { int class, operator; u8 private : 1; char *namespace; t template; };",
        "struct class, field class.class, field class.operator, field class.private, field class.namespace, field class.template",
    );
}

#[test]
fn cpp_members_belong_to_their_class() {
    check("template <class T, int N = 1 << 2> A<T>::A(T a) : b{a}, c(1) {}", "method A.A");
    check("auto A::f() const & noexcept(a) -> B<C> try {} catch (...) {}", "method A.f");
    check("template <class T> requires C<T> && (a) T f(T) requires D<T> {}", "function f");
    check(
        "int A::b = f<1, 2>(); A c(1), d{2}; A::~A() = default;",
        "field A.b, variable c, variable d, method A.~A",
    );
    check(
        "struct A { operator bool(); t operator()(t); t operator[](t); bool operator<(A); };",
        "struct A, method A.operator bool, method A.operator(), method A.operator[], method A.operator<",
    );
    check(
        "namespace n { class A { friend class B; friend void f(); friend void g() {} }; }",
        "module n, class n.A, function n.g",
    );
}

#[test]
fn anonymous_and_local_types_have_the_nearest_container() {
    check("using A = enum { B };", "type A, variant A.B");
    check(
        "struct s { union { int a; }; struct { int b; } c; enum { D } e; };",
        "struct s, field s.a, field c.b, field s.c, variant s.D, field s.e",
    );
    check(
        "void f() { int a; struct s { int b; } c; typedef int t; }",
        "function f, struct f.s, field s.b, type f.t",
    );
}

#[test]
fn every_branch_is_read_unless_it_repeats_a_fragment() {
    check(
        "#if A\nint a;\n#elif B\nint b;\n#else\nint c;\n#endif",
        "variable a, variable b, variable c",
    );
    check(
        "#if A\nint f(int a) {\n#else\n#define B\nint f() {\n#endif\nint c; }\nint d;",
        "function f, macro B, variable d",
    );
    check("#if A\nint f(int a)\n#else\nint g(void)\n#endif\n{}", "function f");
    check("#if 0\nit's { not code\n#else\nint a;\n#endif", "variable a");
    check(
        "#if A\nextern \"C\" {\n#endif\nint a;\n#if A\n}\n#endif\nint b;",
        "variable a, variable b",
    );
}

#[test]
fn syntax_error_does_not_lose_later_definitions() {
    for broken in [
        "void f() {\n  if (a) {\n    b();\n}",
        "void f() {\n  int a;",
        "void f() { int a;",
        "void f() {\n  g(a;\n}",
        "void f() {\n  if (a)\n    b();\n  }\n  int c;\n}",
        "void f() {\n  g(\"a);\n}",
        "void f() {}\n) ] } ?",
    ] {
        check(&format!("{broken}\nt g() {{}}\nint h;"), "function f, function g, variable h");
    }
    check("int a = 1\nint b;", "variable a, variable b");
    check("struct s {\n  int a;\n\nint b;", "struct s, field s.a, variable b");
    check("class A {\n  int f() { return 1;\n  int g();\n};", "class A, method A.f, method A.g");
}

#[test]
fn identifiers_and_literals_follow_the_standard() {
    check(
        "int a$b = 1'000, größe;\n#define \\\n M \\\n int c;\n// d \\\nint e;",
        "variable a$b, variable größe, macro M",
    );
    check(
        "auto a = R\"x(\n)\"; int b;\n)x\"; char c = '{'; int d;",
        "variable a, variable c, variable d",
    );
}

#[test]
fn comments_and_strings_are_found_inside_directives() {
    let text =
        "#include <a//b>\n# define /* c */ D(x) L\"e\\\"\" f\n/*/\n#define G\n*/ h u8R\"(i)\"";
    let found: Vec<_> =
        outline(text.as_bytes()).prose.into_iter().map(|range| &text[range]).collect();
    assert_eq!(found, ["<a//b>", "/* c */", "L\"e\\\"\"", "/*/\n#define G\n*/", "u8R\"(i)\""]);
}

#[test]
fn definitions_end_after_their_bodies() {
    let text = "#define A 1\nstruct b { int c; };\nint d() { e; }\n@interface F\n@end";
    let found = outline(text.as_bytes()).definitions;
    let found: Vec<_> = found.iter().map(|one| &text[one.start..one.whole_end]).collect();
    assert_eq!(found, ["A 1\n", "b { int c; }", "c;", "d() { e; }", "F\n@end"]);
}

#[rustfmt::skip]
const PIECES: &[&str] = &[
    "{", "}", "(", ")", "[", "]", "<", ">", "=", ";", ",", ":", "::", "~", "*", "&", "->", "-", "@",
    "/*", "*/", "//", "\n", "\n  ", "\r", "\\", "\"", "'", "R\"(", "#", "\n#define ", "#include <",
    "\n#if A\n", "\n#if 0\n", "\n#else\n", "\n#endif\n", "a ", "B ", "1", "é", "A(a)", "f()", "int ",
    "struct ", "enum ", "class ", "typedef ", "namespace ", "using ", "template ", "operator ",
    "requires ", "const ", "public", "if ", "__attribute__", "NS_ENUM", "@interface ", "@property ",
    "@end ",
];

fn check_ranges(text: &str) {
    let found = outline(text.as_bytes());
    for one in &found.definitions {
        assert_eq!(text[one.start..one.end], one.name);
        assert!(one.end <= one.whole_end && one.whole_end <= text.len());
    }
    assert!(found.definitions.is_sorted_by(|a, b| a.start < b.start));
    assert!(found.prose.is_sorted_by(|a, b| a.end < b.start));
    assert!(found.prose.iter().all(|range| text.get(range.clone()).is_some()));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(5000))]
    #[test]
    fn any_text_gives_valid_ranges(pieces in vec(select(PIECES), 0..40)) {
        check_ranges(&pieces.concat());
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]
    /// Repetition gives deep nesting and long lookaheads.
    #[test]
    fn token_reads_grow_linearly(
        start in select(&["", "void f() {", "struct s {", "enum {", "@interface A "][..]),
        pieces in vec(select(PIECES), 1..5),
    ) {
        let num_reads = |count: usize| {
            tokens::NUM_READS.set(0);
            check_ranges(&format!("{start}{}}}", pieces.concat().repeat(count)));
            tokens::NUM_READS.get()
        };
        prop_assert!(num_reads(2000) <= 6 * num_reads(500) + 100);
    }
}
