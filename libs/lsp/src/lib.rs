//! `ax lsp`, a language server that brings all indexed repositories into an editor.
//!
//! It runs next to the editor's own language server, and reports only results outside the open
//! checkout. It parses no code: it maps the cursor to a position in the indexed file, calls the
//! HTTP API, and stores the files of the results in a cache from which the editor opens them.
//! `server` runs the protocol, and `requests` has the features.

// Replaces `eprintln!` with a macro that does not panic on a closed pipe.
#[macro_use]
extern crate ax_terminal;

mod cache;
mod connection;
mod protocol;
mod requests;
mod server;
mod session;
mod text;
mod workspace;

use ax_api::navigate::Certainty;
use ax_cli::ServerArgs;
use ax_terminal::{options::parse_duration, out};
use clap::Args;
use std::{
    io::{self, IsTerminal},
    path::PathBuf,
    process::ExitCode,
    time::Duration,
};

/// Arguments of `ax lsp`.
#[derive(Debug, Clone, Args)]
pub struct LspArgs {
    /// Also report results in the open checkout. Use this if the editor has no other language
    /// server.
    #[arg(long)]
    pub include_checkout: bool,
    /// Minimum certainty of definitions and references: `precise`, `resolved` or `name`. By
    /// default, name matches are reported only if the symbol cannot be resolved.
    #[arg(long, value_name = "LEVEL")]
    pub certainty: Option<Certainty>,
    /// How long to wait for each response from the server.
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = parse_duration)]
    pub timeout: Duration,
    /// Directory for the read-only copies of files from other repositories. The default is
    /// `automatosx/lsp` in `XDG_CACHE_HOME` or `~/.cache`.
    #[arg(long, value_name = "DIR")]
    pub cache_dir: Option<PathBuf>,
    /// Maximum size of the cache, in MiB.
    #[arg(long, value_name = "N", default_value_t = 256)]
    pub cache_mib: u32,
    /// Has no effect. Some editors pass this flag to every language server.
    #[arg(long, hide = true)]
    pub stdio: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Serves an editor until it sends `exit` or closes standard input. Exit status: 0 after a
/// `shutdown` request, 1 without one, 2 error.
pub fn run(args: LspArgs) -> ExitCode {
    if io::stdin().is_terminal() {
        eprintln!(
            "ax: waiting for an editor on standard input; see docs/guides/language-server.md for \
             editor settings"
        );
    }
    server::serve(args, io::stdin().lock(), io::stdout()).unwrap_or_else(out::fail)
}
