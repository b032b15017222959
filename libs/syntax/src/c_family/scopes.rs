//! Reads sequences of declarations: files, namespaces and the bodies of functions.

use super::declaration::OldStyleHead;
use super::objective_c::Section;
use super::tokens::{END, SCOPE, Tokens, WORD};
use super::types::TypeHead;
use super::words::Word;
use super::{Kind, MAX_DEPTH, Place, Scanner, Scope};

impl<'a> Scanner<'a> {
    /// Reads the declarations from `at` to the end of `tokens`.
    pub(super) fn declarations(&mut self, tokens: Tokens<'a>, mut at: usize, scope: Scope<'a>) {
        if scope.depth > MAX_DEPTH {
            return;
        }
        let mut section: Option<Section<'a>> = None;
        let mut old_style: Option<OldStyleHead> = None;
        loop {
            at = match tokens.kind(at) {
                END => return,
                b'@' => self.objective_c_directive(tokens, at + 1, scope, &mut section),
                b'-' | b'+' => self.objective_c_method(tokens, at + 1, scope, section.as_ref()),
                b'{' => match old_style.take() {
                    Some(head) => self.old_style_function(tokens, head, at, scope),
                    None => self.block(tokens, at, scope.enter(Place::Function, None)),
                },
                _ => self.declaration(tokens, at, scope, &mut old_style),
            };
        }
    }

    /// Reads the braces at `open`, whose contents are in `scope`. If the brace is never closed,
    /// its contents are left to the enclosing scope.
    pub(super) fn block(&mut self, tokens: Tokens<'a>, open: usize, scope: Scope<'a>) -> usize {
        match scope.place {
            Place::Function => self.local_types(tokens.inside(open), open + 1, scope),
            _ => self.declarations(tokens.inside(open), open + 1, scope),
        }
        tokens.after(open)
    }

    /// Reads the types that a function defines, and skips everything else.
    fn local_types(&mut self, tokens: Tokens<'a>, mut at: usize, scope: Scope<'a>) {
        while scope.depth <= MAX_DEPTH && tokens.kind(at) != END {
            let defines_type = tokens.kind(at) == WORD
                && match tokens.text(at) {
                    b"typedef" => true,
                    b"using" => tokens.kind(at + 2) == b'=',
                    b"struct" | b"union" | b"enum" | b"class" => {
                        may_begin_type(tokens, at) && TypeHead::read(tokens, at).is_some()
                    }
                    _ => false,
                };
            at = if defines_type { self.declaration(tokens, at, scope, &mut None) } else { at + 1 };
        }
    }

    /// Reads what follows `namespace`. Returns `None` if that word is an identifier.
    pub(super) fn namespace(
        &mut self,
        tokens: Tokens<'a>,
        at: usize,
        scope: Scope<'a>,
    ) -> Option<usize> {
        let is_in_head = |at: &usize| {
            matches!(tokens.kind(*at), WORD | SCOPE | b'(' | b'[')
                && tokens.text(*at) != b"namespace"
        };
        let open = tokens.walk(at).find(|at| !is_in_head(at))?;
        if tokens.kind(open) == b'=' && tokens.is_name(at) {
            return Some(self.alias(tokens, at, Kind::Module, scope));
        }
        if tokens.kind(open) != b'{' || tokens.kind(at) == b'(' {
            return None;
        }
        let (end, mut inner) = (tokens.end_before(tokens.after(open)), scope);
        let mut expects_name = true;
        for part in tokens.walk(at).take_while(|part| *part < open) {
            if expects_name && tokens.is_name(part) && tokens.kind(part + 1) != b'(' {
                self.define(Kind::Module, tokens.range(part), inner.container, end);
                inner = inner.enter(Place::Namespace, Some(tokens.text(part)));
                expects_name = false;
            }
            expects_name |= tokens.kind(part) == SCOPE;
        }
        Some(self.block(tokens, open, inner.enter(Place::Namespace, None)))
    }

    /// Reads `Name = …;` after `using`, `namespace` or `concept`. Without `=`, it defines nothing.
    pub(super) fn alias(
        &mut self,
        tokens: Tokens<'a>,
        name: usize,
        kind: Kind,
        scope: Scope<'a>,
    ) -> usize {
        let equals = tokens.find(name, b"=;");
        let end = tokens.find(equals, b";") + 1;
        if tokens.kind(equals) == b'=' && tokens.kind(name + 1) != SCOPE {
            self.define(kind, tokens.range(name), scope.container, tokens.end_before(end));
            if tokens.word(equals + 1) == Some(Word::Tag)
                && let Some(head) = TypeHead::read(tokens, equals + 1)
            {
                self.type_definition(tokens, head, Some(tokens.text(name)), scope);
            }
        }
        end
    }
}

/// Checks that the word at `at` follows the start of a statement. Looking ahead from other words,
/// such as each part of a qualified name, could take quadratic time.
fn may_begin_type(tokens: Tokens<'_>, at: usize) -> bool {
    b";{}:)".contains(&tokens.kind_before(at))
        || matches!(tokens.word(at.wrapping_sub(1)), Some(Word::Specifier | Word::Qualifier))
}
