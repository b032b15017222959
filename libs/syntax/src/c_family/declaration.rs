//! Reads one declaration, and defines the functions, variables, fields and aliases in it.

use super::declarator::{Candidate, Declarator, Declared, Name};
use super::tokens::{ARROW, END, NUMBER, SCOPE, STRING, Tokens, WORD};
use super::types::{TypeHead, after_reference};
use super::words::{Word, is_access, is_cpp_specifier, is_extern_macro, is_in_capitals};
use super::{Kind, Place, Scanner, Scope};

/// The start of what may be a K&R function: `int name(a) int a;`. It is one if a body follows.
#[derive(Clone, Copy)]
pub(super) struct OldStyleHead {
    name: Name,
    /// The number of definitions before the parameters, which look like variables.
    num_found: usize,
}

/// The state of the declaration that is being read.
struct Declaration<'a> {
    tokens: Tokens<'a>,
    scope: Scope<'a>,
    declarator: Declarator,
    /// A type whose members are read once the declared name is known.
    pending_type: Option<TypeHead>,
    is_typedef: bool,
    is_extern: bool,
    is_friend: bool,
}

/// The index at which to go on, within the same declaration or after its end.
enum Step {
    Continue(usize),
    Done(usize),
}

impl<'a> Declaration<'a> {
    fn pick(&self, has_body: bool) -> Option<Declared> {
        let class = self.scope.container.filter(|_| self.scope.place == Place::Type);
        self.declarator.pick(self.tokens, class, has_body)
    }

    /// Returns the kind and the container of a function.
    fn function(&self, name: Name) -> (Kind, Option<&'a [u8]>) {
        match name.qualifier(self.tokens) {
            Some(qualifier) => (Kind::Method, Some(qualifier)),
            None if self.is_friend => (Kind::Function, self.scope.namespace),
            None if self.scope.place == Place::Type => (Kind::Method, self.scope.container),
            None => (Kind::Function, self.scope.container),
        }
    }
}

impl<'a> Scanner<'a> {
    /// Reads the declaration at `start`. Always advances, unless it is at the end of `tokens`.
    pub(super) fn declaration(
        &mut self,
        tokens: Tokens<'a>,
        start: usize,
        scope: Scope<'a>,
        old_style: &mut Option<OldStyleHead>,
    ) -> usize {
        let mut state = Declaration {
            tokens,
            scope,
            declarator: Declarator::default(),
            pending_type: None,
            is_typedef: false,
            is_extern: false,
            is_friend: false,
        };
        let mut at = start;
        loop {
            if tokens.kind(at) == WORD
                && let Some(name) = old_style_name(&state, at)
            {
                *old_style = Some(OldStyleHead { name, num_found: self.found.len() });
            }
            match self.step(&mut state, at) {
                Step::Continue(next) => at = next,
                Step::Done(next) => {
                    self.finish_type(&mut state, None);
                    old_style.take_if(|_| tokens.kind_before(next) != b';');
                    return next.max(start + 1);
                }
            }
        }
    }

    pub(super) fn old_style_function(
        &mut self,
        tokens: Tokens<'a>,
        head: OldStyleHead,
        open: usize,
        scope: Scope<'a>,
    ) -> usize {
        self.found.truncate(head.num_found);
        self.function(tokens, head.name, (Kind::Function, scope.container), open, scope)
    }

    fn step(&mut self, state: &mut Declaration<'a>, at: usize) -> Step {
        let (tokens, declarator) = (state.tokens, &mut state.declarator);
        match tokens.kind(at) {
            WORD => return self.word(state, at),
            SCOPE | b'~' if tokens.kind(at + 1) == WORD => return self.name(state, at),
            b';' | b',' | b'=' | END => return self.end_declarator(state, at),
            b'{' => return self.braces(state, at),
            b':' => return self.colon(state, at),
            ARROW if declarator.has_type || declarator.ends_with_call() => {
                return Step::Continue(tokens.find(at, b"{;="));
            }
            // After parameters, `&` qualifies a method.
            b'&' if declarator.ends_with_call() => {}
            b'*' | b'&' if declarator.has_type || !declarator.candidates.is_empty() => {
                declarator.note_type();
            }
            b'(' if !declarator.candidates.last().is_some_and(|last| last.is_certain) => {
                declarator.candidates.extend(Candidate::read_nested(tokens, at));
            }
            b'(' | b'[' | b'<' | STRING | SCOPE => {}
            b'@' | b'-' | b'+' => return Step::Done(at),
            _ => return Step::Done(at + 1),
        }
        Step::Continue(tokens.after(at))
    }

