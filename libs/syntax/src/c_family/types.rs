//! Reads the definitions of classes, structures, unions and enumerations.

use super::declarator::{Arguments, Name};
use super::tokens::{END, SCOPE, Tokens, WORD};
use super::words::{Word, is_like_macro};
use super::{Kind, Place, Scanner, Scope};

/// The part of a type's definition that precedes its body.
#[derive(Clone, Copy)]
pub(super) struct TypeHead {
    pub kind: Kind,
    pub name: Option<Name>,
    /// The index of the opening brace.
    pub open: usize,
}

impl TypeHead {
    /// Reads from `struct`, `union`, `enum` or `class`. Returns `None` if no body follows.
    pub(super) fn read(tokens: Tokens<'_>, keyword: usize) -> Option<Self> {
        let kind = match tokens.text(keyword) {
            b"struct" => Kind::Struct,
            b"union" => Kind::Union,
            b"enum" => Kind::Enum,
            _ => Kind::Class,
        };
        let (mut at, mut name) = (after_keyword(tokens, keyword), None::<Name>);
        // A call after the name could also make this a function that returns the type.
        let mut ends_with_call = false;
        loop {
            at = match (tokens.kind(at), tokens.word(at)) {
                (b'{', _) => return (!ends_with_call).then_some(Self { kind, name, open: at }),
                (b':', _) => return Some(Self { kind, name, open: after_bases(tokens, at)? }),
                (b'[', _) if tokens.kind(at + 1) == b'[' => tokens.after(at),
                (_, Some(Word::Attribute | Word::Qualifier)) => tokens.skip(at + 1, b'('),
                (_, Some(Word::Name)) if tokens.opens(at + 1, b'(') => {
                    let is_function = Arguments::of(tokens, at + 1) == Arguments::Parameters;
                    if is_function || !is_like_macro(tokens.text(at)) {
                        return None;
                    }
                    ends_with_call = name.is_some();
                    tokens.after(at + 1)
                }
                (_, Some(Word::Name)) if at == keyword + 1 || tokens.text(at) != b"class" => {
                    let (next, end) = Name::read(tokens, at);
                    let word = tokens.text(next.first);
                    let is_annotation = name.is_some_and(|name| {
                        word == b"final"
                            || is_like_macro(word) && !is_like_macro(tokens.text(name.first))
                            || word.ends_with(b"_FINAL")
                    });
                    if !is_annotation {
                        (name, ends_with_call) = (Some(next), false);
                    }
                    end
                }
                _ => return None,
            };
        }
    }

    /// Reads Apple's `NS_ENUM(Type, Name) {` and the macros like it.
    pub(super) fn read_macro(tokens: Tokens<'_>, at: usize) -> Option<Self> {
        let word = tokens.text(at);
        let suffix = word.strip_prefix(b"NS_").or_else(|| word.strip_prefix(b"CF_"))?;
        let open = tokens.skip(at + 1, b'(');
        let is_enum = matches!(suffix, b"ENUM" | b"OPTIONS" | b"CLOSED_ENUM" | b"ERROR_ENUM");
        (is_enum && open > at + 1 && tokens.kind(open) == b'{').then(|| {
            let name = (tokens.kind(open - 3) == b',').then(|| Name::simple(open - 2));
            Self { kind: Kind::Enum, name, open }
        })
    }
}

/// Returns the index after a reference to a type, such as `struct point`.
pub(super) fn after_reference(tokens: Tokens<'_>, keyword: usize) -> usize {
    let mut at = after_keyword(tokens, keyword);
    while matches!(tokens.word(at), Some(Word::Attribute | Word::Qualifier)) {
        at = tokens.skip(at + 1, b'(');
    }
    // `class EXPORT Name;` declares a class, whereas `struct NAME name;` defines a variable.
    if tokens.text(keyword) == b"class" && is_like_macro(tokens.text(at)) {
        let next = tokens.skip(at + 1, b'(');
        at = if tokens.is_name(next) { next } else { at };
    }
    if tokens.is_name(at) || tokens.kind(at) == SCOPE { Name::read(tokens, at).1 } else { at }
}

fn after_keyword(tokens: Tokens<'_>, at: usize) -> usize {
    let is_scoped = tokens.text(at) == b"enum"
        && matches!(tokens.text(at + 1), b"class" | b"struct")
        && matches!(tokens.kind(at + 2), WORD | b'[');
    at + 1 + usize::from(is_scoped)
}

/// Returns the index of the brace after the base classes or the underlying type.
fn after_bases(tokens: Tokens<'_>, colon: usize) -> Option<usize> {
    let end = tokens.walk(colon).find(|at| {
        matches!(tokens.kind(*at), b'{' | b';')
            || matches!(tokens.text(*at), b"struct" | b"union" | b"enum" | b"class")
    })?;
    (tokens.kind(end) == b'{').then_some(end)
}

impl<'a> Scanner<'a> {
    /// Defines a type and its members. The members of an anonymous type belong to `declared`,
    /// which is the alias or the variable that is declared with it.
    pub(super) fn type_definition(
        &mut self,
        tokens: Tokens<'a>,
        head: TypeHead,
        declared: Option<&'a [u8]>,
        scope: Scope<'a>,
    ) {
        if let Some(name) = head.name {
            let container = name.qualifier(tokens).or(scope.container);
            let end = tokens.end_before(tokens.after(head.open));
            self.define(head.kind, name.range(tokens), container, end);
        }
        let name = head.name.map(|name| tokens.text(name.first)).or(declared);
        let inner = scope.enter(Place::Type, name);
        if head.kind == Kind::Enum {
            self.enumerators(tokens.inside(head.open), head.open + 1, inner);
        } else {
            self.block(tokens, head.open, inner);
        }
    }

    fn enumerators(&mut self, tokens: Tokens<'a>, mut at: usize, scope: Scope<'a>) {
        while tokens.kind(at) != END {
            if !tokens.is_name(at) || tokens.kind(at + 1) == b'(' {
                at = tokens.after(at);
                continue;
            }
            // A word on the next line follows a macro that expands to enumerators.
            let is_alone = tokens.is_name(at + 1) && tokens.starts_line(at + 1);
            let end = if is_alone { at + 1 } else { tokens.find(at, b",") };
            self.define(Kind::Variant, tokens.range(at), scope.container, tokens.end_before(end));
            at = end;
        }
    }
}
