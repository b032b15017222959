//! Translates globs to regexes. Existing glob crates produce byte regexes without Unicode support,
//! which cannot match non-ASCII letters case-insensitively.

use std::iter::Peekable;
use std::str::CharIndices;

/// An error in a glob.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct GlobError {
    /// Byte offset of the error in the glob.
    pub at: usize,
    /// Description of the problem.
    pub message: &'static str,
}

/// Translates a glob to a regex. Supports `*`, `**`, `?`, `[a-z]`, `[!a]` and `{this,that}`.
pub(crate) fn glob_to_regex(glob: &str) -> Result<String, GlobError> {
    let body = translate(glob)?;
    match glob.contains('/') {
        true => Ok(format!(r"\A(?:{body})\z")),
        false => Ok(format!(r"(?:\A|/)(?:{body})(?:/|\z)")),
    }
}

/// Translates a glob to a regex that is anchored at the root.
pub(crate) fn rooted_glob_to_regex(glob: &str) -> Result<String, GlobError> {
    translate(glob).map(|body| format!(r"\A(?:{body})\z"))
}

fn translate(glob: &str) -> Result<String, GlobError> {
    let mut translator = Translator { rest: glob.char_indices().peekable(), open: Vec::new() };
    let mut body = String::new();
    while let Some((at, c)) = translator.rest.next() {
        translator.step(at, c, &mut body)?;
    }
    match translator.open.last() {
        Some(&at) => Err(GlobError { at, message: "this brace is not closed" }),
        None => Ok(body),
    }
}

struct Translator<'a> {
    rest: Peekable<CharIndices<'a>>,
    /// Byte offsets of the braces that are still open.
    open: Vec<usize>,
}

impl Translator<'_> {
    fn step(&mut self, at: usize, c: char, out: &mut String) -> Result<(), GlobError> {
        match c {
            '*' => out.push_str(self.star()),
            '?' => out.push_str("[^/]"),
            '[' => self.class(at, out)?,
            '{' => {
                self.open.push(at);
                out.push_str("(?:");
            }
            '}' if self.open.pop().is_some() => out.push(')'),
            ',' if !self.open.is_empty() => out.push('|'),
            other => out.push_str(&regex_syntax::escape(other.encode_utf8(&mut [0; 4]))),
        }
        Ok(())
    }

    /// Translates `*`, which matches within a path component, or `**`, which matches across
    /// components. `**` absorbs a following slash, so that `**/x` also matches `x`.
    fn star(&mut self) -> &'static str {
        if self.rest.next_if(|(_, c)| *c == '*').is_none() {
            return "[^/]*";
        }
        match self.rest.next_if(|(_, c)| *c == '/') {
            Some(_) => "(?:.*/)?",
            None => ".*",
        }
    }

    fn class(&mut self, open: usize, out: &mut String) -> Result<(), GlobError> {
        out.push('[');
        if self.rest.next_if(|(_, c)| matches!(c, '!' | '^')).is_some() {
            out.push_str("^/");
        }
        let mut is_empty = true;
        for (_, c) in self.rest.by_ref() {
            match c {
                ']' if !is_empty => {
                    out.push(']');
                    return Ok(());
                }
                '-' => out.push('-'),
                other => out.push_str(&regex_syntax::escape(other.encode_utf8(&mut [0; 4]))),
            }
            is_empty = false;
        }
        Err(GlobError { at: open, message: "this bracket is not closed" })
    }
}
