//! Groups the commands in `ax --help` by audience, which clap cannot do by itself.

use clap::Command;

/// The audiences and their commands, in the order of the help text.
const GROUPS: [(&str, &[&str]); 6] = [
    (
        "For developers",
        &[
            "search", "ask", "rewrite", "review", "symbols", "def", "refs", "cat", "log", "diff",
            "blame", "trend", "monitors", "saved", "x", "mcp", "lsp", "login", "logout", "whoami",
            "keys",
        ],
    ),
    (
        "For administrators",
        &["repos", "sets", "scip", "connections", "grants", "people", "plugin", "purge"],
    ),
    (
        "For operators, to run servers",
        &["serve", "ingest", "indexer", "coordinator", "query", "config"],
    ),
    (
        "For operators, to maintain a cluster",
        &[
            "status",
            "snapshot",
            "restore",
            "promote",
            "generation",
            "shards",
            "replay",
            "drain",
            "quorum",
        ],
    ),
    ("For operators, to test a cluster", &["perf", "drill", "shadow"]),
    ("For everyone", &["tutorial", "docs", "explain", "completions", "man", "version"]),
];

/// Replaces the list of commands in the help text of `root`.
///
/// The list keeps clap's `Commands:` heading and has no empty lines, because scripts read the names
/// from that heading to the next empty line.
pub fn grouped(root: Command) -> Command {
    let header = *root.get_styles().get_header();
    let mut template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{header}Commands:{header:#}\n"
    );
    for (audience, names) in GROUPS {
        let commands = names.iter().map(|&name| Command::new(name).about(summary(&root, name)));
        let mut group = Command::new("ax")
            .max_term_width(100)
            .disable_help_subcommand(true)
            .help_template("{subcommands}")
            .subcommands(commands);
        let list = group.render_help();
        template.push_str(&format!(" {header}{audience}{header:#}\n{}", list.ansi()));
    }
    template.push_str(&format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}"));
    root.help_template(template)
}

/// Returns the first sentence of a command's description.
fn summary(root: &Command, name: &str) -> String {
    let about = root.find_subcommand(name).and_then(Command::get_about);
    let about = about.map(ToString::to_string).unwrap_or_default();
    about.split(". ").next().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::Cli;
    use clap::CommandFactory;

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let root = Cli::command();
        let mut defined: Vec<&str> = root.get_subcommands().map(Command::get_name).collect();
        let mut listed: Vec<&str> = GROUPS.iter().flat_map(|group| group.1).copied().collect();
        defined.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, defined, "add new commands to GROUPS");
    }

    #[test]
    fn help_lists_the_commands_under_their_audience() {
        let help = grouped(Cli::command()).render_help().to_string();
        for text in [
            "Commands:\n For developers\n  search ",
            "\n For administrators\n  repos ",
            "\n\nOptions:\n",
            "--version",
            "The manual is built in",
        ] {
            assert!(help.contains(text), "{text:?} is not in:\n{help}");
        }
    }
}
