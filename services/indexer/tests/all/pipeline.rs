//! Runs a real indexer on embedded backends. The published index must match the stream despite
//! faults.

use crate::support::{DEADLINE, Fixture, delete, faulty_world, put, put_content, set};
use anyhow::{Context, Result};
use ax_changes::NewRecord;
use ax_engine::MergePolicy;
use ax_model::{Content, ContentHash, Epoch, Offset, SkipReason, StoredBlob};
use ax_store::faults::{Fault, Op, Rule};
use bytes::Bytes;
use std::{collections::BTreeSet, time::Duration};

#[tokio::test(flavor = "multi_thread")]
async fn published_index_matches_the_stream() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let stop = fixture.start("a");
    let at = fixture.append(vec![put("x", "one"), put("y", "two")]).await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["x", "y"]));
    let at = fixture.append(vec![delete("x"), put("z", "three")]).await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["y", "z"]));
    stop.stop().await?;
    // Another process resumes where the first one stopped.
    fixture.assign("b", 2).await?;
    let _stop = fixture.start("b");
    let at = fixture.append(vec![put("x", "again"), delete("y")]).await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["x", "z"]));
    let chain = fixture.shard().history().await?;
    for pair in chain.windows(2) {
        let (before, after) = (&pair[0].manifest, &pair[1].manifest);
        assert!(before.applied.is_followed_by(&after.applied), "I3: {before:?} {after:?}");
        assert!(before.epoch <= after.epoch, "I4: {before:?} {after:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn merging_small_batches_preserves_the_documents() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let _stop = fixture.start("a");
    let mut at = Offset(0);
    for i in 0..20 {
        at = fixture
            .append(vec![put(&format!("f{i}"), "text"), delete(&format!("f{}", i / 2))])
            .await?;
        fixture.paths_at(at).await?;
    }
    let want: BTreeSet<String> = (10..20).map(|i| format!("f{i}")).collect();
    assert_eq!(fixture.paths_at(at).await?, want);
    ax_harness::eventually(DEADLINE, "merging", async || {
        let segments = fixture.shard().head().await?.context("a head")?.manifest.segments.len();
        anyhow::ensure!(segments < 12, "{segments} segments");
        Ok(())
    })
    .await?;
    assert_eq!(fixture.paths_at(at).await?, want);
    Ok(())
}

/// A hanging upload is reported, and does not prevent the indexer from shutting down.
#[tokio::test(flavor = "multi_thread")]
async fn hanging_store_is_reported_and_does_not_block_shutdown() -> Result<()> {
    let (mut fixture, faults) = faulty_world().await?;
    fixture.slow_after = Duration::from_millis(100);
    fixture.assign("a", 1).await?;
    let running = fixture.start("a");
    let at = fixture.append(vec![put("x", "one")]).await?;
    fixture.paths_at(at).await?;
    let hangs = Fault::Slow(Duration::from_secs(3600));
    faults.inject(Rule::always(Op::Create, "segments", hangs));
    let at = fixture.append(vec![put("y", "two")]).await?;
    let hint = fixture.until_hint("it is reported", |hint| !hint.failure.is_empty()).await?;
    assert!(hint.failure.starts_with("AX-S004: no response"), "{hint:?}");
    let _next = fixture.succeed(running, &faults, 2).await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["x", "y"]));
    fixture.until_hint("all is well again", |hint| hint.failure.is_empty()).await?;
    Ok(())
}

/// A worker that hangs outside an upload is reported too, with its current lag.
#[tokio::test(flavor = "multi_thread")]
async fn a_worker_that_hangs_is_reported() -> Result<()> {
    let (mut fixture, faults) = faulty_world().await?;
    fixture.stalled_after = Duration::from_millis(200);
    fixture.assign("a", 1).await?;
    let running = fixture.start("a");
    let at = fixture.append(vec![put("x", "one")]).await?;
    fixture.paths_at(at).await?;
    let hangs = Fault::Slow(Duration::from_secs(3600));
    faults.inject(Rule::always(Op::Replace, "quarantine", hangs));
    let malformed = NewRecord { value: Some("no change".into()), ..put("y", "two") };
    let at = fixture.append(vec![malformed, put("z", "three")]).await?;
    // On a busy machine the first change may have been reported, too.
    fixture
        .until_hint("it is reported", |hint| {
            hint.failure.starts_with("AX-S010: 2 changes are pending") && hint.lag == 2
        })
        .await?;
    let _next = fixture.succeed(running, &faults, 2).await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["x", "z"]));
    fixture.until_hint("all is well again", |hint| hint.failure.is_empty()).await?;
    Ok(())
}

/// Dead documents are removed from segments that are too large to merge.
#[tokio::test(flavor = "multi_thread")]
async fn dead_documents_are_expunged_from_segments_too_large_to_merge() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.merge = MergePolicy { floor_bytes: 1, max_bytes: 1, ..MergePolicy::default() };
    fixture.assign("a", 1).await?;
    let _stop = fixture.start("a");
    let files: Vec<String> = (0..8).map(|i| format!("f{i}")).collect();
    let all: BTreeSet<String> = files.iter().cloned().collect();
    let at = fixture.append(files.iter().map(|file| put(file, "one")).collect()).await?;
    assert_eq!(fixture.paths_at(at).await?, all);
    let at = fixture.append(files[..6].iter().map(|file| put(file, "two")).collect()).await?;
    assert_eq!(fixture.paths_at(at).await?, all);
    until_docs(&fixture, 8).await?;
    assert_eq!(fixture.paths_at(at).await?, all);
    let at = fixture.append(files.iter().map(|file| delete(file)).collect()).await?;
    assert_eq!(fixture.paths_at(at).await?, BTreeSet::new());
    until_docs(&fixture, 0).await?;
    let at = fixture.append(vec![put("f1", "three")]).await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["f1"]));
    Ok(())
}

