//! `ax connections add`.

use super::{ask, request};
use ax_api::{connections::NewConnection, endpoints::ADD_CONNECTION};
use ax_client::{ApiError, Client, Reply};
use ax_model::decode_saved_text;
use ax_proto::connections::{ConnectionSettings, ConnectionTask, Exclusions};
use clap::Args;
use std::{
    io::Read as _,
    path::{Path, PathBuf},
};

/// Arguments of `ax connections add`.
#[derive(Debug, Args)]
pub struct AddArgs {
    /// Its name.
    name: String,
    /// The kind of host.
    #[arg(long, value_parser = ax_hosts::KINDS)]
    kind: String,
    /// Address of the host, unless it is the public service of that kind.
    #[arg(long, default_value = "", hide_default_value = true)]
    url: String,
    /// File on this machine with the token, or with the private key of a GitHub App; - for standard input.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// The account of the token, at Bitbucket and Gerrit.
    #[arg(long = "token-user", default_value = "", hide_default_value = true)]
    user: String,
    /// Id of a GitHub App.
    #[arg(long, value_name = "ID", default_value_t, hide_default_value = true)]
    app_id: u64,
    /// Id of its installation.
    #[arg(long, value_name = "ID", default_value_t, hide_default_value = true)]
    installation_id: u64,
    /// Include an organisation, workspace or project. This and the like can be given several times.
    #[arg(long = "org", value_name = "NAME")]
    orgs: Vec<String>,
    /// Include a group with its subgroups.
    #[arg(long = "group", value_name = "PATH")]
    groups: Vec<String>,
    /// Include a user's repositories.
    #[arg(long = "user", value_name = "NAME")]
    users: Vec<String>,
    /// Include repositories, as in 'acme/api-*'.
    #[arg(long = "repo", value_name = "GLOB")]
    repos: Vec<String>,
    /// Of all these, only those with one of the topics.
    #[arg(long = "topic", value_name = "TOPIC")]
    topics: Vec<String>,
    /// A repository of the kind `list`.
    #[arg(long = "address", value_name = "URL")]
    urls: Vec<String>,
    #[command(flatten)]
    exclude: ExcludeArgs,
    /// Branches to index; all by default.
    #[arg(long = "branch", value_name = "GLOB")]
    branches: Vec<String>,
    /// Time between two listings; 300 by default.
    #[arg(long, value_name = "SECONDS", default_value_t, hide_default_value = true)]
    sync_seconds: u32,
    /// Only show the plan, and list the host on request only.
    #[arg(long)]
    paused: bool,
    /// Replace the connection of that name, with all its settings and its token.
    #[arg(long)]
    replace: bool,
}

#[derive(Debug, Args)]
struct ExcludeArgs {
    /// Leave out forks.
    #[arg(long = "exclude-forks")]
    forks: bool,
    /// Leave out archived repositories.
    #[arg(long = "exclude-archived")]
    archived: bool,
    /// Leave out what is not public.
    #[arg(long = "exclude-private")]
    private: bool,
    /// Leave out larger repositories.
    #[arg(
        long = "exclude-larger-than",
        value_name = "BYTES",
        default_value_t,
        hide_default_value = true
    )]
    larger_than_bytes: u64,
    /// Leave out repositories, as in '*/old-*'.
    #[arg(long = "exclude-repo", id = "exclude_repo", value_name = "GLOB")]
    repos: Vec<String>,
    /// Leave out those with a topic.
    #[arg(long = "exclude-topic", id = "exclude_topic", value_name = "TOPIC")]
    topics: Vec<String>,
}

/// Adds the connection, and returns its first listing: a wrong token shows there.
pub async fn run(api: &Client, args: AddArgs) -> Result<Reply<ConnectionTask>, ApiError> {
    // The message leaves out the file name, in case somebody has passed the token itself.
    let token = args
        .token_file
        .as_deref()
        .map(token_in)
        .transpose()
        .map_err(|reason| ApiError::GivenUp(format!("--token-file: {reason}")))?;
    let ExcludeArgs { forks, archived, private, larger_than_bytes, repos, topics } = args.exclude;
    let settings = ConnectionSettings {
        kind: args.kind,
        url: args.url,
        token: token.unwrap_or_default(),
        token_file: String::new(),
        user: args.user,
        app_id: args.app_id,
        installation_id: args.installation_id,
        orgs: args.orgs,
        groups: args.groups,
        users: args.users,
        repos: args.repos,
        topics: args.topics,
        urls: args.urls,
        exclude: Some(Exclusions { forks, archived, private, larger_than_bytes, repos, topics }),
        branches: args.branches,
        sync_seconds: args.sync_seconds,
        paused: args.paused,
    };
    let new = NewConnection { name: args.name, settings, replace: args.replace };
    api.call(ADD_CONNECTION, []).send_body(&new).await?;
    eprintln!("saved {}; listing its host", new.name);
    ask(api, &new.name, request(if args.paused { "plan" } else { "sync" })).await
}

fn token_in(file: &Path) -> Result<String, Box<dyn std::error::Error>> {
    let mut bytes = Vec::new();
    match file.to_str() {
        Some("-") => std::io::stdin().read_to_end(&mut bytes)?,
        _ => std::fs::File::open(file)?.read_to_end(&mut bytes)?,
    };
    match decode_saved_text(bytes)?.trim() {
        "" => Err("it is empty".into()),
        token => Ok(token.to_owned()),
    }
}
