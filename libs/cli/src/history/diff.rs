//! The `ax diff` command.

use super::{OutputArgs, print, target::Target};
use crate::output::written;
use ax_api::{endpoints::GET_DIFF, history::FileDiff, patch};
use ax_client::{ApiError, Client};
use ax_terminal::{
    out::visible,
    style::{Styles, paint},
};
use clap::Args;
use std::{
    io::{self, IsTerminal},
    process::ExitCode,
};

/// Arguments of `ax diff`.
#[derive(Debug, Args)]
pub struct DiffArgs {
    /// `REPO@REV` shows a commit. `REPO@BASE..REV` compares two revisions, and `REPO@BASE...REV`
    /// shows the changes since they diverged. Add `:PATH` to select a file or directory.
    pub target: String,
    /// Print only the number of added and removed lines in each file.
    #[arg(long, conflicts_with = "json")]
    pub stat: bool,
    /// Output options.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs `ax diff`.
pub async fn run(args: DiffArgs) -> Result<ExitCode, ApiError> {
    let (api, mut out) = (Client::new(&args.output.server.server)?, args.output.pager());
    let target = Target::find(&api, &args.target).await?;
    let (base, rev) = match target.rev.split_once("...").or(target.rev.split_once("..")) {
        Some(("", rev)) => ("HEAD", rev),
        range => range.unwrap_or(("", target.rev)),
    };
    let mut cursor = Some(String::new());
    while let Some(from) = cursor {
        let request = Target { rev, ..target }.select(api.call(GET_DIFF, [])).query("base", base);
        let request = request.query("merge_base", target.rev.contains("..."));
        let (page, mut lines) = (request.query("cursor", &from).send().await?, Vec::new());
        crate::suggestions::print_gaps(&page.coverage, &[]);
        if args.output.json {
            lines.push(page.json.to_string());
        } else {
            if base.is_empty() && from.is_empty() {
                lines.extend(patch::commit_header(&page).iter().map(|it| visible(it).into_owned()));
            }
            lines.extend(page.files.iter().flat_map(if args.stat { counts } else { unified }));
        }
        cursor = if print(&mut out, lines)? { page.next.clone() } else { None };
    }
    written(out.finish()).map(|()| ExitCode::SUCCESS)
}

fn counts(file: &FileDiff) -> Vec<String> {
    let (added, removed) = (format!("+{}", file.num_added), format!("-{}", file.num_removed));
    let mut name = patch::path(file).to_owned();
    if !file.old_path.is_empty() && file.old_path != name {
        name = format!("{} => {name}", file.old_path);
    }
    if !file.omitted.is_empty() {
        name = format!("{name} (not compared: {})", file.omitted);
    }
    vec![format!("{added:>7} {removed:>7}  {}", visible(&name))]
}

pub(crate) fn unified(file: &FileDiff) -> Vec<String> {
    let (styles, is_terminal) = (Styles::for_stdout(), io::stdout().is_terminal());
    let show =
        |style, line: &str| paint(style, &if is_terminal { visible(line) } else { line.into() });
    let mut lines: Vec<_> =
        patch::file_header(file).iter().map(|it| show(styles.path, it)).collect();
    for hunk in &file.hunks {
        lines.push(show(styles.faint, &patch::hunk_header(hunk)));
        lines.extend(hunk.lines.iter().map(|line| match line.chars().next() {
            Some('+') => show(styles.number, line),
            Some('-') => show(styles.hit, line),
            _ => show(Default::default(), line),
        }));
    }
    lines
}
