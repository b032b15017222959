//! Shows that a long request is running.

use indicatif::{ProgressBar, ProgressStyle};
use std::time::Duration;

/// Starts a spinner on standard error, if that is a terminal. Dropping it clears the line.
pub(crate) fn spinner(activity: &'static str) -> ProgressBar {
    let spinner = ProgressBar::new_spinner().with_message(activity);
    if let Ok(style) = ProgressStyle::with_template("{spinner} {msg}, {elapsed}") {
        spinner.set_style(style);
    }
    spinner.enable_steady_tick(Duration::from_millis(120));
    spinner
}
