//! The operations from which each language builds its model.

use std::time::Instant;

use ax_syntax::{Budget, syntax_tree};

use super::tree::{MAX_DEPTH, Node, Tree};
use crate::model::{
    Arity, Def, DefId, Expr, ExprId, FILE_SCOPE, Kind, Model, Narrowing, Reference, Scope, ScopeId,
    Space, Span, UNKNOWN,
};

/// Maximum number of alternatives in a union, and of components in a tuple.
const MAX_PARTS: usize = 48;
/// Maximum number of type tests that are in effect at once.
const MAX_NARROWINGS: usize = 32;
/// Maximum number of visits for each byte of the text. Some nodes are visited twice, which would
/// take exponential time if they were nested.
const MAX_VISITS_PER_BYTE: usize = 4;
/// Maximum nesting of parts that are parsed again. Each has a tree of its own to recurse over.
const MAX_REPARSE_DEPTH: usize = 8;

/// Lowers a node for which the context expects a type.
pub(super) type Lower = fn(&mut Builder<'_>, Node<'_>, ExprId) -> ExprId;

/// The function whose body is being lowered.
#[derive(Default)]
struct Frame {
    def: DefId,
    expected: ExprId,
    results: Vec<ExprId>,
}

/// A model under construction.
pub(super) struct Builder<'s> {
    pub model: Model,
    pub source: &'s str,
    pub scope: ScopeId,
    pub budget: Budget,
    lower: Lower,
    started: Instant,
    is_late: bool,
    frames: Vec<Frame>,
    narrowings: Vec<Narrowing>,
    depth: usize,
    reparse_depth: usize,
    remaining_visits: usize,
}

impl<'s> Builder<'s> {
    pub(super) fn new(model: Model, source: &'s str, lower: Lower, budget: Budget) -> Self {
        Self {
            model,
            source,
            scope: FILE_SCOPE,
            budget,
            lower,
            started: Instant::now(),
            is_late: false,
            frames: Vec::new(),
            narrowings: Vec::new(),
            depth: 0,
            reparse_depth: 0,
            remaining_visits: MAX_VISITS_PER_BYTE * (source.len() + 1),
        }
    }

    /// Returns the model, unless parts are missing for lack of time.
    pub(super) fn finish(self) -> Option<Model> {
        (!self.is_late).then_some(self.model)
    }

