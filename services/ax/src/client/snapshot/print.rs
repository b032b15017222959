//! Snapshots as tables.

use crate::client::{
    json::{number, rows, text},
    out::{line, visible},
    table::{
        Align::{Left, Right},
        age, lines, size,
    },
};
use ax_snapshots::time;
use serde_json::Value;

pub(super) fn list(list: &Value) {
    match rows(list, "snapshots").next() {
        None => line("no snapshots: `ax snapshot create` takes one"),
        Some(_) => table(rows(list, "snapshots")),
    }
    for damage in rows(list, "damaged").filter_map(Value::as_str) {
        line(format!(
            "{}; no garbage is collected until `ax snapshot delete` has removed it",
            visible(damage)
        ));
    }
    if list["schedule"].is_object() {
        line(format!("\n{}", visible(&schedule(&list["schedule"]))));
    }
}

pub(super) fn details(details: &Value) {
    table(std::iter::once(&details["snapshot"]));
    line("");
    let header = ["shard", "manifest", "position", "segments"].map(|name| (name, Right));
    let row = |shard: &Value| {
        ["shard", "manifest_version", "position", "num_segments"]
            .map(|name| shard[name].to_string())
            .to_vec()
    };
    lines(&header, &rows(details, "shards").map(row).collect::<Vec<_>>()).iter().for_each(line);
    line("\nrepositories");
    rows(details, "repositories")
        .filter_map(Value::as_str)
        .for_each(|name| line(format!("  {}", visible(name))));
}

fn table<'a>(snapshots: impl Iterator<Item = &'a Value>) {
    let header = [
        ("name", Left),
        ("taken", Left),
        ("age", Right),
        ("generation", Right),
        ("shards", Right),
        ("size", Right),
    ];
    let row = |snapshot: &Value| {
        let at_ms = snapshot["at_ms"].as_i64().unwrap_or(0);
        vec![
            text(snapshot, "name"),
            time::show(at_ms),
            age(ax_model::now_ms() - at_ms),
            snapshot["generation"].to_string(),
            snapshot["num_shards"].to_string(),
            size(number(snapshot, "stored_bytes")),
        ]
    };
    lines(&header, &snapshots.map(row).collect::<Vec<_>>()).iter().for_each(line);
}

fn schedule(schedule: &Value) -> String {
    let span = |name: &str| age(schedule[name].as_i64().unwrap_or(0).saturating_mul(1000));
    let mut said = format!("scheduled every {}", span("every_seconds"));
    if schedule["to"] != "" {
        said += &format!(", copied to {}", text(schedule, "to"));
    }
    if schedule["keep"] != 0 {
        said += &format!(", at most {}", schedule["keep"]);
    }
    if schedule["keep_seconds"] != 0 {
        said += &format!(", kept for {}", span("keep_seconds"));
    }
    said
}
