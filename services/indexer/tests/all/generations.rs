//! Starting a second generation, and giving priority to the serving generation.

use crate::support::{DEADLINE, Fixture, SHARD, delete, faulty_world, put, set};
use anyhow::{Context, Result, ensure};
use ax_cluster::{
    Assignment, GenerationEntry, GenerationState, Generations, Published, Schema,
    replication::Replicator,
};
use ax_coordination::Expect;
use ax_engine::{Segment, Snapshot};
use ax_harness::eventually;
use ax_model::{Code, CodedError, Generation, Offset, ShardId, Tokenizer};
use ax_store::{Link, Quarantined, faults};
use std::{collections::BTreeSet, sync::Arc};

const SECOND: Generation = Generation(2);

async fn change<T>(
    fixture: &Fixture,
    change: impl Fn(&mut Generations) -> Result<T, CodedError>,
) -> Result<()> {
    Generations::update(&fixture.store, 1, change).await?;
    let replicator = Replicator::new(fixture.cluster.clone(), fixture.store.clone());
    Ok(replicator.reconcile_generations().await?)
}

async fn position(fixture: &Fixture) -> Result<Offset> {
    let head = fixture.sound.shard(SECOND, SHARD).head().await?;
    Ok(head.context("no manifest yet")?.manifest.position())
}

