//! Backward compatibility with releases. Each directory in `tests/released` is named after a
//! release's commit, and records its commands, flags, configuration, routes, contracts, metrics,
//! error codes, and a data directory with its responses. A failing test lists each incompatibility.
//!
//! `AX_RECORD=COMMIT cargo test --workspace --test e2e released::record -- --ignored` adds the folder of a new release.

mod answers;
mod commands;
mod contracts;
mod extraction_rules;
mod names;
mod record;
mod routes;

use serde_json::{Map, Value};
use std::{
    fs,
    path::{Path, PathBuf},
};

/// The entries of a release's directory, in sorted order. Each is read by a test below.
const RECORDED: [&str; 7] =
    ["cli.json", "config.toml", "data.tar.xz", "http.json", "names.txt", "proto", "routes.json"];

/// The only release that was recorded without `routes.json`.
const WITHOUT_ROUTES: &str = "9d89c25";

/// Where the releases are.
fn releases_folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../released")
}

/// The folder of each release, with its name.
fn releases() -> Vec<(String, PathBuf)> {
    let folders = fs::read_dir(releases_folder()).unwrap().map(|entry| entry.unwrap().path());
    let named = |path: PathBuf| (path.file_name().unwrap().to_string_lossy().into_owned(), path);
    let mut releases: Vec<_> = folders.filter(|path| path.is_dir()).map(named).collect();
    releases.sort();
    assert!(!releases.is_empty(), "there is nothing to compare with");
    releases
}

/// Fails with a line for each broken promise.
#[track_caller]
fn expect_kept(broken: &[String]) {
    assert!(broken.is_empty(), "{} promises broken:\n{}\n", broken.len(), broken.join("\n"));
}

#[tokio::test(flavor = "multi_thread")]
async fn every_command_and_flag_still_exists() {
    let now = commands::offered().await.unwrap();
    let mut broken = Vec::new();
    for (release, folder) in releases() {
        let then = serde_json::from_slice(&fs::read(folder.join("cli.json")).unwrap()).unwrap();
        broken
            .extend(commands::gone(&then, &now).into_iter().map(|gap| format!("{release}: {gap}")));
    }
    expect_kept(&broken);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_released_configuration_is_accepted() {
    let mut broken = Vec::new();
    for (release, folder) in releases() {
        let config = folder.join("config.toml").display().to_string();
        let checked = commands::run(&["config", "check", "--config", &config]).await.unwrap();
        if !checked.status.success() {
            let said = String::from_utf8_lossy(&checked.stderr).trim().replace('\n', " ");
            broken.push(format!("{release}: configuration refused: {said}"));
        }
    }
    expect_kept(&broken);
}

#[test]
fn every_message_has_its_fields() {
    let now = contracts::read(&releases_folder().join("../../proto")).unwrap();
    let mut broken = Vec::new();
    for (release, folder) in releases() {
        let then = contracts::read(&folder.join("proto")).unwrap();
        assert!(!then.is_empty());
        broken.extend(
            contracts::gone(&then, &now).into_iter().map(|gap| format!("{release}: {gap}")),
        );
    }
    expect_kept(&broken);
}

#[test]
fn every_metric_and_error_code_still_exists() {
    let now = names::documented().unwrap();
    let mut broken = Vec::new();
    for (release, folder) in releases() {
        let then = fs::read_to_string(folder.join("names.txt")).unwrap();
        assert!(!then.is_empty());
        let gone = then.lines().filter(|name| !now.contains(*name));
        broken.extend(gone.map(|name| format!("{release}: gone: {name}")));
    }
    expect_kept(&broken);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_data_folder_opens_with_the_same_answers() {
    let mut broken = Vec::new();
    for (release, folder) in releases() {
        let then: Map<String, Value> =
            serde_json::from_slice(&fs::read(folder.join("http.json")).unwrap()).unwrap();
        let requests: Vec<&str> = then.keys().map(String::as_str).collect();
        let is_stale = then.values().any(answers::reports_stale);
        let gaps = match answers::collect(&folder.join("data.tar.xz"), &requests, is_stale).await {
            Ok(now) => answers::gone(&then, &now),
            Err(error) => vec![format!("the data folder does not open: {error:#}")],
        };
        broken.extend(gaps.into_iter().map(|gap| format!("{release}: {gap}")));
    }
    expect_kept(&broken);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_route_parameter_and_mcp_tool_still_exists() {
    let now = routes::offered().await.unwrap();
    let mut broken = Vec::new();
    for (release, folder) in releases().into_iter().filter(|(name, _)| name != WITHOUT_ROUTES) {
        let then = serde_json::from_slice(&fs::read(folder.join("routes.json")).unwrap()).unwrap();
        broken.extend(routes::gone(&then, &now).into_iter().map(|gap| format!("{release}: {gap}")));
    }
    expect_kept(&broken);
}

#[test]
fn releases_contain_exactly_the_files_that_are_checked() {
    for (release, folder) in releases() {
        let entries = fs::read_dir(folder).unwrap();
        let mut found: Vec<String> =
            entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        found.sort();
        let mut expected = RECORDED.to_vec();
        expected.retain(|name| *name != "routes.json" || release != WITHOUT_ROUTES);
        assert_eq!(found, expected, "{release}");
    }
}
