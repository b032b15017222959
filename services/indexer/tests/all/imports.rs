//! An import is published in provisional segments, which one job rewrites together.

use crate::support::{Fixture, delete, faulty_world, put, set};
use anyhow::{Result, ensure};
use ax_changes::{NewRecord, codec};
use ax_model::Offset;
use ax_store::Link;
use std::sync::Arc;

fn imported(mut record: NewRecord) -> NewRecord {
    record.headers.push((codec::IMPORT.to_owned(), "".into()));
    record
}

async fn until_complete(fixture: &Fixture, at: Offset) -> Result<Arc<Link>> {
    fixture
        .until_head("the rewrite", |manifest| {
            ensure!(manifest.position() >= at && manifest.unparsed().0 == 0);
            ensure!(manifest.segments.iter().all(|entry| !entry.is_provisional));
            Ok(())
        })
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn import_is_rewritten_once_and_keeps_the_order_of_changes() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let held = Arc::clone(&fixture.parsing).acquire_owned().await?;
    let _running = fixture.start("a");
    let count = fixture.merge.fan_in + 2;
    for i in 0..count {
        let file = put(&format!("{i}.rs"), &format!("fn imported_{i}() {{}}"));
        fixture.paths_at(fixture.append(vec![imported(file)]).await?).await?;
    }
    let late = imported(put("late.rs", "fn late() {}"));
    let at = fixture.append(vec![put("0.rs", "fn pushed() {}"), late, delete("1.rs")]).await?;
    let paths = fixture.paths_at(at).await?;
    let link = fixture.until_head("any manifest", |_| Ok(())).await?;
    let provisional = link.manifest.segments.iter().filter(|entry| entry.is_provisional);
    ensure!(provisional.count() == count + 1, "ordinary merges leave them alone");
    ensure!(fixture.names_of(&link).await? == set(&["pushed"]), "a push is parsed at once");

    drop(held);
    let link = until_complete(&fixture, at).await?;
    ensure!(link.manifest.segments.len() == 1, "{:?}", link.manifest.segments);
    ensure!(fixture.paths_of(&link).await? == paths && !paths.contains("1.rs"));
    let mut names = set(&["pushed", "late"]);
    names.extend((2..count).map(|i| format!("imported_{i}")));
    ensure!(fixture.names_of(&link).await? == names);
    Ok(())
}

/// Such a segment still lacks its ranking statistics.
#[tokio::test(flavor = "multi_thread")]
async fn import_without_definitions_is_rewritten() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let held = Arc::clone(&fixture.parsing).acquire_owned().await?;
    let _running = fixture.start("a");
    let at = fixture.append(vec![imported(put("notes.txt", "plain words"))]).await?;
    fixture.paths_at(at).await?;
    let link = fixture.until_head("any manifest", |_| Ok(())).await?;
    ensure!(link.manifest.unparsed() == (1, 11), "it is reported as incomplete");
    drop(held);
    let link = until_complete(&fixture, at).await?;
    ensure!(link.manifest.applied.is_empty(), "the last version is a rewrite");
    ensure!(fixture.paths_of(&link).await? == set(&["notes.txt"]));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn next_owner_completes_an_import() -> Result<()> {
    let (fixture, faults) = faulty_world().await?;
    fixture.assign("owner-1", 1).await?;
    let held = Arc::clone(&fixture.parsing).acquire_owned().await?;
    let first = fixture.start("owner-1");
    let at = fixture.append(vec![imported(put("a.rs", "fn one() {}"))]).await?;
    fixture.paths_at(at).await?;
    let _second = fixture.succeed(first, &faults, 2).await?;
    drop(held);
    let link = until_complete(&fixture, at).await?;
    ensure!(link.manifest.epoch.0 == 2 && fixture.names_of(&link).await? == set(&["one"]));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn rebuild_of_an_import_has_its_definitions_when_it_is_activated() -> Result<()> {
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let _running = fixture.start("a");
    let at = fixture.append(vec![imported(put("a.rs", "fn one() {}"))]).await?;
    until_complete(&fixture, at).await?;
    let _held = Arc::clone(&fixture.parsing).acquire_owned().await?;
    fixture.request_rebuild(1).await?;
    fixture.paths_rebuilt(1, at).await?;
    let link = fixture.until_head("any manifest", |_| Ok(())).await?;
    ensure!(link.manifest.unparsed() == (0, 0) && fixture.names_of(&link).await? == set(&["one"]));
    Ok(())
}
