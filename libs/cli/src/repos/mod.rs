//! The `ax repos` command, which lists, adds, removes and inspects repositories.

mod apply;
mod discover;
pub(crate) mod list;
mod missing;
mod show;
mod source;

pub use source::{absolute_source, registered_source};

use crate::{
    ServerArgs,
    wait::{check_first_report, wait_until_applied, wait_until_gone, wait_until_known},
};
use ax_api::{
    endpoints::{ADD_REPOSITORY, REMOVE_REPOSITORY},
    repos::RegisterBody,
};
use ax_client::{ApiError, Client};
use ax_common::git::TAG_PREFIX;
use ax_terminal::out::{fail, line};
use clap::{Args, Subcommand, builder::BoolishValueParser};
use std::{path::PathBuf, process::ExitCode};

/// Arguments of `ax repos`.
#[derive(Debug, Args)]
pub struct ReposArgs {
    /// Subcommand to run. Without one, repositories are listed.
    #[command(subcommand)]
    pub action: Option<ReposAction>,
    /// Print JSON instead of a table.
    #[arg(long, global = true)]
    pub json: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Subcommands of `ax repos`.
#[derive(Debug, Subcommand)]
pub enum ReposAction {
    /// List repositories (default).
    List,
    /// Add a repository from a local path, or from an https, ssh or file URL.
    Add {
        /// Path or URL of the repository.
        source: String,
        /// Name of the repository. By default, it is derived from the source.
        #[arg(long)]
        name: Option<String>,
        /// Add each git repository below the directory, named after its path from there. `--name`
        /// becomes a prefix of these names.
        #[arg(long)]
        discover: bool,
        /// Branches to index, as globs. Defaults to all branches, up to `ingest.max_branches`.
        #[arg(long = "branch", value_name = "GLOB")]
        branches: Vec<String>,
        /// Tags to index in addition to the branches, as globs. The newest ones are indexed, up to
        /// `ingest.max_branches`.
        #[arg(long = "tag", value_name = "GLOB")]
        tags: Vec<String>,
        /// Rules that select the files.
        #[command(flatten)]
        paths: PathArgs,
        /// Repository metadata.
        #[command(flatten)]
        facts: MetadataArgs,
        /// Confirm that a registered folder has lost nearly all its files, or is no longer a git
        /// repository. Without this flag, the index keeps the folder's last state.
        #[arg(long)]
        allow_removals: bool,
        /// Wait until the whole repository is searchable.
        #[arg(long)]
        wait: bool,
    },
    /// Sync repositories with a file: add the ones it declares, and remove the ones that are no
    /// longer declared. Manually added repositories are not removed. See docs/guides/repositories.md for an
    /// example.
    Apply {
        /// TOML file with one `[[repositories]]` table per repository.
        file: PathBuf,
    },
    /// Remove a repository and its files from the index.
    Remove {
        /// Name of the repository.
        name: String,
        /// Wait until the repository no longer appears in search results.
        #[arg(long)]
        wait: bool,
    },
    /// Show a repository's details, and list the files that were left out or skipped, and why.
    Show {
        /// Name of the repository.
        name: String,
    },
}

/// Flags that select a repository's files and commits. An omitted flag keeps its current value.
#[derive(Debug, Args)]
pub struct PathArgs {
    /// Index only the files that match a glob in `.gitignore` syntax. Can be repeated. Pass an
    /// empty string to remove the globs.
    #[arg(long = "include-path", value_name = "GLOB")]
    pub include_paths: Vec<String>,
    /// Leave out the files that match a glob in `.gitignore` syntax. Can be repeated. Pass an empty
    /// string to remove the globs.
    #[arg(long = "exclude-path", value_name = "GLOB")]
    pub exclude_paths: Vec<String>,
    /// Leave out a plain directory's ignored files, as ripgrep does. This is the default for a new
    /// repository.
    #[arg(long, conflicts_with = "no_ignore")]
    pub ignore: bool,
    /// Index a plain directory's files even if `.gitignore`, `.ignore` or `.rgignore` lists them.
    #[arg(long)]
    pub no_ignore: bool,
    /// Index commits for `type:commit` and `type:diff`: `all`, `off`, or a number of commits. This
    /// makes secrets that were removed searchable.
    #[arg(long, value_name = "DEPTH")]
    pub history: Option<String>,
}

/// Repository metadata flags. An omitted flag keeps its current value, or takes it from the code
/// host or the repository's git configuration.
#[derive(Debug, Args)]
pub struct MetadataArgs {
    /// Mark the repository as archived. Use `--archived=no` to undo this.
    #[arg(long, value_name = "yes|no", num_args = 0..=1, require_equals = true,
        default_missing_value = "yes", value_parser = BoolishValueParser::new(),
        hide_possible_values = true)]
    pub archived: Option<bool>,
    /// Mark the repository as a fork.
    #[arg(long, value_name = "yes|no", num_args = 0..=1, require_equals = true,
        default_missing_value = "yes", value_parser = BoolishValueParser::new(),
        hide_possible_values = true)]
    pub fork: Option<bool>,
    /// Mark the repository as public on its code host.
    #[arg(long, value_name = "yes|no", num_args = 0..=1, require_equals = true,
        default_missing_value = "yes", value_parser = BoolishValueParser::new(),
        hide_possible_values = true)]
    pub public: Option<bool>,
    /// Ranking weight relative to other repositories, similar to a star count.
    #[arg(long, value_name = "N")]
    pub rank: Option<u32>,
}

