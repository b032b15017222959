//! `ax shards`.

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
    /// What to do.
    #[command(subcommand)]
    pub action: ShardsAction,
    /// JSON instead of sentences.
    #[arg(long, global = true)]
    pub json: bool,
    /// Which server to ask.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// What to do with shards.
#[derive(Debug, Subcommand)]
pub enum ShardsAction {
    /// Build a shard anew from the start of the change stream, beside what it serves.
    ///
    /// It begins by itself where it is needed. After the change stream was deleted and created again (AX-C001) it
    /// waits until ingest has emitted every repository into the new one; by hand it does not wait, and what is
    /// not emitted yet is missing. Until it is done the shard answers as of before, and its answers say so (AX-S008).
    Rebuild {
        /// Shard, as `ax status` lists it.
        #[arg(required_unless_present = "all")]
        shard: Option<u32>,
        /// Every shard.
        #[arg(long, conflicts_with = "shard")]
        all: bool,
    },
}

/// Asks for the rebuilds. Exit status 0 when they are asked for, 2 on an error.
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
        "Each is built anew from the start of the change stream, beside what it serves; until that is \
         done it answers as of before, and its answers say so. `ax status` shows how far it is.",
    );
}

fn sentence(asked: &AskedRebuildBody) -> String {
    let (shard, number) = (&asked.shard, &asked.number);
    let what = if asked.already { "is on its way already" } else { "is asked for" };
    let stream = match asked.stream_positions {
        Some(0) => "; the stream holds nothing for it, so that it will be empty",
        _ => "",
    };
    format!("shard {shard}: rebuild {number} {what}{stream}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_stream_is_said_before_it_empties_the_shard() {
        let asked = |already: bool, stream_positions: Option<u64>| {
            sentence(&AskedRebuildBody { shard: 3, number: 2, already, stream_positions })
        };
        assert_eq!(asked(false, Some(7)), "shard 3: rebuild 2 is asked for");
        assert_eq!(asked(true, None), "shard 3: rebuild 2 is on its way already");
        assert!(asked(false, Some(0)).ends_with("so that it will be empty"));
    }
}
