//! Shows the progress of long steps. On a terminal, this is a bar with the remaining time.
//! Otherwise, one line is printed when a step starts.

use indicatif::{ProgressBar, ProgressStyle};
use std::io::IsTerminal;

/// A progress bar for one step, which is cleared on drop.
pub struct Progress(ProgressBar);

impl Progress {
    /// Starts a step that is measured in items.
    pub fn of(what: &str, total: u64) -> Self {
        Self::new(what, total, "{prefix} {bar:30} {pos}/{len}, {eta} left")
    }

    /// Starts a step that is measured in bytes.
    pub fn in_bytes(what: &str, total: u64) -> Self {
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

    /// Advances the bar by `num`.
    pub fn add(&self, num: u64) {
        self.0.inc(num);
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}
