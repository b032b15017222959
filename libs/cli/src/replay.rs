//! The `ax replay` command, which retries a quarantined change.

use crate::ServerArgs;
use ax_api::endpoints::REPLAY_CHANGE;
use ax_client::Client;
use ax_terminal::out::{fail, line};
use clap::Args;
use std::process::ExitCode;

/// Arguments of `ax replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// Shard of the quarantined change, as shown by `ax status`.
    pub shard: u32,
    /// Offset of the quarantined change, as shown by `ax status`.
    pub offset: u64,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Appends a quarantined change to the change stream again.
pub async fn run(args: ReplayArgs) -> ExitCode {
    let (shard, offset) = (args.shard.to_string(), args.offset.to_string());
    let answer = async {
        Client::new(&args.server.server)?.call(REPLAY_CHANGE, [&shard, &offset]).send().await
    };
    match answer.await {
        Ok(answer) => {
            let version = &answer.version;
            line(format!("replayed the change; it will be searchable from version {version}"));
            ExitCode::SUCCESS
        }
        Err(error) => fail(error),
    }
}
