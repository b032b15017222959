//! Lowers JavaScript and TypeScript declarations.

use super::{Builder, Node, bind, define_member, or, types};
use crate::model::{Arity, DefId, Expr, ExprId, FILE_SCOPE, Kind, Space, UNKNOWN};

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "lexical_declaration" | "variable_declaration" => {
            node.children().for_each(|declarator| variable(b, declarator, node));
        }
        "function_declaration"
        | "generator_function_declaration"
        | "function_signature"
        | "method_definition"
        | "method_signature"
        | "abstract_method_signature"
        | "function_type"
        | "constructor_type" => return function(b, node, UNKNOWN),
        "call_signature" | "construct_signature" => {
            let id = b.model.defs.len();
            function(b, node, UNKNOWN);
            b.def(id).name = "()".into();
        }
        "class_declaration" | "abstract_class_declaration" | "interface_declaration" => {
            return class(b, node);
        }
        "public_field_definition" | "field_definition" | "property_signature" => field(b, node),
        "enum_declaration" => enumeration(b, node),
        "type_alias_declaration" => {
            let id = b.define(node.field("name"), Kind::Alias, node);
            b.scoped(None, |b| {
                type_parameters(b, node, id);
                b.def(id).value = b.visit(node.field("value"));
            });
        }
        "internal_module" | "module" => {
            let id = b.define(node.field("name"), Kind::Module, node);
            b.scoped(Some(id), |b| b.visit_all(node.inside("body")));
        }
        "ambient_declaration" => {
            b.visit_all(node.child("statement_block").unwrap_or(node).children());
        }
        "import_alias" => {
            let target = b.visit(node.last());
            b.bind(node.first(), Kind::Import, node, target);
        }
        _ => return types::lower(b, node),
    }
    UNKNOWN
}

fn variable(b: &mut Builder<'_>, node: Node<'_>, statement: Node<'_>) {
    let declared = b.visit(node.field("type"));
    let value = b.expect(node.field("value"), declared);
    let mut source = &b.model.exprs[value];
    if let Expr::Member(of, _) = source {
        source = &b.model.exprs[*of];
    }
    let kind = match source {
        Expr::Module(..) => Kind::Import,
        _ if statement.has("const") => Kind::Constant,
        _ => Kind::Variable,
    };
    let is_owned = |scope: &usize| b.model.scopes[*scope].owner.is_some();
    let hoisted = b.model.outwards(b.scope).find(is_owned).unwrap_or(FILE_SCOPE);
    let scope = if statement.has("var") { hoisted } else { b.scope };
    b.within(scope, |b| match node.field("name") {
        Some(name) if name.kind() == "identifier" => {
            let id = b.bind(name, kind, statement, or(declared, value));
            let body = node.field("value").and_then(|value| value.field("body"));
            b.def(id).header_end = body.map_or(node.span().end, |body| body.span().start);
        }
        pattern => bind(b, pattern, kind, or(declared, value)),
    });
}

fn field(b: &mut Builder<'_>, node: Node<'_>) {
    b.visit_all(node.fields("decorator"));
    let id = define_member(b, node.field("name").or(node.field("property")), Kind::Field, node);
    b.def(id).is_static = node.has("static");
    b.def(id).is_absent = matches!(b.text(node.inside("type").next()), "undefined" | "never");
    let declared = b.visit(node.field("type"));
    b.def(id).value = or(declared, b.expect(node.field("value"), declared));
}

fn enumeration(b: &mut Builder<'_>, node: Node<'_>) {
    let id = b.define(node.field("name"), Kind::Enum, node);
    b.scoped(Some(id), |b| {
        for member in node.inside("body") {
            define_member(b, member.field("name").or(Some(member)), Kind::Variant, member);
            b.visit(member.field("value"));
        }
    });
}

