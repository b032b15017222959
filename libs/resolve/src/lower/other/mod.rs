//! Lowers the languages that have no rules of their own. The definitions come from the outline.
//! Parameters, local variables and qualifiers are recognised by the conventions that most grammars
//! share.

mod types;

use std::collections::{HashMap, HashSet};

use ax_syntax::{Definition, outline};

use super::{Builder, Node};
use crate::model::{DefId, Expr, ExprId, Kind, ScopeId, Space, Span, UNKNOWN};

pub(super) fn lower(b: &mut Builder<'_>, root: Node<'_>, _: ExprId) -> ExprId {
    let outline = outline(b.model.language, b.source.as_bytes(), &b.budget).ok().flatten();
    let definitions = outline.map(|outline| outline.definitions).unwrap_or_default();
    let by_start = definitions.iter().map(|found| (found.start as u32, found)).collect();
    Reader { definitions: by_start, ..Reader::default() }.read(b, root);
    UNKNOWN
}

#[derive(Default)]
struct Reader<'d> {
    definitions: HashMap<u32, &'d Definition>,
    /// The ends of the definitions around the current position.
    open: Vec<u32>,
    /// The local names that are defined so far, with their scopes.
    locals: HashMap<(ScopeId, String), DefId>,
    /// The names whose declared type no longer applies in a scope.
    retyped: HashSet<(ScopeId, String)>,
    /// The variable whose type is still ahead, and the offset at which the type's name ends.
    untyped: Option<(DefId, u32)>,
    /// The most recent name, which may qualify the next one.
    previous: Option<(Span, ExprId)>,
}

