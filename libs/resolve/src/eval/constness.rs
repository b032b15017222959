//! Chooses between the `const` and the other overload of a C++ method.

use std::rc::Rc;

use super::{Bound, File};
use crate::{
    model::{Expr, ExprId, Kind, ScopeId},
    session::Session,
};

impl Session<'_> {
    /// Keeps the overloads that match the receiver of `callee`, if they differ in `const`.
    pub(super) fn by_constness(
        &self,
        mut found: Vec<Bound>,
        file: &Rc<File>,
        callee: ExprId,
    ) -> Vec<Bound> {
        if found.windows(2).any(|pair| pair[0].symbol.is_const != pair[1].symbol.is_const) {
            let is_const = self.has_const_receiver(file, callee);
            found.retain(|method| method.symbol.is_const == is_const);
        }
        found
    }

    fn has_const_receiver(&self, file: &Rc<File>, member: ExprId) -> bool {
        self.nested(|| match file.exprs[member] {
            Expr::Generic(base, _) => self.has_const_receiver(file, base),
            Expr::Name(name) => is_in_const_method(file, name.scope),
            Expr::Member(of, _) => self.is_const(file, of),
            _ => false,
        })
    }

    fn is_const(&self, file: &Rc<File>, expr: ExprId) -> bool {
        let (named, is_pointer) = match &file.exprs[expr] {
            Expr::This(scope) => return is_in_const_method(file, *scope),
            Expr::Deref(pointer) => (*pointer, true),
            _ => (expr, false),
        };
        if let Expr::Builtin("*", target) = &file.exprs[named] {
            return self.nested(|| target.iter().any(|target| self.is_const(file, *target)));
        }
        // The fields of a `const` object are `const`, but the targets of its pointers are not.
        self.meaning(file, named).bounds().first().is_some_and(|Bound { symbol, .. }| {
            symbol.is_const
                || symbol.kind == Kind::Field && !is_pointer && self.has_const_receiver(file, named)
        })
    }
}

fn is_in_const_method(file: &File, scope: ScopeId) -> bool {
    file.owners(scope).any(|id| file.defs[id].is_const)
}
