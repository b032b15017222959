//! `ax keys`.

use crate::client::out::{fail, line, refuse};
use ax_access::{DeclaredKey, Key, Keys, Scope};
use clap::{Args, Subcommand};
use serde_json::json;
use std::process::ExitCode;

/// Arguments of `ax keys`.
#[derive(Debug, Args)]
pub struct KeysArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Make a key, and print what declares it in the configuration or the chart's values. No server is asked.
    Generate {
        /// Whom it is for, as the log will say.
        name: String,
        /// `ingest` adds remote repositories and removes repositories; `admin` makes every change.
        #[arg(long, default_value = "ingest", value_parser = scope)]
        scope: Scope,
        /// The first day on which it is refused, as in 2027-06-30.
        #[arg(long, value_name = "DAY")]
        expires: Option<String>,
        /// JSON instead of text.
        #[arg(long)]
        json: bool,
    },
}

/// Runs the command.
pub fn run(args: KeysArgs) -> ExitCode {
    let Action::Generate { name, scope, expires, json } = args.action;
    let key = Key::new(rand::random(), rand::random());
    let declared = DeclaredKey { hashes: vec![key.hash()], scope, expires };
    let keys = [(name.clone(), declared.clone())].into();
    match Keys::new(&keys).map(|it| it.check(&key.reveal(), scope, ax_model::now_ms()).is_ok()) {
        Err(fault) => return refuse(&fault),
        Ok(false) => return fail("--expires names a day that has begun already"),
        Ok(true) => {}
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
    ExitCode::SUCCESS
}

fn scope(text: &str) -> Result<Scope, &'static str> {
    serde_json::from_value(text.to_lowercase().into()).map_err(|_| "expected `ingest` or `admin`")
}
