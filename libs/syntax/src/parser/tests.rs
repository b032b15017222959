//! Generated texts that must not crash or hang a grammar. A crash ends the test program; run it
//! with `--nocapture` to see the last text.

use std::time::Duration;

use super::*;
use crate::{Budget, StructuralPattern, find_language, highlight, languages, outline};

/// Sizes around the limits of a byte, and of 1,024 bytes of scanner state.
const SIZES: [usize; 7] = [128, 204, 255, 256, 511, 1019, 1100];

/// Returns a grammar's nesting constructs and variable delimiters, in the notation of [`expand`].
/// For a new grammar, read its `scanner.c`, and cover every stack, string and counter in its state.
fn templates(grammar: Grammar) -> &'static [&'static str] {
    use Grammar::*;
    match grammar {
        Bash => &["cat <<«A»\nx\n«A»\n", "«cat <<A\n$(»x«)\nA\n»", "«\"${a:-»x«}\"»", "a «@(»«)»"],
        C => &["«#if A\n»«#endif\n»", "int f() { «(a)(»x«)»; }"],
        CSharp => &["a = «$\"{»x«}\"»;", "a = «$»«\"»«{»x«}»«\"»;"],
        Cpp => &["auto a = R\"«A»(x)«A»\";", "«a<»x«>» b;"],
        Dart => &["var a = «'${»x«}'»;", "«/*»«*/»"],
        Elixir => &["«\"#{»x«}\"»", "~«A»(x)", "«if a do\n»«end\n»"],
        Erlang => &["f() -> «\"»\nx\n«\"».", "f() -> «fun() -> »x« end»."],
        Go => &["var a = «func() { »x« }»", "var a = «[]a{»«}»"],
        Hcl => &["a = <<«A»\nx\n«A»\n", "a = «\"${»x«}\"»", "a = «<<A\n${»x«}\nA\n»"],
        Java => &["«class A {»«}»", "«a<»x«>» b;"],
        JavaScript | Tsx => &["«`${»x«}`»", "«<a>»«</a>»"],
        Kotlin => &["val a = «\"${»x«}\"»", "«/*»«*/»", "val a = 1\n«@a »@a( x", "class A\n@«a»"],
        Lua => &["a = [«=»[x]«=»]", "--[«=»[x]«=»]", "«do »«end »"],
        Php => &["<?php <<<«A»\nx\n«A»;", "<?php «<<<A\n{$a[»1«]}\nA\n»;"],
        Proto => &["«message A {»«}»"],
        Python | Starlark => &["«if a:\n→»f('x')", "«f'{»x«}'»"],
        R => &["r\"«-»(x)«-»\"", "«{a[[»x«]]}»"],
        Ruby => &["a = <<«A»\nx\n«A»\n", "f(<<ABCD«,<<A»)", "«\"#{»x«}\"»", "%w«(»«)»"],
        Rust => &["let a = r«#»\"x\"«#»;", "«/*»«*/»", "«m!{»«}»"],
        Scala => &["«def a =\n→»x", "«s\"${»x«}\"»", "«/*»«*/»", "a «+» b"],
        Swift => &["«#»\"x\"«#»", "«\"\\(»x«)\"»", "«/*»«*/»"],
        TypeScript => &["«`${»x«}`»", "let b: «a<»x«>»"],
        Zig => &["«const a = struct {»«};»"],
    }
}

/// Repeats each part between `«` and `»`. An arrow is an indentation that grows with each repetition.
fn expand(template: &str, size: usize) -> String {
    let mut text = String::new();
    for (index, part) in template.split(['«', '»']).enumerate() {
        for level in 1..=if index % 2 == 0 { 1 } else { size } {
            match part.strip_suffix('→') {
                Some(line) => text.extend([line, &" ".repeat(level)]),
                None => text.push_str(part),
            }
        }
    }
    text
}