    fn word(&mut self, state: &mut Declaration<'a>, at: usize) -> Step {
        let (tokens, word) = (state.tokens, state.tokens.text(at));
        match tokens.word(at) {
            Some(Word::Type) => state.declarator.note_type(),
            Some(Word::TypeOf) => {
                state.declarator.note_type();
                return Step::Continue(tokens.skip(at + 1, b'('));
            }
            Some(Word::Tag) => return self.tag(state, at),
            Some(Word::Specifier) => {
                state.is_typedef |= word == b"typedef";
                state.is_extern |= word == b"extern";
                // Names before a specifier are macros, except in the rare `T static name`.
                if !tokens.is_name(at + 1) || !b";=[".contains(&tokens.kind(at + 2)) {
                    state.declarator.candidates.clear();
                }
            }
            Some(Word::Attribute) => return Step::Continue(tokens.skip(at + 1, b'(')),
            Some(Word::Statement) => return Step::Done(tokens.find(at, b";{")),
            Some(Word::Name) => {
                return self.cpp_keyword(state, at).unwrap_or_else(|| self.name(state, at));
            }
            Some(Word::Qualifier) | None => {}
        }
        Step::Continue(at + 1)
    }

    /// Handles the words that only C++ reserves. Returns `None` if the word is an identifier.
    fn cpp_keyword(&mut self, state: &mut Declaration<'a>, at: usize) -> Option<Step> {
        let (tokens, scope, next) = (state.tokens, state.scope, state.tokens.kind(at + 1));
        let is_before_name = matches!(next, WORD | SCOPE | b'~');
        let is_first = !state.declarator.has_type;
        Some(match tokens.text(at) {
            b"class" if is_before_name || next == b'{' || tokens.kind(at + 2) == b'[' => {
                self.tag(state, at)
            }
            b"namespace" => Step::Done(self.namespace(tokens, at + 1, scope)?),
            b"using" if is_before_name => Step::Done(self.alias(tokens, at + 1, Kind::Type, scope)),
            b"concept" if next == WORD && tokens.kind(at + 2) == b'=' => {
                Step::Done(self.alias(tokens, at + 1, Kind::Trait, scope))
            }
            b"template" if next == b'<' => {
                state.declarator = Declarator::default();
                Step::Continue(tokens.after(at + 1))
            }
            // An explicit instantiation defines no new name.
            b"template" if is_before_name && is_first => Step::Done(tokens.find(at, b";{")),
            b"requires" if is_before_name || next == b'(' => {
                Step::Continue(after_constraint(tokens, at + 1))
            }
            b"catch" if next == b'(' && is_first => Step::Done(tokens.after(at + 1)),
            b"override" | b"final" if state.declarator.ends_with_call() => Step::Continue(at + 1),
            b"explicit" if next == b'(' && is_first => Step::Continue(tokens.after(at + 1)),
            word if is_before_name && is_cpp_specifier(word) => {
                state.is_friend |= word == b"friend";
                Step::Continue(at + 1)
            }
            _ => return None,
        })
    }

    fn name(&mut self, state: &mut Declaration<'a>, at: usize) -> Step {
        let tokens = state.tokens;
        if let Some(head) = TypeHead::read_macro(tokens, at) {
            return self.begin_type(state, head);
        }
        let (candidate, end) = Candidate::read(tokens, at);
        state.declarator.candidates.push(candidate);
        state.is_extern |= is_extern_macro(tokens.text(at));
        // A macro may wrap members, as in `struct_group(name, int a; int b;)`.
        if let Some(open) = candidate.call
            && state.scope.place == Place::Type
            && tokens.kind(end - 2) == b';'
        {
            self.block(tokens, open, state.scope.enter(Place::Type, None));
        }
        Step::Continue(end)
    }

