//! Looks up unqualified names, and follows imports.

use std::{cmp::Reverse, rc::Rc};

use super::{Bound, File, Meaning, Query, Symbol, Value};
use crate::{
    model::{Dialect, Expr, FILE_SCOPE, Kind, Reference, ScopeId, Space, UNKNOWN},
    session::Session,
};

/// Maximum number of definitions of one name in one scope that are considered.
pub(super) const MAX_NAMESAKES: usize = 64;

impl Session<'_> {
    /// Looks up a name in the scopes around its use, and then outside the file.
    pub(super) fn lexical(&self, at: Reference, query: Query<'_>) -> Meaning {
        let file = query.from;
        // A name that may be inherited or imported from a library. Anything definite comes first.
        let mut presumed = Meaning::Unknown;
        let mut is_in_function = false;
        for scope in file.outwards(at.scope) {
            let owner = file.scopes[scope].owner.map(|id| Symbol::new(file, id));
            let is_module =
                scope == FILE_SCOPE || owner.as_ref().is_some_and(|o| o.kind == Kind::Module);
            if is_module && file.dialect.is_c_family() {
                break;
            }
            let found = match owner {
                Some(owner)
                    if owner.kind.is_type() || matches!(owner.kind, Kind::Impl | Kind::Variant) =>
                {
                    self.implicit_member(&owner, at, query, is_in_function)
                }
                _ => {
                    is_in_function |= owner.is_some_and(|owner| owner.kind.is_function());
                    let defined = visible(file, scope, at.span.start, query);
                    let is_defined = !defined.is_empty();
                    let found = self.follow(defined, query);
                    // An import that cannot be followed still hides outer names. In Rust and Java it
                    // may be for another kind of name.
                    if found.is_known()
                        || is_defined && !matches!(file.dialect, Dialect::Rust | Dialect::Java)
                    {
                        return found;
                    }
                    // A Java package comes before the packages that are imported on demand.
                    if file.dialect == Dialect::Java {
                        found
                    } else {
                        self.wildcards(file, scope, query)
                    }
                }
            };
            if found.is_found() {
                return found;
            }
            presumed = presumed.or_else(|| found);
            if is_module && file.dialect == Dialect::Rust && query.space != Space::Macro {
                break;
            }
        }
        Meaning::best([presumed, self.global(at, query)])
    }

    /// Looks up a name among the members of the type whose body contains its use.
    fn implicit_member(
        &self,
        owner: &Symbol,
        at: Reference,
        query: Query<'_>,
        is_in_function: bool,
    ) -> Meaning {
        let file = query.from;
        match (file.dialect, owner.body) {
            (Dialect::Cpp, _) if owner.kind == Kind::Impl => {
                let target = self.eval(file, owner.value);
                let around = target.as_type().map(|class| &class.symbol).into_iter();
                let around =
                    around.flat_map(|class| class.file.owners(class.scope).map(|id| class.at(id)));
                let around = around.filter(|outer| outer.kind != Kind::Module).map(|outer| {
                    match outer.kind {
                        Kind::Impl => self.eval(&outer.file, outer.value),
                        _ => Value::Object(outer.into()),
                    }
                });
                Meaning::best(
                    [target.clone()].into_iter().chain(around).map(|of| self.member(&of, query)),
                )
            }
            (Dialect::Other, _) if file.language.name == "PHP" => Meaning::Unknown,
            (Dialect::Java | Dialect::Cpp | Dialect::Other, _) => {
                self.member(&Value::Object(owner.clone().into()), query)
            }
            (Dialect::Python, Some(body)) if !is_in_function => {
                let mut found = visible(file, body, at.span.start, query);
                found.retain(|bound| bound.symbol.whole.end <= at.span.start);
                self.follow(found, query)
            }
            (Dialect::Script, Some(body)) if owner.kind == Kind::Enum => {
                Meaning::symbols(visible(file, body, at.span.start, query))
            }
            _ => Meaning::Unknown,
        }
    }

    /// Looks up a name that a module defines or imports.
    pub(crate) fn in_module(&self, file: &Rc<File>, scope: ScopeId, query: Query<'_>) -> Meaning {
        let defined = visible(file, scope, u32::MAX, query);
        self.follow(defined, query).or_else(|| self.wildcards(file, scope, query))
    }

    /// Looks up a name in the modules whose members are all imported into `scope`.
    pub(crate) fn wildcards(&self, file: &Rc<File>, scope: ScopeId, query: Query<'_>) -> Meaning {
        let modules = &file.scopes[scope].wildcards;
        if modules.is_empty() {
            return Meaning::Unknown;
        }
        self.acyclic((file, usize::MAX - scope, query.name), || {
            // The path of a Rust glob import may begin with the very name that is looked up.
            let others = modules.iter().filter(|module| first_name(file, **module) != query.name);
            let mut others: Vec<_> = others.collect();
            if file.dialect == Dialect::Script && others.len() > 4 {
                // One lookup in the index saves reading most modules of a long list of re-exports.
                let defined = self.candidates(query.name, Some(&file.id.repo), &file.id, file);
                others.sort_by_cached_key(|module| {
                    let Expr::Module(path, _) = &file.exprs[**module] else { return true };
                    let stem = file
                        .id
                        .sibling(path.trim_end_matches(".js").trim_end_matches("/index"))
                        .path;
                    !defined.iter().any(|found| found.file.path.starts_with(&stem))
                });
            }
            Meaning::best(
                others.into_iter().map(|module| self.member(&self.eval(file, *module), query)),
            )
        })
    }

    /// Replaces imports with the definitions that they refer to.
    pub(crate) fn follow(&self, defined: Vec<Bound>, query: Query<'_>) -> Meaning {
        let mut found = Vec::new();
        for bound in defined {
            if bound.symbol.kind != Kind::Import {
                found.push(bound);
                continue;
            }
            match self.imported(&bound.symbol, query) {
                Meaning::Symbols(targets) => found.extend(targets),
                Meaning::Value(value) if found.is_empty() => return Meaning::Value(value),
                _ => {}
            }
        }
        found.truncate(MAX_NAMESAKES);
        Meaning::symbols(found)
    }

    /// Follows an import. One import can bring in a type and a value, so the use's space applies.
    pub(super) fn imported(&self, import: &Symbol, query: Query<'_>) -> Meaning {
        let file = &import.file;
        let renamed = |name: Reference| Query {
            name: name.span.of(&file.text),
            space: query.space,
            from: file,
        };
        self.acyclic((file, import.id, ""), || match file.exprs[import.value] {
            Expr::Name(name) => self.lexical(name, renamed(name)),
            Expr::Member(of, name) => self.member(&self.eval(file, of), renamed(name)),
            Expr::DefaultExport(of) => self.default_export(&self.eval(file, of), query),
            _ => Meaning::value(self.eval(file, import.value)),
        })
    }
}

