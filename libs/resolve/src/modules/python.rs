//! Finds Python modules by their paths.

use std::rc::Rc;

use crate::{
    FileId,
    model::FILE_SCOPE,
    session::Session,
    value::{File, Meaning, Module, Query, Value},
    words::is_in,
};

/// Common modules of the standard library, which are not looked up in the index.
pub(super) const STANDARD: &str = "__future__ abc argparse array ast asyncio base64 builtins codecs \
    collections concurrent contextlib contextvars copy csv ctypes dataclasses datetime decimal email \
    enum errno functools gc glob gzip hashlib heapq hmac html http importlib inspect io itertools \
    json logging math mimetypes multiprocessing operator os pathlib pickle platform queue random re \
    select shlex shutil signal socket sqlite3 ssl stat string struct subprocess sys tempfile \
    textwrap threading time traceback types typing unittest urllib uuid warnings weakref xml zlib";
/// The built-in names, except errors, warnings and special names such as `__file__`.
const BUILTINS: &str = "BaseException BaseExceptionGroup Ellipsis Exception ExceptionGroup \
    False GeneratorExit KeyboardInterrupt None NotImplemented StopAsyncIteration StopIteration \
    SystemExit True abs aiter all anext any ascii basestring bin bool breakpoint bytearray bytes \
    callable chr classmethod compile complex copyright credits delattr dict dir divmod enumerate \
    eval exec exit filter float format frozenset getattr globals hasattr hash help hex id input \
    int isinstance issubclass iter len license list locals long map max memoryview min next \
    object oct open ord pow print property quit range raw_input repr reversed round set setattr \
    slice sorted staticmethod str sum super tuple type unichr unicode vars xrange zip";

/// Looks up a name that its module neither defines nor imports.
pub(super) fn builtin(name: &str) -> Meaning {
    let is_builtin = is_in(BUILTINS, name)
        || ["Error", "Warning", "__"].iter().any(|ending| name.ends_with(ending));
    if is_builtin { Meaning::standard(name) } else { Meaning::Unknown }
}

impl Session<'_> {
    pub(super) fn python_module(&self, file: &Rc<File>, path: &str) -> Value {
        let name = path.trim_start_matches('.');
        let relative = name.replace('.', "/");
        if let Some(num_parents) = (path.len() - name.len()).checked_sub(1) {
            let base = file.id.sibling(&format!("{}{relative}", "../".repeat(num_parents)));
            let found = if name.is_empty() {
                self.file(&base.join("__init__.py"))
            } else {
                self.python_file(&base)
            };
            return Value::Module(found.map_or(Module::Directory(base), Module::File));
        }
        match name.split('.').next().unwrap_or_default() {
            "typing_extensions" => Value::library("typing", name),
            top if is_in(STANDARD, top) => Value::library(top, name),
            _ => Value::Module(
                self.absolute(file, &relative).map_or(Module::Named(name.into()), Module::File),
            ),
        }
    }

    /// Returns the module whose path, without an extension, is `base`.
    fn python_file(&self, base: &FileId) -> Option<Rc<File>> {
        let endings = [".py", "/__init__.py", ".pyi"].into_iter();
        endings
            .filter_map(|ending| {
                self.file(&FileId::new(&base.repo, format!("{}{ending}", base.path)))
            })
            .next()
    }

    /// Finds a module below a source root, which is a directory that is not itself a package.
    fn absolute(&self, from: &File, relative: &str) -> Option<Rc<File>> {
        let find = |ending: &str, repo: Option<&str>| {
            let suffix = format!("{relative}{ending}");
            self.paths(&suffix, repo, &from.id).into_iter().take(8).find(|found| {
                let root = FileId::new(&found.repo, found.root_before(&suffix).unwrap_or_default());
                // Another repository is a dependency only through a package that it publishes.
                let is_published = suffix.contains('/')
                    && (root.path.is_empty() || is_in("src lib python", root.file_name()));
                (repo.is_some() || is_published)
                    && (root.path.is_empty() || self.bytes(&root.join("__init__.py")).is_none())
            })
        };
        let mut repos = [Some(&*from.id.repo), None].into_iter();
        self.file(&repos.find_map(|repo| find("/__init__.py", repo).or_else(|| find(".py", repo)))?)
    }

    pub(super) fn python_member(&self, module: &Module, query: Query<'_>) -> Meaning {
        let submodule = |base: FileId| {
            let found = self.python_file(&base).map(|file| Value::Module(Module::File(file)));
            Meaning::value(found.unwrap_or_default())
        };
        match module {
            Module::File(file) => {
                let found = self.in_module(file, FILE_SCOPE, query);
                if found.is_found() || file.id.file_name() != "__init__.py" {
                    return found;
                }
                submodule(file.id.sibling(query.name)).or_else(|| found)
            }
            Module::Directory(directory) => submodule(directory.join(query.name)),
            // The package is not indexed, or has no `__init__.py`.
            Module::Named(package) => {
                let found = self
                    .absolute(query.from, &format!("{}/{}", package.replace('.', "/"), query.name));
                let top = package.split('.').next().unwrap_or_default();
                Meaning::Value(found.map_or_else(
                    || Value::library(top, query.name),
                    |file| Value::Module(Module::File(file)),
                ))
            }
        }
    }
}
