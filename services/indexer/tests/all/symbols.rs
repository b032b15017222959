//! Text that is slow to parse is searchable before its definitions are. The definitions follow even
//! after a crash.

use crate::support::{DEADLINE, Fixture, delete, faulty_world, put, set};
use anyhow::{Context, Result, ensure};
use ax_harness::eventually;
use ax_model::{Manifest, Offset};
use ax_store::{
    Link,
    faults::{Fault, FaultStore, Rule},
};
use std::{sync::Arc, time::Duration};

/// Waits for a manifest that has reached `at` and has the given number of unparsed files.
async fn until_waiting(fixture: &Fixture, at: Offset, num_unparsed: u64) -> Result<Arc<Link>> {
    fixture
        .until_head("the files that wait", |manifest| {
            ensure!(manifest.position() >= at, "{}", manifest.applied);
            ensure!(manifest.unparsed().0 == num_unparsed, "{:?}", manifest.unparsed());
            Ok(())
        })
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn text_is_searchable_while_nothing_can_be_parsed() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    fixture.symbols_within = Duration::ZERO;
    fixture.assign("a", 1).await?;
    let held = Arc::clone(&fixture.parsing).acquire_owned().await?;
    let _running = fixture.start("a");
    let mut at =
        fixture.append(vec![put("a.rs", "fn one() {}"), put("b.txt", "fn no() {}")]).await?;
    let link = until_waiting(&fixture, at, 1).await?;
    ensure!(fixture.paths_of(&link).await? == set(&["a.rs", "b.txt"]));
    ensure!(fixture.names_of(&link).await?.is_empty());
    // Changes and merges continue although nothing is parsed.
    for i in 0..40 {
        let (path, text) = (format!("{i}.rs"), format!("fn name_{i}() {{}}"));
        at = fixture.append(vec![put(&path, &text), delete("b.txt")]).await?;
        fixture.paths_at(at).await?;
    }
    let link = until_waiting(&fixture, at, 41).await?;
    ensure!(fixture.names_of(&link).await?.is_empty());
    eventually(DEADLINE, "merging", async || {
        let segments = fixture.shard().head().await?.context("a head")?.manifest.segments.len();
        ensure!(segments < 40, "{segments} segments");
        Ok(())
    })
    .await?;
    drop(held);
    let link = until_waiting(&fixture, at, 0).await?;
    let names = fixture.names_of(&link).await?;
    ensure!(names.len() == 41 && names.contains("one") && names.contains("name_39"), "{names:?}");
    ensure!(fixture.paths_of(&link).await?.len() == 41);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn quickly_parsed_batch_is_published_with_its_definitions() -> Result<()> {
    let fixture = Fixture::new().await?;
    let _held = Arc::clone(&fixture.parsing).acquire_owned().await?;
    fixture.assign("a", 1).await?;
    let _running = fixture.start("a");
    let at = fixture.append(vec![put("a.rs", "fn one() {}")]).await?;
    let link = until_waiting(&fixture, at, 0).await?;
    ensure!(fixture.names_of(&link).await? == set(&["one"]));
    Ok(())
}

/// Checks I5 by killing the owner before and after each store call that adds definitions. The next
/// owner must add them, and files that were deleted meanwhile must stay deleted (I2).
#[tokio::test(flavor = "multi_thread")]
async fn next_owner_adds_definitions_after_a_kill_during_parsing() -> Result<()> {
    let (fixture, faults) = faulty_world().await?;
    dies_at_each_call(fixture, &faults, 0).await
}

#[tokio::test(flavor = "multi_thread")]
async fn next_owner_adds_definitions_after_a_kill_during_parsing_and_merging() -> Result<()> {
    let (mut fixture, faults) = faulty_world().await?;
    fixture.merge.fan_in = 2;
    dies_at_each_call(fixture, &faults, 3).await
}

/// Kills the owner before and after each store call that it makes once parsing is allowed. Further
/// segments arrive meanwhile.
async fn dies_at_each_call(
    mut fixture: Fixture,
    faults: &FaultStore,
    num_more: usize,
) -> Result<()> {
    fixture.symbols_within = Duration::ZERO;
    let mut epoch = 1;
    fixture.assign("owner-1", epoch).await?;
    let mut running = fixture.start("owner-1");
    for fault in [Fault::DieBefore, Fault::DieAfter] {
        for call in 0.. {
            let held = Arc::clone(&fixture.parsing).acquire_owned().await?;
            let kept = put("kept.rs", &format!("fn kept_{call}() {{}}"));
            let at = fixture.append(vec![kept, put("gone.rs", "fn gone() {}")]).await?;
            until_waiting(&fixture, at, 2).await?;
            faults.inject(Rule::nth(call, fault));
            drop(held);
            let mut at = fixture.append(vec![delete("gone.rs")]).await?;
            let (mut paths, mut names) = (set(&["kept.rs"]), set(&[&format!("kept_{call}")]));
            for i in 0..num_more {
                let (path, name) = (format!("{i}.rs"), format!("more_{i}_{call}"));
                at = fixture.append(vec![put(&path, &format!("fn {name}() {{}}"))]).await?;
                paths.insert(path);
                names.insert(name);
                // each batch is a segment of its own
                until_dead_or(&fixture, faults, |manifest| manifest.position() >= at).await?;
            }
            until_dead_or(&fixture, faults, |manifest| {
                manifest.position() >= at && manifest.unparsed().0 == 0
            })
            .await?;
            let survived = !faults.is_dead();
            epoch += 1;
            running = fixture.succeed(running, faults, epoch).await?;
            let link = until_waiting(&fixture, at, 0).await?;
            let told = || format!("{fault:?} at call {call}");
            let found = (fixture.paths_of(&link).await?, fixture.names_of(&link).await?);
            ensure!(found == (paths, names), "{}: {found:?}", told());
            if survived {
                ensure!(call > 5, "adding definitions makes more than {call} calls");
                break;
            }
        }
    }
    running.stop().await
}

async fn until_dead_or(
    fixture: &Fixture,
    faults: &FaultStore,
    is_done: impl Fn(&Manifest) -> bool,
) -> Result<()> {
    let shard = fixture.shard();
    eventually(DEADLINE, "it dies, or is done", async || {
        let manifest = &shard.head().await?.context("a head")?.manifest;
        ensure!(faults.is_dead() || is_done(manifest), "not yet");
        Ok(())
    })
    .await
}
