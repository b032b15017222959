//! The `ax` binary, which contains the client, the standalone server and every cluster role.
//!
//! This crate only sets up the allocator, parses the command line and dispatches to the crates that
//! implement the commands.

mod allocator;
mod cli;
mod embedded;
mod help;
#[cfg(test)]
mod reference_tests;

use ax_server::roles::commands;
use clap::{
    CommandFactory, Parser,
    builder::StyledStr,
    error::{ContextKind, ContextValue},
};
use cli::{Cli, Command, QueryAction, SearchOnly};
use std::process::ExitCode;

fn main() -> ExitCode {
    embedded::install();
    match parsed().command {
        Command::Search(args) => ax_cli::run(ax_cli::search::run(args)),
        Command::Symbols(args) => ax_cli::run(ax_cli::symbols::run(args)),
        Command::Def(args) => ax_cli::run_or_fail(ax_cli::def::run(args)),
        Command::Refs(args) => ax_cli::run_or_fail(ax_cli::refs::run(args)),
        Command::Cat(args) => ax_cli::run_or_fail(ax_cli::cat::run(args)),
        Command::Log(args) => ax_cli::run_or_fail(ax_cli::history::log::run(args)),
        Command::Diff(args) => ax_cli::run_or_fail(ax_cli::history::diff::run(args)),
        Command::Blame(args) => ax_cli::run_or_fail(ax_cli::history::blame::run(args)),
        Command::Ask(args) => ax_cli::run_or_fail(ax_cli::ask::run(args)),
        Command::Rewrite(args) => ax_cli::run_or_fail(ax_cli::rewrite::run(args)),
        Command::Review(args) => ax_cli::run_or_fail(ax_cli::review::run(args)),
        Command::Trend(args) => ax_cli::run_or_fail(ax_cli::history::trend::run(args)),
        Command::Tutorial(args) => ax_cli::run(ax_tutorial::run(args)),
        Command::Mcp(args) => ax_cli::run(ax_server_cli::mcp::run(args)),
        Command::Lsp(args) => ax_lsp::run(args),
        Command::Repos(args) => ax_cli::run(ax_cli::repos::run(args)),
        Command::Connections(args) => ax_cli::run_or_fail(ax_cli::connections::run(args)),
        Command::Status(args) => ax_cli::run(ax_cli::status::run(args)),
        Command::Shards(args) => ax_cli::run(ax_cli::shards::run(args)),
        Command::Snapshot(args) => ax_cli::run_or_fail(ax_server_cli::snapshot::run(args)),
        Command::Promote(args) => ax_cli::run_or_fail(ax_cli::promote::run(args)),
        Command::Purge(args) => ax_cli::run_or_fail(ax_cli::purge::run(args)),
        Command::Restore(args) => ax_cli::run_or_fail(ax_server_cli::restore::run(args)),
        Command::Generation(args) => ax_cli::run_or_fail(ax_cli::generation::run(args)),
        Command::Drain(args) => ax_cli::run_or_fail(ax_cli::drain::run(args)),
        Command::Drill(args) => ax_cli::run_or_fail(ax_cli::drill::run(args)),
        Command::Serve(args) => ax_server::serve::run(args),
        Command::Ingest(args) => commands::run_ingest(&args),
        Command::Indexer(args) => commands::run_indexer(&args),
        Command::Coordinator(args) => commands::run_coordinator(&args),
        Command::Query(args) => match args.action {
            Some(QueryAction::Explain(args)) => ax_cli::run(ax_cli::explain::run(args)),
            None => commands::run_query(&args.role),
        },
        Command::Perf(args) => ax_bench::commands::run(args),
        Command::Shadow(args) => ax_cli::run(ax_bench::commands::shadow::run(args)),
        Command::Quorum(args) => ax_cli::run(ax_server_cli::quorum::run(args)),
        Command::Config(args) => ax_server_cli::config::run(&args),
        Command::Login(args) => ax_cli::run_or_fail(ax_cli::login::login(args)),
        Command::Logout(args) => ax_cli::run_or_fail(ax_cli::login::logout(args)),
        Command::Whoami(args) => ax_cli::run_or_fail(ax_cli::login::whoami(args)),
        Command::Keys(args) => ax_cli::run_or_fail(ax_cli::keys::run(args)),
        Command::Scip(args) => ax_cli::run_or_fail(ax_cli::scip::run(args)),
        Command::Monitors(args) => ax_cli::run_or_fail(ax_cli::monitors::run(args)),
        Command::Saved(args) => ax_cli::run_or_fail(ax_cli::saved::run(args)),
        Command::Sets(args) => ax_cli::run_or_fail(ax_cli::sets::run(args)),
        Command::Grants(args) => ax_cli::run_or_fail(ax_cli::grants::run(args)),
        Command::People(args) => ax_cli::run_or_fail(ax_cli::people::run(args)),
        Command::Plugin(args) => ax_plugin_cli::run(args),
        Command::X(args) => ax_cli::run_or_fail(ax_plugin_cli::command::run(args)),
        Command::Replay(args) => ax_cli::run(ax_cli::replay::run(args)),
        Command::Docs(args) => ax_cli::docs::run(&args),
        Command::Explain(args) => ax_cli::error_codes::run(&args),
        Command::Completions(args) => ax_cli::generate::completions(&args, Cli::command()),
        Command::Man(args) => ax_cli::generate::man_pages(&args, Cli::command()),
        Command::Version => ax_server_cli::config::version(embedded::VERSION),
    }
}

/// Parses the command line. If the user passes a grep flag, suggests the `ax` equivalent.
fn parsed() -> Cli {
    let arguments: Vec<_> = ax_cli::query_args::arguments(std::env::args_os()).collect();
    // Without a command, clap prints the help, the version or an error, and exits. Grouping the
    // commands takes time, so it is done only in that case.
    if arguments.get(1).is_none_or(|first| first.to_string_lossy().starts_with('-')) {
        help::grouped(Cli::command()).get_matches_from(&arguments);
    }
    // Describing all commands to clap takes longer than a search. The full parser handles the help and all errors.
    if arguments.get(1).is_some_and(|name| name == "search")
        && let Ok(SearchOnly { args }) = SearchOnly::try_parse_from(&arguments[1..])
    {
        return Cli { command: Command::Search(args) };
    }
    let reads_history = arguments
        .get(1)
        .is_some_and(|name| matches!(name.to_str(), Some("log" | "diff" | "blame")));
    Cli::try_parse_from(arguments).unwrap_or_else(|mut error| {
        let flag =
            error.get(ContextKind::InvalidArg).filter(|_| !reads_history).map(ToString::to_string);
        if let Some(advice) = flag.as_deref().and_then(ax_cli::query_args::advice_for_refused) {
            let advice = vec![StyledStr::from(advice)];
            error.insert(ContextKind::Suggested, ContextValue::StyledStrs(advice));
        }
        error.exit()
    })
}
