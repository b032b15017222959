//! The model of one file, which is the same for all languages: scopes, definitions, and the
//! expressions that are needed to find out what a name refers to. A model depends only on the
//! file's text and language, so requests share it.

mod def;
mod expr;

use std::ops::Range;

use ax_syntax::Language;
use rustc_hash::FxHashMap;

use crate::Position;
pub(crate) use def::{Arity, Def, DefId, Kind};
pub(crate) use expr::{Expr, ExprId, Reference, Space, UNKNOWN};

/// An index into [`Model::scopes`].
pub(crate) type ScopeId = usize;

/// The outermost scope of a file.
pub(crate) const FILE_SCOPE: ScopeId = 0;
/// Holds the names that a JavaScript module exports without declaring them.
pub(crate) const EXPORT_SCOPE: ScopeId = 1;

/// A set of rules for resolving names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    C,
    Cpp,
    Go,
    Java,
    Python,
    Rust,
    /// JavaScript and TypeScript.
    Script,
    /// Any other language that has a grammar.
    Other,
}

impl Dialect {
    pub(crate) fn is_c_family(self) -> bool {
        matches!(self, Dialect::C | Dialect::Cpp)
    }
}

/// A range of bytes in the text.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Span {
    pub start: u32,
    pub end: u32,
}

impl Span {
    /// Converts a range in a text that is shorter than 4 GiB.
    pub(crate) fn new(range: Range<usize>) -> Self {
        Self { start: range.start as u32, end: range.end as u32 }
    }

    pub(crate) fn of(self, text: &str) -> &str {
        text.get(self.start as usize..self.end as usize).unwrap_or_default()
    }

    pub(crate) fn contains(self, offset: u32) -> bool {
        self.start <= offset && offset < self.end
    }
}

/// A region in which names are defined.
#[derive(Debug, Default)]
pub(crate) struct Scope {
    pub parent: Option<ScopeId>,
    /// The definition whose body this is; `None` for a block.
    pub owner: Option<DefId>,
    /// Modules and types whose members are all imported.
    pub wildcards: Vec<ExprId>,
}

/// A region in which a test has established more about the value of an expression.
#[derive(Debug)]
pub(crate) struct Narrowing {
    /// The tested expression. Expressions with the same text are narrowed.
    pub subject: Span,
    pub region: Span,
    pub value: ExprId,
}

/// A parsed file.
#[derive(Debug)]
pub(crate) struct Model {
    pub language: &'static Language,
    pub dialect: Dialect,
    pub text: String,
    pub scopes: Vec<Scope>,
    pub defs: Vec<Def>,
    pub exprs: Vec<Expr>,
    /// The names that refer to something, in order.
    pub uses: Vec<(Span, ExprId)>,
    /// The call that each callee belongs to.
    pub calls: FxHashMap<ExprId, ExprId>,
    /// The more specific value that a type test has established for an expression.
    pub narrowed: FxHashMap<ExprId, ExprId>,
    /// The type that is declared for the result of a call.
    pub expected: FxHashMap<ExprId, ExprId>,
    /// The Java or Go package.
    pub package: String,
    /// The definitions with each name, ordered by scope and then by position.
    by_name: FxHashMap<Box<str>, Vec<DefId>>,
    line_starts: Vec<u32>,
}

impl Model {
    /// Creates a model without definitions, to be filled and then [indexed](Self::index).
    pub(crate) fn new(language: &'static Language, dialect: Dialect) -> Self {
        Self {
            language,
            dialect,
            text: String::new(),
            scopes: vec![Scope::default(), Scope::default()],
            defs: Vec::new(),
            exprs: vec![Expr::Unknown],
            uses: Vec::new(),
            calls: FxHashMap::default(),
            narrowed: FxHashMap::default(),
            expected: FxHashMap::default(),
            package: String::new(),
            by_name: FxHashMap::default(),
            line_starts: Vec::new(),
        }
    }

    /// Builds the tables for lookups by name and by position.
    pub(crate) fn index(&mut self, text: String) {
        let breaks = text.match_indices('\n').map(|(at, _)| at as u32 + 1);
        self.line_starts = std::iter::once(0).chain(breaks).collect();
        self.text = text;
        self.uses.sort_by_key(|(span, _)| span.start);
        for (id, def) in self.defs.iter().enumerate() {
            if !def.name.is_empty() && def.kind != Kind::Impl {
                self.by_name.entry(def.name.clone()).or_default().push(id);
            }
        }
        for ids in self.by_name.values_mut() {
            ids.sort_by_key(|id| (self.defs[*id].scope, self.defs[*id].span.start));
        }
        self.exprs.shrink_to_fit();
        self.defs.shrink_to_fit();
    }

