//! The `ax status` command, which shows the state of the cluster and its problems.

mod repositories;
mod storage;

pub use ax_api::health::troubles;

use crate::ServerArgs;
use ax_api::{
    endpoints::GET_STATUS,
    health::describe_standby,
    status::{MemberBody, QuarantinedBody, ShardStatusBody, StatusBody},
    storage::StorageBody,
};
use ax_client::{Client, Reply};
use ax_common::{format_age, format_bytes, plural, time};
use ax_terminal::{
    out::{fail, line, visible},
    style::{Styles, paint},
    table::{Align, lines},
};
use clap::Args;
use serde_json::Value;
use std::{io::IsTerminal, process::ExitCode, time::Duration};

/// Arguments of `ax status`.
#[derive(Debug, Args)]
pub struct StatusArgs {
    /// Print JSON instead of tables.
    #[arg(long)]
    pub json: bool,
    /// Refresh every second until interrupted.
    #[arg(long)]
    pub watch: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Prints the cluster status. Exit status: 0 healthy, 1 problems found, 2 error.
pub async fn run(args: StatusArgs) -> ExitCode {
    let api = match Client::new(&args.server.server) {
        Ok(api) => api,
        Err(error) => return fail(error),
    };
    loop {
        // Older servers ignore this parameter.
        let status = api.call(GET_STATUS, []).query("brief", !args.json).send().await;
        let storage = if status.is_ok() { storage::fetch(&api).await } else { None };
        if args.watch && !args.json {
            let clear = if std::io::stdout().is_terminal() { "\x1b[H\x1b[2J" } else { "" };
            line(format!("{clear}{}\n", time::format(ax_model::now_ms())));
        }
        let ended = status.map_or_else(fail, |status| show(&status, storage.as_ref(), args.json));
        if !args.watch {
            return ended;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

fn show(
    status: &Reply<StatusBody>,
    storage: Option<&Reply<StorageBody>>,
    as_json: bool,
) -> ExitCode {
    if as_json {
        line(with_storage(status.json.clone(), storage.map(|storage| &storage.json)));
    } else {
        print_all(status);
        if let Some(storage) = storage {
            print_section("storage", &storage::lines(storage, ax_model::now_ms()));
        }
    }
    if troubles(status).is_empty() { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

/// Adds the field `storage` to the status, if the server has reported its storage usage.
fn with_storage(mut status: Value, storage: Option<&Value>) -> Value {
    if let Some((fields, storage)) = status.as_object_mut().zip(storage) {
        fields.insert("storage".to_owned(), storage.clone());
    }
    status
}

fn print_all(status: &StatusBody) {
    let styles = Styles::for_stdout();
    for trouble in troubles(status) {
        line(paint(styles.warn, &visible(&trouble)));
    }
    let standby = status.standby.as_ref().map(describe_standby);
    for note in [standby, usage(status), symbol_update(status)].into_iter().flatten() {
        line(note);
        line("");
    }
    section("members", &members(status));
    let generation = Some(status.generation).filter(|number| *number > 1);
    section(
        &generation
            .map_or_else(|| "shards".to_owned(), |number| format!("shards of generation {number}")),
        &shards(status),
    );
    print_section("repositories", &repositories::lines(&status.repositories, status.num_omitted));
    section("quarantined changes (retry one with `ax replay SHARD OFFSET`)", &quarantined(status));
}

/// Formats the size of the coordination store, if the backend reports it.
fn usage(status: &StatusBody) -> Option<String> {
    let usage = status.coordination.usage.as_ref()?;
    let (bytes, used) = (usage.bytes, usage.used_bytes);
    let of =
        usage.quota_bytes.map_or_else(String::new, |quota| format!(" of {}", format_bytes(quota)));
    Some(format!("etcd database size: {}{of} ({} in use)", format_bytes(bytes), format_bytes(used)))
}

/// Formats the progress of extracting symbols with new rules, if any shard has not finished.
fn symbol_update(status: &StatusBody) -> Option<String> {
    let left =
        status.shards.iter().filter_map(|shard| Some(shard.published.as_ref()?.outdated_bytes));
    let left: Vec<u64> = left.filter(|num_bytes| *num_bytes > 0).collect();
    let (text, shards) = (format_bytes(left.iter().sum()), plural(left.len() as u64, "shard"));
    (!left.is_empty())
        .then(|| format!("updating symbols in the background: {text} of text left in {shards}"))
}

/// Prints a table, unless it has only a header.
fn section(title: &str, table: &[String]) {
    if table.len() > 1 {
        print_section(title, table);
    }
}

fn print_section(title: &str, lines: &[String]) {
    if !lines.is_empty() {
        line(title);
        lines.iter().for_each(|row| line(format!("  {row}")));
        line("");
    }
}

fn members(status: &StatusBody) -> Vec<String> {
    let header = [
        ("role", Align::Left),
        ("id", Align::Left),
        ("http", Align::Left),
        ("grpc", Align::Left),
        ("version", Align::Left),
        ("up", Align::Right),
        ("", Align::Left),
    ];
    let row = |member: &MemberBody| {
        let since = member.started_at_ms;
        let draining = member.draining;
        vec![
            member.role.clone(),
            member.id.clone(),
            member.http.clone(),
            member.grpc.clone(),
            member.version.clone(),
            format_age(ax_model::now_ms() - since),
            if draining { "draining".to_owned() } else { String::new() },
        ]
    };
    lines(&header, &status.members.iter().map(row).collect::<Vec<_>>())
}

fn shards(status: &StatusBody) -> Vec<String> {
    let header = [
        ("shard", Align::Right),
        ("indexer", Align::Left),
        ("epoch", Align::Right),
        ("manifest", Align::Right),
        ("position", Align::Right),
        ("lag", Align::Right),
        ("loaded", Align::Right),
        ("segments", Align::Right),
        ("documents", Align::Right),
        ("text", Align::Right),
        ("unparsed", Align::Right),
    ];
    let row = |shard: &ShardStatusBody| {
        let (published, here) = (shard.published.as_ref(), shard.here.as_ref());
        let indexer = shard.indexer.clone();
        vec![
            shard.shard.to_string(),
            if indexer.is_empty() { "nobody".to_owned() } else { indexer },
            shard.assigned_epoch.to_string(),
            or_dash(published.map(|published| published.manifest_version)),
            or_dash(published.map(|published| published.position)),
            or_dash(published.map(|published| published.lag)),
            or_dash(here.map(|here| here.manifest_version)),
            or_dash(here.map(|here| here.num_segments)),
            or_dash(here.map(|here| here.live_docs)),
            or_dash(here.map(|here| format_bytes(here.text_bytes))),
            or_dash(here.map(|here| format_bytes(here.unparsed_bytes))),
        ]
    };
    lines(&header, &status.shards.iter().map(row).collect::<Vec<_>>())
}

fn quarantined(status: &StatusBody) -> Vec<String> {
    let header = [
        ("shard", Align::Right),
        ("offset", Align::Right),
        ("code", Align::Left),
        ("key", Align::Left),
        ("reason", Align::Prose),
    ];
    let row = |change: &QuarantinedBody| {
        vec![
            change.shard.to_string(),
            change.offset.to_string(),
            change.code.clone(),
            change.key.clone(),
            change.reason.clone(),
        ]
    };
    lines(&header, &status.quarantined.iter().map(row).collect::<Vec<_>>())
}

fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

#[cfg(test)]
mod tests {
    use super::{symbol_update, usage, with_storage};
    use serde_json::{Value, json};

    fn troubles(status: &Value) -> Vec<String> {
        super::troubles(&serde_json::from_value(status.clone()).unwrap())
    }

    fn nearly_full(usage: &Value) -> Option<String> {
        ax_api::health::nearly_full(&serde_json::from_value(usage.clone()).unwrap())
    }

    #[test]
    fn status_lists_each_problem_once() {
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
            "shard 1 is being rebuilt: 42% done (position 21 of 50); reason: AX-C002: old";
        assert!(troubles(&status).iter().any(|trouble| trouble == rebuilding));
        assert!(troubles(&json!({"node": {"ready": true}})).is_empty());
    }

    /// A missing role is reported even if the last known lag is 0.
    #[test]
    fn missing_role_is_reported() {
        let status = |roles: &[&str], failure: &str| {
            let members: Vec<Value> = roles.iter().map(|role| json!({"role": role})).collect();
            json!({"node": {"ready": true}, "coordination": {"seen": true, "failure": failure}, "members": members})
        };
        assert!(troubles(&status(&["coordinator", "indexer", "ingest", "query"], "")).is_empty());
        let found = troubles(&status(&["coordinator", "query"], ""));
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].starts_with("no indexer is running"), "{found:?}");
        assert_eq!(
            troubles(&status(&[], "AX-K001: away")),
            ["AX-K001: away"],
            "roles are unknown while coordination is unavailable"
        );
    }

    /// Shards that cannot be reassigned, for example because etcd is full, must be reported.
    #[test]
    fn shard_without_a_running_indexer_is_reported() {
        let status = |indexer: &str| {
            let members: Vec<Value> = ["coordinator", "indexer", "ingest"]
                .map(|role| json!({"role": role, "id": format!("{role}-1")}))
                .into();
            let shards = json!([{"shard": 3, "indexer": indexer}]);
            json!({"node": {"ready": true}, "coordination": {"seen": true}, "members": members, "shards": shards})
        };
        assert!(troubles(&status("indexer-1")).is_empty());
        let found = troubles(&status("indexer-0"));
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].starts_with("shard 3 is stalled: its indexer indexer-0"), "{found:?}");
    }

    #[test]
    fn json_gains_storage_only_if_the_server_reports_it() {
        let (status, storage) = (json!({"leader": "a", "unknown": 1}), json!({"node": "b"}));
        assert_eq!(with_storage(status.clone(), None), status);
        let expected = json!({"leader": "a", "unknown": 1, "storage": {"node": "b"}});
        assert_eq!(with_storage(status, Some(&storage)), expected);
    }

    #[test]
    fn warns_before_etcd_is_full() {
        let status = |bytes: u64| json!({"bytes": bytes, "used_bytes": 1, "quota_bytes": 100});
        assert_eq!(nearly_full(&status(74)), None);
        assert!(nearly_full(&status(75)).unwrap().starts_with("etcd is 75% full: "));
        let unknown = |bytes: u64| json!({"bytes": bytes, "used_bytes": 1, "quota_bytes": null});
        assert_eq!(nearly_full(&unknown(1 << 30)), None);
        assert!(nearly_full(&unknown(2 << 30)).unwrap().contains("100% full, assuming"));
    }

    #[test]
    fn etcd_usage_is_shown_when_available() {
        let status = |usage: Value| {
            serde_json::from_value(json!({"coordination": {"usage": usage}})).unwrap()
        };
        let told =
            usage(&status(json!({"bytes": 4 << 20, "used_bytes": 1 << 20, "quota_bytes": null})));
        assert_eq!(told.unwrap(), "etcd database size: 4.2 MB (1.0 MB in use)");
        assert_eq!(usage(&status(Value::Null)), None);
    }

    #[test]
    fn symbol_update_is_shown_as_progress_and_not_as_a_problem() {
        let status = |left: [u64; 3]| {
            let shards = left.map(|left| json!({"published": {"outdated_bytes": left}}));
            json!({"node": {"ready": true}, "shards": shards})
        };
        let shown = |left| symbol_update(&serde_json::from_value(status(left)).unwrap());
        assert!(shown([100, 0, 200]).unwrap().ends_with("300 B of text left in 2 shards"));
        assert_eq!(shown([0, 0, 0]), None);
        assert!(troubles(&status([100, 0, 200])).is_empty());
    }
}
