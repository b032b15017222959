//! Reads commands and their flags from `--help`.

use anyhow::{Context as _, ensure};
use regex::Regex;
use std::{
    collections::{BTreeMap, BTreeSet},
    process::Output,
};
use tokio::process::Command;

/// Flags by command, as in `ax repos add`.
pub type Commands = BTreeMap<String, BTreeSet<String>>;

/// Runs `ax`.
pub async fn run(args: &[&str]) -> anyhow::Result<Output> {
    let mut ax = Command::new(ax_e2e::ax::binary().await?);
    ax.args(args).kill_on_drop(true).output().await.context("run ax")
}

/// Returns the commands of the build under test.
pub async fn offered() -> anyhow::Result<Commands> {
    let mut commands = Commands::new();
    let mut left = vec!["ax".to_owned()];
    while let Some(command) = left.pop() {
        let args: Vec<&str> = command.split(' ').skip(1).chain(["--help"]).collect();
        let help = run(&args).await?;
        ensure!(help.status.success(), "{command} --help failed");
        let (flags, below) = read(&String::from_utf8(help.stdout)?);
        left.extend(below.iter().map(|name| format!("{command} {name}")));
        commands.insert(command, flags);
    }
    Ok(commands)
}

/// The flags and the subcommands in a help text.
fn read(help: &str) -> (BTreeSet<String>, Vec<String>) {
    let flag = Regex::new(r"(?:^|[^\w-])(--[a-z][a-z0-9-]*)").unwrap();
    let options = help.rsplit_once("Options:").map_or("", |(_, options)| options);
    let flags = flag.captures_iter(options).map(|found| found[1].to_owned()).collect();
    let command = Regex::new(r"^  ([a-z][a-z-]*)(?:  |$)").unwrap();
    let listed = help.split_once("Commands:\n").map_or("", |(_, listed)| listed);
    let listed = listed.lines().take_while(|line| !line.is_empty());
    let names = listed.filter_map(|line| Some(command.captures(line)?[1].to_owned()));
    (flags, names.filter(|name| name != "help").collect())
}

/// Lists the commands and flags that are in `then` but not in `now`.
pub fn gone(then: &Commands, now: &Commands) -> Vec<String> {
    let mut gone = Vec::new();
    for (command, flags) in then {
        let Some(there) = now.get(command) else {
            gone.push(format!("command gone: {command}"));
            continue;
        };
        gone.extend(flags.difference(there).map(|flag| format!("flag gone: {command} {flag}")));
    }
    gone
}

#[test]
fn help_text_is_parsed() {
    let (flags, commands) = read(
        "Usage: ax <COMMAND>\n\nCommands:\n  search  Search --not-a-flag\n  repos   List\n          more\n  help    Help\n\n\
         Options:\n  -h, --help           Help\n      --max-lines <N>  Lines [default: 3]\n",
    );
    assert_eq!(flags.into_iter().collect::<Vec<_>>(), ["--help", "--max-lines"]);
    assert_eq!(commands, ["search", "repos"]);
}
