//! Checks the lists of code hosts outside Rust code against the table.

use ax_hosts::{CodeHost, HOSTS, KINDS};
use std::{collections::BTreeSet, fs};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

const INTRODUCTION: &str = "\
# Code hosts

<!-- Generated from libs/hosts/src/hosts by `make reference`. Do not edit. -->

A [connection](../guides/connections.md) discovers the repositories on any of these hosts. For another
git server, use the kind `list`.

A host without a [webhook](../guides/webhooks.md) is only polled. With linked accounts, the host's
[permissions](../guides/permissions.md) apply to searches. A connection cannot select repositories by
metadata that its host omits. [`owner:`](query.md#owners) reads each CODEOWNERS location on any host.

| host | `kind` | webhook | linked accounts | omitted metadata | CODEOWNERS |
|---|---|---|---|---|---|
";

fn row(host: &CodeHost) -> String {
    let cells = [
        host.name.to_owned(),
        format!("`{}`", host.kind),
        host.webhook.map(|webhook| format!("`{}`", webhook.path())).unwrap_or_default(),
        if host.has_accounts() { "yes" } else { "no" }.to_owned(),
        host.missing_metadata().join(", "),
        host.codeowners.map(|location| format!("`{}`", location.path)).unwrap_or_default(),
    ];
    format!("| {} |\n", cells.join(" | "))
}

#[test]
fn code_hosts_reference_is_current() {
    let path = format!("{ROOT}/docs/reference/code-hosts.md");
    let expected = INTRODUCTION.to_owned() + &HOSTS.iter().map(row).collect::<String>();
    if !fs::read_to_string(&path).is_ok_and(|page| page == expected) {
        let may_update = std::env::var_os("AX_UPDATE_DOCS").is_some_and(|value| value == "1");
        assert!(may_update, "docs/reference/code-hosts.md is out of date; run `make reference`");
        fs::write(&path, expected).unwrap();
    }
}

#[test]
fn chart_lists_every_kind() {
    let text = fs::read_to_string(format!("{ROOT}/helm/automatosx/values.schema.json")).unwrap();
    let schema: serde_json::Value = serde_json::from_str(&text).unwrap();
    let with_accounts = HOSTS.iter().filter(|host| host.has_accounts()).map(|host| host.kind);
    let lists = [("connections", BTreeSet::from(KINDS)), ("codeHosts", with_accounts.collect())];
    for (key, expected) in lists {
        let kind = &schema["properties"][key]["additionalProperties"]["properties"]["kind"];
        let listed = kind["enum"].as_array().unwrap().iter().map(|name| name.as_str().unwrap());
        assert_eq!(listed.collect::<BTreeSet<_>>(), expected, "{key}");
    }
}
