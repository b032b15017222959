//! Replaces directives, and the macros that decorate declarations, with spaces, so that the grammar
//! sees plain code at the original offsets.

use rustc_hash::FxHashSet;

use super::{
    Builder,
    conditions::Macros,
    decorations,
    field_macros::Records,
    fragments, recovery,
    tokens::{Token, tokens},
};
use crate::{
    lower::Bodies,
    model::{Dialect, Expr, FILE_SCOPE, Space, Span, UNKNOWN},
};

/// The text for the parser, and the parts that were removed from it.
pub(in crate::lower) struct Stripped<'s> {
    pub text: Vec<u8>,
    /// The tokens outside directives.
    code: Vec<Token<'s>>,
    /// The tokens of each directive, and of each removed piece of code.
    removed: Vec<Vec<Token<'s>>>,
    /// The branches of conditionals that are probably not compiled, in order.
    inactive: Vec<Span>,
}

/// An open `#if`.
struct Conditional {
    /// The offset of the current branch, and the index of its first token of code.
    start: (u32, usize),
    is_active: bool,
    was_taken: bool,
    /// The branch is `#if 0`.
    is_comment: bool,
    is_first: bool,
}

impl<'s> Stripped<'s> {
    /// Strips a text, including the bodies that `kept` does not select.
    pub(in crate::lower) fn new(text: &'s str, dialect: Dialect, kept: Bodies) -> Self {
        let mut stripped =
            Self { text: text.into(), code: Vec::new(), removed: Vec::new(), inactive: Vec::new() };
        let mut macros = Macros::new(dialect);
        let (mut code, mut open) = (Vec::new(), Vec::<Conditional>::new());
        let tokens = tokens(text);
        let mut lines = tokens.chunk_by(|_, next| !next.starts_line).peekable();
        while let Some(line) = lines.next() {
            let ("#", Some(directive)) = (line[0].text, line.get(1)) else {
                code.extend_from_slice(line);
                continue;
            };
            stripped.remove(line.to_vec());
            let is_next = directive.text.starts_with("el");
            let closed = if is_next || directive.text == "endif" { open.pop() } else { None };
            if let Some(closed) = &closed {
                stripped.close(closed, line[0].span.start, is_next, &mut code);
            }
            if is_next || directive.text.starts_with("if") {
                let was_taken = closed.is_some_and(|closed| closed.was_taken);
                let is_guard = lines.peek().is_some_and(|next| macros.is_guard(line, next));
                let is_active =
                    !was_taken && (is_guard || macros.holds(directive.text, &line[2..]));
                open.push(Conditional {
                    start: (line[0].span.start, code.len()),
                    is_active,
                    was_taken: was_taken || is_active,
                    is_comment: line.len() == 3 && line[2].text == "0",
                    is_first: !is_next,
                });
            } else if open.iter().rev().take(16).all(|branch| branch.is_active) {
                macros.apply(directive.text, &line[2..]);
            }
        }
        let code = stripped.without_bodies(code, kept);
        decorations::find(&code)
            .into_iter()
            .for_each(|range| stripped.remove(code[range].to_vec()));
        for (at, _) in
            code.iter().enumerate().filter(|(_, token)| token.text.contains("SYSCALL_DEFINE"))
        {
            stripped.rewrite_system_call(&code[at + 1..decorations::arguments_end(&code, at + 1)]);
        }
        stripped.untag_arguments(&code);
        Self { code, ..stripped }
    }

