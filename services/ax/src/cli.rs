//! The commands of `ax`. The arguments of each are in its module.

use ax_bench::commands::{PerfArgs, shadow::ShadowArgs};
use ax_cli::{
    ServerArgs, connections::ConnectionsArgs, drain::DrainArgs, drill::DrillArgs,
    explain::ExplainArgs, generation::GenerationArgs, grants::GrantsArgs, keys::KeysArgs,
    login::WhoamiArgs, people::PeopleArgs, purge::PurgeArgs, replay::ReplayArgs, repos::ReposArgs,
    search::SearchArgs, shards::ShardsArgs, status::StatusArgs, symbols::SymbolsArgs,
};
use ax_plugin_cli::{PluginArgs, command::CommandArgs};
use ax_server::{roles::RoleArgs, serve::ServeArgs};
use ax_server_cli::{
    config::ConfigArgs, quorum::QuorumArgs, restore::RestoreCommand, snapshot::SnapshotArgs,
};
use clap::{Args, Parser, Subcommand};

/// Code search over all your repositories: one binary for every role, the standalone server and the
/// client.
#[derive(Debug, Parser)]
#[command(name = "ax", version, max_term_width = 100, disable_help_subcommand = true)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Search: `ax search 'lang:rust fn main'`. Exit status: 0 found, 1 nothing found, 2 error.
    ///
    /// On a terminal, control characters are spelt out, as in `\u{1b}`: a file must not steer it. In a
    /// pipe lines come as they stand in the file, as grep gives them; names and paths are spelt out there
    /// too, so that each match is one line.
    Search(SearchArgs),
    /// List definitions by name: `ax symbols lock`, `ax symbols '^main$'`, `ax symbols '/^spin_.*/'`. Exit
    /// status: 0 found, 1 nothing found, 2 error.
    Symbols(SymbolsArgs),
    /// Offer the tools of a server to an agent, by MCP over standard input and output. See docs/agents.md.
    Mcp(ServerArgs),
    /// List, add, remove and inspect repositories.
    Repos(ReposArgs),
    /// Index whole organisations of code hosts. See docs/connections.md.
    Connections(ConnectionsArgs),
    /// Show the cluster: members, shards, lag, imports, changes set aside.
    Status(StatusArgs),
    /// Ask something of single shards: rebuild them.
    Shards(ShardsArgs),
    /// Take, list, copy, verify, delete and schedule snapshots. See docs/backup.md.
    Snapshot(SnapshotArgs),
    /// Go back to a snapshot or a point in time, within the cluster or into another store.
    Restore(RestoreCommand),
    /// Erase a leaked secret from the whole cluster. Exit status: 0 complete, 1 copies remain, 2 error. See docs/purge.md.
    Purge(PurgeArgs),
    /// Build the index anew beside the one that is served, as with more shards, and switch to it.
    Generation(GenerationArgs),
    /// Have a process hand its work over and end, and wait for that.
    Drain(DrainArgs),
    /// Take a redundant process away on purpose, and report what searches saw. See docs/drills.md.
    Drill(DrillArgs),
    /// Run everything in this one process, on embedded parts.
    Serve(ServeArgs),
    /// Run the ingest role: repositories to changes.
    Ingest(RoleArgs),
    /// Run the indexer role: changes to segments.
    Indexer(RoleArgs),
    /// Run the coordinator role: assigns shards, collects garbage.
    Coordinator(RoleArgs),
    /// Run the query role: answers searches over HTTP and gRPC. `ax query explain Q` says how an answer
    /// comes about.
    Query(QueryArgs),
    /// Measure, compare, replay and inspect servers. See docs/perf.md.
    Perf(PerfArgs),
    /// Have a node of a new release answer a share of real queries, too. Exit status: 0 alike, 1 differences, 2 error.
    Shadow(ShadowArgs),
    /// Show and change the members of the coordinators' quorum. See docs/quorum.md.
    Quorum(QuorumArgs),
    /// Check or show the configuration.
    Config(ConfigArgs),
    /// Sign in to a server, by way of a browser.
    Login(ServerArgs),
    /// End that sign-in.
    Logout(ServerArgs),
    /// Show who a server takes you for, and what you may do.
    Whoami(WhoamiArgs),
    /// Make, list and revoke API keys for programs. See docs/access.md.
    Keys(KeysArgs),
    /// Give people roles, and repositories to read. See docs/permissions.md.
    Grants(GrantsArgs),
    /// List who has signed in, show what they may do, and sign them out.
    People(PeopleArgs),
    /// Write, try, publish and install plugins. See docs/plugins/README.md.
    Plugin(PluginArgs),
    /// Run the command of a plugin: `ax x count-by repo deprecated`.
    X(CommandArgs),
    /// Put a change that was set aside back into the stream.
    Replay(ReplayArgs),
    /// Print the version.
    Version,
}

/// Arguments of `ax query`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct QueryArgs {
    /// Of the role.
    #[command(flatten)]
    pub role: RoleArgs,
    /// What to ask instead of running the role.
    #[command(subcommand)]
    pub action: Option<QueryAction>,
}

/// What can be asked of a query.
#[derive(Debug, Subcommand)]
pub enum QueryAction {
    /// Say how an answer comes about: trigrams, what each condition leaves, what is verified, and what the
    /// scores of the best files are the sums of.
    Explain(ExplainArgs),
}
