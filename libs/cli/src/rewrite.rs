//! The `ax rewrite` command.

use crate::{ServerArgs, history::diff::unified, spinner::spinner};
use ax_api::{endpoints::REWRITE, params::encode, rewrite::RepositoryPatch};
use ax_client::{ApiError, Client};
use ax_common::plural;
use ax_terminal::out::{line, visible};
use clap::Args;
use std::{
    fs, io,
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};

/// Arguments of `ax rewrite`.
#[derive(Debug, Args)]
pub struct RewriteArgs {
    /// Code with metavariables, such as `'$M.lock().unwrap()'`. Use single quotes.
    pub pattern: String,
    /// The new code, such as `'$M.lock()'`.
    pub replacement: String,
    /// Select files with query filters, such as `'repo:shop lang:rust -file:vendor'`.
    #[arg(long, short, value_name = "FILTERS", allow_hyphen_values = true)]
    pub filter: Vec<String>,
    /// Treat the pattern as a regex. The replacement can use `${1}` and `${name}`.
    #[arg(long)]
    pub regex: bool,
    /// Write one patch per repository to this empty or new directory, instead of a preview.
    #[arg(long, short, value_name = "DIR")]
    pub output: Option<PathBuf>,
    /// Time limit, such as `2m`. The default is one minute.
    #[arg(long, value_name = "TIME")]
    pub timeout: Option<String>,
    /// Print the server's response as JSON.
    #[arg(long, conflicts_with = "output")]
    pub json: bool,
    /// The server.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs `ax rewrite`. The exit status is 1 if nothing would change.
pub async fn run(args: RewriteArgs) -> Result<ExitCode, ApiError> {
    // A patch from an earlier run could be mistaken for part of this one.
    if let Some(folder) =
        args.output.as_ref().filter(|it| fs::read_dir(it).is_ok_and(|mut all| all.next().is_some()))
    {
        return Err(ApiError::Aborted(format!(
            "{} is not empty; choose a new directory",
            folder.display()
        )));
    }
    let (api, progress) = (
        Client::with_timeout(&args.server.server, Duration::from_secs(600))?,
        spinner("rewriting"),
    );
    let request = api
        .call(REWRITE, [])
        .query("pattern", &args.pattern)
        .query("replacement", &args.replacement);
    let reply = request
        .query("regex", args.regex)
        .query("filter", args.filter.join(" "))
        .query_opt("timeout", args.timeout)
        .send()
        .await?;
    drop(progress);
    let all = &reply.repositories;
    let status = ExitCode::from(u8::from(all.is_empty()));
    if args.json {
        line(&reply.json);
        return Ok(status);
    }
    reply.notes.iter().for_each(|note| eprintln!("{}", visible(note)));
    let next = match &args.output {
        _ if all.is_empty() => "Nothing would change; check the pattern and the filters.",
        Some(folder) => {
            write(folder, all).map_err(|error| {
                ApiError::Aborted(format!(
                    "cannot write the patches to {}: {error}",
                    folder.display()
                ))
            })?;
            "Run `git apply PATCH` at the top of each repository."
        }
        None => {
            for patch in all {
                line(heading(patch));
                patch
                    .files
                    .iter()
                    .flat_map(unified)
                    .for_each(|text| line(text.trim_end_matches('\r')));
            }
            "This is a preview; add `--output DIR` to write the patches."
        }
    };
    for patch in all {
        patch
            .warnings
            .iter()
            .for_each(|it| eprintln!("warning: {}:{}", visible(&patch.repo), visible(it)));
    }
    let edits = plural(all.iter().map(|it| it.num_edits).sum::<u64>(), "replacement");
    let files = plural(all.iter().map(|it| it.files.len()).sum::<usize>(), "file");
    eprintln!("{edits} in {files} of {}. {next}", plural(all.len(), "repository"));
    Ok(status)
}

/// Writes all patches or none, because git may accept a truncated patch. A new directory appears in
/// one step. An existing one may be a mount point or the working directory, so it is not replaced.
fn write(folder: &Path, all: &[RepositoryPatch]) -> io::Result<()> {
    let folder = folder.components().as_path(); // without a trailing `/.`
    let (suffix, exists) = (format!("incomplete-{}", std::process::id()), folder.exists());
    let staging = if exists { folder.join(suffix) } else { folder.with_added_extension(suffix) };
    let names: Vec<_> =
        all.iter().map(|it| encode(&it.repo).replace('/', "+") + ".patch").collect();
    let write_and_move = || {
        for (it, name) in all.iter().zip(&names) {
            let mut file = fs::File::create_new(staging.join(name))?;
            io::Write::write_all(&mut file, format!("{}\n{}", heading(it), it.patch).as_bytes())?;
        }
        if exists {
            names.iter().try_for_each(|name| fs::rename(staging.join(name), folder.join(name)))
        } else {
            fs::rename(&staging, folder)
        }
    };
    fs::create_dir_all(&staging)?;
    let result = write_and_move();
    fs::remove_dir_all(&staging).ok(); // it is already gone if it was renamed
    result.map(|()| names.iter().for_each(|name| line(folder.join(name).display())))
}

fn heading(patch: &RepositoryPatch) -> String {
    format!("# {} {}", visible(&patch.repo), visible(&patch.commit)).trim_end().to_owned()
}
