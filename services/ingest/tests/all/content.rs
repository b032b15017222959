//! All features apply exclusions, filters and purges by the same rules.

use crate::{
    history::{id, read},
    history_search::{paths, request},
    support::{Fixture, Repo},
};
use ax_content::{Filtered, TextFilter};
use ax_model::{CodedError, SkipReason};
use ax_proto::{
    cluster::{PurgeStart, PurgedContent, PurgedPath},
    search::{FileDiff, HistoryPart, HistoryRequest, OmissionReason},
};
use bytes::Bytes;
use std::sync::Arc;

const PURGED_AT: i64 = 1_700_000_000;
const BEFORE: i64 = PURGED_AT - 60;
const AFTER: i64 = PURGED_AT + 60;

/// Purges the path `key`, with a record that has only the fields of the first release.
fn purged(repo: &Repo) -> Fixture {
    let mut fixture = Fixture::new(repo.path());
    let paths = vec![PurgedPath { path: "key".into(), ..Default::default() }];
    fixture.registration.purged =
        Some(PurgedContent { paths, at_ms: PURGED_AT * 1000, ..Default::default() });
    fixture
}

fn at_head(repo: &Repo, path: &str) -> HistoryRequest {
    HistoryRequest { commit: id(repo, "HEAD"), path: path.into(), ..Default::default() }
}

fn is_shown(fixture: &Fixture, repo: &Repo) -> bool {
    let [text, blame] = [HistoryPart::Text, HistoryPart::Blame]
        .map(|part| read(fixture, part, at_head(repo, "key")).is_ok());
    assert_eq!(text, blame);
    text
}

/// Checks whether a monitor for `word` matches a commit on `branches`.
fn matches(fixture: &Fixture, repo: &Repo, word: &str, commit: &str, branches: &[&str]) -> bool {
    let heads = branches.iter().map(ToString::to_string).collect();
    let request = HistoryRequest {
        commit: id(repo, commit),
        heads,
        ..request(repo, &format!("type:diff {word}"), 10)
    };
    !read(fixture, HistoryPart::Matches, request).unwrap().scan.unwrap().files.is_empty()
}

fn diff(fixture: &Fixture, repo: &Repo, path: &str) -> FileDiff {
    read(fixture, HistoryPart::Diff, at_head(repo, path)).unwrap().diff.unwrap().files.remove(0)
}

#[tokio::test]
async fn purged_path_has_only_its_later_versions() {
    let repo = Repo::new();
    let fixture = purged(&repo);
    assert!(!is_shown(&fixture, repo.write("key", "secret\n").commit_at([BEFORE; 2])));
    assert!(!is_shown(&fixture, repo.commit_at([AFTER; 2])), "inherited");
    assert!(
        !is_shown(&fixture, repo.write("key", "secret 2\n").commit_at([BEFORE, AFTER])),
        "rebased"
    );
    assert!(
        !is_shown(&fixture, repo.write("key", "secret 3\n").commit_at([4_000_000_000; 2])),
        "future"
    );

    assert!(is_shown(&fixture, repo.write("key", "clean\n").commit_at([AFTER; 2])));
    assert!(matches(&fixture, &repo, "clean", "HEAD", &["main"]));
    assert!(!matches(&fixture, &repo, "secret", "HEAD", &["main"]));
    assert_eq!(diff(&fixture, &repo, "key").omission(), OmissionReason::Purged);
    assert_eq!(paths(&fixture, &repo, "secret"), [""; 0]);

    assert!(is_shown(&fixture, repo.commit_at([BEFORE, AFTER])), "an unrelated rebased commit");
    repo.write("key", "newest\n").commit_at([AFTER; 2]);
    assert_eq!(paths(&fixture, &repo, "clean"), ["key"]);
    assert_eq!(diff(&fixture, &repo, "key").hunks[0].lines, ["-clean", "+newest"]);
}

#[tokio::test]
async fn commit_that_was_indexed_before_a_purge_is_withheld_despite_its_date() {
    let repo = Repo::new();
    repo.write("key", "secret\n").commit_at([AFTER; 2]).write("key", "").commit_at([BEFORE; 2]);
    let mut fixture = purged(&repo);
    let start = PurgeStart { at_ms: PURGED_AT * 1000, heads: vec![id(&repo, "HEAD")] };
    fixture.registration.purged.as_mut().unwrap().starts.push(start);
    repo.git(&["checkout", "-q", "HEAD~"]);
    assert!(!is_shown(&fixture, &repo));
}

