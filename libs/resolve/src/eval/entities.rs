//! Relates definitions to each other: those that define the same thing, and those that implement
//! another.

use super::{Meaning, Query, Symbol, Value, scopes::MAX_NAMESAKES};
use crate::{
    model::{Dialect, Kind, Space},
    session::Session,
};

impl Session<'_> {
    /// Returns all the definitions of the thing that `symbol` defines, best first.
    pub(crate) fn entity(&self, symbol: &Symbol) -> Vec<Symbol> {
        let file = &symbol.file;
        let namesakes =
            || file.named_in(symbol.scope, &symbol.name).iter().map(|id| symbol.at(*id));
        let related = |is_related: &dyn Fn(&Symbol) -> bool| {
            let all = namesakes().filter(|other| other.kind != Kind::Import && is_related(other));
            all.take(MAX_NAMESAKES).chain([symbol.clone()]).collect()
        };
        match file.dialect {
            _ if symbol.kind == Kind::Constructor => {
                let class = self.owner_type(symbol);
                [symbol.clone()]
                    .into_iter()
                    .chain(class.as_type().map(|c| c.symbol.clone()))
                    .collect()
            }
            Dialect::Python => related(&|_| true),
            Dialect::Script => {
                related(&|other| other.kind == symbol.kind && other.is_static == symbol.is_static)
            }
            // `:=` assigns to a variable that the scope already has.
            Dialect::Go if symbol.kind == Kind::Variable => {
                namesakes().take(1).chain([symbol.clone()]).collect()
            }
            Dialect::C | Dialect::Cpp => {
                self.c_definition(symbol).into_iter().chain([symbol.clone()]).collect()
            }
            _ => vec![symbol.clone()],
        }
    }

    /// Returns the meaning of the name in a definition.
    pub(crate) fn defined(&self, symbol: Symbol) -> Meaning {
        if symbol.kind == Kind::Import {
            self.imported(&symbol, Query::any(&symbol.name, &symbol.file))
        } else {
            Meaning::symbols([symbol])
        }
    }

    /// Returns the type that has `member`.
    pub(crate) fn owner_type(&self, member: &Symbol) -> Value {
        match member.owner() {
            Some(block) if block.kind == Kind::Impl => {
                self.eval(&block.file, block.value).instance()
            }
            Some(owner) if owner.kind.is_type() => Value::Object(owner.into()),
            _ => Value::Unknown,
        }
    }

    /// Checks whether a type or an `impl` block extends or implements the type `base`, or whether a
    /// method overrides the method `base`.
    pub(crate) fn implements(&self, symbol: &Symbol, base: &Symbol) -> bool {
        if symbol == base {
            return false;
        }
        if !base.kind.is_type() {
            let owners = symbol.owner().zip(self.owner_type(base).as_type().cloned());
            return symbol.name == base.name
                && owners.is_some_and(|(owner, base)| self.is_subtype(&owner, &base.symbol));
        }
        let is_go_method = symbol.kind == Kind::Impl && symbol.file.dialect != Dialect::Rust;
        (symbol.kind.is_type() || symbol.kind == Kind::Impl)
            && !is_go_method
            && self.is_subtype(symbol, base)
    }

    fn is_subtype(&self, symbol: &Symbol, base: &Symbol) -> bool {
        let value = match symbol.kind {
            Kind::Impl if symbol.supers.is_empty() => {
                self.eval(&symbol.file, symbol.value).instance()
            }
            _ => Value::Object(symbol.clone().into()),
        };
        if base.file.dialect != Dialect::Go {
            let is_base =
                |other: &Value| other.as_type().is_some_and(|other| other.symbol == *base);
            return self.ancestor(&value, &is_base).is_some_and(|(_, distance)| distance > 0);
        }
        // A Go type implements an interface by having its methods.
        let mut methods = base
            .file
            .defs
            .iter()
            .filter(|def| Some(def.scope) == base.body && !def.name.is_empty())
            .peekable();
        base.kind == Kind::Interface
            && symbol.kind != Kind::Interface
            && methods.peek().is_some()
            && methods.all(|method| {
                let query = Query { name: &method.name, space: Space::Method, from: &symbol.file };
                let found = self.member(&value, query);
                found
                    .bounds()
                    .iter()
                    .any(|found| found.symbol.parameters.len() == method.parameters.len())
            })
    }
}
