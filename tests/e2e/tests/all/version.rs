//! The binary and its servers identify their build.

use ax_e2e::{ax, standalone::Standalone};
use regex::Regex;
use std::process::Command;

#[tokio::test]
async fn version_and_status_name_the_commit_and_the_kind_of_build() {
    let binary = ax::binary().await.unwrap();
    let run = |argument| Command::new(binary).arg(argument).output().unwrap().stdout;
    assert_eq!(run("version"), run("--version"));
    let printed = String::from_utf8(run("version")).unwrap();
    let form = Regex::new(r"^ax (\S+) \(commit ([0-9a-f]{8}), ([a-z]+) build\)\n$").unwrap();
    let (_, [number, commit, kind]) = form.captures(&printed).expect(&printed).extract();
    assert_eq!(number, env!("CARGO_PKG_VERSION"));
    assert!(Command::new("git").args(["cat-file", "-e", commit]).status().unwrap().success());

    let folder = tempfile::tempdir().unwrap();
    let server = Standalone::start(folder.path(), &[]).await.unwrap();
    let status = server.api().status().await.unwrap();
    for process in status["members"].as_array().unwrap().iter().chain([&status["node"]]) {
        assert_eq!(process["version"], format!("{number}+{commit}.{kind}"), "{status}");
    }
}
