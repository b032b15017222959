//! Finds the global names of C and C++, by namespace, linkage and included headers.

mod definitions;
mod headers;

use std::{cmp::Reverse, rc::Rc};

use crate::{
    FileId,
    model::{Dialect, FILE_SCOPE, Kind, Reference, ScopeId, Space},
    session::{Session, named},
    value::{Bound, File, Library, Meaning, Module, Query, STANDARD_LIBRARY, Symbol, Value},
    words::is_in,
};
use headers::includes;

/// The library for a name that no indexed header defines.
const SYSTEM_HEADERS: &str = "system headers";

/// Names of the C library that projects often define for other platforms.
const LIBC: &str = "abort assert bool calloc close errno exit false fprintf free int8_t int16_t \
    int32_t int64_t intptr_t malloc memcmp memcpy memmove memset NULL offsetof open printf read \
    realloc size_t snprintf sprintf ssize_t strcasecmp strchr strcmp strcpy strdup strlen strncmp \
    true uint8_t uint16_t uint32_t uint64_t uintptr_t va_copy va_list vsnprintf write";

impl Symbol {
    /// Returns the qualified name of a C++ namespace.
    pub(crate) fn namespace(&self) -> String {
        namespace(&self.file, self.body.unwrap_or(self.scope))
    }

    fn is_global(&self) -> bool {
        self.scope == FILE_SCOPE || self.owner().is_some_and(|owner| owner.kind == Kind::Module)
    }
}

/// Returns the name of the namespace that contains a scope, as in `::a::b`.
fn namespace(file: &File, scope: ScopeId) -> String {
    let namespaces =
        file.owners(scope).map(|id| &file.defs[id]).filter(|def| def.kind == Kind::Module);
    namespaces.fold(String::new(), |inner, outer| format!("::{}{inner}", outer.name))
}

fn is_source(file: &FileId) -> bool {
    file.path
        .rsplit_once('.')
        .is_some_and(|(_, extension)| is_in("c cc cpp cxx C cu m mm", extension))
}