pub(super) fn function(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    let is_constructor =
        node.kind() == "method_definition" && b.text(node.field("name")) == "constructor";
    let kind = if is_constructor { Kind::Constructor } else { b.function_kind() };
    let id = define_member(b, node.field("name"), kind, node);
    b.def(id).is_declaration = node.field("body").is_none();
    b.def(id).is_property = node.has("get") || node.has("set");
    b.def(id).is_static = node.has("static");
    let (is_async, result) = (node.has("async"), node.field("return_type").or(node.field("type")));
    let function = b.function(id, expected, |b| {
        type_parameters(b, node, id);
        b.visit_all(node.fields("decorator"));
        for child in node.field("parameter").into_iter().chain(node.inside("parameters")) {
            parameter(b, child, expected);
        }
        let declared = b.visit(result);
        b.declare_result(declared);
        if result.is_some_and(|result| result.kind().starts_with("type_predicate")) {
            b.def(id).value = b.builtin("boolean", &[declared]);
        }
        if is_async {
            b.await_result();
        }
        match node.field("body") {
            Some(body) if body.kind() == "statement_block" => b.walk(body),
            body => b.returned(body),
        };
    });
    if is_async && result.is_none() {
        let returned = b.def(id).value;
        let value = b.derive(returned, Expr::Unwrap);
        b.def(id).value = b.builtin("Promise", &[value]);
    }
    function
}

fn parameter(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) {
    b.visit_all(node.fields("decorator"));
    let declared = b.visit(node.field("type"));
    let default = node.field("value").or(node.field("right"));
    let implied = b.expected_parameter(expected);
    let default_value = b.expect(default, declared);
    let value = or(declared, b.union([implied, default_value]));
    let pattern = node.field("pattern").or(node.field("left")).unwrap_or(node);
    let (pattern, arity) = match pattern.kind() {
        "this" => {
            b.bind(pattern, Kind::Parameter, node, declared);
            return;
        }
        "rest_pattern" => (pattern.first().unwrap_or(pattern), Arity::Many),
        _ if default.is_some() || node.has("?") => (pattern, Arity::Optional),
        _ => (pattern, Arity::One),
    };
    let name = Some(pattern).filter(|pattern| pattern.kind() == "identifier");
    let id = b.parameter(name, node, value, arity);
    bind(b, Some(pattern).filter(|_| name.is_none()), Kind::Parameter, value);
    if node.has("accessibility_modifier") || node.has("readonly") {
        // A parameter property is also a field.
        if let Some(class) = b.enclosing_type().and_then(|class| b.def(class).body) {
            b.within(class, |b| b.bind(name, Kind::Field, node, value));
            b.def(id).kind = Kind::Field;
        }
    }
}

pub(super) fn type_parameters(b: &mut Builder<'_>, node: Node<'_>, owner: DefId) {
    for parameter in node.inside("type_parameters") {
        let id = b.type_parameter(owner, parameter.field("name"), parameter);
        b.def(id).supers = b.visit_all(parameter.inside("constraint"));
        b.def(id).value = b.visit(parameter.inside("value").next());
    }
}

pub(super) fn class(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let kind = if node.kind() == "interface_declaration" { Kind::Interface } else { Kind::Class };
    let id = b.define(node.field("name"), kind, node);
    b.visit_all(node.fields("decorator"));
    b.scoped(None, |b| {
        type_parameters(b, node, id);
        let heritage = node.child("class_heritage").into_iter().flat_map(Node::children);
        for clause in heritage.chain(node.child("extends_type_clause")) {
            let supers = match clause.kind() {
                "implements_clause" | "extends_type_clause" => b.visit_all(clause.children()),
                _ => {
                    let base = b.visit(clause.field("value").unwrap_or(clause));
                    let arguments = b.visit_all(clause.inside("type_arguments"));
                    let base = b.generic(base, arguments);
                    vec![b.add(Expr::Instance(base))]
                }
            };
            b.def(id).supers.extend(supers);
        }
        b.scoped(Some(id), |b| b.visit_all(node.inside("body")));
    });
    b.add(Expr::Def(id))
}

/// Lowers a name in an export list, which may be a type or a value.
pub(super) fn exported_name(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    if node.kind() == "identifier" { b.name(node, Space::Any) } else { b.visit(node) }
}
