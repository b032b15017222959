//! Evaluates the operations that take a part of a value: loops, indices, tuples and pointers.

use std::rc::Rc;

use super::{Bound, DEFERRED, File, Library, Query, Value, generics::with_deferred, library};
use crate::{
    model::{Dialect, Expr, ExprId, Kind},
    session::Session,
    words::is_in,
};

impl Session<'_> {
    /// Returns the library type that a value is or extends, such as `[]T` for `type List []T`.
    fn underlying(&self, of: &Value) -> Option<Rc<Library>> {
        let is_collection =
            |base: &Value| base.as_library().is_some_and(|base| !base.arguments.is_empty());
        match (of, self.ancestor(of, &is_collection)) {
            (_, Some((Value::Library(base), _))) => Some(base),
            (Value::Library(library), _) => Some(library.clone()),
            _ => None,
        }
    }

    pub(super) fn is_collection(&self, of: &Value) -> bool {
        self.underlying(of).is_some_and(|base| is_in("map []", &base.name))
    }

    /// Returns the type of the variable in a loop over a value.
    pub(super) fn element(&self, of: &Value, from: &Rc<File>) -> Value {
        let dialect = from.dialect;
        self.nested(|| {
            of.map(|part| {
                let call = |name: &str| self.invoke(part, name, from);
                let own = match (part, dialect) {
                    (Value::Class(class), Dialect::Python) => Value::Object(class.clone()),
                    (Value::Object(_), Dialect::Python) => {
                        call("__next__").or_else(|| call("__anext__")).or_else(|| {
                            self.element_of_other(
                                part,
                                &call("__iter__").or_else(|| call("__aiter__")),
                                from,
                            )
                        })
                    }
                    (Value::Object(_), Dialect::Java) => {
                        self.element_of_other(part, &call("iterator"), from)
                    }
                    (Value::Object(_), Dialect::Cpp) => self.dereference(&call("begin"), from),
                    (Value::Object(_), Dialect::Rust) => {
                        self.invoke_next(part, from).or_else(|| {
                            self.element_of_other(
                                part,
                                &call("into_iter").or_else(|| call("iter")),
                                from,
                            )
                        })
                    }
                    _ => Value::Unknown,
                };
                own.or_else(|| {
                    self.underlying(part)
                        .map(|base| library::element(&base, dialect))
                        .unwrap_or_default()
                })
            })
        })
    }

    fn element_of_other(&self, of: &Value, iterator: &Value, from: &Rc<File>) -> Value {
        let is_same =
            of.as_type().zip(iterator.as_type()).is_some_and(|(a, b)| a.symbol == b.symbol);
        if is_same { Value::Unknown } else { self.element(iterator, from) }
    }

    /// Returns the type of the first variable in a Go `range` loop.
    pub(super) fn key(&self, of: &Value) -> Value {
        self.underlying(of).map_or(Value::Unknown, |base| match &*base.name {
            "map" | "chan" | "Seq" | "Seq2" => base.argument(0),
            _ => base.derive("int", Vec::new()),
        })
    }

    /// Evaluates `of[indices]`, which in Python and Go may also apply type arguments.
    pub(super) fn subscript(&self, file: &Rc<File>, base: ExprId, indices: &[ExprId]) -> Value {
        let of = self.eval(file, base);
        let is_generic = match &of {
            Value::Class(_) | Value::Function(_) => {
                matches!(file.dialect, Dialect::Python | Dialect::Go)
            }
            Value::Library(library) => &*library.origin == "typing" && library.arguments.is_empty(),
            _ => false,
        };
        if is_generic {
            return self.apply(file, base, indices);
        }
        let index = indices.first().filter(|_| file.dialect == Dialect::Script);
        // A member that is keyed by a symbol has the name `[symbol]`.
        if let Some(Expr::Name(symbol)) = index.map(|index| &file.exprs[*index]) {
            let found =
                self.member(&of, Query::any(&format!("[{}]", symbol.span.of(&file.text)), file));
            if found.is_found() {
                return self.value(&found, file);
            }
        }
        let index = index.map(|index| self.eval(file, *index)).unwrap_or_default();
        let key = index.as_library().and_then(|index| index.name.strip_prefix('\''));
        let is_any_key = index.as_library().is_some_and(|index| &*index.name == "keyof");
        let method = match file.dialect {
            Dialect::Python => "__getitem__",
            Dialect::Rust => "index",
            _ => "operator[]",
        };
        let value = of.map(|part| {
            let own = match (part, key) {
                (Value::Library(tuple), Some(key)) if &*tuple.name == "tuple" => {
                    tuple.argument(key.parse().unwrap_or(0))
                }
                (Value::Library(_), _) => Value::Unknown,
                (Value::Object(class), _) if is_any_key => {
                    Value::union(fields(class).take(16).map(|field| self.declared(&field)))
                }
                (_, Some(key)) => self.value(&self.member(part, Query::any(key, file)), file),
                _ if matches!(file.dialect, Dialect::Go | Dialect::C) => Value::Unknown,
                _ => self.invoke(part, method, file),
            };
            own.or_else(|| {
                self.underlying(part)
                    .filter(|base| &*base.name != DEFERRED)
                    .map(|base| library::item(&base))
                    .unwrap_or_default()
            })
        });
        match key {
            Some(key) => with_deferred(&of, key, value),
            None => value,
        }
    }

    /// Returns a component of a tuple or of a structure.
    pub(super) fn nth(&self, of: &Value, index: usize, from: &Rc<File>) -> Value {
        of.map(|part| match part {
            Value::Library(tuple) if is_in("tuple Tuple pair", &tuple.name) => {
                // The second argument of `tuple[T, ...]` is unknown.
                let is_uniform = from.dialect == Dialect::Python && !tuple.argument(1).is_known();
                tuple.argument(if is_uniform { 0 } else { index })
            }
            Value::Object(class) if from.dialect == Dialect::Rust => {
                let field = class.symbol.parameters.get(index);
                field.map(|id| self.declared(&class.at(*id))).unwrap_or_default()
            }
            Value::Object(class) if from.dialect != Dialect::Script => {
                fields(class).nth(index).map(|field| self.declared(&field)).unwrap_or_default()
            }
            _ => self.element(part, from),
        })
    }

    /// Returns a component of a Rust value that matches a pattern such as `Some(x)`.
    pub(super) fn payload(&self, of: &Value, pattern: &Value, index: usize) -> Value {
        match (pattern, of.alternatives().first()) {
            (Value::Class(variant) | Value::Object(variant), subject) => {
                let types = subject.and_then(Value::as_type).map(|subject| subject.types.to_vec());
                let field = variant.symbol.parameters.get(index);
                field
                    .map(|id| self.declared(&variant.with(types.unwrap_or_default()).at(*id)))
                    .unwrap_or_default()
            }
            (Value::Library(variant), Some(Value::Library(subject))) => match &*variant.name {
                "Err" if subject.arguments.len() < 2 => subject.derive("", Vec::new()),
                "Err" | "Right" => subject.argument(1),
                "Occupied" | "Vacant" => of.clone(),
                _ => of
                    .map(|part| part.as_library().map(library::first_argument).unwrap_or_default()),
            },
            _ => Value::Unknown,
        }
    }

    /// Returns the variable of a Python `with` statement.
    pub(super) fn enter(&self, of: &Value, from: &Rc<File>) -> Value {
        of.map(|part| match part {
            Value::Library(manager)
                if manager.name.contains("ContextManager")
                    || is_in("Iterator Generator AsyncIterator AsyncGenerator", &manager.name) =>
            {
                manager.argument(0)
            }
            Value::Library(_) => part.clone(),
            _ => self
                .invoke(part, "__enter__", from)
                .or_else(|| self.invoke(part, "__aenter__", from))
                .or_else(|| part.clone()),
        })
    }

    /// Evaluates `*of`.
    pub(super) fn dereference(&self, of: &Value, from: &Rc<File>) -> Value {
        self.nested(|| {
            of.map(|part| match (part, from.dialect) {
                (Value::Library(pointer), Dialect::Rust) if !library::is_pointer(pointer) => {
                    part.clone()
                }
                (Value::Library(pointer), _) if !pointer.arguments.is_empty() => {
                    pointer.argument(0)
                }
                (Value::Object(_), Dialect::Cpp) => {
                    let pointer = self.invoke(part, "operator->", from);
                    let target = pointer.as_library().map(|pointer| pointer.argument(0));
                    target
                        .unwrap_or_else(|| self.invoke(part, "operator*", from))
                        .or_else(|| part.clone())
                }
                _ => part.clone(),
            })
        })
    }
}

/// Returns the fields in the body of a type, in order.
fn fields(class: &Bound) -> impl Iterator<Item = Bound> {
    let symbol = &class.symbol;
    let members = symbol.file.defs.iter().enumerate().skip(symbol.id + 1);
    let members = members.take_while(|(_, def)| def.span.start < symbol.whole.end);
    let fields =
        members.filter(|(_, def)| def.kind == Kind::Field && Some(def.scope) == symbol.body);
    fields.map(|(id, _)| class.at(id))
}
