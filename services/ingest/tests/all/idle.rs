//! Idle repositories are cheap to follow, and their changes are still detected promptly.

use crate::support::{Fixture, Repo, eventually};
use ax_git::source::{GitRepo, Source};
use ax_ingest::{Control, IngestService, Outcome, Worker};
use ax_proto::cluster::{IngestCheckpoint, Registration};
use std::{path::Path, time::Duration};
use tokio_util::sync::CancellationToken;

/// An idle repository is polled less often.
#[tokio::test(flavor = "multi_thread")]
async fn idle_repository_is_polled_less_often() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let folder = tempfile::tempdir().unwrap();
    std::fs::create_dir(folder.path().join("d")).unwrap();
    std::fs::write(folder.path().join("d/b"), "1").unwrap();
    let mut fixture = Fixture::new(repo.path());
    let short = Duration::from_millis(20);
    (fixture.config.local_poll, fixture.config.remote_poll) = (short, short);
    let (service, _handle) = IngestService::new(fixture.deps.clone(), fixture.config.clone());
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(service.run(shutdown.clone()));
    let register = |name: &str, source: String| {
        let registration = Registration { name: name.into(), source, ..Default::default() };
        fixture.records.register(registration);
    };
    let path = |path: &Path| path.display().to_string();
    register("repo", path(repo.path()));
    register("folder", path(folder.path()));
    register("remote", format!("file://{}", repo.path().display())); // nobody tells of that one

    let looks = |name: &str| fixture.records.num_looks(name);
    let rounds = async |num: u64| {
        let before = looks("remote");
        eventually("looks at a remote", async || looks("remote") > before + num).await;
    };
    let shown = |name: &str| {
        let name = ax_model::RepoName::new(name).unwrap();
        fixture.fold().versions(&name).len()
    };
    eventually("the import", async || {
        ["repo", "folder", "remote"].iter().all(|name| shown(name) == 1)
    })
    .await;
    rounds(10).await; // what follows an import: another look, as files may have been written meanwhile
    let before = (looks("repo"), looks("folder"));
    rounds(40).await;
    let after = (looks("repo"), looks("folder"));
    assert!(after.0 < before.0 + 10 && after.1 < before.1 + 10, "{before:?} {after:?}");

    repo.write("b", "2").commit("two");
    std::fs::write(folder.path().join("d/c"), "2").unwrap();
    eventually("the changes", async || shown("repo") == 2 && shown("folder") == 2).await;
    shutdown.cancel();
    task.await.unwrap();
}

/// A full check does not open an unchanged repository, because opening dominates the cost of the
/// check.
#[tokio::test(flavor = "multi_thread")]
async fn unchanged_repository_is_not_opened() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let fixture = Fixture::new(repo.path());
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    let mut control = Control::alone(&fixture.name(), &fixture.config);
    control.trust_for = Duration::ZERO; // so that each look is a thorough one
    let mut step = async || {
        let report = worker.step(&fixture.deps, &fixture.config, &control).await;
        report.map(|report| report.outcome)
    };
    let folders = GitRepo::open(repo.path(), "repo").unwrap().folders().clone();
    eventually("its files are old enough to tell", async || folders.fingerprint().is_some()).await;
    assert_eq!(step().await.unwrap(), Outcome::Emitted);

    let [objects, hidden] = ["objects", "hidden"].map(|name| repo.path().join(".git").join(name));
    std::fs::rename(&objects, &hidden).unwrap();
    assert!(
        Source::open(
            &fixture.config.source_config(),
            &fixture.name(),
            &fixture.registration.source
        )
        .is_err()
    );
    for _ in 0..3 {
        assert_eq!(step().await.unwrap(), Outcome::UpToDate);
    }
    std::fs::rename(&hidden, &objects).unwrap();

    let stored = fixture.deps.records.load(&fixture.name()).await.unwrap().unwrap();
    let lost = IngestCheckpoint { lost: true, ..stored.value };
    fixture.deps.records.save(lost, Some(stored.revision)).await.unwrap();
    assert_eq!(step().await.unwrap(), Outcome::Emitted, "others changed the checkpoint");
    assert_eq!(step().await.unwrap(), Outcome::UpToDate);
    repo.write("a", "2").commit("two");
    assert_eq!(step().await.unwrap(), Outcome::Emitted);
    fixture.compare(&repo);
}

/// The first scan has cold caches, so its duration would delay the next scan too much.
#[tokio::test(flavor = "multi_thread")]
async fn duration_of_the_first_scan_is_not_recorded() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let fixture = Fixture::new(repo.path());
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    let control = Control::alone(&fixture.name(), &fixture.config);
    worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    assert_eq!(worker.scan_duration(), Duration::ZERO);
    worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    assert!(worker.scan_duration() > Duration::ZERO);
}
