//! Lowers code that the parser does not see, such as the bodies of macros, from its tokens. It
//! follows operands and their members, and ignores the precedence of operators.

use super::{Builder, decorations::is_keyword, field_macros, or, tokens::Token};
use crate::model::{Arity, Expr, ExprId, Kind, Space, Span, UNKNOWN};

/// Deeper brackets are read as if they were not there.
const MAX_DEPTH: usize = 32;

/// Lowers a `#define` directive.
pub(super) fn define(b: &mut Builder<'_>, tokens: &[Token<'_>]) {
    let [hash, _, name, rest @ ..] = tokens else { return };
    let end = rest.last().unwrap_or(name).span.end;
    let id = b.define_at(name.span, Kind::Macro, Span { start: hash.span.start, end });
    let has_parameters =
        rest.first().is_some_and(|open| open.text == "(" && open.span.start == name.span.end);
    let close = rest.iter().position(|token| token.text == ")").filter(|_| has_parameters);
    let (parameters, body) = rest.split_at(close.map_or(0, |close| close + 1));
    if !rest.iter().any(|token| token.is_word()) {
        let is_text = body.first().is_some_and(|token| token.text.starts_with('"'));
        b.def(id).value = b.builtin(if is_text { "*" } else { "int" }, &[]);
        return;
    }
    if !has_parameters && field_macros::is_field_list(body) {
        b.def(id).value = field_macros::lower(b, body);
        return;
    }
    b.scoped(Some(id), |b| {
        for parameter in parameters.iter().filter(|token| token.is_word()) {
            let parameter = b.define_at(parameter.span, Kind::Parameter, parameter.span);
            b.def(parameter).arity = Arity::Optional;
            b.def(id).parameters.push(parameter);
        }
        let num_defs = b.model.defs.len();
        let value = lower(b, body);
        // A macro that expands to declarations adds members to the structure that uses it.
        let is_declarations =
            b.model.defs.len() > num_defs && !body.iter().any(|token| token.text == "{");
        b.def(id).value = if is_declarations { b.add(Expr::Def(id)) } else { value };
    });
}

/// Lowers a macro call that the parser does not see. The last argument of Linux's
/// `list_for_each_entry(item, list, member)` is a member of the first.
pub(super) fn lower_removed(b: &mut Builder<'_>, tokens: &[Token<'_>]) -> ExprId {
    if let [name, _, item, .., Token { text: ",", .. }, member, _] = tokens
        && name.text.contains("for_each_entry")
    {
        let first_use = b.model.uses.len();
        lower(b, &tokens[..tokens.len() - 2]);
        let item = b.model.uses[first_use..].iter().find(|(span, _)| *span == item.span);
        b.refer(Some(item.map_or(UNKNOWN, |(_, item)| *item)), member.span, Space::Value)
    } else {
        lower(b, tokens)
    }
}

/// Lowers a sequence of expressions or statements, and returns the value of the last.
pub(super) fn lower(b: &mut Builder<'_>, tokens: &[Token<'_>]) -> ExprId {
    let mut reader = Reader { tokens, depth: 0 };
    let mut value = UNKNOWN;
    while !reader.tokens.is_empty() {
        value = reader.list(b).last().copied().unwrap_or(value);
    }
    value
}

struct Reader<'t, 's> {
    tokens: &'t [Token<'s>],
    depth: usize,
}

impl<'s> Reader<'_, 's> {
    fn peek(&self, ahead: usize) -> Token<'s> {
        self.tokens.get(ahead).copied().unwrap_or_default()
    }

    /// Skips `count` tokens, and returns the last of them.
    fn take(&mut self, count: usize) -> Token<'s> {
        let last = self.peek(count - 1);
        self.tokens = self.tokens.get(count..).unwrap_or_default();
        last
    }

    /// Reads expressions up to and including a closing bracket.
    fn list(&mut self, b: &mut Builder<'_>) -> Vec<ExprId> {
        let mut values = Vec::new();
        self.depth += 1;
        while self.depth < MAX_DEPTH && !matches!(self.peek(0).text, "" | ")" | "]" | "}") {
            values.push(self.expression(b));
            if matches!(self.peek(0).text, "," | ";") {
                self.take(1);
            }
        }
        self.take(1);
        self.depth -= 1;
        values
    }

    fn expression(&mut self, b: &mut Builder<'_>) -> ExprId {
        let mut value = UNKNOWN;
        let mut is_after_type = false;
        loop {
            let token = self.peek(0);
            let is_name = token.is_word() && !is_keyword(token.text);
            match token.text {
                "" | "," | ";" | ")" | "]" | "}" => return value,
                _ if is_name
                    && is_after_type
                    && matches!(self.peek(1).text, "=" | ";" | "")
                    && self.peek(2).text != "=" =>
                {
                    let id = b.define_at(self.take(1).span, Kind::Variable, token.span);
                    b.def(id).value = b.derive(value, Expr::Instance);
                }
                _ if is_name
                    || matches!(token.text, "(" | "{" | "[" | "struct" | "union" | "enum") =>
                {
                    let operand = self.operand(b);
                    // `a * b` is a product, unless an initial value or more declarations follow.
                    let is_declaration = self.peek(0).is_word()
                        || matches!(self.peek(2).text, "=" | ";") && token.is_word();
                    is_after_type = value == UNKNOWN && token.is_word() && is_declaration;
                    value = or(value, operand);
                }
                text => {
                    self.take(1);
                    value = if text == "?" { UNKNOWN } else { value };
                    is_after_type = is_after_type && matches!(text, "*" | "const")
                        || matches!(text, "int" | "char" | "long");
                }
            }
        }
    }

    fn operand(&mut self, b: &mut Builder<'_>) -> ExprId {
        let token = self.take(1);
        let mut value = match token.text {
            "(" | "{" | "[" => self.list(b).last().copied().unwrap_or(UNKNOWN),
            "struct" | "union" | "enum" if self.peek(0).is_word() => {
                b.refer(None, self.take(1).span, Space::Tag)
            }
            "struct" | "union" | "enum" => UNKNOWN,
            _ => b.refer(None, token.span, Space::Any),
        };
        loop {
            value = match (self.peek(0).text, self.peek(1).text) {
                (".", _) if self.peek(1).is_word() => {
                    b.refer(Some(value), self.take(2).span, Space::Value)
                }
                ("-", ">") | (":", ":") if self.peek(2).is_word() => {
                    let of =
                        if self.peek(0).text == "-" { b.derive(value, Expr::Deref) } else { value };
                    b.refer(Some(of), self.take(3).span, Space::Any)
                }
                ("(" | "[", _) => {
                    let is_call = self.take(1).text == "(";
                    let arguments = self.list(b).into();
                    b.add(if is_call {
                        Expr::Call(value, arguments)
                    } else {
                        Expr::Index(value, arguments)
                    })
                }
                _ => return value,
            };
        }
    }
}
