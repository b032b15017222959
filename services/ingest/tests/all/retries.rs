//! Files that are emitted although no branch moved, because they became readable or the size limit
//! changed.

use crate::support::{Fixture, Repo, eventually};
use ax_ingest::{Control, IngestService, Outcome, Worker};
use ax_model::{FileVersion, SkipReason};
use std::{
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};
use tokio_util::sync::CancellationToken;

/// Returns the loose blobs of HEAD, each with a path to hide it at.
fn blobs(repo: &Repo) -> Vec<(PathBuf, PathBuf)> {
    let listed = repo.git(&["ls-tree", "-r", "HEAD"]);
    let ids = listed.lines().map(|line| line.split_whitespace().nth(2).unwrap().to_owned());
    let mut files: Vec<_> = ids.map(|id| repo.loose(&id)).collect();
    files.sort();
    files.dedup();
    files.into_iter().map(|file| (file.clone(), file.with_extension("hidden"))).collect()
}

fn hide(blobs: &[(PathBuf, PathBuf)]) {
    blobs.iter().for_each(|(file, hidden)| std::fs::rename(file, hidden).unwrap());
}

fn put_back(blobs: &[(PathBuf, PathBuf)]) {
    blobs.iter().for_each(|(file, hidden)| std::fs::rename(hidden, file).unwrap());
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_file_is_indexed() {
    let repo = Repo::new();
    for n in 0..30 {
        repo.write(&format!("d{}/f{n}", n % 3), format!("file {n}\n"));
    }
    repo.commit("one");
    let blobs = blobs(&repo);
    for half in [&blobs[..15], &blobs[15..], &blobs[..]] {
        let fixture = Fixture::new(repo.path());
        let mut worker = Worker::new(fixture.registration.clone()).unwrap();
        let control = Control::alone(&fixture.name(), &fixture.config);
        let mut step =
            async || worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
        hide(half);
        assert_eq!(step().await.totals.num_skipped, half.len() as u64);
        fixture.fold().check_totals(&fixture.name());
        assert_eq!(step().await.outcome, Outcome::UpToDate, "they are still away");
        put_back(&half[1..]);
        let report = step().await;
        assert_eq!((report.outcome, report.totals.num_skipped), (Outcome::Emitted, 1));
        fixture.fold().check_totals(&fixture.name());
        put_back(&half[..1]);
        assert_eq!(step().await.outcome, Outcome::Emitted);
        fixture.compare(&repo);
        assert_eq!(fixture.fold().info(&fixture.name()).unwrap().num_skipped, 0);
        assert_eq!(step().await.outcome, Outcome::UpToDate);
    }
}

/// Missing files are reported again after the coordination store has lost the report.
#[tokio::test(flavor = "multi_thread")]
async fn missing_files_are_reported_by_each_process() {
    let repo = Repo::new();
    repo.write("a", "1").write("b", "2").commit("one");
    hide(&blobs(&repo)[..1]);
    let fixture = Fixture::new(repo.path());
    fixture.sync().await; // and tells nobody
    fixture.records.register(fixture.registration.clone());
    let (service, _handle) = IngestService::new(fixture.deps.clone(), fixture.config.clone());
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(service.run(shutdown.clone()));
    eventually("it is told", async || {
        let said = fixture.records.progress("repo").unwrap_or_default();
        said.failure.starts_with("1 file cannot be read")
    })
    .await;
    shutdown.cancel();
    task.await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_files_beyond_the_listed_ones_are_indexed() {
    let repo = Repo::new();
    for n in 0..700 {
        repo.write(&format!("d{}/f{n}", n % 7), format!("file {n}\n"));
    }
    repo.commit("one");
    let blobs = blobs(&repo);
    let fixture = Fixture::new(repo.path());
    hide(&blobs);
    assert_eq!(fixture.sync().await.totals.num_skipped, 700);
    assert_eq!(fixture.sync().await.outcome, Outcome::UpToDate);
    put_back(&blobs);
    repo.write("another", "push").commit("two");
    fixture.sync().await;
    fixture.check(&repo).await;
    assert_eq!(fixture.fold().info(&fixture.name()).unwrap().num_skipped, 0);
    assert_eq!(fixture.sync().await.outcome, Outcome::UpToDate);
}

#[tokio::test(flavor = "multi_thread")]
async fn gradually_deleted_repository_recovers_when_restored() {
    let repo = Repo::new();
    for n in 0..20 {
        repo.write(&format!("f{n}"), format!("file {n}\n"));
    }
    repo.commit("one");
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    repo.write("f0", "changed").write("f1", "changed, too").commit("two");
    hide(&blobs(&repo));
    fixture.sync().await; // the objects are gone first
    std::fs::remove_file(repo.path().join(".git/HEAD")).unwrap();
    assert!(fixture.try_sync().await.unwrap_err().is_retryable());
    std::fs::write(repo.path().join(".git/HEAD"), "ref: refs/heads/main\n").unwrap();
    put_back(&hidden(&repo.path().join(".git/objects")));
    fixture.check(&repo).await;
    assert_eq!(fixture.fold().info(&fixture.name()).unwrap().num_skipped, 0);
}

fn hidden(objects: &Path) -> Vec<(PathBuf, PathBuf)> {
    let folders = std::fs::read_dir(objects).unwrap().map(|folder| folder.unwrap().path());
    let files = folders.filter(|folder| folder.is_dir()).flat_map(|folder| {
        std::fs::read_dir(folder).unwrap().map(|file| file.unwrap().path()).collect::<Vec<_>>()
    });
    let hidden = files.filter(|file| file.extension().is_some_and(|ext| ext == "hidden"));
    hidden.map(|file| (file.with_extension(""), file)).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a user other than root"] // Root can read every file.
async fn directory_file_is_indexed_once_it_becomes_readable() {
    assert!(!nix::unistd::geteuid().is_root(), "run this test as a user other than root");
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("f");
    std::fs::write(&file, "x").unwrap();
    std::fs::set_permissions(&file, PermissionsExt::from_mode(0o000)).unwrap();
    let fixture = Fixture::new(dir.path());
    fixture.sync().await;
    assert_eq!(fixture.fold().only(&fixture.name(), "f").1, Err(SkipReason::Unreadable));
    std::fs::set_permissions(&file, PermissionsExt::from_mode(0o600)).unwrap();
    fixture.sync().await;
    assert_eq!(fixture.fold().only(&fixture.name(), "f").1.unwrap(), "x");
}

/// A named pipe is unreadable for every user, including root.
#[tokio::test(flavor = "multi_thread")]
async fn named_pipe_is_indexed_after_it_becomes_a_regular_file() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("f");
    nix::unistd::mkfifo(&file, nix::sys::stat::Mode::S_IRUSR).unwrap();
    let fixture = Fixture::new(dir.path());
    fixture.sync().await;
    assert_eq!(fixture.fold().only(&fixture.name(), "f").1, Err(SkipReason::Unreadable));
    std::fs::remove_file(&file).unwrap();
    std::fs::write(&file, "x").unwrap();
    fixture.sync().await;
    assert_eq!(fixture.fold().only(&fixture.name(), "f").1.unwrap(), "x");
}

const SIZES: [usize; 6] = [10, 400, 500, 501, 900, 3000];

fn is_left_out(version: &FileVersion, max_file_bytes: u64) -> bool {
    version.num_bytes > max_file_bytes
}

/// Checks that each file is indexed or skipped according to the current size limit.
fn check_limit(fixture: &Fixture) {
    let fold = fixture.fold();
    let versions = fold.versions(&fixture.name());
    assert_eq!(versions.len(), SIZES.len());
    for version in versions.values().flatten() {
        let expected = is_left_out(version, fixture.config.max_file_bytes);
        assert_eq!(fold.text(version).is_err(), expected, "{version:?}");
    }
    fold.check_totals(&fixture.name());
}

#[tokio::test(flavor = "multi_thread")]
async fn changed_size_limit_adds_or_skips_the_affected_files() {
    let repo = Repo::new();
    for size in SIZES {
        repo.write(&format!("d/{size}"), "x".repeat(size));
    }
    repo.commit("one");
    let plain = tempfile::tempdir().unwrap();
    for size in SIZES {
        std::fs::write(plain.path().join(size.to_string()), "x".repeat(size)).unwrap();
    }
    for source in [repo.path(), plain.path()] {
        let mut fixture = Fixture::new(source);
        for (limit, num_emitted) in [(500, 6), (1000, 2), (1000, 0), (300, 4), (5000, 5)] {
            fixture.config.max_file_bytes = limit;
            let report = fixture.sync().await;
            assert_eq!(report.files_emitted, num_emitted, "{limit}");
            check_limit(&fixture);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn size_limit_can_be_reverted_after_a_failure() {
    let repo = Repo::new();
    for size in SIZES {
        repo.write(&format!("d/{size}"), "x".repeat(size));
    }
    repo.commit("one");
    for step in 0..4 {
        let mut fixture = Fixture::new(repo.path());
        fixture.config.max_file_bytes = 500;
        fixture.sync().await;
        fixture.config.max_file_bytes = 5000;
        fixture.log.fail_from(Some(step), true);
        let _ = fixture.try_sync().await; // the last step may be past the end
        fixture.log.fail_from(None, false);
        fixture.config.max_file_bytes = 500;
        fixture.sync().await;
        check_limit(&fixture);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_files_come_first_when_every_path_is_emitted() {
    let repo = Repo::new();
    for n in 0..400 {
        repo.write(&format!("d{}/f{n}", n % 7), format!("file {n}\n"));
    }
    repo.commit("one");
    let mut fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    let before = fixture.log.records().len();
    repo.write("d6/f6", "changed").write("zz/own", "new").commit("two");
    fixture.config.default_spread = 2; // which moves many of the others to another shard
    assert_eq!(fixture.check(&repo).await.files_emitted, 401);
    let paths: Vec<String> = fixture.log.records()[before..]
        .iter()
        .map(|(_, record)| ax_changes::codec::decode(record).unwrap().key.path)
        .collect();
    let last_own = paths.iter().rposition(|path| ["d6/f6", "zz/own"].contains(&path.as_str()));
    // The new files need not be the very first, because two readers emit their chunks concurrently.
    assert!(last_own.unwrap() < 100, "{last_own:?}");
}
