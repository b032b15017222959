//! Runs every grammar on a small sample. `golden/*.txt` has a path, a source, its definitions (one per line: `kind
//! name`, and `in container` if there is one), and its comments and strings.

use std::path::Path;
use std::time::Duration;

use ax_syntax::{
    Budget, Definition, Language, Outline, OutlineError, detect, find_language, languages, outline,
};

const RULE: &str = "\n====\n";

fn golden() -> Vec<(String, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: std::path::PathBuf| {
        (path.display().to_string(), std::fs::read_to_string(&path).unwrap())
    };
    paths.map(read).collect()
}

fn line(definition: &Definition) -> String {
    let Definition { name, kind, container, .. } = definition;
    let container = container.as_ref().map(|name| format!(" in {name}")).unwrap_or_default();
    format!("{} {name}{container}", kind.as_str())
}

fn read(language: &Language, source: &[u8]) -> Outline {
    outline(language, source, &Budget::default()).unwrap().unwrap_or_default()
}

fn definitions(
    language: &Language,
    source: &[u8],
    budget: &Budget,
) -> Result<Vec<Definition>, OutlineError> {
    outline(language, source, budget).map(|found| found.unwrap_or_default().definitions)
}

#[test]
fn samples_give_their_definitions_comments_and_strings() {
    let mut wrong = Vec::new();
    for (file, text) in golden() {
        let (head, expected) = text.split_once(RULE).unwrap();
        let (path, source) = head.split_once('\n').unwrap();
        let found = read(detect(path, source.as_bytes()).unwrap(), source.as_bytes());
        for one in &found.definitions {
            assert_eq!(source[one.start..one.end], one.name, "{file}");
            assert!(one.end <= one.whole_end && one.whole_end <= source.len(), "{file}");
        }
        let definitions: Vec<_> = found.definitions.iter().map(line).collect();
        let prose: Vec<_> =
            found.prose.iter().map(|range| source[range.clone()].replace('\n', "⏎")).collect();
        let found = format!("{}{RULE}{}", definitions.join("\n"), prose.join("\n"));
        if found != expected.trim_end() {
            wrong.push(format!("{file}\n{found}\n"));
        }
    }
    assert!(wrong.is_empty(), "found instead:\n{}", wrong.join("\n"));
}

#[test]
fn a_definition_ends_where_its_body_does() {
    let source = "fn a() {\n    b();\n}\nstruct C;\n";
    let found = read(find_language("rust").unwrap(), source.as_bytes());
    let ends: Vec<_> =
        found.definitions.iter().map(|one| &source[one.start..one.whole_end]).collect();
    assert_eq!(ends, ["a() {\n    b();\n}", "C;"]);
}

/// Dialects that are parsed by the grammar of another language, which has the sample.
const DIALECTS: [&str; 13] = [
    "Alpine Abuild",
    "Cython",
    "Gentoo Ebuild",
    "Gentoo Eclass",
    "Gradle Kotlin DSL",
    "Objective-C++",
    "PLSQL",
    "PLpgSQL",
    "SQLPL",
    "Snakemake",
    "Svelte",
    "TSQL",
    "Vue",
];

#[test]
fn every_language_with_definitions_has_a_sample() {
    let sampled: Vec<_> = golden()
        .iter()
        .map(|(_, text)| detect(text.lines().next().unwrap(), b"").unwrap().name)
        .collect();
    for language in languages().iter().filter(|language| language.has_definitions()) {
        let is_sampled = sampled.contains(&language.name) || DIALECTS.contains(&language.name);
        assert!(is_sampled, "{}", language.name);
    }
}

fn c() -> &'static ax_syntax::Language {
    find_language("c").unwrap()
}

#[test]
fn a_call_of_a_macro_may_be_a_type_or_a_statement() {
    for (source, expected) in [
        ("LOCAL(void)\nFDCT(int *a)\n{\n}\n", "FDCT"),
        ("VEC(int) const table[] = {1};", "table"),
        ("VEC(int)\r\nTABLE[] = {1};", "TABLE"),
        ("DECLARE(a, b) /* c */ \nconst int limit = 1;", "limit"),
        ("DECLARE(a) \nDECLARE(b)\ntypedef int count;", "count"),
    ] {
        let found = read(c(), source.as_bytes()).definitions;
        assert_eq!(found.iter().map(|it| &it.name).collect::<Vec<_>>(), [expected], "{source}");
    }
}

#[test]
fn too_big_is_given_up_unread() {
    let budget = Budget { max_bytes: 10, ..Budget::default() };
    assert_eq!(definitions(c(), b"int main() {}", &budget), Err(OutlineError::TooBig));
}

#[test]
fn too_slow_is_given_up_and_the_next_file_is_not_affected() {
    let text = "type f func(int) int\n".repeat(100_000);
    let go = find_language("go").unwrap();
    let budget = Budget { timeout: Duration::from_millis(20), ..Budget::default() };
    assert_eq!(definitions(go, text.as_bytes(), &budget), Err(OutlineError::TooSlow));
    let found = definitions(go, b"func main() {}", &Budget::default()).unwrap();
    assert_eq!(found.iter().map(line).collect::<Vec<_>>(), ["function main"]);
}

/// A text that takes a grammar minutes, or overflows its stack, should fail here and not in an indexer.
#[test]
fn deep_nesting_is_read_or_given_up_in_every_grammar() {
    let budget = Budget { timeout: Duration::from_millis(50), ..Budget::default() };
    for language in languages().iter().filter(|language| language.has_definitions()) {
        for unit in ["(", "{", "class A {", "def f(", "<div>", "((a=>"] {
            let text = unit.repeat(40_000 / unit.len());
            let got = definitions(language, text.as_bytes(), &budget);
            assert_ne!(got.err(), Some(OutlineError::TooBig), "{} {unit:?}", language.name);
        }
    }
}

#[test]
fn any_bytes_are_survived() {
    let noise: Vec<u8> =
        (0..20_000u32).map(|i| (i.wrapping_mul(2_654_435_761) >> 13) as u8).collect();
    for language in languages() {
        for text in [&noise[..], b"", b"\0", b"\xff\xfe", b"fn \xff\xff() {}"] {
            let found = definitions(language, text, &Budget::default());
            for one in found.unwrap_or_default() {
                assert!(one.start <= one.end && one.end <= text.len(), "{}", language.name);
            }
        }
    }
}
