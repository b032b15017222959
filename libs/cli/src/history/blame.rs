//! The `ax blame` command.

use super::{OutputArgs, print, target::Target};
use crate::output::written;
use ax_api::{
    endpoints::{GET_BLAME, GET_FILE},
    history::{BlameBody, CommitBody},
};
use ax_client::{ApiError, Client};
use ax_terminal::{
    out::visible,
    style::{Styles, paint},
};
use clap::Args;
use std::process::ExitCode;

/// Maximum width of the author column, in characters.
const MAX_AUTHOR_WIDTH: usize = 24;

/// Arguments of `ax blame`.
#[derive(Debug, Args)]
pub struct BlameArgs {
    /// File to blame: `REPO:PATH` or `REPO@REV:PATH`.
    pub file: String,
    /// Output options.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs `ax blame`.
pub async fn run(args: BlameArgs) -> Result<ExitCode, ApiError> {
    let (api, mut out) = (Client::new(&args.output.server.server)?, args.output.pager());
    let target = Target::find(&api, &args.file).await?;
    if target.path.is_empty() {
        let message = format!("expected REPO:PATH, but got `{}`", visible(&args.file));
        return Err(ApiError::Aborted(message));
    }
    let blame = target.select(api.call(GET_BLAME, [])).send().await?;
    crate::suggestions::print_gaps(&blame.coverage, &[]);
    if args.output.json {
        print(&mut out, blame.json_items("ranges").iter().map(ToString::to_string))?;
    } else {
        let file =
            Target { rev: &blame.rev, ..target }.select(api.call(GET_FILE, [])).send().await?;
        print(&mut out, rows(&blame, file.text.as_deref().unwrap_or_default()))?;
    }
    written(out.finish()).map(|()| ExitCode::SUCCESS)
}

fn rows(blame: &BlameBody, text: &str) -> Vec<String> {
    let (styles, digits) = (Styles::for_stdout(), text.lines().count().to_string().len());
    let widths = blame.ranges.iter().map(|range| range.commit.author.chars().count());
    let width = widths.max().unwrap_or(0).min(MAX_AUTHOR_WIDTH);
    let row = |(number, line)| {
        let CommitBody { id, date, author, .. } = &blame.range_at(number)?.commit;
        let origin = format!("{id:.12} {date} {author:width$.width$} {number:digits$}");
        Some(format!("{}  {}", paint(styles.faint, &visible(&origin)), visible(line)))
    };
    (1..).zip(text.lines()).filter_map(row).collect()
}
