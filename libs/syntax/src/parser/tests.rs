//! Generated texts that must not crash or hang a grammar. A crash ends the test program; run it
//! with `--nocapture` to see the last text.

use std::time::Duration;

use super::*;
use crate::{Budget, StructuralPattern, find_language, highlight, language_table::TABLE, outline};

/// Sizes around the limits of a byte, and of 1,024 bytes of scanner state.
const SIZES: [usize; 7] = [128, 204, 255, 256, 511, 1019, 1100];

/// Returns one language for each grammar.
fn parsed_languages() -> impl Iterator<Item = &'static str> {
    TABLE.iter().filter(|row| row.grammar.is_some()).map(|row| row.languages[0].0)
}

fn grammar(language: &str) -> Grammar {
    find_language(language).unwrap().grammar.unwrap()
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

fn parse_fully(language: &str, text: &str) -> Result<Tree, OutlineError> {
    parse_until(grammar(language), text.as_bytes(), &[], &|| false)
}

/// With a small stack, a short text is enough to reveal unbounded recursion.
fn on_small_stack(test: impl FnOnce() + Send + 'static) {
    std::thread::Builder::new().stack_size(128 << 10).spawn(test).unwrap().join().unwrap();
}

#[test]
fn every_grammar_survives_deep_nesting_and_long_delimiters() {
    for language in parsed_languages() {
        let templates = grammar(language).rules().stress_tests;
        assert!(!templates.is_empty(), "{language}");
        for template in templates {
            // Indented texts grow quadratically.
            for size in SIZES.into_iter().filter(|size| *size < 600 || !template.contains('→')) {
                eprintln!("{language} {template:?} {size}");
                let _ = parse_fully(language, &expand(template, size));
            }
        }
    }
}

#[test]
fn every_grammar_survives_the_last_code_point_after_any_character() {
    for language in parsed_languages() {
        for before in (' '..='~').map(String::from).chain(["{1..2".to_owned()]) {
            assert!(parse_fully(language, &format!("a {before}{}", char::MAX)).is_ok());
        }
    }
}

#[test]
fn tree_walks_do_not_recurse() {
    on_small_stack(|| {
        let budget = Budget { timeout: Duration::from_millis(50), ..Budget::default() };
        for language in parsed_languages() {
            let language = find_language(language).unwrap();
            let text = expand("a = «f(»x«)»;", 2000);
            let _ = outline(language, text.as_bytes(), &budget);
            highlight(language, text.as_bytes(), &budget);
            let pattern = StructuralPattern::new("f($A, $B)", |wanted| wanted == language);
            let _ = pattern.find(language, text.as_bytes(), &|| false);
        }
    });
}

#[test]
fn parse_stack_is_limited_by_its_depth_and_not_by_the_size_of_the_text() {
    // The first case is harmless without the limit. The others would exhaust the memory.
    for (language, template) in [("Go", "var a = «(»1«)»"), ("Java", "«a<.»"), ("Java", "«a<»")]
    {
        let parsed = parse_fully(language, &expand(template, 50_000));
        assert_eq!(parsed.err(), Some(OutlineError::ParseFailed), "{template}");
    }
    assert!(parse_fully("Go", &expand("«// a\n»var a = 1\n", 2000).repeat(20)).is_ok());
}

#[test]
fn overflowing_scanner_state_fails_only_that_text() {
    for (language, template, limit) in [
        ("Python", "«if a:\n→»f('x')", 510),
        ("Ruby", "a = <<«A»\nx\n«A»\n", 255),
        ("Ruby", "f(<<ABCD«,<<A»)\nABCD\n«A\n»", 202),
    ] {
        let over = parse_fully(language, &expand(template, limit + 1));
        assert_eq!(over.err(), Some(OutlineError::ParseFailed), "{template}");
        let within = parse_fully(language, &expand(template, limit)).unwrap();
        assert!(!within.root_node().has_error(), "{template}");
    }
}

#[test]
fn masking_leaves_valid_code_valid() {
    for (language, text) in [
        ("Shell", "echo {😀,中} \"{1中}\" {1..3}"),
        ("Kotlin", "@A(1, 2) fun f() {} // @formatter:on"),
    ] {
        assert!(!parse_fully(language, text).unwrap().root_node().has_error(), "{text}");
    }
}

#[test]
fn long_container_name_is_not_copied_to_its_members() {
    let text = expand("CREATE TABLE «a» (b int);", 1000);
    let found = outline(find_language("SQL").unwrap(), text.as_bytes(), &Budget::default());
    assert_eq!(found.unwrap().unwrap().definitions[1].container, None);
}
