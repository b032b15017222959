//! Rebuilding a shard while its old index is served: when a rebuild starts, and how the next owner
//! resumes it.

use crate::support::{DEADLINE, Fixture, delete, faulty_world, open_log, put, set};
use anyhow::{Context, Result, ensure};
use ax_changes::embedded::EmbeddedLog;
use ax_cluster::{IngestCheckpoint, Published, RebuildRequest, replication::Replicator};
use ax_coordination::Expect;
use ax_harness::eventually;
use ax_model::{Manifest, Offset, RebuildNumber, now_ms};
use ax_store::{
    Link, RebuildStart,
    faults::{Fault, Rule},
};
use std::{collections::BTreeSet, sync::Arc, time::Duration};

/// Checks that the retained manifests form a valid chain, and that a rebuild in progress never
/// changed the served index.
async fn sound_chain(fixture: &Fixture) -> Result<Vec<Link>> {
    let chain = fixture.shard().history().await?;
    for pair in chain.windows(2) {
        let (before, after) = (&pair[0].manifest, &pair[1].manifest);
        ensure!(before.epoch <= after.epoch, "I4: {before:?} {after:?}");
        if after.rebuild.is_some() {
            ensure!(before.segments == after.segments, "what is served stands still: {after:?}");
        }
    }
    Ok(chain)
}

fn rebuilds(chain: &[Link]) -> BTreeSet<RebuildNumber> {
    chain.iter().filter_map(|link| Some(link.manifest.rebuild.as_ref()?.number)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn requested_rebuild_runs_while_the_old_index_is_served() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.max_batch_records = 2;
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    let at = fixture.append(["a", "b", "c", "d", "e"].map(|path| put(path, "text")).into()).await?;
    let at = at.max(fixture.append(vec![delete("c")]).await?);
    ensure!(fixture.paths_at(at).await? == set(&["a", "b", "d", "e"]));
    let before = fixture.shard().head().await?.context("a head")?;
    fixture.request_rebuild(1).await?;
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["a", "b", "d", "e"]));
    let old: BTreeSet<_> = before.manifest.segments.iter().map(|entry| &entry.id).collect();
    let after = fixture.shard().head().await?.context("a head")?;
    let is_new = |id| !old.contains(id);
    ensure!(after.manifest.segments.iter().all(|entry| is_new(&entry.id)), "{after:?}");
    // Indexing continues, and neither this owner nor the next repeats the rebuild.
    let at = fixture.append(vec![put("f", "text")]).await?;
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["a", "b", "d", "e", "f"]));
    first.stop().await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    let at = fixture.append(vec![put("g", "text")]).await?;
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["a", "b", "d", "e", "f", "g"]));
    let chain = sound_chain(&fixture).await?;
    ensure!(rebuilds(&chain) == [RebuildNumber(1)].into(), "{:?}", rebuilds(&chain));
    Ok(())
}

/// A requested rebuild waits, and reports why, if it would drop documents that only the index still
/// has.
#[tokio::test(flavor = "multi_thread")]
async fn requested_rebuild_waits_for_lost_records() -> Result<()> {
    let fixture = Fixture::new().await?;
    let replicator = Replicator::new(fixture.cluster.clone(), fixture.store.clone());
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    let at = fixture.append(vec![put("x", "one")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x"]));
    let log_id = fixture.log.log_id().await?;
    let emitted = IngestCheckpoint { name: "r".into(), log_id, at_ms: 1, ..Default::default() };
    let lost = IngestCheckpoint { lost: true, ..emitted.clone() };
    let revision = replicator.save_checkpoint(lost, None).await?;
    fixture.request_rebuild(1).await?;
    let waits = |hint: &Published| hint.warning.contains("including `r`");
    fixture.until_hint("what it waits for", |hint| waits(hint) && hint.failure.is_empty()).await?;
    let at = fixture.append(vec![put("y", "two")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x", "y"]), "it reads on");
    let head = fixture.shard().head().await?.context("a head")?;
    ensure!(head.manifest.last_rebuild() == RebuildNumber(0), "{head:?}");
    replicator.save_checkpoint(emitted, revision).await?;
    first.stop().await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b"); // looks at once
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["x", "y"]));
    fixture.until_hint("all is well", |hint| hint.warning.is_empty()).await.map(drop)
}

/// A shard that the store has lost must not look complete while the stream lacks a repository.
#[tokio::test(flavor = "multi_thread")]
async fn repair_of_a_lost_shard_waits_for_a_repository_of_an_earlier_stream() -> Result<()> {
    let fixture = Fixture::new().await?;
    let replicator = Replicator::new(fixture.cluster.clone(), fixture.store.clone());
    let at = fixture.append(vec![put("x", "one")]).await?;
    let log_id = fixture.log.log_id().await?;
    let emitted = IngestCheckpoint { name: "r".into(), log_id, at_ms: 1, ..Default::default() };
    let earlier = IngestCheckpoint { log_id: "earlier".into(), ..emitted.clone() };
    let revision = replicator.save_checkpoint(earlier, None).await?;
    let reason = "AX-S012: the store was rolled back".to_owned();
    let repair = RebuildRequest { shard: 0, number: 1, at_ms: 1, reason };
    fixture.cluster.put(&repair, Expect::Any, None).await?;
    fixture.assign("a", 1).await?;
    let _indexer = fixture.start("a");

    fixture.until_hint("the repair waits", |hint| hint.failure.contains("including `r`")).await?;
    let head = fixture.shard().head().await?.context("a head")?;
    ensure!(head.manifest.last_rebuild() == RebuildNumber(0), "{head:?}");

    replicator.save_checkpoint(emitted, revision).await?;
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["x"]));
    Ok(())
}

