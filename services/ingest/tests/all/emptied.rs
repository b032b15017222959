//! A source that looks like an empty mount point keeps its index until an operator confirms the change.

use crate::support::{Fixture, Repo};
use ax_model::{Code, now_ms};
use std::{fs, path::Path};

fn num_files(fixture: &Fixture) -> usize {
    fixture.fold().versions(&fixture.name()).len()
}

/// Replaces the source with an empty directory, and checks that this is held back until it is confirmed.
async fn check_held_until_confirmed(mut fixture: Fixture, source: &Path) {
    fixture.sync().await;
    let elsewhere = fixture.dir.path().join("elsewhere");
    fs::rename(source, &elsewhere).unwrap();
    fs::create_dir(source).unwrap();
    assert_eq!(fixture.try_sync().await.unwrap_err().code(), Code::RepositoryEmptied);
    assert_eq!(num_files(&fixture), 2);

    fs::rename(&elsewhere, source).unwrap();
    assert_eq!(fixture.sync().await.files_emitted, 0, "the volume is back");

    fs::rename(source, &elsewhere).unwrap();
    fs::create_dir(source).unwrap();
    fixture.registration.removals_allowed_at_ms = now_ms() + 1;
    fixture.sync().await;
    assert_eq!(num_files(&fixture), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn git_repository_that_becomes_an_empty_directory_is_held_back() {
    let repo = Repo::new();
    repo.write("a", "1").write("b", "2").commit("one");
    check_held_until_confirmed(Fixture::new(repo.path()), repo.path()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn plain_folder_that_loses_all_files_is_held_back() {
    let folder = tempfile::tempdir().unwrap();
    for name in ["a", "b"] {
        fs::write(folder.path().join(name), name).unwrap();
    }
    check_held_until_confirmed(Fixture::new(folder.path()), folder.path()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn work_tree_that_loses_its_git_directory_is_held_back() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one").write("untracked", "2");
    let fixture = Fixture::new(repo.path());
    fixture.sync().await;
    fs::remove_dir_all(repo.path().join(".git")).unwrap();
    let error = fixture.try_sync().await.unwrap_err();
    assert!(error.to_string().contains("no longer a git repository"), "{error}");
    assert_eq!(num_files(&fixture), 1);
}
