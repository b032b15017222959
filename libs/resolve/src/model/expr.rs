//! Expressions. One form describes both values and types: a type stands for any of its values.

use super::{DefId, ScopeId, Span};

/// An index into [`Model::exprs`](super::Model::exprs).
pub(crate) type ExprId = usize;

/// The expression about which nothing is known.
pub(crate) const UNKNOWN: ExprId = 0;

/// The kinds of definition that a name can refer to, given its place in the syntax.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Space {
    Any,
    Value,
    /// A type or a module.
    Type,
    /// The name after `struct`, `union` or `enum` in C.
    Tag,
    Method,
    Constructor,
    /// A key in a structure literal, or a similar name that needs no qualifier.
    Field,
    Macro,
    Label,
}

/// A use of a name.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Reference {
    pub span: Span,
    pub scope: ScopeId,
    pub space: Space,
}

/// An expression, reduced to the parts that determine its type.
#[derive(Debug)]
pub(crate) enum Expr {
    Unknown,
    /// `name`
    Name(Reference),
    /// `of.name` or `of::name`
    Member(ExprId, Reference),
    /// The name of a keyword argument of a call.
    Keyword(ExprId, Span),
    /// `callee(arguments)` or `new callee(arguments)`
    Call(ExprId, Box<[ExprId]>),
    /// `base<arguments>`
    Generic(ExprId, Box<[ExprId]>),
    /// `of[indices]`
    Index(ExprId, Box<[ExprId]>),
    /// The variable of a loop over a collection.
    Element(ExprId),
    /// The first variable of a Go `range` loop.
    Key(ExprId),
    /// A component of a tuple.
    Nth(ExprId, usize),
    /// A component of a value that matches a pattern such as `Some(x)`.
    Payload {
        of: ExprId,
        pattern: ExprId,
        index: usize,
    },
    /// `of?` or `await of`
    Unwrap(ExprId),
    /// The variable of a Python `with` statement.
    Enter(ExprId),
    /// `*of`, or the left side of `->`.
    Deref(ExprId),
    /// A type of the language itself, such as a string, an array or a tuple.
    Builtin(&'static str, Box<[ExprId]>),
    /// A string that is a TypeScript type or key, without its quotes.
    Literal(Span),
    /// Any or all of several types.
    Union(Box<[ExprId]>),
    /// The alternatives of a union whose property `key` has the type `value`.
    Discriminated {
        of: ExprId,
        key: Span,
        value: ExprId,
    },
    /// The type that the result of a type guard establishes for its argument.
    Guarded(ExprId),
    /// An instance of a type, or a function, that is defined in this file.
    Def(DefId),
    /// An instance of a class.
    Instance(ExprId),
    /// The receiver of the enclosing method.
    This(ScopeId),
    /// The supertypes of the enclosing type.
    Super(ScopeId),
    /// The module with this path, written as in an import.
    Module(Box<str>, ScopeId),
    /// The default export of a module.
    DefaultExport(ExprId),
    /// The type that a call expects for an argument.
    Argument(ExprId, usize),
    /// The type of a parameter of a function type.
    Parameter(ExprId, usize),
}
