//! Lines of code, with syntax colours and marks.

use crate::html::Html;
use ax_proto::search::Span;
use ax_syntax::{Budget, Token, TokenKind};
use std::time::{Duration, Instant};

/// Longer texts have no colours.
pub(super) const MAX_BYTES: usize = 512 << 10;

/// The time for the colours of one page. What comes after it has none.
pub(super) struct Colours {
    until: Instant,
}

impl Colours {
    pub(super) fn for_results() -> Self {
        Self { until: Instant::now() + Duration::from_millis(100) }
    }

    pub(super) fn for_file() -> Self {
        Self { until: Instant::now() + Duration::from_millis(300) }
    }

    /// The tokens of a whole text.
    pub(super) fn of_text(&self, language: &str, text: &str) -> Vec<Token> {
        let budget = Budget {
            max_bytes: MAX_BYTES,
            timeout: self.until.saturating_duration_since(Instant::now()),
        };
        let language = ax_syntax::find_language(language);
        language.map(|it| ax_syntax::highlight(it, text.as_bytes(), &budget)).unwrap_or_default()
    }

    /// The tokens of some lines out of a file, and where the first line begins. They are parsed by themselves, since
    /// whole files would take longer than the search. A comment that is open at either end is told by its stars.
    pub(super) fn of_lines(&self, language: &str, lines: &str) -> (Vec<Token>, usize) {
        let mut text =
            String::from(if language == "PHP" && !lines.contains("<?") { "<?php " } else { "" });
        let first = lines.split_whitespace().next().unwrap_or_default();
        if matches!(first, "*" | "*/" | "**") {
            text += "/* ";
        }
        let start = text.len();
        text += lines;
        text += if text.rfind("/*") > text.rfind("*/") { "\n*/" } else { "\n" };
        (self.of_text(language, &text), start)
    }
}

/// The text of a line that begins at the byte `at` of what `tokens` are about. A mark has one colour, and stays one
/// element.
pub(super) fn line(html: &mut Html, text: &str, marks: &[Span], tokens: &[Token], at: usize) {
    html.raw("<code>");
    let mut done = 0;
    for mark in marks {
        let start = text.floor_char_boundary(mark.start as usize).max(done);
        let end = text.ceil_char_boundary(mark.end as usize).max(start);
        coloured(html, &text[done..start], tokens, at + done);
        html.raw("<mark>").text(&text[start..end]).raw("</mark>");
        done = end;
    }
    coloured(html, &text[done..], tokens, at + done);
    html.raw(if text.is_empty() { "\n</code>" } else { "</code>" }); // else a copy lacks the line
}

fn coloured(html: &mut Html, text: &str, tokens: &[Token], at: usize) {
    let tokens = &tokens[tokens.partition_point(|(range, _)| range.end <= at)..];
    let mut done = 0;
    for (range, kind) in tokens.iter().take_while(|(range, _)| range.start < at + text.len()) {
        let start = text.floor_char_boundary(range.start.saturating_sub(at)).max(done);
        let end = text.ceil_char_boundary(range.end.saturating_sub(at)).max(start);
        html.text(&text[done..start]).raw(tag_of(*kind)).text(&text[start..end]).raw("</span>");
        done = end;
    }
    html.text(&text[done..]);
}

fn tag_of(kind: TokenKind) -> &'static str {
    match kind {
        TokenKind::Comment => "<span class=\"c\">",
        TokenKind::String => "<span class=\"s\">",
        TokenKind::Keyword => "<span class=\"k\">",
        TokenKind::Constant => "<span class=\"v\">",
        TokenKind::Type => "<span class=\"t\">",
        TokenKind::Function => "<span class=\"f\">",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_out_of_a_comment_is_one_around_its_mark() {
        let (text, mut html) = (" * if <é> fails", Html::default());
        let colours = Colours { until: Instant::now() + Duration::from_secs(60) };
        let (tokens, at) = colours.of_lines("C", text);
        line(&mut html, text, &[Span { start: 7, end: 8 }], &tokens, at);
        let expected = r#"<code><span class="c"> * if &lt;</span><mark>é</mark><span class="c">&gt; fails</span></code>"#;
        assert_eq!(html.into_string(), expected);
    }
}