/// Runs `ax repos`.
pub async fn run(args: ReposArgs) -> ExitCode {
    let done = async {
        let api = Client::new(&args.server.server)?;
        match &args.action {
            None | Some(ReposAction::List) => list::run(&api, args.json).await,
            Some(ReposAction::Show { name }) => show::run(&api, name, args.json).await,
            Some(ReposAction::Apply { file }) => apply::run(&api, file, args.json).await,
            Some(ReposAction::Remove { name, wait }) => remove(&api, name, *wait, args.json).await,
            Some(ReposAction::Add {
                source,
                name,
                discover,
                branches,
                tags,
                paths,
                facts,
                allow_removals,
                wait,
            }) => {
                let MetadataArgs { archived, fork, public, rank } = *facts;
                let body = RegisterBody {
                    source: source::to_register(&api, source, name.as_deref()).await,
                    name: name.clone(),
                    branches: with_tags(branches, tags),
                    declared: false,
                    allow_removals: *allow_removals,
                    include_paths: given_globs(&paths.include_paths),
                    exclude_paths: given_globs(&paths.exclude_paths),
                    history: paths.history.clone().unwrap_or_default(),
                    use_ignore_files: (paths.ignore || paths.no_ignore).then_some(paths.ignore),
                    archived,
                    fork,
                    public,
                    rank,
                };
                if *discover {
                    discover::run(&api, &body, *wait, args.json).await
                } else {
                    add(&api, &body, *wait, args.json).await
                }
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
        (false, true) => line(format!("removed {name}")),
        (false, false) => line(format!("removing {name}; run `ax repos` to see progress")),
    }
    Ok(())
}

async fn add(api: &Client, body: &RegisterBody, wait: bool, as_json: bool) -> Result<(), ApiError> {
    let unused_name = missing::unused_name(api, body).await;
    let answer = api.call(ADD_REPOSITORY, []).send_body(body).await?;
    let name = answer.name.clone();
    let mut checked = Ok(());
    if missing::is_doubtful(&body.source) {
        checked = check_first_report(api, &name, answer.registration_number).await;
    }
    if wait && checked.is_ok() {
        checked = wait_until_applied(api, &name, answer.registration_number).await;
    }
    if let Err(error) = checked {
        let is_new = unused_name.as_ref() == Some(&name);
        return Err(if is_new {
            missing::undo(api, &name, &body.source, error).await
        } else {
            error
        });
    }
    if as_json {
        line(wait_until_known(api, &name).await?.json);
    } else if wait {
        let repo = wait_until_known(api, &name).await?;
        let outcome = if repo.empty { "has no files to search" } else { "is searchable" };
        line(format!("{name} {outcome}"));
        list::print_warnings(std::slice::from_ref(&repo));
    } else {
        line(format!("adding {name}; run `ax repos` to see progress"));
    }
    Ok(())
}

/// Returns the non-empty values of a repeated flag, or `None` if the flag was not given.
fn given_globs(values: &[String]) -> Option<Vec<String>> {
    (!values.is_empty()).then(|| values.iter().filter(|glob| !glob.is_empty()).cloned().collect())
}

/// Combines `--branch` and `--tag` into the patterns of a registration. All branches are selected
/// explicitly, because an older ingest reads a tag pattern as a branch pattern that matches nothing.
fn with_tags(branches: &[String], tags: &[String]) -> Vec<String> {
    let all = (branches.is_empty() && !tags.is_empty()).then(|| "*".to_owned());
    let tags =
        tags.iter().map(|glob| format!("{TAG_PREFIX}{}", glob.trim_start_matches(TAG_PREFIX)));
    branches.iter().cloned().chain(all).chain(tags).collect()
}
