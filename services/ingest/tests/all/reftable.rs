//! Local repositories in git's reftable format.

use crate::support::{Fixture, Repo, eventually};
use ax_git::{source::GitRepo, watcher::Watcher};
use ax_model::Code;
use ax_proto::search::{HistoryPart, HistoryRequest};
use std::time::Duration;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs git 2.45 or newer"]
async fn reftable_repository_is_indexed_watched_and_has_history() {
    let repo = Repo::with_reftable();
    repo.write("a", "1").commit("one");
    repo.git(&["checkout", "-q", "-b", "topic"]);
    let on_topic = repo.write("a", "2").commit("two").git(&["rev-parse", "HEAD"]);
    repo.git(&["checkout", "-q", "main"]);
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    assert_eq!(fixture.fold().info(&fixture.name()).unwrap().default_branch, "main");

    let folders = GitRepo::open(repo.path(), "repo").unwrap().folders().clone();
    eventually("the fingerprint is stable", async || folders.fingerprint().is_some()).await;
    let (before, watcher) = (folders.fingerprint(), Watcher::new().unwrap());
    assert!(watcher.watch("repo", |renewal| folders.watch(renewal)));
    repo.write("b", "3").commit("three");
    tokio::time::timeout(Duration::from_secs(120), watcher.changed()).await.unwrap();
    assert_ne!(folders.fingerprint(), before);
    fixture.check(&repo).await;

    let request = HistoryRequest {
        repo: "repo".into(),
        path: "a".into(),
        commit: on_topic,
        part: HistoryPart::Text.into(),
        ..Default::default()
    };
    let (config, registration) = (&fixture.config, &fixture.registration);
    let read = || ax_git_service::read(&config.data_dir, registration, &request, &config.filter);
    assert_eq!(read().unwrap().text, "2");
    repo.git(&["tag", "-a", "-m", "release", "v1", "topic"]);
    repo.git(&["branch", "-D", "topic"]);
    fixture.check(&repo).await;
    assert_eq!(read().unwrap().text, "2");
    repo.git(&["tag", "-d", "v1"]);
    assert!(read().is_err(), "the commit is on no branch or tag");

    repo.write(".git/reftable/tables.list", "missing.ref\n");
    assert_eq!(fixture.try_sync().await.unwrap_err().code(), Code::RepositoryNotGit);
}

#[tokio::test(flavor = "multi_thread")]
async fn reftable_that_git_cannot_read_keeps_the_last_state() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    // These files mark the format. The configuration does not, so every version of git fails.
    repo.write(".git/HEAD", "ref: refs/heads/.invalid\n").write(".git/reftable/tables.list", "");
    let error = fixture.try_sync().await.unwrap_err();
    assert_eq!(error.code(), Code::RepositoryNotGit, "{error}");
    assert!(error.to_string().contains("git 2.45"), "{error}");
    assert!(fixture.fold().shown(&fixture.name()).contains_key("a"));
}
