//! Finds names outside their file, by each language's rules for modules, packages and headers.

mod c;
mod go;
mod java;
mod json;
mod other;
mod python;
mod rust;
mod script;

use crate::words::is_in;
use std::rc::Rc;

use crate::{
    model::{Dialect, FILE_SCOPE, Reference, ScopeId, Space},
    session::Session,
    value::{File, Meaning, Module, Query, Value},
};

impl Session<'_> {
    /// Returns the module that an import in `scope` names.
    pub(crate) fn module(&self, file: &Rc<File>, path: &str, scope: ScopeId) -> Value {
        match file.dialect {
            Dialect::Go => self.go_package(file, path),
            Dialect::Python => self.python_module(file, path),
            Dialect::Rust => self.rust_module(file, path, scope),
            Dialect::Script => self.script_module(file, path),
            _ => Value::Module(Module::Named(path.into())),
        }
    }

    pub(crate) fn module_member(&self, module: &Module, query: Query<'_>) -> Meaning {
        match (query.from.dialect, module) {
            (Dialect::Python, _) => self.python_member(module, query),
            (Dialect::Script, _) => self.script_member(module, query),
            (Dialect::Go, Module::Directory(package)) => self.go_member(package, query),
            (Dialect::Java, Module::Named(package)) => self.java_member(package, query),
            (Dialect::Rust, Module::File(file)) => {
                self.in_module(file, FILE_SCOPE, query).or_else(|| {
                    // `#[macro_export]` puts a macro in the root of its crate.
                    let is_exported = matches!(query.space, Space::Macro | Space::Any)
                        && file.id.file_name() == "lib.rs";
                    if is_exported {
                        self.rust_macro(Query { from: file, ..query })
                    } else {
                        Meaning::Unknown
                    }
                })
            }
            (Dialect::Rust, _) => self.rust_crate(query),
            (_, Module::Named(namespace)) => self.c_member(namespace, query),
            _ => Meaning::Unknown,
        }
    }

    /// Looks up a name that no scope of its file defines.
    pub(crate) fn global(&self, at: Reference, query: Query<'_>) -> Meaning {
        match query.from.dialect {
            Dialect::C | Dialect::Cpp => self.c_global(at, query),
            Dialect::Go => self.go_global(query),
            Dialect::Java => self.java_global(query),
            Dialect::Python => python::builtin(query.name),
            Dialect::Rust => self.rust_global(query),
            Dialect::Script => self.script_global(query),
            Dialect::Other => self.other_global(query),
        }
    }
}

/// Checks whether a library comes with the language. Any other library may be in a repository that
/// the search for its package did not find.
pub(crate) fn is_standard(origin: &str, dialect: Dialect) -> bool {
    origin == crate::value::STANDARD_LIBRARY
        || match dialect {
            Dialect::Go => origin.split('/').next().is_some_and(|host| !host.contains('.')),
            Dialect::Python => is_in(python::STANDARD, origin),
            Dialect::Script => origin.starts_with("node:") || is_in(script::NODE_MODULES, origin),
            Dialect::Java => origin.starts_with("java."),
            _ => is_in("std core alloc", origin),
        }
}