    fn tag(&mut self, state: &mut Declaration<'a>, at: usize) -> Step {
        if let Some(head) = TypeHead::read(state.tokens, at) {
            return self.begin_type(state, head);
        }
        state.declarator.note_type();
        Step::Continue(after_reference(state.tokens, at))
    }

    fn begin_type(&mut self, state: &mut Declaration<'a>, head: TypeHead) -> Step {
        let (tokens, end) = (state.tokens, state.tokens.after(head.open));
        self.finish_type(state, None);
        state.pending_type = Some(head);
        state.declarator.note_type();
        if tokens.opens(head.open, b'{') { Step::Continue(end) } else { Step::Done(end) }
    }

    fn finish_type(&mut self, state: &mut Declaration<'a>, declared: Option<Name>) {
        if let Some(head) = state.pending_type.take() {
            // Enumerators are not members of a variable.
            let declared = declared.filter(|_| state.is_typedef || head.kind != Kind::Enum);
            let declared = declared.map(|name| state.tokens.text(name.first));
            self.type_definition(state.tokens, head, declared, state.scope);
        }
    }

    /// Handles the colon of a label, a constructor's initialisers or a bit field.
    fn colon(&mut self, state: &mut Declaration<'a>, at: usize) -> Step {
        let tokens = state.tokens;
        if tokens.kind(at + 1) == NUMBER {
            return self.end_declarator(state, at);
        }
        if is_access(tokens.text(at.wrapping_sub(1))) {
            return Step::Done(at + 1);
        }
        if !state.declarator.candidates.iter().any(|one| one.call.is_some()) {
            let is_label = !state.declarator.has_type && state.declarator.candidates.len() < 2;
            return if is_label { Step::Done(at + 1) } else { self.end_declarator(state, at) };
        }
        let mut end = tokens.find(at, b"{;");
        while tokens.kind(end) == b'{' && b",{.".contains(&tokens.kind(tokens.after(end))) {
            end = tokens.find(tokens.after(end), b"{;");
        }
        Step::Continue(end)
    }

    /// Handles a function's body, an initialiser, or a block such as `extern "C" {`.
    fn braces(&mut self, state: &mut Declaration<'a>, open: usize) -> Step {
        let (tokens, scope) = (state.tokens, state.scope);
        let (name, function) = match state.pick(true) {
            Some(Declared::Function(name)) => (name, state.function(name)),
            Some(Declared::Call(name, arguments)) => match defined_by(tokens, name, arguments) {
                Some(name) => (name, state.function(name)),
                None => return Step::Done(open),
            },
            Some(Declared::Object(_)) if b";,".contains(&tokens.kind(tokens.after(open))) => {
                return self.end_declarator(state, open);
            }
            _ if tokens.kind_before(open) == b')' => return Step::Done(open),
            _ => return Step::Done(self.block(tokens, open, scope.enter(scope.place, None))),
        };
        Step::Done(self.function(tokens, name, function, open, scope))
    }

    pub(super) fn function(
        &mut self,
        tokens: Tokens<'a>,
        name: Name,
        (kind, container): (Kind, Option<&[u8]>),
        open: usize,
        scope: Scope<'a>,
    ) -> usize {
        let (range, text) = (name.range(tokens), self.text);
        let inner = scope.enter(Place::Function, text.get(range.clone()));
        self.define(kind, range, container, tokens.end_before(tokens.after(open)));
        self.block(tokens, open, inner)
    }

