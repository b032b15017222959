//! Finds the value of a call to a C macro, by evaluating its body with the values of the arguments.

use std::rc::Rc;

use super::{File, Symbol, Types, Value, query};
use crate::{
    model::{Expr, ExprId, Kind},
    session::Session,
};

impl Session<'_> {
    /// Returns the macro with parameters that `callee` names.
    pub(super) fn called_macro(&self, file: &Rc<File>, callee: ExprId) -> Option<Symbol> {
        let meaning = self.meaning(file, callee);
        let found = &meaning.bounds().first()?.symbol;
        (found.kind == Kind::Macro && !found.parameters.is_empty()).then(|| found.clone())
    }

    pub(super) fn expand(&self, called: &Symbol, arguments: Vec<Value>) -> Value {
        let parameters = called.parameters.iter().map(|id| called.at(*id));
        self.expanded(&called.file, called.value, &parameters.zip(arguments).collect())
    }

    fn expanded(&self, file: &Rc<File>, expr: ExprId, given: &Types) -> Value {
        let inner = |expr: &ExprId| self.expanded(file, *expr, given);
        self.nested(|| match &file.exprs[expr] {
            Expr::Name(name) => {
                let argument = given
                    .iter()
                    .find(|(parameter, _)| *parameter.name == *name.span.of(&file.text));
                argument.map_or_else(|| self.eval(file, expr), |(_, value)| value.clone())
            }
            Expr::Member(of, name) => {
                self.value(&self.member(&inner(of), query(file, *name)), file)
            }
            Expr::Deref(of) | Expr::Index(of, _) => self.dereference(&inner(of), file),
            Expr::Call(callee, arguments) => {
                match (self.called_macro(file, *callee), inner(callee)) {
                    (Some(called), _) => {
                        self.expand(&called, arguments.iter().map(inner).collect())
                    }
                    (None, Value::Function(function)) => self.declared(&function),
                    // `(type)(value)` is a cast.
                    (None, other) => other.instance(),
                }
            }
            _ => self.eval(file, expr),
        })
    }
}