impl Session<'_> {
    pub(super) fn c_global(&self, at: Reference, query: Query<'_>) -> Meaning {
        let file = query.from;
        if query.space == Space::Label {
            return Meaning::Unknown;
        }
        if is_in("std static_cast dynamic_cast const_cast reinterpret_cast", query.name) {
            return Meaning::standard(query.name);
        }
        let own = namespace(file, at.scope);
        let mut searched: Vec<String> =
            own.rmatch_indices("::").map(|(at, _)| own[..at].to_owned()).collect();
        searched.insert(0, own);
        let directives = file.outwards(at.scope).flat_map(|scope| &file.scopes[scope].wildcards);
        for used in directives.map(|used| self.eval(file, *used)) {
            if let Value::Module(Module::Named(name)) = used {
                searched.push(name.to_string());
            }
        }
        // Macros and other headers can open a namespace too, so any namespace is a last resort.
        let rank = |name: &str| {
            Some(searched.iter().position(|known| known == name).unwrap_or(searched.len()))
        };
        let found = self.c_lookup(query, at.span.start, &rank).or_else(|| match query.space {
            // A header that looks like C may be C++, in which a structure needs no keyword.
            Space::Type if file.dialect == Dialect::C && !is_source(&file.id) => {
                self.c_lookup(Query { space: Space::Tag, ..query }, at.span.start, &rank)
            }
            _ => Meaning::Unknown,
        });
        found.or_else(|| self.declared_in_header(query)).or_else(|| {
            // A macro can use any name of the code that calls it.
            let is_foreign = is_in(LIBC, query.name)
                || (is_source(&file.id) || matches!(query.space, Space::Type | Space::Tag))
                    && !is_in_macro(file, at.span.start);
            // A member that is out of reach may belong to a class that could not be parsed.
            let is_field = || {
                file.dialect == Dialect::Cpp
                    && self
                        .candidates(query.name, Some(&file.id.repo), &file.id, file)
                        .iter()
                        .any(|found| found.kind == "field")
            };
            let is_foreign = is_foreign && (is_in(LIBC, query.name) || !is_field());
            let has_system_header =
                file.text.contains("include <") || !is_source(&file.id) || is_in(LIBC, query.name);
            let origin = if is_in(LIBC, query.name) { STANDARD_LIBRARY } else { SYSTEM_HEADERS };
            Meaning::value(if is_foreign && has_system_header {
                Value::library(origin, query.name)
            } else {
                Value::Unknown
            })
        })
    }

    pub(super) fn c_member(&self, namespace: &str, query: Query<'_>) -> Meaning {
        if query.name == "std" {
            return Meaning::standard(query.name);
        }
        let last = namespace.rsplit("::").next().unwrap_or_default();
        let rank = |name: &str| match name {
            _ if name == namespace => Some(0),
            _ if namespace.is_empty() => None,
            _ if name.ends_with(&format!("::{last}")) => Some(1),
            // An outer namespace may be opened by a macro.
            _ => name.is_empty().then_some(2),
        };
        self.c_lookup(query, u32::MAX, &rank).or_else(|| match namespace {
            "" => Meaning::standard(query.name),
            _ => Meaning::Unknown,
        })
    }

    /// Looks up a member of a namespace that was not found, because macros open it.
    pub(crate) fn hidden_namespace_member(&self, of: &Library, query: Query<'_>) -> Meaning {
        if &*of.origin != SYSTEM_HEADERS || of.owner.is_known() || !of.arguments.is_empty() {
            return Meaning::Unknown;
        }
        let is_macro = of.name.contains("NAMESPACE");
        let found =
            self.c_lookup(query, u32::MAX, &|name| (is_macro || name.is_empty()).then_some(0));
        let has_macro = |found: &Bound| is_macro || found.symbol.file.text.contains("_NAMESPACE");
        if found.bounds().iter().all(has_macro) { found } else { Meaning::Unknown }
    }

    /// Looks up a global name. `rank` orders the namespaces, and rejects those that do not apply.
    fn c_lookup(
        &self,
        query: Query<'_>,
        offset: u32,
        rank: &dyn Fn(&str) -> Option<usize>,
    ) -> Meaning {
        let from = query.from;
        let globals = |file: &Rc<File>| -> Vec<(usize, Symbol)> {
            let found = named(file, query.name).filter(|def| def.is_global() && query.accepts(def));
            let ranked = found.take(64).filter_map(|def| match def.kind {
                Kind::Macro
                    if file.index == from.index
                        && def.span.start > offset
                        && !is_in_macro(from, offset) =>
                {
                    None
                }
                Kind::Macro => Some((0, def)),
                _ => Some((rank(&namespace(file, def.scope))?, def)),
            });
            ranked.collect()
        };
        // Overloads and better namespaces may be in other files.
        let is_final = |(rank, def): &(usize, Symbol)| {
            let may_be_overloaded =
                from.dialect == Dialect::Cpp && def.kind.is_function() && !def.is_private;
            !def.is_declaration
                && !def.is_inactive
                && !may_be_overloaded
                && (*rank == 0 || def.file.index == from.index && offset != u32::MAX)
        };
        let mut found = globals(from);
        if !found.iter().any(is_final) {
            let included: Vec<_> = includes(&from.text).collect();
            for file in self.files_with(self.c_candidates(query)) {
                let is_included = included.iter().any(|path| file.id.root_before(path).is_some());
                let is_visible = |(_, def): &(usize, Symbol)| {
                    let has_linkage =
                        !def.is_private && (def.kind.is_function() || def.kind == Kind::Variable);
                    let is_declared =
                        found.iter().any(|(_, own)| own.is_declaration && own.kind == def.kind);
                    !is_source(&file.id)
                        || has_linkage
                        || is_included
                        || (is_declared || query.space == Space::Tag) && def.kind.is_type()
                };
                let visible: Vec<_> = globals(&file).into_iter().filter(is_visible).collect();
                found.extend(visible.into_iter().filter(|_| file.index != from.index));
                if found.iter().any(is_final) {
                    break;
                }
            }
        }
        if is_in(LIBC, query.name) {
            found.retain(|(_, def)| !def.is_inactive);
        }
        // In C++, `stat` is the function and not the structure, and `T` is the typedef of `struct T`.
        let key = |(rank, def): &(usize, Symbol)| {
            let is_hidden = def.kind.is_type() && query.space != Space::Tag;
            let is_forward =
                def.is_declaration && !(def.kind.is_function() && from.dialect == Dialect::Cpp);
            let is_tag_macro = def.kind == Kind::Macro && query.space == Space::Tag;
            (
                is_tag_macro,
                is_forward,
                def.is_inactive,
                *rank,
                def.kind != Kind::Macro,
                is_hidden,
                def.is_inferred,
            )
        };
        let best = found.iter().map(key).min();
        found.retain(|one| Some(key(one)) == best);
        // Of several definitions of a macro, the latest applies.
        found.sort_by_key(|(_, def)| {
            Reverse(if def.kind == Kind::Macro && def.file.index == from.index {
                def.span.start
            } else {
                0
            })
        });
        if !found.iter().all(|(_, def)| def.kind.is_function() && from.dialect == Dialect::Cpp) {
            found.truncate(1);
        }
        self.follow(found.into_iter().map(|(_, def)| Bound::from(def)).collect(), query)
    }
}

/// Checks whether an offset is in the body of a macro, which may use macros that come later.
fn is_in_macro(file: &File, offset: u32) -> bool {
    file.defs.iter().any(|def| def.kind == Kind::Macro && def.whole.contains(offset))
}
