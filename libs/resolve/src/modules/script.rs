//! Finds JavaScript and TypeScript modules by relative paths, `tsconfig.json` and `package.json`.

use std::rc::Rc;

use super::json;
use crate::{
    FileId,
    model::{EXPORT_SCOPE, FILE_SCOPE, Kind},
    session::{Session, named},
    value::{File, Meaning, Module, Query, Value},
    words::is_in,
};

/// Maximum number of `package.json` files that are read to find one package.
const MAX_PACKAGES: usize = 4;

pub(super) const NODE_MODULES: &str =
    "assert buffer child_process crypto events fs http https net os path stream url util zlib";
const GLOBAL_OBJECTS: [&str; 4] = ["global", "globalThis", "self", "window"];
/// Common global names, which are not looked up in the index.
const GLOBALS: &str = "Array ArrayBuffer Awaited BigInt Boolean Buffer Date Error Exclude Extract \
    Function Infinity Iterable JSON Map Math NaN NonNullable Number Object Omit Parameters Partial \
    Pick Promise Proxy Readonly ReadonlyArray Record Reflect RegExp Required ReturnType Set String \
    Symbol TypeError URL Uint8Array WeakMap arguments console document exports globalThis module \
    parseInt process require setTimeout undefined window";

impl Session<'_> {
    pub(super) fn script_module(&self, file: &Rc<File>, path: &str) -> Value {
        let module = |file: Rc<File>| Value::Module(Module::File(file));
        if path.starts_with('.') {
            return self.script_file(&file.id.sibling(path), file).map(module).unwrap_or_default();
        }
        let num_parts = if path.starts_with('@') { 2 } else { 1 };
        let end = path.match_indices('/').nth(num_parts - 1).map_or(path.len(), |(at, _)| at);
        let (package, subpath) = path.split_at(end);
        if package.starts_with("node:") || is_in(NODE_MODULES, package) {
            return Value::library(package, path);
        }
        if let Some(found) = self.aliased(file, path) {
            return module(found);
        }
        if path.starts_with(['~', '#', '$']) || path.starts_with("@/") {
            // The alias is set in a bundler's configuration. It usually stands for the sources.
            let root = self
                .above(&file.id, "package.json")
                .unwrap_or_else(|| FileId::new(&file.id.repo, ""));
            let base = root.sibling("src").join(path[1..].trim_start_matches('/'));
            return self.script_file(&base, file).map(module).unwrap_or_default();
        }
        self.package(file, package, subpath).unwrap_or_else(|| Value::library(package, path))
    }

    /// Finds the file for a path, which may lack an extension or have that of the compiled file.
    fn script_file(&self, base: &FileId, from: &File) -> Option<Rc<File>> {
        let (stem, extension) = base.path.rsplit_once('.').unwrap_or_default();
        let (stem, endings) = match extension {
            "ts" | "tsx" | "mts" | "cts" | "vue" | "svelte" => return self.file(base),
            "json" | "css" | "scss" | "svg" | "png" => return None,
            "mjs" => (stem, ".mts .mjs"),
            "cjs" => (stem, ".cts .cjs"),
            "js" | "jsx" if from.language.name == "JavaScript" => (stem, ".js .jsx .ts .tsx"),
            "js" | "jsx" => (stem, ".ts .tsx .js .jsx .d.ts"),
            _ if from.language.name == "JavaScript" => {
                (&*base.path, ".js /index.js .jsx /index.jsx .ts /index.ts .tsx .mjs .vue")
            }
            _ => (
                &*base.path,
                ".ts /index.ts .tsx /index.tsx .d.ts .js /index.js .jsx /index.d.ts .vue",
            ),
        };
        endings.split(' ').find_map(|ending| {
            self.file(&FileId::new(&base.repo, format!("{stem}{ending}").trim_start_matches('/')))
        })
    }

    /// Applies the `paths` and `baseUrl` of the nearest `tsconfig.json`, and of those it extends.
    fn aliased(&self, from: &File, path: &str) -> Option<Rc<File>> {
        let mut config = self
            .above(&from.id, "tsconfig.json")
            .or_else(|| self.above(&from.id, "jsconfig.json"))?;
        for _ in 0..3 {
            let text = self.text(&config)?;
            let strings = json::strings(&text);
            let setting = |name: &str| {
                strings.iter().find(|(keys, _)| keys.last() == Some(&name)).map(|(_, value)| *value)
            };
            let base = config.sibling(setting("baseUrl").unwrap_or_default());
            let targets = strings.iter().filter_map(|(keys, target)| {
                let ["compilerOptions", "paths", pattern] = keys[..] else { return None };
                let rest = match pattern.split_once('*') {
                    Some((start, end)) => path.strip_prefix(start)?.strip_suffix(end)?,
                    None => (pattern == path).then_some("")?,
                };
                Some(target.replace('*', rest))
            });
            let mut targets = targets.take(4).chain(setting("baseUrl").map(|_| path.to_owned()));
            if let Some(found) =
                targets.find_map(|target| self.script_file(&base.join(&target), from))
            {
                return Some(found);
            }
            let parent = setting("extends").filter(|parent| parent.starts_with('.'))?;
            config = config.sibling(&format!("{}.json", parent.trim_end_matches(".json")));
        }
        None
    }

    /// Finds a package by the name in its `package.json`, in any repository.
    fn package(&self, from: &Rc<File>, name: &str, subpath: &str) -> Option<Value> {
        let last = name.rsplit('/').next().unwrap_or(name);
        let own = self.above(&from.id, "package.json");
        let mut manifests = self.paths(&format!("{last}/package.json"), None, &from.id);
        manifests.extend(own.clone());
        let others = self.paths("package.json", None, &from.id).into_iter();
        manifests.extend(others.filter(|manifest| {
            let home =
                if manifest.directory().is_empty() { &manifest.repo } else { manifest.directory() };
            let home = home.rsplit('/').next().unwrap_or_default();
            last.contains(home) || home.contains(last)
        }));
        manifests.retain(|manifest| !manifest.path.contains("node_modules/"));
        manifests.iter().take(MAX_PACKAGES).find_map(|manifest| {
            let text = self.text(manifest)?;
            let strings = json::strings(&text);
            strings.iter().find(|(keys, value)| keys[..] == ["name"] && *value == name)?;
            let exported = format!(".{subpath}");
            let entries = strings.iter().filter(|(keys, _)| match keys[..] {
                ["source" | "types" | "module" | "main" | "exports"] => subpath.is_empty(),
                ["exports", key, ..] => {
                    key == exported || subpath.is_empty() && !key.starts_with('.')
                }
                _ => false,
            });
            // Compiled files are rarely in the repository, but their sources are.
            let sources = entries.take(2).map(|(_, entry)| {
                let entry = entry.trim_start_matches("./").trim_end_matches(".d.ts");
                let built =
                    entry.split_once('/').filter(|(first, _)| is_in("dist build out", first));
                built.map_or(entry.to_owned(), |(_, rest)| format!("src/{rest}"))
            });
            let mut entries = sources.chain([format!("src{subpath}"), format!(".{subpath}")]);
            let entry = entries.find_map(|entry| self.script_file(&manifest.sibling(&entry), from));
            Some(Value::Module(entry.map_or(Module::Directory(manifest.sibling("")), Module::File)))
        })
    }

    pub(super) fn script_member(&self, module: &Module, query: Query<'_>) -> Meaning {
        match module {
            Module::File(file) => self.in_module(file, EXPORT_SCOPE, query).or_else(|| {
                let assigned = self.in_module(file, EXPORT_SCOPE, Query::any("=", file));
                match assigned {
                    // A declaration file exports everything.
                    Meaning::Unknown if file.id.path.ends_with(".d.ts") => {
                        self.in_module(file, FILE_SCOPE, query)
                    }
                    _ => self.shorthand(self.member(&self.value(&assigned, file), query)),
                }
            }),
            Module::Directory(package) => {
                let mut found = self.candidates(
                    query.name,
                    Some(&package.repo),
                    &package.join("src/_"),
                    query.from,
                );
                found.retain(|found| found.container.is_none() && found.file.is_below(package));
                Meaning::best(
                    self.files_with(found).map(|file| self.in_module(&file, EXPORT_SCOPE, query)),
                )
            }
            Module::Named(_) => Meaning::Unknown,
        }
    }

    /// Follows a property of `module.exports = { name }` to the definition of `name`.
    fn shorthand(&self, found: Meaning) -> Meaning {
        let [only] = found.bounds() else { return found };
        let symbol = &only.symbol;
        let is_shorthand = symbol.file.uses_at(symbol.span.start).any(|expr| expr == symbol.value);
        if is_shorthand { self.meaning(&symbol.file, symbol.value) } else { found }
    }

    pub(crate) fn default_export(&self, module: &Value, query: Query<'_>) -> Meaning {
        let Value::Module(Module::File(file)) = module else {
            return Meaning::value(module.clone());
        };
        let exported = |name| self.in_module(file, EXPORT_SCOPE, Query { name, ..query });
        exported("default").or_else(|| exported("=")).or_else(|| Meaning::Value(module.clone()))
    }

    /// Looks up a name that is not imported. It is built in, or declared by a file that is not a
    /// module.
    pub(super) fn script_global(&self, query: Query<'_>) -> Meaning {
        let from = query.from;
        if is_in(GLOBALS, query.name) {
            return Meaning::standard(query.name);
        }
        let is_script = !is_module(from);
        let mut found = self.candidates(query.name, Some(&from.id.repo), &from.id, from);
        found.retain(|found| {
            found.container.is_none() && (is_script || found.file.path.ends_with(".d.ts"))
        });
        let files = self
            .files_with(found)
            .filter(|file| !is_module(file) || file.text.contains("declare global"));
        let found = Meaning::best(files.map(|file| {
            Meaning::symbols(
                named(&file, query.name)
                    .filter(|def| def.scope == FILE_SCOPE && query.accepts(def)),
            )
        }));
        // A short name is more likely to be a type parameter that a syntax error has hidden.
        found.or_else(|| {
            if query.name.len() <= 2 || self.may_define_global(query) {
                return Meaning::Unknown;
            }
            Meaning::Value(Value::library("the global environment", query.name))
        })
    }

    /// Checks whether `of` is the global object, and the repository may add this member to it.
    pub(crate) fn is_own_global(&self, of: &Value, query: Query<'_>) -> bool {
        of.as_library().is_some_and(|object| GLOBAL_OBJECTS.contains(&&*object.name))
            && self.may_define_global(query)
    }

    /// Checks whether a plain script declares the name, or any file assigns it as in `window.name`.
    fn may_define_global(&self, query: Query<'_>) -> bool {
        let Query { from, name, .. } = query;
        let mut found = self.candidates(name, Some(&from.id.repo), &from.id, from);
        found.retain(|found| {
            found.container.as_deref().is_none_or(|container| GLOBAL_OBJECTS.contains(&container))
        });
        self.files_with(found.clone()).any(|file| {
            let lines = found.iter().filter(|target| target.file == file.id);
            let mut lines =
                lines.filter_map(|target| Some(file.line(file.name_at(target.position)?.start)));
            !is_module(&file) && !file.named_in(FILE_SCOPE, name).is_empty()
                || lines.any(|line| {
                    GLOBAL_OBJECTS.iter().any(|of| line.contains(&format!("{of}.{name}")))
                })
        })
    }
}

fn is_module(file: &File) -> bool {
    file.defs.iter().any(|def| def.kind == Kind::Import || def.scope == EXPORT_SCOPE)
}
