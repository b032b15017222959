//! Lowers Python functions and classes.

use super::{Builder, Node, annotation, or};
use crate::model::{Arity, DefId, Expr, ExprId, Kind, Reference, Space, UNKNOWN};

pub(super) fn decorated(b: &mut Builder<'_>, node: Node<'_>) {
    let decorators =
        node.children().filter(|child| child.kind() == "decorator").filter_map(Node::first);
    let (names, values): (Vec<_>, Vec<_>) =
        decorators.map(|decorator| (b.text(decorator), b.visit(decorator))).unzip();
    let Some(inner) =
        node.field("definition").filter(|inner| inner.kind() == "function_definition")
    else {
        b.visit(node.field("definition"));
        return;
    };
    let id = b.model.defs.len();
    let function = function(b, inner, &names, UNKNOWN);
    b.def(id).decorated = values.into_iter().rev().fold(function, |value, decorator| {
        let call = b.add(Expr::Call(decorator, [value].into()));
        b.model.calls.insert(decorator, call);
        call
    });
}

pub(super) fn function(
    b: &mut Builder<'_>,
    node: Node<'_>,
    decorators: &[&str],
    expected: ExprId,
) -> ExprId {
    let is_decorated = |suffix: &str| decorators.iter().any(|name| name.ends_with(suffix));
    let id = b.define(node.field("name"), b.function_kind(), node);
    b.def(id).is_property = is_decorated("property");
    b.def(id).is_declaration = is_decorated("overload");
    let has_receiver =
        b.current_type().is_some() && node.kind() != "lambda" && !is_decorated("staticmethod");
    let expected = if has_receiver { overridden(b, id) } else { expected };
    b.scoped(None, |b| {
        type_parameters(b, node, id); // Annotations and default values cannot see the parameters.
        let outer = b.scope;
        b.function(id, expected, |b| {
            let parameters = node.inside("parameters");
            for (index, child) in
                parameters.filter(|p| !p.kind().ends_with("separator")).enumerate()
            {
                parameter(b, child, outer, expected);
                if index == 0 && has_receiver {
                    receiver(b, id);
                }
            }
            let result = match b.text(node.field("return_type")).trim_matches(['"', '\'']) {
                name if name.rsplit('.').next() == Some("Self") => b.add(Expr::This(b.scope)),
                _ => UNKNOWN,
            };
            let declared = b.within(outer, |b| b.visit(node.field("return_type")));
            b.declare_result(or(result, declared));
            b.returned(node.field("body"));
        })
    })
}

/// Returns the method that a method overrides, which has the types of parameters without an
/// annotation. Special methods such as `__init__` need not have the same parameters.
fn overridden(b: &mut Builder<'_>, method: DefId) -> ExprId {
    let has_base = b.current_type().is_some_and(|class| !b.def(class).supers.is_empty());
    if !has_base || b.def(method).name.starts_with("__") {
        return UNKNOWN;
    }
    let name = Reference { span: b.def(method).span, scope: b.scope, space: Space::Any };
    let base = b.add(Expr::Super(b.scope));
    b.add(Expr::Member(base, name))
}

/// Turns the only parameter of a method so far into its receiver.
fn receiver(b: &mut Builder<'_>, method: DefId) {
    if let Some(id) = b.def(method).parameters.pop() {
        b.def(id).value = b.add(Expr::This(b.scope));
        b.def(id).is_private = true;
    }
}

fn parameter(b: &mut Builder<'_>, node: Node<'_>, outer: usize, expected: ExprId) {
    let pattern = if node.kind() == "typed_parameter" { node.first() } else { Some(node) };
    let name = node.descendants().find(|part| part.kind() == "identifier");
    let (declared, default) =
        b.within(outer, |b| (b.visit(node.field("type")), b.visit(node.field("value"))));
    let (value, arity) = match pattern.map(Node::kind) {
        Some("list_splat_pattern") => (b.builtin("list", &[declared]), Arity::Many),
        Some("dictionary_splat_pattern") => (b.builtin("dict", &[UNKNOWN, declared]), Arity::Many),
        _ if node.has("=") => (or(declared, default), Arity::Optional),
        _ => (or(declared, b.expected_parameter(expected)), Arity::One),
    };
    let id = b.parameter(name, node, value, arity);
    b.def(id).is_inferred = declared == UNKNOWN;
}

fn type_parameters(b: &mut Builder<'_>, node: Node<'_>, owner: DefId) {
    for parameter in node.inside("type_parameters") {
        let name = parameter.descendants().find(|part| part.kind() == "identifier");
        let id = b.type_parameter(owner, name, parameter);
        let bound = parameter.child("constrained_type").and_then(Node::last);
        b.def(id).supers = b.visit_all(bound.into_iter());
    }
}

pub(super) fn class(b: &mut Builder<'_>, node: Node<'_>) {
    let id = b.define(node.field("name"), Kind::Class, node);
    b.scoped(None, |b| {
        type_parameters(b, node, id);
        b.def(id).supers = node.inside("superclasses").map(|base| annotation(b, base)).collect();
        b.def(id).supers.retain(|base| *base != UNKNOWN);
        b.scoped(Some(id), |b| b.visit(node.field("body")));
    });
}
