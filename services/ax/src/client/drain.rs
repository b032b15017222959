//! `ax drain`.

use super::{
    ServerArgs,
    http::{Api, ApiError, segment},
    jobs::POLL,
    json::rows,
    out::{line, visible},
};
use ax_model::Code;
use clap::Args;
use serde_json::{Value, json};
use std::{process::ExitCode, time::Duration};

/// After these errors of a [`request`], it is certain that nobody drains.
pub const REFUSALS: [Code; 4] =
    [Code::TokenNeeded, Code::NotFound, Code::LastOfRole, Code::OlderRelease];

/// Arguments of `ax drain`.
#[derive(Debug, Args)]
pub struct DrainArgs {
    /// The id of a member, as `ax status` lists it, or the `cluster.node` of one or more.
    pub node: String,
    /// Even if it is the last of its role.
    #[arg(long)]
    pub force: bool,
    /// Longest wait for its end.
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = crate::perf::options::span)]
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
    let api = Api::new(&args.server.server)?;
    let server = api.get("/api/v1/status", &[]).await?["node"].take();
    let asked = request(&api, args.node.trim(), args.force).await?;
    let ids: Vec<_> = rows(&asked, "members").filter_map(Value::as_str).collect();
    let names = visible(&ids.join(", ")).into_owned();
    eprintln!("draining {names}");
    let late = |_| ApiError::GivenUp(format!("{names} has not ended in time; its log may say why"));
    tokio::time::timeout(args.timeout, ended(&api, &server, &ids)).await.map_err(late)?;
    if args.json {
        line(asked)
    } else {
        line(format!("{names} has handed its work over and ended"))
    }
    Ok(ExitCode::SUCCESS)
}

/// Asks the members of this id or node to drain.
pub async fn request(api: &Api, name: &str, force: bool) -> Result<Value, ApiError> {
    api.post(&format!("/api/v1/members/{}/drain", segment(name)), &json!({"force": force})).await
}

async fn ended(api: &Api, server: &Value, ids: &[&str]) {
    let is_one = |member: &Value| ids.iter().any(|id| member["id"] == *id);
    // The server may be the very process.
    let mut is_other_server = !is_one(server);
    loop {
        match api.get("/api/v1/status", &[]).await {
            Ok(status) if !rows(&status, "members").any(is_one) => return,
            Ok(status) => is_other_server |= !is_one(&status["node"]),
            Err(ApiError::Unreachable { .. }) if !is_other_server => return,
            Err(_) => {}
        }
        tokio::time::sleep(POLL).await;
    }
}
