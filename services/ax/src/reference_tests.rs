//! Generates `docs/reference/cli.md` from the command definitions, and checks that it is current.

use crate::cli::Cli;
use clap::{Arg, Command, CommandFactory, builder::StyledStr};
use std::{fs, path::Path};

const INTRODUCTION: &str = "\
# Command line

<!-- Generated from the help texts by `make reference`. Do not edit. -->

This page lists every `ax` command with its arguments and options. `ax COMMAND --help` prints the same text.
";

#[test]
fn cli_reference_is_current() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/cli.md");
    let expected = reference();
    if fs::read_to_string(&path).is_ok_and(|page| page == expected) {
        return;
    }
    let may_update = std::env::var_os("AX_UPDATE_DOCS").is_some_and(|value| value == "1");
    assert!(may_update, "docs/reference/cli.md is out of date; run `make reference`");
    fs::write(&path, expected).unwrap();
}

#[test]
fn help_text_is_escaped_and_linked() {
    assert_eq!(
        markdown(&"Use <N> or `<N>`. See docs/errors.md.".into()),
        "Use \\<N> or `<N>`. See [docs/errors.md](../errors.md)."
    );
}

fn reference() -> String {
    let mut root = Cli::command();
    root.build();
    let mut blocks = vec![INTRODUCTION.trim_end().to_owned()];
    describe_subcommands(&root, "ax", &mut blocks);
    blocks.join("\n\n") + "\n"
}

/// Appends a section for each subcommand of `parent`, whose full name is `parent_name`.
fn describe_subcommands(parent: &Command, parent_name: &str, blocks: &mut Vec<String>) {
    let level = if parent_name == "ax" { "##" } else { "###" };
    let shown = |command: &&Command| !command.is_hide_set() && command.get_name() != "help";
    for command in parent.get_subcommands().filter(shown) {
        let name = format!("{parent_name} {}", command.get_name());
        blocks.push(format!("{level} `{name}`"));
        blocks.extend(command.get_long_about().or(command.get_about()).map(markdown));
        blocks.push(format!("```text\n{}\n```", command.clone().render_usage()));
        let arguments = command.get_arguments();
        let arguments = arguments.filter(|arg| !arg.is_hide_set() && arg.get_id() != "help");
        let items: Vec<String> = arguments.map(describe_argument).collect();
        if !items.is_empty() {
            blocks.push(items.join("\n"));
        }
        describe_subcommands(command, &name, blocks);
    }
}

fn describe_argument(arg: &Arg) -> String {
    let short = arg.get_short().filter(|_| arg.get_long().is_some());
    let short = short.map(|letter| format!("`-{letter}`, ")).unwrap_or_default();
    let help = arg.get_long_help().or(arg.get_help()).map(markdown);
    let mut sentences: Vec<String> = help.into_iter().collect();
    if arg.get_action().takes_values() {
        let values = arg.get_possible_values();
        let values = values.iter().filter(|value| !value.is_hide_set());
        let values: Vec<_> = values.map(|value| value.get_name()).collect();
        if !values.is_empty() && !arg.is_hide_possible_values_set() {
            sentences.push(format!("Values: `{}`.", values.join("`, `")));
        }
        let defaults = arg.get_default_values().iter().map(|value| value.to_string_lossy());
        let default = defaults.collect::<Vec<_>>().join(" ");
        if !default.is_empty() && !arg.is_hide_default_value_set() {
            sentences.push(format!("Default: `{default}`."));
        }
    }
    sentences.extend(arg.get_env().map(|name| format!("Environment: `{}`.", name.display())));
    format!("- {short}`{arg}`: {}", sentences.join(" ").replace("\n\n", " "))
}

/// Converts a help text, in which only backticks are markup. Restores the full stop that clap removes.
fn markdown(help: &StyledStr) -> String {
    let help = help.to_string();
    let parts = help.trim_end().split('`').enumerate().map(|(index, part)| {
        let is_code = !index.is_multiple_of(2);
        if is_code { part.to_owned() } else { part.split_inclusive(' ').map(word).collect() }
    });
    let text = parts.collect::<Vec<String>>().join("`");
    if text.ends_with('.') { text } else { text + "." }
}

/// Links a word that names a page of the manual, and escapes any other word.
fn word(text: &str) -> String {
    match text.strip_prefix("docs/").and_then(|path| path.split_once(".md")) {
        Some((page, rest)) if !rest.starts_with('#') => {
            format!("[docs/{page}.md](../{page}.md){rest}")
        }
        _ => text.replace('\\', "\\\\").replace('<', "\\<").replace('*', "\\*").replace('[', "\\["),
    }
}
