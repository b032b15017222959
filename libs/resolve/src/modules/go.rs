//! Finds Go packages through `go.mod` files.

use std::rc::Rc;

use crate::{
    FileId,
    model::{FILE_SCOPE, Kind},
    session::{Session, named},
    value::{File, Meaning, Module, Query, Value},
    words::is_in,
};

/// Maximum number of `go.mod` files that are read to find one package.
const MAX_MODULES: usize = 4;

const BUILTINS: &str = "any append bool byte cap clear close comparable complex complex64 \
    complex128 copy delete error float32 float64 imag int int8 int16 int32 int64 len make max min \
    new panic print println real recover rune string uint uint8 uint16 uint32 uint64 uintptr";
const OTHER_PLATFORMS: &str =
    "windows darwin js wasm plan9 solaris freebsd openbsd netbsd aix arm 386";

impl Session<'_> {
    pub(super) fn go_package(&self, file: &Rc<File>, path: &str) -> Value {
        let package = |directory: FileId| Value::Module(Module::Directory(directory));
        let within = |manifest: &FileId| {
            let text = self.text(manifest)?;
            let module = text.lines().find_map(|line| line.strip_prefix("module"))?;
            let rest = path.strip_prefix(module.split_whitespace().next()?.trim_matches('"'))?;
            (rest.is_empty() || rest.starts_with('/')).then(|| manifest.sibling(rest))
        };
        let own = self.above(&file.id, "go.mod");
        if let Some(directory) = own.as_ref().and_then(within) {
            return package(directory);
        }
        let has_host = path.split('/').next().is_some_and(|host| host.contains('.'));
        let last = file.id.repo.rsplit('/').next().unwrap_or_default();
        if let Some((_, rest)) = format!("{path}/")
            .split_once(&format!("/{last}/"))
            .filter(|_| own.is_none() && has_host)
        {
            return package(FileId::new(&file.id.repo, "").join(rest));
        }
        // The names of a module's repository and directory usually appear in its path.
        let mut manifests =
            if has_host { self.paths("go.mod", None, &file.id) } else { Vec::new() };
        manifests.sort_by_cached_key(|manifest| {
            let names = manifest.repo.split('/').chain(manifest.directory().split('/'));
            std::cmp::Reverse(
                names.filter(|name| path.split('/').any(|part| part == *name)).count(),
            )
        });
        let found = manifests.iter().take(MAX_MODULES).find_map(within);
        found.map_or_else(|| Value::library(path, path), package)
    }

    pub(super) fn go_member(&self, package: &FileId, query: Query<'_>) -> Meaning {
        let from = query.from;
        let near = package.join("_");
        let mut found = self.candidates(query.name, Some(&package.repo), &near, from);
        let is_test = |file: &FileId| file.path.ends_with("_test.go");
        found.retain(|found| {
            found.file.directory() == package.path
                && !matches!(&*found.kind, "method" | "field")
                && (!is_test(&found.file) || is_test(&from.id))
        });
        let mut symbols = Vec::new();
        for file in self.files_with(found) {
            let globals = named(&file, query.name).filter(|def| def.scope == FILE_SCOPE);
            symbols.extend(globals.filter(|def| def.kind != Kind::Import));
        }
        symbols
            .sort_by_key(|symbol| (symbol.file.package != from.package, is_optional(&symbol.file)));
        Meaning::symbols(symbols)
    }

    pub(super) fn go_global(&self, query: Query<'_>) -> Meaning {
        let file = query.from;
        // Packages define their own `min` and `max`, but rarely another built-in name.
        let is_builtin = is_in(BUILTINS, query.name);
        if is_builtin && !is_in("min max clear any", query.name) {
            return Meaning::standard(query.name);
        }
        let found = self.go_member(&file.id.sibling(""), query);
        let found = found.bounds().iter().filter(|found| found.symbol.file.package == file.package);
        Meaning::symbols(found.cloned())
            .or_else(|| if is_builtin { Meaning::standard(query.name) } else { Meaning::Unknown })
    }
}

/// Checks whether a plain build for Linux leaves a file out.
fn is_optional(file: &File) -> bool {
    let suffix = file.id.path.trim_end_matches(".go").rsplit('_').next().unwrap_or_default();
    let constraint = file.text.lines().take(30).find_map(|line| line.strip_prefix("//go:build "));
    let holds = |term: &str| {
        let tag = term.trim_matches(['!', '(', ')', ' ']);
        (is_in("linux unix amd64 cgo gc", tag) || tag.starts_with("go1")) != term.contains('!')
    };
    is_in(OTHER_PLATFORMS, suffix)
        || constraint.is_some_and(|all| !all.split("||").any(|any| any.split("&&").all(holds)))
}
