//! The `ax cat` command, which prints an indexed file.

use crate::{
    ServerArgs,
    output::{branches::BranchNotes, pager::Pager, written},
};
use ax_api::{
    endpoints::{GET_FILE, GET_REPOSITORY},
    repos::FileTextBody,
};
use ax_client::{ApiError, Client, Reply};
use ax_model::Code;
use ax_terminal::out::{line, visible};
use clap::Args;
use std::{
    io::{self, IsTerminal, Write},
    process::ExitCode,
};

/// Arguments of `ax cat`.
#[derive(Debug, Args)]
pub struct CatArgs {
    /// File to print, as `ax search` names it: `REPO:PATH` or `REPO@BRANCH:PATH`. You can
    /// also give a revision instead of the branch, as for `--rev`.
    pub file: String,
    /// Branch to read. By default, this is the default branch, or another branch that has the file.
    #[arg(long, value_name = "NAME")]
    pub branch: Option<String>,
    /// Read an earlier revision from git: a commit ID, a tag, a date, or a branch with `~N` or `^N`.
    #[arg(long, value_name = "REV", conflicts_with = "branch")]
    pub rev: Option<String>,
    /// Print the text and metadata as one JSON object.
    #[arg(long)]
    pub json: bool,
    /// Do not use a pager, even if the file does not fit on the terminal.
    #[arg(long)]
    pub no_pager: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs `ax cat`.
pub async fn run(args: CatArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    let (file, named_branch) = fetch(&api, &args).await?;
    if args.json {
        line(&file.json);
        return Ok(ExitCode::SUCCESS);
    }
    let Some(text) = &file.text else {
        let reason = file.skipped.as_deref().unwrap_or_default();
        let message = format!("the contents of {} are not indexed: {reason}", args.file);
        return Err(ApiError::Aborted(visible(&message).into_owned()));
    };
    written(print(text, Pager::new(!args.no_pager)))?;
    if !named_branch {
        let mut notes = BranchNotes::default();
        notes.add(&file.repo, &file.path, &file.branches);
        notes.print(&api).await;
    }
    Ok(ExitCode::SUCCESS)
}

/// Fetches the file, and returns whether the arguments name its branch.
async fn fetch(api: &Client, args: &CatArgs) -> Result<(Reply<FileTextBody>, bool), ApiError> {
    let mut first_error = None;
    for (repo, branch, path) in readings(&args.file) {
        let branch = args.branch.as_deref().or(branch);
        let request = || api.call(GET_FILE, []).query("repo", repo).query("path", path);
        let mut result =
            request().query_opt("rev", args.rev.as_ref()).query_opt("branch", branch).send().await;
        // A branch's name can look like a tag or a commit ID, so the branch is tried first.
        if let Some(name) = branch.filter(|_| args.branch.is_none())
            && result.as_ref().is_err_and(|it| it.is(Code::UnknownFile))
            && !is_indexed_branch(api, repo, name).await?
        {
            result = request().query("rev", name).send().await;
        }
        match result {
            Ok(file) => return Ok((file, branch.is_some() || args.rev.is_some())),
            Err(error) if error.is(Code::UnknownRepository) => {
                first_error = first_error.or(Some(error));
            }
            Err(error) => return Err(error),
        }
    }
    let usage = || format!("expected REPO:PATH, but got `{}`", visible(&args.file));
    Err(first_error.unwrap_or_else(|| ApiError::Aborted(usage())))
}

async fn is_indexed_branch(api: &Client, repo: &str, name: &str) -> Result<bool, ApiError> {
    let repo = api.call(GET_REPOSITORY, [repo]).send().await?;
    Ok(repo.branches.iter().any(|branch| branch.name == name))
}

/// Lists the ways to split `file` into a repository, a branch and a path. There can be several,
/// because a repository's name may contain `@`, or the colon of a port.
pub(crate) fn readings(file: &str) -> Vec<(&str, Option<&str>, &str)> {
    let mut all = Vec::new();
    for (colon, _) in file.match_indices(':').take(2) {
        let (name, path) = (&file[..colon], &file[colon + 1..]);
        all.push((name, None, path));
        all.extend(name.rsplit_once('@').map(|(repo, branch)| (repo, Some(branch), path)));
    }
    all.retain(|(repo, _, path)| !repo.is_empty() && !path.is_empty());
    all
}

fn print(text: &str, mut out: Pager) -> io::Result<()> {
    if io::stdout().is_terminal() {
        text.lines().try_for_each(|line| writeln!(out, "{}", visible(line)))?;
    } else {
        out.write_all(text.as_bytes())?;
    }
    out.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repository_may_have_a_port_and_a_branch() {
        assert_eq!(readings("shop:a.rs"), [("shop", None, "a.rs")]);
        let all = readings("host:8443/shop@fix/x:a.rs");
        assert!(all.contains(&("host:8443/shop", Some("fix/x"), "a.rs")), "{all:?}");
        for incomplete in ["a.rs", "shop:", ":a.rs"] {
            assert!(readings(incomplete).is_empty(), "{incomplete}");
        }
    }
}
