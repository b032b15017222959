//! Connections and their plans, for people.

use crate::client::{
    json::{number, rows, text},
    out::{line, visible},
    table::{self, Align},
};
use ax_model::now_ms;
use serde_json::Value;

/// Each action, with the words for its count in a plan, and when it is done.
const ACTIONS: [(&str, &str, &str); 9] = [
    ("add", "to add", "added"),
    ("rename", "to rename", "renamed"),
    ("update", "to update", "updated"),
    ("hide", "to hide", "hidden"),
    ("remove", "to remove", "removed"),
    ("wait", "to remove after a second listing", "to remove after a second listing"),
    ("hold", "held", "held"),
    ("keep", "unchanged", "unchanged"),
    ("skip", "left out", "left out"),
];

pub fn list(answer: &Value) {
    let row = |it: &Value| {
        let count = number(it, "num_repositories").to_string();
        vec![
            text(it, "name"),
            text(&it["settings"], "kind"),
            origin(it).to_owned(),
            count,
            listed(it),
            state(it),
        ]
    };
    let all: Vec<_> = rows(answer, "connections").map(row).collect();
    if all.is_empty() {
        return line("no connections; add one: ax connections add NAME --kind github --org ORG");
    }
    let header = ["NAME", "KIND", "FROM", "REPOSITORIES", "LISTED", "STATE"];
    let header =
        header.map(|it| (it, if it == "REPOSITORIES" { Align::Right } else { Align::Left }));
    table::lines(&header, &all).into_iter().for_each(line);
}

pub fn connection(it: &Value) {
    field("name", &text(it, "name"));
    field("from", origin(it));
    field("state", &state(it));
    field("repositories", &number(it, "num_repositories").to_string());
    field("listed", &listed(it));
    if number(&it["state"], "complete_at_ms") > 0 {
        field("result", &summary(&it["state"]["counts"], false));
    }
    line("");
    settings("", &it["settings"]);
}

pub fn task(task: &Value) {
    let row = |it: &Value| {
        ["action", "name", "reason"].map(|key| visible(&text(it, key)).into_owned()).to_vec()
    };
    let (entries, counts): (Vec<_>, _) =
        (rows(task, "entries").map(row).collect(), &task["counts"]);
    if !entries.is_empty() {
        table::lines(&["ACTION", "NAME", "NOTE"].map(|it| (it, Align::Left)), &entries)
            .into_iter()
            .for_each(line);
    }
    let all: u64 = ACTIONS.iter().map(|it| number(counts, it.0)).sum();
    if let more @ 1.. = all.saturating_sub(number(counts, "keep") + entries.len() as u64) {
        line(format!("and {more} more"));
    }
    if all > 0 || text(task, "failure").is_empty() {
        line(summary(counts, task["request"]["action"] == "plan"));
    }
    if number(counts, "hold") > 0 {
        let name = text(task, "connection");
        line(format!(
            "More than a tenth would go. If that is right: ax connections sync {name} --allow-removals"
        ));
    }
}

pub fn guide(guide: &Value) {
    field("where", &text(guide, "place"));
    field("URL", &text(guide, "url"));
    field("content type", "application/json");
    field("secret", "the value of ingest.webhook_secret");
    field("events", &text(guide, "events"));
}

pub fn removed(it: &Value) {
    line(format!(
        "removed {}; repositories that go with it: {}",
        text(it, "name"),
        number(it, "num_repositories")
    ));
}

fn field(name: &str, value: &str) {
    line(format!("{name:<13} {}", visible(value)));
}

/// Those that are set, as the configuration would have them.
fn settings(prefix: &str, table: &Value) {
    for (key, value) in table.as_object().into_iter().flatten() {
        match value.to_string().as_str() {
            _ if value.is_object() => settings(&format!("{key}."), value),
            "null" | "false" | "0" | "[]" | "\"\"" => {}
            value => line(format!("{prefix}{key} = {}", visible(value))),
        }
    }
}

fn origin(it: &Value) -> &'static str {
    if it["declared"] == true { "configuration" } else { "API" }
}

fn listed(it: &Value) -> String {
    match number(&it["state"], "complete_at_ms").cast_signed() {
        0 => "never".to_owned(),
        at_ms => format!("{} ago", table::age(now_ms() - at_ms)),
    }
}

fn state(it: &Value) -> String {
    match (text(&it["state"], "failure").as_str(), number(&it["state"]["counts"], "hold")) {
        ("", 0) if it["settings"]["paused"] == true => "paused".to_owned(),
        ("", 0) if number(&it["state"], "complete_at_ms") == 0 => {
            "waiting for its first listing".to_owned()
        }
        ("", 0) => "ok".to_owned(),
        ("", held) => format!("{held} removals held; see ax connections plan {}", text(it, "name")),
        (failure, _) => visible(failure).into_owned(),
    }
}

fn summary(counts: &Value, is_plan: bool) -> String {
    let counted = ACTIONS.iter().filter(|it| number(counts, it.0) > 0);
    let parts: Vec<_> = counted
        .map(|(action, planned, done)| {
            format!("{} {}", number(counts, action), if is_plan { planned } else { done })
        })
        .collect();
    if parts.is_empty() { "the host lists no repositories".to_owned() } else { parts.join(", ") }
}
