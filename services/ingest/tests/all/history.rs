//! History must not reveal purged or filtered text, dropped commits, or unindexed branches.

use crate::support::{Fixture, Repo};
use ax_content::{Filtered, TextFilter};
use ax_git_service::NUM_REFS_READ;
use ax_model::{CodedError, SkipReason};
use ax_proto::{
    cluster::{PurgedContent, PurgedPath},
    search::{HistoryPart, HistoryRequest, HistoryResponse},
};
use bytes::Bytes;
use std::sync::Arc;

pub fn read(
    fixture: &Fixture,
    part: HistoryPart,
    request: HistoryRequest,
) -> Result<HistoryResponse, CodedError> {
    let Fixture { config, registration, .. } = fixture;
    let request = HistoryRequest { repo: registration.name.clone(), part: part.into(), ..request };
    ax_git_service::read(&config.data_dir, registration, &request, &config.filter)
}

pub fn id(repo: &Repo, revision: &str) -> String {
    repo.git(&["rev-parse", revision]).trim().to_owned()
}

/// Returns the last two commits with their diffs, as text.
fn diffs(fixture: &Fixture, repo: &Repo) -> String {
    let request = |revision| HistoryRequest { commit: id(repo, revision), ..Default::default() };
    format!(
        "{:?}",
        ["HEAD~", "HEAD"]
            .map(|revision| read(fixture, HistoryPart::Diff, request(revision)).unwrap())
    )
    .replace("secret_kind", "kind") // the name of a field is not a leak
}

pub struct Redact;

impl TextFilter for Redact {
    fn stamp(&self) -> u64 {
        2
    }

    fn require_ready(&self) -> Result<(), CodedError> {
        Ok(())
    }

    fn apply(&self, _: &str, files: Vec<(String, Bytes)>) -> Result<Vec<Filtered>, CodedError> {
        let filter = |(path, text): (String, Bytes)| match path.as_str() {
            "dropped" => Err(SkipReason::FilterFailed),
            _ => Ok(String::from_utf8_lossy(&text).replace("secret", "******").into()),
        };
        Ok(files.into_iter().map(filter).collect())
    }
}

#[tokio::test]
async fn filters_apply_to_both_sides_of_a_diff_and_to_the_message() {
    let repo = Repo::new();
    repo.write("a", "old secret\n")
        .write("dropped", "private\n")
        .commit("one secret\n\ntwo secrets");
    repo.write("a", "new secret\n")
        .write("dropped", "")
        .commit(&format!("{}secret", "x".repeat(196)));
    let mut fixture = Fixture::new(repo.path());
    assert!(diffs(&fixture, &repo).contains("-private"));
    fixture.config.filter.plugins = Some(Arc::new(Redact));
    let request = HistoryRequest { commit: id(&repo, "HEAD"), ..Default::default() };
    let log = read(&fixture, HistoryPart::Log, request).unwrap();
    assert_eq!(log.commits[1].subject, "one ******");
    let shown = diffs(&fixture, &repo);
    assert!(!shown.contains("secr") && !shown.contains("private"), "{shown}");
    assert!(
        ["-old ******", "+new ******", "two ******s"].iter().all(|text| shown.contains(text)),
        "{shown}"
    );
}

#[tokio::test]
async fn purged_text_is_not_shown_as_removed_lines() {
    let (repo, filler) = (Repo::new(), "unchanged\n".repeat(5));
    repo.write("keys/a", format!("{filler}secret\n")).write("b", "secret\n").commit("one");
    repo.git(&["mv", "keys/a", "moved"]);
    repo.write("moved", filler).write("b", "clean\n").write("c", "visible\n").commit("two");
    let mut fixture = Fixture::new(repo.path());
    assert_eq!(diffs(&fixture, &repo).matches("secret").count(), 4);
    let paths = vec![PurgedPath { path: "keys".into(), ..Default::default() }];
    fixture.registration.purged = Some(PurgedContent {
        paths,
        blobs: vec![id(&repo, "HEAD~:b")],
        at_ms: ax_model::now_ms(),
        starts: Vec::new(),
    });
    let shown = diffs(&fixture, &repo);
    assert!(!shown.contains("secret") && shown.contains("+visible"), "{shown}");
}

#[tokio::test]
async fn unindexed_commit_needs_its_full_id_and_a_dropped_commit_is_refused() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one").write("a", "2").commit("two");
    repo.git(&["checkout", "-q", "-b", "other"]);
    repo.write("a", "3").commit("three").git(&["checkout", "-q", "main"]);
    let (fixture, main, other) = (Fixture::new(repo.path()), id(&repo, "main"), id(&repo, "other"));
    let ask = |part, commit: &str, base: &str| {
        let (commit, base, heads) = (commit.into(), base.into(), vec![main.clone()]);
        read(&fixture, part, HistoryRequest { commit, base, heads, ..Default::default() })
    };
    let resolve = |rev: &str| {
        ask(HistoryPart::Resolve, rev, "").unwrap().commits.pop().map(|commit| commit.id)
    };
    for suffix in ["", "^", "~1", "^0~"] {
        let revision = format!("{}{suffix}", &main[..7]);
        assert_eq!(resolve(&revision), Some(id(&repo, &revision)));
    }
    assert_eq!(resolve(&format!("{main}~2")), None);
    assert_eq!((resolve(&other[..12]), resolve(&other)), (None, Some(other.clone())));
    repo.git(&["tag", "v1", "other"]);
    assert_eq!(resolve(&other[..12]), Some(other.clone()), "a tag leads to it");
    repo.git(&["tag", "-d", "v1"]);

    let allowed =
        || [(&main, &other), (&other, &main)].map(|(a, b)| ask(HistoryPart::Diff, a, b).is_ok());
    assert_eq!(allowed(), [true; 2]);
    repo.git(&["branch", "-q", "-D", "other"]);
    assert_eq!(allowed(), [false; 2]);
}

#[tokio::test]
async fn requests_do_not_read_every_tag() {
    let repo = Repo::new();
    repo.commit("one").commit("two").git(&["checkout", "-q", "--detach"]);
    repo.commit("three").commit("four").git(&["tag", "release"]);
    repo.git(&["checkout", "-q", "main"]);
    for number in 0..20 {
        repo.git(&["tag", &format!("v{number}")]);
    }
    let (fixture, on_tag) = (Fixture::new(repo.path()), id(&repo, "release~"));
    let num_refs = |part, commit: &str| {
        NUM_REFS_READ.set(0);
        let request = HistoryRequest { commit: commit.into(), ..Default::default() };
        read(&fixture, part, request).ok().map(|_| NUM_REFS_READ.get())
    };
    assert!(num_refs(HistoryPart::Resolve, "release").unwrap() < 5);
    for revision in ["main", "main~", "release"] {
        assert_eq!(num_refs(HistoryPart::Diff, &id(&repo, revision)), Some(1), "{revision}");
    }
    assert!(num_refs(HistoryPart::Diff, &on_tag).is_some());
    assert_eq!(num_refs(HistoryPart::Diff, &on_tag), Some(1));
    repo.git(&["tag", "-f", "release", "main"]);
    assert_eq!(num_refs(HistoryPart::Diff, &on_tag), None, "the commit was dropped");
}
