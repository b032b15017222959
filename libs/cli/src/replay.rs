//! `ax replay`.

use crate::ServerArgs;
use ax_api::endpoints::REPLAY_CHANGE;
use ax_client::Client;
use ax_terminal::out::{fail, line};
use clap::Args;
use std::process::ExitCode;

/// Arguments of `ax replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// Shard, as `ax status` lists it.
    pub shard: u32,
    /// Offset, as `ax status` lists it.
    pub offset: u64,
    /// Which server to ask.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Puts a change that was set aside back into the stream.
pub async fn run(args: ReplayArgs) -> ExitCode {
    let (shard, offset) = (args.shard.to_string(), args.offset.to_string());
    let answer = async {
        Client::new(&args.server.server)?.call(REPLAY_CHANGE, [&shard, &offset]).send().await
    };
    match answer.await {
        Ok(answer) => {
            let version = &answer.version;
            line(format!("appended again; searchable from version {version}"));
            ExitCode::SUCCESS
        }
        Err(error) => fail(error),
    }
}
