//! Segments whose definitions come from older extraction rules are rewritten in the background.

use crate::support::{Fixture, put, set};
use anyhow::{Context as _, Result, ensure};
use ax_engine::RULES_VERSION;
use ax_model::{Epoch, Manifest, SegmentId};
use ax_store::Link;
use std::sync::Arc;

async fn until_current(fixture: &Fixture) -> Result<Arc<Link>> {
    let is_current = |manifest: &Manifest| {
        ensure!(manifest.segments.iter().all(|entry| entry.rules == RULES_VERSION));
        Ok(())
    };
    fixture.until_head("the current rules", is_current).await
}

fn ids(link: &Link) -> Vec<&SegmentId> {
    link.manifest.segments.iter().map(|entry| &entry.id).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn outdated_segment_is_reported_and_rewritten_without_delaying_pushes() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.symbols = false; // like rules that found nothing
    fixture.assign("old", 1).await?;
    let old = fixture.start("old");
    fixture.paths_at(fixture.append(vec![put("a.rs", "fn one() {}")]).await?).await?;
    let hint = fixture.until_hint("the first file", |hint| hint.position > 0).await?;
    ensure!(hint.outdated_bytes == 0, "without symbols, nothing is waiting");
    old.stop().await?;

    fixture.symbols = true;
    let held = Arc::clone(&fixture.parsing).acquire_owned().await?;
    fixture.assign("new", 2).await?;
    let _new = fixture.start("new");
    let at = fixture.append(vec![put("b.rs", "fn two() {}")]).await?;
    let hint = fixture.until_hint("the push", |hint| hint.position >= at.0).await?;
    ensure!((hint.outdated_bytes, hint.unparsed_bytes) == (11, 0), "{hint:?}");
    let link = fixture.shard().head().await?.context("a head")?;
    ensure!(fixture.names_of(&link).await? == set(&["two"]));

    drop(held);
    let link = until_current(&fixture).await?;
    ensure!(fixture.names_of(&link).await? == set(&["one", "two"]));
    fixture.until_hint("the end of the update", |hint| hint.outdated_bytes == 0).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn segment_is_not_rewritten_after_an_older_indexer_drops_its_rules_version() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("new", 1).await?;
    let running = fixture.start("new");
    fixture.paths_at(fixture.append(vec![put("a.rs", "fn one() {}")]).await?).await?;
    running.stop().await?;

    let before = fixture.shard().take_over(Epoch(2), "old", 1).await?;
    let mut next = before.next(2);
    next.segments.iter_mut().for_each(|entry| entry.rules = 0);
    fixture.shard().publish(&before, next).await?;

    fixture.assign("new", 3).await?;
    let _running = fixture.start("new");
    let after = until_current(&fixture).await?;
    ensure!(ids(&after) == ids(&before));
    Ok(())
}
