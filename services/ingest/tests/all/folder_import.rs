//! The first import of a plain folder, which reads the files only as it emits them.

use crate::support::{Fixture, killed};
use ax_changes::codec;
use ax_ingest::Outcome;
use ax_model::ChangeBody;
use std::fs;
use tempfile::TempDir;

const NUM_FILES: usize = 12;

/// Creates a folder whose files need several batches.
fn folder() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("deep")).unwrap();
    for n in 0..NUM_FILES {
        fs::write(folder.path().join(format!("deep/f{n}")), format!("{n} ").repeat(200)).unwrap();
    }
    folder
}

/// Checks that the stream has the folder's files and totals, and that another step emits nothing.
async fn check_in_sync(fixture: &Fixture, folder: &TempDir, num_files: usize) {
    let (fold, name) = (fixture.fold(), fixture.name());
    fold.check_totals(&name);
    let versions = fold.versions(&name);
    assert_eq!(versions.len(), num_files);
    for (path, versions) in &versions {
        let expected = fs::read(folder.path().join(path)).unwrap();
        assert_eq!(fold.text(&versions[0]).unwrap().to_vec(), expected, "{path}");
    }
    assert_eq!(fixture.sync().await.outcome, Outcome::UpToDate);
}

#[tokio::test(flavor = "multi_thread")]
async fn import_recovers_from_a_kill_at_every_step() {
    for (last_lands, preview_above_files) in [(true, 100), (false, 100), (true, 5), (false, 5)] {
        for n in 0.. {
            let folder = folder();
            let mut fixture = Fixture::new(folder.path());
            fixture.config.preview_above_files = preview_above_files;
            let was_killed = killed(&fixture, n, last_lands).await;
            fs::write(folder.path().join("deep/f0"), "changed").unwrap();
            fs::remove_file(folder.path().join("deep/f1")).unwrap();
            fixture.sync().await;
            check_in_sync(&fixture, &folder, NUM_FILES - 1).await;
            for (_, record) in fixture.log.records() {
                let change = codec::decode(&record).unwrap();
                if matches!(change.body, ChangeBody::Delete) {
                    assert_eq!(change.key.path, "deep/f1");
                }
            }
            if !was_killed {
                assert!(n > 3, "intent, paths, the repository, checkpoint: {n}");
                break;
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn imported_folder_is_not_emitted_again_from_an_empty_data_directory() {
    let folder = folder();
    let fixture = Fixture::new(folder.path());
    assert_eq!(fixture.sync().await.files_emitted, NUM_FILES as u64);
    fs::remove_dir_all(&fixture.config.data_dir).unwrap();
    check_in_sync(&fixture, &folder, NUM_FILES).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn large_folder_is_previewed_without_a_repository_record() {
    let folder = folder();
    let mut fixture = Fixture::new(folder.path());
    fixture.config.preview_above_files = 5;
    fixture.sync().await;
    check_in_sync(&fixture, &folder, NUM_FILES).await;
    let records = fixture.log.records();
    let changes: Vec<_> =
        records.iter().map(|(_, record)| codec::decode(record).unwrap()).collect();
    let num_changes = |path: &str| changes.iter().filter(|change| change.key.path == path).count();
    assert_eq!((num_changes("deep/f0"), num_changes("deep/f1")), (2, 1));
    let is_record = |change: &&ax_model::Change| matches!(&change.body, ChangeBody::Repository(info) if !info.is_copy);
    assert_eq!(changes.iter().filter(is_record).count(), 1);
}
