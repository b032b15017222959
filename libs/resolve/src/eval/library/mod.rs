//! Follows values through libraries that are not indexed.
//!
//! The containers of all libraries use much the same names, so the rules go by name: `get` returns
//! an item, `filter` returns the same collection, and so on. The result of any other function is
//! opaque, but remembers the values that went into it. `mock(Store.class).open()` therefore finds
//! `Store.open`, while `mock(Store.class).toString()` is external.

mod calls;
mod names;

use std::rc::Rc;

use super::{DEFERRED, File, Library, Meaning, Query, STANDARD_LIBRARY, Value};
use crate::{
    model::{Dialect, Space},
    session::Session,
    words::is_in,
};
use names::{COLLECTIONS, ITEMS, ITERATORS, POINTERS, TRANSPARENT};

impl Session<'_> {
    pub(super) fn library_member(&self, of: &Rc<Library>, query: Query<'_>) -> Meaning {
        let (value, dialect) = (Value::Library(of.clone()), query.from.dialect);
        let is_carrier =
            of.name.is_empty() || is_in("* type Type", &of.name) && dialect != Dialect::Java;
        if is_carrier || dialect == Dialect::Rust && is_pointer(of) && query.name != "clone" {
            let found = Meaning::best(of.arguments.iter().map(|inner| self.member(inner, query)));
            let is_open = of.arguments.iter().any(|inner| !inner.is_known());
            if found.is_found() || found.is_known() && !of.name.is_empty() || is_open {
                return found;
            }
        }
        if dialect == Dialect::Rust && query.space != Space::Type {
            let found = self.extension(&value, query).or_else(|| self.trait_member(&value, query));
            if found.is_found() {
                return found;
            }
        }
        // A wrapper from another crate probably dereferences to its argument.
        let is_wrapper = query.space == Space::Field
            || query.space == Space::Method
                && !is_in("std core alloc", &of.origin)
                && &*of.origin != STANDARD_LIBRARY;
        let found = match dialect {
            Dialect::Cpp => self.hidden_namespace_member(of, query),
            Dialect::Rust
                if is_wrapper
                    && of.arguments.len() == 1
                    && !is_in(ITERATORS, query.name)
                    && !is_in(ITEMS, query.name) =>
            {
                self.member(&of.arguments[0], query)
            }
            _ => Meaning::Unknown,
        };
        if found.is_found() {
            return found;
        }
        if &*of.name == DEFERRED || &*of.name == "Record" && dialect == Dialect::Script {
            return Meaning::Unknown;
        }
        Meaning::Value(Value::external(of.origin.clone(), query.name, value))
    }

    /// Returns the value of a field or a nested type of a library.
    pub(super) fn project(&self, value: &Value, from: &Rc<File>) -> Value {
        let Some(member) = value.as_library() else { return value.clone() };
        if from.dialect == Dialect::Python && is_in("Any object None", &member.name) {
            return Value::Unknown;
        }
        match (&member.owner, &*member.name) {
            (Value::Object(class), "__class__" | "constructor") => {
                return Value::Class(class.clone());
            }
            (Value::Class(class) | Value::Function(class), "prototype") => {
                return Value::Object(class.clone());
            }
            _ => {}
        }
        let Some(owner) = member.owner.as_library().filter(|owner| !owner.arguments.is_empty())
        else {
            return value.clone();
        };
        match (&*member.name, from.dialect) {
            ("first" | "key_type", Dialect::Cpp) | ("current", Dialect::Script) => {
                owner.argument(0)
            }
            ("second" | "mapped_type", Dialect::Cpp) => owner.argument(1),
            ("value_type" | "reference", Dialect::Cpp) | ("Item", Dialect::Rust) => {
                element(owner, from.dialect)
            }
            (name, Dialect::Cpp) if name.ends_with("iterator") => iterator(owner, from.dialect),
            _ => value.clone(),
        }
    }
}

/// Applies type arguments to a type of a library.
pub(super) fn apply(base: &Library, arguments: Vec<Value>, dialect: Dialect) -> Value {
    let first = arguments.first().cloned().unwrap_or_default();
    match (&*base.name, dialect) {
        ("Optional" | "Union", Dialect::Python) => Value::union(arguments),
        ("Awaited", Dialect::Script) => unwrap(&first, dialect),
        ("FC" | "FunctionComponent" | "ComponentType", Dialect::Script) => {
            base.derive("callback", arguments)
        }
        ("PropsWithChildren", Dialect::Script) => first,
        (name, Dialect::Python | Dialect::Script) if is_in(TRANSPARENT, name) => first,
        _ => {
            let (origin, name, owner) =
                (base.origin.clone(), base.name.clone(), base.owner.clone());
            Value::Library(Rc::new(Library { origin, name, arguments, owner }))
        }
    }
}

pub(super) fn is_pointer(of: &Library) -> bool {
    is_in(POINTERS, &of.name)
}

fn is_map(of: &Library) -> bool {
    let is_named = ["map", "Map", "dict", "Dict", "Mapping", "Record", "Entry"]
        .iter()
        .any(|end| of.name.ends_with(end));
    is_named && of.arguments.len() >= 2
}

/// Returns the first type argument. Without one, the value is from the library too.
pub(super) fn first_argument(of: &Library) -> Value {
    match of.arguments.first() {
        Some(first) if !of.name.is_empty() => first.clone(),
        None if is_in(COLLECTIONS, &of.name) => Value::Unknown,
        _ => of.derive("", of.arguments.clone()),
    }
}

/// Returns the result of indexing a collection.
pub(super) fn item(of: &Library) -> Value {
    match &*of.name {
        "tuple" | "Tuple" => Value::union(of.arguments.clone()),
        _ if is_map(of) || &*of.name == "Seq2" => of.argument(1),
        _ => first_argument(of),
    }
}

/// Returns the variable of a loop over a collection.
pub(super) fn element(of: &Library, dialect: Dialect) -> Value {
    match dialect {
        Dialect::Rust if is_pointer(of) => {
            of.argument(0).as_library().map(item).unwrap_or_default()
        }
        _ if !is_map(of) => item(of),
        Dialect::Go => item(of),
        Dialect::Python => of.argument(0),
        Dialect::Java => of.derive("Entry", of.arguments.clone()),
        _ => of.derive("tuple", of.arguments.clone()),
    }
}

fn iterator(of: &Library, dialect: Dialect) -> Value {
    of.derive("Iterator", vec![element(of, dialect)])
}

/// Evaluates `of?` or `await of`.
pub(super) fn unwrap(of: &Value, dialect: Dialect) -> Value {
    of.map(|part| match part.as_library() {
        Some(wrapper) if dialect == Dialect::Rust => first_argument(wrapper),
        Some(wrapper) if is_in("Promise PromiseLike Awaitable Future Task", &wrapper.name) => {
            wrapper.argument(0)
        }
        Some(wrapper) if &*wrapper.name == "Coroutine" => wrapper.argument(2),
        _ => part.clone(),
    })
}