/// Waits until the segments have the given number of documents, live or dead.
async fn until_docs(fixture: &Fixture, wanted: u64) -> Result<()> {
    let what = format!("{wanted} documents");
    fixture
        .until_head(&what, |manifest| {
            let found: u64 = manifest.segments.iter().map(|entry| entry.num_docs).sum();
            anyhow::ensure!(found == wanted, "{found}");
            Ok(())
        })
        .await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_segment_that_cannot_be_merged_stops_neither_changes_nor_other_merges() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.merge.fan_in = 4;
    fixture.assign("a", 1).await?;
    let running = fixture.start("a");
    let mut files = Vec::new();
    append_files(&fixture, &mut files, 3).await?;
    running.stop().await?;
    let lost = fixture.shard().head().await?.context("a head")?.manifest.segments[0].id.clone();
    let segments = fixture.folder.path().join("store/g1/s00000/segments");
    let (there, away) = (segments.join(format!("{lost}.seg")), segments.join("away"));
    std::fs::rename(&there, &away)?;

    fixture.assign("b", 2).await?;
    let _running = fixture.start("b");
    append_files(&fixture, &mut files, 12).await?;
    fixture
        .until_head("other merges", |manifest| {
            let ids: Vec<_> = manifest.segments.iter().map(|entry| &entry.id).collect();
            anyhow::ensure!(ids.contains(&&lost) && ids.len() < 10, "{ids:?}");
            Ok(())
        })
        .await?;
    let hint = fixture.until_hint("the hint", |hint| hint.epoch == 2).await?;
    assert_eq!(hint.failure, "", "the shard does not stand still");

    std::fs::rename(&away, &there)?;
    let link = fixture
        .until_head("its merge", |manifest| {
            let is_there = manifest.segments.iter().any(|entry| entry.id == lost);
            anyhow::ensure!(!is_there, "{:?}", manifest.segments);
            Ok(())
        })
        .await?;
    assert_eq!(fixture.paths_of(&link).await?, files.into_iter().collect());
    Ok(())
}

/// Appends files so that each becomes a separate segment.
async fn append_files(fixture: &Fixture, files: &mut Vec<String>, num: usize) -> Result<()> {
    for _ in 0..num {
        let file = format!("f{}", files.len());
        let at = fixture.append(vec![put(&file, "text")]).await?;
        files.push(file);
        fixture
            .until_head("the position", |manifest| {
                anyhow::ensure!(manifest.position() >= at, "{}", manifest.applied);
                Ok(())
            })
            .await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn poison_record_is_quarantined_and_indexing_continues() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let _stop = fixture.start("a");
    let mut broken = put("bad", "x");
    broken.value = Some(Bytes::from_static(b"\xff\xff\xff"));
    let at = fixture.append(vec![put("x", "one"), broken, put("y", "two")]).await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["x", "y"]));
    let (offsets, total) = fixture.shard().quarantined_offsets(10).await?;
    assert_eq!((offsets, total), (vec![Offset(1)], 1));
    let aside = fixture.shard().quarantined(Offset(1)).await?.context("it is set aside")?;
    assert_eq!(aside.code, "AX-C004");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn change_with_a_lost_blob_is_quarantined_and_indexed_after_recovery() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let _stop = fixture.start("a");
    let text = Bytes::from_static(b"a large text");
    let blob = StoredBlob { hash: ContentHash::of(&text).0, num_bytes: text.len() as u64 };
    let large = put_content("large", Content::Stored(blob));
    let at = fixture.append(vec![put("x", "one"), large.clone(), put("y", "two")]).await?;
    let skips = async |at| -> Result<Vec<(String, Option<SkipReason>)>> {
        let link = fixture
            .until_head("the position", |manifest| {
                anyhow::ensure!(manifest.position() >= at, "{}", manifest.applied);
                Ok(())
            })
            .await?;
        let docs = fixture.docs_of(&link).await?;
        Ok(docs.into_iter().map(|doc| (doc.key.path, doc.skip)).collect())
    };
    let fine = |path: &str| (path.to_owned(), None);
    let lost = ("large".to_owned(), Some(SkipReason::Unreadable));
    assert_eq!(skips(at).await?, [lost, fine("x"), fine("y")]);
    let aside = fixture.shard().quarantined(Offset(1)).await?.context("it is set aside")?;
    assert_eq!(aside.code, "AX-C007");
    assert!(aside.reason.contains("large"), "{}", aside.reason);
    assert_eq!(Some(&aside.value), large.value.as_ref(), "it can be replayed");

    fixture.store.put_blob(text).await?;
    let at = fixture.append(vec![large]).await?;
    assert_eq!(skips(at).await?, [fine("large"), fine("x"), fine("y")]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn superseded_writer_is_fenced_and_reports_it() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let _stop = fixture.start("a");
    let at = fixture.append(vec![put("x", "one")]).await?;
    fixture.paths_at(at).await?;
    fixture.shard().take_over(Epoch(5), "somebody else", 0).await?;
    fixture.append(vec![put("y", "two")]).await?;
    let hint = fixture.until_hint("the fence", |hint| hint.failure.starts_with("AX-S006")).await?;
    assert_eq!(hint.epoch, 5, "the coordinator learns of the newer epoch");
    let head = fixture.shard().head().await?.context("a head")?;
    assert_eq!(head.manifest.writer, "somebody else");
    assert_eq!(head.manifest.position(), at, "nothing was published after the fence");
    // With a higher epoch, the indexer resumes without losing anything.
    fixture.assign("a", 6).await?;
    assert_eq!(fixture.paths_at(Offset(at.0 + 1)).await?, set(&["x", "y"]));
    Ok(())
}
