//! Recognises simple C statements from their tokens. Most statements are simple, and the parser is
//! twenty times slower on them. Anything ambiguous is left to the parser.

use std::ops::Range;

/// Maximum number of bytes to scan for the end of a parameter list.
const MAX_PARAMETER_BYTES: usize = 512;

/// A word, a literal, or a byte of punctuation.
pub(super) type Token = Range<usize>;

/// The tokens of a statement, excluding its terminator. Its parentheses are balanced.
#[derive(Clone, Copy)]
pub(super) struct Statement<'a> {
    pub text: &'a [u8],
    pub tokens: &'a [Token],
}

impl<'a> Statement<'a> {
    /// Returns the name in `static int *name(int a)`.
    pub(super) fn function(self) -> Option<&'a Token> {
        let (head, parameters) = self.without_group(b'(', b')')?;
        let (name, before) = head.tokens.split_last()?;
        let is_specifier =
            |it: &Token| self.is_word(it) && self.of(it) != b"typedef" || self.of(it) == b"*";
        let has_type = before.last().is_some_and(|it| !is_tag(self.of(it)));
        let is_declarator = matches!(parameters.bytes().next(), Some(b"*" | b"("));
        (self.is_name(name) && has_type && before.iter().all(is_specifier) && !is_declarator)
            .then_some(name)
    }

    /// Returns the name in `int *name`, `int name[2]`, `int name : 2` or `int (*name)(int a)`.
    pub(super) fn field(self) -> Option<&'a Token> {
        if let Some((rest, _)) = self.without_group(b'(', b')') {
            let (result, pointer) = rest.without_group(b'(', b')')?;
            let [star, name] = pointer.tokens else { return None };
            let is_plain = self.of(star) == b"*" && self.is_name(name);
            return (is_plain && result.without_stars().is_words()).then_some(name);
        }
        let mut rest = match self.tokens {
            [tokens @ .., colon, _] if self.of(colon) == b":" => Self { tokens, ..self },
            _ => self,
        };
        while let Some((before, _)) = rest.without_group(b'[', b']') {
            rest = before;
        }
        let (specifiers, name) = rest.declaration()?;
        // Without a star, an extra word could be an attribute that follows the name.
        let has_star = specifiers.tokens.len() + 1 < rest.tokens.len();
        let num_names = specifiers.tokens.iter().filter(|it| self.is_name(it)).count();
        let is_built_in = specifiers.bytes().any(is_built_in_type);
        (has_star || num_names + usize::from(is_built_in) == 1).then_some(name)
    }

    /// Returns the name in `NAME` or `NAME = 1 << 2`.
    pub(super) fn enumerator(self) -> Option<&'a Token> {
        let (name, rest) = self.tokens.split_first()?;
        (self.is_name(name) && rest.first().is_none_or(|it| self.of(it) == b"=")).then_some(name)
    }

    /// Checks whether this is only a declaration or macro call. `int f(a) int a` is neither: it
    /// starts a K&R-style function definition.
    pub(super) fn defines_nothing(self) -> bool {
        let is_old = |it: &[Token]| self.of(&it[0]) == b")" && self.is_word(&it[1]);
        !self.bytes().any(|it| matches!(it, b"=" | b"typedef"))
            && !self.tokens.windows(2).any(is_old)
    }

    /// Returns the range of a macro call `NAME(a)`, unless it is the type in a declaration that
    /// continues with `next`.
    pub(super) fn macro_call_before(self, next: &Token) -> Option<Range<usize>> {
        let is_in_capitals = |word: &[u8]| !word.iter().any(u8::is_ascii_lowercase);
        let [name, open, .., close] = self.tokens else { return None };
        let ends_line =
            self.text[close.end..next.start].iter().any(|it| matches!(it, b'\n' | b'\r'));
        let (next, behind) = (self.of(next), &self.text[next.end..]);
        let is_over = match next {
            b"const" | b"volatile" => ends_line,
            b"typedef" | b"static" | b"extern" => true,
            _ => is_keyword(next) || ends_line && is_in_capitals(next) && !follows_name(behind),
        };
        if !is_over
            || self.of(open) != b"("
            || !self.is_name(name)
            || !is_in_capitals(self.of(name))
        {
            return None;
        }
        let (head, _) = self.without_group(b'(', b')')?;
        (head.tokens.len() == 1).then_some(name.start..close.end)
    }

    /// Splits a declaration (specifiers, optional stars, and a name) into the specifiers and the
    /// name.
    fn declaration(self) -> Option<(Self, &'a Token)> {
        let (name, tokens) = self.tokens.split_last()?;
        let specifiers = Self { tokens, ..self }.without_stars();
        let is_tag = specifiers.bytes().next_back().is_some_and(is_tag);
        (self.is_name(name) && specifiers.is_words() && !is_tag).then_some((specifiers, name))
    }

    /// Splits off a trailing bracketed group. Returns the tokens before it and the tokens inside
    /// it.
    fn without_group(self, open: u8, close: u8) -> Option<(Self, Self)> {
        let (last, tokens) = self.tokens.split_last()?;
        let mut depth = (self.of(last) == [close]).then_some(1)?;
        let at = tokens.iter().rposition(|it| {
            depth += i32::from(self.of(it) == [close]) - i32::from(self.of(it) == [open]);
            depth == 0
        })?;
        Some((Self { tokens: &tokens[..at], ..self }, Self { tokens: &tokens[at + 1..], ..self }))
    }

    fn without_stars(self) -> Self {
        let num = self.bytes().rev().take_while(|it| *it == b"*").count();
        Self { tokens: &self.tokens[..self.tokens.len() - num], ..self }
    }

    fn is_words(self) -> bool {
        !self.tokens.is_empty() && self.tokens.iter().all(|it| self.is_word(it))
    }

    fn is_word(self, token: &Token) -> bool {
        matches!(self.text[token.start], b'a'..=b'z' | b'A'..=b'Z' | b'_')
    }

    fn is_name(self, token: &Token) -> bool {
        self.is_word(token) && !is_keyword(self.of(token))
    }

    fn bytes(self) -> impl DoubleEndedIterator<Item = &'a [u8]> {
        self.tokens.iter().map(move |it| self.of(it))
    }

    fn of(self, token: &Token) -> &'a [u8] {
        &self.text[token.clone()]
    }
}

/// Checks whether `text` could follow the name in a definition: `[`, `=`, or parameters and a body.
fn follows_name(text: &[u8]) -> bool {
    let mut bytes = text.iter().take(MAX_PARAMETER_BYTES).filter(|it| !it.is_ascii_whitespace());
    let first = bytes.next();
    if first != Some(&b'(') {
        return matches!(first, Some(b'[' | b'='));
    }
    let mut depth = 1;
    bytes.find(|it| {
        depth += i32::from(**it == b'(') - i32::from(**it == b')');
        depth == 0
    });
    bytes.next() == Some(&b'{')
}

fn is_tag(word: &[u8]) -> bool {
    matches!(word, b"struct" | b"union" | b"enum")
}

#[rustfmt::skip]
fn is_built_in_type(word: &[u8]) -> bool {
    matches!(word, b"void" | b"char" | b"short" | b"int" | b"long" | b"float" | b"double" | b"signed" | b"unsigned")
}

/// Checks for the keywords that can appear in the position of a name.
#[rustfmt::skip]
fn is_keyword(word: &[u8]) -> bool {
    is_built_in_type(word) || is_tag(word) || matches!(
        word,
        b"const" | b"volatile" | b"if" | b"for" | b"while" | b"switch" | b"__attribute__"
    )
}
