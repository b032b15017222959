//! The occurrences of a name, with real segments.

use crate::common::snapshot_of;
use crate::navigate::{place, references, told, uses_of};
use ax_engine::{Origin, ReferenceQuery, Stop};
use proptest::{collection::vec, prelude::*};

#[test]
fn references_on_one_line_have_their_own_columns() {
    let folder = tempfile::tempdir().unwrap();
    let text = "  x = é; x += x\n\ny = x\n";
    let snapshot = snapshot_of(folder.path(), &[("a.txt", text.as_bytes())]);
    let found = references(&snapshot, "x", &Origin::default(), 9);
    let expected = ["a.txt:1:3~", "a.txt:1:10~", "a.txt:1:15~", "a.txt:3:5~"];
    assert_eq!(told(&found), expected);
    let shown =
        |i: usize| (&*found.files[0].occurrences[i].text, found.files[0].occurrences[i].end_column);
    assert_eq!((shown(2), shown(3)), (("x = é; x += x", 16), ("y = x", 6)));
}

#[test]
fn references_on_a_line_of_megabytes_take_no_time_each() {
    let folder = tempfile::tempdir().unwrap();
    let text = "e=1;".repeat(1 << 20);
    let snapshot = snapshot_of(folder.path(), &[("bundle.txt", text.as_bytes())]);
    let query = ReferenceQuery { max_per_file: 100_000, ..uses_of("e") };
    let found = snapshot.references(&query, &Origin::default(), &Stop::never()).unwrap();
    let file = &found.files[0];
    assert_eq!((file.num_occurrences, file.occurrences.len()), (1 << 20, 100_000));
    let last = file.occurrences.last().unwrap();
    assert_eq!((last.line, last.column), (1, 4 * 99_999 + 1));
    assert!(!found.timed_out && !found.more);
}

#[test]
fn references_are_whole_words_of_code() {
    let folder = tempfile::tempdir().unwrap();
    let code = "fn load() {}\n// load this\nfn main() { load(\"load\"); reload(); load_all(); }\n";
    let files: [(&str, &[u8]); 4] = [
        ("src/a.rs", code.as_bytes()),
        ("src/b.py", b"# load\nx = load(f'{load} load')\n"),
        ("notes.txt", b"how to load\nloading\n"),
        ("c.rs", b"fn other() {}\n"),
    ];
    let snapshot = snapshot_of(folder.path(), &files);
    let at = place(&snapshot, "src/a.rs", 3, 13).unwrap();
    let expected =
        ["src/a.rs:1:4=", "src/a.rs:3:13", "src/b.py:2:5", "src/b.py:2:13", "notes.txt:1:8~"];
    let found = references(&snapshot, &at.name, &at.origin, 9);
    assert_eq!(told(&found), expected);
    let text = "fn main() { load(\"load\"); reload(); load_all(); }";
    assert_eq!(found.files[0].occurrences[1].text, text);
    assert_eq!((found.more, found.timed_out), (false, false));
    let first = references(&snapshot, "load", &at.origin, 1);
    assert_eq!((told(&first).as_slice(), first.more), (&expected.map(String::from)[..2], true));
    let query = ReferenceQuery { language: Some("rs"), max_per_file: 1, ..uses_of("load") };
    let in_rust = snapshot.references(&query, &at.origin, &Stop::never()).unwrap();
    assert_eq!(told(&in_rust), ["src/a.rs:1:4="]);
    assert_eq!(in_rust.files[0].num_occurrences, 2);
    let late = Stop::at(std::time::Instant::now());
    assert!(snapshot.references(&query, &at.origin, &late).unwrap().timed_out);
}

/// A line of a program with a name, and the name's column if it is in code.
fn line() -> impl Strategy<Value = (String, String, Option<usize>)> {
    ("[ab]{1,2}", 0u8..6).prop_map(|(name, form)| {
        let (text, column) = match form {
            0 => (format!("    {name}();"), Some(5)),
            1 => (format!("    // {name} is here"), None),
            2 => (format!("    f(\"{name} there\");"), None),
            3 => (format!("    /* {name} */ g(1);"), None),
            4 => (format!("    let {name} = 7;"), Some(9)),
            _ => (format!("    x_{name}({name}9, é{name});"), None),
        };
        (text, name, column)
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, ..ProptestConfig::default() })]
    #[test]
    fn references_equal_a_plain_reading(
        files in vec(vec(line(), 0..60), 1..5),
        wanted in "[ab]{1,2}",
    ) {
        let (mut expected, mut written) = (Vec::new(), Vec::new());
        for (i, lines) in files.iter().enumerate() {
            let path = format!("f{i}.rs");
            for (number, (_, name, column)) in lines.iter().enumerate() {
                if let Some(column) = column.filter(|_| *name == wanted) {
                    expected.push(format!("{path}:{}:{column}", number + 2));
                }
            }
            let lines: Vec<&str> = lines.iter().map(|(text, ..)| text.as_str()).collect();
            written.push((path, format!("fn main() {{\n{}\n}}\n", lines.join("\n"))));
        }
        let folder = tempfile::tempdir().unwrap();
        let written: Vec<(&str, &[u8])> =
            written.iter().map(|(path, text)| (path.as_str(), text.as_bytes())).collect();
        let snapshot = snapshot_of(folder.path(), &written);
        prop_assert_eq!(told(&references(&snapshot, &wanted, &Origin::default(), 99)), expected);
    }
}
