//! Compares with `git diff`.

use crate::support::{PATHS, Repo, numbered};
use ax_history::Change;

#[test]
fn hunks_equal_those_of_git() {
    let repo = Repo::random(4);
    repo.write("a.txt", "no final newline").commit();
    repo.write("a.txt", "").commit();
    let range =
        |start, lines| if lines == 1 { format!("{start}") } else { format!("{start},{lines}") };
    for (path, back) in PATHS.into_iter().flat_map(|path| (0..6).map(move |back| (path, back))) {
        let revisions = [back + 2, back].map(|back| format!("HEAD~{back}:{path}"));
        let [old, new] = revisions.each_ref().map(|it| repo.git(&format!("show {it}")));
        let mut ours = Vec::new();
        for hunk in ax_history::hunks(&old, &new) {
            let (old, new) =
                (range(hunk.old_start, hunk.old_lines), range(hunk.new_start, hunk.new_lines));
            ours.push(format!("@@ -{old} +{new}"));
            ours.extend(hunk.lines);
        }
        let theirs = repo.git(&format!("diff {}", revisions.join(" ")));
        let theirs = theirs.lines().skip(4).map(|line| line.split(" @@").next().unwrap());
        assert_eq!(ours, theirs.collect::<Vec<_>>(), "{revisions:?}");
    }
}

#[test]
fn changed_files_and_renames_equal_those_of_git() {
    let repo = Repo::new();
    repo.write("close", numbered("a", 20)).write("closer", numbered("a", 24));
    repo.write("one/x", "same").write("one/y", "same").write("swapped", "file");
    let old = repo.write("rewritten", numbered("b", 10)).write("kept", "1").commit();
    repo.git("rm -rq .");
    repo.write("renamed", numbered("a", 25)).write("two/y", "same").write("swapped/in", "dir");
    let new =
        repo.write("unrelated", numbered("b", 4) + &numbered("c", 6)).write("kept", "2").commit();
    let status = |Change { old, new }| match (old, new) {
        (Some(old), Some(new)) if old.path == new.path => format!("M\t{}\n", new.path),
        (Some(old), Some(new)) => format!("R\t{}\t{}\n", old.path, new.path),
        (Some(old), None) => format!("D\t{}\n", old.path),
        (None, new) => format!("A\t{}\n", new.unwrap().path),
    };
    let ours = repo.read(|graph| ax_history::changes(graph, Some(old), new, b"")).unwrap();
    let theirs = repo.git("diff --name-status -M HEAD~ HEAD").replace(char::is_numeric, "");
    assert_eq!(theirs.matches("R\t").count(), 2);
    assert_eq!(ours.into_iter().map(status).collect::<String>(), theirs);
}
