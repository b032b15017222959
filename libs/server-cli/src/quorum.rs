//! `ax quorum`. It asks the coordinators themselves, with a node's configuration: it must work when nothing else does.

use ax_config::address;
use ax_coordination::embedded::quorum::{MemberRole, MemberStatus, QuorumClient, QuorumStatus};
use ax_model::{Code, Fault};
use ax_server::roles::quorum::client_config;
use ax_terminal::{
    out::{line, refuse, visible},
    table::{self, Align},
};
use clap::{Args, Subcommand};
use serde_json::{Value, json};
use std::{path::PathBuf, process::ExitCode, time::Duration};

/// Arguments of `ax quorum`.
#[derive(Debug, Args)]
pub struct QuorumArgs {
    /// What to do.
    #[command(subcommand)]
    pub action: QuorumAction,
    /// Configuration file of any role, for the endpoints, certificates and secrets.
    #[arg(long, env = "AX_CONFIG", value_name = "FILE", global = true)]
    pub config: Option<PathBuf>,
    /// JSON instead of a table.
    #[arg(long, global = true)]
    pub json: bool,
    /// How long to wait for a change. The quorum goes on with it afterwards.
    #[arg(long, default_value_t = 120, value_name = "SECONDS", global = true)]
    pub wait: u64,
}

/// What to do with the quorum.
#[derive(Debug, Subcommand)]
pub enum QuorumAction {
    /// Show the members. Exit status: 0 all are well, 1 one is not or none leads, 2 error.
    Status,
    /// Add a coordinator that runs with an empty folder. It votes once it has caught up.
    Add {
        /// Its `coordination.advertise`.
        #[arg(value_parser = parse_address)]
        address: String,
    },
    /// Remove a member. Refused unless a majority of the other voters answers.
    Remove {
        /// Its address or id.
        member: String,
    },
    /// Add a coordinator that runs with an empty folder, and remove a member once the new one votes.
    Replace {
        /// Address or id of the old member.
        member: String,
        /// Address of the new one. Without it, that of the old one, which has lost its disk.
        #[arg(value_parser = parse_address)]
        address: Option<String>,
    },
    /// Make the only endpoint a quorum of one. Several endpoints found a quorum by themselves.
    Init,
}

/// Makes the change, if any, and shows the members.
pub async fn run(args: QuorumArgs) -> ExitCode {
    let status = match act(&args).await {
        Ok(status) => status,
        Err(fault) => return refuse(&fault),
    };
    match args.json {
        true => line(as_json(&status)),
        false => print(&status),
    }
    ExitCode::from(u8::from(matches!(args.action, QuorumAction::Status) && !status.is_healthy()))
}

async fn act(args: &QuorumArgs) -> Result<QuorumStatus, Fault> {
    let client = client(args)?;
    let change = async {
        match &args.action {
            QuorumAction::Status => Ok(()),
            QuorumAction::Add { address } => client.add(address).await,
            QuorumAction::Remove { member } => client.remove(member).await,
            QuorumAction::Replace { member, address } => {
                client.replace(member, address.as_deref()).await
            }
            QuorumAction::Init => client.init().await,
        }
    };
    let late = |_| {
        Fault::new(Code::CoordinationUnavailable, format!("not done after {} s", args.wait))
            .hint("the change may go on: see `ax quorum status`; `ax quorum remove` takes a learner out again")
    };
    let done = tokio::time::timeout(Duration::from_secs(args.wait), change).await.map_err(late)?;
    done.map_err(|error| Fault::new(error.code(), error.to_string()))?;
    Ok(client.status().await)
}

fn client(args: &QuorumArgs) -> Result<QuorumClient, Fault> {
    let config = ax_config::load(args.config.as_deref(), ax_config::variables())?;
    if !config.coordination.is_quorum() {
        let message =
            format!("coordination.backend: it is `{}`, not `quorum`", config.coordination.backend);
        return Err(Fault::new(Code::ConfigBadValue, message)
            .hint("give the cluster's configuration with --config"));
    }
    let mut client = client_config(&config)?;
    if let Some(token) = ax_client::logins::token() {
        client.access.admin_token = token.to_string_lossy().into_owned();
    }
    Ok(QuorumClient::new(client))
}

fn parse_address(text: &str) -> Result<String, &'static str> {
    address::normalize("address", text)
        .map_err(|_| "expected a host and a port, as in 10.0.0.4:7086")
}

fn as_json(status: &QuorumStatus) -> Value {
    let member = |member: &MemberStatus| {
        json!({
            "id": member.id.map(hex),
            "address": member.address,
            "role": role(member),
            "applied": member.applied,
            "problem": member.problem,
        })
    };
    json!({
        "id": status.id.map(hex),
        "term": status.term,
        "leader": status.leader().map(|leader| &leader.address),
        "healthy": status.is_healthy(),
        "members": status.members.iter().map(member).collect::<Vec<_>>(),
    })
}

fn print(status: &QuorumStatus) {
    let leader = if status.leader().is_some() { "" } else { ", no leader" };
    match status.id {
        Some(id) => line(format!("quorum {}, term {}{leader}", hex(id), status.term)),
        None => line("no member of a quorum answers"),
    }
    let header = [
        ("address", Align::Left),
        ("id", Align::Left),
        ("role", Align::Left),
        ("applied", Align::Right),
    ];
    let row = |member: &MemberStatus| {
        let applied = member.applied.map(|index| index.to_string()).unwrap_or_default();
        vec![
            member.address.clone(),
            member.id.map(hex).unwrap_or_default(),
            role(member).to_owned(),
            applied,
        ]
    };
    let rows: Vec<_> = status.members.iter().map(row).collect();
    table::lines(&header, &rows).into_iter().for_each(line);
    // Below the table, which would cut them.
    for member in &status.members {
        if let Some(problem) = &member.problem {
            line(visible(&format!("{} {problem}", member.address)));
        }
    }
}

fn role(member: &MemberStatus) -> &'static str {
    match member.role {
        MemberRole::Leader => "leader",
        MemberRole::Voter => "voter",
        MemberRole::Learner => "learner",
        MemberRole::Outside => "outside",
    }
}

fn hex(id: u64) -> String {
    format!("{id:016x}")
}
