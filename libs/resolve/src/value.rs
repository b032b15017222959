//! The results of evaluation.

use std::{ops::Deref, rc::Rc, sync::Arc};

use crate::{
    FileId,
    model::{Def, DefId, Model, Space},
};

/// The library that the language's own names come from.
pub(crate) const STANDARD_LIBRARY: &str = "standard library";
/// The name of the stand-in for `T["key"]` or `T::Key`. Its arguments are `T` and the key.
pub(crate) const DEFERRED: &str = "deferred member";
/// Maximum number of alternatives in a union.
const MAX_ALTERNATIVES: usize = 64;
/// Maximum nesting of a value.
const MAX_NESTING: u32 = 100;
/// Maximum number of values within a value.
const MAX_SIZE: u32 = 40_000;

/// A parsed file.
#[derive(Debug)]
pub(crate) struct File {
    /// Identifies the file within a session.
    pub index: usize,
    pub id: FileId,
    pub model: Arc<Model>,
}

impl Deref for File {
    type Target = Model;

    fn deref(&self) -> &Model {
        &self.model
    }
}

/// A definition in a file.
#[derive(Clone)]
pub(crate) struct Symbol {
    pub file: Rc<File>,
    pub id: DefId,
}

impl Symbol {
    pub(crate) fn new(file: &Rc<File>, id: DefId) -> Self {
        Self { file: file.clone(), id }
    }

    /// Returns another definition in the same file.
    pub(crate) fn at(&self, id: DefId) -> Self {
        Self::new(&self.file, id)
    }

    /// Returns the definition whose body directly contains this one.
    pub(crate) fn owner(&self) -> Option<Self> {
        self.file.scopes[self.scope].owner.map(|id| self.at(id))
    }
}

impl Deref for Symbol {
    type Target = Def;

    fn deref(&self) -> &Def {
        &self.file.defs[self.id]
    }
}

impl PartialEq for Symbol {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id && self.file.index == other.file.index
    }
}

/// The values of type parameters.
pub(crate) type Types = Vec<(Symbol, Value)>;

/// A definition, with the values of the type parameters that it can mention.
#[derive(Clone)]
pub(crate) struct Bound {
    pub symbol: Symbol,
    pub types: Rc<Types>,
    /// The value of which this is a member.
    pub receiver: Option<Rc<Value>>,
}

impl From<Symbol> for Bound {
    fn from(symbol: Symbol) -> Self {
        Self { symbol, types: Rc::default(), receiver: None }
    }
}

impl Bound {
    /// Returns a member, which has the same type parameters.
    pub(crate) fn at(&self, id: DefId) -> Self {
        Self { symbol: self.symbol.at(id), ..self.clone() }
    }

    /// Adds values for type parameters. They take precedence over earlier ones.
    pub(crate) fn with(&self, mut types: Types) -> Self {
        let is_new = |(known, _): &&(Symbol, Value)| !types.iter().any(|(new, _)| new == known);
        let kept: Types = self.types.iter().filter(is_new).cloned().collect();
        types.extend(kept);
        Self { types: Rc::new(types), ..self.clone() }
    }
}

/// A type, function or value from a library that is not indexed.
pub(crate) struct Library {
    /// The name of the library.
    pub origin: Rc<str>,
    /// Empty for the result of a call, whose type is unknown.
    pub name: Box<str>,
    /// The type arguments. For the result of a call, the values that went into it.
    pub arguments: Vec<Value>,
    /// The value of which this is a member.
    pub owner: Value,
}

impl Library {
    /// Checks whether this is a member of a value whose type is unknown, such as the result of a call.
    /// That value may well have a type of the indexed code, which the library only passed on.
    pub(crate) fn is_guess(&self) -> bool {
        self.owner.as_library().is_some_and(|owner| {
            matches!(&*owner.name, "" | "window" | "globalThis" | "global") || owner.is_guess()
        })
    }

    pub(crate) fn argument(&self, index: usize) -> Value {
        self.arguments.get(index).cloned().unwrap_or_default()
    }

    /// Returns another type of the same library.
    pub(crate) fn derive(&self, name: &str, arguments: Vec<Value>) -> Value {
        let (origin, name) = (self.origin.clone(), name.into());
        Value::Library(Rc::new(Self { origin, name, arguments, owner: Value::Unknown }))
    }
}

/// A namespace that is not a definition.
#[derive(Clone)]
pub(crate) enum Module {
    File(Rc<File>),
    /// A Go package, or a directory of Python or JavaScript modules without an entry point.
    Directory(FileId),
    /// A Java package, a C++ namespace, or the root of Rust's crates.
    Named(Rc<str>),
}

/// The information that is known about an expression.
#[derive(Clone, Default)]
pub(crate) enum Value {
    #[default]
    Unknown,
    Library(Rc<Library>),
    Module(Module),
    /// A type itself.
    Class(Bound),
    /// An instance of a type.
    Object(Bound),
    Function(Bound),
    /// An instance of a type parameter.
    Parameter(Symbol),
    Union(Rc<[Value]>),
}

impl Value {
    pub(crate) fn library(origin: &str, name: &str) -> Self {
        Self::external(origin.into(), name, Value::Unknown)
    }

    /// Returns a member that `owner` has from a library.
    pub(crate) fn external(origin: Rc<str>, name: &str, owner: Value) -> Self {
        Self::Library(Rc::new(Library { origin, name: name.into(), arguments: Vec::new(), owner }))
    }

