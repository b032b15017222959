//! Prints output and errors, and escapes untrusted text.
//!
//! Use [`line()`] to write to standard output. `println!` panics when a pipe is closed, for example
//! by `head`, whereas `line` exits quietly.

use ax_model::{Code, CodedError};
use std::{
    borrow::Cow,
    fmt::Display,
    io::{self, IsTerminal, Write},
    process::ExitCode,
};

/// Prints a line. Exits with status 0 if the pipe is closed, or with status 2 on any other write
/// error, such as a full disk.
pub fn line(text: impl Display) {
    if let Err(error) = writeln!(io::stdout(), "{text}") {
        end(&error);
    }
}

/// Writes to standard error. A failure is ignored, because there is nowhere left to report it.
pub fn write_stderr(text: &str) {
    let _ = io::stderr().write_all(text.as_bytes());
}

fn end(error: &io::Error) -> ! {
    if error.kind() == io::ErrorKind::BrokenPipe {
        std::process::exit(0);
    }
    eprintln!("ax: cannot write to standard output: {error}");
    std::process::exit(2);
}

/// Prints an error to standard error and returns exit status 2.
pub fn fail(error: impl Display) -> ExitCode {
    let message = error.to_string();
    eprintln!("ax: {message}");
    suggest_explain(&message);
    ExitCode::from(2)
}

/// Prints a `CodedError` and its hint to standard error and returns exit status 2.
pub fn refuse(fault: &CodedError) -> ExitCode {
    eprintln!("ax: {fault}");
    if !fault.hint.is_empty() {
        eprintln!("{}", fault.hint);
    }
    suggest_explain(fault.code.as_str());
    ExitCode::from(2)
}

/// Points to `ax explain` if `message` contains an error code. The line is printed only on a terminal,
/// so that scripts and logs receive just the error.
pub fn suggest_explain(message: &str) {
    if let Some(code) = first_code(message).filter(|_| io::stderr().is_terminal()) {
        eprintln!("For the cause and remedy, run `ax explain {code}`.");
    }
}

fn first_code(message: &str) -> Option<&'static str> {
    let rest = &message[message.find("AX-")?..];
    Code::ALL.iter().map(|code| code.as_str()).find(|code| rest.starts_with(code))
}

/// Escapes characters that could control the terminal, forge a line or change the text direction,
/// for example as `\u{1b}` or `\n`. Tabs are unchanged. Use this for names, paths and messages,
/// which may come from untrusted repositories.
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

/// Escapes the same characters as [`visible`] in a JSON text, without changing its value.
pub fn visible_json(json: &str) -> Cow<'_, str> {
    // JSON has already escaped the characters below the space, except in its own layout.
    let needs_escape = |c: char| c > '~' && steers_terminal(c);
    if !json.contains(needs_escape) {
        return Cow::Borrowed(json);
    }
    let mut out = String::with_capacity(json.len() + 16);
    for c in json.chars() {
        if needs_escape(c) { out += &format!("\\u{:04x}", c as u32) } else { out.push(c) }
    }
    Cow::Owned(out)
}

fn steers_terminal(c: char) -> bool {
    c != '\t' && (c.is_control() || turns_direction(c) || matches!(c, '\u{2028}' | '\u{2029}'))
}

/// Checks for bidirectional control characters, which can make code look different from how it
/// runs.
fn turns_direction(c: char) -> bool {
    matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_error_code_in_a_message_is_found() {
        assert_eq!(first_code("AX-S004: no response after AX-Q001"), Some("AX-S004"));
        assert_eq!(first_code("the job failed: AX-Q001"), Some("AX-Q001"));
        assert_eq!(first_code("cannot reach AX-server"), None);
    }

    #[test]
    fn json_is_escaped_in_its_own_syntax() {
        assert_eq!(visible_json("[\n\"é\u{202e}\u{9b}\"]"), "[\n\"é\\u202e\\u009b\"]");
    }

    #[test]
    fn control_characters_are_escaped() {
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
