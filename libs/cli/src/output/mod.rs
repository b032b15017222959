//! The output of `ax search` and `ax refs`: options, line formats, hyperlinks and the pager.

pub(crate) mod branches;
pub(crate) mod commit;
mod format;
mod highlight;
mod links;
mod notebook;
pub(crate) mod pager;
mod positions;

pub(crate) use format::Formatter;

use crate::checkout::Checkout;
use ax_client::{ApiError, Client};
use clap::{Args, ValueEnum};
use links::LinkFormat;
use pager::Pager;
use std::io;

/// Options for printing matching lines. The names follow ripgrep's.
#[derive(Debug, Clone, Default, Args)]
pub struct OutputArgs {
    /// Search only the repository and branch that are checked out in the current directory, and
    /// print relative paths that an editor can open. See docs/guides/editors.md.
    #[arg(long)]
    pub local: bool,
    /// Print one line per match, with its line and column, for an editor to read.
    #[arg(long)]
    pub vimgrep: bool,
    /// Print the column of the first match in each line. Columns count bytes, starting at 1.
    #[arg(long)]
    pub column: bool,
    /// Print the file name once, above its lines. This is the default on a terminal.
    #[arg(long, overrides_with = "no_heading")]
    pub heading: bool,
    /// Print the file name on every line. This is the default in a pipe.
    #[arg(long, overrides_with = "heading")]
    pub no_heading: bool,
    /// Print every version and copy of a file, as `repo@branch:path`. By default, a line that is the
    /// same on several branches is printed once, and a search with headings has one result per path.
    #[arg(long)]
    pub show_branch: bool,
    /// When to use colours. `auto` uses them on a terminal, unless `NO_COLOR` is set or `TERM` is
    /// `dumb`.
    #[arg(long, value_enum, value_name = "WHEN", default_value = "auto")]
    pub color: ColorWhen,
    /// Make coloured results clickable: `none`, `default`, `file`, `vscode`, `web`, or a URL with
    /// `{path}`, `{line}` and `{column}`. Without `--local`, all links open the web UI.
    #[arg(long, env = "AX_HYPERLINK_FORMAT", value_name = "FORMAT")]
    #[arg(value_parser = LinkFormat::parse)]
    hyperlink_format: Option<LinkFormat>,
    /// Do not use a pager. By default, output that does not fit on the terminal is shown with
    /// `AX_PAGER`, `PAGER` or `less`.
    #[arg(long)]
    pub no_pager: bool,
}

/// When to use colours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum ColorWhen {
    /// Never.
    Never,
    /// On a terminal.
    #[default]
    Auto,
    /// Also in a pipe.
    #[value(alias = "ansi")]
    Always,
}

impl OutputArgs {
    /// Finds the checkout if `--local` was given.
    pub(crate) async fn checkout(&self, api: &Client) -> Result<Option<Checkout>, ApiError> {
        if self.local { Checkout::find(api).await.map(Some) } else { Ok(None) }
    }

    /// Opens standard output. Formats that programs read are never paged.
    pub(crate) fn pager(&self, as_json: bool) -> Pager {
        Pager::new(!(self.no_pager || self.vimgrep || as_json))
    }
}

/// Converts the result of writing to standard output. A closed pipe is not an error.
pub(crate) fn written(result: io::Result<()>) -> Result<(), ApiError> {
    match result {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(ApiError::Aborted(format!("cannot write to standard output: {error}")))
        }
        _ => Ok(()),
    }
}
