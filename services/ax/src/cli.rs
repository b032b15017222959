//! The top-level `ax` commands. Each command's arguments are defined next to its implementation.

use ax_bench::commands::{PerfArgs, shadow::ShadowArgs};
use ax_cli::{
    ServerArgs,
    ask::AskArgs,
    cat::CatArgs,
    connections::ConnectionsArgs,
    def::DefArgs,
    docs::DocsArgs,
    drain::DrainArgs,
    drill::DrillArgs,
    error_codes::ErrorCodeArgs,
    explain::ExplainArgs,
    generate::{CompletionsArgs, ManArgs},
    generation::GenerationArgs,
    grants::GrantsArgs,
    history::{blame::BlameArgs, diff::DiffArgs, log::LogArgs, trend::TrendArgs},
    keys::KeysArgs,
    login::WhoamiArgs,
    monitors::MonitorsArgs,
    people::PeopleArgs,
    promote::PromoteArgs,
    purge::PurgeArgs,
    refs::RefsArgs,
    replay::ReplayArgs,
    repos::ReposArgs,
    review::ReviewArgs,
    rewrite::RewriteArgs,
    saved::SavedArgs,
    scip::ScipArgs,
    search::SearchArgs,
    sets::SetsArgs,
    shards::ShardsArgs,
    status::StatusArgs,
    symbols::SymbolsArgs,
};
use ax_lsp::LspArgs;
use ax_plugin_cli::{PluginArgs, command::CommandArgs};
use ax_server::{roles::RoleArgs, serve::ServeArgs};
use ax_server_cli::{
    config::ConfigArgs, quorum::QuorumArgs, restore::RestoreCommand, snapshot::SnapshotArgs,
};
use ax_tutorial::TutorialArgs;
use clap::{Args, Parser, Subcommand};

/// The end of `ax --help`.
const FOOTER: &str = "The manual is built in: `ax docs` lists its pages, and `ax docs docs/guides/backup.md` \
    prints one. Every server also serves it at /docs, for example http://127.0.0.1:7080/docs. \
    `ax explain AX-S004` explains an error code.";

/// Code search across all your repositories. This binary contains the client, the standalone server
/// and every cluster role.
#[derive(Debug, Parser)]
#[command(name = "ax", max_term_width = 100, disable_help_subcommand = true)]
#[command(version = crate::embedded::VERSION, after_help = FOOTER)]
pub struct Cli {
    /// Command to run.
    #[command(subcommand)]
    pub command: Command,
}

/// The arguments of `ax search`, without the other commands.
#[derive(Debug, Parser)]
pub struct SearchOnly {
    /// The arguments.
    #[command(flatten)]
    pub args: SearchArgs,
}

