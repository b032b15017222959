//! The `ax scip` command, which uploads and manages SCIP indexes.

mod upload;

use crate::{ServerArgs, checkout, print};
use ax_api::{
    endpoints::{LIST_SCIP_UPLOADS, REMOVE_SCIP_UPLOAD},
    scip::{ScipUploadBody, ScipUploadsBody},
};
use ax_client::{ApiError, Client};
use ax_terminal::{
    out::{line, visible},
    table::{
        self,
        Align::{Left, Right},
    },
};
use clap::{Args, Subcommand};
use std::{
    path::{Path, PathBuf},
    process::ExitCode,
};

/// Arguments of `ax scip`.
#[derive(Debug, Args)]
pub struct ScipArgs {
    #[command(subcommand)]
    action: Action,
    /// Print JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Upload an index. Run this in the git checkout that was indexed.
    Upload(upload::UploadArgs),
    /// List the uploads of a repository, newest first.
    List {
        /// Full name of the repository. Defaults to the checkout in the current directory.
        #[arg(long, value_name = "NAME")]
        repo: Option<String>,
    },
    /// Remove an upload.
    Remove {
        /// ID of the upload, from `ax scip list`.
        id: String,
    },
}

/// Runs `ax scip`.
pub async fn run(args: ScipArgs) -> Result<ExitCode, ApiError> {
    let server = &args.server.server;
    let api = Client::new(server)?;
    match args.action {
        Action::Upload(wanted) => {
            let uploaded = upload::run(&api, server, wanted).await?;
            print(&uploaded, args.json, print_uploaded);
        }
        Action::List { repo } => {
            let repo = match repo {
                Some(name) => name,
                None => find_repository(&api, &current_directory()?).await?.0,
            };
            let listed = api.call(LIST_SCIP_UPLOADS, []).query("repo", repo).send().await?;
            print(&listed, args.json, print_list);
        }
        Action::Remove { id } => {
            let removed = api.call(REMOVE_SCIP_UPLOAD, [&id]).send().await?;
            print(&removed, args.json, |it| line(visible(&format!("Removed upload {}.", it.id))));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn current_directory() -> Result<PathBuf, ApiError> {
    std::env::current_dir()
        .map_err(|error| ApiError::Aborted(format!("cannot read the current directory: {error}")))
}

/// Returns the name of the repository that is checked out at `directory`, and its top directory.
async fn find_repository(api: &Client, directory: &Path) -> Result<(String, PathBuf), ApiError> {
    let found = checkout::find_repository(api, &checkout::candidates(directory)).await?;
    let (repo, top) = found.ok_or_else(|| {
        ApiError::Aborted(
            "this checkout does not match a repository on the server\n\
             Pass --repo with a name that `ax repos` lists."
                .to_owned(),
        )
    })?;
    Ok((repo.name, top))
}

fn print_uploaded(upload: &ScipUploadBody) {
    let ScipUploadBody { id, repo, commit, indexer, num_files, num_occurrences, .. } = upload;
    line(visible(&format!("Uploaded the {indexer} index of {repo} at {commit:.12} as {id}.")));
    line(format!("files: {num_files}, occurrences: {num_occurrences}"));
    if upload.num_skipped > 0 {
        let count = upload.num_skipped;
        eprintln!("ax: files left out as uncommitted, repeated, purged or too large: {count}");
    }
}

fn print_list(listed: &ScipUploadsBody) {
    if listed.uploads.is_empty() {
        line("The repository has no SCIP uploads. See `ax scip upload --help` to add one.");
        return;
    }
    let row = |upload: &ScipUploadBody| {
        let root = upload.root.as_deref().map_or("?", |it| if it.is_empty() { "." } else { it });
        vec![
            upload.id.clone(),
            format!("{:.12}", upload.commit),
            root.to_owned(),
            upload.indexer.clone(),
            upload.num_files.to_string(),
            ax_common::time::format(upload.uploaded_at_ms),
        ]
    };
    let rows: Vec<Vec<String>> = listed.uploads.iter().map(row).collect();
    let header = ["id", "commit", "root", "indexer", "files", "uploaded"]
        .map(|title| (title, if title == "files" { Right } else { Left }));
    table::lines(&header, &rows).iter().for_each(line);
}
