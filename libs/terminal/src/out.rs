//! What a person sees on a terminal: lines, and why a command ends early.
//!
//! [`line()`] is the one way to standard output. `println!` panics when the reader of a pipe has gone, as
//! `head` does once it has what it wants; here that ends the process, quietly.

use ax_model::Fault;
use std::{
    borrow::Cow,
    fmt::Display,
    io::{self, Write},
    process::ExitCode,
};

/// Prints a line. A reader that went away is no error: exit status 0. A full disk is: 2.
pub fn line(text: impl Display) {
    if let Err(error) = writeln!(io::stdout(), "{text}") {
        end(&error);
    }
}

fn end(error: &io::Error) -> ! {
    if error.kind() == io::ErrorKind::BrokenPipe {
        std::process::exit(0);
    }
    eprintln!("ax: cannot write: {error}");
    std::process::exit(2);
}

/// Says why a command ends early. Exit status 2.
pub fn fail(error: impl Display) -> ExitCode {
    eprintln!("ax: {error}");
    ExitCode::from(2)
}

/// Shows a fault and what to do about it. Exit status 2.
pub fn refuse(fault: &Fault) -> ExitCode {
    eprintln!("ax: {fault}");
    if !fault.hint.is_empty() {
        eprintln!("{}", fault.hint);
    }
    ExitCode::from(2)
}

/// `text` with dangerous characters spelt out, as in `\u{1b}` and `\n`: those that would steer a terminal,
/// forge a line or turn the reading direction. Tabs stay. Names, paths and messages come from repositories
/// that anybody may write.
pub fn visible(text: &str) -> Cow<'_, str> {
    if !text.chars().any(steers_terminal) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len() + 16);
    for c in text.chars() {
        if steers_terminal(c) { out.extend(c.escape_default()) } else { out.push(c) }
    }
    Cow::Owned(out)
}

fn steers_terminal(c: char) -> bool {
    c != '\t' && (c.is_control() || turns_direction(c) || matches!(c, '\u{2028}' | '\u{2029}'))
}

/// Marks that turn the reading direction: with them, code reads otherwise than it runs.
fn turns_direction(c: char) -> bool {
    matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_steers_the_terminal() {
        for (text, shown) in [
            ("plain é 日本\t.", "plain é 日本\t."),
            ("\x1b[31mred\x07", r"\u{1b}[31mred\u{7}"),
            ("a\nb\r", r"a\nb\r"),
            ("\u{9b}1m", r"\u{9b}1m"),
            ("if \u{202e}x", r"if \u{202e}x"),
        ] {
            assert_eq!(visible(text), shown);
        }
    }
}
