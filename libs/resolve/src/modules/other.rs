//! Finds types and imports in the languages that have no rules of their own.
//!
//! Reporting a name as external hides its name matches, so these rules leave a name unresolved
//! whenever the index may still have its definition.

use std::rc::Rc;

use crate::{
    model::{Expr, ExprId, Kind, Reference},
    session::{MAX_CANDIDATE_FILES, Session, named},
    value::{Bound, File, Meaning, Query, Symbol, Value},
    words::is_in,
};

/// Number of bytes at the start of a file that are searched for its package and its imports.
const HEADER_BYTES: usize = 16 << 10;
/// A Scala import can be relative, unless it starts with one of these names.
const SCALA_ROOTS: &str = "com io java javax net org scala";
/// Common classes of .NET, which are not mistaken for inherited properties.
const DOTNET_CLASSES: &str = "Array Assert Console Convert DateTime Debug Directory Enum \
    Enumerable File Guid JsonSerializer Math Path Regex String Task Thread TimeSpan";

impl Session<'_> {
    /// Looks up a name that the file imports, or a type that the repository defines only once.
    pub(super) fn other_global(&self, query: Query<'_>) -> Meaning {
        self.imported_by_name(query).or_else(|| self.unique_type(query))
    }

    /// Completes the lookup of the member in `of.name`. `found` comes from the value of `of`.
    pub(crate) fn other_member(
        &self,
        of: ExprId,
        at: Reference,
        found: Meaning,
        query: Query<'_>,
    ) -> Meaning {
        let file = query.from;
        if let Meaning::Symbols(members) = found {
            let after = file.text.get(at.span.end as usize..).unwrap_or_default();
            return best_members(members, after.starts_with('('));
        }
        let Expr::Name(qualifier) = file.exprs[of] else { return Meaning::Unknown };
        let name = qualifier.span.of(&file.text);
        let external = match self.meaning(file, of) {
            Meaning::Unknown if self.is_unindexed_type(file, qualifier) => {
                Meaning::Value(Value::library(name, query.name))
            }
            _ => found,
        };
        if external.is_known() && self.has_only_unrelated_namesakes(query) {
            external
        } else {
            Meaning::Unknown
        }
    }

    /// Follows `import shop.Store` or `use Shop\Store;` into any repository.
    fn imported_by_name(&self, query: Query<'_>) -> Meaning {
        let from = query.from;
        let Some(package) = imported_package(from, query.name) else { return Meaning::Unknown };
        let candidates = self.candidates(query.name, None, &from.id, from);
        let mut may_be_indexed = candidates.len() > MAX_CANDIDATE_FILES;
        for file in self.files_with(candidates) {
            let declared = declared_package(&file);
            let is_top_level =
                |def: &Symbol| def.owner().is_none_or(|owner| owner.kind == Kind::Module);
            let found = Meaning::symbols(named(&file, query.name).filter(is_top_level));
            if declared == package && found.is_found() {
                return found;
            }
            // The import may name a member of a class or an object in that package.
            may_be_indexed |= !declared.is_empty() && package.starts_with(&declared);
        }
        if may_be_indexed {
            Meaning::Unknown
        } else {
            Meaning::Value(Value::library(package, query.name))
        }
    }

    /// Looks up a type or a module that the repository defines in only one file. Its members then
    /// resolve by their container.
    fn unique_type(&self, query: Query<'_>) -> Meaning {
        let from = query.from;
        let mut found = self.candidates(query.name, Some(&from.id.repo), &from.id, from);
        found.retain(|found| !matches!(&*found.kind, "function" | "method" | "field" | "variable"));
        let is_unique = found.iter().all(|other| other.file == found[0].file);
        let file = self
            .files_with(found)
            .next()
            .filter(|_| is_unique && query.name.starts_with(char::is_uppercase));
        let types = file.iter().flat_map(|file| named(file, query.name));
        Meaning::symbols(types.filter(|found| found.kind.is_type() || found.kind == Kind::Module))
    }

    /// Checks whether a qualifier is the name of a type that no repository defines.
    fn is_unindexed_type(&self, file: &Rc<File>, qualifier: Reference) -> bool {
        let name = qualifier.span.of(&file.text);
        // A single letter is a type parameter.
        let is_type = name.len() > 1 && name != "Self" && name.starts_with(char::is_uppercase);
        let aliases = [format!("as {name}"), format!("=> {name}"), format!("using {name} =")];
        is_type
            && file.language.declarations().is_some()
            && !may_be_inherited_property(file, qualifier)
            && !aliases.iter().any(|alias| header(file).contains(alias))
            && self.candidates(name, None, &file.id, file).is_empty()
    }

    /// Checks whether the index has this name, but only for members of its own types. A type may
    /// instead follow a namespace, and an extension can add a member to a library's type.
    fn has_only_unrelated_namesakes(&self, query: Query<'_>) -> bool {
        let from = query.from;
        let found = self.candidates(query.name, None, &from.id, from);
        let are_members = found.iter().all(|found| {
            found.container.is_some() && is_in("method field constant variant", &found.kind)
        });
        let extensions = [
            format!(".{}", query.name),
            "(this ".into(),
            "extension ".into(),
            "implicit class ".into(),
        ];
        let is_extension = |def: Symbol| {
            let starts = [Some(def.span.start), def.owner().map(|owner| owner.span.start)];
            let mut lines = starts.into_iter().flatten().map(|start| def.file.line(start));
            lines.any(|line| extensions.iter().any(|mark| line.contains(mark)))
        };
        let has_extensions = !is_in("PHP Ruby", from.language.name);
        !found.is_empty()
            && are_members
            && !(has_extensions
                && self.files_with(found).any(|file| named(&file, query.name).any(is_extension)))
    }
}

