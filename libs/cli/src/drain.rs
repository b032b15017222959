//! `ax drain`.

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

/// After these errors of a [`request`], it is certain that nobody drains.
pub const REFUSALS: [Code; 4] =
    [Code::TokenNeeded, Code::NotFound, Code::LastOfRole, Code::OlderRelease];

/// Longest time from leaving the members to the confirmation. Ingest and query nodes end their work after they have left.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(30);

/// Arguments of `ax drain`.
#[derive(Debug, Args)]
pub struct DrainArgs {
    /// The id of a member, as `ax status` lists it, or the `cluster.node` of one or more.
    pub node: String,
    /// Even if it is the last of its role.
    #[arg(long)]
    pub force: bool,
    /// Longest wait for its end.
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = ax_terminal::options::parse_duration)]
    pub timeout: Duration,
    /// JSON instead of sentences.
    #[arg(long)]
    pub json: bool,
    /// Which server to ask.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs the command.
pub async fn run(args: DrainArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    let server = api.call(GET_STATUS, []).send().await?.body.node;
    let asked = request(&api, args.node.trim(), args.force).await?;
    let ids: Vec<_> = asked.members.iter().map(String::as_str).collect();
    let names = visible(&ids.join(", ")).into_owned();
    eprintln!("draining {names}");
    let late = |_| ApiError::GivenUp(format!("{names} has not ended in time; its log may say why"));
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
        line(format!("{names} has handed its work over and ended"))
    } else {
        line(format!("{names} has ended; its log says whether it handed its work over"))
    }
    Ok(ExitCode::SUCCESS)
}

/// Asks the members of this id or node to drain.
pub async fn request(
    api: &Client,
    name: &str,
    force: bool,
) -> Result<Reply<DrainingBody>, ApiError> {
    api.call(DRAIN_MEMBER, [name]).send_body(&DrainBody { force }).await
}

/// Waits until a member has confirmed its drain. False if there is no server to ask any more.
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
    Err(ApiError::GivenUp(format!(
        "{} left the cluster {} s ago and has not confirmed the hand-over, so it may have crashed; see its log",
        visible(id),
        began.elapsed().as_secs()
    )))
}

/// Waits until the members have left. False if the server has gone with them.
async fn ended(api: &Client, server: &NodeBody, ids: &[&str]) -> bool {
    let is_one = |id: &str| ids.contains(&id);
    // The server may be the very process.
    let mut is_other_server = !is_one(&server.id);
    loop {
        match api.call(GET_STATUS, []).send().await {
            Ok(status) if !status.members.iter().any(|member| is_one(&member.id)) => return true,
            Ok(status) => is_other_server |= !is_one(&status.node.id),
            Err(ApiError::Unreachable { .. }) if !is_other_server => return false,
            Err(_) => {}
        }
        tokio::time::sleep(POLL).await;
    }
}
