//! Renders lines of code with syntax highlighting and highlighted matches.

use crate::result_sources::Source;
use ax_model::push_escaped_html;
use ax_proto::search::{FileMatch, Line, Span};
use ax_search::excerpt;
use ax_syntax::{Budget, ThreadTimer, Token, write_highlighted};
use maud::{Markup, PreEscaped};
use std::time::Duration;

/// Maximum size of a text that gets syntax highlighting.
pub(super) const MAX_BYTES: usize = 512 << 10;

/// The parser for one page. Its budget is CPU time, so that the colours do not depend on the machine's load. Code
/// that is rendered after the budget is spent stays plain. Use it on the thread that created it.
pub(super) struct Colours(ThreadTimer);

impl Colours {
    pub(super) fn for_results() -> Self {
        Self(ThreadTimer::start(Duration::from_millis(100)))
    }

    pub(super) fn for_file() -> Self {
        Self(ThreadTimer::start(Duration::from_millis(300)))
    }

    /// Renders consecutive lines of a search result, each shortened to about `max_bytes`. The colours come from the
    /// parsed `source`, or else from the comments and strings in the index, or else from parsing the lines.
    pub(super) fn render_run(
        &self,
        (file, source): (&FileMatch, Option<&Source>),
        run: &[&Line],
        max_bytes: usize,
    ) -> Vec<Markup> {
        let short: Vec<Line> = run.iter().map(|line| excerpt::shortened(line, max_bytes)).collect();
        let render = |tokens: &[Token], starts: Vec<usize>| {
            short
                .iter()
                .zip(starts)
                .map(|(short, at)| line(&short.text, &short.ranges, tokens, at))
                .collect()
        };
        if let Some((tokens, starts)) = source.and_then(|source| source.locate(&short)) {
            return render(tokens, starts);
        }
        let (tokens, starts) = excerpt::highlight(file, run, max_bytes)
            .unwrap_or_else(|| self.tokenise_lines(&file.language, &short));
        render(&tokens, starts)
    }

    /// Returns the tokens for consecutive lines, and each line's offset in the tokenised text.
    pub(super) fn tokenise_lines(
        &self,
        language: &str,
        lines: &[Line],
    ) -> (Vec<Token>, Vec<usize>) {
        let texts: Vec<&str> = lines.iter().map(|line| line.text.as_str()).collect();
        let (tokens, start) = self.tokenise_snippet(language, &texts.join("\n"));
        (tokens, offsets(&texts, start).collect())
    }

    /// Tokenises a whole file.
    pub(super) fn tokenise_file(&self, language: &str, text: &str) -> Vec<Token> {
        let budget = Budget { max_bytes: MAX_BYTES, timeout: self.0.left() };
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
    let mut html = String::new();
    write_line(&mut html, text, marks, tokens, at);
    PreEscaped(html)
}

/// Like [`line`], but appends to `html`. Marks that overlap or split a character are corrected.
pub(super) fn write_line(
    html: &mut String,
    text: &str,
    marks: &[Span],
    tokens: &[Token],
    at: usize,
) {
    html.push_str("<code>");
    let mut written = 0;
    for mark in marks {
        let start = text.floor_char_boundary(mark.start as usize).max(written);
        let end = text.ceil_char_boundary(mark.end as usize).max(start);
        write_highlighted(html, &text[written..start], tokens, at + written, push_escaped_html);
        html.push_str("<mark>");
        push_escaped_html(html, &text[start..end]);
        html.push_str("</mark>");
        written = end;
    }
    write_highlighted(html, &text[written..], tokens, at + written, push_escaped_html);
    // Without the line feed, copying the text drops an empty line.
    html.push_str(if text.is_empty() { "\n</code>" } else { "</code>" });
}

/// Returns the byte offset of each line in a text whose first line begins at `start`.
pub(super) fn offsets(lines: &[&str], start: usize) -> impl Iterator<Item = usize> {
    lines.iter().scan(start, |next, line| Some(std::mem::replace(next, *next + line.len() + 1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_from_block_comment_is_highlighted_around_its_match() {
        let text = " * if <é> fails";
        let colours = Colours(ThreadTimer::start(Duration::from_secs(60)));
        let (tokens, at) = colours.tokenise_snippet("C", text);
        let html = line(text, &[Span { start: 7, end: 8 }], &tokens, at);
        let expected = r#"<code><span class="c"> * if &lt;</span><mark>é</mark><span class="c">&gt; fails</span></code>"#;
        assert_eq!(html.into_string(), expected);
    }
}
