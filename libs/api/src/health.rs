//! Finds the problems in a cluster status. `ax status` and the web UI show the same list.

use crate::status::{ImportBody, RebuildBody, ShardStatusBody, StandbyBody, StatusBody, UsageBody};
use ax_common::{format_age, format_bytes, plural, time};
use ax_model::Code;
use std::collections::BTreeSet;

/// Maximum number of repositories in each list of problems.
const MAX_LISTED: usize = 20;
/// Percentage of the etcd quota at which to warn.
const WARN_AT_PERCENT: u64 = 75;
/// The default etcd quota. Before version 3.6, etcd does not report its actual quota.
const DEFAULT_QUOTA: u64 = 2 << 30;

/// The lag at which a standby region reports that it is behind.
pub const STANDBY_BEHIND_MS: i64 = 60_000;

/// Returns one line for each problem that needs attention. Long lists of repositories are cut short.
pub fn troubles(status: &StatusBody) -> Vec<String> {
    let mut troubles = Vec::new();
    if !status.node.ready {
        troubles.push(format!("not ready: {}", status.node.why_not));
    }
    let coordination = &status.coordination;
    if coordination.configured && !coordination.seen {
        troubles
            .push("the coordination store has not responded since this node started".to_owned());
    }
    troubles.extend(non_empty(&coordination.failure));
    if coordination.seen && coordination.failure.is_empty() {
        troubles.extend(missing_roles(status));
    }
    troubles.extend(coordination.usage.as_ref().and_then(nearly_full));
    troubles.extend(non_empty(&status.store.failure));
    troubles.extend(status.frozen_as_of_ms.map(|at_ms| {
        format!(
            "the index is frozen as of {}: run `ax generation resume` to let it catch up",
            time::format(at_ms)
        )
    }));
    troubles.extend(status.standby.iter().flat_map(standby_problems));
    let failure = non_empty(&status.snapshot_failure);
    troubles.extend(failure.map(|why| format!("the last scheduled snapshot failed: {why}")));
    if let count @ 1.. = coordination.missing {
        let records = plural(count, "record");
        troubles.push(format!(
            "the coordination store lost its data: restoring {records} (registrations and \
             checkpoints) from the object store"
        ));
    }
    if coordination.seen {
        troubles.extend(abandoned(status));
    }
    troubles.extend(load_failures(status));
    troubles.extend(unregistered(&status.unregistered));
    troubles.extend(indexing_problems(&status.shards));
    troubles.extend(failures(&status.repositories));
    if status.num_quarantined > 0 {
        troubles.push(format!("{} in quarantine", plural(status.num_quarantined, "change")));
    }
    troubles
}

/// Describes a standby region in one line, whether or not it has a problem.
pub fn describe_standby(standby: &StandbyBody) -> String {
    let lag = standby.lag_ms.map_or_else(
        || "waiting for its first copy".to_owned(),
        |lag_ms| format!("{} behind the primary", format_age(lag_ms)),
    );
    let copying = match (standby.bytes_done, standby.bytes_total) {
        (_, 0) => String::new(),
        (done, total) => format!("; copied {} of {}", format_bytes(done), format_bytes(total)),
    };
    format!("read-only standby region, {lag}{copying}")
}

fn standby_problems(standby: &StandbyBody) -> Vec<String> {
    let mut problems = Vec::new();
    if standby.promoting {
        problems.push("the promotion is not finished: run `ax promote` to complete it".to_owned());
    } else if standby.lag_ms.is_none_or(|lag_ms| lag_ms > STANDBY_BEHIND_MS) {
        let cause = match standby {
            StandbyBody { failure, .. } if !failure.is_empty() => failure,
            StandbyBody { bytes_total: 1.., .. } | StandbyBody { lag_ms: None, .. } => {
                "a copy is running"
            }
            _ => {
                "the primary's coordinators or ingest have stopped; if it is lost, run `ax promote`"
            }
        };
        problems.push(format!("the standby region is behind: {cause}"));
    }
    problems.extend(non_empty(&standby.refusal).map(|why| format!("searches are refused: {why}")));
    problems
}

/// Returns the problems that indexers have reported. A warning about several shards is listed once.
fn indexing_problems(shards: &[ShardStatusBody]) -> Vec<String> {
    let (mut troubles, mut warnings) = (Vec::new(), BTreeSet::new());
    for ShardStatusBody { shard, published, .. } in shards {
        let Some(published) = published else { continue };
        if !published.failure.is_empty() {
            troubles.push(format!("shard {shard} is stalled: {}", published.failure));
        }
        troubles.extend(published.rebuild.as_ref().map(|rebuild| rebuilding(*shard, rebuild)));
        if let num_damaged @ 1.. = published.damaged_segments.len() {
            troubles.push(format!(
                "shard {shard}: {}: the object store has lost or corrupted {num_damaged} of the \
                 shard's segments. The indexer will repair them from a node's copy, or rebuild \
                 the shard",
                Code::SegmentCorrupt
            ));
        }
        warnings.extend(non_empty(&published.warning));
    }
    troubles.extend(warnings);
    troubles
}

