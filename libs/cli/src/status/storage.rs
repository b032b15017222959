//! The storage section of `ax status`: the space used on a node's disk and in the object store.

use ax_api::{
    endpoints::GET_STORAGE,
    storage::{DiskUsageBody, StorageBody, StoreUsageBody},
};
use ax_client::{Client, Reply};
use ax_common::{format_age, format_bytes, plural};
use ax_terminal::out::visible;
use std::time::Duration;

/// How long to wait for the response. The server waits up to 2 s for its measurements.
const TIMEOUT: Duration = Duration::from_secs(5);
/// A measurement's age is shown from this age on. The server usually measures twice as often.
const SHOW_AGE_FROM_MS: i64 = 60_000;

/// Requests the storage usage. Returns `None` on any error, because the status must also work with
/// an older server that lacks the route.
pub(super) async fn fetch(api: &Client) -> Option<Reply<StorageBody>> {
    tokio::time::timeout(TIMEOUT, api.call(GET_STORAGE, []).send()).await.ok()?.ok()
}

/// Formats the section. Empty parts are omitted.
pub(super) fn lines(storage: &StorageBody, now_ms: i64) -> Vec<String> {
    let disk = storage.disk.as_ref().map(|disk| disk_lines(disk, now_ms));
    let store = storage.store.as_ref().map(|store| store_lines(store, now_ms));
    let titled =
        [(format!("data directory of {}", storage.node), disk), ("object store".into(), store)];
    let mut lines = Vec::new();
    for (title, usage) in titled {
        let (summary, parts) = usage.unwrap_or_else(|| ("still measuring".to_owned(), Vec::new()));
        lines.push(format!("{title}: {summary}"));
        lines.extend(parts.iter().map(|part| format!("  {part}")));
    }
    lines.iter().map(|line| visible(line).into_owned()).collect()
}

/// Returns a summary, and a line for each part.
fn disk_lines(disk: &DiskUsageBody, now_ms: i64) -> (String, Vec<String>) {
    let age = age_note(now_ms - disk.measured_at_ms);
    if !disk.failure.is_empty() {
        return (format!("{}{age}", disk.failure), Vec::new());
    }
    let [used, available, capacity] =
        [disk.used_bytes, disk.available_bytes, disk.capacity_bytes].map(format_bytes);
    let parts = disk.parts.iter().filter(|part| part.bytes > 0);
    (
        format!("{used} used, {available} available on a {capacity} file system{age}"),
        parts.map(|part| part_line(&part.name, part.bytes)).collect(),
    )
}

/// Returns a summary, and a line for each kind of object.
fn store_lines(store: &StoreUsageBody, now_ms: i64) -> (String, Vec<String>) {
    let age = age_note(now_ms - store.measured_at_ms);
    if !store.failure.is_empty() {
        return (format!("{}{age}", store.failure), Vec::new());
    }
    let groups = [
        ("current segments", store.current_segments),
        ("replaced segments", store.replaced_segments),
        ("manifests and archives", store.manifests),
        ("large texts", store.large_texts),
        ("other", store.other),
    ];
    let (mut total_bytes, mut parts) = (0, Vec::new());
    for (name, group) in groups.into_iter().filter(|(_, group)| group.num_objects > 0) {
        total_bytes += group.bytes;
        let objects = plural(group.num_objects, "object");
        parts.push(format!("{}  {objects}", part_line(name, group.bytes)));
    }
    for generation in &store.uncounted_generations {
        parts.push(format!("generation {generation} is in another store, and is not counted"));
    }
    (format!("{} used{age}", format_bytes(total_bytes)), parts)
}

fn part_line(name: &str, num_bytes: u64) -> String {
    format!("{name:<22}  {:>8}", format_bytes(num_bytes))
}

fn age_note(age_ms: i64) -> String {
    if age_ms < SHOW_AGE_FROM_MS {
        return String::new();
    }
    format!(" (measured {} ago)", format_age(age_ms))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn shown(storage: Value, now_ms: i64) -> Vec<String> {
        lines(&serde_json::from_value(storage).unwrap(), now_ms)
    }

    #[test]
    fn section_lists_the_parts_that_are_not_empty() {
        let storage = json!({
            "node": "query-1",
            "disk": {"used_bytes": 1500, "available_bytes": 2000, "capacity_bytes": 9000, "parts": [
                {"name": "segment cache", "bytes": 1500}, {"name": "change log", "bytes": 0},
            ]},
            "store": {
                "current_segments": {"bytes": 3000, "num_objects": 2},
                "manifests": {"bytes": 100, "num_objects": 1},
                "uncounted_generations": [2],
            },
        });
        let expected = [
            "data directory of query-1: 1.5 kB used, 2.0 kB available on a 9.0 kB file system",
            "  segment cache             1.5 kB",
            "object store: 3.1 kB used",
            "  current segments          3.0 kB  2 objects",
            "  manifests and archives     100 B  1 object",
            "  generation 2 is in another store, and is not counted",
        ];
        assert_eq!(shown(storage, 0), expected);
    }

    #[test]
    fn unfinished_or_failed_measurement_is_not_shown_as_zero() {
        let storage = json!({"node": "q", "disk": null, "store": {"failure": "AX-S001: a\nb"}});
        let expected = ["data directory of q: still measuring", "object store: AX-S001: a\\nb"];
        assert_eq!(shown(storage, 0), expected);
    }

    #[test]
    fn old_measurement_shows_its_age() {
        let storage = json!({"disk": {"measured_at_ms": 590_000}, "store": {"measured_at_ms": 0}});
        let lines = shown(storage, 600_000);
        assert!(!lines[0].contains("ago") && lines[1].ends_with(" ago)"), "{lines:?}");
    }
}
