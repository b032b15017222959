//! `ax x`.

use crate::client::{
    ServerArgs,
    http::{Api, ApiError, segment},
    out::{line, visible},
};
use clap::Args;
use serde_json::json;
use std::{process::ExitCode, time::Duration};

/// Longer than any policy lets a command wait and run.
const MAX_SILENCE: Duration = Duration::from_secs(620);

/// Arguments of `ax x`.
#[derive(Debug, Args)]
pub struct CommandArgs {
    /// JSON instead of text.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
    /// The plugin, then its arguments. Options of `ax` stand before it.
    #[arg(required = true, trailing_var_arg = true, value_name = "NAME")]
    words: Vec<String>,
}

/// Runs the command.
pub async fn run(args: CommandArgs) -> Result<ExitCode, ApiError> {
    let (api, mut arguments) = (Api::with_timeout(&args.server.server, MAX_SILENCE)?, args.words);
    let path = format!("/api/v1/x/{}", segment(&arguments.remove(0)));
    let answer = api.post(&path, &json!({"arguments": arguments})).await?;
    if args.json {
        line(answer);
    } else {
        answer["output"].as_str().unwrap_or_default().lines().map(visible).for_each(line);
    }
    Ok(ExitCode::SUCCESS)
}
