//! Applies and infers the values of type parameters.

use std::rc::Rc;

use super::{Bound, DEFERRED, File, Query, Symbol, Types, Value, library};
use crate::{
    model::{Dialect, ExprId, Kind, UNKNOWN},
    session::Session,
};

/// Adds to the value of a member of `of` a stand-in, which yields a more specific value once the
/// type parameter `of` is known.
pub(super) fn with_deferred(of: &Value, key: &str, value: Value) -> Value {
    let is_parameter = |part: &&Value| {
        matches!(part, Value::Parameter(_))
            || part.as_library().is_some_and(|part| &*part.name == DEFERRED)
    };
    let Some(parameter) = of.alternatives().iter().find(is_parameter) else { return value };
    Value::union([
        Value::builtin(DEFERRED, vec![parameter.clone(), Value::builtin(key, Vec::new())]),
        value,
    ])
}

impl Session<'_> {
    /// Evaluates `base<arguments>`.
    pub(super) fn apply(&self, file: &Rc<File>, base: ExprId, arguments: &[ExprId]) -> Value {
        let arguments: Vec<_> =
            self.eval_all(file, arguments).iter().map(Value::instance).collect();
        let bind = |bound: &Bound| {
            let parameters = self.type_parameters(&bound.symbol);
            let outer = bound
                .types
                .iter()
                .filter(|(name, _)| !parameters.contains(name))
                .cloned()
                .collect::<Types>();
            let types = parameters.into_iter().zip(arguments.clone()).chain(outer).collect();
            self.with_defaults(Bound { types: Rc::new(types), ..bound.clone() })
        };
        let meaning = self.meaning(file, base);
        if let Some(alias) =
            meaning.bounds().first().filter(|bound| bound.symbol.kind == Kind::Alias)
        {
            return self.declared(&bind(alias));
        }
        let first = arguments.first().cloned().unwrap_or_default();
        match self.eval(file, base) {
            Value::Class(class) if file.dialect == Dialect::Python => Value::Object(bind(&class)),
            Value::Class(class) => Value::Class(bind(&class)),
            Value::Object(class) => Value::Object(bind(&class)),
            Value::Function(function) => Value::Function(bind(&function)),
            Value::Library(base) => match &*base.name {
                "ReturnType" | "InstanceType" => self.result(&first, &[], file),
                "Parameters" | "ConstructorParameters" => {
                    let parameters = (0..4).map(|index| self.parameter(&first, index, file));
                    base.derive("tuple", parameters.collect())
                }
                _ => library::apply(&base, arguments, file.dialect),
            },
            other => other,
        }
    }

    /// Gives the type parameters that have no value their defaults.
    pub(super) fn with_defaults(&self, bound: Bound) -> Bound {
        let parameters: Vec<_> =
            bound.symbol.type_parameters.iter().map(|id| bound.symbol.at(*id)).collect();
        parameters.into_iter().fold(bound, |bound, parameter| {
            if parameter.value == UNKNOWN
                || bound.types.iter().any(|(known, _)| *known == parameter)
            {
                return bound;
            }
            let default =
                self.substitute(&self.eval(&parameter.file, parameter.value), &bound.types);
            bound.with(vec![(parameter, default)])
        })
    }

    fn type_parameters(&self, symbol: &Symbol) -> Vec<Symbol> {
        let mut found: Vec<_> = symbol.type_parameters.iter().map(|id| symbol.at(*id)).collect();
        if found.is_empty() && symbol.file.dialect == Dialect::Python {
            // A Python class has the type variables that its bases mention.
            for base in self.eval_all(&symbol.file, &symbol.supers).iter().rev() {
                for argument in arguments(base) {
                    if let Value::Parameter(parameter) = argument
                        && !found.contains(parameter)
                    {
                        found.push(parameter.clone());
                    }
                }
            }
        }
        found
    }

    /// Replaces type parameters with their values.
    pub(super) fn substitute(&self, value: &Value, types: &Types) -> Value {
        if types.is_empty() {
            return value.clone();
        }
        let rebind = |bound: &Bound| {
            let own = bound
                .types
                .iter()
                .map(|(name, value)| (name.clone(), self.substitute(value, types)));
            // A type without arguments is anonymous, nested or `Self`, and sees the outer ones.
            let outer = if bound.types.is_empty() || bound.symbol.name.is_empty() {
                types.clone()
            } else {
                Vec::new()
            };
            Bound { types: Rc::new(outer), ..bound.clone() }.with(own.collect())
        };
        self.nested(|| match value {
            Value::Parameter(parameter) => {
                let found =
                    types.iter().find(|(name, value)| name == parameter && value.is_known());
                found.map_or(value, |(_, value)| value).clone()
            }
            Value::Library(member) if &*member.name == DEFERRED => {
                let (of, key) = (self.substitute(&member.argument(0), types), member.argument(1));
                let (key, from) = (key.as_library().map_or("", |key| &key.name), &types[0].0.file);
                with_deferred(
                    &of,
                    key,
                    self.value(&self.member(&of, Query::any(key, from)), from).instance(),
                )
            }
            Value::Library(library) if !library.arguments.is_empty() => {
                let arguments =
                    library.arguments.iter().map(|argument| self.substitute(argument, types));
                library.derive(&library.name, arguments.collect())
            }
            Value::Class(class) => Value::Class(rebind(class)),
            Value::Object(class) => Value::Object(rebind(class)),
            Value::Function(function) => Value::Function(rebind(function)),
            Value::Union(_) => value.map(|part| self.substitute(part, types)),
            _ => value.clone(),
        })
    }

    /// Adds to `types` the values of type parameters that make `pattern` equal to `actual`.
    pub(super) fn unify(
        &self,
        pattern: &Value,
        actual: &Value,
        types: &mut Types,
        from: &Rc<File>,
    ) {
        self.nested(|| match (pattern, actual) {
            (_, Value::Unknown) => {}
            (Value::Parameter(parameter), _)
                if !types.iter().any(|(known, _)| known == parameter) =>
            {
                types.push((parameter.clone(), actual.clone()));
                for bound in self.supers(&parameter.clone().into()) {
                    self.unify(&bound, actual, types, from);
                }
            }
            (Value::Union(parts), _) => {
                // A bare type parameter matches anything, so it comes last.
                let (bare, others): (Vec<_>, Vec<_>) =
                    parts.iter().partition(|p| matches!(p, Value::Parameter(_)));
                others
                    .into_iter()
                    .chain(bare)
                    .for_each(|part| self.unify(part, actual, types, from));
            }
            (Value::Library(pattern), Value::Library(actual)) => {
                for (pattern, actual) in pattern.arguments.iter().zip(&actual.arguments) {
                    self.unify(pattern, actual, types, from);
                }
            }
            (Value::Library(pattern), _) => {
                let inner = match actual {
                    Value::Function(function) => self.declared(function),
                    Value::Class(_) => actual.instance(),
                    _ if &*pattern.name == "*" => actual.clone(),
                    _ => self.element(actual, from),
                };
                pattern
                    .arguments
                    .last()
                    .into_iter()
                    .for_each(|last| self.unify(last, &inner, types, from));
            }
            (Value::Function(pattern), _) => {
                self.unify(&self.declared(pattern), &self.result(actual, &[], from), types, from);
            }
            (Value::Object(_), Value::Function(function)) => {
                self.unify(&self.result(pattern, &[], from), &self.declared(function), types, from);
            }
            (Value::Object(pattern), _) if !pattern.types.is_empty() => {
                let is_same =
                    |base: &Value| base.as_type().is_some_and(|base| base.symbol == pattern.symbol);
                let Some((Value::Object(actual), _)) = self.ancestor(actual, &is_same) else {
                    return;
                };
                for (name, value) in pattern.types.iter() {
                    let given = self.substitute(&Value::Parameter(name.clone()), &actual.types);
                    self.unify(value, &given, types, from);
                }
            }
            _ => {}
        });
    }
}

fn arguments(value: &Value) -> Vec<&Value> {
    match value {
        Value::Library(library) => library.arguments.iter().collect(),
        Value::Object(class) => class.types.iter().map(|(_, value)| value).collect(),
        Value::Union(parts) => parts.iter().collect(),
        _ => Vec::new(),
    }
}

/// Checks whether a value may depend on a type parameter, up to a depth.
pub(super) fn is_open(value: &Value, depth: u32) -> bool {
    match value {
        Value::Parameter(_) | Value::Function(_) => true,
        Value::Object(class) if class.symbol.name.is_empty() => true,
        Value::Object(class) if class.types.is_empty() => !class.symbol.type_parameters.is_empty(),
        _ => {
            depth > 0 && arguments(value).into_iter().take(8).any(|inner| is_open(inner, depth - 1))
        }
    }
}
