//! Compares with `git log`.

use crate::support::{Repo, later, numbered};
use ax_history::{Describer, LogCursor};
use std::{ffi::OsStr, os::unix::ffi::OsStrExt};

/// Reads all pages, and returns one commit ID per line.
fn log(repo: &Repo, path: &[u8], page_size: usize) -> String {
    let (mut ids, mut next) = (String::new(), repo.head().to_string());
    while !next.is_empty() {
        let cursor = LogCursor::parse(&next, path).unwrap();
        let page =
            repo.read(|graph| ax_history::log(graph, cursor, path, page_size, later())).unwrap();
        ids.extend(page.0.iter().map(|commit| format!("{}\n", commit.id)));
        next = page.1;
    }
    ids
}

#[test]
fn log_equals_git_for_files_directories_and_the_repository() {
    for seed in 1..=3 {
        let repo = Repo::random(seed);
        repo.git("rm -rq dir/deep");
        repo.commit();
        repo.commit();
        for path in ["", "a.txt", "dir", "dir/deep", "dir/b.txt", "missing"] {
            let expected = repo.git(&format!("log --format=%H -- {path}"));
            for page_size in [2, 100] {
                assert_eq!(log(&repo, path.as_bytes(), page_size), expected, "{seed}: {path}");
            }
        }
    }
}

#[test]
fn log_follows_renames_across_pages() {
    let repo = Repo::new();
    for (lines, name) in (10..).zip([&b"first"[..], b"first", b"caf\xe9", b"caf\xe9", b"last"]) {
        repo.git("rm -q --ignore-unmatch *");
        repo.write(OsStr::from_bytes(name), numbered("text", lines)).commit();
        repo.commit();
    }
    let expected = repo.git("log --follow --format=%H -- last");
    assert_eq!(expected.lines().count(), 5);
    assert_eq!(log(&repo, b"last", 1), expected);
}

#[test]
fn commit_is_decoded_and_its_author_is_mapped() {
    let repo = Repo::new();
    repo.write(".mailmap", "Present <present@example.org> <FORMER@example.org>\r\n").commit();
    for (encoding, message) in
        [("ISO-8859-1", &b"Gr\xf6\xdfe\nmore\n\nbody"[..]), ("KOI8-R", b"\xed\xc9\xd2")]
    {
        repo.write(".git/message", message);
        repo.git(&format!(
            "-c i18n.commitEncoding={encoding} commit -q --allow-empty -F .git/message"
        ));
        let it = repo.read(|graph| Describer::new(graph).describe(repo.head()));
        assert_eq!(it.author, "Present");
        let ours =
            [it.author, it.email, it.date, ax_history::subject(&it.message), it.message].join("|");
        assert_eq!(ours, repo.git("log -1 --format=%aN|%aE|%as|%s|%B").trim());
    }
}

#[test]
fn divergence_equals_git() {
    let repo = Repo::random(5);
    let ids = |command: &str| -> Vec<gix::ObjectId> {
        repo.git(command).lines().map(|id| id.parse().unwrap()).collect()
    };
    let commits = ids("rev-list --all");
    for base in commits.iter().step_by(3) {
        for head in commits.iter().step_by(4) {
            let found = repo.read(|graph| ax_history::divergence(graph, *base, *head)).unwrap();
            assert_eq!(found.merge_base, ids(&format!("merge-base {base} {head}")).pop());
            assert_eq!(found.commits, ids(&format!("rev-list {base}..{head}")));
        }
    }
}

#[test]
fn zero_padded_directory_mode_is_not_a_change() {
    let repo = Repo::new();
    let first = repo.write("dir/a", "1").commit();
    let directory = hex::decode(repo.git("rev-parse HEAD:dir").trim()).unwrap();
    repo.write(".git/tree", [&b"040000 dir\0"[..], &directory].concat());
    let tree = repo.git("hash-object -w -t tree --literally .git/tree");
    let second = repo.git(&format!("commit-tree -p HEAD -m padded {tree}"));
    repo.git(&format!("update-ref HEAD {second}"));
    assert_eq!(log(&repo, b"dir", 10), format!("{first}\n"));
}