/// Returns the name with which a path begins.
fn first_name(file: &File, mut path: usize) -> &str {
    while let Expr::Member(of, _) = file.exprs[path] {
        path = of;
    }
    if let Expr::Name(name) = file.exprs[path] { name.span.of(&file.text) } else { "" }
}

/// Returns the definitions in one scope that a use at `offset` can refer to, best first.
fn visible(file: &Rc<File>, scope: ScopeId, offset: u32, query: Query<'_>) -> Vec<Bound> {
    let ids = file.named_in(scope, query.name);
    // Of very many definitions, take those around the use.
    let before = ids.partition_point(|id| file.defs[*id].span.start < offset);
    let ids = ids.iter().skip(before.saturating_sub(MAX_NAMESAKES)).take(2 * MAX_NAMESAKES);
    let symbols = ids.map(|id| Symbol::new(file, *id));
    let mut found: Vec<_> =
        symbols.filter(|def| def.visible_from <= offset && query.accepts(def)).collect();
    match file.dialect {
        Dialect::Python => found.sort_by_key(|def| {
            // A declaration comes first, and then the latest assignment that is not a placeholder.
            let is_assigned = def.is_inferred || def.kind == Kind::Import;
            let is_before = def.whole.end <= offset && is_assigned;
            (
                is_assigned,
                !is_before,
                is_assigned && def.value == UNKNOWN,
                Reverse(if is_before { def.span.start } else { 0 }),
            )
        }),
        Dialect::Go => found.truncate(1),
        Dialect::Script | Dialect::Other => {}
        _ => {
            found.sort_by_key(|def| def.is_inactive);
            let is_variable = |def: &&Symbol| matches!(def.kind, Kind::Variable | Kind::Parameter);
            let latest = found
                .iter()
                .filter(is_variable)
                .max_by_key(|def| (!def.is_inactive, def.visible_from, Reverse(def.span.start)));
            if let Some(latest) = latest {
                return vec![latest.clone().into()];
            }
        }
    }
    found.into_iter().map(Bound::from).collect()
}
