//! The `ax connections` command, which manages connections to code hosts.

mod add;
mod print;
use crate::{ServerArgs, jobs::POLL};
use ax_api::endpoints::{
    GET_CONNECTION, GET_CONNECTION_TASK, LIST_CONNECTIONS, REMOVE_CONNECTION,
    SUBMIT_CONNECTION_TASK,
};
use ax_client::{ApiError, Client, Reply, Request};
use ax_proto::connections::{ConnectionRequest, ConnectionTask};
use ax_terminal::out::{line, visible};
use clap::{Args, Subcommand};
use serde_json::json;
use std::{process::ExitCode, time::Duration};

/// How long to wait for a task. Ingest does not start tasks that are older than this.
const TASK_TIMEOUT: Duration =
    Duration::from_millis(ax_api::connections::CONNECTION_TASK_MS.cast_unsigned());

/// Arguments of `ax connections`.
#[derive(Debug, Args)]
pub struct ConnectionsArgs {
    #[command(subcommand)]
    action: Option<Action>,
    /// Print JSON instead of a table.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List connections (default).
    List,
    /// Add a connection: `ax connections add acme --kind github --org acme --token-file token.txt`.
    Add(Box<add::AddArgs>),
    /// Show a connection's settings and the result of its last sync.
    Show(Named),
    /// Preview a sync: show the repositories that would be added or removed, and the rule that
    /// excludes each skipped repository.
    Plan(SyncArgs),
    /// Sync with the code host now, adding and removing repositories.
    Sync(SyncArgs),
    /// Print the webhook settings to enter on the code host, or create the webhooks.
    Webhook(WebhookArgs),
    /// Remove a connection and its repositories.
    Remove(Named),
}

#[derive(Debug, Args)]
struct Named {
    /// Name of the connection.
    name: String,
}

#[derive(Debug, Args)]
struct SyncArgs {
    /// Name of the connection.
    name: String,
    /// Allow the sync to remove more than 10% of the connection's repositories.
    #[arg(long)]
    allow_removals: bool,
}

#[derive(Debug, Args)]
struct WebhookArgs {
    /// Name of the connection.
    name: String,
    /// URL at which the code host can reach `ingest.listen`, such as `https://search.example.org`.
    #[arg(long)]
    url: String,
    /// Create a webhook for each organisation or group. The token must have permission to do so.
    #[arg(long)]
    create: bool,
}

/// Runs `ax connections`.
pub async fn run(args: ConnectionsArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    let task = match args.action.unwrap_or(Action::List) {
        Action::Add(new) => add::run(&api, *new).await?,
        Action::Plan(sync) => sync.ask(&api, "plan").await?,
        Action::Sync(sync) => sync.ask(&api, "sync").await?,
        Action::Webhook(WebhookArgs { name, url, create: true }) => {
            ask(&api, &name, ConnectionRequest { ingest_url: url, ..request("webhook") }).await?
        }
        Action::Webhook(webhook) => return guide(&api, &webhook, args.json).await,
        Action::List => return show(api.call(LIST_CONNECTIONS, []), args.json, print::list).await,
        Action::Show(Named { name }) => {
            return show(api.call(GET_CONNECTION, [&name]), args.json, print::connection).await;
        }
        Action::Remove(Named { name }) => {
            return show(api.call(REMOVE_CONNECTION, [&name]), args.json, print::removed).await;
        }
    };
    crate::print(&task, args.json, print::task);
    match task.failure.as_str() {
        "" => Ok(ExitCode::SUCCESS),
        failure => Err(ApiError::Aborted(visible(failure).into_owned())),
    }
}

async fn show<T: serde::de::DeserializeOwned>(
    request: Request<'_, (), T>,
    as_json: bool,
    for_people: fn(&T),
) -> Result<ExitCode, ApiError> {
    crate::print(&request.send().await?, as_json, for_people);
    Ok(ExitCode::SUCCESS)
}

fn request(action: &str) -> ConnectionRequest {
    ConnectionRequest { action: action.to_owned(), ..ConnectionRequest::default() }
}

impl SyncArgs {
    async fn ask(&self, api: &Client, action: &str) -> Result<Reply<ConnectionTask>, ApiError> {
        ask(
            api,
            &self.name,
            ConnectionRequest { allow_removals: self.allow_removals, ..request(action) },
        )
        .await
    }
}

/// Submits a task, waits for it to finish, and returns it.
async fn ask(
    api: &Client,
    name: &str,
    request: ConnectionRequest,
) -> Result<Reply<ConnectionTask>, ApiError> {
    let mut task = api.call(SUBMIT_CONNECTION_TASK, [name]).send_body(&request).await?;
    let ended = async {
        while task.ended_at_ms == 0 {
            tokio::time::sleep(POLL).await;
            task = api.call(GET_CONNECTION_TASK, [name, &task.id]).send().await?;
        }
        Ok(task)
    };
    let late =
        |_| ApiError::Aborted("timed out waiting for the task; check the ingest log".to_owned());
    tokio::time::timeout(TASK_TIMEOUT, ended).await.map_err(late)?
}

async fn guide(api: &Client, args: &WebhookArgs, as_json: bool) -> Result<ExitCode, ApiError> {
    let connection = api.call(GET_CONNECTION, [&args.name]).send().await?;
    let guide = ax_hosts::webhook_guide(&connection.settings.kind)?;
    let url = guide.url(&args.url)?;
    if as_json {
        line(json!({"place": guide.place, "url": url, "events": guide.events}))
    } else {
        print::guide(guide.place, &url, guide.events)
    }
    Ok(ExitCode::SUCCESS)
}
