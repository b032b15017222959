//! Evaluates calls, and the types that they expect of their arguments.

use std::rc::Rc;

use super::{Bound, File, Meaning, Query, Value, generics::is_open, scopes::MAX_NAMESAKES};
use crate::{
    model::{Arity, Dialect, Expr, ExprId, Kind, Space},
    session::Session,
};

impl Session<'_> {
    pub(super) fn call(&self, file: &Rc<File>, callee: ExprId, arguments: &[ExprId]) -> Value {
        if let Some(called) = self.called_macro(file, callee).filter(|_| file.dialect.is_c_family())
        {
            return self.expand(&called, self.eval_all(file, arguments));
        }
        let value = self.eval(file, callee);
        let is_constructor = match file.exprs[callee] {
            Expr::Generic(base, _) => is_type_name(&file.exprs[base]),
            ref name => is_type_name(name),
        };
        // These are not functions, and their value is the result: an accessor of a Java record, a C
        // macro, and the type in a `new` expression.
        let is_result = |bound: &Bound| {
            bound.symbol.kind == Kind::Macro
                || bound.symbol.kind == Kind::Field && bound.symbol.is_property
        };
        match value {
            Value::Object(class) if is_constructor => {
                self.result(&Value::Class(class), arguments, file)
            }
            Value::Library(_) if is_constructor => value,
            Value::Function(_) => self.result(&value, arguments, file),
            _ if self.meaning(file, callee).bounds().first().is_some_and(is_result) => {
                value.instance()
            }
            _ => self.result(&value, arguments, file),
        }
    }

    /// Returns the result of calling a value.
    pub(super) fn result(&self, callee: &Value, arguments: &[ExprId], file: &Rc<File>) -> Value {
        self.nested(|| match callee {
            Value::Library(function) => self.library_call(function, arguments, file),
            Value::Union(_) => callee.map(|part| self.result(part, arguments, file)),
            Value::Class(class) => {
                let is_generic = !class.symbol.type_parameters.is_empty() && class.types.is_empty();
                let constructor =
                    is_generic.then(|| self.callable(callee, arguments, file)).flatten();
                let inferred = constructor.map(|found| self.infer(&found, arguments, file, true));
                Value::Object(
                    class.with(inferred.map(|found| found.types.to_vec()).unwrap_or_default()),
                )
            }
            _ => match self.callable(callee, arguments, file) {
                Some(function) => {
                    let result = self.declared(&function);
                    if is_open(&result, 3) {
                        self.declared(&self.infer(&function, arguments, file, true))
                    } else if !result.is_known()
                        && file.dialect == Dialect::Script
                        && is_capitalized(&function)
                    {
                        Value::Object(function)
                    } else {
                        result
                    }
                }
                // A Python class that is passed as `cls` is an instance to the resolver.
                None if matches!(file.dialect, Dialect::Python | Dialect::Rust | Dialect::Cpp) => {
                    callee.clone()
                }
                None => Value::Unknown,
            },
        })
    }

    /// Returns the function that runs when a value is called.
    pub(super) fn callable(
        &self,
        callee: &Value,
        arguments: &[ExprId],
        file: &Rc<File>,
    ) -> Option<Bound> {
        let among = |name: &str, space: Space| {
            let found = self.member(callee, Query { name, space, from: file }).bounds().to_vec();
            self.best_overloads(found, arguments, file).into_iter().next()
        };
        let first_of = |values: &[Value]| {
            self.nested(|| values.iter().find_map(|value| self.callable(value, arguments, file)))
        };
        match (callee, file.dialect) {
            (Value::Function(function), _) => Some(function.clone()),
            (Value::Union(parts), _) => first_of(parts),
            (Value::Parameter(parameter), _) => first_of(&self.supers(&parameter.clone().into())),
            (Value::Class(_), Dialect::Python) => {
                among("__init__", Space::Any).or_else(|| among("__new__", Space::Any))
            }
            (Value::Class(_), Dialect::Script) => among("constructor", Space::Constructor),
            (Value::Class(class), Dialect::Rust) => Some(class.clone()),
            (Value::Class(class), _) => among(&class.symbol.name, Space::Constructor),
            (Value::Object(_), Dialect::Python) => among("__call__", Space::Any),
            (Value::Object(_), Dialect::Cpp) => among("operator()", Space::Any),
            (Value::Object(class), Dialect::Script) => {
                among("()", Space::Any).or_else(|| first_of(&self.supers(class)))
            }
            (Value::Object(class), _) => {
                single_method(class).or_else(|| first_of(&self.supers(class)))
            }
            _ => None,
        }
    }

    /// Infers a function's type parameters from the arguments of a call.
    fn infer(
        &self,
        function: &Bound,
        arguments: &[ExprId],
        file: &Rc<File>,
        with_lambdas: bool,
    ) -> Bound {
        let mut types = Vec::new();
        for (index, argument) in arguments.iter().enumerate() {
            let expected = self.parameter_type(function, index);
            if is_open(&expected, 3)
                && (with_lambdas || !matches!(file.exprs[*argument], Expr::Def(_)))
            {
                self.unify(&expected, &self.eval(file, *argument), &mut types, file);
            }
        }
        let given = function
            .types
            .iter()
            .map(|(name, value)| (name.clone(), self.substitute(value, &types)));
        let given = given.filter(|(_, value)| value.is_known()).collect();
        function.with(types).with(given)
    }

    /// Returns the type that a function declares for the argument at `index`.
    pub(super) fn parameter_type(&self, function: &Bound, index: usize) -> Value {
        let (file, parameters) = (&function.symbol.file, &function.symbol.parameters);
        let rest =
            parameters.iter().take(index + 1).find(|id| file.defs[**id].arity == Arity::Many);
        let Some(id) = rest.or(parameters.get(index)) else { return Value::Unknown };
        let declared = self.declared(&Bound { receiver: None, ..function.at(*id) });
        if rest.is_some() && !file.dialect.is_c_family() {
            self.element(&declared, file)
        } else {
            declared
        }
    }

    /// Returns the value that a call calls, as a class if it is a constructor, and its arguments.
    fn callee<'f>(&self, file: &'f Rc<File>, call: ExprId) -> (Value, &'f [ExprId]) {
        let Expr::Call(callee, arguments) = &file.exprs[call] else { return (Value::Unknown, &[]) };
        let base = if let Expr::Generic(base, _) = file.exprs[*callee] { base } else { *callee };
        let is_class = is_type_name(&file.exprs[base])
            || matches!(file.exprs[base], Expr::This(_) | Expr::Super(_) | Expr::Def(_))
            || matches!(file.exprs[base], Expr::Name(name) if name.span.of(&file.text) == "cls");
        let callee = self.eval(file, *callee).map(|part| match part {
            Value::Object(class) if is_class => Value::Class(class.clone()),
            Value::Library(of)
                if file.dialect == Dialect::Python && matches!(&*of.name, "type" | "Type") =>
            {
                of.argument(0).as_type().map_or(part.clone(), |class| Value::Class(class.clone()))
            }
            _ => part.clone(),
        });
        (callee, arguments)
    }

    /// Returns the type that a call expects for an argument.
    pub(super) fn argument(&self, file: &Rc<File>, call: ExprId, index: usize) -> Value {
        let (callee, arguments) = self.callee(file, call);
        if let Value::Library(function) = &callee {
            return self.library_argument(function, arguments, index, file);
        }
        let Some(function) = self.callable(&callee, arguments, file) else { return Value::Unknown };
        let expected = self.parameter_type(&function, index);
        if !is_open(&expected, 3) {
            return expected;
        }
        let mut inferred = self.infer(&function, arguments, file, false);
        if let Some(declared) = file.expected.get(&call) {
            let mut types = inferred.types.to_vec();
            self.unify(&self.declared(&function), &self.eval(file, *declared), &mut types, file);
            inferred = inferred.with(types);
        }
        // Rust declares a closure as a type parameter, whose bound mentions other type parameters.
        let expected = match &expected {
            Value::Parameter(parameter) if !parameter.supers.is_empty() => {
                Value::union(self.supers(&parameter.clone().into()))
            }
            _ => expected,
        };
        self.substitute(&expected, &self.with_defaults(inferred).types)
    }

    /// Returns the type of a parameter of a function type.
    pub(super) fn parameter(&self, function: &Value, index: usize, from: &Rc<File>) -> Value {
        function.map(|part| match part {
            Value::Library(library) if &*library.name == "Callable" => {
                self.nth(&library.argument(0), index, from)
            }
            // The function may pass anything, but most likely a part of its other arguments.
            Value::Library(library)
                if &*library.name == "argument" || library.arguments.is_empty() =>
            {
                library.derive("", [&library.arguments[..], &[Value::Unknown]].concat())
            }
            Value::Library(library) => library.argument(index.min(library.arguments.len() - 1)),
            _ => {
                let function = self.callable(part, &[], from);
                function.map(|function| self.parameter_type(&function, index)).unwrap_or_default()
            }
        })
    }

    /// Looks up the parameter that a keyword argument is for.
    pub(super) fn keyword(&self, file: &Rc<File>, call: ExprId, name: &str) -> Meaning {
        let (callee, arguments) = self.callee(file, call);
        let Some(function) = self.callable(&callee, arguments, file) else {
            // A data class has a parameter for each field.
            return match callee {
                Value::Library(library) => {
                    Meaning::Value(self.library_argument(&library, arguments, usize::MAX, file))
                }
                _ => self.member(&callee, Query::any(name, file)),
            };
        };
        // Overloads are chosen by position, so the keyword may be that of another overload.
        let symbol = &function.symbol;
        let overloads = symbol.file.named_in(symbol.scope, &symbol.name).iter().take(MAX_NAMESAKES);
        let others = overloads.flat_map(|id| &symbol.file.defs[*id].parameters);
        let mut parameters = symbol.parameters.iter().chain(others).map(|id| function.at(*id));
        Meaning::symbols(
            parameters
                .find(|found| &*found.symbol.name == name && found.symbol.arity != Arity::Many),
        )
        .or_else(|| match callee {
            Value::Class(_) => {
                Meaning::symbols(self.member(&callee, Query::any(name, file)).bounds().to_vec())
            }
            _ => Meaning::Unknown,
        })
    }
}

fn is_type_name(expr: &Expr) -> bool {
    matches!(expr, Expr::Name(name) | Expr::Member(_, name) if name.space == Space::Type)
}

fn is_capitalized(function: &Bound) -> bool {
    function.symbol.name.starts_with(char::is_uppercase)
}

/// Returns the method of a Java interface that a lambda implements.
fn single_method(class: &Bound) -> Option<Bound> {
    let Bound { symbol, .. } = class;
    if symbol.kind != Kind::Interface || symbol.file.dialect != Dialect::Java {
        return None;
    }
    let mut members = symbol.file.defs.iter().enumerate().skip(symbol.id + 1);
    let found = members.find(|(_, def)| Some(def.scope) == symbol.body && def.is_declaration);
    found.map(|(id, _)| class.at(id))
}
