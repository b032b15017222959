//! Finds Rust modules through `mod` declarations, and crates through `Cargo.toml` files.

use std::rc::Rc;

use crate::{
    FileId,
    model::{Kind, ScopeId, Space},
    session::{Session, named},
    value::{File, Meaning, Module, Query, Symbol, Value},
    words::is_in,
};

/// Maximum number of `Cargo.toml` files that are read to find one crate.
const MAX_CRATES: usize = 4;

const PRELUDE: &str = "Option Some None Result Ok Err Vec String Box Default Clone Copy Send Sync \
    Sized Drop Fn FnMut FnOnce From Into TryFrom TryInto AsRef AsMut Iterator IntoIterator Extend \
    FromIterator DoubleEndedIterator ExactSizeIterator PartialEq Eq PartialOrd Ord ToString ToOwned \
    Unpin drop size_of bool char str u8 u16 u32 u64 u128 usize i8 i16 i32 i64 i128 isize f32 f64";
const MACROS: &str = "assert assert_eq assert_ne debug_assert debug_assert_eq cfg concat env format \
    format_args matches panic print println eprint eprintln stringify todo unimplemented unreachable \
    vec write writeln derive test inline allow doc Debug Hash";

impl Session<'_> {
    /// Returns the module for `crate`, `self`, `super`, `::`, or the file of a `mod` declaration.
    pub(super) fn rust_module(&self, file: &Rc<File>, path: &str, scope: ScopeId) -> Value {
        let current = enclosing(file, scope);
        match path {
            "::" => Value::Module(Module::Named("".into())),
            "self" => current,
            "crate" => {
                let parents = std::iter::successors(Some(file.clone()), |file| {
                    Some(self.declaration(file)?.file)
                });
                parents
                    .take(16)
                    .last()
                    .map(|root| Value::Module(Module::File(root)))
                    .unwrap_or_default()
            }
            _ if path.ends_with("super") => {
                path.matches("super").take(16).fold(current, |module, _| {
                    let declaration = match &module {
                        Value::Module(Module::File(file)) => self.declaration(file),
                        _ => module.as_type().map(|inline| inline.symbol.clone()),
                    };
                    declaration.map(|found| enclosing(&found.file, found.scope)).unwrap_or_default()
                })
            }
            _ => self
                .module_file(file, path, scope)
                .map(|file| Value::Module(Module::File(file)))
                .unwrap_or_default(),
        }
    }

    fn module_file(&self, file: &File, name: &str, scope: ScopeId) -> Option<Rc<File>> {
        let mut inline: Vec<_> = file.owners(scope).map(|id| &*file.defs[id].name).collect();
        inline.reverse();
        let inline = inline.join("/");
        if name.ends_with(".rs") {
            return self.file(&file.id.sibling(&inline).join(name));
        }
        // A crate's root has its modules next to it, whatever its name is.
        let stem = file.id.file_name().trim_end_matches(".rs");
        let bases = (!is_in("mod lib main", stem)).then_some(stem).into_iter().chain([""]);
        let paths = bases.flat_map(|base| {
            [format!("./{base}/{inline}/{name}.rs"), format!("./{base}/{inline}/{name}/mod.rs")]
        });
        paths.filter_map(|path| self.file(&file.id.sibling(&path))).next()
    }

    /// Finds the `mod` declaration of a file. A crate's root has none.
    fn declaration(&self, file: &Rc<File>) -> Option<Symbol> {
        let module = match file.id.file_name() {
            "lib.rs" | "main.rs" | "build.rs" => return None,
            "mod.rs" => file.id.sibling(""),
            name => file.id.sibling(name.trim_end_matches(".rs")),
        };
        let name = module.file_name();
        let declares = |parent: Rc<File>| {
            let mut declarations = named(&parent, name).filter(|def| def.kind == Kind::Module);
            declarations.find(|def| matches!(self.eval(&parent, def.value), Value::Module(Module::File(found)) if found.index == file.index))
        };
        let beside = format!("../{}.rs", module.sibling("").file_name());
        let usual = if module.directory().ends_with("src") {
            ["lib.rs", "main.rs"]
        } else {
            ["mod.rs", &beside]
        };
        usual
            .into_iter()
            .filter_map(|path| self.file(&module.sibling(path)))
            .find_map(declares)
            .or_else(|| {
                let mut found = self.candidates(name, Some(&file.id.repo), &file.id, file);
                found.retain(|found| {
                    found.kind == "module" && file.id.is_below(&found.file.sibling(""))
                });
                self.files_with(found).find_map(declares)
            })
    }

    /// Looks up a crate that the query's own crate depends on, or the library of its own package.
    pub(super) fn rust_crate(&self, query: Query<'_>) -> Meaning {
        let (from, name) = (query.from, query.name);
        if is_in("std core alloc proc_macro", name) {
            return Meaning::Value(Value::library(name, name));
        }
        let own = self.above(&from.id, "Cargo.toml");
        let Some(manifest) = own.as_ref().and_then(|own| self.text(own)) else {
            return Meaning::Unknown;
        };
        let mut words = manifest.split(|c: char| !c.is_alphanumeric() && c != '_' && c != '-');
        if !words.any(|word| word.replace('-', "_") == name) {
            return Meaning::Unknown;
        }
        let mut manifests = self.paths("Cargo.toml", Some(&from.id.repo), &from.id);
        manifests.extend(
            self.paths("Cargo.toml", None, &from.id)
                .into_iter()
                .filter(|other| other.repo != from.id.repo),
        );
        let likeness = |manifest: &FileId| {
            let home =
                if manifest.directory().is_empty() { &manifest.repo } else { manifest.directory() };
            let home = home.rsplit('/').next().unwrap_or_default().replace('-', "_");
            let is_own_root = manifest.repo == from.id.repo && manifest.directory().is_empty();
            (
                home == name,
                name.ends_with(&home),
                name.contains(&home) || home.contains(name),
                is_own_root,
            )
        };
        manifests.retain(|manifest| likeness(manifest) != Default::default());
        manifests.sort_by_cached_key(|manifest| std::cmp::Reverse(likeness(manifest)));
        let root = own.iter().chain(manifests.iter().take(MAX_CRATES)).find_map(|manifest| {
            let text = self.text(manifest)?;
            let found = setting(&text, "[lib]", "name").or(setting(&text, "[package]", "name"))?;
            let path = setting(&text, "[lib]", "path").unwrap_or("src/lib.rs");
            (found.replace('-', "_") == name).then(|| self.file(&manifest.sibling(path)))?
        });
        Meaning::Value(
            root.map_or_else(
                || Value::library(name, name),
                |root| Value::Module(Module::File(root)),
            ),
        )
    }

    pub(super) fn rust_global(&self, query: Query<'_>) -> Meaning {
        if is_in(PRELUDE, query.name) || query.space == Space::Macro && is_in(MACROS, query.name) {
            return Meaning::standard(query.name);
        }
        match query.space {
            Space::Macro => self.rust_macro(query),
            Space::Type | Space::Any if query.name.starts_with(char::is_lowercase) => {
                self.rust_crate(query)
            }
            _ => Meaning::Unknown,
        }
    }

    /// Looks up a macro, which `#[macro_use]` and `#[macro_export]` make visible in other modules.
    pub(super) fn rust_macro(&self, query: Query<'_>) -> Meaning {
        let from = query.from;
        let mut found = self.candidates(query.name, Some(&from.id.repo), &from.id, from);
        found.retain(|found| found.kind == "macro");
        Meaning::best(self.files_with(found).map(|file| {
            Meaning::symbols(named(&file, query.name).filter(|def| def.kind == Kind::Macro))
        }))
    }
}

/// Returns the module that contains a scope.
fn enclosing(file: &Rc<File>, scope: ScopeId) -> Value {
    match file.owners(scope).find(|id| file.defs[*id].kind == Kind::Module) {
        Some(inline) => Value::Class(Symbol::new(file, inline).into()),
        None => Value::Module(Module::File(file.clone())),
    }
}

/// Reads a string from a section of a `Cargo.toml` file.
fn setting<'t>(text: &'t str, section: &str, key: &str) -> Option<&'t str> {
    let lines = text.lines().skip_while(|line| line.trim() != section).skip(1);
    let mut pairs =
        lines.take_while(|line| !line.starts_with('[')).filter_map(|line| line.split_once('='));
    pairs.find(|(name, _)| name.trim() == key)?.1.split(['"', '\'']).nth(1)
}
