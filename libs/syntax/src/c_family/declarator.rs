//! Picks the declared name from among the types, macros and attributes around it.

use std::ops::Range;

use super::tokens::{ARROW, END, NUMBER, OPERATOR, SCOPE, STRING, Tokens, WORD};
use super::words::{Word, is_in_capitals, is_like_macro};

/// The most tokens between `operator` and its parameters, as in `operator const a::B &()`.
const MAX_OPERATOR_TOKENS: usize = 12;

/// The most parentheses around a declared name.
const MAX_PARENTHESES: usize = 8;

/// A possibly qualified name, as token indexes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Name {
    /// The first token of the unqualified name. Only operators and destructors have several.
    pub first: usize,
    last: usize,
    /// The innermost qualifier: `B` in `a::B<T>::c`.
    qualifier: Option<usize>,
}

impl Name {
    pub(super) fn simple(at: usize) -> Self {
        Self { first: at, last: at, qualifier: None }
    }

    pub(super) fn qualified(qualifier: usize, at: usize) -> Self {
        Self { qualifier: Some(qualifier), ..Self::simple(at) }
    }

    /// Reads a name from a word, `::` or `~`. Also returns the index after it.
    pub(super) fn read(tokens: Tokens<'_>, start: usize) -> (Self, usize) {
        let mut at = start + usize::from(tokens.kind(start) == SCOPE);
        let mut qualifier = None;
        loop {
            let last = match tokens.kind(at) {
                b'~' if tokens.kind(at + 1) == WORD => at + 1,
                WORD if tokens.text(at) == b"operator" => operator_end(tokens, at).unwrap_or(at),
                _ => at,
            };
            let end = tokens.skip(tokens.after(last), b'<');
            if tokens.kind(end) != SCOPE || !matches!(tokens.kind(end + 1), WORD | b'~') {
                return (Self { first: at, last, qualifier }, end);
            }
            qualifier = Some(at);
            at = end + 1;
            at += usize::from(tokens.text(at) == b"template");
        }
    }

    pub(super) fn range(self, tokens: Tokens<'_>) -> Range<usize> {
        tokens.range(self.first).start..tokens.range(self.last).end
    }

    pub(super) fn qualifier(self, tokens: Tokens<'_>) -> Option<&[u8]> {
        self.qualifier.map(|at| tokens.text(at))
    }

    /// Checks whether this is a constructor, destructor or operator, which needs no return type.
    fn is_special(self, tokens: Tokens<'_>, class: Option<&[u8]>) -> bool {
        self.last > self.first || self.qualifier(tokens).or(class) == Some(tokens.text(self.first))
    }
}

/// Returns the last token of an operator's name, or `None` if `operator` is an identifier.
fn operator_end(tokens: Tokens<'_>, at: usize) -> Option<usize> {
    if tokens.kind(at + 1) == b'(' {
        return (tokens.kind(at + 2) == b')' && tokens.kind(at + 3) == b'(').then_some(at + 2);
    }
    let is_end = |at: &usize| matches!(tokens.kind(*at), b'(' | b';' | b'{');
    let open = tokens.walk(at + 1).take(MAX_OPERATOR_TOKENS).find(is_end)?;
    (tokens.kind(open) == b'(').then_some(open - 1)
}

/// What the contents of parentheses look like.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Arguments {
    /// Expressions, as in `(1, "a")`.
    Values,
    /// Names that could be types or values, as in `(a, b)`.
    Unclear,
    /// Parameters, as in `()` or `(int a)`.
    Parameters,
}

impl Arguments {
    pub(super) fn of(tokens: Tokens<'_>, open: usize) -> Self {
        let tokens = tokens.inside(open);
        if tokens.kind(open + 1) == END {
            return Self::Parameters;
        }
        for at in tokens.walk(open + 1) {
            let next = tokens.kind(tokens.after(at));
            match (tokens.kind(at), next) {
                (WORD, _) => match tokens.text(at) {
                    b"true" | b"false" | b"nullptr" | b"NULL" | b"new" | b"sizeof" => {
                        return Self::Values;
                    }
                    _ if next == WORD || !tokens.is_name(at) => return Self::Parameters,
                    _ => {}
                },
                (b'&' | b'*', _) if at == open + 1 => return Self::Values,
                (b'&' | b'*', _) | (b'.', b'.') | (b'<', WORD) => return Self::Parameters,
                (NUMBER | STRING | ARROW | OPERATOR | b'.' | b'!' | b'-' | b'+' | b'|', _) => {
                    return Self::Values;
                }
                _ => {}
            }
        }
        Self::Unclear
    }
}