/// A rebuild does not wait for records that the stream has lost.
#[tokio::test(flavor = "multi_thread")]
async fn a_rebuild_whose_target_was_lost_begins_again() -> Result<()> {
    let fixture = Fixture::new().await?;
    let at = fixture.append(vec![put("x", "one")]).await?;
    let link = fixture.shard().take_over(ax_model::Epoch(1), "a", now_ms()).await?;
    let start = RebuildStart {
        number: RebuildNumber(1),
        log_id: fixture.log.log_id().await?,
        from: Offset(0),
        target: Offset(at.0 + 5),
        reason: String::new(),
    };
    fixture.shard().publish(&link, link.begin_rebuild(start, now_ms())).await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    ensure!(fixture.paths_rebuilt(2, at).await? == set(&["x"]));
    Ok(())
}

/// The deletion of `x` is compacted before it is read, so resuming from the old position would
/// never delete `x`.
#[tokio::test(flavor = "multi_thread")]
async fn compacted_deletions_start_a_rebuild_automatically() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    let log = forgetful(&mut fixture).await?;
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    let at = fixture.append(vec![put("x", "one"), put("y", "two")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x", "y"]));
    first.stop().await?;
    let at = fixture.append(vec![delete("x"), put("z", "three")]).await?;
    let forgotten = log.compact(crate::support::SHARD, at).await?;
    ensure!(forgotten.num_tombstones == 1, "{forgotten:?}");
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["y", "z"]));
    let chain = sound_chain(&fixture).await?;
    let reasons = chain.iter().filter_map(|link| Some(&link.manifest.rebuild.as_ref()?.reason));
    ensure!(reasons.clone().count() > 0 && reasons.clone().all(|r| r.starts_with("AX-C002")));
    fixture
        .until_hint("nothing stands still", |hint| {
            hint.failure.is_empty() && hint.rebuilt == 1 && hint.rebuild.is_none()
        })
        .await?;
    Ok(())
}

/// Waits for the next second, so that a log opened afterwards has a different epoch.
async fn next_second() -> Result<()> {
    let before = now_ms() / 1000;
    eventually(DEADLINE, "another second", async || {
        ensure!(now_ms() / 1000 > before, "not yet");
        Ok(())
    })
    .await
}

/// Gives the fixture a stream whose compaction drops deletions immediately.
async fn forgetful(fixture: &mut Fixture) -> Result<Arc<EmbeddedLog>> {
    let folder = tempfile::tempdir()?;
    let log = open_log(&folder, Duration::ZERO).await?;
    fixture.log = log.clone();
    fixture.keep.push(folder);
    Ok(log)
}