#[tokio::test]
async fn version_with_an_old_date_that_is_pushed_after_a_purge_is_reported() {
    let repo = Repo::new();
    let mut fixture = purged(repo.write("key", "secret\n").commit_at([BEFORE; 2]));
    let start = PurgeStart { at_ms: PURGED_AT * 1000, heads: vec![id(&repo, "HEAD")] };
    fixture.registration.purged.as_mut().unwrap().starts.push(start);
    let reason =
        |repo| read(&fixture, HistoryPart::Text, at_head(repo, "key")).unwrap_err().message;
    assert!(reason(repo.commit_at([BEFORE; 2])).ends_with("was purged"), "inherited");
    assert!(
        reason(repo.write("key", "late\n").commit_at([BEFORE; 2])).contains("may have been purged")
    );
}

#[tokio::test]
async fn commit_uses_the_ignore_files_of_its_branches() {
    let repo = Repo::new();
    repo.commit("one").commit("two").git(&["checkout", "-qb", "topic"]);
    repo.write("data", "row\n").commit("three").git(&["branch", "plain"]);
    repo.write(".axignore", "other\rdata\r").commit("four").git(&["checkout", "-q", "main"]);
    let fixture = Fixture::new(repo.path());
    assert!(!matches(&fixture, &repo, "row", "plain", &["topic"]));
    assert!(matches(&fixture, &repo, "row", "plain", &["plain", "topic"]));
}

#[tokio::test]
async fn excluded_file_is_shown_and_marked() {
    let repo = Repo::new();
    repo.write(".axignore", "data\n").write("data", "row\n").write("code", "row\n").commit("one");
    let fixture = Fixture::new(repo.path());
    for (path, is_excluded) in [("data", true), ("code", false)] {
        let text = read(&fixture, HistoryPart::Text, at_head(&repo, path)).unwrap();
        assert_eq!((&text.text[..], text.is_excluded), (&b"row\n"[..], is_excluded));
        let file = diff(&fixture, &repo, path);
        assert_eq!((file.num_added, file.is_excluded), (1, is_excluded));
    }
}

#[tokio::test]
async fn oldest_commit_of_a_shallow_clone_adds_no_lines() {
    let repo = Repo::new();
    repo.write("a", "word\n").commit("one").commit("two").commit("three");
    for (boundary, is_root) in [(id(&repo, "HEAD~2"), true), (id(&repo, "HEAD~"), false)] {
        std::fs::write(repo.path().join(".git/shallow"), format!("{boundary}\n")).unwrap();
        assert_eq!(
            matches(&Fixture::new(repo.path()), &repo, "word", &boundary, &["main"]),
            is_root
        );
    }
}

/// Redacts digits, and withholds the file `dropped`.
struct HideDigits;

impl TextFilter for HideDigits {
    fn stamp(&self) -> u64 {
        4
    }

    fn require_ready(&self) -> Result<(), CodedError> {
        Ok(())
    }

    fn apply(&self, _: &str, files: Vec<(String, Bytes)>) -> Result<Vec<Filtered>, CodedError> {
        let filter = |(path, text): (String, Bytes)| match path.as_str() {
            "dropped" => Err(SkipReason::Filtered),
            _ => Ok(String::from_utf8_lossy(&text).replace(char::is_numeric, "*").into()),
        };
        Ok(files.into_iter().map(filter).collect())
    }
}

#[tokio::test]
async fn diff_locates_redacted_additions_without_their_text() {
    let (repo, token) = (Repo::new(), |digits: &str| format!("ghp_{}\n", digits.repeat(12)));
    repo.write("replaced", format!("old 1\n{}", token("123"))).write("endings", "a 1\n");
    repo.write("dropped", "old\n").commit("one");
    repo.write("replaced", format!("old 1\n{}", token("456"))).write("endings", "a 1\r\n");
    repo.write("dropped", format!("old\na\nb\n{}", token("456"))).write("binary", "\0\0\0");
    repo.write("added", "plain\npin 456\n").commit("two");
    let mut fixture = Fixture::new(repo.path());
    fixture.config.filter.plugins = Some(Arc::new(HideDigits));
    for (path, reason, expected) in [
        ("replaced", OmissionReason::Redacted, &[(2, 1, "GitHub token")][..]),
        ("dropped", OmissionReason::Filtered, &[(2, 2, ""), (4, 1, "GitHub token")]),
        ("added", OmissionReason::Unspecified, &[(2, 1, "")]),
        ("endings", OmissionReason::SameText, &[]),
        ("binary", OmissionReason::NotText, &[]),
    ] {
        let file = diff(&fixture, &repo, path);
        let found: Vec<_> = file
            .redacted
            .iter()
            .map(|redaction| (redaction.line, redaction.num_lines, redaction.secret_kind.as_str()))
            .collect();
        assert_eq!((file.omission(), &found[..]), (reason, expected), "{path}");
        assert!(!format!("{file:?}").contains("456"), "{file:?}");
    }
}
