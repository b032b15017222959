use super::{
    RunArgs,
    catalogue::{Drill, choose},
};
use clap::{Args as _, FromArgMatches as _};
use serde_json::{Value, json};

fn status() -> Value {
    let ids =
        "query-a query-b indexer-a indexer-b ingest-a coordinator-a coordinator-b coordinator-c";
    let member = |id: &str| json!({"id": format!("{id}-0"), "role": id.split('-').next()});
    json!({
        "node": {"id": "query-b-0", "ready": true},
        "leader": "coordinator-b-0",
        "coordination": {"seen": true},
        "members": ids.split(' ').map(member).collect::<Vec<_>>(),
        "shards": [{"shard": 0, "indexer": "indexer-a-0", "assigned_epoch": 2, "published": {"epoch": 2}}],
    })
}

fn typed(status: &Value) -> ax_api::status::StatusBody {
    serde_json::from_value(status.clone()).unwrap()
}

fn chosen(line: &str, change: fn(&mut Value)) -> Result<String, String> {
    let command = RunArgs::augment_args(clap::Command::new("run").no_binary_name(true));
    let mut status = status();
    change(&mut status);
    choose(
        &typed(&status),
        &RunArgs::from_arg_matches(&command.get_matches_from(line.split(' '))).unwrap(),
    )
}

#[test]
fn drill_targets_a_process_that_has_work() {
    for (line, member) in [
        ("query-node", "query-a-0"),
        ("indexer", "indexer-a-0"),
        ("indexer --member indexer-b", "indexer-b-0"),
        ("leader --voters 3", "coordinator-b-0"),
    ] {
        assert_eq!(chosen(line, |_| {}).unwrap(), member);
    }
    assert!(chosen("leader", |it| it["coordination"]["usage"] = json!({"bytes": 1})).is_ok());
}

#[test]
fn unsafe_drill_is_refused() {
    let refused =
        |line, change, why| assert!(chosen(line, change).unwrap_err().contains(why), "{why}");
    refused("ingest", |_| {}, "another ingest");
    refused("query-node --member query-b", |_| {}, "no eligible member");
    refused("indexer --member ingest-a", |_| {}, "0 members");
    refused("leader", |_| {}, "--voters");
    refused("leader --voters 5", |_| {}, "not a majority");
    refused("leader --voters 1", |_| {}, "more coordinators");
    refused("indexer", |it| it["store"]["failure"] = json!("away"), "away");
    refused("indexer", |it| it["members"][0]["draining"] = json!(true), "draining");
}

#[test]
fn a_takeover_is_done_when_another_process_does_the_work() {
    let mut status = status();
    assert!(Drill::Indexer.check_taken_over(&typed(&status), "indexer-a-0").is_err());
    assert!(Drill::Leader.check_taken_over(&typed(&status), "gone").is_ok());
    status["leader"] = json!("");
    assert!(Drill::Leader.check_taken_over(&typed(&status), "gone").is_err());
    status["shards"][0]["assigned_epoch"] = json!(3);
    assert!(Drill::Indexer.check_taken_over(&typed(&status), "gone").is_err());
}
