//! The `ax saved` command, which manages saved searches.

use crate::{ServerArgs, query_args};
use ax_api::{
    endpoints::{ADD_SAVED_SEARCH, LIST_SAVED_SEARCHES, REMOVE_SAVED_SEARCH},
    monitors::{NewSavedSearch, SavedSearchBody},
};
use ax_client::{ApiError, Client};
use ax_terminal::{
    out::{line, visible},
    table::{self, Align::Left},
};
use clap::{Args, Subcommand};
use std::process::ExitCode;

/// Arguments of `ax saved`.
#[derive(Debug, Args)]
pub struct SavedArgs {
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
    /// List your saved searches and the shared ones (default).
    List,
    /// Print the query of a saved search, as in `ax search "$(ax saved show NAME)"`.
    Show {
        /// Name or ID of the search.
        name: String,
    },
    /// Save a search: `ax saved add old-api 'legacy_call lang:go'`.
    Add {
        /// Name of the search.
        name: String,
        /// The query.
        #[arg(required = true)]
        query: Vec<String>,
        /// Show the name and the query to all users.
        #[arg(long)]
        share: bool,
        /// Replace your saved search with the same name.
        #[arg(long)]
        replace: bool,
    },
    /// Remove a saved search.
    Remove {
        /// Name or ID of the search.
        name: String,
    },
}

/// Runs `ax saved`.
pub async fn run(args: SavedArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    match args.action.unwrap_or(Action::List) {
        Action::List => {
            let listed = api.call(LIST_SAVED_SEARCHES, []).send().await?;
            if args.json { line(listed.json) } else { print_list(&listed.searches) }
        }
        Action::Show { name } => {
            let found = find(&api, &name).await?;
            if args.json { line(serde_json::json!(found)) } else { line(visible(&found.query)) }
        }
        Action::Add { name, query, share, replace } => {
            let new =
                NewSavedSearch { name, query: query_args::query(&query), shared: share, replace };
            let added = api.call(ADD_SAVED_SEARCH, []).send_body(&new).await?;
            if args.json {
                line(added.json)
            } else {
                line(format!("Saved {}.", visible(&added.name)))
            }
        }
        Action::Remove { name } => {
            let removed =
                api.call(REMOVE_SAVED_SEARCH, [&find(&api, &name).await?.id]).send().await?;
            if args.json {
                line(removed.json)
            } else {
                line(format!("Removed {}.", visible(&removed.name)))
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Finds a search by its ID, or by its name if that is the caller's own or unambiguous.
async fn find(api: &Client, name: &str) -> Result<SavedSearchBody, ApiError> {
    let mut all = api.call(LIST_SAVED_SEARCHES, []).send().await?.body.searches;
    all.retain(|search| search.id == name || search.name == name.trim());
    let problem = match all.first() {
        Some(first) if first.own || all.len() == 1 => return Ok(first.clone()),
        Some(_) => "has several owners; use its ID from `ax saved --json`",
        None => "was not found; run `ax saved` to list the searches",
    };
    Err(ApiError::Aborted(format!("saved search `{}` {problem}", visible(name))))
}

fn print_list(searches: &[SavedSearchBody]) {
    if searches.is_empty() {
        return line("There are no saved searches. See `ax saved add --help` to add one.");
    }
    let row = |it: &SavedSearchBody| {
        vec![
            it.name.clone(),
            if it.shared { it.owner.clone() } else { "-".to_owned() },
            it.query.clone(),
        ]
    };
    let header = ["name", "shared by", "query"].map(|title| (title, Left));
    table::lines(&header, &searches.iter().map(row).collect::<Vec<_>>()).iter().for_each(line);
}
