//! `ax keys`.

use super::{
    ServerArgs,
    http::{Api, ApiError, segment},
    json::{number, rows, text, texts},
    out::line,
    table::{self, Align::Left},
};
use ax_access::{DeclaredKey, Key, Keys, Scope};
use clap::{Args, Subcommand};
use serde_json::{Value, json};
use std::process::ExitCode;

const PATH: &str = "/api/v1/keys";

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
    let api = || Api::new(&args.server.server);
    let (answer, print): (Value, fn(&Value)) = match args.action.unwrap_or(Action::List) {
        Action::List => (api()?.get(PATH, &[]).await?, print_list),
        Action::Create { wanted: Wanted { name, repositories, expires }, scope, service } => {
            let body = json!({"name": name, "scope": scope, "repositories": repositories, "expires": expires, "service": service});
            (api()?.post(PATH, &body).await?, print_created)
        }
        Action::Revoke { key } => (revoke(&api()?, key.trim()).await?, |it| {
            line(format_args!("The key {} ({}) is revoked.", text(it, "name"), text(it, "id")));
        }),
        Action::Generate { wanted, scope } => return generate(wanted, scope, args.json),
    };
    if args.json {
        line(&answer)
    } else {
        print(&answer)
    }
    Ok(ExitCode::SUCCESS)
}

/// Of a whole key that somebody has pasted, only the id is sent.
async fn revoke(api: &Api, key: &str) -> Result<Value, ApiError> {
    let (all, key) =
        (api.get(PATH, &[]).await?, Key::parse(key).map_or(key.to_owned(), |it| it.id()));
    let is_meant = |it: &&Value| {
        it["id"] == key.to_lowercase() || it["name"] == key && it["state"] == "active"
    };
    match &rows(&all, "keys").filter(is_meant).map(|it| text(it, "id")).collect::<Vec<_>>()[..] {
        [id] => api.delete(&format!("{PATH}/{}", segment(id))).await,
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
fn print_created(created: &Value) {
    let key = &created["key"];
    let (name, scope, end) =
        (text(key, "name"), text(key, "scope"), table::day(number(key, "expires_at_ms")));
    eprintln!(
        "The key {name}, with the scope {scope}, until {end}. It is for AX_TOKEN, and is not shown again:"
    );
    line(text(created, "secret"));
    if key["owner"] == "" && key["scope"] != "admin" && rows(key, "repositories").next().is_none() {
        eprintln!(
            "It is a service's, and reads only what is granted to everybody. `--repo GLOB` gives a key more."
        );
    }
}

fn print_list(answer: &Value) {
    let row = |it: &Value| {
        let [used, end] =
            ["used_at_ms", "expires_at_ms"].map(|field| table::day(number(it, field)));
        let owner = Some(text(it, "owner"))
            .filter(|it| !it.is_empty())
            .unwrap_or_else(|| format!("(service, by {})", text(it, "made_by")));
        vec![
            text(it, "id"),
            text(it, "name"),
            owner,
            text(it, "scope"),
            text(it, "state"),
            used,
            end,
            texts(it, "repositories"),
        ]
    };
    let keys: Vec<_> = rows(answer, "keys").map(row).collect();
    if keys.is_empty() {
        return line("There are no keys. `ax keys create NAME` makes one.");
    }
    let header = ["id", "name", "owner", "scope", "state", "last use", "ends", "repositories"]
        .map(|it| (it, Left));
    table::lines(&header, &keys).iter().for_each(line);
}
