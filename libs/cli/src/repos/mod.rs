//! `ax repos`: list, add, apply, remove, show.

mod apply;
mod list;
mod show;
use crate::{
    ServerArgs,
    wait::{wait_until_gone, wait_until_known, wait_until_searchable},
};
use ax_api::{
    endpoints::{ADD_REPOSITORY, REMOVE_REPOSITORY},
    repos::RegisterBody,
};
use ax_client::{ApiError, Client};
use ax_terminal::out::{fail, line};
use clap::{Args, Subcommand, builder::BoolishValueParser};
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
#[derive(Debug, Args)]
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
        let api = Client::new(&args.server.server)?;
        match &args.action {
            None => list::run(&api, args.json).await,
            Some(ReposAction::Show { name }) => show::run(&api, name, args.json).await,
            Some(ReposAction::Apply { file }) => apply::run(&api, file, args.json).await,
            Some(ReposAction::Remove { name, wait }) => remove(&api, name, *wait, args.json).await,
            Some(ReposAction::Add { source, name, branches, facts, allow_removals, wait }) => {
                let FactArgs { archived, fork, public, rank } = *facts;
                let body = RegisterBody {
                    source: absolute_source(source),
                    name: name.clone(),
                    branches: branches.clone(),
                    declared: false,
                    allow_removals: *allow_removals,
                    archived,
                    fork,
                    public,
                    rank,
                };
                add(&api, &body, *wait, args.json).await
            }
        }
    };
    match done.await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(error),
    }
}

async fn remove(api: &Client, name: &str, wait: bool, as_json: bool) -> Result<(), ApiError> {
    let answer = api.call(REMOVE_REPOSITORY, [name]).send().await?;
    if wait {
        wait_until_gone(api, name).await?;
    }
    match (as_json, wait) {
        (true, _) => line(answer.json),
        (false, true) => line(format!("{name} is gone")),
        (false, false) => line(format!("removing {name}; `ax repos` shows how it goes")),
    }
    Ok(())
}

async fn add(api: &Client, body: &RegisterBody, wait: bool, as_json: bool) -> Result<(), ApiError> {
    let answer = api.call(ADD_REPOSITORY, []).send_body(body).await?;
    let name = answer.name.clone();
    if wait {
        wait_until_searchable(api, &name).await?;
    }
    if as_json {
        line(wait_until_known(api, &name).await?.json);
    } else if wait {
        line(format!("{name} is searchable"));
    } else {
        line(format!("adding {name}; `ax repos` shows how it goes"));
    }
    Ok(())
}

/// Makes a path absolute, and follows its links if it exists. A URL stays as it is.
pub fn absolute_source(source: &str) -> String {
    let path = match ax_ingest_git::source::SourceLocation::parse(source) {
        Ok(ax_ingest_git::source::SourceLocation::Local(path)) => path,
        _ => return source.to_owned(),
    };
    let full = path.canonicalize().or_else(|_| std::path::absolute(&path));
    full.map_or_else(|_| source.to_owned(), |full| full.display().to_string())
}