/// A name in a declaration, which could be the declared one.
#[derive(Debug, Clone, Copy)]
pub(super) struct Candidate {
    pub name: Name,
    /// The index of the parenthesis that directly follows the name.
    pub call: Option<usize>,
    /// Whether the syntax leaves no doubt, as in `name[2]` or `(*name)`.
    pub is_certain: bool,
}

impl Candidate {
    /// Reads the name at `at` and any arguments. Also returns the index after them.
    pub(super) fn read(tokens: Tokens<'_>, at: usize) -> (Self, usize) {
        let (name, end) = Name::read(tokens, at);
        let is_call = tokens.opens(end, b'(') && !is_nested_declarator(tokens, end);
        let is_array = tokens.kind(end) == b'[' && tokens.kind(end + 1) != b'[';
        let candidate = Self { name, call: is_call.then_some(end), is_certain: is_array };
        (candidate, if is_call { tokens.after(end) } else { end })
    }

    /// Reads the name inside `(*name)`, `(name)` or `(*name(int a))`.
    pub(super) fn read_nested(mut tokens: Tokens<'_>, mut open: usize) -> Option<Self> {
        let (after, mut is_pointer) = (tokens.after(open), false);
        let outer_call = tokens.opens(after, b'(').then_some(after);
        for _ in 0..MAX_PARENTHESES {
            tokens = tokens.inside(open);
            let (mut at, mut last) = (open + 1, None::<Self>);
            while !matches!(tokens.kind(at), b'(' | b'[' | END) {
                at = match (tokens.kind(at), tokens.word(at)) {
                    (_, Some(Word::Name)) => {
                        let (candidate, end) = Self::read(tokens, at);
                        last = Some(candidate);
                        end
                    }
                    (_, Some(Word::Attribute)) => tokens.skip(at + 1, b'('),
                    (b'*' | b'&' | b'^', _) => {
                        (last, is_pointer) = (None, true);
                        at + 1
                    }
                    _ => at + 1,
                };
            }
            if tokens.kind(at) != b'(' {
                let last = last?;
                let call = last.call.or(outer_call.filter(|_| !is_pointer));
                return Some(Self { call, is_certain: true, ..last });
            }
            open = at;
        }
        None
    }

