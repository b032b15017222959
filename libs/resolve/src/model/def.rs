//! Definitions.

use super::{Dialect, ExprId, ScopeId, Space, Span};

/// An index into [`Model::defs`](super::Model::defs).
pub(crate) type DefId = usize;

/// The kind of a definition.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Kind {
    Function,
    Method,
    Constructor,
    Class,
    Struct,
    Union,
    Enum,
    Variant,
    Trait,
    Interface,
    Module,
    Constant,
    #[default]
    Variable,
    Field,
    Macro,
    /// Another name for a type.
    Alias,
    Parameter,
    TypeParameter,
    Label,
    /// Another name for a definition, which resolution follows.
    Import,
    /// Holds members of a type that is defined elsewhere: a Rust `impl` block, the receiver of a Go
    /// method, or the qualifier of a C++ definition.
    Impl,
}

impl Kind {
    pub(crate) fn from_outline(kind: ax_syntax::Kind) -> Self {
        use Kind::{
            Alias, Class, Constant, Enum, Field, Function, Interface, Macro, Method, Module,
            Struct, Trait, Union, Variant,
        };
        let all = [
            Alias, Class, Constant, Enum, Field, Function, Interface, Macro, Method, Module,
            Struct, Trait, Union, Variant,
        ];
        all.into_iter().find(|own| own.as_str() == kind.as_str()).unwrap_or_default()
    }

    /// Returns the name of the closest kind in the index.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Kind::Function => "function",
            Kind::Method | Kind::Constructor => "method",
            Kind::Class | Kind::Impl => "class",
            Kind::Struct => "struct",
            Kind::Union => "union",
            Kind::Enum => "enum",
            Kind::Variant => "variant",
            Kind::Trait => "trait",
            Kind::Interface => "interface",
            Kind::Module | Kind::Import => "module",
            Kind::Constant | Kind::Label => "constant",
            Kind::Variable => "variable",
            Kind::Field => "field",
            Kind::Macro => "macro",
            Kind::Alias | Kind::TypeParameter => "type",
            Kind::Parameter => "parameter",
        }
    }

    /// Checks whether this is a type with members of its own.
    pub(crate) fn is_type(self) -> bool {
        use Kind::{Class, Enum, Interface, Struct, Trait, Union};
        matches!(self, Class | Struct | Union | Enum | Trait | Interface)
    }

    pub(crate) fn is_function(self) -> bool {
        matches!(self, Kind::Function | Kind::Method | Kind::Constructor)
    }

    /// Checks whether a name that is looked up in `space` can refer to this kind.
    pub(crate) fn is_in(self, space: Space, dialect: Dialect) -> bool {
        use Kind::{Alias, Enum, Field, Interface, Macro, Module, Trait, TypeParameter, Variant};
        match (space, dialect) {
            (Space::Label, _) => self == Kind::Label,
            (Space::Constructor, _) => self.is_function(),
            _ if matches!(self, Kind::Label | Kind::Constructor | Kind::Impl) => false,
            (Space::Any, _)
            | (_, Dialect::Python | Dialect::Other)
            | (Space::Type, Dialect::Go) => true,
            _ if self == Kind::Import || self == Macro && dialect.is_c_family() => true,
            (Space::Tag, _) => self.is_type(),
            (Space::Type, Dialect::C) => self == Alias,
            (Space::Type, _) if self == Variant => {
                matches!(dialect, Dialect::Rust | Dialect::Script)
            }
            (Space::Type, _) => self.is_type() || matches!(self, Alias | TypeParameter | Module),
            (Space::Method, _) => self.is_function(),
            (Space::Field, Dialect::Rust | Dialect::Go) => self == Field,
            (Space::Field, _) => !self.is_type(),
            (Space::Macro, _) => self == Macro,
            (Space::Value, Dialect::C) => !self.is_type(),
            (Space::Value, Dialect::Java) => !self.is_function(),
            (Space::Value, Dialect::Rust) => !matches!(self, Module | Macro | Field | Trait | Enum),
            (Space::Value, Dialect::Script) => !matches!(self, Interface | Alias | TypeParameter),
            (Space::Value, _) => true,
        }
    }
}

/// The number of arguments that a parameter takes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Arity {
    #[default]
    One,
    Optional,
    Many,
}

/// A definition or declaration. Lambdas and anonymous types have an empty name.
#[derive(Debug, Default)]
pub(crate) struct Def {
    pub name: Box<str>,
    pub kind: Kind,
    /// The position of the name.
    pub span: Span,
    /// The whole definition.
    pub whole: Span,
    /// The end of the part before the body.
    pub header_end: u32,
    pub scope: ScopeId,
    /// The offset from which the name is in scope; 0 if it is in all of its scope.
    pub visible_from: u32,
    /// The value of a variable, the result of a function, or the target of an alias, an import or
    /// an `impl` block.
    pub value: ExprId,
    /// The scope of the members, or of a function's parameters.
    pub body: Option<ScopeId>,
    /// Supertypes, embedded types, or the bounds of a type parameter.
    pub supers: Vec<ExprId>,
    /// The parameters without the receiver, or the fields of a tuple structure.
    pub parameters: Vec<DefId>,
    pub type_parameters: Vec<DefId>,
    /// The result of applying the decorators to a Python function.
    pub decorated: ExprId,
    pub arity: Arity,
    /// The body is elsewhere: a prototype, a forward declaration or an abstract method.
    pub is_declaration: bool,
    /// `value` comes from an assignment, and not from a declared type.
    pub is_inferred: bool,
    /// A method that is read like a field, or a field that is called like a method.
    pub is_property: bool,
    /// Other files cannot see it: `static` in C, or not exported in JavaScript.
    pub is_private: bool,
    /// A TypeScript property of the type `undefined` or `never`, which only marks its absence.
    pub is_absent: bool,
    /// A C++ parameter that takes a temporary value: `T&&`.
    pub is_moved: bool,
    /// A `const` method or variable in C++.
    pub is_const: bool,
    /// It belongs to the class, and not to its instances.
    pub is_static: bool,
    /// Conditional compilation probably leaves it out of a build for Linux.
    pub is_inactive: bool,
}
