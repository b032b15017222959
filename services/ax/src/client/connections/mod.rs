//! `ax connections`.

mod add;
mod print;

use super::{
    ServerArgs,
    http::{Api, ApiError, segment},
    jobs::POLL,
    json::{number, text},
    out::{line, visible},
};
use clap::{Args, Subcommand};
use serde_json::{Value, json};
use std::{process::ExitCode, time::Duration};

const PATH: &str = "/api/v1/connections";
/// After this no ingest begins a task any more.
const TASK_TIMEOUT: Duration =
    Duration::from_millis(ax_cluster::CONNECTION_TASK_MS.cast_unsigned());

/// Arguments of `ax connections`.
#[derive(Debug, Args)]
pub struct ConnectionsArgs {
    #[command(subcommand)]
    action: Option<Action>,
    /// JSON instead of a table.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the connections; the default.
    List,
    /// Add one: `ax connections add acme --kind github --org acme --token-file token.txt`.
    Add(Box<add::AddArgs>),
    /// Show its settings, and how its last listing went.
    Show(Named),
    /// List the host, and say what would come and go, and which rule leaves each of the others out.
    Plan(SyncArgs),
    /// List the host now, and add and remove repositories.
    Sync(SyncArgs),
    /// Print what to enter at the host for webhooks, or set them up.
    Webhook(WebhookArgs),
    /// Remove it, with its repositories.
    Remove(Named),
}

#[derive(Debug, Args)]
struct Named {
    /// The connection.
    name: String,
}

#[derive(Debug, Args)]
struct SyncArgs {
    /// The connection.
    name: String,
    /// Also when more than a tenth of its repositories would go.
    #[arg(long)]
    allow_removals: bool,
}

#[derive(Debug, Args)]
struct WebhookArgs {
    /// The connection.
    name: String,
    /// The address by which the host reaches `ingest.listen`, as in `https://search.example.org`.
    #[arg(long)]
    url: String,
    /// Set it up for each organisation or group; the token needs the right to.
    #[arg(long)]
    create: bool,
}

/// Runs the command.
pub async fn run(args: ConnectionsArgs) -> Result<ExitCode, ApiError> {
    let api = Api::new(&args.server.server)?;
    let (answer, print): (Value, fn(&Value)) = match args.action.unwrap_or(Action::List) {
        Action::List => (api.get(PATH, &[]).await?, print::list),
        Action::Add(new) => (add::run(&api, *new).await?, print::task),
        Action::Show(it) => (api.get(&path(&it.name), &[]).await?, print::connection),
        Action::Plan(it) => (it.ask(&api, "plan").await?, print::task),
        Action::Sync(it) => (it.ask(&api, "sync").await?, print::task),
        Action::Webhook(it) if it.create => (
            ask(&api, &it.name, json!({"action": "webhook", "ingest_url": it.url})).await?,
            print::task,
        ),
        Action::Webhook(it) => (guide(&api, &it).await?, print::guide),
        Action::Remove(it) => (api.delete(&path(&it.name)).await?, print::removed),
    };
    if args.json {
        line(&answer)
    } else {
        print(&answer)
    }
    match text(&answer, "failure").as_str() {
        "" => Ok(ExitCode::SUCCESS),
        failure => Err(ApiError::GivenUp(visible(failure).into_owned())),
    }
}

impl SyncArgs {
    async fn ask(&self, api: &Api, action: &str) -> Result<Value, ApiError> {
        ask(api, &self.name, json!({"action": action, "allow_removals": self.allow_removals})).await
    }
}

fn path(name: &str) -> String {
    format!("{PATH}/{}", segment(name))
}

/// Submits a task, and returns it when it has ended.
async fn ask(api: &Api, name: &str, request: Value) -> Result<Value, ApiError> {
    let tasks = format!("{}/tasks", path(name));
    let mut task = api.post(&tasks, &request).await?;
    let ended = async {
        while number(&task, "ended_at_ms") == 0 {
            tokio::time::sleep(POLL).await;
            task = api.get(&format!("{tasks}/{}", text(&task, "id")), &[]).await?;
        }
        Ok(task)
    };
    let late =
        |_| ApiError::GivenUp("ingest has not done it in time; its log may say why".to_owned());
    tokio::time::timeout(TASK_TIMEOUT, ended).await.map_err(late)?
}

async fn guide(api: &Api, args: &WebhookArgs) -> Result<Value, ApiError> {
    let connection = api.get(&path(&args.name), &[]).await?;
    let guide = ax_hosts::webhook_guide(&text(&connection["settings"], "kind"))?;
    Ok(json!({"place": guide.place, "url": guide.url(&args.url)?, "events": guide.events}))
}