/// Chooses between a field and a method with the same name, and between the class method and the
/// instance method in Ruby.
fn best_members(mut members: Vec<Bound>, is_called: bool) -> Meaning {
    let mismatch = |Bound { symbol, receiver, .. }: &Bound| {
        let before = symbol.file.text.get(..symbol.span.start as usize).unwrap_or_default();
        (
            symbol.kind == Kind::Parameter,
            before.ends_with("def self.") != matches!(receiver.as_deref(), Some(Value::Class(_))),
            symbol.kind.is_function() != is_called,
        )
    };
    let least = members.iter().map(mismatch).min();
    members.retain(|member| Some(mismatch(member)) == least);
    Meaning::symbols(members)
}

/// C# also capitalises properties, which a class can inherit from a library or get from a generator.
fn may_be_inherited_property(file: &File, name: Reference) -> bool {
    let mut owners = file.owners(name.scope).map(|id| &file.defs[id]);
    file.language.name == "C#"
        && !is_in(DOTNET_CLASSES, name.span.of(&file.text))
        && owners.any(|owner| {
            let before_body = owner.whole.of(&file.text).split('{').next().unwrap_or_default();
            owner.kind.is_type()
                && (before_body.contains(':') || file.line(owner.span.start).contains("partial "))
        })
}

fn header(file: &File) -> &str {
    &file.text[..file.text.floor_char_boundary(HEADER_BYTES)]
}

/// Returns the arguments of the unindented statements that start with `keyword`.
fn statements<'f>(file: &'f File, keyword: &'static str) -> impl Iterator<Item = &'f str> {
    let lines = header(file).lines().map(|line| line.trim_start_matches("<?php "));
    lines.filter_map(move |line| {
        Some(line.strip_prefix(keyword)?.split([';', '{', '/']).next()?.trim())
    })
}

/// Returns the package from which the file imports exactly this name.
fn imported_package<'f>(file: &'f File, name: &str) -> Option<&'f str> {
    let (keyword, separator) = file.language.declarations()?.import?;
    let package = statements(file, keyword)
        .find_map(|path| path.strip_suffix(name)?.strip_suffix(separator))?;
    let is_absolute =
        file.language.name != "Scala" || is_in(SCALA_ROOTS, package.split('.').next()?);
    let package = package.trim_start_matches('\\');
    (is_absolute && !package.is_empty() && !package.contains(' ')).then_some(package)
}

/// Returns the file's package or namespace. Scala can spread a package over several statements.
fn declared_package(file: &File) -> String {
    let keyword = if file.language.name == "PHP" { "namespace " } else { "package " };
    let parts = statements(file, keyword).map(|part| part.trim_start_matches("object "));
    parts.collect::<Vec<_>>().join(".")
}
