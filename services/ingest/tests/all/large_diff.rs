//! Large diffs, whose first paths are emitted while the rest are still being counted.

use crate::support::{Fixture, Repo};
use ax_ingest::{Control, Worker};
use std::fs;

/// More paths than ingest counts before its first append.
const NUM_FILES: u64 = 6_000;

/// Adds a commit with many files. A walk visits the directory `a` last.
fn commit_many_files(repo: &Repo) {
    for n in 1..NUM_FILES {
        repo.write(&format!("d{}/f{n}", n % 10), "text");
    }
    repo.write("a/last", "last").commit("many");
}

#[tokio::test(flavor = "multi_thread")]
async fn first_paths_are_appended_before_the_last_tree_is_read() {
    let repo = Repo::new();
    commit_many_files(&repo);
    let last_tree = repo.loose(&repo.git(&["rev-parse", "HEAD:a"]));
    let hidden = last_tree.with_extension("hidden");
    fs::rename(&last_tree, &hidden).unwrap();
    let fixture = Fixture::new(repo.path());
    fixture.try_sync().await.unwrap_err();
    let num_records = fixture.log.records().len();
    assert!(num_records >= 5_000, "{num_records}");
    fixture.try_sync().await.unwrap_err();
    assert_eq!(fixture.log.records().len(), num_records, "a retry checks the trees first");

    fs::rename(&hidden, &last_tree).unwrap();
    fixture.sync().await;
    assert_eq!(fixture.fold().shown(&fixture.name()), repo.shown());
    fixture.fold().check_totals(&fixture.name());
}

#[tokio::test(flavor = "multi_thread")]
async fn progress_ends_with_the_total_of_the_whole_diff() {
    let repo = Repo::new();
    commit_many_files(&repo);
    let fixture = Fixture::new(repo.path());
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    let control = Control::alone(worker.name(), &fixture.config);
    let report = worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    let progress = control.progress.publish();
    assert_eq!([report.files_emitted, progress.files_done, progress.files_total], [NUM_FILES; 3]);
    assert_eq!(fixture.fold().shown(&fixture.name()), repo.shown());
}

#[tokio::test(flavor = "multi_thread")]
async fn repository_recovers_once_a_partly_emitted_oversized_tree_is_replaced() {
    let repo = Repo::new();
    repo.write("kept", "kept").commit("small");
    let mut fixture = Fixture::new(repo.path());
    fixture.config.max_entries = NUM_FILES - 100;
    fixture.check(&repo).await;
    commit_many_files(&repo);
    let error = fixture.try_sync().await.unwrap_err().to_string();
    assert!(error.contains("exceeds a limit"), "{error}");
    assert!(fixture.fold().shown(&fixture.name()).len() > 1, "the first paths were emitted");
    repo.git(&["reset", "-q", "--hard", "HEAD~1"]);
    fixture.check(&repo).await;
}
