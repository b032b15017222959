//! Splits C and C++ into the tokens that are needed to find directives and macros.

use crate::model::Span;

/// An identifier, a literal or one byte of punctuation.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Token<'s> {
    pub text: &'s str,
    pub span: Span,
    /// No other token precedes it on its line. A backslash joins lines.
    pub starts_line: bool,
}

impl Token<'_> {
    /// Checks for an identifier or a keyword.
    pub(super) fn is_word(self) -> bool {
        self.text
            .starts_with(|c: char| c.is_ascii_alphabetic() || matches!(c, '_' | '$' | '\u{80}'..))
            && !is_quoted(self.text)
    }
}

/// Checks for a string or character literal, which may start with a letter, as in `L"text"`.
pub(super) fn is_quoted(token: &str) -> bool {
    token.ends_with(['"', '\''])
}

pub(super) fn tokens(text: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    ax_syntax::for_each_c_token(text.as_bytes(), &mut |range, starts_line| {
        tokens.push(Token { text: &text[range.clone()], span: Span::new(range), starts_line });
    });
    tokens
}
