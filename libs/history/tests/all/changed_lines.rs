//! The added and removed lines that the history index stores.

use crate::support::Repo;
use ax_history::{changed_lines, merge_lines};
use gix::bstr::ByteSlice;

#[test]
fn lines_of_a_long_file_keep_their_numbers() {
    let old: String = (1..=2000).map(|number| format!("line {number}\n")).collect();
    for number in [1, 240, 1000, 2000] {
        let line = format!("line {number}\n");
        let found = changed_lines(old.as_bytes(), old.replace(&line, "new\n").as_bytes());
        assert_eq!(found.text, format!("{line}new\n"));
        assert_eq!(found.runs, [2 * number + 1, 1, line.len() as u32, 2 * number, 1, 4]);
    }
}

#[test]
fn merge_has_only_the_lines_that_an_automatic_merge_would_not_change() {
    let repo = Repo::new();
    // Each letter is a line: the base, both parents, the merge, and the merge's own changes.
    for case in [
        "ab xab aby xaby ",
        "a ax ax ax ",
        "a xa ax xax ",
        "ab a a a ",
        "a a ax a -x",
        "a ax ay ay -x",
        "ab ab a ab +b",
        "a ax a axz +z",
        "ab ab ab a -b",
    ] {
        let words: Vec<_> = case.split(' ').collect();
        let [base, first, other, new] =
            [0, 1, 2, 3].map(|i| Vec::from_iter(words[i].bytes().flat_map(|c| [c, b'\n'])));
        let found =
            repo.read(|graph| merge_lines(graph, &first, &[[&other, &base]], &new)).unwrap();
        let sign = found.runs.first().map_or("", |start| ["+", "-"][*start as usize % 2]);
        assert_eq!(format!("{sign}{}", found.text.trim_ascii().as_bstr()), words[4], "{case}");
    }
}
