//! Output styles: coloured on a terminal, and plain in a pipe.

use anstyle::{AnsiColor, Style};
use std::io::IsTerminal;

/// The styles for each kind of output. All are plain when colour is off.
#[derive(Debug, Clone, Copy, Default)]
pub struct Styles {
    /// Repository and path.
    pub path: Style,
    /// Line numbers.
    pub number: Style,
    /// Matched text.
    pub hit: Style,
    /// Secondary text, such as counts and notes.
    pub faint: Style,
    /// Warnings and problems.
    pub warn: Style,
}

impl Styles {
    /// Returns coloured styles if standard output is a terminal and `NO_COLOR` is not set.
    pub fn for_stdout() -> Self {
        let wanted = std::io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none();
        if wanted { Self::coloured() } else { Self::default() }
    }

    fn coloured() -> Self {
        Self {
            path: AnsiColor::Magenta.on_default(),
            number: AnsiColor::Green.on_default(),
            hit: AnsiColor::Red.on_default().bold(),
            faint: Style::new().dimmed(),
            warn: AnsiColor::Yellow.on_default().bold(),
        }
    }
}

/// Wraps `text` in the escape codes that set and reset `style`.
pub fn paint(style: Style, text: &str) -> String {
    format!("{style}{text}{style:#}")
}