fn parse_fully(grammar: Grammar, text: &str) -> Result<Tree, OutlineError> {
    parse_until(grammar, text.as_bytes(), &[], &|| false)
}

/// With a small stack, a short text is enough to reveal unbounded recursion.
fn on_small_stack(test: impl FnOnce() + Send + 'static) {
    std::thread::Builder::new().stack_size(128 << 10).spawn(test).unwrap().join().unwrap();
}

#[test]
fn every_grammar_survives_deep_nesting_and_long_delimiters() {
    for &grammar in Grammar::ALL {
        assert!(!templates(grammar).is_empty(), "{grammar:?}");
        for template in templates(grammar) {
            // Indented texts grow quadratically.
            for size in SIZES.into_iter().filter(|size| *size < 600 || !template.contains('→')) {
                eprintln!("{grammar:?} {template:?} {size}");
                let _ = parse_fully(grammar, &expand(template, size));
            }
        }
    }
}

#[test]
fn every_grammar_survives_the_last_code_point_after_any_character() {
    for &grammar in Grammar::ALL {
        for before in (' '..='~').map(String::from).chain(["{1..2".to_owned()]) {
            assert!(parse_fully(grammar, &format!("a {before}{}", char::MAX)).is_ok());
        }
    }
}

#[test]
fn tree_walks_do_not_recurse() {
    on_small_stack(|| {
        let budget = Budget { timeout: Duration::from_millis(50), ..Budget::default() };
        for &grammar in Grammar::ALL {
            let language = languages().iter().find(|it| it.grammar == Some(grammar)).unwrap();
            let text = expand("a = «f(»x«)»;", 2000);
            let _ = outline(language, text.as_bytes(), &budget);
            highlight(language, text.as_bytes(), &budget);
            let pattern = StructuralPattern::new("f($A, $B)", |it| it == language);
            let _ = pattern.find(language, text.as_bytes(), &|| false);
        }
    });
}

#[test]
fn parse_stack_is_limited_by_its_depth_and_not_by_the_size_of_the_text() {
    // The first case is harmless without the limit. The others would exhaust the memory.
    for (grammar, template) in
        [(Grammar::Go, "var a = «(»1«)»"), (Grammar::Java, "«a<.»"), (Grammar::Java, "«a<»")]
    {
        let parsed = parse_fully(grammar, &expand(template, 50_000));
        assert_eq!(parsed.err(), Some(OutlineError::ParseFailed), "{template}");
    }
    assert!(parse_fully(Grammar::Go, &expand("«// a\n»var a = 1\n", 2000).repeat(20)).is_ok());
}

#[test]
fn overflowing_scanner_state_fails_only_that_text() {
    for (grammar, template, limit) in [
        (Grammar::Python, "«if a:\n→»f('x')", 510),
        (Grammar::Ruby, "a = <<«A»\nx\n«A»\n", 255),
        (Grammar::Ruby, "f(<<ABCD«,<<A»)\nABCD\n«A\n»", 202),
    ] {
        let over = parse_fully(grammar, &expand(template, limit + 1));
        assert_eq!(over.err(), Some(OutlineError::ParseFailed), "{template}");
        let within = parse_fully(grammar, &expand(template, limit)).unwrap();
        assert!(!within.root_node().has_error(), "{template}");
    }
}

#[test]
fn masking_leaves_valid_code_valid() {
    for (grammar, text) in [
        (Grammar::Bash, "echo {😀,中} \"{1中}\" {1..3}"),
        (Grammar::Kotlin, "@A(1, 2) fun f() {} // @formatter:on"),
    ] {
        assert!(!parse_fully(grammar, text).unwrap().root_node().has_error(), "{text}");
    }
}

#[test]
fn long_container_name_is_not_copied_to_its_members() {
    let text = expand("CREATE TABLE «a» (b int);", 1000);
    let found = outline(find_language("SQL").unwrap(), text.as_bytes(), &Budget::default());
    assert_eq!(found.unwrap().unwrap().definitions[1].container, None);
}
