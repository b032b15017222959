//! Names under the cursor and whole-name matches follow each language's rules.

use ax_syntax::IdentifierRules;

/// A language, a line, and the names in that line, separated by `|`.
const LINES: &[(&str, &str, &str)] = &[
    ("", "let größe_2 = x.len(42) → नमस्ते cafe\u{301}", "let|größe_2|x|len|नमस्ते|cafe\u{301}"),
    ("TypeScript", "$el.on(user$, this.#id, $)", "$el|on|user$|this|#id|$"),
    ("PHP", "$user->name", "user|name"),
    ("Ruby", "a.empty? && save!(b!=c, d?==e) ? f : g", "a|empty?|save!|b|c|d?|e|f|g"),
    ("Rust", "r#type.r; vec![r]", "type|r|vec|r"),
    ("Kotlin", "fun `adds two`() = \"$name\\n$next\" + `in`", "fun|adds two|name|n|next|in"),
    ("Dart", "_$User('$name', 'id_$key')", "_$User|name|id_|key"),
    ("Shell", "run-all --dry $name-suffix ${a-b}", "run-all|dry|name|suffix|a|b"),
    ("R", "as.data.frame(x-y)", "as.data.frame|x|y"),
    ("SQL", "v$session.\"total price\"", "v$session|total price"),
];

#[test]
fn every_position_selects_a_name_of_the_line() {
    for (language, line, expected) in LINES {
        let rules = IdentifierRules::for_language(language);
        let at = |at| rules.name_at(line.as_bytes(), at);
        let mut ranges: Vec<_> =
            (0..=line.len()).filter(|at| line.is_char_boundary(*at)).filter_map(at).collect();
        ranges.dedup();
        let names: Vec<_> = ranges.iter().map(|range| &line[range.clone()]).collect();
        assert_eq!(names.join("|"), *expected, "{language}");
        for range in ranges {
            assert_eq!(
                (at(range.start), at(range.end)),
                (Some(range.clone()), Some(range.clone())),
                "{line}"
            );
        }
    }
}

#[test]
fn part_of_a_name_is_not_whole() {
    for (language, name, whole, parts) in [
        ("", "foo", "foo (foo) $foo-> →foo→ foo?", "foo2 a_foo éfoo fooé foo\u{301}"),
        ("JavaScript", "foo", "a.foo ${foo} foo?.a", "$foo foo$ this.#foo"),
        ("Ruby", "foo", "foo!=a :foo @foo", "foo? foo!"),
        ("Ruby", "foo?", "a.foo?(b)", "a_foo?"),
        ("Shell", "foo", "--foo $foo-a", "foo-a a-foo"),
        ("Kotlin", "foo", "\"v$foo\" \"$a$foo\" \"$foo$a\"", "foo_a"),
        ("Dart", "foo", "'v$foo' 'id_$foo'", "_$foo"),
        ("Rust", "type", "r#type", "r#types"),
    ] {
        let is_whole = |text: &str| {
            let start = text.find(name).unwrap();
            IdentifierRules::for_language(language)
                .is_whole(text.as_bytes(), &(start..start + name.len()))
        };
        whole.split(' ').for_each(|text| assert!(is_whole(text), "{language}: {text}"));
        parts.split(' ').for_each(|text| assert!(!is_whole(text), "{language}: {text}"));
    }
}

#[test]
fn invalid_text_and_positions_have_no_name() {
    let rules = IdentifierRules::for_language("Kotlin");
    assert_eq!(rules.name_at(b"\xff\xfe", 1), None);
    assert_eq!(rules.name_at(b"", 9), None);
    assert!(rules.is_whole(b"\xfffoo\xff", &(1..4)));
}
