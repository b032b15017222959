//! The `ax keys` command, which manages API keys.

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
    /// Print JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List your keys, or all keys if you are an admin (default).
    List,
    /// Create a key on the server and print it. To rotate a key, create another with the same name,
    /// then revoke the old one.
    Create {
        #[command(flatten)]
        wanted: Wanted,
        /// Scope of the key: `search`, `ingest`, `operator` or `admin`.
        #[arg(long, default_value = "search")]
        scope: Scope,
        /// Create a service key, which is not tied to a user. Requires the admin role.
        #[arg(long)]
        service: bool,
    },
    /// Revoke a key.
    Revoke {
        /// ID of the key, or its name if the name is unique.
        key: String,
    },
    /// Generate a key offline, and print its declaration for the configuration file or Helm values.
    Generate {
        #[command(flatten)]
        wanted: Wanted,
        /// Scope of the key: `search`, `ingest`, `operator` or `admin`.
        #[arg(long, default_value = "ingest")]
        scope: Scope,
    },
}

#[derive(Debug, Args)]
struct Wanted {
    /// Name that describes the key's purpose. It appears in logs.
    name: String,
    /// Restrict the key to repositories whose names match this glob. Can be repeated.
    #[arg(long = "repo", value_name = "GLOB")]
    repositories: Vec<String>,
    /// Expiry date, such as 2027-06-30. The key is rejected from that day on. With `create`, keys
    /// expire after 90 days by default.
    #[arg(long, value_name = "DAY")]
    expires: Option<String>,
}

/// Runs `ax keys`.
pub async fn run(args: KeysArgs) -> Result<ExitCode, ApiError> {
    let api = || Client::new(&args.server.server);
    match args.action.unwrap_or(Action::List) {
        Action::List => print(&api()?.call(LIST_KEYS, []).send().await?, args.json, print_list),
        Action::Create { wanted: Wanted { name, repositories, expires }, scope, service } => {
            let body = NewKey { name, scope: Some(scope), repositories, expires, service };
            print(&api()?.call(CREATE_KEY, []).send_body(&body).await?, args.json, print_created);
        }
        Action::Revoke { key } => print(&revoke(&api()?, key.trim()).await?, args.json, |key| {
            line(format_args!("Revoked key {} ({}).", key.name, key.id));
        }),
        Action::Generate { wanted, scope } => return generate(wanted, scope, args.json),
    }
    Ok(ExitCode::SUCCESS)
}

/// Revokes a key by ID or name. If the user pasted the whole key, only its ID is sent.
async fn revoke(api: &Client, key: &str) -> Result<Reply<KeyBody>, ApiError> {
    let (all, key) = (
        api.call(LIST_KEYS, []).send().await?,
        Key::parse(key).map_or(key.to_owned(), |it| it.id()),
    );
    let is_meant =
        |it: &&KeyBody| it.id == key.to_lowercase() || it.name == key && it.state == "active";
    match &all.keys.iter().filter(is_meant).map(|it| it.id.clone()).collect::<Vec<_>>()[..] {
        [id] => api.call(REVOKE_KEY, [id]).send().await,
        [] => Err(ApiError::Aborted(
            "no such key; run `ax keys list` to see key names and IDs".to_owned(),
        )),
        ids => Err(ApiError::Aborted(format!(
            "several keys have that name; specify one of these IDs: {}",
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
        return Err(ApiError::Aborted("--expires must be a date in the future".to_owned()));
    }
    if json {
        line(json!({"key": key.reveal(), "keys": keys}));
    } else {
        line(format_args!(
            "Use this key as AX_TOKEN. It will not be shown again:\n\n{}\n",
            key.reveal()
        ));
        let table = toml::to_string(&declared).unwrap_or_default();
        line(format_args!(
            "The declaration is not secret. Add it to each node's \
             configuration:\n\n[keys.{name}]\n{table}"
        ));
        line(format_args!(
            "Or add it to the Helm chart's values:\n\nkeys:\n  \"{name}\": {}",
            json!(declared)
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints a new key. Only the key goes to standard output, so that scripts can capture it.
fn print_created(created: &CreatedKey) {
    let key = &created.key;
    let (name, scope, end) = (key.name.clone(), key.scope.clone(), table::day(key.expires_at_ms));
    eprintln!(
        "Created key {name} (scope: {scope}, expires: {end}). Use it as AX_TOKEN. It will not be \
         shown again:"
    );
    line(created.secret.clone());
    if key.owner.is_empty() && key.scope != "admin" && key.repositories.is_empty() {
        eprintln!(
            "This service key can only read repositories that are granted to everybody. To give \
             a key more access, create it with `--repo GLOB`."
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
        return line("There are no keys. Create one with `ax keys create NAME`.");
    }
    let header = ["id", "name", "owner", "scope", "state", "last used", "expires", "repositories"]
        .map(|it| (it, Left));
    table::lines(&header, &keys).iter().for_each(line);
}