/// The shard recovers from a recreated stream without an operator's command.
#[tokio::test(flavor = "multi_thread")]
async fn recreated_stream_is_indexed_once_ingest_has_filled_it() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    let replicator = Replicator::new(fixture.cluster.clone(), fixture.store.clone());
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    let at = fixture.append(vec![put("x", "one"), put("y", "two")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x", "y"]));
    let checkpoint =
        |log_id| IngestCheckpoint { name: "r".into(), log_id, at_ms: 1, ..Default::default() };
    let old = replicator.save_checkpoint(checkpoint(fixture.log.log_id().await?), None).await?;
    first.stop().await?;
    forgetful(&mut fixture).await?;
    fixture.append(vec![put("x", "one")]).await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    let waits = "1 of 1 repositories have not been re-emitted yet, including `r`";
    fixture.until_hint("what it waits for", |hint| hint.failure.ends_with(waits)).await?;
    let head = fixture.shard().head().await?.context("a head")?;
    ensure!(fixture.paths_of(&head).await? == set(&["x", "y"]), "it is served as it was");
    let at = fixture.append(vec![put("z", "three")]).await?;
    replicator.save_checkpoint(checkpoint(fixture.log.log_id().await?), old).await?;
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["x", "z"]));
    fixture.until_hint("it goes on", |hint| hint.failure.is_empty()).await?;
    sound_chain(&fixture).await.map(drop)
}

/// After the log is restored from a copy, the shard reads from the truncation point, even if the
/// log has grown past the shard's position.
#[tokio::test(flavor = "multi_thread")]
async fn restored_stream_is_read_from_the_truncation_point() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    fixture.append(vec![put("kept", "0")]).await?;
    let copy = tempfile::tempdir()?;
    std::fs::copy(fixture.folder.path().join("log"), copy.path().join("log"))?;
    let at = fixture.append(["x", "y", "z"].map(|path| put(path, "lost")).into()).await?;
    ensure!(fixture.paths_at(at).await? == set(&["kept", "x", "y", "z"]));
    first.stop().await?;
    next_second().await?;
    fixture.log = open_log(&copy, Duration::from_secs(3600)).await?;
    fixture.keep.push(copy);
    let again = ["1", "2", "3", "4", "5"].map(|path| put(path, "new"));
    let at = fixture.append(again.into()).await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    eventually(DEADLINE, "everything is there", async || {
        let paths = fixture.paths_at(at).await?;
        ensure!(paths == set(&["1", "2", "3", "4", "5", "kept", "x", "y", "z"]), "{paths:?}");
        Ok(())
    })
    .await?;
    sound_chain(&fixture).await.map(drop)
}

/// Without ingest's checkpoints, the indexer cannot know which repositories must be emitted again.
#[tokio::test(flavor = "multi_thread")]
async fn recreated_stream_without_ingest_waits_for_an_operator() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    let at = fixture.append(vec![put("x", "one"), put("y", "two"), put("w", "0")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["w", "x", "y"]));
    first.stop().await?;
    forgetful(&mut fixture).await?; // another file, and so another identity
    let at = fixture.append(vec![put("x", "one"), put("z", "three")]).await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    let hint = fixture.until_hint("why", |hint| hint.failure.starts_with("AX-C001")).await?;
    ensure!(hint.rebuild.is_none() && hint.rebuilt == 0, "{hint:?}");
    let head = fixture.shard().head().await?.context("a head")?;
    ensure!(fixture.paths_of(&head).await? == set(&["w", "x", "y"]), "it is served as it was");
    fixture.request_rebuild(1).await?;
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["x", "z"]));
    let head = fixture.shard().head().await?.context("a head")?;
    ensure!(head.manifest.log_id == fixture.log.log_id().await?, "{head:?}");
    let at = fixture.append(vec![put("v", "four")]).await?;
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["v", "x", "z"]));
    fixture.until_hint("it goes on", |hint| hint.failure.is_empty()).await?;
    sound_chain(&fixture).await.map(drop)
}