/// The top-level commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Search code: `ax search 'lang:rust fn main'`. Exit status: 0 matches found, 1 no matches, 2
    /// error.
    ///
    /// When printing to a terminal, `ax` escapes control characters (for example, as `\u{1b}`), so
    /// that file contents cannot inject terminal commands. In a pipe, it prints lines unchanged, as
    /// grep does. Repository names and paths are always escaped, so that each match stays on one
    /// line.
    Search(SearchArgs),
    /// Find symbol definitions by name: `ax symbols lock`, `ax symbols '^main$'`,
    /// `ax symbols '/^spin_.*/'`. Exit status: 0 matches found, 1 no matches, 2 error.
    Symbols(SymbolsArgs),
    /// Find the definition of the symbol at a position: `ax def shop:src/cart.py:12:9`. Exit status:
    /// 0 definitions found, 1 no definitions, 2 error.
    Def(DefArgs),
    /// List the references to a symbol: `ax refs shop:src/cart.py:12:9`, `ax refs parse_config`. Exit
    /// status: 0 references found, 1 no references, 2 error.
    Refs(RefsArgs),
    /// Print an indexed file: `ax cat shop:src/config.py`. The text is UTF-8 with LF line endings,
    /// whatever the file's own encoding.
    Cat(CatArgs),
    /// List the commits of a repository, a directory or a file: `ax log shop:src/config.py`. Exit
    /// status: 0 commits found, 1 no commits, 2 error.
    Log(LogArgs),
    /// Show a commit, or compare two revisions: `ax diff shop@main...topic`.
    Diff(DiffArgs),
    /// Show the commit that last changed each line of a file: `ax blame shop:src/config.py`.
    Blame(BlameArgs),
    /// Chart a query's number of matches over time: `ax trend old_charge --since 2026-01-01`.
    Trend(TrendArgs),
    /// Ask the configured chat model about the code: `ax ask how are refunds approved`.
    Ask(AskArgs),
    /// Replace a pattern in all repositories, as patches: `ax rewrite 'old($A)' 'new($A)'`.
    Rewrite(RewriteArgs),
    /// Report what a change affects in other repositories and tests: `ax review main..HEAD`.
    Review(ReviewArgs),
    /// Learn by doing: list the tutorials, or step through one with `ax tutorial run first-search`.
    Tutorial(TutorialArgs),
    /// Expose a server's tools to an agent, using MCP over standard input and output. See
    /// docs/guides/agents.md.
    Mcp(ServerArgs),
    /// Navigate all repositories from an editor, using the Language Server Protocol over standard
    /// input and output. See docs/guides/language-server.md.
    Lsp(LspArgs),
    /// List, add, remove and inspect repositories.
    Repos(ReposArgs),
    /// Index entire organisations from code hosts. See docs/guides/connections.md.
    Connections(ConnectionsArgs),
    /// Show the cluster status: members, shards, lag, imports, quarantined changes and storage.
    Status(StatusArgs),
    /// Rebuild shards.
    Shards(ShardsArgs),
    /// Create, list, copy, verify, delete and schedule snapshots. See docs/guides/backup.md.
    Snapshot(SnapshotArgs),
    /// Restore a snapshot or a point in time, in the running cluster or into another store.
    Restore(RestoreCommand),
    /// Make a standby region the primary. This cannot be undone. See docs/guides/standby.md.
    Promote(PromoteArgs),
    /// Erase a leaked secret from the whole cluster. Exit status: 0 complete, 1 copies remain, 2 error. See docs/guides/purge.md.
    Purge(PurgeArgs),
    /// Reindex without downtime, for example to add shards: build a new generation and switch to
    /// it.
    Generation(GenerationArgs),
    /// Tell a process to hand over its work and exit, and wait until it has done so.
    Drain(DrainArgs),
    /// Test failover: take down a redundant process and report the effect on reads. See
    /// docs/guides/drills.md.
    Drill(DrillArgs),
    /// Run a standalone server, with all roles in one process and embedded backends.
    Serve(ServeArgs),
    /// Run the ingest role, which reads repositories and writes to the change stream.
    Ingest(RoleArgs),
    /// Run the indexer role, which builds index segments from the change stream.
    Indexer(RoleArgs),
    /// Run the coordinator role, which assigns shards and collects garbage.
    Coordinator(RoleArgs),
    /// Run the query role, which serves searches over HTTP and gRPC. Use `ax query explain QUERY`
    /// to see how a query is executed.
    Query(QueryArgs),
    /// Run and compare benchmarks, replay queries and profile servers. See docs/guides/load-testing.md.
    Perf(PerfArgs),
    /// Test a new release by mirroring a share of real queries to a node that runs it. Exit status:
    /// 0 no differences, 1 differences found, 2 error.
    Shadow(ShadowArgs),
    /// Show and change the members of the coordinator quorum. See docs/guides/quorum.md.
    Quorum(QuorumArgs),
    /// Validate or show the configuration.
    Config(ConfigArgs),
    /// Sign in to a server using a browser.
    Login(ServerArgs),
    /// Sign out of a server.
    Logout(ServerArgs),
    /// Show your identity and permissions on a server.
    Whoami(WhoamiArgs),
    /// Create, list and revoke API keys. See docs/guides/sign-in.md.
    Keys(KeysArgs),
    /// List and manage named sets of repositories. See docs/guides/sets.md.
    Sets(SetsArgs),
    /// Get notified when a push adds or removes a match. See docs/guides/monitors.md.
    Monitors(MonitorsArgs),
    /// List and manage saved searches.
    Saved(SavedArgs),
    /// Upload and manage SCIP indexes for precise navigation. See docs/guides/scip.md.
    Scip(ScipArgs),
    /// Grant roles and repository access to users. See docs/guides/permissions.md.
    Grants(GrantsArgs),
    /// List users, show their permissions, and sign them out.
    People(PeopleArgs),
    /// Develop, test, publish and install plugins. See docs/guides/plugins/README.md.
    Plugin(PluginArgs),
    /// Run a plugin command: `ax x count-by repo deprecated`.
    X(CommandArgs),
    /// Retry a quarantined change by appending it to the change stream again.
    Replay(ReplayArgs),
    /// List the pages of the manual, or print one: `ax docs guides/backup`.
    Docs(DocsArgs),
    /// Print the cause of an error and its remedy: `ax explain AX-S004`.
    Explain(ErrorCodeArgs),
    /// Print a shell completion script: `ax completions bash`. See docs/guides/editors.md.
    Completions(CompletionsArgs),
    /// Write the man pages to a directory.
    Man(ManArgs),
    /// Print the version.
    Version,
}

/// Arguments of `ax query`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct QueryArgs {
    /// Options for running the query role.
    #[command(flatten)]
    pub role: RoleArgs,
    /// Subcommand to run instead of the query role.
    #[command(subcommand)]
    pub action: Option<QueryAction>,
}

/// Subcommands of `ax query`.
#[derive(Debug, Subcommand)]
pub enum QueryAction {
    /// Explain how a query is executed: its trigrams, the candidates left after each condition, the
    /// documents verified, and the score breakdown of the top files.
    Explain(ExplainArgs),
}
