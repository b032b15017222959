//! `ax status`.

use super::{
    ServerArgs,
    http::Api,
    json::{rows, text},
    out::{fail, line, visible},
    style::{Styles, paint},
    table::{Align, age, lines, size},
};
use ax_snapshots::time;
use clap::Args;
use serde_json::Value;
use std::{collections::BTreeSet, io::IsTerminal, process::ExitCode, time::Duration};

/// How full etcd may be without a warning.
const WARN_AT_PERCENT: u64 = 75;
/// The quota of an etcd that is not configured otherwise. Before version 3.6 it does not report the real one.
const DEFAULT_QUOTA: u64 = 2 << 30;

/// Arguments of `ax status`.
#[derive(Debug, Args)]
pub struct StatusArgs {
    /// JSON instead of tables.
    #[arg(long)]
    pub json: bool,
    /// Show it again each second, until interrupted.
    #[arg(long)]
    pub watch: bool,
    /// Which server to ask.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Prints the cluster. Exit status 0 when all is well, 1 when something needs a look, 2 on an error.
pub async fn run(args: StatusArgs) -> ExitCode {
    let api = match Api::new(&args.server.server) {
        Ok(api) => api,
        Err(error) => return fail(error),
    };
    loop {
        let status = api.get("/api/v1/status", &[]).await;
        if args.watch && !args.json {
            let clear = if std::io::stdout().is_terminal() { "\x1b[H\x1b[2J" } else { "" };
            line(format!("{clear}{}\n", time::show(ax_model::now_ms())));
        }
        let ended = status.map_or_else(fail, |status| show(&status, args.json));
        if !args.watch {
            return ended;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

fn show(status: &Value, as_json: bool) -> ExitCode {
    if as_json {
        line(status);
    } else {
        print_all(status);
    }
    if troubles(status).is_empty() { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

fn print_all(status: &Value) {
    let styles = Styles::for_stdout();
    for trouble in troubles(status) {
        line(paint(styles.warn, &visible(&trouble)));
    }
    if let Some(usage) = usage(status) {
        line(usage);
        line("");
    }
    section("members", &members(status));
    let generation = status["generation"].as_u64().filter(|number| *number > 1);
    section(
        &generation.map_or_else(|| "shards".to_owned(), |it| format!("shards of generation {it}")),
        &shards(status),
    );
    section("repositories", &repositories(status));
    section("changes set aside (put one back with `ax replay SHARD OFFSET`)", &quarantined(status));
}

/// What needs a look, a line each.
pub fn troubles(status: &Value) -> Vec<String> {
    let mut troubles = Vec::new();
    if !status["node"]["ready"].as_bool().unwrap_or(true) {
        troubles.push(format!("not ready: {}", text(&status["node"], "why_not")));
    }
    let coordination = &status["coordination"];
    if coordination["configured"] == true && coordination["seen"] == false {
        troubles.push("coordination has not answered since this node started".to_owned());
    }
    troubles.extend(failure_of(coordination));
    if coordination["seen"] == true && failure_of(coordination).is_none() {
        troubles.extend(missing_roles(status));
    }
    troubles.extend(nearly_full(&coordination["usage"]));
    troubles.extend(failure_of(&status["store"]));
    troubles.extend(status["frozen_as_of_ms"].as_i64().map(|at_ms| {
        format!(
            "the index is frozen as of {}: `ax generation resume` lets it catch up",
            time::show(at_ms)
        )
    }));
    let failure = status["snapshot_failure"].as_str().filter(|failure| !failure.is_empty());
    troubles.extend(failure.map(|why| format!("the last scheduled snapshot failed: {why}")));
    match coordination["missing"].as_u64() {
        Some(count) if count > 0 => troubles.push(format!(
            "coordination lost its data: {count} registrations and checkpoints are being restored from the object store"
        )),
        _ => {}
    }
    if coordination["seen"] == true {
        troubles.extend(abandoned(status));
    }
    troubles.extend(load_failures(status));
    troubles.extend(rows(status, "unregistered").filter_map(Value::as_str).map(|name| {
        format!(
            "{name}: {}: it is in the index but is not registered, so it is never updated. Run `ax repos add` to \
             register it, or `ax repos remove`",
            ax_model::Code::RepositoryUnregistered
        )
    }));
    for shard in rows(status, "shards") {
        let failure = text(&shard["published"], "failure");
        if !failure.is_empty() {
            troubles.push(format!("shard {} stands still: {failure}", shard["shard"]));
        }
        troubles.extend(rebuilding(shard));
        let num_damaged = rows(&shard["published"], "damaged_segments").count();
        if num_damaged > 0 {
            troubles.push(format!(
                "shard {}: {}: the object store has lost or damaged {num_damaged} of its segments. The indexer \
                 repairs them from a node's copy, or rebuilds the shard",
                shard["shard"],
                ax_model::Code::SegmentCorrupt
            ));
        }
    }
    let warnings = rows(status, "shards").map(|shard| text(&shard["published"], "warning"));
    troubles.extend(warnings.filter(|warning| !warning.is_empty()).collect::<BTreeSet<_>>());
    for repo in rows(status, "repositories") {
        let failure = text(repo, "failure");
        if !failure.is_empty() {
            troubles.push(format!("{}: {failure}", text(repo, "name")));
        }
    }
    match status["num_quarantined"].as_u64() {
        Some(count) if count > 0 => troubles.push(format!("{count} changes are set aside")),
        _ => {}
    }
    troubles
}

/// The shards that query nodes cannot load: all those of the node that responded, and the first one of each other node.
fn load_failures(status: &Value) -> impl Iterator<Item = String> {
    let node = text(&status["node"], "id");
    let others = rows(status, "members").filter(|member| member["id"] != status["node"]["id"]);
    let of_others = others
        .filter_map(|member| Some(format!("{}: {}", text(member, "id"), failure_of(member)?)));
    let own = rows(status, "shards").filter_map(move |shard| {
        let failure = shard["load_failure"].as_str().filter(|failure| !failure.is_empty())?;
        Some(format!("{node} cannot load shard {}: {failure}", shard["shard"]))
    });
    own.chain(of_others)
}

fn failure_of(body: &Value) -> Option<String> {
    Some(text(body, "failure")).filter(|failure| !failure.is_empty())
}

/// Roles of which no process runs: what they did last still looks well in the rest of the status.
fn missing_roles(status: &Value) -> impl Iterator<Item = String> {
    let running: BTreeSet<String> =
        rows(status, "members").map(|member| text(member, "role")).collect();
    let needed = [
        ("coordinator", "shards of processes that end go to nobody"),
        ("indexer", "nothing new can be found"),
        ("ingest", "nobody reads the repositories"),
    ];
    let missing = needed.into_iter().filter(move |(role, _)| !running.contains(*role));
    missing.map(|(role, effect)| format!("no {role} is running: {effect}"))
}

/// Shards whose indexer has ended, while no coordinator could give them to another.
fn abandoned(status: &Value) -> impl Iterator<Item = String> {
    let members: BTreeSet<String> =
        rows(status, "members").map(|member| text(member, "id")).collect();
    let is_abandoned = move |shard: &&Value| {
        let indexer = text(shard, "indexer");
        !indexer.is_empty() && !members.contains(&indexer)
    };
    rows(status, "shards").filter(is_abandoned).map(|shard| {
        format!(
            "shard {} stands still: its indexer {} has ended, and no other has taken it over",
            shard["shard"],
            text(shard, "indexer")
        )
    })
}

/// A warning while there is still time to make room.
fn nearly_full(usage: &Value) -> Option<String> {
    let (bytes, quota) = (usage["bytes"].as_u64()?, usage["quota_bytes"].as_u64());
    let percent = bytes.saturating_mul(100).checked_div(quota.unwrap_or(DEFAULT_QUOTA))?;
    let of = if quota.is_some() { "" } else { ", if it has the usual quota of 2 GB" };
    (percent >= WARN_AT_PERCENT).then(|| {
        format!(
            "etcd is {percent} % full{of}: make room with `etcdctl defrag --cluster` (docs/etcd.md)"
        )
    })
}

/// How full the coordination store is, where it has a bound.
fn usage(status: &Value) -> Option<String> {
    let usage = &status["coordination"]["usage"];
    let (bytes, used) = (usage["bytes"].as_u64()?, usage["used_bytes"].as_u64()?);
    let quota = usage["quota_bytes"].as_u64();
    let of = quota.map_or_else(String::new, |quota| format!(" of {}", size(quota)));
    Some(format!("etcd takes {}{of}, {} of that in use", size(bytes), size(used)))
}

/// How far a shard's rebuild is, and why it is done.
fn rebuilding(shard: &Value) -> Option<String> {
    let rebuild = shard["published"]["rebuild"].as_object()?;
    let figure = |name: &str| rebuild.get(name).and_then(Value::as_u64).unwrap_or(0);
    let reason = rebuild.get("reason").and_then(Value::as_str).unwrap_or_default();
    Some(format!(
        "shard {} is being rebuilt: {} % done (position {} of {}), since {reason}",
        shard["shard"],
        figure("percent"),
        figure("position"),
        figure("target"),
    ))
}

fn section(title: &str, lines: &[String]) {
    if lines.len() > 1 {
        line(title);
        lines.iter().for_each(|row| line(format!("  {row}")));
        line("");
    }
}

fn members(status: &Value) -> Vec<String> {
    let header = [
        ("role", Align::Left),
        ("id", Align::Left),
        ("http", Align::Left),
        ("grpc", Align::Left),
        ("version", Align::Left),
        ("up", Align::Right),
        ("", Align::Left),
    ];
    let row = |member: &Value| {
        let since = member["started_at_ms"].as_i64().unwrap_or(0);
        let draining = member["draining"] == true;
        vec![
            text(member, "role"),
            text(member, "id"),
            text(member, "http"),
            text(member, "grpc"),
            text(member, "version"),
            age(ax_model::now_ms() - since),
            if draining { "draining".to_owned() } else { String::new() },
        ]
    };
    lines(&header, &rows(status, "members").map(row).collect::<Vec<_>>())
}

fn shards(status: &Value) -> Vec<String> {
    let header = [
        ("shard", Align::Right),
        ("indexer", Align::Left),
        ("epoch", Align::Right),
        ("manifest", Align::Right),
        ("position", Align::Right),
        ("lag", Align::Right),
        ("here", Align::Right),
        ("segments", Align::Right),
        ("documents", Align::Right),
        ("text", Align::Right),
        ("without symbols yet", Align::Right),
    ];
    let row = |shard: &Value| {
        let (published, here) = (&shard["published"], &shard["here"]);
        let indexer = text(shard, "indexer");
        vec![
            shard["shard"].to_string(),
            if indexer.is_empty() { "nobody".to_owned() } else { indexer },
            figure(shard, "assigned_epoch"),
            figure(published, "manifest_version"),
            figure(published, "position"),
            figure(published, "lag"),
            figure(here, "manifest_version"),
            figure(here, "num_segments"),
            figure(here, "live_docs"),
            here["text_bytes"].as_u64().map_or_else(|| "-".to_owned(), size),
            here["unparsed_bytes"].as_u64().map_or_else(|| "-".to_owned(), size),
        ]
    };
    lines(&header, &rows(status, "shards").map(row).collect::<Vec<_>>())
}

fn repositories(status: &Value) -> Vec<String> {
    let header = [
        ("repository", Align::Left),
        ("phase", Align::Left),
        ("files", Align::Right),
        ("of", Align::Right),
        ("left", Align::Right),
        ("source", Align::Left),
    ];
    let row = |repo: &Value| {
        let left = repo["remaining_ms"].as_i64().filter(|left| *left > 0);
        vec![
            text(repo, "name"),
            text(repo, "phase"),
            figure(repo, "files_done"),
            figure(repo, "files_total"),
            left.map(age).unwrap_or_default(),
            text(repo, "source"),
        ]
    };
    lines(&header, &rows(status, "repositories").map(row).collect::<Vec<_>>())
}

fn quarantined(status: &Value) -> Vec<String> {
    let header = [
        ("shard", Align::Right),
        ("offset", Align::Right),
        ("code", Align::Left),
        ("key", Align::Left),
        ("reason", Align::Left),
    ];
    let row = |change: &Value| {
        vec![
            figure(change, "shard"),
            figure(change, "offset"),
            text(change, "code"),
            text(change, "key"),
            text(change, "reason"),
        ]
    };
    lines(&header, &rows(status, "quarantined").map(row).collect::<Vec<_>>())
}

fn figure(value: &Value, name: &str) -> String {
    value[name].as_u64().map_or_else(|| "-".to_owned(), |number| number.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn what_needs_a_look_is_said_first() {
        let status = json!({
            "node": {"ready": false, "why_not": "shard 1 is loading"},
            "coordination": {"configured": true, "seen": false, "failure": "AX-K005: full"},
            "shards": [
                {"shard": 0, "published": {"failure": "AX-C001: gone", "warning": "one copy", "rebuild": null}},
                {"shard": 1, "published": {"failure": "", "warning": "one copy", "rebuild":
                    {"percent": 42, "position": 21, "target": 50, "reason": "AX-C002: old"}}},
            ],
            "repositories": [{"name": "r", "failure": "AX-R001: away"}],
            "num_quarantined": 2,
        });
        assert_eq!(troubles(&status).len(), 8, "each warning once");
        let rebuilding =
            "shard 1 is being rebuilt: 42 % done (position 21 of 50), since AX-C002: old";
        assert!(troubles(&status).iter().any(|trouble| trouble == rebuilding));
        assert!(troubles(&json!({"node": {"ready": true}})).is_empty());
    }

    /// What broke: with every indexer dead, the last lag was 0 and all looked well.
    #[test]
    fn a_role_that_nobody_has_is_named() {
        let status = |roles: &[&str], failure: &str| {
            let members: Vec<Value> = roles.iter().map(|role| json!({"role": role})).collect();
            json!({"coordination": {"seen": true, "failure": failure}, "members": members})
        };
        assert!(troubles(&status(&["coordinator", "indexer", "ingest", "query"], "")).is_empty());
        let found = troubles(&status(&["coordinator", "query"], ""));
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].starts_with("no indexer is running"), "{found:?}");
        assert_eq!(
            troubles(&status(&[], "AX-K001: away")),
            ["AX-K001: away"],
            "they are not known"
        );
    }

    /// What broke: an indexer restarted while etcd was full, and its shards stood still in silence.
    #[test]
    fn a_shard_without_a_living_indexer_is_named() {
        let status = |indexer: &str| {
            let members: Vec<Value> = ["coordinator", "indexer", "ingest"]
                .map(|role| json!({"role": role, "id": format!("{role}-1")}))
                .into();
            let shards = json!([{"shard": 3, "indexer": indexer}]);
            json!({"coordination": {"seen": true}, "members": members, "shards": shards})
        };
        assert!(troubles(&status("indexer-1")).is_empty());
        let found = troubles(&status("indexer-0"));
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].starts_with("shard 3 stands still: its indexer indexer-0"), "{found:?}");
    }

    #[test]
    fn a_warning_comes_before_etcd_is_full() {
        let status = |bytes: u64| json!({"bytes": bytes, "used_bytes": 1, "quota_bytes": 100});
        assert_eq!(nearly_full(&status(74)), None);
        assert!(nearly_full(&status(75)).unwrap().starts_with("etcd is 75 % full: "));
        let unknown = |bytes: u64| json!({"bytes": bytes, "used_bytes": 1, "quota_bytes": null});
        assert_eq!(nearly_full(&unknown(1 << 30)), None);
        assert!(nearly_full(&unknown(2 << 30)).unwrap().contains("100 % full, if"));
    }

    #[test]
    fn it_says_how_full_etcd_is_where_it_knows() {
        let status = |usage: Value| json!({"coordination": {"usage": usage}});
        let told =
            usage(&status(json!({"bytes": 4 << 20, "used_bytes": 1 << 20, "quota_bytes": null})));
        assert_eq!(told.unwrap(), "etcd takes 4.2 MB, 1.0 MB of that in use");
        assert_eq!(usage(&status(Value::Null)), None);
    }
}
