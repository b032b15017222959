//! The commands that read git history: `ax log`, `ax diff`, `ax blame` and `ax trend`.

pub mod blame;
pub mod diff;
pub mod log;
mod target;
pub mod trend;

use crate::{
    ServerArgs,
    output::{pager::Pager, written},
};
use ax_client::ApiError;
use clap::Args;
use std::io::Write as _;

/// Options that all history commands have.
#[derive(Debug, Args)]
pub struct OutputArgs {
    /// Print JSON, with one object per line.
    #[arg(long)]
    pub json: bool,
    /// Do not use a pager, even if the output does not fit on the terminal.
    #[arg(long)]
    pub no_pager: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

impl OutputArgs {
    fn pager(&self) -> Pager {
        Pager::new(!self.no_pager && !self.json)
    }
}

/// Writes lines. Returns false if the reader has closed the pipe, so no more pages are needed.
fn print(out: &mut Pager, lines: impl IntoIterator<Item = String>) -> Result<bool, ApiError> {
    let result = lines.into_iter().try_for_each(|line| writeln!(out, "{line}"));
    let is_open = result.is_ok();
    written(result).map(|()| is_open)
}
