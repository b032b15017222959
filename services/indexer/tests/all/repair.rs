//! An indexer repairs what the object store has lost or damaged.

use crate::support::{DEADLINE, Fixture, put, put_content, set};
use anyhow::{Context, Result, ensure};
use ax_cluster::{Overtaken, Published, replication::Replicator};
use ax_harness::eventually;
use ax_model::{Content, ContentHash, Offset, StoredBlob};
use bytes::Bytes;
use std::{fs, path::PathBuf, time::Duration};

/// A shard with the file `x`, whose indexer has stopped. Later indexers check the store.
async fn stopped_shard() -> Result<(Fixture, Offset)> {
    let mut fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let running = fixture.start("a");
    let at = fixture.append(vec![put("x", "one")]).await?;
    fixture.paths_at(at).await?;
    running.stop().await?;
    fixture.check_store_every = Duration::from_millis(100);
    fixture.assign("b", 2).await?;
    Ok((fixture, at))
}

fn stored(fixture: &Fixture, name: &str) -> PathBuf {
    fixture.folder.path().join("store/g1/s00000").join(name)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_corrupt_segment_is_replaced_with_the_copy_that_a_query_node_offers() -> Result<()> {
    let (fixture, at) = stopped_shard().await?;
    let shard = fixture.shard();
    let entry = shard.head().await?.context("a head")?.manifest.segments[0].clone();
    let copy = fixture.folder.path().join("copy");
    shard.fetch_segment(&entry, &copy).await?;
    let object = stored(&fixture, &format!("segments/{}.seg", entry.id));
    fs::write(&object, vec![0; fs::read(&object)?.len()])?;
    shard.offer_copy(&copy, &entry).await?;

    let _running = fixture.start("b");
    let offer = stored(&fixture, &format!("repairs/{}.seg", entry.id));
    eventually(DEADLINE, "the repair", async || {
        ensure!(!offer.exists() && shard.is_intact(&entry).await?);
        Ok(())
    })
    .await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["x"]));
    assert_eq!(shard.head().await?.context("a head")?.manifest.last_rebuild().0, 0);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_copy_is_not_used() -> Result<()> {
    let (fixture, at) = stopped_shard().await?;
    let entry = fixture.shard().head().await?.context("a head")?.manifest.segments[0].clone();
    let object = stored(&fixture, &format!("segments/{}.seg", entry.id));
    fs::remove_file(&object)?;
    fs::create_dir(stored(&fixture, "repairs"))?;
    let wrong = vec![0; entry.num_bytes as usize];
    fs::write(stored(&fixture, &format!("repairs/{}.seg", entry.id)), wrong)?;

    let _running = fixture.start("b");
    assert_eq!(fixture.paths_rebuilt(1, at).await?, set(&["x"]));
    assert!(!object.exists());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_requested_rebuild_names_the_damage_that_is_known() -> Result<()> {
    let (fixture, at) = stopped_shard().await?;
    let entry = fixture.shard().head().await?.context("a head")?.manifest.segments[0].clone();
    let object = stored(&fixture, &format!("segments/{}.seg", entry.id));
    fs::write(&object, vec![0; fs::read(&object)?.len()])?;
    let _running = fixture.start("b");
    let is_known = |hint: &Published| !hint.damaged_segments.is_empty() || hint.rebuilt > 0;
    fixture.until_hint("the damage", is_known).await?;
    fixture.request_rebuild(1).await?;

    fixture.paths_rebuilt(1, at).await?;
    let history = fixture.shard().history().await?;
    let rebuild = history.iter().find_map(|link| link.manifest.rebuild.as_ref());
    let reason = &rebuild.context("a rebuild")?.reason;
    assert!(reason.starts_with("AX-S002"), "snapshots are refused by this prefix: {reason}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_waits_for_ingest_to_store_its_lost_text_again() -> Result<()> {
    let (fixture, before) = stopped_shard().await?;
    let _running = fixture.start("b");
    let text = Bytes::from_static(b"large");
    let blob = StoredBlob { hash: ContentHash::of(&text).0, num_bytes: 5 };
    let at = fixture.append(vec![put_content("y", Content::Stored(blob))]).await?;
    let hint =
        fixture.until_hint("the failure", |hint| hint.failure.contains("large files")).await?;
    assert_eq!(hint.position, before.0);
    assert!(fixture.cluster.get::<Overtaken>("r").await?.is_some(), "ingest was asked");

    fixture.store.put_blob(text).await?;
    Replicator::new(fixture.cluster.clone(), fixture.store.clone()).forget_overtaken("r").await?;
    assert_eq!(fixture.paths_at(at).await?, set(&["x", "y"]));
    assert_eq!(fixture.shard().quarantined_offsets(1).await?.1, 0);
    Ok(())
}
