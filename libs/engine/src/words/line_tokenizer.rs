//! A tokenizer for text with one word per line.

use tantivy::tokenizer::{Token, TokenStream, Tokenizer};

/// A tokenizer that emits each line as one token.
#[derive(Debug, Clone, Default)]
pub(super) struct LineTokenizer {
    token: Token,
}

impl Tokenizer for LineTokenizer {
    type TokenStream<'a> = LineStream<'a>;

    fn token_stream<'a>(&'a mut self, text: &'a str) -> LineStream<'a> {
        self.token.reset();
        self.token.position = 0; // unused, but the value that `reset` leaves would overflow
        LineStream { rest: text, token: &mut self.token }
    }
}

/// A stream over the lines of a text. Every line must end with a line feed.
pub(super) struct LineStream<'a> {
    rest: &'a str,
    token: &'a mut Token,
}

impl TokenStream for LineStream<'_> {
    fn advance(&mut self) -> bool {
        // Words are too short to benefit from a vectorised search.
        let Some(len) = self.rest.bytes().position(|byte| byte == b'\n') else {
            return false;
        };
        let (line, rest) = (&self.rest[..len], &self.rest[len + 1..]);
        self.token.text.clear();
        self.token.text.push_str(line);
        self.rest = rest;
        true
    }

    fn token(&self) -> &Token {
        self.token
    }

    fn token_mut(&mut self) -> &mut Token {
        self.token
    }
}