    pub(crate) fn builtin(name: &str, arguments: Vec<Value>) -> Self {
        let (origin, name) = (STANDARD_LIBRARY.into(), name.into());
        Self::Library(Rc::new(Library { origin, name, arguments, owner: Value::Unknown }))
    }

    /// Combines alternatives, and drops the unknown ones.
    pub(crate) fn union(parts: impl IntoIterator<Item = Value>) -> Self {
        let mut known = Vec::new();
        for part in parts {
            known.extend(part.alternatives().iter().cloned());
            known.truncate(MAX_ALTERNATIVES);
        }
        if known.len() > 1 { Self::Union(known.into()) } else { known.pop().unwrap_or_default() }
    }

    pub(crate) fn alternatives(&self) -> &[Value] {
        match self {
            Self::Unknown => &[],
            Self::Union(parts) => parts,
            _ => std::slice::from_ref(self),
        }
    }

    /// Applies an operation to each alternative.
    pub(crate) fn map(&self, operation: impl FnMut(&Value) -> Value) -> Self {
        Self::union(self.alternatives().iter().map(operation))
    }

    pub(crate) fn is_known(&self) -> bool {
        !matches!(self, Self::Unknown)
    }

    pub(crate) fn or_else(self, other: impl FnOnce() -> Value) -> Self {
        if self.is_known() { self } else { other() }
    }

    /// Forgets a value that is too large. Each statement can wrap the remembered value of the
    /// previous one, and dropping a long chain of values would overflow the stack.
    pub(crate) fn bounded(self) -> Self {
        let mut remaining = MAX_SIZE;
        if self.fits(MAX_NESTING, &mut remaining) { self } else { Self::Unknown }
    }

    fn fits(&self, nesting: u32, remaining: &mut u32) -> bool {
        if nesting == 0 || *remaining == 0 {
            return false;
        }
        *remaining -= 1;
        let fits = |inner: &Value| inner.fits(nesting - 1, remaining);
        match self {
            Self::Library(library) => library.arguments.iter().chain([&library.owner]).all(fits),
            Self::Class(bound) | Self::Object(bound) | Self::Function(bound) => {
                let types = bound.types.iter().map(|(_, value)| value);
                types.chain(bound.receiver.as_deref()).all(fits)
            }
            Self::Union(parts) => parts.iter().all(fits),
            Self::Unknown | Self::Module(_) | Self::Parameter(_) => true,
        }
    }

    /// Turns a type into one of its values.
    pub(crate) fn instance(&self) -> Self {
        self.map(|part| match part {
            Self::Class(class) => Self::Object(class.clone()),
            _ => part.clone(),
        })
    }

    pub(crate) fn as_library(&self) -> Option<&Library> {
        if let Self::Library(library) = self { Some(library) } else { None }
    }

    /// Returns the type of a class or of an instance.
    pub(crate) fn as_type(&self) -> Option<&Bound> {
        if let Self::Class(bound) | Self::Object(bound) = self { Some(bound) } else { None }
    }
}

/// The thing that a name refers to.
#[derive(Clone, Default)]
pub(crate) enum Meaning {
    #[default]
    Unknown,
    /// Definitions, best first; never empty.
    Symbols(Vec<Bound>),
    /// A module, or a name from a library.
    Value(Value),
}

impl Meaning {
    pub(crate) fn symbols<T: Into<Bound>>(found: impl IntoIterator<Item = T>) -> Self {
        let found: Vec<Bound> = found.into_iter().map(Into::into).collect();
        if found.is_empty() { Self::Unknown } else { Self::Symbols(found) }
    }

    pub(crate) fn value(value: Value) -> Self {
        if value.is_known() { Self::Value(value) } else { Self::Unknown }
    }

    pub(crate) fn standard(name: &str) -> Self {
        Self::Value(Value::builtin(name, Vec::new()))
    }

    pub(crate) fn bounds(&self) -> &[Bound] {
        if let Self::Symbols(found) = self { found } else { &[] }
    }

    pub(crate) fn is_known(&self) -> bool {
        !matches!(self, Self::Unknown)
    }

    /// Checks whether the name is defined in the index. A name from a library is only presumed to
    /// exist, so it is a last resort.
    pub(crate) fn is_found(&self) -> bool {
        matches!(self, Self::Symbols(_) | Self::Value(Value::Module(_)))
    }

    pub(crate) fn or_else(self, other: impl FnOnce() -> Meaning) -> Self {
        if self.is_known() { self } else { other() }
    }

    /// Returns the first meaning that [is found](Self::is_found), or else the first that is known.
    pub(crate) fn best(meanings: impl IntoIterator<Item = Meaning>) -> Self {
        let mut best = Self::Unknown;
        for meaning in meanings {
            if meaning.is_found() {
                return meaning;
            }
            best = best.or_else(|| meaning);
        }
        best
    }
}

/// A name to look up.
#[derive(Clone, Copy)]
pub(crate) struct Query<'q> {
    pub name: &'q str,
    pub space: Space,
    /// The file that uses the name.
    pub from: &'q Rc<File>,
}

impl<'q> Query<'q> {
    pub(crate) fn any(name: &'q str, from: &'q Rc<File>) -> Self {
        Self { name, space: Space::Any, from }
    }

    pub(crate) fn accepts(&self, def: &Def) -> bool {
        def.kind.is_in(self.space, self.from.dialect)
            || self.space == Space::Method && def.is_property
    }
}
