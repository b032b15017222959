//! `ax grants`.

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
    /// JSON instead of a table.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the grants; the default.
    List,
    /// Add one: `ax grants add web --group web --repo 'github.com/acme/web-*'`.
    ///
    /// A repository has to meet each of --connection, --repo and --public that is given.
    Add(AddArgs),
    /// Remove one.
    Remove {
        /// The grant.
        name: String,
    },
}

#[derive(Debug, Args)]
struct AddArgs {
    /// A name for it.
    name: String,
    /// For the members of this group; may be repeated.
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    /// For this person, by subject or verified email address; may be repeated.
    #[arg(long = "user", value_name = "USER")]
    users: Vec<String>,
    /// For everybody who has signed in, and every key.
    #[arg(long)]
    everybody: bool,
    /// `reader`, `operator` or `admin`.
    #[arg(long)]
    role: Option<String>,
    /// Repositories of this connection; may be repeated.
    #[arg(long = "connection", value_name = "NAME")]
    connections: Vec<String>,
    /// Repositories whose names match; may be repeated. `**` is everything.
    #[arg(long = "repo", value_name = "GLOB")]
    repositories: Vec<String>,
    /// Repositories that are public at their host.
    #[arg(long)]
    public: bool,
    /// Replace the grant of that name.
    #[arg(long)]
    replace: bool,
}

/// Runs the command.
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
    // Who has removed their own role cannot list any more.
    match (api.call(LIST_GRANTS, []).send().await, answer) {
        (_, Some(answer)) if args.json => line(answer.json),
        (Ok(all), _) if args.json => line(all.json),
        (Ok(all), _) => print_list(&all),
        (Err(_), Some(_)) => line("Done."),
        (Err(error), None) => return Err(error),
    }
    Ok(ExitCode::SUCCESS)
}

/// A grant may come before its connection, so that this is no error.
async fn warn_of_unknown(api: &Client, connections: &[String]) {
    let Ok(all) = api.call(LIST_CONNECTIONS, []).send().await else { return };
    let known: Vec<_> = all.connections.iter().map(|it| it.name.clone()).collect();
    for name in connections.iter().filter(|name| !known.contains(name)) {
        eprintln!(
            "There is no connection `{name}` yet, so that gives nothing. `ax connections` lists them."
        );
    }
}

fn print_list(answer: &GrantsBody) {
    let grants: Vec<_> = answer.grants.iter().map(row).collect();
    if grants.is_empty() {
        line("There are no grants. `ax grants add --help` says how to add one.");
    } else {
        let header = ["name", "for", "role", "reads", "from"].map(|it| (it, Left));
        table::lines(&header, &grants).iter().for_each(line);
    }
    if !answer.enforced {
        eprintln!("This server has no sign-in, so everybody reads everything: see docs/access.md.");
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
