//! The `ax grants` command, which manages roles and repository permissions.

use crate::ServerArgs;
use ax_api::{
    access::{GrantBody, GrantsBody, NewGrant},
    endpoints::{ADD_GRANT, LIST_CONNECTIONS, LIST_GRANTS, REMOVE_GRANT},
};
use ax_client::{ApiError, Client};
use ax_proto::access::Grant;
use ax_terminal::{
    out::line,
    table::{self, Align::Left},
};
use clap::{Args, Subcommand};
use std::process::ExitCode;

/// Arguments of `ax grants`.
#[derive(Debug, Args)]
pub struct GrantsArgs {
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
    /// List grants (default).
    List,
    /// Add a grant: `ax grants add web --group web --repo 'github.com/acme/web-*'`.
    ///
    /// If you combine --connection, --repo and --public, a repository must satisfy all of them.
    Add(AddArgs),
    /// Remove a grant.
    Remove {
        /// Name of the grant.
        name: String,
    },
}

#[derive(Debug, Args)]
struct AddArgs {
    /// Name of the grant.
    name: String,
    /// Grant access to the members of this group. Can be repeated.
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    /// Grant access to this user, identified by subject or verified email address. Can be repeated.
    #[arg(long = "user", value_name = "USER")]
    users: Vec<String>,
    /// Grant access to all signed-in users, and to all API keys except those with their own globs.
    #[arg(long)]
    everybody: bool,
    /// Role to grant: `reader`, `operator` or `admin`.
    #[arg(long)]
    role: Option<String>,
    /// Allow reading this connection's repositories. Can be repeated.
    #[arg(long = "connection", value_name = "NAME")]
    connections: Vec<String>,
    /// Allow reading repositories whose names match this glob (`**` matches all). Can be repeated.
    #[arg(long = "repo", value_name = "GLOB")]
    repositories: Vec<String>,
    /// Allow reading repositories that are public on their code host.
    #[arg(long)]
    public: bool,
    /// Replace an existing grant with the same name.
    #[arg(long)]
    replace: bool,
}

/// Runs `ax grants`.
pub async fn run(args: GrantsArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    let answer = match args.action.unwrap_or(Action::List) {
        Action::List => None,
        Action::Add(AddArgs {
            name,
            groups,
            users,
            everybody,
            role,
            connections,
            repositories,
            public,
            replace,
        }) => {
            warn_of_unknown(&api, &connections).await;
            let grant = Grant {
                groups,
                users,
                everybody,
                role: role.unwrap_or_default(),
                connections,
                repositories,
                public,
            };
            Some(api.call(ADD_GRANT, []).send_body(&NewGrant { name, grant, replace }).await?)
        }
        Action::Remove { name } => Some(api.call(REMOVE_GRANT, [&name]).send().await?),
    };
    // Users who have just removed their own role can no longer list grants.
    match (api.call(LIST_GRANTS, []).send().await, answer) {
        (_, Some(answer)) if args.json => line(answer.json),
        (Ok(all), _) if args.json => line(all.json),
        (Ok(all), _) => print_list(&all),
        (Err(_), Some(_)) => line("Done."),
        (Err(error), None) => return Err(error),
    }
    Ok(ExitCode::SUCCESS)
}

/// Warns about unknown connections. This is not an error, because they may be added later.
async fn warn_of_unknown(api: &Client, connections: &[String]) {
    let Ok(all) = api.call(LIST_CONNECTIONS, []).send().await else { return };
    let known: Vec<_> = all.connections.iter().map(|it| it.name.clone()).collect();
    for name in connections.iter().filter(|name| !known.contains(name)) {
        eprintln!(
            "Connection `{name}` does not exist yet, so it grants no access. Run `ax \
             connections` to list connections."
        );
    }
}

fn print_list(answer: &GrantsBody) {
    let grants: Vec<_> = answer.grants.iter().map(row).collect();
    if grants.is_empty() {
        line("There are no grants. See `ax grants add --help` to add one.");
    } else {
        let header = ["name", "for", "role", "reads", "from"].map(|it| (it, Left));
        table::lines(&header, &grants).iter().for_each(line);
    }
    if !answer.enforced {
        eprintln!(
            "Sign-in is not enabled on this server, so everyone can read every repository. See \
             docs/guides/sign-in.md."
        );
    }
}

fn row(named: &GrantBody) -> Vec<String> {
    let grant = &named.grant;
    let list = |prefix: &str, names: &[String]| {
        (!names.is_empty()).then(|| format!("{prefix}{}", names.join(", ")))
    };
    let parts = |all: [Option<String>; 3]| all.into_iter().flatten().collect::<Vec<_>>().join("; ");
    let role = Some(grant.role.to_lowercase()).filter(|it| !it.is_empty());
    vec![
        named.name.clone(),
        parts([
            grant.everybody.then(|| "everybody".to_owned()),
            list("group ", &grant.groups),
            list("", &grant.users),
        ]),
        role.unwrap_or_else(|| "reader".to_owned()),
        parts([
            grant.public.then(|| "public".to_owned()),
            list("connection ", &grant.connections),
            list("", &grant.repositories),
        ]),
        if named.declared { "configuration" } else { "API" }.to_owned(),
    ]
}
