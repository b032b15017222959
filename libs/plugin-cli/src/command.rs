//! `ax x`: runs a command plugin on the server.

use ax_cli::ServerArgs;
use ax_client::{ApiError, Client};
use ax_plugins::api::{CommandRequest, RUN_COMMAND};
use ax_terminal::out::{line, visible};
use clap::Args;
use std::{process::ExitCode, time::Duration};

/// Request timeout. It exceeds the time that any policy allows a command to queue and run.
const MAX_SILENCE: Duration = Duration::from_secs(620);

/// Arguments of `ax x`.
#[derive(Debug, Args)]
pub struct CommandArgs {
    /// Print JSON instead of text.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
    /// The plugin's name, followed by its arguments. Put options for `ax` before the name.
    #[arg(required = true, trailing_var_arg = true, value_name = "NAME")]
    words: Vec<String>,
}

/// Runs the command.
pub async fn run(args: CommandArgs) -> Result<ExitCode, ApiError> {
    let (api, mut arguments) =
        (Client::with_timeout(&args.server.server, MAX_SILENCE)?, args.words);
    let name = arguments.remove(0);
    let answer = api.call(RUN_COMMAND, [&name]).send_body(&CommandRequest { arguments }).await?;
    if args.json {
        line(answer.json);
    } else {
        answer.output.lines().map(visible).for_each(line);
    }
    Ok(ExitCode::SUCCESS)
}