/// A rebuild request that predates a data loss does not authorise dropping the lost documents.
#[tokio::test(flavor = "multi_thread")]
async fn request_that_predates_a_loss_does_not_authorise_dropping_documents() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    let at = fixture.append(vec![put("x", "one"), put("y", "two")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x", "y"]));
    first.stop().await?;
    fixture.request_rebuild(1).await?;
    forgetful(&mut fixture).await?;
    let at = fixture.append(vec![put("x", "one")]).await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    fixture.until_hint("why", |hint| hint.failure.starts_with("AX-C001")).await?;
    let head = fixture.shard().head().await?.context("a head")?;
    ensure!(fixture.paths_of(&head).await? == set(&["x", "y"]), "it is served as it was");
    fixture.request_rebuild(2).await?;
    ensure!(fixture.paths_rebuilt(2, at).await? == set(&["x"]));
    sound_chain(&fixture).await.map(drop)
}

/// If the stream is recreated during a rebuild, records of the two streams are never mixed, and a
/// later request restarts the rebuild. The new stream is not mistaken for a truncated old one.
#[tokio::test(flavor = "multi_thread")]
async fn next_request_restarts_a_rebuild_whose_stream_was_recreated() -> Result<()> {
    let (mut fixture, faults) = faulty_world().await?;
    fixture.max_batch_records = 1;
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    let at = fixture.append(["x", "y", "z"].map(|path| put(path, "old")).into()).await?;
    fixture.paths_at(at).await?;
    // The indexer is killed after the rebuild has made some progress.
    let publications = Rule::next(ax_store::faults::Op::Create, "manifests", Fault::DieAfter);
    faults.inject(Rule { skip: 1, ..publications });
    fixture.request_rebuild(1).await?;
    eventually(DEADLINE, "it dies", async || {
        ensure!(faults.is_dead(), "not yet");
        Ok(())
    })
    .await?;
    first.stop().await?;
    faults.heal();
    let head = fixture.shard().head().await?.context("a head")?;
    ensure!(head.manifest.rebuild.as_ref().is_some_and(|r| !r.segments.is_empty()), "{head:?}");
    next_second().await?; // the epochs of this log are seconds
    forgetful(&mut fixture).await?;
    let at = fixture.append(["p", "q", "r", "s"].map(|path| put(path, "new")).into()).await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    fixture.until_hint("why", |hint| hint.failure.starts_with("AX-C001")).await?;
    fixture.request_rebuild(2).await?;
    ensure!(fixture.paths_rebuilt(2, at).await? == set(&["p", "q", "r", "s"]));
    sound_chain(&fixture).await.map(drop)
}

/// Checks I5 by killing the owner before and after each store call of a rebuild. The next owner
/// must finish the same rebuild, so that the request is fulfilled once.
#[tokio::test(flavor = "multi_thread")]
async fn next_owner_finishes_a_rebuild_after_a_kill_at_any_call() -> Result<()> {
    let (mut fixture, faults) = faulty_world().await?;
    fixture.max_batch_records = 2;
    let (mut epoch, mut number) = (1, 0);
    fixture.assign("owner-1", epoch).await?;
    let mut running = fixture.start("owner-1");
    let records = ["a", "b", "c", "d"].map(|path| put(path, "text"));
    let at = fixture.append(records.into_iter().chain([delete("b")]).collect()).await?;
    let wanted = set(&["a", "c", "d"]);
    ensure!(fixture.paths_at(at).await? == wanted);
    for fault in [Fault::DieBefore, Fault::DieAfter] {
        for call in 0.. {
            number += 1;
            faults.inject(Rule::nth(call, fault));
            fixture.request_rebuild(number).await?;
            let shard = fixture.shard();
            eventually(DEADLINE, "it dies, or is done", async || {
                let head = shard.head().await?.context("a head")?;
                ensure!(faults.is_dead() || is_done(&head.manifest, number), "not yet");
                Ok(())
            })
            .await?;
            let survived = !faults.is_dead();
            epoch += 1;
            running = fixture.succeed(running, &faults, epoch).await?;
            let paths = fixture.paths_rebuilt(number, at).await;
            let paths = paths.with_context(|| format!("{fault:?} at call {call}"))?;
            ensure!(paths == wanted, "{fault:?} at call {call}: {paths:?}");
            if survived {
                ensure!(call > 10, "a rebuild makes more than {call} calls");
                break;
            }
        }
    }
    let chain = sound_chain(&fixture).await?;
    let begun = rebuilds(&chain);
    ensure!(begun == (1..=number).map(RebuildNumber).collect(), "each once: {begun:?}");
    ensure!(begins(&chain) == number as usize, "no owner began one anew");
    running.stop().await
}

fn is_done(manifest: &Manifest, number: u64) -> bool {
    manifest.rebuilt == RebuildNumber(number) && manifest.position() > Offset(0)
}

/// Counts the manifests that start a rebuild.
fn begins(chain: &[Link]) -> usize {
    let number = |link: &Link| link.manifest.rebuild.as_ref().map(|rebuild| rebuild.number);
    let begins =
        |pair: &&[Link]| number(&pair[1]).is_some() && number(&pair[0]) != number(&pair[1]);
    chain.windows(2).filter(begins).count()
}