    fn without_bodies(&mut self, tokens: Vec<Token<'s>>, kept: Bodies) -> Vec<Token<'s>> {
        let mut code: Vec<Token<'s>> = Vec::with_capacity(tokens.len());
        // For each open brace, the index after it if it starts a function or an initializer.
        let mut open = Vec::new();
        for token in tokens {
            if token.text == "{" {
                let is_body = open.is_empty()
                    && code.last().is_some_and(|previous| matches!(previous.text, ")" | "="));
                open.push(is_body.then_some(code.len() + 1));
            } else if token.text == "}"
                && let Some(Some(first)) = open.pop()
                && let span = (Span { start: code[first - 1].span.end, end: token.span.end })
                && !kept.selects(span, code[first..].iter().map(|token| token.text))
            {
                self.text[span.start as usize..token.span.start as usize].fill(b' ');
                code.truncate(first);
            }
            code.push(token);
        }
        code
    }

    /// Removes the keyword from a type that is the argument of a macro, as in
    /// `container_of(link, struct task, queue)`. The grammar has no rule for such an argument.
    fn untag_arguments(&mut self, code: &[Token<'_>]) {
        for tokens in code.windows(4) {
            if let [Token { text: ",", .. }, keyword, _, Token { text: "," | ")", .. }] = tokens
                && matches!(keyword.text, "struct" | "union")
            {
                self.text[keyword.span.start as usize..keyword.span.end as usize].fill(b' ');
            }
        }
    }

    /// Turns the arguments of Linux's `SYSCALL_DEFINE1(close, int, fd)` into `close(int fd)`.
    fn rewrite_system_call(&mut self, arguments: &[Token<'_>]) {
        let commas: Vec<_> = arguments.iter().filter(|token| token.text == ",").collect();
        let [first, rest @ ..] = &commas[..] else { return };
        for blanked in rest.iter().step_by(2).copied().chain(arguments.first()) {
            self.text[blanked.span.start as usize] = b' ';
        }
        self.text[first.span.start as usize] = b'(';
    }

    /// Ends a branch. The parser sees all branches in sequence, except those that would leave a
    /// bracket open twice.
    fn close(&mut self, branch: &Conditional, end: u32, has_next: bool, code: &mut Vec<Token<'s>>) {
        if branch.is_active {
            return;
        }
        let (start, first) = branch.start;
        self.inactive.truncate(self.inactive.partition_point(|inner| inner.start < start));
        self.inactive.push(Span { start, end });
        let tokens = code.get(first..).unwrap_or_default();
        // A long branch is assumed to hold whole declarations.
        let is_partial = || {
            let count =
                |texts: [&str; 2]| tokens.iter().filter(|t| texts.contains(&t.text)).count();
            count(["(", "{"]) != count([")", "}"])
                || tokens.last().is_some_and(|last| !matches!(last.text, ";" | "}" | ","))
        };
        if branch.is_comment || (has_next || !branch.is_first) && tokens.len() < 400 && is_partial()
        {
            self.remove(code.split_off(first.min(code.len())));
        }
    }

    fn remove(&mut self, tokens: Vec<Token<'s>>) {
        if let (Some(first), Some(last)) = (tokens.first(), tokens.last()) {
            let is_directive = first.text == "#";
            let whole = [Span { start: first.span.start, end: last.span.end }];
            let parts: Vec<_> = tokens.iter().map(|token| token.span).collect();
            for span in if is_directive { &whole[..] } else { &parts[..] } {
                self.text[span.start as usize..span.end as usize].fill(b' ');
            }
            self.removed.push(tokens);
        }
    }

    /// Adds the macros, and the names that the parser did not see or skipped after an error, to the
    /// model of the remaining code.
    pub(in crate::lower) fn record(self, b: &mut Builder<'_>) {
        let scopes = b.model.exprs.iter().filter_map(|expr| match expr {
            Expr::Name(name) => Some((name.span.start, name.scope)),
            _ => None,
        });
        let mut scopes: Vec<_> =
            scopes.chain(b.model.defs.iter().map(|def| (def.span.start, def.scope))).collect();
        scopes.sort_unstable();
        // The scope of the previous name is the right one, or is inside it.
        let scope_at = |token: &Token<'_>| {
            let before = scopes.partition_point(|(start, _)| *start < token.span.start);
            before.checked_sub(1).map_or(FILE_SCOPE, |last| scopes[last].1)
        };
        let records = Records::new(b);
        for tokens in &self.removed {
            match (tokens[0].text, tokens.get(1).map_or("", |directive| directive.text)) {
                ("#", "define") => fragments::define(b, tokens),
                ("#", "if" | "ifdef" | "ifndef" | "elif" | "undef") => {
                    _ = fragments::lower(b, &tokens[2..])
                }
                ("#", _) => {}
                _ => {
                    let value =
                        b.within(scope_at(&tokens[0]), |b| fragments::lower_removed(b, tokens));
                    if let Some(record) = records.around(b, tokens[0].span)
                        && tokens.len() == 1
                        && tokens[0].starts_line
                    {
                        b.def(record).supers.push(value);
                    }
                }
            }
        }
        recovery::add_missing_definitions(b);
        let seen = b.model.uses.iter().map(|(span, _)| span.start);
        let seen: FxHashSet<_> = seen
            .chain(b.model.defs.iter().filter(|def| !def.name.is_empty()).map(|def| def.span.start))
            .collect();
        for (index, token) in self.code.iter().enumerate() {
            if token.is_word()
                && !seen.contains(&token.span.start)
                && !decorations::is_keyword(token.text)
            {
                let before = &self.code[index.saturating_sub(2)..index];
                let is_member = matches!(
                    before,
                    [.., Token { text: ".", .. }]
                        | [Token { text: "-" | ":", .. }, Token { text: ">" | ":", .. }]
                );
                b.within(scope_at(token), |b| {
                    b.refer(is_member.then_some(UNKNOWN), token.span, Space::Any)
                });
            }
        }
        for def in &mut b.model.defs {
            let before = self.inactive.partition_point(|span| span.start <= def.span.start);
            def.is_inactive = before > 0 && self.inactive[before - 1].contains(def.span.start);
        }
    }
}
