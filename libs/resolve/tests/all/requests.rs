//! References, implementations, hovers and name matches.

use ax_resolve::{Candidate, FileId, Verdict, rank_name_matches};

use crate::fixture::{Project, check};

#[test]
fn occurrences_are_classified_and_include_aliases() {
    let project = Project::new(
        "
--- codec.py
def dumps«=dumps»(value): pass
--- main.py
from codec import dumps as encode
import codec
def run(dumps, thing):
    encode(dumps)
    thing.dumps(codec.dumps)  # dumps
",
    );
    let found =
        project.resolver().occurrences(&FileId::new("app", "main.py"), &project.targets("=dumps"));
    let found: Vec<_> =
        found.unwrap().into_iter().map(|one| (one.position.line, one.name, one.verdict)).collect();
    let expected = [
        (1, "dumps", Verdict::Same),
        (1, "encode", Verdict::Same),
        (3, "dumps", Verdict::Different),
        (4, "encode", Verdict::Same),
        (4, "dumps", Verdict::Different),
        (5, "dumps", Verdict::Unknown),
        (5, "dumps", Verdict::Same),
    ];
    assert_eq!(found, expected.map(|(line, name, verdict)| (line, name.to_owned(), verdict)));
}

#[test]
fn occurrences_of_a_local_variable_stay_in_its_function() {
    let project = Project::new(
        "
--- a.c
int f(int n) {
  return n«use»;
}
int g(int n) {
  return n;
}",
    );
    let targets = project.targets("use");
    assert!(targets[0].is_local);
    let found = project.resolver().occurrences(&targets[0].file, &targets).unwrap();
    let found: Vec<_> =
        found.iter().map(|one| (one.verdict == Verdict::Same, one.is_definition)).collect();
    assert_eq!(found, [(true, true), (true, false), (false, true), (false, false)]);
}

#[test]
fn occurrences_in_c_are_found_in_bodies_initializers_and_including_files() {
    let project = Project::new(
        "
--- a.c
static int step«=step»(void) { return 1; }
int unrelated(void) { return 2; }
struct table other = { unrelated }, table = { step };
int run(void) { return step(); }
--- test.c
#include \"a.c\"
int test(void) { return step(); }",
    );
    let targets = project.targets("=step");
    let lines = |path| -> Vec<u64> {
        let found = project.resolver().occurrences(&FileId::new("app", path), &targets).unwrap();
        assert!(found.iter().all(|one| one.verdict == Verdict::Same), "{found:?}");
        found.iter().map(|one| one.position.line).collect()
    };
    assert_eq!([lines("a.c"), lines("test.c")], [vec![1, 3, 4], vec![2]]);
}

#[test]
fn implementations_are_subtypes_and_overrides() {
    let project = Project::new(
        "
--- A.java
interface Shape«=java» { int area«=area»(); }
abstract class Base implements Shape {}
class Square extends Base { public int area() { return 1; } }
class Field { int area() { return 2; } }
--- a.rs
trait Shape«=rust» {}
struct Square;
impl Shape for Square {}
impl Square {}
--- a.go
package a
type Shape«=go» interface { Area«=method»() int }
type Square struct{}
func (Square) Area() int { return 1 }
type Line struct{}
",
    );
    let lines = |mark: &str| -> Vec<u64> {
        let found =
            project.resolver().implementations(project.place(mark).0, &project.targets(mark));
        found.iter().map(|target| target.position.line).collect()
    };
    assert_eq!(lines("=java"), [2, 3]);
    for (mark, line) in [("=area", 3), ("=rust", 3), ("=go", 3), ("=method", 4)] {
        assert_eq!(lines(mark), [line], "{mark}");
    }
}

#[test]
fn hover_has_the_signature_and_the_doc_comment() {
    let project = Project::new(
        r#"
--- a.rs
// Unrelated.

/// Opens a file.
///
/// Fails if it is missing.
#[inline]
pub fn open«=rust»(
    path: &str,
) -> File { todo!() }
--- a.py
class A:
    def open«=python»(self) -> int:
        """Opens a file.

        Fails if it is missing.
        """
--- A.java
class A {
  /**
   * Opens a file.
   *
   * Fails if it is missing.
   */
  @Override
  int open«=java»(String path) { return 0; }
}
"#,
    );
    for (mark, signature) in [
        ("=rust", "pub fn open(\n    path: &str,\n) -> File"),
        ("=python", "def open(self) -> int"),
        ("=java", "int open(String path)"),
    ] {
        let (file, at) = project.place(mark);
        let hover = project.resolver().hover(file, at).unwrap();
        assert_eq!(hover.signature, signature);
        assert_eq!(hover.documentation, "Opens a file.\n\nFails if it is missing.");
    }
}

#[test]
fn name_matches_are_related_and_nearest_first() {
    let mut found = vec![
        ("other", "src/a.c", "C"),
        ("app", "src/a.rs", "Rust"),
        ("app", "tests/a.c", "C"),
        ("app", "lib/a.cc", "C++"),
        ("app", "src/b.c", "C"),
    ];
    rank_name_matches(
        &FileId::new("app", "src/main.c"),
        "C",
        &mut found,
        |(repo, path, language)| Candidate {
            file: FileId::new(*repo, *path),
            language: (*language).to_owned(),
            ..Default::default()
        },
    );
    let paths: Vec<_> = found.iter().map(|(_, path, _)| *path).collect();
    assert_eq!(paths, ["src/b.c", "lib/a.cc", "tests/a.c", "src/a.c"]);
}

#[test]
fn other_languages_resolve_parameters_members_and_qualifiers() {
    check("
--- Types.cs
class Types { public static int Raw«=raw»(int t) { return t; } }
--- Token.cs
class Token {
  int Raw«=own»() { return 0; }
  int Go(int count«=count») { return Types.Raw«raw»(count«count») + this.Raw«own»() + other.Raw«?»(); }
}
--- a.php
<?php
class Cart {
  function count«=php»($count) { return $this->count«php»(count«?»($count)); }
  function first($items«=items») {
    $count«=assigned» = 0;
    foreach ($items«items» as $item«=item») { $count«assigned» = $item«item»; }
    return $count«assigned»;
  }
}
--- a.rb
class Cart
  def total«=total»(tax«=tax»)
    self.total«total»(tax«tax»)
  end
  def half(rate«=rate»)
    total«=local», rest«=rest» = 1, 2
    rate«rate» = rest«rest»
    total«local» += rate«rate»
    self.total«total»(total«local»)
  end
end
");
}
