//! Unusual and hostile input.

use std::time::Instant;

use ax_resolve::{FileId, Position, Resolution, Resolver};

use crate::fixture::{Project, check};

const EXTENSIONS: [&str; 9] = ["py", "ts", "js", "go", "java", "rs", "c", "cc", "rb"];

#[test]
fn columns_count_characters_with_any_line_ending() {
    check("\n--- a b.py\n\u{feff}\r\ngröße«=size» = 1\r\nif 1:\r\n\tprint('é😀', größe«size»)\r\n");
}

#[test]
fn cycles_are_unresolved() {
    check(
        "
--- a.py
from b import x«?»
class A(B): pass
class B(A): pass
y = y.next
A().missing«?», y.next«?»
--- b.py
from a import x
--- a.ts
export * from './b'
import { z«?» } from './b'
type Loop<T> = Loop<[T, T]>
declare const loop: Loop<string>
loop.missing«?»
--- b.ts
export * from './a'
--- a.c
#define AGAIN(x) AGAIN(AGAIN(x))
int f(void) { return AGAIN(1)->missing«?»; }
",
    );
}

#[test]
fn names_are_unresolved_after_the_deadline() {
    let project = Project::new("\n--- a.py\nx = 1\nx«use»");
    let (file, at) = project.place("use");
    assert!(matches!(project.resolver().definitions(file, at), Resolution::Resolved(_)));
    let late = Resolver::new(&project.lookup, &project.cache, Instant::now());
    assert_eq!(late.definitions(file, at), Resolution::Unresolved);
}

#[test]
fn positions_outside_the_text_are_unresolved() {
    let project = Project::new("\n--- a.c\nint x;");
    for (line, column) in [(0, 0), (1, 0), (1, 99), (9, 1), (u64::MAX, u32::MAX)] {
        let found =
            project.resolver().definitions(&FileId::new("app", "a.c"), Position { line, column });
        assert_eq!(found, Resolution::Unresolved);
    }
}

/// Test threads have the same stack size as the server's threads.
#[test]
fn deep_and_long_code_does_not_overflow_the_stack() {
    let deep =
        |open: &str, close: &str| format!("x = {}x{};", open.repeat(1000), close.repeat(1000));
    let chain: String = (0..1000).map(|n| format!("v{} = v{n}.f(v{n})\n", n + 1)).collect();
    let texts = [
        deep("(", ")"),
        deep("f(", ")"),
        deep("", ".f()"),
        deep("m!(", ")"),
        deep("[{", "}]"),
        chain,
    ];
    for (extension, text) in
        EXTENSIONS.iter().flat_map(|one| texts.iter().map(move |text| (one, text)))
    {
        let project = Project::new(&format!("\n--- a.{extension}\n{text}\nv1000.f«end»()"));
        let (file, at) = project.place("end");
        assert!(
            !matches!(project.resolver().definitions(file, at), Resolution::Resolved(_)),
            "{extension}"
        );
    }
}

#[test]
fn long_chain_of_remembered_values_does_not_overflow_the_stack() {
    let chain = "x = x.next\n".repeat(12_000);
    let project =
        Project::new(&format!("\n--- a.py\nfrom os import x\ndef next«use»(): pass\n{chain}"));
    let found = project.resolver().occurrences(project.place("use").0, &project.targets("use"));
    assert_eq!(found.unwrap().last().unwrap().position, Position { line: 12_002, column: 7 });
}

#[test]
fn nested_casts_do_not_take_exponential_time() {
    let casts = format!("{}x{}", "cast(".repeat(60), ", x)".repeat(60));
    check(&format!("\n--- a.py\nx«=x» = 1\nx«x»\n{casts}"));
}

#[test]
fn occurrences_on_one_line_count_characters() {
    let project = Project::new("\n--- a.js\nlet é«use» = 1; é + '😀' + é\né");
    let found = project.resolver().occurrences(project.place("use").0, &project.targets("use"));
    let found: Vec<_> =
        found.unwrap().iter().map(|one| (one.position.line, one.position.column)).collect();
    assert_eq!(found, [(1, 5), (1, 12), (1, 22), (2, 1)]);
}

/// Each language also gets the code of the others, cut at many places.
#[test]
fn broken_code_gives_positions_within_the_text() {
    let sources = [include_str!("c_family.rs"), include_str!("rust.rs"), include_str!("script.rs")];
    for (extension, source) in EXTENSIONS.iter().flat_map(|one| sources.map(|source| (one, source)))
    {
        let characters: Vec<char> = source.chars().collect();
        for piece in characters.chunks(397) {
            let (text, file) =
                (String::from_iter(piece), FileId::new("app", format!("a.{extension}")));
            let mut project = Project::new("");
            project.lookup.add(file.clone(), text.as_bytes());
            let resolver = project.resolver();
            for (line, content) in (1..).zip(text.lines()) {
                for column in (1..=content.len() as u32).step_by(3) {
                    let Resolution::Resolved(found) =
                        resolver.definitions(&file, Position { line, column })
                    else {
                        continue;
                    };
                    assert!(found[0].position.line <= text.lines().count() as u64);
                    resolver.hover(&file, found[0].position);
                }
            }
        }
    }
}
