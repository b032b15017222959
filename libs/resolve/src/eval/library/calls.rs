//! Evaluates calls to libraries that are not indexed.

use std::rc::Rc;

use super::{
    File, Library, Value, element, is_map, item, iterator,
    names::{
        COLLECTIONS, COLLECTORS, IDENTITIES, ITEMS, ITERATORS, POINTERS, SAME, SCALARS, UNWRAPPERS,
    },
    unwrap,
};
use crate::{
    model::{Dialect, ExprId},
    session::Session,
    words::is_in,
};

impl Session<'_> {
    /// Returns the result of calling a function of a library.
    pub(in crate::eval) fn library_call(
        &self,
        function: &Library,
        arguments: &[ExprId],
        file: &Rc<File>,
    ) -> Value {
        let argument = |index: usize| {
            arguments.get(index).map(|expr| self.eval(file, *expr)).unwrap_or_default()
        };
        let (name, dialect) = (&*function.name, file.dialect);
        let known = match &function.owner {
            _ if name == "Callable" => return function.argument(1),
            _ if name == "c_str" => {
                return Value::builtin("*", vec![Value::builtin("char", Vec::new())]);
            }
            Value::Library(owner)
                if !owner.arguments.is_empty()
                    && function.arguments.iter().all(|a| a.as_type().is_none()) =>
            {
                self.method_call(owner, name, &argument, file)
            }
            Value::Object(_) | Value::Class(_)
                if is_in("clone default from to_owned valueOf min max", name) =>
            {
                Some(function.owner.instance())
            }
            _ => self.function_call(function, arguments.len(), &argument, file),
        };
        if let Some(known) = known {
            return known;
        }
        let scalar = SCALARS.iter().find(|(_, names)| is_in(names, name));
        if let Some((scalar, _)) = scalar.filter(|_| dialect != Dialect::Python) {
            return Value::builtin(scalar, Vec::new());
        }
        let owner = function.owner.as_library();
        if owner.is_some_and(|owner| is_in(COLLECTIONS, &owner.name) && owner.arguments.is_empty())
            && is_in(ITEMS, name)
        {
            return Value::Unknown;
        }
        // Go's libraries take and return interfaces, which code converts explicitly.
        let is_generic = dialect != Dialect::Go || is_in("slices maps", &function.origin);
        let given = (0..arguments.len().min(3)).map(argument).filter(|_| is_generic);
        let inner = owner.into_iter().flat_map(|owner| owner.arguments.clone());
        let carried = function.arguments.iter().cloned().chain(inner).chain(given);
        let carried = carried.flat_map(|value| match value {
            Value::Library(library) => library.arguments.clone(),
            Value::Function(function) => vec![self.declared(&function)],
            other => vec![other.instance()],
        });
        let carried = carried.filter(|value| value.is_known() && value.as_library().is_none());
        // An item of a collection with an unknown type could be anything.
        let unknown =
            owner.and_then(|owner| owner.arguments.first()).filter(|first| !first.is_known());
        function.derive("", carried.take(4).chain(unknown.cloned()).collect())
    }

    /// Returns the result of a well-known function or constructor.
    fn function_call(
        &self,
        function: &Library,
        count: usize,
        argument: &dyn Fn(usize) -> Value,
        file: &Rc<File>,
    ) -> Option<Value> {
        let (name, dialect) = (&*function.name, file.dialect);
        let element = |index: usize| self.element(&argument(index), file);
        let sequence = |element: Value| function.derive("Iterator", vec![element]);
        let tuple = |parts: Vec<Value>| function.derive("tuple", parts);
        let owner = function.owner.as_library().map_or("", |owner| &owner.name);
        let is_static = !function.owner.is_known()
            || is_in(
                "std copy mem itertools Object Objects Array Arrays Collections Preconditions Arc Rc",
                owner,
            );
        Some(match (name, dialect) {
            (_, Dialect::Cpp) if name.ends_with("_cast") && !name.ends_with("pointer_cast") => {
                function.argument(0)
            }
            ("make_unique" | "make_shared", _) => {
                function.derive("unique_ptr", vec![function.argument(0)])
            }
            ("make_pair", _) => function.derive("pair", vec![argument(0), argument(1)]),
            ("make" | "new", Dialect::Go) => argument(0).instance(),
            ("type", Dialect::Python) if function.arguments.is_empty() => argument(0),
            ("type" | "Type", Dialect::Python) | ("parse" | "from_str", Dialect::Rust) => {
                function.argument(0)
            }
            ("getattr", Dialect::Python) => Value::Unknown,
            ("next", Dialect::Python) => element(0),
            ("max" | "min", Dialect::Python) if count == 1 => element(0),
            ("enumerate", Dialect::Python) => {
                sequence(tuple(vec![Value::builtin("int", Vec::new()), element(0)]))
            }
            ("zip", Dialect::Python) => sequence(tuple((0..count.min(4)).map(element).collect())),
            ("values", Dialect::Script) if owner == "Object" => {
                sequence(self.record_item(&argument(0), file))
            }
            ("entries", Dialect::Script) if owner == "Object" => sequence(tuple(vec![
                Value::builtin("string", Vec::new()),
                self.record_item(&argument(0), file),
            ])),
            ("all" | "resolve", Dialect::Script) if owner == "Promise" => {
                function.derive("Promise", vec![argument(0)])
            }
            ("Some", _) => function.derive("Option", vec![argument(0)]),
            ("Ok", _) => function.derive("Result", vec![argument(0)]),
            ("new" | "with_capacity" | "default" | "pin", Dialect::Rust)
                if is_in(COLLECTIONS, owner) =>
            {
                function.derive(owner, vec![Value::Unknown, Value::Unknown])
            }
            ("new" | "pin", Dialect::Rust)
                if is_in(POINTERS, owner) || is_in("Mutex RwLock RefCell Cell", owner) =>
            {
                function.derive(owner, vec![argument(0)])
            }
            _ if is_static && count > 0 && is_in(IDENTITIES, name) => argument(0),
            _ if is_static
                && count > 0
                && is_in(COLLECTORS, name)
                && function.arguments.is_empty() =>
            {
                sequence(element(if name == "filter" { count - 1 } else { 0 }))
            }
            // A constructor.
            _ if is_in(COLLECTIONS, name)
                || !function.arguments.is_empty() && dialect == Dialect::Cpp =>
            {
                function.derive(name, function.arguments.clone())
            }
            _ => return None,
        })
    }

    fn record_item(&self, record: &Value, file: &Rc<File>) -> Value {
        let base = self.ancestor(record, &|base| base.as_library().is_some());
        base.map(|(base, _)| base.as_library().map_or_else(|| self.element(&base, file), item))
            .unwrap_or_default()
    }

    /// Returns the result of a well-known method of a container.
    fn method_call(
        &self,
        owner: &Library,
        name: &str,
        argument: &dyn Fn(usize) -> Value,
        file: &Rc<File>,
    ) -> Option<Value> {
        let dialect = file.dialect;
        let wrap = |wrapper: &str, inner: Value| owner.derive(wrapper, vec![inner]);
        let pair = |first: Value, second: Value| {
            wrap("Iterator", owner.derive("tuple", vec![first, second]))
        };
        let mapped = |index: usize| self.result(&argument(index), &[], file);
        let is_rust = dialect == Dialect::Rust;
        Some(match name {
            "get" | "release" if owner.name.ends_with("_ptr") => wrap("*", owner.argument(0)),
            "data" if dialect == Dialect::Cpp => wrap("*", owner.argument(0)),
            "find" if dialect == Dialect::Cpp => iterator(owner, dialect),
            // Some libraries return the guard in a `Result`, and some do not.
            "lock" | "read" | "write" if is_rust => {
                let guard = wrap("MutexGuard", owner.argument(0));
                Value::union([wrap("Result", guard.clone()), guard])
            }
            "borrow" | "borrow_mut" => wrap("Ref", owner.argument(0)),
            "into" | "as_ref" | "as_mut" if is_in("Into AsRef AsMut", &owner.name) => {
                owner.argument(0)
            }
            "getKey" | "key" => owner.argument(0),
            "keys" | "keySet" | "into_keys" => wrap("Iterator", owner.argument(0)),
            "values" | "values_mut" | "into_values" => wrap("Iterator", item(owner)),
            "entry" | "findFirst" | "findAny" => wrap("Optional", item(owner)),
            "items" | "entries" if is_map(owner) => pair(owner.argument(0), owner.argument(1)),
            "enumerate" | "entries" => {
                pair(Value::builtin("int", Vec::new()), element(owner, dialect))
            }
            "zip" => pair(element(owner, dialect), self.element(&argument(0), file)),
            "map" => owner.derive(&owner.name, vec![mapped(0), owner.argument(1)]),
            "then" => wrap("Promise", unwrap(&mapped(0), dialect)),
            "and_then" => mapped(0),
            "map_or" | "map_or_else" => mapped(1),
            "fold" => argument(0),
            "reduce" if dialect == Dialect::Script => argument(1).or_else(|| item(owner)),
            "filter_map" | "find_map" | "flat_map" | "flatMap" => {
                wrap("Iterator", self.element(&mapped(0), file))
            }
            "flatten" | "flat" => wrap("Iterator", self.element(&owner.argument(0), file)),
            "chunks" | "windows" => wrap("Iterator", wrap("slice", owner.argument(0))),
            "remove" if is_rust && &*owner.name == "Vec" => item(owner),
            _ if is_in(SAME, name) || name == "new" => {
                owner.derive(&owner.name, owner.arguments.clone())
            }
            _ if is_in(ITERATORS, name) => iterator(owner, dialect),
            _ if is_in(ITEMS, name) && is_rust => wrap("Option", item(owner)),
            _ if is_in(ITEMS, name) || is_in(UNWRAPPERS, name) => item(owner),
            "apply" | "call" if dialect == Dialect::Java => {
                owner.argument(owner.arguments.len() - 1)
            }
            _ => return None,
        })
    }

    /// Returns the type that a function of a library expects for an argument: for a lambda, a
    /// stand-in whose type arguments are the lambda's parameters.
    pub(in crate::eval) fn library_argument(
        &self,
        function: &Library,
        arguments: &[ExprId],
        index: usize,
        file: &Rc<File>,
    ) -> Value {
        let (name, dialect) = (&*function.name, file.dialect);
        let callback = |parameters: Vec<Value>| function.derive("callback", parameters);
        let Some(owner) = function.owner.as_library().filter(|owner| !owner.arguments.is_empty())
        else {
            return match name {
                "append" if index > 0 => self.element(&self.eval(file, arguments[0]), file),
                _ => {
                    let others =
                        arguments.iter().take(index.min(2)).map(|other| self.eval(file, *other));
                    let parts =
                        others.map(|other| self.element(&other, file).or_else(|| other.instance()));
                    function
                        .derive("argument", parts.filter(|part| part.as_type().is_some()).collect())
                }
            };
        };
        let element = element(owner, dialect);
        match name {
            "push" | "push_back" | "unshift" | "add" | "append" | "set" | "insert" => item(owner),
            "map_err" | "unwrap_or_else" | "or_else" | "catch" => callback(vec![owner.argument(1)]),
            "fold" | "try_fold" => callback(vec![self.eval(file, arguments[0]), element]),
            "reduce" if arguments.len() > 1 => {
                callback(vec![self.eval(file, arguments[1]), element])
            }
            _ if is_map(owner) && dialect == Dialect::Script => {
                callback(vec![owner.argument(1), owner.argument(0)])
            }
            _ if is_map(owner) => callback(owner.arguments.clone()),
            _ if dialect == Dialect::Script && !name.contains("ort") => {
                callback(vec![element, Value::Unknown])
            }
            _ => callback(vec![element]),
        }
    }
}
