//! AutomatosX: every role, the standalone server and the client, in one binary.

mod allocator;
mod cli;
mod client;
mod config;
mod config_command;
mod perf;
mod plugin;
mod query_args;
mod quorum_command;
mod roles;
mod serve;

use clap::{
    Parser,
    builder::StyledStr,
    error::{ContextKind, ContextValue},
};
use cli::{Cli, Command};
use roles::{process::run_role, query::QueryAction};
use std::process::ExitCode;

fn main() -> ExitCode {
    match parsed().command {
        Command::Search(args) => client::run(client::search::run(args)),
        Command::Symbols(args) => client::run(client::symbols::run(args)),
        Command::Mcp(args) => client::run(client::mcp::run(args)),
        Command::Repos(args) => client::run(client::repos::run(args)),
        Command::Connections(args) => client::run_or_fail(client::connections::run(args)),
        Command::Status(args) => client::run(client::status::run(args)),
        Command::Shards(args) => client::run(client::shards::run(args)),
        Command::Snapshot(args) => client::run_or_fail(client::snapshot::run(args)),
        Command::Purge(args) => client::run_or_fail(client::purge::run(args)),
        Command::Restore(args) => client::run_or_fail(client::restore::run(args)),
        Command::Generation(args) => client::run_or_fail(client::generation::run(args)),
        Command::Drain(args) => client::run_or_fail(client::drain::run(args)),
        Command::Drill(args) => client::run_or_fail(client::drill::run(args)),
        Command::Serve(args) => serve::run(args),
        Command::Ingest(args) => run_role(&args, "ingest", roles::ingest::run),
        Command::Indexer(args) => run_role(&args, "indexer", roles::indexer::run),
        Command::Coordinator(args) => run_role(&args, "coordinator", roles::coordinator::run),
        Command::Query(args) => match args.action {
            Some(QueryAction::Explain(args)) => client::run(client::explain::run(args)),
            None => run_role(&args.role, "query", roles::query::run),
        },
        Command::Perf(args) => perf::run(args),
        Command::Shadow(args) => client::run(perf::shadow::run(args)),
        Command::Quorum(args) => client::run(quorum_command::run(args)),
        Command::Config(args) => config_command::run(&args),
        Command::Login(args) => client::run_or_fail(client::login::login(args)),
        Command::Logout(args) => client::run_or_fail(client::login::logout(args)),
        Command::Whoami(args) => client::run_or_fail(client::login::whoami(args)),
        Command::Keys(args) => client::run_or_fail(client::keys::run(args)),
        Command::Grants(args) => client::run_or_fail(client::grants::run(args)),
        Command::People(args) => client::run_or_fail(client::people::run(args)),
        Command::Plugin(args) => plugin::run(args),
        Command::X(args) => client::run_or_fail(plugin::command::run(args)),
        Command::Replay(args) => client::run(client::replay::run(args)),
        Command::Version => config_command::version(),
    }
}

/// The command line. Who typed a flag of grep is told what does the same here.
fn parsed() -> Cli {
    let arguments = query_args::arguments(std::env::args_os());
    Cli::try_parse_from(arguments).unwrap_or_else(|mut error| {
        let flag = error.get(ContextKind::InvalidArg).map(ToString::to_string);
        if let Some(advice) = flag.as_deref().and_then(query_args::advice_for_refused) {
            let advice = vec![StyledStr::from(advice)];
            error.insert(ContextKind::Suggested, ContextValue::StyledStrs(advice));
        }
        error.exit()
    })
}
