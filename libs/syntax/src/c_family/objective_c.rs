//! Reads the classes, protocols, properties and methods of Objective-C.

use super::declarator::Name;
use super::tokens::{Tokens, WORD};
use super::{Kind, Place, Scanner, Scope};

/// An `@interface`, `@implementation` or `@protocol` whose `@end` has not been reached.
pub(super) struct Section<'a> {
    name: &'a [u8],
    /// The index of its definition, whose end is not known yet.
    definition: Option<usize>,
}

impl<'a> Scanner<'a> {
    /// Reads what follows an `@`.
    pub(super) fn objective_c_directive(
        &mut self,
        tokens: Tokens<'a>,
        at: usize,
        scope: Scope<'a>,
        section: &mut Option<Section<'a>>,
    ) -> usize {
        let is_forward = matches!(tokens.kind(at + 2), b';' | b',');
        match tokens.text(at) {
            b"interface" | b"implementation" | b"protocol" if !is_forward => {
                self.section(tokens, at, scope, section)
            }
            b"end" => {
                let index = section.take().and_then(|section| section.definition);
                if let Some(definition) = index.and_then(|index| self.found.get_mut(index)) {
                    definition.whole_end = tokens.range(at).end;
                }
                at + 1
            }
            b"property" => {
                let inner = scope.enter(Place::Type, section.as_ref().map(|section| section.name));
                self.declaration(tokens, tokens.skip(at + 1, b'('), inner, &mut None)
            }
            b"class" | b"protocol" | b"synthesize" | b"dynamic" | b"import" => {
                tokens.find(at, b";@")
            }
            _ => at + usize::from(tokens.kind(at) == WORD),
        }
    }

    /// Reads `interface Name<T> (Category) : Base <Protocol> { variables }`.
    fn section(
        &mut self,
        tokens: Tokens<'a>,
        keyword: usize,
        scope: Scope<'a>,
        section: &mut Option<Section<'a>>,
    ) -> usize {
        let name = keyword + 1;
        if tokens.kind(name) != WORD {
            return name;
        }
        let mut at = tokens.skip(name + 1, b'<');
        let index = self.found.len();
        if !tokens.opens(at, b'(') {
            let is_protocol = tokens.text(keyword) == b"protocol";
            let kind = if is_protocol { Kind::Interface } else { Kind::Class };
            self.define(kind, tokens.range(name), None, 0);
        } else if tokens.kind(at + 1) == WORD {
            // A category adds methods to a class that is defined elsewhere.
            self.define(Kind::Trait, tokens.range(at + 1), Some(tokens.text(name)), 0);
        }
        let definition = (self.found.len() > index).then_some(index);
        *section = Some(Section { name: tokens.text(name), definition });
        at = tokens.skip(at, b'(');
        at += if tokens.kind(at) == b':' { 2 } else { 0 };
        while tokens.kind(at) == b'<' {
            at = tokens.find(at + 1, b">@{");
            at += usize::from(tokens.kind(at) == b'>');
        }
        if tokens.kind(at) != b'{' {
            return at;
        }
        self.block(tokens, at, scope.enter(Place::Type, Some(tokens.text(name))))
    }

    /// Reads a method after its `-` or `+`. Its name is the first part of its selector, because a
    /// name must be one range of the text.
    pub(super) fn objective_c_method(
        &mut self,
        tokens: Tokens<'a>,
        at: usize,
        scope: Scope<'a>,
        section: Option<&Section<'a>>,
    ) -> usize {
        let name = tokens.skip(at, b'(');
        let Some(section) = section.filter(|_| tokens.kind(name) == WORD) else { return at };
        let end = tokens.find(name, b";{@");
        // An implementation may have a semicolon before its body.
        let next = end + usize::from(tokens.kind(end) == b';');
        if tokens.kind(next) == b'{' {
            let method = (Kind::Method, Some(section.name));
            return self.function(tokens, Name::simple(name), method, next, scope);
        }
        self.define(Kind::Method, tokens.range(name), Some(section.name), tokens.end_before(next));
        next
    }
}
