//! Matches C and C++ declarations with their definitions.

use std::rc::Rc;

use crate::{
    FileId,
    model::{Dialect, Kind},
    session::{Session, named},
    value::{File, Symbol, Value},
};

impl Session<'_> {
    /// Finds the definition for a prototype, a forward declaration or an `extern` variable.
    pub(crate) fn c_definition(&self, declaration: &Symbol) -> Option<Symbol> {
        let home = &declaration.file;
        if !declaration.is_declaration || !home.dialect.is_c_family() {
            return None;
        }
        let class = self.owner_type(declaration).as_type().map(|class| class.symbol.clone());
        let defines = |def: &Symbol| {
            let has_same_owner = || match (self.owner_type(def), &class) {
                (Value::Object(owner), Some(class)) => owner.symbol == *class,
                (Value::Module(_), None) => true,
                (_, None) => {
                    def.is_global()
                        && (def.file.index == home.index || !def.is_private || def.kind.is_type())
                }
                _ => false,
            };
            !def.is_declaration
                && def.kind.is_function() == declaration.kind.is_function()
                && def.kind.is_type() == declaration.kind.is_type()
                && !matches!(def.kind, Kind::Macro | Kind::Alias | Kind::Import)
                && (home.dialect == Dialect::C
                    || def.parameters.len() == declaration.parameters.len())
                && has_same_owner()
        };
        let in_file = |file: Rc<File>| {
            let found: Vec<_> = named(&file, &declaration.name).take(64).filter(defines).collect();
            let is_overloaded =
                found.len() > 1 || home.named_in(declaration.scope, &declaration.name).len() > 1;
            let scored = found
                .into_iter()
                .map(|def| (is_overloaded && !self.has_same_parameters(&def, declaration), def));
            let best = scored.min_by_key(|(differs, def)| (*differs, def.is_inactive));
            best.filter(|(differs, _)| !differs || home.dialect == Dialect::C).map(|(_, def)| def)
        };
        in_file(home.clone()).or_else(|| {
            let mut found = self.candidates(&declaration.name, Some(&home.id.repo), &home.id, home);
            found.retain(|found| match (&class, &found.container) {
                (Some(class), Some(container)) => container.contains(&*class.name),
                (None, _) => found.kind != "field",
                _ => false,
            });
            let stem = |file: &FileId| file.file_name().split('.').next().map(str::to_owned);
            found.sort_by_cached_key(|found| stem(&found.file) != stem(&home.id));
            self.files_with(found).find_map(in_file)
        })
    }

    fn has_same_parameters(&self, a: &Symbol, b: &Symbol) -> bool {
        let types = |function: &Symbol| -> Vec<Value> {
            function.parameters.iter().map(|id| self.declared(&function.at(*id).into())).collect()
        };
        let moved = |function: &Symbol| -> Vec<bool> {
            function.parameters.iter().map(|id| function.at(*id).is_moved).collect()
        };
        a.is_const == b.is_const
            && moved(a) == moved(b)
            && types(a).iter().zip(&types(b)).all(|(a, b)| is_same_type(a, b, 4))
    }
}

fn is_same_type(a: &Value, b: &Value, depth: u32) -> bool {
    match (a, b) {
        (Value::Library(a), Value::Library(b)) => {
            a.name == b.name
                && (depth == 0 || is_same_type(&a.argument(0), &b.argument(0), depth - 1))
        }
        (Value::Object(a), Value::Object(b)) => a.symbol.name == b.symbol.name,
        _ => std::mem::discriminant(a) == std::mem::discriminant(b),
    }
}
