//! The `ax connections add` command.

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
    /// Name of the connection.
    name: String,
    /// Type of code host.
    #[arg(long, value_parser = ax_hosts::KINDS)]
    kind: String,
    /// URL of the code host. Omit it to use the provider's public service.
    #[arg(long, default_value = "", hide_default_value = true)]
    url: String,
    /// Local file that contains the access token, or a GitHub App's private key. Use - to read
    /// standard input.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Account that owns the token (Bitbucket and Gerrit only).
    #[arg(long = "token-user", default_value = "", hide_default_value = true)]
    user: String,
    /// GitHub App ID.
    #[arg(long, value_name = "ID", default_value_t, hide_default_value = true)]
    app_id: u64,
    /// GitHub App installation ID.
    #[arg(long, value_name = "ID", default_value_t, hide_default_value = true)]
    installation_id: u64,
    /// Include an organisation, workspace or project. This flag and the other selection flags can
    /// be repeated.
    #[arg(long = "org", value_name = "NAME")]
    orgs: Vec<String>,
    /// Include a group and its subgroups.
    #[arg(long = "group", value_name = "PATH")]
    groups: Vec<String>,
    /// Include a user's repositories.
    #[arg(long = "user", value_name = "NAME")]
    users: Vec<String>,
    /// Include repositories that match a glob, such as 'acme/api-*'.
    #[arg(long = "repo", value_name = "GLOB")]
    repos: Vec<String>,
    /// Limit the selection to repositories that have at least one of these topics.
    #[arg(long = "topic", value_name = "TOPIC")]
    topics: Vec<String>,
    /// URL of a repository to include, for connections of kind `list`.
    #[arg(long = "address", value_name = "URL")]
    urls: Vec<String>,
    #[command(flatten)]
    exclude: ExcludeArgs,
    /// Branches to index. Defaults to all branches, up to `ingest.max_branches`. A glob that starts
    /// with `refs/tags/` adds tags.
    #[arg(long = "branch", value_name = "GLOB")]
    branches: Vec<String>,
    /// Index only the files that match a glob in `.gitignore` syntax.
    #[arg(long = "include-path", value_name = "GLOB")]
    include_paths: Vec<String>,
    /// Leave out the files that match a glob in `.gitignore` syntax.
    #[arg(long = "exclude-path", value_name = "GLOB")]
    exclude_paths: Vec<String>,
    /// Index commits for `type:commit` and `type:diff`: `all`, `off`, or a number of commits. This
    /// makes secrets that were removed searchable.
    #[arg(long, value_name = "DEPTH")]
    history: Option<String>,
    /// Interval between syncs with the code host. Defaults to 300.
    #[arg(long, value_name = "SECONDS", default_value_t, hide_default_value = true)]
    sync_seconds: u32,
    /// Show the plan without applying it, and sync only on request.
    #[arg(long)]
    paused: bool,
    /// Replace an existing connection with the same name, including its settings and token.
    #[arg(long)]
    replace: bool,
}

#[derive(Debug, Args)]
struct ExcludeArgs {
    /// Exclude forks.
    #[arg(long = "exclude-forks")]
    forks: bool,
    /// Exclude archived repositories.
    #[arg(long = "exclude-archived")]
    archived: bool,
    /// Exclude repositories that are not public.
    #[arg(long = "exclude-private")]
    private: bool,
    /// Exclude repositories larger than this size.
    #[arg(
        long = "exclude-larger-than",
        value_name = "BYTES",
        default_value_t,
        hide_default_value = true
    )]
    larger_than_bytes: u64,
    /// Exclude repositories that match a glob, such as '*/old-*'.
    #[arg(long = "exclude-repo", id = "exclude_repo", value_name = "GLOB")]
    repos: Vec<String>,
    /// Exclude repositories that have this topic.
    #[arg(long = "exclude-topic", id = "exclude_topic", value_name = "TOPIC")]
    topics: Vec<String>,
}

/// Adds the connection and returns its first listing, which reveals an invalid token.
pub async fn run(api: &Client, args: AddArgs) -> Result<Reply<ConnectionTask>, ApiError> {
    // The message omits the file name, in case the user passed the token itself by mistake.
    let token = args
        .token_file
        .as_deref()
        .map(token_in)
        .transpose()
        .map_err(|reason| ApiError::Aborted(format!("--token-file: {reason}")))?;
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
        include_paths: args.include_paths,
        exclude_paths: args.exclude_paths,
        history: args.history.unwrap_or_default(),
        sync_seconds: args.sync_seconds,
        paused: args.paused,
    };
    let new = NewConnection { name: args.name, settings, replace: args.replace };
    api.call(ADD_CONNECTION, []).send_body(&new).await?;
    eprintln!("saved {}; fetching its repository list", new.name);
    ask(api, &new.name, request(if args.paused { "plan" } else { "sync" })).await
}

fn token_in(file: &Path) -> Result<String, Box<dyn std::error::Error>> {
    let mut bytes = Vec::new();
    match file.to_str() {
        Some("-") => std::io::stdin().read_to_end(&mut bytes)?,
        _ => std::fs::File::open(file)?.read_to_end(&mut bytes)?,
    };
    match decode_saved_text(bytes)?.trim() {
        "" => Err("the file is empty".into()),
        token => Ok(token.to_owned()),
    }
}
