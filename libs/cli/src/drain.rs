//! The `ax drain` command, which shuts a process down after it hands over its work.

use crate::{ServerArgs, jobs::POLL};
use ax_api::{
    cluster::{DrainBody, DrainingBody},
    endpoints::{DRAIN_MEMBER, GET_DRAIN, GET_STATUS},
    status::NodeBody,
};
use ax_client::{ApiError, Client, Reply};
use ax_model::Code;
use ax_terminal::out::{line, visible};
use clap::Args;
use serde_json::json;
use std::{process::ExitCode, time::Duration};
use tokio::time::{Instant, timeout_at};

/// Errors from [`request`] that guarantee that no drain was started.
pub const REFUSALS: [Code; 4] =
    [Code::TokenNeeded, Code::NotFound, Code::LastOfRole, Code::OlderRelease];

/// How long to wait for confirmation after a member leaves the cluster. Ingest and query nodes
/// finish their work after they leave.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(30);

/// Arguments of `ax drain`.
#[derive(Debug, Args)]
pub struct DrainArgs {
    /// Member ID from `ax status`, or a `cluster.node` name to drain every member with that name.
    pub node: String,
    /// Drain the process even if it is the last one with its role.
    #[arg(long)]
    pub force: bool,
    /// How long to wait for the process to exit.
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = ax_terminal::options::parse_duration)]
    pub timeout: Duration,
    /// Print JSON instead of text.
    #[arg(long)]
    pub json: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs `ax drain`.
pub async fn run(args: DrainArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    let server = api.call(GET_STATUS, []).query("repositories", false).send().await?.body.node;
    let asked = request(&api, args.node.trim(), args.force).await?;
    let ids: Vec<_> = asked.members.iter().map(String::as_str).collect();
    let names = visible(&ids.join(", ")).into_owned();
    eprintln!("draining {names}");
    let late =
        |_| ApiError::Aborted(format!("timed out waiting for {names} to exit; check its log"));
    let deadline = Instant::now() + args.timeout;
    let can_ask = timeout_at(deadline, ended(&api, &server, &ids)).await.map_err(late)?;
    let confirming: Vec<_> = asked.confirming.iter().map(String::as_str).collect();
    let deadline = deadline.min(Instant::now() + CONFIRMED_WITHIN);
    let mut is_confirmed = can_ask && confirming == ids;
    for id in confirming.into_iter().filter(|_| can_ask) {
        is_confirmed &= confirmed(&api, id, server.id == id, deadline).await?;
    }
    if args.json {
        line(json!({"members": ids, "confirmed": is_confirmed}))
    } else if is_confirmed {
        line(format!("{names} handed over its work and exited"))
    } else {
        line(format!("{names} exited; check its log to confirm that it handed over its work"))
    }
    Ok(ExitCode::SUCCESS)
}

/// Requests a drain of the members with this ID or node name.
pub async fn request(
    api: &Client,
    name: &str,
    force: bool,
) -> Result<Reply<DrainingBody>, ApiError> {
    api.call(DRAIN_MEMBER, [name]).send_body(&DrainBody { force }).await
}

/// Waits for a member to confirm its drain. Returns false if the server is no longer reachable.
async fn confirmed(
    api: &Client,
    id: &str,
    is_server: bool,
    deadline: Instant,
) -> Result<bool, ApiError> {
    let began = Instant::now();
    loop {
        let is_late = Instant::now() >= deadline;
        match api.call(GET_DRAIN, [id]).send().await {
            Ok(drain) if drain.done => return Ok(true),
            Err(ApiError::Unreachable { .. }) if is_server || is_late => return Ok(false),
            _ if is_late => break,
            _ => tokio::time::sleep(POLL).await,
        }
    }
    Err(ApiError::Aborted(format!(
        "{} left the cluster {} s ago without confirming the handover, and may have crashed; \
         check its log",
        visible(id),
        began.elapsed().as_secs()
    )))
}

/// Waits for the members to leave. Returns false if the server exited along with them.
async fn ended(api: &Client, server: &NodeBody, ids: &[&str]) -> bool {
    let is_one = |id: &str| ids.contains(&id);
    // The server that we are polling may be one of the draining processes.
    let mut is_other_server = !is_one(&server.id);
    loop {
        match api.call(GET_STATUS, []).query("repositories", false).send().await {
            Ok(status) if !status.members.iter().any(|member| is_one(&member.id)) => return true,
            Ok(status) => is_other_server |= !is_one(&status.node.id),
            Err(ApiError::Unreachable { .. }) if !is_other_server => return false,
            Err(_) => {}
        }
        tokio::time::sleep(POLL).await;
    }
}
