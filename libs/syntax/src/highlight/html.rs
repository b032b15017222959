//! Writes highlighted code as HTML. A large file has 100,000 tokens, so this is in an optimised crate.

use super::{Token, TokenKind};

/// Appends `text`, which begins at byte `at` of the text that `tokens` describe. `escape` must append its argument
/// as HTML text. Tokens that overlap or split a character are corrected.
pub fn write_highlighted(
    html: &mut String,
    text: &str,
    tokens: &[Token],
    at: usize,
    escape: fn(&mut String, &str),
) {
    let first = tokens.partition_point(|(range, _)| range.end <= at);
    let mut written = 0;
    for (range, kind) in
        tokens[first..].iter().take_while(|(range, _)| range.start < at + text.len())
    {
        let start = text.floor_char_boundary(range.start.saturating_sub(at)).max(written);
        let end = text.ceil_char_boundary(range.end.saturating_sub(at)).max(start);
        escape(html, &text[written..start]);
        html.extend(["<span class=\"", css_class(*kind), "\">"]);
        escape(html, &text[start..end]);
        html.push_str("</span>");
        written = end;
    }
    escape(html, &text[written..]);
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