    /// Defines the name of a declarator that has no body, and skips its initialiser.
    fn end_declarator(&mut self, state: &mut Declaration<'a>, at: usize) -> Step {
        let (tokens, scope) = (state.tokens, state.scope);
        let end = after_initialiser(tokens, at);
        let next = end + usize::from(matches!(tokens.kind(end), b';' | b','));
        let is_plausible = || state.declarator.has_type || ends_like_declaration(tokens, at);
        let declared = state.pick(false).filter(|_| is_plausible());
        let (name, is_function) = match declared {
            Some(Declared::Object(name)) => (name, false),
            Some(Declared::Function(name)) => (name, true),
            // A bit field may have no name.
            None if tokens.kind(at) == b':' && tokens.kind(end) == b',' => {
                state.declarator.note_type();
                return Step::Continue(next);
            }
            Some(Declared::Call(..)) | None => return Step::Done(next),
        };
        self.finish_type(state, Some(name));
        let (qualifier, has_value) = (name.qualifier(tokens), end > at);
        let kind = match (scope.place, is_function) {
            _ if state.is_typedef => Some(Kind::Type),
            _ if state.is_friend => None,
            (Place::Function, _) => None,
            (Place::Type, true) => Some(Kind::Method),
            (Place::Type, false) => Some(Kind::Field),
            // A prototype is not a definition, but `= default` is.
            (Place::Namespace, true) => has_value.then(|| state.function(name).0),
            _ if state.is_extern && !has_value => None,
            _ => Some(if qualifier.is_some() { Kind::Field } else { Kind::Variable }),
        };
        if let Some(kind) = kind {
            let container = qualifier.or(scope.container);
            self.define(kind, name.range(tokens), container, tokens.end_before(next));
        }
        state.declarator.note_type();
        if tokens.kind(end) == b',' { Step::Continue(next) } else { Step::Done(next) }
    }
}

/// Returns the function's name if the token before `at` ends a list of untyped parameters.
fn old_style_name(state: &Declaration<'_>, at: usize) -> Option<Name> {
    let (tokens, last) = (state.tokens, state.declarator.candidates.last()?);
    let open = last.call.filter(|open| tokens.after(*open) == at)?;
    let is_untyped = |at: usize| tokens.kind(at) == if (at - open) % 2 == 1 { WORD } else { b',' };
    (state.scope.place == Place::Namespace && at > open + 2 && (open + 1..at - 1).all(is_untyped))
        .then_some(last.name)
}

/// Returns the function that a call with a body defines. If the call is of a macro, an argument
/// has the name: `SYSCALL_DEFINE1(name, int, a)` or `TEST(Suite, Name)`.
fn defined_by(tokens: Tokens<'_>, callee: Name, open: usize) -> Option<Name> {
    let (word, first) = (tokens.text(callee.first), open + 1);
    let is_argument = |at: usize| tokens.is_name(at) && b",)".contains(&tokens.kind(at + 1));
    if !is_in_capitals(word) || !is_argument(first) {
        return (tokens.kind(first) != STRING).then_some(callee);
    }
    let is_test = word.windows(4).any(|part| part == b"TEST") && tokens.kind(first + 1) == b',';
    Some(if is_test && is_argument(first + 2) {
        Name::qualified(first, first + 2)
    } else {
        Name::simple(first)
    })
}

/// Checks what follows a first declarator that has only names. Headers also contain assembly code
/// such as `add r1, r2, r3`, which has no semicolon.
fn ends_like_declaration(tokens: Tokens<'_>, mut at: usize) -> bool {
    while tokens.kind(at) == b',' && tokens.kind(at + 1) == WORD {
        at += 2;
    }
    let next = tokens.kind(at + usize::from(tokens.kind(at) == b','));
    b";=:[{*&(".contains(&next)
}

/// Returns the index of the comma or semicolon after an initialiser. If the semicolon is missing,
/// returns the start of the next declaration.
fn after_initialiser(tokens: Tokens<'_>, mut at: usize) -> usize {
    loop {
        let is_end = match tokens.kind(at) {
            b',' | b';' | END => true,
            WORD if tokens.kind_before(at) == b'}' => tokens.starts_line(at),
            WORD => {
                matches!(tokens.kind_before(at), WORD | NUMBER | STRING | b')')
                    && matches!(tokens.word(at), Some(Word::Type | Word::Tag | Word::Specifier))
                    && tokens.starts_line(at)
            }
            _ => false,
        };
        if is_end {
            return at;
        }
        at = tokens.after(at);
    }
}

/// Returns the index after the constraint of a `requires` clause.
fn after_constraint(tokens: Tokens<'_>, mut at: usize) -> usize {
    loop {
        at = match tokens.kind(at) {
            WORD if tokens.text(at) == b"requires" => tokens.skip(tokens.skip(at + 1, b'('), b'{'),
            WORD | SCOPE => Name::read(tokens, at).1,
            b'(' => tokens.after(at),
            _ => return at,
        };
        if !matches!((tokens.kind(at), tokens.kind(at + 1)), (b'&', b'&') | (b'|', b'|')) {
            return at;
        }
        at += 2;
    }
}