    pub(super) fn text<'t>(&self, node: impl Into<Option<Node<'t>>>) -> &'s str {
        node.into().map_or("", |node| node.span().of(self.source))
    }

    pub(super) fn visit<'t>(&mut self, node: impl Into<Option<Node<'t>>>) -> ExprId {
        self.expect(node, UNKNOWN)
    }

    /// Visits a node for which the context expects a type.
    pub(super) fn expect<'t>(
        &mut self,
        node: impl Into<Option<Node<'t>>>,
        expected: ExprId,
    ) -> ExprId {
        let is_allowed = self.depth < MAX_DEPTH && self.remaining_visits > 0;
        let Some(node) = node.into().filter(|_| is_allowed) else { return UNKNOWN };
        self.remaining_visits -= 1;
        self.depth += 1;
        let expr = (self.lower)(self, node, expected);
        self.depth -= 1;
        let exprs = &self.model.exprs;
        if matches!(exprs[expr], Expr::Call(..))
            && !matches!(exprs[expected], Expr::Unknown | Expr::Argument(..))
        {
            self.model.expected.insert(expr, expected);
        }
        if let Some(value) = self.narrowed(node.span()).filter(|_| expr != UNKNOWN) {
            self.model.narrowed.insert(expr, value);
        }
        expr
    }

    pub(super) fn visit_all<'t>(&mut self, nodes: impl Iterator<Item = Node<'t>>) -> Vec<ExprId> {
        nodes.map(|node| self.visit(node)).collect()
    }

    /// Visits the children of a node that has no value.
    pub(super) fn walk(&mut self, node: Node<'_>) -> ExprId {
        self.walk_except(node, &[])
    }

    /// Visits the children of a node, except those with these field names or kinds.
    pub(super) fn walk_except(&mut self, node: Node<'_>, skipped: &[&str]) -> ExprId {
        for child in node.children() {
            if !skipped.contains(&child.role()) && !skipped.contains(&child.kind()) {
                self.visit(child);
            }
        }
        UNKNOWN
    }

    /// Visits the children of a node in a scope of their own.
    pub(super) fn block(&mut self, node: Node<'_>) -> ExprId {
        self.scoped(None, |b| b.walk(node))
    }

    /// Parses a part of the text that the grammar leaves unparsed, between `prefix` and `suffix`.
    pub(super) fn reparse<T: Default>(
        &mut self,
        (prefix, span, suffix): (&str, Span, &str),
        visit: impl FnOnce(&mut Self, Node<'_>) -> T,
    ) -> T {
        let timeout = self.budget.timeout.saturating_sub(self.started.elapsed());
        self.is_late |= timeout.is_zero();
        if self.is_late || self.reparse_depth == MAX_REPARSE_DEPTH {
            return T::default();
        }
        let text = [prefix, span.of(self.source), suffix].concat();
        let budget = Budget { timeout, ..self.budget };
        let Ok(Some(tree)) = syntax_tree(self.model.language, text.as_bytes(), &budget) else {
            return T::default();
        };
        let tree = Tree::new(&tree, i64::from(span.start) - prefix.len() as i64);
        self.reparse_depth += 1;
        let result = visit(self, tree.root());
        self.reparse_depth -= 1;
        result
    }

    pub(super) fn add(&mut self, expr: Expr) -> ExprId {
        self.model.exprs.push(expr);
        self.model.exprs.len() - 1
    }

    /// Applies an operation to an expression, unless the expression is unknown.
    pub(super) fn derive(&mut self, of: ExprId, expr: impl FnOnce(ExprId) -> Expr) -> ExprId {
        if of == UNKNOWN { UNKNOWN } else { self.add(expr(of)) }
    }

    /// Records a use of a name, as a member of `of` or else in the current scope.
    pub(super) fn refer(&mut self, of: Option<ExprId>, span: Span, space: Space) -> ExprId {
        let reference = Reference { span, scope: self.scope, space };
        let expr = self.add(of.map_or(Expr::Name(reference), |of| Expr::Member(of, reference)));
        self.model.uses.push((span, expr));
        expr
    }

    pub(super) fn name(&mut self, node: Node<'_>, space: Space) -> ExprId {
        self.refer(None, node.span(), space)
    }

    pub(super) fn member<'t>(
        &mut self,
        of: ExprId,
        name: impl Into<Option<Node<'t>>>,
        space: Space,
    ) -> ExprId {
        name.into().map_or(UNKNOWN, |name| self.refer(Some(of), name.span(), space))
    }

    /// Lowers a member access, given the names of the fields that hold its two sides.
    pub(super) fn access(&mut self, node: Node<'_>, of: &str, name: &str, space: Space) -> ExprId {
        let of = self.visit(node.field(of));
        self.member(of, node.field(name), space)
    }

    pub(super) fn module(&mut self, path: &str) -> ExprId {
        self.add(Expr::Module(path.into(), self.scope))
    }

    pub(super) fn builtin(&mut self, name: &'static str, arguments: &[ExprId]) -> ExprId {
        self.add(Expr::Builtin(name, arguments.iter().copied().take(MAX_PARTS).collect()))
    }

    /// Lowers a node to a built-in type whose arguments are the node's children.
    pub(super) fn composite(&mut self, name: &'static str, node: Node<'_>) -> ExprId {
        let parts = self.visit_all(node.children());
        self.builtin(name, &parts)
    }

    pub(super) fn generic(&mut self, base: ExprId, arguments: Vec<ExprId>) -> ExprId {
        if arguments.is_empty() { base } else { self.add(Expr::Generic(base, arguments.into())) }
    }

    pub(super) fn union(&mut self, parts: impl IntoIterator<Item = ExprId>) -> ExprId {
        let known = parts.into_iter().filter(|part| *part != UNKNOWN);
        let parts: Box<[ExprId]> = known.take(MAX_PARTS).collect();
        match *parts {
            [] => UNKNOWN,
            [only] => only,
            _ => self.add(Expr::Union(parts)),
        }
    }

    /// Lowers a node to the union of its children.
    pub(super) fn any_child(&mut self, node: Node<'_>, expected: ExprId) -> ExprId {
        let parts: Vec<_> = node.children().map(|child| self.expect(child, expected)).collect();
        self.union(parts)
    }

    /// Lowers a conditional expression.
    pub(super) fn conditional(&mut self, node: Node<'_>, expected: ExprId) -> ExprId {
        self.walk_except(node, &["consequence", "alternative"]);
        let parts =
            ["consequence", "alternative"].map(|part| self.expect(node.field(part), expected));
        self.union(parts)
    }

    pub(super) fn call<'t>(
        &mut self,
        callee: ExprId,
        arguments: impl Iterator<Item = Node<'t>>,
    ) -> ExprId {
        let call = self.add(Expr::Unknown);
        let arguments = arguments.enumerate().map(|(index, argument)| {
            let expected = self.add(Expr::Argument(call, index));
            self.expect(argument, expected)
        });
        let arguments: Box<[ExprId]> = arguments.collect();
        if let [item] = *arguments {
            self.infer_item(callee, item);
        }
        self.model.exprs[call] = Expr::Call(callee, arguments);
        let named = match self.model.exprs[callee] {
            Expr::Generic(base, _) => base,
            _ => callee,
        };
        self.model.calls.insert(named, call);
        call
    }

    /// Gives a list that starts empty the type of the first item that `list.push(item)` adds.
    fn infer_item(&mut self, callee: ExprId, item: ExprId) {
        let Model { exprs, defs, .. } = &mut self.model;
        if let Expr::Member(of, method) = exprs[callee]
            && matches!(method.span.of(self.source), "push" | "append")
            && let Expr::Name(list) = exprs[of]
            && let Some(def) =
                defs.iter().rev().take(64).find(|def| *def.name == *list.span.of(self.source))
            && let Expr::Builtin("Vec" | "list" | "Array", arguments) = &mut exprs[def.value]
            && def.kind != Kind::Parameter
            && **arguments == [UNKNOWN]
        {
            arguments[0] = item;
        }
    }

    /// Records that `subject` has the type `value` within `region`.
    pub(super) fn narrow(&mut self, subject: Span, region: Span, value: ExprId) {
        self.narrowings.retain(|narrowing| narrowing.region.end > subject.start);
        if self.narrowings.len() == MAX_NARROWINGS {
            self.narrowings.remove(0);
        }
        self.narrowings.push(Narrowing { subject, region, value });
    }

    fn narrowed(&self, span: Span) -> Option<ExprId> {
        let applies = |narrowing: &&Narrowing| {
            narrowing.region.contains(span.start)
                && narrowing.subject.of(self.source) == span.of(self.source)
        };
        self.narrowings.iter().rev().find(applies).map(|narrowing| narrowing.value)
    }

    pub(super) fn def(&mut self, id: DefId) -> &mut Def {
        &mut self.model.defs[id]
    }

    /// Adds a definition to the current scope.
    pub(super) fn define<'t>(
        &mut self,
        name: impl Into<Option<Node<'t>>>,
        kind: Kind,
        whole: Node<'_>,
    ) -> DefId {
        let start = whole.span().start;
        let span = name.into().map_or(Span { start, end: start }, Node::span);
        let id = self.define_at(span, kind, whole.span());
        self.def(id).header_end = whole.field("body").map_or(whole.span().end, |b| b.span().start);
        id
    }

    pub(super) fn define_at(&mut self, span: Span, kind: Kind, whole: Span) -> DefId {
        let (name, scope) = (span.of(self.source).into(), self.scope);
        let def = Def { name, kind, span, whole, header_end: whole.end, scope, ..Def::default() };
        self.model.defs.push(def);
        self.model.defs.len() - 1
    }

    /// Adds a definition that has a value.
    pub(super) fn bind<'t>(
        &mut self,
        name: impl Into<Option<Node<'t>>>,
        kind: Kind,
        whole: Node<'_>,
        value: ExprId,
    ) -> DefId {
        let id = self.define(name, kind, whole);
        self.def(id).value = value;
        id
    }

    /// Adds the next parameter of the current function.
    pub(super) fn parameter<'t>(
        &mut self,
        name: impl Into<Option<Node<'t>>>,
        whole: Node<'_>,
        value: ExprId,
        arity: Arity,
    ) -> DefId {
        let id = self.bind(name, Kind::Parameter, whole, value);
        self.def(id).arity = arity;
        if let Some(function) = self.current_function() {
            self.def(function).parameters.push(id);
        }
        id
    }

    /// Returns the type that the context expects for the next parameter of a lambda.
    pub(super) fn expected_parameter(&mut self, expected: ExprId) -> ExprId {
        let index = self.current_function().map_or(0, |id| self.model.defs[id].parameters.len());
        self.derive(expected, |function| Expr::Parameter(function, index))
    }

    pub(super) fn type_parameter<'t>(
        &mut self,
        owner: DefId,
        name: impl Into<Option<Node<'t>>>,
        whole: Node<'_>,
    ) -> DefId {
        let id = self.define(name, Kind::TypeParameter, whole);
        self.def(owner).type_parameters.push(id);
        id
    }

    /// Defines a label in the current function.
    pub(super) fn label(&mut self, name: Option<Node<'_>>) {
        if let (Some(name), Some(function)) = (name, self.current_function()) {
            let id = self.define(name, Kind::Label, name);
            self.def(id).scope = self.def(function).body.unwrap_or_default();
        }
    }

    pub(super) fn import_all(&mut self, from: ExprId) {
        self.model.scopes[self.scope].wildcards.push(from);
    }

    /// Runs `inside` in a new scope, which is the body of `owner`.
    pub(super) fn scoped<T>(
        &mut self,
        owner: Option<DefId>,
        inside: impl FnOnce(&mut Self) -> T,
    ) -> T {
        self.model.scopes.push(Scope { parent: Some(self.scope), owner, wildcards: Vec::new() });
        let scope = self.model.scopes.len() - 1;
        if let Some(owner) = owner {
            self.def(owner).body = Some(scope);
        }
        self.within(scope, inside)
    }

    /// Runs `inside` in an existing scope.
    pub(super) fn within<T>(&mut self, scope: ScopeId, inside: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.scope, scope);
        let result = inside(self);
        self.scope = outer;
        result
    }

    /// Runs `inside` in the scope of a function, and returns the function as a value. Without a
    /// [declared result](Self::declare_result), its result is the union of the returned values.
    pub(super) fn function(
        &mut self,
        def: DefId,
        expected: ExprId,
        inside: impl FnOnce(&mut Self),
    ) -> ExprId {
        let expected = self.derive(expected, |function| Expr::Call(function, Box::default()));
        self.frames.push(Frame { def, expected, results: Vec::new() });
        self.scoped(Some(def), inside);
        let frame = self.frames.pop().unwrap_or_default();
        if self.def(def).value == UNKNOWN {
            self.def(def).value = self.union(frame.results.into_iter().take(4));
        }
        self.add(Expr::Def(def))
    }

    pub(super) fn declare_result(&mut self, result: ExprId) {
        if let Some(frame) = self.frames.last_mut().filter(|_| result != UNKNOWN) {
            frame.expected = result;
            self.model.defs[frame.def].value = result;
        }
    }

    /// Makes the current function return the value that its declared promise holds.
    pub(super) fn await_result(&mut self) {
        if let Some(mut frame) = self.frames.pop() {
            frame.expected = self.derive(frame.expected, Expr::Unwrap);
            self.frames.push(frame);
        }
    }

    /// Visits an expression that the current function returns.
    pub(super) fn returned<'t>(&mut self, node: impl Into<Option<Node<'t>>>) -> ExprId {
        let value = self.expect(node, self.frames.last().map_or(UNKNOWN, |frame| frame.expected));
        if let Some(frame) = self.frames.last_mut().filter(|_| value != UNKNOWN) {
            frame.results.push(value);
        }
        UNKNOWN
    }

    pub(super) fn current_function(&self) -> Option<DefId> {
        self.frames.last().map(|frame| frame.def)
    }

    /// Returns the end of the current function, or of the file.
    pub(super) fn function_end(&self) -> u32 {
        self.current_function().map_or(u32::MAX, |id| self.model.defs[id].whole.end)
    }

    /// Returns the type or `impl` block whose body is the current scope.
    pub(super) fn current_type(&self) -> Option<DefId> {
        self.model.scopes[self.scope].owner.filter(|id| self.has_members(*id))
    }

    /// Returns the innermost type or `impl` block around the current scope.
    pub(super) fn enclosing_type(&self) -> Option<DefId> {
        self.model.owners(self.scope).find(|id| self.has_members(*id))
    }

    fn has_members(&self, id: DefId) -> bool {
        let kind = self.model.defs[id].kind;
        kind.is_type() || kind == Kind::Impl
    }

    /// Returns the kind of a function that is defined in the current scope.
    pub(super) fn function_kind(&self) -> Kind {
        if self.current_type().is_some() { Kind::Method } else { Kind::Function }
    }

    /// Returns the kind of a variable that is defined in the current scope.
    pub(super) fn variable_kind(&self) -> Kind {
        if self.current_type().is_some() { Kind::Field } else { Kind::Variable }
    }
}

/// Returns `first`, or `second` if `first` is unknown.
pub(super) fn or(first: ExprId, second: ExprId) -> ExprId {
    if first == UNKNOWN { second } else { first }
}