impl Reader<'_> {
    fn read(&mut self, b: &mut Builder<'_>, parent: Node<'_>) {
        let has_implicit_locals = matches!(b.model.language.name, "Ruby" | "PHP");
        for (index, node) in parent.children().enumerate() {
            let text = b.text(node);
            // PHP's `$count` is not the method `count`.
            if node.first().is_some() && node.kind() != "variable_name" {
                self.read(b, node);
            } else if node.kind() == "implicit_parameter" {
                self.retyped.insert((b.scope, text.to_owned()));
            } else if is_name(node.kind()) && !text.contains(char::is_whitespace) {
                let is_declared = node.role() == "name" || index == 0 && node.role().is_empty();
                let is_implicit = has_implicit_locals && declares_implicitly(parent, node, text);
                self.name(
                    b,
                    node,
                    parent.kind(),
                    local_kind(parent.kind(), is_declared),
                    is_implicit,
                );
            }
        }
    }

    fn name(
        &mut self,
        b: &mut Builder<'_>,
        node: Node<'_>,
        parent: &str,
        local: Option<Kind>,
        is_implicit: bool,
    ) {
        let span = node.span();
        while self.open.pop_if(|end| *end <= span.start).is_some() {
            b.scope = b.model.scopes[b.scope].parent.unwrap_or_default();
        }
        let unprefixed = span.start + u32::from(b.text(node).starts_with('$'));
        if let Some(found) = self.definitions.get(&span.start).or(self.definitions.get(&unprefixed))
        {
            let whole = Span::new(found.start..found.whole_end);
            let id = b.define_at(
                Span::new(found.start..found.end),
                Kind::from_outline(found.kind),
                whole,
            );
            let line = whole.of(b.source).lines().next().unwrap_or_default();
            b.def(id).header_end = whole.start + line.len() as u32;
            if matches!(b.def(id).kind, Kind::Field | Kind::Variable | Kind::Constant) {
                self.find_type(b, id, span);
            }
            if self.open.len() < super::tree::MAX_DEPTH {
                b.scope = b.scoped(Some(id), |b| b.scope);
                self.open.push(whole.end);
            }
            return;
        }
        let key = (b.scope, b.text(node).to_owned());
        let known = self.locals.get(&key).copied();
        // Blocks have no scopes here, so a name that is bound twice may have either type.
        if let Some(id) = known
            && (local.is_some() || is_implicit && types::is_assigned(b.source, span))
        {
            b.def(id).value = UNKNOWN;
        }
        let kind = local.or((is_implicit && known.is_none()).then_some(Kind::Variable));
        if let Some(kind) = kind.filter(|_| !self.open.is_empty()) {
            let id = b.define(node, kind, node);
            if self.locals.insert(key, id).is_none() {
                self.find_type(b, id, span);
            }
        } else {
            self.refer(b, span, parent);
        }
    }

    /// Records the use of a name, which may be the type of a variable or qualify the next name.
    fn refer(&mut self, b: &mut Builder<'_>, span: Span, parent: &str) {
        let (of, key) = (self.qualifier(b, span), (b.scope, span.of(b.source).to_owned()));
        let expr = b.refer(of, span, Space::Any);
        if let Some((id, _)) = self.untyped.take_if(|(_, end)| *end == span.end) {
            b.def(id).value = b.add(Expr::Instance(expr));
        }
        let is_variable = of.is_none() && !key.1.starts_with(char::is_uppercase);
        if is_variable
            && (types::may_change_type(b.source, span, parent)
                || self.leading_type(b, span).is_some())
        {
            self.retyped.insert(key.clone());
        }
        let is_retyped = is_variable && self.retyped.contains(&key);
        self.previous = Some((span, if is_retyped { UNKNOWN } else { expr }));
    }

    /// Gives a variable the type that precedes its name, or waits for the type that follows it.
    fn find_type(&mut self, b: &mut Builder<'_>, id: DefId, name: Span) {
        if let Some(declared) = self.leading_type(b, name) {
            b.def(id).value = b.add(Expr::Instance(declared));
        } else {
            let end = types::trailing_type_end(b.model.language, b.source, name);
            self.untyped = end.map(|end| (id, end));
        }
    }

    fn leading_type(&self, b: &Builder<'_>, name: Span) -> Option<ExprId> {
        let (span, expr) = self.previous?;
        types::is_leading_type(b.model.language, b.source, span, name).then_some(expr)
    }

    /// Returns the expression before the `.`, `::` or `->` that precedes a name.
    fn qualifier(&self, b: &mut Builder<'_>, name: Span) -> Option<ExprId> {
        let before = Span { start: 0, end: name.start }.of(b.source).trim_end();
        let before = ["?.", ".", "::", "->"].iter().find_map(|mark| before.strip_suffix(mark))?;
        Some(match self.previous {
            _ if before.ends_with("this") || before.ends_with("self") => b.add(Expr::This(b.scope)),
            Some((span, expr)) if span.end as usize == before.len() => expr,
            _ => UNKNOWN,
        })
    }
}

fn is_name(kind: &str) -> bool {
    kind.ends_with("identifier") || matches!(kind, "name" | "constant" | "variable_name")
}

/// Returns the kind of a name that its parent node declares.
fn local_kind(parent: &str, is_declared: bool) -> Option<Kind> {
    match parent {
        "parameters" | "method_parameters" | "block_parameters" => Some(Kind::Parameter),
        _ if !is_declared => None,
        "variable_declarator" | "variable_declaration" => Some(Kind::Variable),
        _ => parent.ends_with("parameter").then_some(Kind::Parameter),
    }
}

/// Checks whether this use of a name creates a local variable, if the scope does not have it yet.
/// Ruby does so on an assignment, and PHP on any use of a variable.
fn declares_implicitly(parent: Node<'_>, node: Node<'_>, text: &str) -> bool {
    match (node.kind(), parent.kind()) {
        ("identifier", "assignment" | "operator_assignment") => node.role() == "left",
        ("identifier", "left_assignment_list" | "exception_variable") => true,
        ("identifier", "for") => node.role() == "pattern",
        ("variable_name", "scoped_property_access_expression") => node.role() == "scope",
        ("variable_name", _) => {
            text.starts_with('$')
                && !text.starts_with("$_")
                && !["$this", "$GLOBALS"].contains(&text)
        }
        _ => false,
    }
}
