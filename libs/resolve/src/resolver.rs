//! The entry points.

use std::{rc::Rc, time::Instant};

use rustc_hash::FxHashSet;

use crate::{
    FileId, Hover, Lookup, ModelCache, Occurrence, Position, Resolution, Target, Verdict, hover,
    lower::Bodies,
    model::{Dialect, Expr, Kind, Span},
    session::{Session, named},
    value::{File, Meaning, Module, Symbol, Value},
};

/// Maximum number of definitions for one name.
const MAX_TARGETS: usize = 32;

/// Resolves names for one request, on one thread. It remembers every file and lookup, so use one
/// resolver for all the files of a request. After the deadline, names are unresolved.
pub struct Resolver<'a> {
    session: Session<'a>,
}

impl<'a> Resolver<'a> {
    /// Creates a resolver.
    pub fn new(lookup: &'a dyn Lookup, cache: &'a ModelCache, deadline: Instant) -> Self {
        Self { session: Session::new(lookup, cache, deadline) }
    }

    /// Resolves the name that contains the position, or ends just before it.
    pub fn definitions(&self, file: &FileId, at: Position) -> Resolution {
        let Some((file, span)) = self.name_at(file, at) else { return Resolution::Unresolved };
        let found = self.session.budgeted(|| self.resolution(&file, span));
        found.unwrap_or(Resolution::Unresolved)
    }

    /// Lists and classifies the occurrences in a file of the targets' name and of its import
    /// aliases, in order. Returns `None` if the file cannot be read or parsed.
    pub fn occurrences(&self, file: &FileId, targets: &[Target]) -> Option<Vec<Occurrence>> {
        let bodies = match targets {
            [first, rest @ ..] if rest.iter().all(|other| other.name == first.name) => {
                Bodies::with_name(&first.name)
            }
            _ => Bodies::ALL,
        };
        let file = self.session.file_with(file, bodies)?;
        let imports = file.defs.iter().filter(|def| def.kind == Kind::Import);
        let is_target = |name: &str| targets.iter().any(|target| target.name == name);
        let aliases = imports.filter(|import| match file.exprs[import.value] {
            Expr::Name(original) | Expr::Member(_, original) => {
                is_target(original.span.of(&file.text))
            }
            ref other => matches!(other, Expr::DefaultExport(_)),
        });
        let aliases: FxHashSet<&str> = aliases.map(|import| &*import.name).collect();
        let defined = file.defs.iter().filter(|def| def.kind != Kind::Impl);
        let defined = defined.map(|def| (def.span, def.kind != Kind::Import));
        let mut spans: Vec<_> =
            defined.chain(file.uses.iter().map(|(span, _)| (*span, false))).collect();
        spans.retain(|(span, _)| {
            is_target(span.of(&file.text)) || aliases.contains(span.of(&file.text))
        });
        spans.sort_by_key(|(span, _)| span.start);
        spans.dedup_by_key(|(span, _)| *span);
        let mut last = (0, file.position(0));
        let found = spans.into_iter().filter_map(|(span, is_definition)| {
            let name = span.of(&file.text);
            let verdict = self.session.budgeted(|| self.verdict(&file, span, targets));
            let verdict = verdict.unwrap_or(Verdict::Unknown);
            last = (span.start, file.position_after(last, span.start));
            (verdict == Verdict::Same || is_target(name)).then(|| Occurrence {
                position: last.1,
                name: name.to_owned(),
                verdict,
                is_definition,
            })
        });
        Some(found.collect())
    }

    /// Lists the types in a file that extend or implement one of `targets`, or the methods that
    /// override one. Try the files that contain the targets' name.
    pub fn implementations(&self, file: &FileId, targets: &[Target]) -> Vec<Target> {
        let Some(file) = self.session.file(file) else { return Vec::new() };
        let bases: Vec<_> =
            targets.iter().filter_map(|base| self.symbol_at(&base.file, base.position)).collect();
        let symbols = (0..file.defs.len()).map(|id| Symbol::new(&file, id));
        let found = symbols.filter(|symbol| {
            let implements = || bases.iter().any(|base| self.session.implements(symbol, base));
            !symbol.name.is_empty() && self.session.budgeted(implements) == Some(true)
        });
        found.map(|symbol| target(&symbol)).collect()
    }

    /// Checks whether a file can be read and parsed. Otherwise nothing is found in it.
    pub fn can_parse(&self, file: &FileId) -> bool {
        self.session.file(file).is_some()
    }

    /// Describes the definition whose name is at the position.
    pub fn hover(&self, file: &FileId, at: Position) -> Option<Hover> {
        self.symbol_at(file, at).map(|symbol| hover::describe(&symbol.file, &symbol))
    }

    fn name_at(&self, file: &FileId, at: Position) -> Option<(Rc<File>, Span)> {
        let bodies = Bodies::around(&self.session.bytes(file)?, at.line);
        let file = self.session.file_with(file, bodies)?;
        let span = file.name_at(at)?;
        Some((file, span))
    }

    fn symbol_at(&self, file: &FileId, at: Position) -> Option<Symbol> {
        let (file, span) = self.name_at(file, at)?;
        Some(Symbol::new(&file, file.def_at(span)?))
    }

    /// Returns the meanings of a name. A shorthand has several, and can also be a definition.
    fn meanings(&self, file: &Rc<File>, span: Span) -> Vec<Meaning> {
        let used = file.uses_at(span.start).map(|expr| self.session.meaning(file, expr));
        let defined = named(file, span.of(&file.text)).filter(|def| def.span == span);
        used.chain(defined.map(|def| self.session.defined(def))).collect()
    }