    /// Ranks a call by how likely it is to be the declared function rather than an annotation.
    fn likelihood(self, tokens: Tokens<'_>, class: Option<&[u8]>) -> Option<Likelihood> {
        let arguments = Arguments::of(tokens, self.call?);
        let is_macro = is_like_macro(tokens.text(self.name.first))
            && self.name.qualifier.is_none()
            && !self.name.is_special(tokens, class);
        Some(match (arguments, is_macro) {
            (Arguments::Values, true) => Likelihood::Annotation,
            (Arguments::Values, false) => Likelihood::Initialiser,
            (Arguments::Unclear, true) => Likelihood::Macro,
            (Arguments::Parameters, true) => Likelihood::Probable,
            (_, false) => Likelihood::Function,
        })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likelihood {
    /// `ALIGNED(8)`
    Annotation,
    /// `name(8)`
    Initialiser,
    /// `GUARDED_BY(lock)`
    Macro,
    /// `__name(int a)`
    Probable,
    /// `name(a)`
    Function,
}

/// Checks whether the parentheses enclose a declared name, as in `T (*name)(int)`, rather than the
/// arguments of the word before them.
fn is_nested_declarator(tokens: Tokens<'_>, open: usize) -> bool {
    let after = tokens.after(open);
    let is_pointer = matches!(tokens.kind(open + 1), b'*' | b'^' | b'&');
    match tokens.kind(after) {
        // In `MACRO(type) (*name)(int)`, the second group has the name.
        b'(' => is_pointer || tokens.kind(tokens.after(after)) != b'(',
        // A macro may add a prefix to the name of an array: `PREFIX(name)[2]`.
        b'[' => is_pointer || after == open + 3 && tokens.kind(after + 1) != b'[',
        _ => false,
    }
}

/// The declared name and what it denotes.
#[derive(Debug, Clone, Copy)]
pub(super) enum Declared {
    /// A variable, field or type alias.
    Object(Name),
    Function(Name),
    /// A call without a return type, and its parenthesis. It is a macro, or a function in old C.
    Call(Name, usize),
}

/// The names in one declarator.
#[derive(Default)]
pub(super) struct Declarator {
    /// The names since the last token that is certainly part of the type.
    pub candidates: Vec<Candidate>,
    /// Whether a type precedes the candidates. Otherwise the first of them is the type.
    pub has_type: bool,
}

impl Declarator {
    /// Notes a token that is part of the type, so that no earlier name is the declared one.
    pub(super) fn note_type(&mut self) {
        self.candidates.clear();
        self.has_type = true;
    }

    pub(super) fn ends_with_call(&self) -> bool {
        self.candidates.last().is_some_and(|last| last.call.is_some())
    }

    /// Picks the declared name. `class` is the name of the enclosing class.
    pub(super) fn pick(
        &self,
        tokens: Tokens<'_>,
        class: Option<&[u8]>,
        has_body: bool,
    ) -> Option<Declared> {
        let is_special =
            |one: &&Candidate| one.call.is_some() && one.name.is_special(tokens, class);
        if let Some(special) = self.candidates.iter().find(is_special) {
            return Some(Declared::Function(special.name));
        }
        let candidates = match self.candidates.as_slice() {
            all if self.has_type => all,
            [only] => return only.call.map(|open| Declared::Call(only.name, open)),
            all => all.get(1..)?,
        };
        if let Some(one) = candidates.iter().find(|one| one.is_certain) {
            let is_function = one.call.is_some();
            return Some(if is_function { Declared::Function } else { Declared::Object }(one.name));
        }
        let ranked =
            candidates.iter().enumerate().rev().filter_map(|(index, one)| {
                Some((index, one.call?, one.likelihood(tokens, class)?))
            });
        let object = |candidates| pick_object(tokens, candidates);
        let Some((index, open, likelihood)) = ranked.max_by_key(|(.., likelihood)| *likelihood)
        else {
            return object(candidates).map(Declared::Object);
        };
        let name = candidates[index].name;
        let is_in_capitals = is_in_capitals(tokens.text(name.first));
        let before = object(&candidates[..index]).filter(|name| !is_annotation(tokens, *name));
        Some(match (likelihood, before) {
            // Headers for old compilers wrap parameters in a macro: `int name OF((int a))`.
            (_, Some(before)) if is_in_capitals && wraps_parameters(tokens, open) => {
                Declared::Function(before)
            }
            (Likelihood::Function, _) => Declared::Function(name),
            (Likelihood::Probable, _) if !is_in_capitals || tokens.kind(open + 1) != b')' => {
                Declared::Function(name)
            }
            (Likelihood::Initialiser, _) if !has_body => Declared::Object(name),
            (_, Some(before)) if !has_body => Declared::Object(before),
            (Likelihood::Annotation, _) if !has_body => Declared::Object(object(candidates)?),
            (Likelihood::Macro, _) if !has_body && object(&candidates[index..]).is_some() => {
                Declared::Object(object(candidates).filter(|name| !is_annotation(tokens, *name))?)
            }
            (Likelihood::Macro, _) if is_in_capitals && !self.has_type => {
                Declared::Call(name, open)
            }
            _ => Declared::Function(name),
        })
    }
}

fn wraps_parameters(tokens: Tokens<'_>, open: usize) -> bool {
    tokens.opens(open + 1, b'(') && Arguments::of(tokens, open + 1) == Arguments::Parameters
}

fn is_annotation(tokens: Tokens<'_>, name: Name) -> bool {
    let word = tokens.text(name.first);
    is_like_macro(word) && !word.ends_with(b"_")
}

/// Picks the last name without arguments, unless it looks like an annotation of the name before it.
fn pick_object(tokens: Tokens<'_>, candidates: &[Candidate]) -> Option<Name> {
    let names = candidates.iter().filter(|one| one.call.is_none()).map(|one| one.name);
    names.reduce(|name, next| {
        let (word, next_word) = (tokens.text(name.first), tokens.text(next.first));
        let is_type = word.ends_with(b"_t") || word == b"bool" || is_like_macro(word);
        let is_annotation = next_word.starts_with(b"__") && !word.starts_with(b"_")
            || is_like_macro(next_word) && next_word.contains(&b'_') && !is_type;
        if is_annotation && next.qualifier.is_none() { name } else { next }
    })
}
