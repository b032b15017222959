//! Decides which branches of preprocessor conditionals to read.
//!
//! Branches are read one after another, so that the definitions for every configuration are found.
//! A branch is dropped only where that would break the surrounding code:
//!
//! | branch | example | dropped if |
//! |---|---|---|
//! | has unbalanced brackets | `if (a) {` | an earlier branch also has |
//! | is a fragment of a statement | `int f(void)` | an earlier branch also ends within a statement |
//! | is under `#if 0` | | it has unbalanced brackets, or ends within a statement |

use super::tokens::Token;

#[derive(Default)]
pub(super) struct Conditionals {
    open: Vec<Conditional>,
    /// The totals so far. Each token is counted once, however deeply conditionals are nested.
    totals: Totals,
}

struct Conditional {
    /// The totals at the start of the current branch.
    start: Totals,
    is_disabled: bool,
    has_unbalanced_branch: bool,
    has_unfinished_branch: bool,
}

#[derive(Clone, Copy, Default)]
struct Totals {
    num_tokens: usize,
    num_statements: usize,
    /// The number of opening braces and parentheses, less the number of closing ones.
    depth: isize,
}

impl Conditionals {
    /// Handles a directive that follows `tokens`, and removes the tokens of a dropped branch.
    pub(super) fn directive(&mut self, command: &[u8], argument: &[u8], tokens: &mut Vec<Token>) {
        match command {
            b"if" | b"ifdef" | b"ifndef" => {
                self.count(tokens);
                self.open.push(Conditional {
                    start: self.totals,
                    is_disabled: argument == b"0",
                    has_unbalanced_branch: false,
                    has_unfinished_branch: false,
                });
            }
            b"else" | b"elif" | b"elifdef" | b"elifndef" => self.end_branch(tokens),
            b"endif" => {
                self.end_branch(tokens);
                self.open.pop();
            }
            _ => {}
        }
    }

    fn end_branch(&mut self, tokens: &mut Vec<Token>) {
        self.count(tokens);
        let Some(open) = self.open.last_mut() else { return };
        let last = tokens[open.start.num_tokens..].last();
        let is_unbalanced = self.totals.depth != open.start.depth;
        let is_unfinished = last.is_some_and(|token| !b";,{}".contains(&token.kind));
        let is_fragment = is_unfinished && self.totals.num_statements == open.start.num_statements;
        if is_unbalanced && (open.has_unbalanced_branch || open.is_disabled)
            || is_fragment && open.has_unfinished_branch
            || is_unfinished && open.is_disabled
        {
            self.totals = open.start;
            tokens.truncate(open.start.num_tokens);
        } else {
            open.has_unbalanced_branch |= is_unbalanced;
            open.has_unfinished_branch |= is_unfinished;
        }
        (open.start, open.is_disabled) = (self.totals, false);
    }

    fn count(&mut self, tokens: &[Token]) {
        for token in &tokens[self.totals.num_tokens..] {
            self.totals.depth += isize::from(matches!(token.kind, b'{' | b'('));
            self.totals.depth -= isize::from(matches!(token.kind, b'}' | b')'));
            self.totals.num_statements += usize::from(matches!(token.kind, b';' | b'}'));
        }
        self.totals.num_tokens = tokens.len();
    }
}
