//! `ax repos`: list, add, apply, remove, show.

mod apply;
mod list;
mod show;

use super::{
    ServerArgs,
    http::{Api, ApiError, segment},
    json::text,
    out::{fail, line},
    wait::{wait_until_gone, wait_until_known, wait_until_searchable},
};
use clap::{Args, Subcommand, builder::BoolishValueParser};
use serde::Serialize;
use serde_json::{Value, json};
use std::{path::PathBuf, process::ExitCode};

/// Arguments of `ax repos`.
#[derive(Debug, Args)]
pub struct ReposArgs {
    /// What to do; nothing lists them.
    #[command(subcommand)]
    pub action: Option<ReposAction>,
    /// JSON instead of a table.
    #[arg(long, global = true)]
    pub json: bool,
    /// Which server to ask.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// What to do with repositories.
#[derive(Debug, Subcommand)]
pub enum ReposAction {
    /// Keep a repository: a path, or a URL over https, ssh or file.
    Add {
        /// Path or URL.
        source: String,
        /// Name to keep it under; made from the source when not given.
        #[arg(long)]
        name: Option<String>,
        /// Branches to index, as globs; all of them when none is given.
        #[arg(long = "branch", value_name = "GLOB")]
        branches: Vec<String>,
        /// What is known of it.
        #[command(flatten)]
        facts: FactArgs,
        /// Confirm that a registered folder has lost nearly all its files, or is no longer a git repository. Without
        /// this flag, the index keeps the folder's last state.
        #[arg(long)]
        allow_removals: bool,
        /// Wait until everything in it is searchable.
        #[arg(long)]
        wait: bool,
    },
    /// Keep what a file declares: add what is new in it, and remove what an earlier one had. What was added by
    /// hand stays. docs/operate.md has an example.
    Apply {
        /// TOML with a table `[[repositories]]` for each.
        file: PathBuf,
    },
    /// Forget a repository and everything in it.
    Remove {
        /// Its name.
        name: String,
        /// Wait until nothing of it is found any more.
        #[arg(long)]
        wait: bool,
    },
    /// Show one repository, and every file whose text is left out, with the reason.
    Show {
        /// Its name.
        name: String,
    },
}

/// What is known of a repository. Each that is not given stays as it was, or as its code host or its own
/// git configuration says it.
#[derive(Debug, Args, Serialize)]
pub struct FactArgs {
    /// Nobody works on it any more; `--archived=no` takes that back.
    #[arg(long, value_name = "yes|no", num_args = 0..=1, require_equals = true,
        default_missing_value = "yes", value_parser = BoolishValueParser::new(),
        hide_possible_values = true)]
    pub archived: Option<bool>,
    /// It began as a copy of another one.
    #[arg(long, value_name = "yes|no", num_args = 0..=1, require_equals = true,
        default_missing_value = "yes", value_parser = BoolishValueParser::new(),
        hide_possible_values = true)]
    pub fork: Option<bool>,
    /// Everybody may read it at its code host.
    #[arg(long, value_name = "yes|no", num_args = 0..=1, require_equals = true,
        default_missing_value = "yes", value_parser = BoolishValueParser::new(),
        hide_possible_values = true)]
    pub public: Option<bool>,
    /// How much it weighs among others when files are ranked, as stars do.
    #[arg(long, value_name = "N")]
    pub rank: Option<u32>,
}

/// Runs the command.
pub async fn run(args: ReposArgs) -> ExitCode {
    let done = async {
        let api = Api::new(&args.server.server)?;
        match &args.action {
            None => list::run(&api, args.json).await,
            Some(ReposAction::Show { name }) => show::run(&api, name, args.json).await,
            Some(ReposAction::Apply { file }) => apply::run(&api, file, args.json).await,
            Some(ReposAction::Remove { name, wait }) => remove(&api, name, *wait, args.json).await,
            Some(ReposAction::Add { source, name, branches, facts, allow_removals, wait }) => {
                let mut body = json!(facts);
                body["source"] = json!(absolute_source(source));
                body["name"] = json!(name);
                body["branches"] = json!(branches);
                if *allow_removals {
                    body["allow_removals"] = json!(true); // Older servers reject unknown fields.
                }
                add(&api, &body, *wait, args.json).await
            }
        }
    };
    match done.await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(error),
    }
}

async fn remove(api: &Api, name: &str, wait: bool, as_json: bool) -> Result<(), ApiError> {
    let answer = api.delete(&format!("/api/v1/repos/{}", segment(name))).await?;
    if wait {
        wait_until_gone(api, name).await?;
    }
    match (as_json, wait) {
        (true, _) => line(answer),
        (false, true) => line(format!("{name} is gone")),
        (false, false) => line(format!("removing {name}; `ax repos` shows how it goes")),
    }
    Ok(())
}

async fn add(api: &Api, body: &Value, wait: bool, as_json: bool) -> Result<(), ApiError> {
    let answer = api.post("/api/v1/repos", body).await?;
    let name = text(&answer, "name");
    if wait {
        wait_until_searchable(api, &name).await?;
    }
    if as_json {
        line(wait_until_known(api, &name).await?);
    } else if wait {
        line(format!("{name} is searchable"));
    } else {
        line(format!("adding {name}; `ax repos` shows how it goes"));
    }
    Ok(())
}

/// Makes a path absolute, and follows its links if it exists. A URL stays as it is.
pub fn absolute_source(source: &str) -> String {
    let path = match ax_ingest::source::SourceLocation::parse(source) {
        Ok(ax_ingest::source::SourceLocation::Local(path)) => path,
        _ => return source.to_owned(),
    };
    let full = path.canonicalize().or_else(|_| std::path::absolute(&path));
    full.map_or_else(|_| source.to_owned(), |full| full.display().to_string())
}