async fn reaches(fixture: &Fixture, wanted: Offset) -> Result<()> {
    eventually(DEADLINE, "the second generation reads on", async || {
        let found = position(fixture).await?;
        ensure!(found == wanted, "it is at {found}");
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_full_batch_or_a_switch_ends_the_head_start() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    (fixture.head_start, fixture.max_batch_records) = (10 * DEADLINE, 8);
    start_second(&fixture, GenerationEntry { shards: 1, ..Default::default() }).await?;
    fixture.assign("a", 1).await?;
    let full = fixture.append((0..8).map(|n| put(&format!("old{n}"), "text")).collect()).await?;
    let indexer = fixture.start("a");
    reaches(&fixture, full).await?;

    for path in ["one", "two", "three"] {
        let end = fixture.append(vec![put(path, "text")]).await?;
        fixture.paths_at(end).await?;
        assert_eq!(position(&fixture).await?, full);
    }
    let full = fixture.append((0..5).map(|n| put(&format!("new{n}"), "text")).collect()).await?;
    reaches(&fixture, full).await?;

    let end = fixture.append(vec![put("last", "text")]).await?;
    fixture.paths_at(end).await?;
    change(&fixture, |all| all.switch(SECOND, 1)).await?;
    reaches(&fixture, end).await?;
    indexer.stop().await
}

/// Adds the second generation, and assigns its shards to `a`.
async fn start_second(fixture: &Fixture, entry: GenerationEntry) -> Result<()> {
    let (state, job) = (GenerationState::Following.into(), "start".to_owned());
    let entry = GenerationEntry { state, job, ..entry };
    change(fixture, |all| all.add(entry.clone())).await?;
    for shard in 0..entry.shards {
        let assignment = Assignment { shard, indexer: "a".into(), epoch: 1, term: 1 };
        fixture.cluster.for_generation(SECOND).put(&assignment, Expect::Any, None).await?;
    }
    Ok(())
}

/// Waits until a shard of the second generation reaches `end`, and returns its head and contents.
async fn second_at(fixture: &Fixture, shard: u32, end: Offset) -> Result<(Arc<Link>, Snapshot)> {
    let store = fixture.sound.shard(SECOND, ShardId(shard));
    let head = eventually(DEADLINE, "the second generation catches up", async || {
        store.head().await?.filter(|head| head.manifest.position() == end).context("not yet")
    });
    let (head, mut segments) = (head.await?, Vec::new());
    for entry in &head.manifest.segments {
        let path = fixture.folder.path().join(format!("{}-{end}.check", entry.id));
        store.fetch_segment(entry, &path).await?;
        segments.push(Segment::open(&path)?);
    }
    Ok((head, Snapshot::new(segments)?))
}

#[tokio::test(flavor = "multi_thread")]
async fn new_shards_start_from_old_segments_and_resume_at_their_position() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.max_batch_records = 2; // from the stream, a shard would need a link for each two
    fixture.assign("a", 1).await?;
    let indexer = fixture.start("a");
    let mut changes: Vec<_> = "abcdefghijkl".chars().map(|c| put(&c.to_string(), "text")).collect();
    changes.push(delete("a"));
    let end = fixture.append(changes).await?;
    fixture.paths_at(end).await?;
    let set_aside = Quarantined {
        shard: SHARD,
        offset: Offset(3),
        log_id: "log".into(),
        code: Code::ChangeMalformed.to_string(),
        reason: "unreadable".into(),
        key: "key".into(),
        value: "value".into(),
        at_ms: 1,
    };
    fixture.shard().quarantine(&set_aside).await?;

    let schema = Some(Schema { format: 1, tokenizer: "cjk".into() });
    start_second(&fixture, GenerationEntry { shards: 2, source: 1, schema, ..Default::default() })
        .await?;
    for shard in 0..2 {
        let (head, _) = second_at(&fixture, shard, end).await?;
        assert!(head.version().0 <= 3, "a fence, the segments, and perhaps a merge: {head:?}");
    }
    assert_eq!(fixture.sound.shard(SECOND, SHARD).quarantined(Offset(3)).await?, Some(set_aside));

    let end = fixture.append(vec![delete("b"), put("m", "text")]).await?;
    let mut paths = Vec::new();
    for shard in 0..2 {
        let (_, served) = second_at(&fixture, shard, end).await?;
        assert!(served.segments().all(|segment| segment.tokenizer() == Tokenizer::Cjk));
        for doc in served.documents() {
            paths.push(doc?.key.path);
        }
    }
    assert_eq!(paths.len(), 11, "none is in both: {paths:?}");
    let wanted = set(&["c", "d", "e", "f", "g", "h", "i", "j", "k", "l", "m"]);
    assert_eq!(BTreeSet::from_iter(paths), wanted);
    indexer.stop().await
}

#[tokio::test(flavor = "multi_thread")]
async fn generation_of_a_newer_release_is_skipped_and_reported() -> Result<()> {
    for (format, tokenizer) in [(2, "code"), (1, "later")] {
        let fixture = Fixture::new().await?;
        let schema = Some(Schema { format, tokenizer: tokenizer.into() });
        start_second(&fixture, GenerationEntry { shards: 1, schema, ..Default::default() }).await?;
        let indexer = fixture.start("a");
        let hints = fixture.cluster.for_generation(SECOND);
        let hint = eventually(DEADLINE, "the shard says why it stands still", async || {
            hints.get::<Published>("00000").await?.context("no hint yet")
        });
        let failure = hint.await?.value.failure;
        assert!(failure.starts_with("AX-G003") && failure.contains(tokenizer), "{failure}");
        assert!(fixture.sound.shard(SECOND, SHARD).head().await?.is_none());
        indexer.stop().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_generation_start_is_retried_without_uploading_again() -> Result<()> {
    use faults::{Fault::Full, Op::Create, Rule};
    let (fixture, faults) = faulty_world().await?;
    fixture.assign("a", 1).await?;
    let end = fixture.append(vec![put("one", "text")]).await?;
    let indexer = fixture.start("a");
    fixture.paths_at(end).await?;
    faults.inject(Rule { skip: 1, times: 2, ..Rule::next(Create, "g2/s00000/manifests", Full) });
    faults.inject(Rule { skip: 1, ..Rule::always(Create, "g2/s00000/segments", Full) });
    start_second(&fixture, GenerationEntry { shards: 1, source: 1, ..Default::default() }).await?;
    assert_eq!(second_at(&fixture, 0, end).await?.1.stats().live_docs, 1);
    indexer.stop().await
}
