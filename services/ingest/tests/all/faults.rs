//! Failures while reading or emitting a repository must neither lose files nor leave stale ones.

use crate::support::{Faults, Fixture, Fold, Gate, Repo, eventually, set, three_states};
use ax_ingest::{Outcome, memory::MemoryRecords, sync_once};
use ax_model::{Code, SkipReason};
use std::sync::{Arc, atomic::Ordering};

#[tokio::test(flavor = "multi_thread")]
async fn sync_recovers_from_a_failed_append_at_every_step() {
    let (repo, [a, b, c]) = three_states();
    for first_import in [true, false] {
        let mut num_failed = 0;
        for step in 0.. {
            let fixture = Fixture::new(repo.path());
            if !first_import {
                set(&repo, &a);
                fixture.sync().await;
            }
            set(&repo, &b);
            fixture.log.fail_from(Some(step), true);
            let failed = fixture.try_sync().await.is_err();
            fixture.log.fail_from(None, false);
            num_failed += usize::from(failed);
            // The replayed stream must match the branch, whether it stayed, advanced or was reset.
            for then in [&b, &c, &a] {
                set(&repo, then);
                fixture.sync().await;
                fixture.compare(&repo);
            }
            if !failed {
                break;
            }
        }
        assert!(num_failed > 3, "the emission has several appends");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn branch_reset_after_a_failure_is_synced() {
    let (repo, [a, b, _]) = three_states();
    for step in 1..6 {
        set(&repo, &a);
        let fixture = Fixture::new(repo.path());
        fixture.check(&repo).await;
        set(&repo, &b);
        fixture.log.fail_from(Some(step), true);
        fixture.try_sync().await.unwrap_err();
        fixture.log.fail_from(None, false);
        set(&repo, &a); // as the checkpoint has it, yet not as the stream has it
        assert_eq!(fixture.check(&repo).await.outcome, Outcome::Emitted);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn sync_recovers_from_a_failed_checkpoint_write_at_every_step() {
    let (repo, [a, b, c]) = three_states();
    for saves in 0..4 {
        let mut fixture = Fixture::new(repo.path());
        let flaky = Faults::of(&fixture.records, saves, false);
        fixture.deps.records = flaky.clone();
        set(&repo, &a);
        let first = fixture.try_sync().await;
        set(&repo, &b);
        let second = fixture.try_sync().await;
        assert!(first.is_err() || second.is_err(), "two emissions write four checkpoints");
        flaky.hook.saves_left.store(1000, Ordering::SeqCst);
        set(&repo, &c);
        fixture.check(&repo).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn late_writes_of_a_former_owner_are_repaired() {
    let (repo, [a, b, c]) = three_states();
    set(&repo, &a);
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;

    set(&repo, &b);
    let gated = Gate::before(fixture.deps.log.clone());
    let mut asleep = fixture.deps.clone();
    asleep.log = gated.clone();
    let (config, registration) = (fixture.config.clone(), fixture.registration.clone());
    let late = tokio::spawn(async move { sync_once(&asleep, &config, &registration).await });
    eventually("it sends", async || gated.hook.num_arrived.load(Ordering::SeqCst) > 0).await;

    set(&repo, &c);
    fixture.check(&repo).await; // another process takes over and ends

    gated.hook.permits.add_permits(1000); // the first one wakes, and its batches land on top
    let error = late.await.unwrap().unwrap_err();
    assert_eq!(error.code(), Code::LeaseLost);
    assert_ne!(fixture.fold().shown(&fixture.name()), repo.shown(), "old versions came back");
    assert_eq!(fixture.check(&repo).await.outcome, Outcome::Emitted);
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_blob_is_listed_and_other_files_are_indexed() {
    let repo = Repo::new();
    repo.write("good", "good\n").write("bad", "to be damaged\n").commit("one");
    let id = repo.git(&["rev-parse", "HEAD:bad"]);
    let other = repo.git(&["hash-object", "-w", "good"]);
    let loose = repo.loose(&id);
    let bytes = std::fs::read(&loose).unwrap();
    let mut perms = std::fs::metadata(&loose).unwrap().permissions();
    std::os::unix::fs::PermissionsExt::set_mode(&mut perms, 0o644);
    std::fs::set_permissions(&loose, perms).unwrap();
    for damage in ["garbage", "another object", "gone"] {
        match damage {
            "garbage" => std::fs::write(&loose, b"not zlib at all").unwrap(),
            "another object" => {
                std::fs::copy(repo.loose(&other), &loose).unwrap();
            }
            _ => std::fs::remove_file(&loose).unwrap(),
        }
        let fixture = Fixture::new(repo.path());
        fixture.sync().await;
        let fold = fixture.fold();
        assert_eq!(fold.only(&fixture.name(), "bad").1, Err(SkipReason::Unreadable), "{damage}");
        assert_eq!(fold.only(&fixture.name(), "good").1.unwrap(), "good\n");
        fold.check_totals(&fixture.name());
    }
    std::fs::write(&loose, bytes).unwrap();
    Fixture::new(repo.path()).check(&repo).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_tree_keeps_the_old_state() {
    let repo = Repo::new();
    repo.write("d/a", "1").commit("one");
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    let before = fixture.fold().shown(&fixture.name());
    repo.write("d/a", "2").write("e", "3").commit("two");
    let tree = repo.loose(&repo.git(&["rev-parse", "HEAD:d"]));
    let hidden = tree.with_extension("hidden");
    std::fs::rename(&tree, &hidden).unwrap();
    let appends = fixture.log.num_appends();
    assert_eq!(fixture.try_sync().await.unwrap_err().code(), Code::RepositoryCorrupt);
    assert_eq!(
        fixture.log.num_appends(),
        appends,
        "nothing is emitted of a state that is not whole"
    );
    assert_eq!(fixture.fold().shown(&fixture.name()), before);
    std::fs::rename(&hidden, &tree).unwrap();
    fixture.check(&repo).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sync_succeeds_after_git_prunes_the_last_emitted_commit() {
    let repo = Repo::new();
    repo.write("old/a", "1").write("both", "2").commit("one");
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    repo.git(&["checkout", "-q", "--orphan", "fresh"]);
    repo.git(&["rm", "-rfq", "--cached", "."]);
    std::fs::remove_dir_all(repo.path().join("old")).unwrap();
    repo.write("both", "2").write("new", "3").commit("two");
    repo.git(&["branch", "-q", "-M", "fresh", "main"]);
    repo.git(&["reflog", "expire", "--expire=now", "--all"]);
    repo.git(&["gc", "-q", "--prune=now"]);
    fixture.check(&repo).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_repository_recovers_when_it_reappears() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    let elsewhere = tempfile::tempdir().unwrap();
    let hidden = elsewhere.path().join("hidden");
    std::fs::rename(repo.path(), &hidden).unwrap();
    assert_eq!(fixture.try_sync().await.unwrap_err().code(), Code::RepositoryVanished);
    std::fs::rename(&hidden, repo.path()).unwrap();
    assert_eq!(fixture.check(&repo).await.outcome, Outcome::UpToDate);
    repo.write("b", "2").commit("two");
    fixture.check(&repo).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removed_repository_leaves_nothing() {
    let (repo, [a, b, _]) = three_states();
    for source_is_gone in [false, true] {
        set(&repo, &a);
        let mut fixture = Fixture::new(repo.path());
        fixture.check(&repo).await;
        set(&repo, &b);
        fixture.log.fail_from(Some(2), true);
        fixture.try_sync().await.unwrap_err(); // its changes are half in the stream
        fixture.log.fail_from(None, false);
        if source_is_gone {
            fixture.registration.source = "/does/not/exist".into();
        }
        fixture.registration.removed = true;
        fixture.records.register(fixture.registration.clone());
        assert_eq!(fixture.sync().await.outcome, Outcome::Removed);
        assert!(fixture.fold().versions(&fixture.name()).is_empty());
        assert!(fixture.fold().info(&fixture.name()).is_none());
        let records = &fixture.deps.records;
        assert!(records.registrations().await.unwrap().is_empty());
        let [left] = &records.orphans().await.unwrap()[..] else { panic!("no note of it") };
        assert!(left.removed_at_ms.is_some(), "nothing is left to be done");
        let deletions =
            fixture.log.records().iter().filter(|(_, record)| record.value.is_none()).count();
        assert_eq!(deletions > 30, !source_is_gone, "each known path is deleted by name, too");
    }
}

/// Files left by a lost checkpoint stay searchable during the import, instead of being deleted
/// first.
#[tokio::test(flavor = "multi_thread")]
async fn first_import_replaces_files_left_by_a_lost_checkpoint() {
    let repo = Repo::new();
    let mut fixture = Fixture::new(repo.path());
    for fails in [true, false] {
        repo.write("a", "1").write("left", "behind").commit("one");
        fixture.check(&repo).await;
        let second = || ax_model::now_ms() / 1000;
        let (imported, before) = (second(), fixture.log.records().len());
        // The takeover number is the current time, plus one after a failure.
        eventually("what comes has a greater one", async || second() > imported + 1).await;
        fixture.records = MemoryRecords::default();
        fixture.deps.records = Arc::new(fixture.records.clone());
        repo.git(&["rm", "-q", "left"]);
        repo.commit("two");
        if fails {
            fixture.log.fail_from(Some(0), false);
            fixture.try_sync().await.unwrap_err();
            fixture.log.fail_from(None, false);
        }
        fixture.check(&repo).await;
        let records = fixture.log.records();
        for end in before..=records.len() {
            let indexed = Fold::of(&records[..end], &fixture.blobs).versions(&fixture.name());
            assert!(indexed.contains_key("a"), "after {end} of {} records", records.len());
        }
    }
}
