//! The `ax log` command.

use super::{OutputArgs, print, target::Target};
use crate::output::written;
use ax_api::{
    endpoints::LIST_COMMITS,
    history::{CommitBody, MAX_COMMITS},
};
use ax_client::{ApiError, Client};
use ax_terminal::{
    out::visible,
    style::{Styles, paint},
};
use clap::Args;
use std::process::ExitCode;

/// Arguments of `ax log`.
#[derive(Debug, Args)]
pub struct LogArgs {
    /// Repository, with an optional revision and path: `REPO[@REV][:PATH]`. A revision is a date,
    /// or an indexed branch, a tag or a commit ID, which can end with `~N` or `^N`.
    pub target: String,
    /// Maximum number of commits to print.
    #[arg(long, short = 'n', value_name = "N", default_value_t = 100)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    pub limit: u32,
    /// Output options.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs `ax log`. Exit status: 0 commits found, 1 no commits, 2 error.
pub async fn run(args: LogArgs) -> Result<ExitCode, ApiError> {
    let (api, mut out) = (Client::new(&args.output.server.server)?, args.output.pager());
    let (target, styles) = (Target::find(&api, &args.target).await?, Styles::for_stdout());
    let (limit, mut printed, mut cursor) = (args.limit, 0, Some(String::new()));
    let mut coverage = Default::default();
    while let Some(from) = cursor.take_if(|_| printed < limit) {
        let request = target.select(api.call(LIST_COMMITS, [])).query("cursor", from);
        let page = request.query("limit", MAX_COMMITS.min(limit - printed)).send().await?;
        let is_open = if args.output.json {
            print(&mut out, page.json_items("commits").iter().map(ToString::to_string))?
        } else {
            print(&mut out, page.commits.iter().map(|commit| row(commit, styles)))?
        };
        coverage = page.coverage.clone();
        printed += page.commits.len() as u32;
        cursor = page.next.clone().filter(|_| is_open);
    }
    written(out.finish())?;
    crate::suggestions::print_gaps(&coverage, &[]);
    if printed == 0 && !coverage.gaps.is_empty() {
        return Ok(ExitCode::from(2));
    } else if printed == 0 {
        eprintln!("No commit changed `{}`.", visible(target.path));
    } else if cursor.is_some() {
        eprintln!("Stopped at the limit of {limit}. To see any older commits, increase --limit.");
    }
    Ok(ExitCode::from(u8::from(printed == 0)))
}

fn row(CommitBody { id, date, author, subject, .. }: &CommitBody, styles: Styles) -> String {
    let id = paint(styles.number, &format!("{:.12}", visible(id)));
    let origin = paint(styles.faint, &visible(&format!("{date} {author}:")));
    format!("{id} {origin} {}", visible(subject))
}