    /// Estimates the memory that the model uses.
    pub(crate) fn num_bytes(&self) -> usize {
        self.text.len()
            + self.scopes.len() * size_of::<Scope>()
            + self.defs.len() * 2 * size_of::<Def>()
            + self.exprs.len() * 2 * size_of::<Expr>()
    }

    /// Returns the definitions with this name, in any scope.
    pub(crate) fn named(&self, name: &str) -> &[DefId] {
        self.by_name.get(name).map_or(&[], Vec::as_slice)
    }

    /// Returns the definitions with this name in one scope, in order.
    pub(crate) fn named_in(&self, scope: ScopeId, name: &str) -> &[DefId] {
        let all = self.named(name);
        let all = &all[all.partition_point(|id| self.defs[*id].scope < scope)..];
        &all[..all.partition_point(|id| self.defs[*id].scope == scope)]
    }

    /// Returns a scope and the scopes around it, from the inside out.
    pub(crate) fn outwards(&self, scope: ScopeId) -> impl Iterator<Item = ScopeId> {
        std::iter::successors(Some(scope), |scope| self.scopes[*scope].parent)
    }

    /// Returns the definitions that enclose a scope, from the inside out.
    pub(crate) fn owners(&self, scope: ScopeId) -> impl Iterator<Item = DefId> {
        self.outwards(scope).filter_map(|scope| self.scopes[scope].owner)
    }

    /// Returns the expressions for the name that starts at `offset`. A shorthand such as
    /// `Point { x }` has two.
    pub(crate) fn uses_at(&self, offset: u32) -> impl Iterator<Item = ExprId> {
        let rest = &self.uses[self.uses.partition_point(|(span, _)| span.start < offset)..];
        rest.iter().take_while(move |(span, _)| span.start == offset).map(|(_, expr)| *expr)
    }

    /// Returns the definition whose name is at `span`.
    pub(crate) fn def_at(&self, span: Span) -> Option<DefId> {
        self.named(span.of(&self.text)).iter().copied().find(|id| self.defs[*id].span == span)
    }

    /// Returns the name that contains the position, or ends just before it.
    pub(crate) fn name_at(&self, at: Position) -> Option<Span> {
        let line = usize::try_from(at.line).ok()?.checked_sub(1)?;
        let start = *self.line_starts.get(line)? as usize;
        let characters = self.line(start as u32).char_indices().map(|(offset, _)| offset);
        let mut offsets = characters.chain([self.line(start as u32).len()]);
        let offset = (start + offsets.nth(at.column.checked_sub(1)? as usize)?) as u32;
        let find = |offset: u32| {
            let before = self.uses.partition_point(|(span, _)| span.start <= offset);
            let used = before.checked_sub(1).map(|last| self.uses[last].0);
            let defined = self.defs.iter().filter(|def| def.kind != Kind::Impl).map(|def| def.span);
            used.into_iter().chain(defined).find(|span| span.contains(offset))
        };
        find(offset).or_else(|| find(offset.checked_sub(1)?))
    }

    pub(crate) fn position(&self, offset: u32) -> Position {
        let before = Span { start: self.line_start(offset), end: offset };
        let column = before.of(&self.text).chars().count() as u32 + 1;
        Position { line: self.line_starts.partition_point(|start| *start <= offset) as u64, column }
    }

    /// Returns the position of `offset`, given an earlier offset with its position. This avoids
    /// counting the characters of a minified line again for each name in it.
    pub(crate) fn position_after(&self, (start, known): (u32, Position), offset: u32) -> Position {
        if start < self.line_start(offset) {
            return self.position(offset);
        }
        let between = Span { start, end: offset }.of(&self.text);
        Position { column: known.column + between.chars().count() as u32, ..known }
    }

    pub(crate) fn line_start(&self, offset: u32) -> u32 {
        self.line_starts[self.line_starts.partition_point(|start| *start <= offset) - 1]
    }

    /// Returns the line that contains `offset`, without its line break.
    pub(crate) fn line(&self, offset: u32) -> &str {
        self.text[self.line_start(offset) as usize..].lines().next().unwrap_or_default()
    }
}
