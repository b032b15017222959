//! The `ax monitors` command.

mod apply;
mod print;

use crate::{ServerArgs, query_args};
use ax_api::{
    endpoints::{ADD_MONITOR, GET_MONITOR, LIST_MONITORS, PREVIEW_MONITOR, REMOVE_MONITOR},
    monitors::{MonitorBody, NewMonitor},
};
use ax_client::{ApiError, Client};
use ax_terminal::out::{line, visible};
use clap::{Args, Subcommand};
use std::{path::PathBuf, process::ExitCode};

/// Arguments of `ax monitors`.
#[derive(Debug, Args)]
pub struct MonitorsArgs {
    #[command(subcommand)]
    action: Option<Action>,
    /// Print JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List your monitors (default). An admin sees all monitors.
    List,
    /// Show a monitor's targets, feed, events and failed deliveries.
    Show(Named),
    /// List the recent commits that a query would have matched.
    Preview {
        /// The query. `type:diff` is added unless it has `type:commit`.
        #[arg(required = true)]
        query: Vec<String>,
    },
    /// Add a monitor: `ax monitors add old-api 'legacy_call lang:go' --webhook URL`.
    Add {
        /// Name of the monitor.
        name: String,
        /// The query. `type:diff` is added unless it has `type:commit`.
        #[arg(required = true)]
        query: Vec<String>,
        /// Send signed JSON requests to this URL. Can be repeated.
        #[arg(long = "webhook", value_name = "URL")]
        webhooks: Vec<String>,
        /// Send messages to this Slack-compatible incoming webhook. Can be repeated.
        #[arg(long, value_name = "URL")]
        slack: Vec<String>,
        /// Send email to this address. Can be repeated.
        #[arg(long = "email", value_name = "ADDRESS")]
        emails: Vec<String>,
        /// Replace your monitor with the same name.
        #[arg(long)]
        replace: bool,
    },
    /// Ignore pushes until the monitor is resumed.
    Pause(Named),
    /// Watch pushes again.
    Resume(Named),
    /// Remove a monitor, and cancel its pending deliveries.
    Remove(Named),
    /// Save the monitors in a TOML file, and remove those that it no longer declares.
    Apply {
        /// A file with a `[[monitors]]` table for each monitor.
        file: PathBuf,
    },
}

#[derive(Debug, Args)]
struct Named {
    /// Name or ID of the monitor.
    name: String,
}

/// Runs `ax monitors`.
pub async fn run(args: MonitorsArgs) -> Result<ExitCode, ApiError> {
    let (api, json) = (&Client::new(&args.server.server)?, args.json);
    match args.action.unwrap_or(Action::List) {
        Action::List => {
            let listed = api.call(LIST_MONITORS, []).send().await?;
            if json { line(listed.json) } else { print::list(&listed.monitors) }
        }
        Action::Show(named) => {
            let found = api.call(GET_MONITOR, [&named.find(api).await?.id]).send().await?;
            if json { line(found.json) } else { print::details(&found, &args.server.server) }
        }
        Action::Preview { query } => {
            let found =
                api.call(PREVIEW_MONITOR, []).query("q", query_args::query(&query)).send().await?;
            if json { line(found.json) } else { print::preview(&found)? }
        }
        Action::Add { name, query, webhooks, slack, emails, replace } => {
            let query = query_args::query(&query);
            let new =
                NewMonitor { name, query, webhooks, slack, emails, replace, ..Default::default() };
            let added = api.call(ADD_MONITOR, []).send_body(&new).await?;
            if json { line(added.json) } else { print::settings(&added, &args.server.server) }
        }
        Action::Pause(named) => set_paused(api, named.find(api).await?, true, json).await?,
        Action::Resume(named) => set_paused(api, named.find(api).await?, false, json).await?,
        Action::Remove(named) => {
            let removed = api.call(REMOVE_MONITOR, [&named.find(api).await?.id]).send().await?;
            if json {
                line(removed.json)
            } else {
                line(format!("Removed {}.", visible(&removed.name)))
            }
        }
        Action::Apply { file } => apply::run(api, &file, json).await?,
    }
    Ok(ExitCode::SUCCESS)
}

impl Named {
    /// Finds a monitor by its ID, or by its name if that is the caller's own or unambiguous.
    async fn find(&self, api: &Client) -> Result<MonitorBody, ApiError> {
        let (mut all, name) =
            (api.call(LIST_MONITORS, []).send().await?.body.monitors, self.name.trim());
        all.retain(|monitor| monitor.id == name || monitor.name == name);
        let problem = match all.iter().position(|monitor| monitor.own || all.len() == 1) {
            Some(place) => return Ok(all.swap_remove(place)),
            None if all.is_empty() => "was not found; run `ax monitors` to list the monitors",
            None => "has several owners; use its ID from `ax monitors --json`",
        };
        Err(ApiError::Aborted(format!("monitor `{}` {problem}", visible(name))))
    }
}

async fn set_paused(
    api: &Client,
    monitor: MonitorBody,
    paused: bool,
    json: bool,
) -> Result<(), ApiError> {
    if monitor.own && monitor.secret.is_empty() {
        let reason =
            "a restored monitor has no webhooks; save it again with `ax monitors add --replace`";
        return Err(ApiError::Aborted(reason.to_owned()));
    }
    let MonitorBody { own: true, name, query, webhooks, slack, emails, declared, .. } = monitor
    else {
        return Err(ApiError::Aborted(
            "only its owner can change a monitor; an admin can remove it".to_owned(),
        ));
    };
    let new = NewMonitor { name, query, webhooks, slack, emails, paused, declared, replace: true };
    let saved = api.call(ADD_MONITOR, []).send_body(&new).await?;
    if json {
        line(saved.json)
    } else {
        line(format!("{} is {}.", visible(&saved.name), saved.state()))
    }
    Ok(())
}