    /// Returns the definitions of a meaning.
    fn symbols(&self, meaning: &Meaning) -> Vec<Symbol> {
        let bounds = match meaning {
            Meaning::Value(Value::Object(class) | Value::Class(class)) => {
                std::slice::from_ref(class)
            }
            _ => meaning.bounds(),
        };
        let mut found = Vec::new();
        for bound in bounds {
            if !found.contains(&bound.symbol) {
                for symbol in self.session.entity(&bound.symbol) {
                    if !found.contains(&symbol) {
                        found.push(symbol);
                    }
                }
            }
        }
        found
    }

    fn resolution(&self, file: &Rc<File>, span: Span) -> Resolution {
        let meanings = self.meanings(file, span);
        let Some(meaning) = meanings.iter().find(|meaning| meaning.is_known()) else {
            return Resolution::Unresolved;
        };
        let found = match meaning {
            Meaning::Value(Value::Library(library))
                if library.is_guess() && self.has_namesake(file, span) =>
            {
                Vec::new()
            }
            Meaning::Value(Value::Library(library)) => {
                return Resolution::External(library.origin.to_string());
            }
            Meaning::Value(Value::Module(Module::Named(package)))
                if file.dialect == Dialect::Python || package.starts_with("java.") =>
            {
                return Resolution::External(package.to_string());
            }
            Meaning::Value(Value::Module(Module::File(module))) => {
                vec![whole_file(module, span.of(&file.text))]
            }
            // A package has no single definition, so its name leads to the import.
            Meaning::Value(Value::Module(_)) => {
                let imports =
                    named(file, span.of(&file.text)).filter(|def| def.kind == Kind::Import);
                imports.map(|import| target(&import)).collect()
            }
            _ => {
                let symbols =
                    self.shorthand_property(file, span).into_iter().chain(self.symbols(meaning));
                symbols.take(MAX_TARGETS).map(|symbol| target(&symbol)).collect()
            }
        };
        if found.is_empty() { Resolution::Unresolved } else { Resolution::Resolved(found) }
    }

    /// Checks whether the file's repository defines anything with this name.
    fn has_namesake(&self, file: &File, span: Span) -> bool {
        !self
            .session
            .candidates(span.of(&file.text), Some(&file.id.repo), &file.id, file)
            .is_empty()
    }

    /// Returns the declared property that the JavaScript shorthand `{ name }` sets. It precedes the
    /// variable, because a SCIP index has only the property.
    fn shorthand_property(&self, file: &Rc<File>, span: Span) -> Vec<Symbol> {
        let key = file.uses_at(span.start).nth(1).filter(|_| file.dialect == Dialect::Script);
        let mut found =
            key.map(|key| self.symbols(&self.session.meaning(file, key))).unwrap_or_default();
        found.retain(|property| property.span != span || property.file.id != file.id);
        found
    }

    fn verdict(&self, file: &Rc<File>, span: Span, targets: &[Target]) -> Verdict {
        let is_target = |id: &FileId, position: &dyn Fn() -> Position| {
            targets.iter().any(|target| target.file == *id && target.position == position())
        };
        let meanings = self.meanings(file, span);
        let is_same = meanings.iter().any(|meaning| match meaning {
            Meaning::Value(Value::Module(_)) => {
                matches!(self.resolution(file, span), Resolution::Resolved(found) if is_target(&found[0].file, &|| found[0].position))
            }
            _ => self.symbols(meaning).iter().any(|found| is_target(&found.file.id, &|| found.file.position(found.span.start))),
        });
        let is_certain = |meaning: &Meaning| match meaning {
            Meaning::Value(Value::Library(library)) => {
                !library.is_guess() && crate::modules::is_standard(&library.origin, file.dialect)
            }
            other => other.is_known(),
        };
        // Only a plain name can refer to a local variable, and the scopes decide about that.
        let is_decided = meanings.iter().all(is_certain)
            || targets.iter().all(|target| target.is_local && target.kind != "field");
        match (is_same, is_decided) {
            (true, _) => Verdict::Same,
            (false, true) => Verdict::Different,
            (false, false) => Verdict::Unknown,
        }
    }
}

fn target(symbol: &Symbol) -> Target {
    let file = &symbol.file;
    let owners = || file.owners(symbol.scope).map(|id| &file.defs[id]);
    let is_member = symbol.owner().is_some_and(|owner| {
        owner.kind.is_type() || matches!(owner.kind, Kind::Impl | Kind::Variant)
    });
    let is_local = match symbol.kind {
        // Other files can name a Python parameter in a keyword argument.
        Kind::Parameter => file.dialect != Dialect::Python || symbol.is_private,
        Kind::Import | Kind::Label => true,
        Kind::TypeParameter => !is_member && file.dialect != Dialect::Python,
        Kind::Field => false,
        _ => !is_member && owners().any(|owner| owner.kind.is_function()),
    };
    Target {
        file: file.id.clone(),
        language: file.language.name.to_owned(),
        name: symbol.name.to_string(),
        kind: symbol.kind.as_str().to_owned(),
        container: owners()
            .find(|owner| !owner.name.is_empty())
            .map(|owner| owner.name.to_string()),
        position: file.position(symbol.span.start),
        end_line: file.position(symbol.whole.end.max(symbol.span.end)).line,
        signature: hover::shorten(file.line(symbol.span.start).trim()).to_owned(),
        is_local,
    }
}

fn whole_file(file: &File, name: &str) -> Target {
    Target {
        file: file.id.clone(),
        language: file.language.name.to_owned(),
        name: name.to_owned(),
        kind: Kind::Module.as_str().to_owned(),
        position: Position { line: 1, column: 1 },
        end_line: 1,
        signature: file.id.path.clone(),
        ..Target::default()
    }
}
