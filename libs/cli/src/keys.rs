//! `ax keys`.

use crate::{ServerArgs, print};
use ax_access::{DeclaredKey, Key, Keys, Scope};
use ax_api::{
    access::{CreatedKey, KeyBody, KeysBody, NewKey},
    endpoints::{CREATE_KEY, LIST_KEYS, REVOKE_KEY},
};
use ax_client::{ApiError, Client, Reply};
use ax_terminal::{
    out::line,
    table::{self, Align::Left},
};
use clap::{Args, Subcommand};
use serde_json::json;
use std::process::ExitCode;

/// Arguments of `ax keys`.
#[derive(Debug, Args)]
pub struct KeysArgs {
    #[command(subcommand)]
    action: Option<Action>,
    /// JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List your keys, or as an admin all; the default.
    List,
    /// Have the server make a key, and print it. To replace one, make another of its name, then revoke the old one.
    Create {
        #[command(flatten)]
        wanted: Wanted,
        /// `search`, `ingest`, `operator` or `admin`.
        #[arg(long, default_value = "search")]
        scope: Scope,
        /// The key belongs to no person. Only admins make such keys.
        #[arg(long)]
        service: bool,
    },
    /// Revoke a key.
    Revoke {
        /// Its id, or its name if only one has that.
        key: String,
    },
    /// Make a key, and print what declares it in the configuration or the chart's values. No server is asked.
    Generate {
        #[command(flatten)]
        wanted: Wanted,
        /// `search`, `ingest`, `operator` or `admin`.
        #[arg(long, default_value = "ingest")]
        scope: Scope,
    },
}

#[derive(Debug, Args)]
struct Wanted {
    /// What it is for, as the log will say.
    name: String,
    /// It reaches only repositories whose names match; may be repeated.
    #[arg(long = "repo", value_name = "GLOB")]
    repositories: Vec<String>,
    /// The first day on which it is refused, as in 2027-06-30. `create` takes 90 days by default.
    #[arg(long, value_name = "DAY")]
    expires: Option<String>,
}

/// Runs the command.
pub async fn run(args: KeysArgs) -> Result<ExitCode, ApiError> {
    let api = || Client::new(&args.server.server);
    match args.action.unwrap_or(Action::List) {
        Action::List => print(&api()?.call(LIST_KEYS, []).send().await?, args.json, print_list),
        Action::Create { wanted: Wanted { name, repositories, expires }, scope, service } => {
            let body = NewKey { name, scope: Some(scope), repositories, expires, service };
            print(&api()?.call(CREATE_KEY, []).send_body(&body).await?, args.json, print_created);
        }
        Action::Revoke { key } => print(&revoke(&api()?, key.trim()).await?, args.json, |key| {
            line(format_args!("The key {} ({}) is revoked.", key.name, key.id));
        }),
        Action::Generate { wanted, scope } => return generate(wanted, scope, args.json),
    }
    Ok(ExitCode::SUCCESS)
}

/// Of a whole key that somebody has pasted, only the id is sent.
async fn revoke(api: &Client, key: &str) -> Result<Reply<KeyBody>, ApiError> {
    let (all, key) = (
        api.call(LIST_KEYS, []).send().await?,
        Key::parse(key).map_or(key.to_owned(), |it| it.id()),
    );
    let is_meant =
        |it: &&KeyBody| it.id == key.to_lowercase() || it.name == key && it.state == "active";
    match &all.keys.iter().filter(is_meant).map(|it| it.id.clone()).collect::<Vec<_>>()[..] {
        [id] => api.call(REVOKE_KEY, [id]).send().await,
        [] => Err(ApiError::GivenUp(
            "you have no such key; `ax keys list` has names and ids".to_owned(),
        )),
        ids => Err(ApiError::GivenUp(format!(
            "several keys are called so; name one of {}",
            ids.join(", ")
        ))),
    }
}

fn generate(
    Wanted { name, repositories, expires }: Wanted,
    scope: Scope,
    json: bool,
) -> Result<ExitCode, ApiError> {
    let key = Key::new(rand::random(), rand::random());
    let declared = DeclaredKey { hashes: vec![key.hash()], scope, expires, repositories };
    let keys = [(name.clone(), declared.clone())].into();
    if Keys::new(&keys)?.find(&key, ax_model::now_ms()).is_err() {
        return Err(ApiError::GivenUp("--expires names a day that has begun already".to_owned()));
    }
    if json {
        line(json!({"key": key.reveal(), "keys": keys}));
    } else {
        line(format_args!("The key, for AX_TOKEN. It is not shown again:\n\n{}\n", key.reveal()));
        let table = toml::to_string(&declared).unwrap_or_default();
        line(format_args!(
            "Its declaration is no secret. In the configuration of the nodes:\n\n[keys.{name}]\n{table}"
        ));
        line(format_args!("Or in the chart's values:\n\nkeys:\n  \"{name}\": {}", json!(declared)));
    }
    Ok(ExitCode::SUCCESS)
}

/// Standard output has the key alone, so that a script can take it.
fn print_created(created: &CreatedKey) {
    let key = &created.key;
    let (name, scope, end) = (key.name.clone(), key.scope.clone(), table::day(key.expires_at_ms));
    eprintln!(
        "The key {name}, with the scope {scope}, until {end}. It is for AX_TOKEN, and is not shown again:"
    );
    line(created.secret.clone());
    if key.owner.is_empty() && key.scope != "admin" && key.repositories.is_empty() {
        eprintln!(
            "It is a service's, and reads only what is granted to everybody. `--repo GLOB` gives a key more."
        );
    }
}

fn print_list(answer: &KeysBody) {
    let row = |it: &KeyBody| {
        let [used, end] = [it.used_at_ms, it.expires_at_ms].map(table::day);
        let owner = Some(it.owner.clone())
            .filter(|it| !it.is_empty())
            .unwrap_or_else(|| format!("(service, by {})", it.made_by));
        vec![
            it.id.clone(),
            it.name.clone(),
            owner,
            it.scope.clone(),
            it.state.clone(),
            used,
            end,
            it.repositories.join(", "),
        ]
    };
    let keys: Vec<_> = answer.keys.iter().map(row).collect();
    if keys.is_empty() {
        return line("There are no keys. `ax keys create NAME` makes one.");
    }
    let header = ["id", "name", "owner", "scope", "state", "last use", "ends", "repositories"]
        .map(|it| (it, Left));
    table::lines(&header, &keys).iter().for_each(line);
}
