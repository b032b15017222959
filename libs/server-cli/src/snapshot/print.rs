//! Human-readable output for snapshots and their schedule.

use ax_api::snapshots::{SnapshotDetails, SnapshotList, SnapshotShard, SnapshotSummary};
use ax_cluster::jobs::Schedule;
use ax_common::{format_age, format_bytes, time};
use ax_terminal::{
    out::{line, visible},
    table::{
        Align::{Left, Right},
        lines,
    },
};

pub(super) fn list(list: &SnapshotList) {
    match list.snapshots.first() {
        None => line("no snapshots; create one with `ax snapshot create`"),
        Some(_) => table(list.snapshots.iter()),
    }
    for damage in &list.damaged {
        line(format!(
            "{}; garbage collection is paused until you remove it with `ax snapshot delete`",
            visible(damage)
        ));
    }
    if let Some(scheduled) = &list.schedule {
        line(format!("\n{}", visible(&schedule(scheduled))));
    }
}

pub(super) fn details(details: &SnapshotDetails) {
    table(std::iter::once(&details.snapshot));
    line("");
    let header = ["shard", "manifest", "position", "segments"].map(|name| (name, Right));
    let row = |shard: &SnapshotShard| {
        [shard.shard.into(), shard.manifest_version, shard.position, shard.num_segments as u64]
            .map(|number| number.to_string())
            .to_vec()
    };
    lines(&header, &details.shards.iter().map(row).collect::<Vec<_>>()).iter().for_each(line);
    line("\nrepositories");
    details
        .repositories
        .iter()
        .map(String::as_str)
        .for_each(|name| line(format!("  {}", visible(name))));
}

fn table<'a>(snapshots: impl Iterator<Item = &'a SnapshotSummary>) {
    let header = [
        ("name", Left),
        ("taken", Left),
        ("age", Right),
        ("generation", Right),
        ("shards", Right),
        ("size", Right),
    ];
    let row = |snapshot: &SnapshotSummary| {
        let at_ms = snapshot.at_ms;
        vec![
            snapshot.name.clone(),
            time::format(at_ms),
            format_age(ax_model::now_ms() - at_ms),
            snapshot.generation.to_string(),
            snapshot.num_shards.to_string(),
            format_bytes(snapshot.stored_bytes),
        ]
    };
    lines(&header, &snapshots.map(row).collect::<Vec<_>>()).iter().for_each(line);
}

fn schedule(schedule: &Schedule) -> String {
    let span =
        |seconds: u64| format_age(seconds.saturating_mul(1000).try_into().unwrap_or(i64::MAX));
    let mut said = format!("scheduled every {}", span(schedule.every_seconds));
    if !schedule.to.is_empty() {
        said += &format!(", copied to {}", schedule.to);
    }
    if schedule.keep != 0 {
        said += &format!(", at most {} retained", schedule.keep);
    }
    if schedule.keep_seconds != 0 {
        said += &format!(", retained for {}", span(schedule.keep_seconds));
    }
    said
}
