//! Evaluates the expressions of a model: finds the definitions that a name refers to, and as much
//! of an expression's type as is needed to find its members.

mod calls;
mod collections;
mod constness;
mod entities;
mod extensions;
mod generics;
mod library;
mod macros;
mod members;
mod overloads;
mod scopes;

use std::rc::Rc;

use crate::{
    model::{Dialect, Expr, ExprId, Kind, Reference, ScopeId, Space, UNKNOWN},
    session::Session,
    value::{
        Bound, DEFERRED, File, Library, Meaning, Module, Query, STANDARD_LIBRARY, Symbol, Types,
        Value,
    },
};

impl Session<'_> {
    /// Returns the thing that an expression refers to.
    pub(crate) fn meaning(&self, file: &Rc<File>, expr: ExprId) -> Meaning {
        self.memoized(&self.meanings, (file.index, expr), || {
            let found = match file.exprs[expr] {
                Expr::Name(name) => self.lexical(name, query(file, name)),
                Expr::Member(of, name) => self.qualified(file, of, name),
                Expr::Keyword(call, name) => self.keyword(file, call, name.of(&file.text)),
                Expr::DefaultExport(of) => {
                    self.default_export(&self.eval(file, of), Query::any("", file))
                }
                _ => Meaning::value(self.eval(file, expr)),
            };
            match (found, file.calls.get(&expr)) {
                (Meaning::Symbols(found), Some(call)) => {
                    Meaning::symbols(self.choose(found, file, *call))
                }
                (found, _) => found,
            }
        })
    }

    fn qualified(&self, file: &Rc<File>, qualifier: ExprId, name: Reference) -> Meaning {
        let of = self.eval(file, qualifier);
        let found = self.member(&of, query(file, name));
        let unqualified = || self.lexical(name, Query { space: Space::Value, ..query(file, name) });
        match (name.space, file.dialect) {
            (Space::Field, Dialect::Go) if !found.is_found() && self.is_collection(&of) => {
                unqualified()
            }
            // `#define sk_state common.state` lets a macro stand for a member.
            (_, Dialect::C) if !found.is_known() && of.is_known() => {
                let global = unqualified();
                Meaning::symbols(
                    global
                        .bounds()
                        .iter()
                        .filter(|found| found.symbol.kind == Kind::Macro)
                        .cloned(),
                )
            }
            (Space::Field, Dialect::Java | Dialect::Cpp) if !found.is_found() => {
                Meaning::best([found, unqualified()])
            }
            (_, Dialect::Script) if self.is_own_global(&of, query(file, name)) => Meaning::Unknown,
            (_, Dialect::Other) => self.other_member(qualifier, name, found, query(file, name)),
            _ => found,
        }
    }

    /// Returns the value of an expression.
    pub(crate) fn eval(&self, file: &Rc<File>, expr: ExprId) -> Value {
        if expr == UNKNOWN {
            return Value::Unknown;
        }
        self.memoized(&self.values, (file.index, expr), || {
            let narrowed = file.narrowed.get(&expr).map(|value| self.eval(file, *value));
            let value = match narrowed.unwrap_or_default() {
                Value::Unknown => self.compute(file, expr),
                narrowed if file.dialect == Dialect::Python || narrowed.as_library().is_some() => {
                    Value::union([narrowed, self.compute(file, expr)])
                }
                narrowed => narrowed,
            };
            value.bounded()
        })
    }

    pub(crate) fn eval_all(&self, file: &Rc<File>, exprs: &[ExprId]) -> Vec<Value> {
        exprs.iter().map(|expr| self.eval(file, *expr)).collect()
    }

    fn compute(&self, file: &Rc<File>, expr: ExprId) -> Value {
        match &file.exprs[expr] {
            Expr::Member(of, name) if name.space == Space::Type => generics::with_deferred(
                &self.eval(file, *of),
                name.span.of(&file.text),
                self.named_type(file, expr),
            ),
            Expr::Name(name) if matches!(name.space, Space::Type | Space::Tag) => {
                self.named_type(file, expr)
            }
            Expr::Name(_) | Expr::Member(..) => self.value(&self.meaning(file, expr), file),
            Expr::Keyword(..) | Expr::DefaultExport(_) => {
                self.value(&self.meaning(file, expr), file)
            }
            Expr::Call(callee, arguments) => self.call(file, *callee, arguments),
            Expr::Generic(base, arguments) => self.apply(file, *base, arguments),
            Expr::Index(of, indices) => self.subscript(file, *of, indices),
            _ => self.compute_simple(file, expr),
        }
    }

    /// Returns a value of the type that a name refers to.
    fn named_type(&self, file: &Rc<File>, expr: ExprId) -> Value {
        match self.meaning(file, expr) {
            // In TypeScript, a type without arguments has its defaults.
            Meaning::Symbols(found) if file.dialect == Dialect::Script => {
                self.value_of(&self.with_defaults(found[0].clone())).instance()
            }
            meaning => self.value(&meaning, file).instance(),
        }
    }

    /// Evaluates the less common expressions. They are apart from the others to keep the stack
    /// frames of deep recursion small.
    fn compute_simple(&self, file: &Rc<File>, expr: ExprId) -> Value {
        let eval = |expr: &ExprId| self.eval(file, *expr);
        match &file.exprs[expr] {
            Expr::Element(of) => self.element(&eval(of), file),
            Expr::Key(of) => self.key(&eval(of)),
            Expr::Nth(of, index) => self.nth(&eval(of), *index, file),
            Expr::Payload { of, pattern, index } => self.payload(&eval(of), &eval(pattern), *index),
            Expr::Unwrap(of) => library::unwrap(&eval(of), file.dialect),
            Expr::Enter(of) => self.enter(&eval(of), file),
            Expr::Deref(of) => self.dereference(&eval(of), file),
            Expr::Builtin(name, arguments) => Value::builtin(name, self.eval_all(file, arguments)),
            Expr::Literal(text) => Value::builtin(&format!("'{}", text.of(&file.text)), Vec::new()),
            Expr::Union(parts) => Value::union(parts.iter().map(eval)),
            Expr::Discriminated { of, key, value } => {
                self.discriminate(&eval(of), Query::any(key.of(&file.text), file), &eval(value))
            }
            Expr::Guarded(result) => {
                let result = eval(result);
                let guard = result.as_library().filter(|result| &*result.name == "boolean");
                guard.map(|guard| guard.argument(0)).unwrap_or_default()
            }
            Expr::Def(id) if file.defs[*id].kind.is_function() => {
                Value::Function(Symbol::new(file, *id).into())
            }
            Expr::Def(id) => Value::Object(Symbol::new(file, *id).into()),
            Expr::Instance(of) => eval(of).instance(),
            Expr::This(scope) => self.this(file, *scope),
            Expr::Super(scope) => {
                match self.this(file, *scope).as_type().map(|this| self.supers(this)) {
                    Some(supers) if supers.is_empty() && file.dialect == Dialect::Java => {
                        Value::builtin("Object", Vec::new())
                    }
                    supers => Value::union(supers.unwrap_or_default()),
                }
            }
            Expr::Module(path, scope) => self.module(file, path, *scope),
            Expr::Argument(call, index) => self.argument(file, *call, *index),
            Expr::Parameter(function, index) => self.parameter(&eval(function), *index, file),
            _ => Value::Unknown,
        }
    }

    /// Returns the value of a name.
    pub(crate) fn value(&self, meaning: &Meaning, from: &Rc<File>) -> Value {
        match meaning {
            Meaning::Unknown => Value::Unknown,
            Meaning::Value(value) => self.project(value, from),
            Meaning::Symbols(found)
                if from.dialect == Dialect::Script && found[0].symbol.kind == Kind::Field =>
            {
                Value::union(found.iter().take(8).map(|bound| self.value_of(bound)))
            }
            Meaning::Symbols(found) => {
                let mut values = found.iter().take(4).map(|bound| self.value_of(bound));
                values.find(Value::is_known).unwrap_or_default()
            }
        }
    }

    /// Returns the value of a definition.
    pub(crate) fn value_of(&self, bound: &Bound) -> Value {
        let symbol = &bound.symbol;
        let dialect = symbol.file.dialect;
        match symbol.kind {
            Kind::Module if dialect == Dialect::Cpp => {
                Value::Module(Module::Named(symbol.namespace().into()))
            }
            Kind::Module | Kind::Variant if symbol.value == UNKNOWN => Value::Class(bound.clone()),
            Kind::TypeParameter => self.substitute(&Value::Parameter(symbol.clone()), &bound.types),
            kind if kind.is_type() && symbol.is_declaration => {
                Value::Class(self.c_definition(symbol).map_or(bound.clone(), Bound::from))
            }
            kind if kind.is_type() => Value::Class(bound.clone()),
            kind if kind.is_function() && !symbol.is_property => Value::Function(bound.clone()),
            Kind::Alias if dialect.is_c_family() || dialect == Dialect::Go => {
                // The name of a type can be called, to convert or construct a value.
                match self.declared(bound) {
                    Value::Object(class) => Value::Class(class),
                    other => other,
                }
            }
            _ => self.declared(bound),
        }
    }

    /// Returns the type of a variable, or the result of a function.
    pub(crate) fn declared(&self, bound: &Bound) -> Value {
        let Symbol { file, .. } = &bound.symbol;
        match (&file.exprs[bound.symbol.value], &bound.receiver) {
            (Expr::This(_), Some(receiver)) => receiver.instance(),
            _ => self.substitute(&self.eval(file, bound.symbol.value), &bound.types),
        }
    }

    /// Returns the receiver of the method that contains `scope`.
    fn this(&self, file: &Rc<File>, scope: ScopeId) -> Value {
        let mut outermost_function = None;
        for owner in file.owners(scope).map(|id| Symbol::new(file, id)) {
            let declared = owner.body.and_then(|body| file.named_in(body, "this").first());
            match (owner.kind, declared) {
                (_, Some(parameter))
                    if file.defs[*parameter].value != UNKNOWN
                        && file.dialect == Dialect::Script =>
                {
                    return self.eval(file, file.defs[*parameter].value);
                }
                (Kind::Impl, _) => return self.eval(file, owner.value).instance(),
                // In TypeScript, the `this` type skips object types that are written inline.
                (Kind::Interface, _) if owner.name.is_empty() => {}
                (kind, _) if kind.is_type() => return Value::Object(owner.into()),
                (Kind::Function, _) if !owner.name.is_empty() => outermost_function = Some(owner),
                _ => {}
            }
        }
        // A JavaScript function may be a constructor.
        let constructor = outermost_function.filter(|_| file.dialect == Dialect::Script);
        constructor.map(|function| Value::Object(function.into())).unwrap_or_default()
    }
}

fn query(file: &Rc<File>, name: Reference) -> Query<'_> {
    Query { name: name.span.of(&file.text), space: name.space, from: file }
}
