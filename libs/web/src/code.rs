//! Renders lines of code with syntax highlighting and highlighted matches.

use crate::html::{Text, split};
use ax_proto::search::{Line, Span};
use ax_syntax::{Budget, Token, TokenKind};
use maud::{Markup, html};
use std::{
    borrow::Cow,
    ops::Range,
    sync::Arc,
    time::{Duration, Instant},
};

/// Maximum size of a text that gets syntax highlighting.
pub(super) const MAX_BYTES: usize = 512 << 10;

/// The syntax highlighter for one page. Code that is rendered after its deadline stays plain.
pub(super) struct Colours {
    until: Instant,
    /// The file that the snippets come from, if it was parsed.
    file: Option<Arc<ParsedFile>>,
}

impl Colours {
    pub(super) fn for_results() -> Self {
        Self { until: Instant::now() + Duration::from_millis(100), file: None }
    }

    pub(super) fn for_file() -> Self {
        Self { until: Instant::now() + Duration::from_millis(300), file: None }
    }

    /// Returns a highlighter with the same deadline for the snippets of `file`.
    pub(super) fn within(&self, file: Option<Arc<ParsedFile>>) -> Self {
        Self { until: self.until, file }
    }

    /// Returns the tokens for consecutive lines, and each line's offset in the tokenised text.
    pub(super) fn tokenise_lines(
        &self,
        language: &str,
        lines: &[Line],
    ) -> (Cow<'_, [Token]>, Vec<usize>) {
        if let Some(file) = &self.file {
            let starts: Option<Vec<usize>> = lines.iter().map(|line| file.offset(line)).collect();
            if let Some(starts) = starts {
                return (Cow::Borrowed(file.tokens.as_slice()), starts);
            }
        }
        let texts: Vec<&str> = lines.iter().map(|line| line.text.as_str()).collect();
        let (tokens, start) = self.tokenise_snippet(language, &texts.join("\n"));
        let starts = offsets(&texts, start).collect();
        (Cow::Owned(tokens), starts)
    }

    /// Tokenises a whole file.
    pub(super) fn tokenise_file(&self, language: &str, text: &str) -> Vec<Token> {
        let budget = Budget {
            max_bytes: MAX_BYTES,
            timeout: self.until.saturating_duration_since(Instant::now()),
        };
        let language = ax_syntax::find_language(language);
        language
            .map(|language| ax_syntax::highlight(language, text.as_bytes(), &budget))
            .unwrap_or_default()
    }

    /// Tokenises a snippet without its file, and returns the tokens and the offset of its first
    /// line. Asterisks reveal a block comment that starts before the snippet or ends after it.
    fn tokenise_snippet(&self, language: &str, lines: &str) -> (Vec<Token>, usize) {
        let mut text =
            String::from(if language == "PHP" && !lines.contains("<?") { "<?php " } else { "" });
        let first = lines.split_whitespace().next().unwrap_or_default();
        if matches!(first, "*" | "*/" | "**") {
            text += "/* ";
        }
        let start = text.len();
        text += lines;
        text += if text.rfind("/*") > text.rfind("*/") { "\n*/" } else { "\n" };
        (self.tokenise_file(language, &text), start)
    }
}

/// Renders a line that begins at byte `at` of the text that `tokens` describe. Each match is a
/// single `<mark>` element without syntax highlighting.
pub(super) fn line(text: &str, marks: &[Span], tokens: &[Token], at: usize) -> Markup {
    let marks = marks.iter().map(|mark| (mark.start as usize..mark.end as usize, ()));
    html! {
        code {
            @for (Range { start, end }, mark) in split(text, marks) {
                @if mark.is_some() {
                    mark { (Text(&text[start..end])) }
                } @else {
                    (coloured(&text[start..end], tokens, at + start))
                }
            }
            @if text.is_empty() { "\n" } // otherwise copying the text drops the empty line
        }
    }
}

/// Returns the byte offset of each line in a text whose first line begins at `start`.
pub(super) fn offsets(lines: &[&str], start: usize) -> impl Iterator<Item = usize> {
    lines.iter().scan(start, |next, line| Some(std::mem::replace(next, *next + line.len() + 1)))
}

fn coloured(text: &str, tokens: &[Token], at: usize) -> Markup {
    let tokens = tokens[tokens.partition_point(|(range, _)| range.end <= at)..]
        .iter()
        .take_while(|(range, _)| range.start < at + text.len())
        .map(|(range, kind)| (range.start.saturating_sub(at)..range.end.saturating_sub(at), *kind));
    html! {
        @for (part, kind) in split(text, tokens) {
            @match kind {
                Some(kind) => span class=(css_class(kind)) { (Text(&text[part])) },
                None => (Text(&text[part])),
            }
        }
    }
}

fn css_class(kind: TokenKind) -> &'static str {
    match kind {
        TokenKind::Comment => "c",
        TokenKind::String => "s",
        TokenKind::Keyword => "k",
        TokenKind::Constant => "v",
        TokenKind::Type => "t",
        TokenKind::Function => "f",
    }
}

/// The text of a file and its tokens.
pub(crate) struct ParsedFile {
    text: String,
    line_starts: Vec<usize>,
    pub(super) tokens: Vec<Token>,
}

impl ParsedFile {
    pub(super) fn new(text: String, tokens: Vec<Token>) -> Self {
        let starts = text.match_indices('\n').map(|(at, _)| at + 1);
        let line_starts = std::iter::once(0).chain(starts).collect();
        Self { text, line_starts, tokens }
    }

    /// Returns the offset in the file at which `line` begins. A truncated line has `…` at its ends.
    pub(super) fn offset(&self, line: &Line) -> Option<usize> {
        let start = *self.line_starts.get((line.number as usize).checked_sub(1)?)?;
        let whole = self.text[start..].split('\n').next()?;
        let part = line.text.trim_start_matches('…');
        let at = start + whole.find(part.trim_end_matches('…'))?;
        at.checked_sub(line.text.len() - part.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_from_block_comment_is_highlighted_around_its_match() {
        let text = " * if <é> fails";
        let colours = Colours { until: Instant::now() + Duration::from_secs(60), file: None };
        let (tokens, at) = colours.tokenise_snippet("C", text);
        let html = line(text, &[Span { start: 7, end: 8 }], &tokens, at);
        let expected = r#"<code><span class="c"> * if &lt;</span><mark>é</mark><span class="c">&gt; fails</span></code>"#;
        assert_eq!(html.into_string(), expected);
    }
}
