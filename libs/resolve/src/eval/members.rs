//! Looks up the members of types and modules.

use std::rc::Rc;

use super::{Bound, File, Meaning, Query, STANDARD_LIBRARY, Value, scopes::MAX_NAMESAKES};
use crate::{
    model::{Dialect, Kind, Space},
    session::Session,
    words::is_in,
};

/// The members that every object has.
fn universal_members(dialect: Dialect) -> &'static str {
    match dialect {
        Dialect::Java => "toString equals hashCode getClass clone notify notifyAll wait",
        Dialect::Script => "toString constructor hasOwnProperty valueOf prototype call apply bind",
        Dialect::Python => {
            "__init__ __new__ __class__ __dict__ __doc__ __name__ __module__ \
            __repr__ __str__ __eq__ __hash__ __setattr__ __getattribute__ __init_subclass__"
        }
        Dialect::Rust => {
            "clone default into try_into from try_from to_string to_owned as_ref \
            borrow borrow_mut eq ne cmp partial_cmp hash fmt min max into_iter clone_from"
        }
        _ => "",
    }
}

impl Session<'_> {
    /// Looks up a member of a value, a type or a module.
    pub(crate) fn member(&self, of: &Value, query: Query<'_>) -> Meaning {
        let found = self.inherited(of, query);
        let Meaning::Symbols(mut found) = found else {
            let is_universal = is_in(universal_members(query.from.dialect), query.name);
            let universal = || Value::external(STANDARD_LIBRARY.into(), query.name, of.clone());
            // `Object` is the last resort, after the classes around an inner class.
            return if !found.is_known()
                && is_universal
                && of.is_known()
                && !matches!(of, Value::Module(_))
            {
                Meaning::Value(universal())
            } else {
                found
            };
        };
        if matches!(of, Value::Object(_) | Value::Class(_) | Value::Parameter(_)) {
            let receiver = Rc::new(of.clone());
            found.iter_mut().for_each(|bound| bound.receiver = Some(receiver.clone()));
        }
        Meaning::Symbols(found)
    }

    fn inherited(&self, of: &Value, query: Query<'_>) -> Meaning {
        self.nested(|| match of {
            Value::Unknown => Meaning::Unknown,
            Value::Library(library) => self.library_member(library, query),
            Value::Module(module) => self.module_member(module, query),
            Value::Class(class) => self.type_member(class, query, true),
            Value::Object(class) => self.type_member(class, query, false),
            Value::Function(function) => {
                self.extension(of, query).or_else(|| match query.from.dialect {
                    Dialect::Script if is_in("name length", query.name) => {
                        Meaning::standard(query.name)
                    }
                    Dialect::Script => self.own_member(function, query, false),
                    Dialect::Python => self.decorated_member(function, query),
                    _ => Meaning::Unknown,
                })
            }
            Value::Parameter(parameter) => {
                let bounds = self.supers(&parameter.clone().into());
                Meaning::best(bounds.iter().map(|bound| self.inherited(bound, query)))
                    .or_else(|| self.inherited(&self.eval(&parameter.file, parameter.value), query))
                    .or_else(|| self.trait_member(of, query))
            }
            Value::Union(parts) if query.from.dialect == Dialect::Script => {
                let meanings: Vec<_> = parts.iter().map(|part| self.member(part, query)).collect();
                let mut found: Vec<Bound> = Vec::new();
                for bound in meanings.iter().flat_map(Meaning::bounds) {
                    if !found.iter().any(|known| known.symbol == bound.symbol) {
                        found.push(bound.clone());
                    }
                }
                found.sort_by_key(|bound| bound.symbol.is_absent);
                Meaning::symbols(found).or_else(|| Meaning::best(meanings))
            }
            Value::Union(parts) => Meaning::best(parts.iter().map(|part| self.member(part, query))),
        })
    }

    fn type_member(&self, class: &Bound, query: Query<'_>, is_static: bool) -> Meaning {
        let symbol = &class.symbol;
        let dialect = symbol.file.dialect;
        if let (Kind::Module, Some(body)) = (symbol.kind, symbol.body) {
            return self.in_module(&symbol.file, body, query);
        }
        let own = self.own_member(class, query, is_static);
        // An assignment only defines an attribute if no supertype declares it, and a Java method may
        // have overloads in supertypes.
        let is_weak = own.bounds().iter().all(|bound| bound.symbol.is_inferred);
        let has_overloads = dialect == Dialect::Java && query.space == Space::Method;
        if own.is_known() && !is_weak && !has_overloads {
            return own;
        }
        let this = Value::Object(class.clone());
        let own = own.or_else(|| self.extension(&this, query));
        if own.is_known() && !matches!(dialect, Dialect::Java | Dialect::Python | Dialect::Script) {
            return own;
        }
        let supers = self.supers(class);
        let inherited = supers.iter().map(|base| match base {
            Value::Object(base) if is_static => self.inherited(&Value::Class(base.clone()), query),
            // An index signature does not declare any particular name.
            Value::Library(base) if &*base.name == "Record" && dialect == Dialect::Script => {
                Meaning::Unknown
            }
            _ => self.inherited(base, query),
        });
        if has_overloads {
            let all: Vec<_> = [own].into_iter().chain(inherited).collect();
            let found = all.iter().flat_map(Meaning::bounds).take(MAX_NAMESAKES).cloned();
            return Meaning::symbols(found).or_else(|| Meaning::best(all));
        }
        let inherited = Meaning::best(inherited);
        if own.is_known() && inherited.bounds().iter().all(|bound| bound.symbol.is_inferred) {
            return own;
        }
        match dialect {
            Dialect::Rust if !inherited.is_found() => self.rust_member(&this, query, inherited),
            _ => inherited,
        }
    }

    /// Looks up a member of the object with which decorators have replaced a Python function.
    fn decorated_member(&self, function: &Bound, query: Query<'_>) -> Meaning {
        let result = self.eval(&function.symbol.file, function.symbol.decorated);
        let objects =
            result.alternatives().iter().filter(|part| !matches!(part, Value::Function(_)));
        // A decorator from a library may return an object of any class that it was given.
        objects.map(|object| self.member(object, query)).find(Meaning::is_found).unwrap_or_default()
    }

    /// Looks up a name in the body of a type.
    pub(super) fn own_member(&self, class: &Bound, query: Query<'_>, is_static: bool) -> Meaning {
        let symbol = &class.symbol;
        let file = &symbol.file;
        let defined = |scope| file.named_in(scope, query.name).iter().take(MAX_NAMESAKES);
        let ids: Vec<_> = match symbol.body {
            // A namespace or an interface may add to a TypeScript declaration with the same name.
            _ if file.dialect == Dialect::Script
                && !symbol.name.is_empty()
                && symbol.kind.is_type() =>
            {
                let parts =
                    file.named_in(symbol.scope, &symbol.name).iter().map(|id| &file.defs[*id]);
                let bodies =
                    parts.take(8).filter(|def| !def.kind.is_function()).filter_map(|def| def.body);
                bodies.flat_map(defined).collect()
            }
            Some(body) if symbol.kind.is_function() => {
                defined(body).filter(|id| file.defs[**id].kind == Kind::Field).collect()
            }
            Some(body) => defined(body).collect(),
            None if symbol.kind == Kind::Enum => defined(symbol.scope).collect(),
            None => Vec::new(),
        };
        let mut found: Vec<_> = ids.into_iter().map(|id| class.at(*id)).collect();
        found.retain(|bound| query.accepts(&bound.symbol));
        found.sort_by_key(|Bound { symbol, .. }| {
            let is_accessor = query.space == Space::Method && !symbol.kind.is_function();
            (symbol.is_inactive, symbol.is_inferred, is_accessor, symbol.is_static != is_static)
        });
        self.follow(found, query)
    }

    /// Returns the direct supertypes of a type, or the bounds of a type parameter.
    pub(crate) fn supers(&self, class: &Bound) -> Vec<Value> {
        let symbol = &class.symbol;
        let supers = symbol.supers.iter().map(|base| self.eval(&symbol.file, *base));
        let is_marker = |base: &Value| {
            base.as_library().is_some_and(|base| is_in("Generic Protocol ABC object", &base.name))
        };
        let supers =
            supers.filter(|base| symbol.file.dialect != Dialect::Python || !is_marker(base));
        supers.map(|base| self.substitute(&base, &class.types).instance()).collect()
    }

    /// Finds the nearest supertype, or the type itself, that `matches`, and its distance.
    pub(super) fn ancestor(
        &self,
        of: &Value,
        matches: &dyn Fn(&Value) -> bool,
    ) -> Option<(Value, i32)> {
        if matches(of) {
            return Some((of.clone(), 0));
        }
        let supers = match of {
            Value::Object(class) | Value::Class(class) => self.supers(class),
            Value::Parameter(parameter) => self.supers(&parameter.clone().into()),
            Value::Union(parts) => parts.to_vec(),
            _ => return None,
        };
        let found = self.nested(|| supers.iter().find_map(|base| self.ancestor(base, matches)));
        found.map(|(base, distance)| (base, distance + 1))
    }

    /// Calls a method without arguments.
    pub(super) fn invoke(&self, of: &Value, name: &str, from: &Rc<File>) -> Value {
        let found = self.member(of, Query::any(name, from));
        found.bounds().first().map(|method| self.declared(method)).unwrap_or_default()
    }

    /// Keeps the alternatives of a union in which a property can have `value`.
    pub(super) fn discriminate(&self, of: &Value, key: Query<'_>, value: &Value) -> Value {
        let is_same = |other: &Value| match (other, value) {
            (Value::Library(a), Value::Library(b)) => a.name == b.name,
            (Value::Class(a) | Value::Object(a), Value::Class(b)) => a.symbol == b.symbol,
            _ => false,
        };
        if of.alternatives().len() < 2 {
            return of.clone();
        }
        let properties = of.alternatives().iter().map(|part| (part, self.member(part, key)));
        let properties: Vec<_> =
            properties.map(|(part, found)| (part, self.value(&found, key.from))).collect();
        // A part without the property is a member of an intersection.
        let kept = properties
            .iter()
            .filter(|(_, tag)| !tag.is_known() || tag.alternatives().iter().any(is_same));
        if kept.clone().any(|(_, tag)| tag.is_known()) {
            Value::union(kept.map(|(part, _)| (*part).clone()))
        } else {
            of.clone()
        }
    }
}