/// Reports shards that query nodes cannot load: all failures on the responding node, and the first
/// failure on each other node.
fn load_failures(status: &StatusBody) -> impl Iterator<Item = String> {
    let node = &status.node.id;
    let own = status.shards.iter().filter(|shard| !shard.load_failure.is_empty());
    let others = status
        .members
        .iter()
        .filter(move |member| member.id != *node && !member.failure.is_empty());
    own.map(move |shard| {
        format!("{node} cannot load shard {}: {}", shard.shard, shard.load_failure)
    })
    .chain(others.map(|member| format!("{}: {}", member.id, member.failure)))
}

fn non_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

/// Reports roles that have no running process. The rest of the status would not reveal this,
/// because it shows their last healthy state.
fn missing_roles(status: &StatusBody) -> impl Iterator<Item = String> {
    let mut running: BTreeSet<String> =
        status.members.iter().map(|member| member.role.clone()).collect();
    // In a standby region, ingest joins only after the promotion.
    running.extend(status.standby.as_ref().map(|_| "ingest".to_owned()));
    let needed = [
        ("coordinator", "shards are not reassigned when a process exits"),
        ("indexer", "new changes are not indexed"),
        ("ingest", "repositories are not checked for changes"),
    ];
    let missing = needed.into_iter().filter(move |(role, _)| !running.contains(*role));
    missing.map(|(role, effect)| format!("no {role} is running: {effect}"))
}

/// Reports shards whose indexer has exited and that no coordinator has reassigned.
fn abandoned(status: &StatusBody) -> impl Iterator<Item = String> {
    let members: BTreeSet<String> = status.members.iter().map(|member| member.id.clone()).collect();
    let is_abandoned = move |shard: &&ShardStatusBody| {
        !shard.indexer.is_empty() && !members.contains(&shard.indexer)
    };
    status.shards.iter().filter(is_abandoned).map(|shard| {
        format!(
            "shard {} is stalled: its indexer {} has exited, and no other indexer has taken over",
            shard.shard, shard.indexer
        )
    })
}

/// Returns a warning if etcd is close to its quota, while there is still time to free space.
pub fn nearly_full(usage: &UsageBody) -> Option<String> {
    let (bytes, quota) = (usage.bytes, usage.quota_bytes);
    let percent = bytes.saturating_mul(100).checked_div(quota.unwrap_or(DEFAULT_QUOTA))?;
    let of = if quota.is_some() { "" } else { ", assuming the default quota of 2 GB" };
    (percent >= WARN_AT_PERCENT).then(|| {
        format!(
            "etcd is {percent}% full{of}: free space with `etcdctl defrag --cluster` (see \
             docs/guides/etcd.md)"
        )
    })
}

/// Formats the progress of a shard rebuild and the reason for it.
fn rebuilding(shard: u32, rebuild: &RebuildBody) -> String {
    let RebuildBody { percent, position, target, reason, .. } = rebuild;
    format!(
        "shard {shard} is being rebuilt: {percent}% done (position {position} of {target}); \
         reason: {reason}"
    )
}

/// Reports the repositories whose last import failed.
fn failures(repos: &[ImportBody]) -> Vec<String> {
    let failing = repos.iter().filter(|repo| !repo.failure.is_empty());
    capped(failing.map(|repo| format!("{}: {}", repo.name, repo.failure)), "failing")
}

/// Reports the repositories that are indexed but not registered.
fn unregistered(names: &[String]) -> Vec<String> {
    let problems = names.iter().map(|name| {
        format!(
            "{name}: {}: the repository is indexed but not registered, so it is never updated. \
             Run `ax repos add` to register it, or `ax repos remove` to remove it",
            Code::RepositoryUnregistered
        )
    });
    capped(problems, "unregistered")
}

fn capped(mut problems: impl Iterator<Item = String>, adjective: &str) -> Vec<String> {
    let mut lines: Vec<String> = problems.by_ref().take(MAX_LISTED).collect();
    if let num_more @ 1.. = problems.count() {
        let more = plural(num_more, &format!("more {adjective} repository"));
        lines.push(format!("and {more}: run `ax repos` to list them"));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repos(count: usize, failure: &str) -> Vec<ImportBody> {
        let repo = |number| ImportBody {
            name: format!("repo-{number}"),
            failure: failure.to_owned(),
            ..ImportBody::default()
        };
        (0..count).map(repo).collect()
    }

    #[test]
    fn problems_beyond_twenty_are_counted() {
        let shown = failures(&[repos(5, ""), repos(20, "AX-R001: x")].concat());
        assert_eq!((shown.len(), shown[19].as_str()), (20, "repo-19: AX-R001: x"));
        let shown = failures(&repos(23, "AX-R001: x"));
        assert_eq!(shown[20..], ["and 3 more failing repositories: run `ax repos` to list them"]);
        let shown = unregistered(&vec!["name".to_owned(); 21]);
        assert_eq!(
            shown[20..],
            ["and 1 more unregistered repository: run `ax repos` to list them"]
        );
    }
}
