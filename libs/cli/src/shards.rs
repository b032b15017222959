//! The `ax shards` command, which rebuilds shards.

use crate::ServerArgs;
use ax_api::{
    cluster::{AskedRebuildBody, RebuildsBody},
    endpoints::{REBUILD_SHARD, REBUILD_SHARDS},
};
use ax_client::Client;
use ax_terminal::out::{fail, line};
use clap::{Args, Subcommand};
use std::process::ExitCode;

/// Arguments of `ax shards`.
#[derive(Debug, Args)]
pub struct ShardsArgs {
    /// Subcommand to run.
    #[command(subcommand)]
    pub action: ShardsAction,
    /// Print JSON instead of text.
    #[arg(long, global = true)]
    pub json: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Subcommands of `ax shards`.
#[derive(Debug, Subcommand)]
pub enum ShardsAction {
    /// Rebuild a shard from the start of the change stream, while it keeps serving queries.
    ///
    /// Rebuilds start automatically when needed. If the change stream was deleted and recreated
    /// (AX-C001), an automatic rebuild waits until ingest has written every repository to the new
    /// stream. A manual rebuild does not wait, so it omits anything that has not been written yet.
    /// Until the rebuild finishes, the shard serves its old data, and results are marked with
    /// AX-S008.
    Rebuild {
        /// Shard number, as shown by `ax status`.
        #[arg(required_unless_present = "all")]
        shard: Option<u32>,
        /// Rebuild every shard.
        #[arg(long, conflicts_with = "shard")]
        all: bool,
    },
}

/// Requests the rebuilds. Returns exit status 0 if the request was accepted, or 2 on error.
pub async fn run(args: ShardsArgs) -> ExitCode {
    let ShardsAction::Rebuild { shard, .. } = args.action;
    let asked = async {
        let api = Client::new(&args.server.server)?;
        match shard {
            Some(shard) => api.call(REBUILD_SHARD, [&shard.to_string()]).send().await,
            None => api.call(REBUILD_SHARDS, []).send().await,
        }
    };
    match asked.await {
        Ok(asked) if args.json => line(asked.json),
        Ok(asked) => say(&asked),
        Err(error) => return fail(error),
    }
    ExitCode::SUCCESS
}

fn say(asked: &RebuildsBody) {
    asked.shards.iter().map(sentence).for_each(line);
    line(
        "Each shard is rebuilt from the start of the change stream. Until then, it serves its \
         old data, and results are marked accordingly. Run `ax status` to see progress.",
    );
}

fn sentence(asked: &AskedRebuildBody) -> String {
    let (shard, number) = (&asked.shard, &asked.number);
    let what = if asked.already { "is already in progress" } else { "was requested" };
    let stream = match asked.stream_positions {
        Some(0) => "; the stream has no changes for this shard, so it will be empty",
        _ => "",
    };
    format!("shard {shard}: rebuild {number} {what}{stream}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rebuild_from_an_empty_stream_warns() {
        let asked = |already: bool, stream_positions: Option<u64>| {
            sentence(&AskedRebuildBody { shard: 3, number: 2, already, stream_positions })
        };
        assert_eq!(asked(false, Some(7)), "shard 3: rebuild 2 was requested");
        assert_eq!(asked(true, None), "shard 3: rebuild 2 is already in progress");
        assert!(asked(false, Some(0)).ends_with("so it will be empty"));
    }
}
