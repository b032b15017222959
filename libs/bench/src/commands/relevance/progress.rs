//! Progress of long steps: a bar with the time that is left on a terminal, elsewhere a line when a step begins.

use indicatif::{ProgressBar, ProgressStyle};
use std::io::IsTerminal;

/// The progress of one step, shown until it is dropped.
pub struct Progress(ProgressBar);

impl Progress {
    /// A step over a number of items.
    pub fn of(what: &str, total: u64) -> Self {
        Self::new(what, total, "{prefix} {bar:30} {pos}/{len}, {eta} left")
    }

    /// A step over bytes.
    pub fn of_bytes(what: &str, total: u64) -> Self {
        Self::new(what, total, "{prefix} {bar:30} {bytes}/{total_bytes}, {eta} left")
    }

    fn new(what: &str, total: u64, form: &str) -> Self {
        if !std::io::stderr().is_terminal() {
            eprintln!("{what}");
        }
        let bar = ProgressBar::new(total);
        if let Ok(style) = ProgressStyle::with_template(form) {
            bar.set_style(style);
        }
        bar.set_prefix(what.to_owned());
        Self(bar)
    }

    /// Adds to what is done.
    pub fn add(&self, num: u64) {
        self.0.inc(num);
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}
