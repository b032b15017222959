//! Compares with `git blame`.

use crate::support::{PATHS, Repo, numbered};

/// Checks the commit of every line, and returns the commits.
fn check(repo: &Repo, path: &str, options: &str) -> Vec<String> {
    let runs = repo.read(|graph| ax_history::blame(graph, repo.head(), path.as_bytes())).unwrap();
    let ours: Vec<_> =
        runs.iter().flat_map(|run| vec![run.id.clone(); run.num_lines as usize]).collect();
    let theirs = repo.git(&format!("blame -l -s --root {options} -- {path}"));
    assert_eq!(ours, theirs.lines().map(|line| &line[..40]).collect::<Vec<_>>(), "{theirs}");
    ours
}

#[test]
fn blame_equals_git_across_merges_and_renames() {
    for seed in 1..=3 {
        let repo = Repo::random(seed);
        for path in PATHS {
            check(&repo, path, "");
        }
        let text = repo.git("show HEAD:a.txt");
        repo.git("rm -q a.txt");
        repo.write("moved.txt", text + "no final newline").commit();
        check(&repo, "moved.txt", "");
    }
}

#[test]
fn ignored_commit_is_skipped_even_if_the_blame_was_cached() {
    let repo = Repo::new();
    repo.write("f.c", "int total(int price,int count){\nreturn price;\n}\n").commit();
    repo.write("f.c", "int total(int price,int count){\nreturn price*count;\n}\n").commit();
    let formatted =
        "int total(int price,\n          int count) {\n    return price * count;\n}\n// zzz\n";
    let ignored = repo.write("f.c", formatted).commit().to_string();
    let count = |commits: Vec<String>| commits.iter().filter(|id| **id == ignored).count();
    assert_eq!(count(check(&repo, "f.c", "")), 4);

    let list = format!("\u{feff}{ignored} # reformat\r\n\r\nnot an ID\r\n");
    repo.write(".git-blame-ignore-revs", list).commit();
    assert_eq!(count(check(&repo, "f.c", &format!("--ignore-rev {ignored}"))), 1);
}

#[test]
fn cached_blame_is_reused_after_an_unrelated_commit() {
    let repo = Repo::new();
    repo.write("cached", numbered("cached", 3)).commit();
    let old_blob = repo.git("rev-parse HEAD:cached");
    repo.write("cached", numbered("cached", 4)).commit();
    let blame = || repo.read(|graph| ax_history::blame(graph, repo.head(), b"cached")).unwrap();
    let first = blame();
    repo.write("other", "1").commit();
    // Without this blob, only the cache can give the result.
    let object = format!(".git/objects/{}/{}", &old_blob[..2], &old_blob[2..40]);
    std::fs::remove_file(repo.dir.path().join(object)).unwrap();
    assert_eq!(blame(), first);
}

#[test]
fn blame_stops_at_the_boundary_of_a_shallow_clone() {
    let repo = Repo::new();
    let commits = [1, 2, 3].map(|lines| repo.write("f", numbered("shallow", lines)).commit());
    repo.write(".git/shallow", format!("{}\n", commits[1]));
    assert_eq!(check(&repo, "f", "")[0], commits[1].to_string());
}
