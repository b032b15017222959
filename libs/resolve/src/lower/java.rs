//! Lowers Java.

use super::{Builder, Node, builder::or};
use crate::model::{Arity, DefId, Expr, ExprId, Kind, Space, UNKNOWN};

/// The primitive types of numbers, from the narrowest to the widest.
const NUMBERS: [&str; 7] = ["byte", "short", "char", "int", "long", "float", "double"];

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    match node.kind() {
        "identifier" => b.name(node, Space::Value),
        "this" => b.add(Expr::This(b.scope)),
        "super" => b.add(Expr::Super(b.scope)),
        "field_access" if node.field("field").is_some_and(|field| field.kind() == "this") => {
            let outer = b.visit(node.field("object"));
            b.derive(outer, Expr::Instance)
        }
        "field_access" => b.access(node, "object", "field", Space::Value),
        "method_invocation" => invocation(b, node),
        "method_reference" => {
            let of = b.visit(node.first());
            b.member(of, node.last().filter(|_| !node.has("new")), Space::Method)
        }
        "object_creation_expression" => creation(b, node),
        "array_creation_expression" => {
            b.walk_except(node, &["type"]);
            let element = b.visit(node.field("type"));
            with_dimensions(b, element, node)
        }
        "array_access" => {
            b.visit(node.field("index"));
            let array = b.visit(node.field("array"));
            b.derive(array, Expr::Element)
        }
        "cast_expression" => {
            let types = b.visit_all(node.fields("type"));
            let declared = b.union(types);
            b.expect(node.field("value"), declared);
            declared
        }
        "parenthesized_expression" | "update_expression" | "unary_expression" => {
            b.any_child(node, expected)
        }
        "ternary_expression" => b.conditional(node, expected),
        "assignment_expression" => {
            let left = b.visit(node.field("left"));
            b.expect(node.field("right"), left);
            left
        }
        "binary_expression" => binary(b, node),
        "instanceof_expression" => {
            b.walk_except(node, &["right", "name"]);
            let declared = b.visit(node.field("right"));
            local(b, node.field("name"), node, declared);
            b.builtin("boolean", &[])
        }
        "lambda_expression" => lambda(b, node, expected),
        "class_literal" => b.composite("Class", node),
        "string_literal" => b.builtin("String", &[]),
        "character_literal" => b.builtin("char", &[]),
        "true" | "false" | "boolean_type" => b.builtin("boolean", &[]),
        "null_literal" => b.builtin("null", &[]),
        kind if kind.ends_with("integer_literal") => {
            b.builtin(if b.text(node).ends_with(['l', 'L']) { "long" } else { "int" }, &[])
        }
        kind if kind.ends_with("point_literal") => {
            b.builtin(if b.text(node).ends_with(['f', 'F']) { "float" } else { "double" }, &[])
        }
        _ => type_or_statement(b, node),
    }
}

fn type_or_statement(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "type_identifier" if b.text(node) == "var" => UNKNOWN,
        "type_identifier" => b.name(node, Space::Type),
        "scoped_type_identifier" => {
            let of = b.visit(node.first());
            b.member(of, node.last(), Space::Type)
        }
        "generic_type" => {
            let base = b.visit(node.first());
            let arguments = b.visit_all(node.last().into_iter().flat_map(Node::children));
            b.generic(base, arguments)
        }
        "array_type" => {
            let element = b.visit(node.field("element"));
            with_dimensions(b, element, node)
        }
        "integral_type" | "floating_point_type" => {
            let name = NUMBERS.into_iter().find(|name| *name == b.text(node));
            b.builtin(name.unwrap_or("int"), &[])
        }
        "wildcard" | "annotated_type" => {
            let parts = b.visit_all(node.children().filter(|part| part.kind() != "super"));
            parts.last().copied().unwrap_or(UNKNOWN)
        }
        "catch_type" => b.any_child(node, UNKNOWN),
        _ => statement(b, node),
    }
}

fn statement(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "package_declaration" => b.model.package = b.text(node.last()).to_owned(),
        "module_declaration" | "break_statement" | "continue_statement" => {}
        "labeled_statement" => _ = b.visit(node.last()),
        "import_declaration" => import(b, node),
        "class_declaration" | "record_declaration" => class(b, node, Kind::Class),
        "interface_declaration" | "annotation_type_declaration" => class(b, node, Kind::Interface),
        "enum_declaration" => class(b, node, Kind::Enum),
        "enum_constant" => enum_constant(b, node),
        "method_declaration" | "annotation_type_element_declaration" => {
            method(b, node, Kind::Method)
        }
        "constructor_declaration" | "compact_constructor_declaration" => {
            method(b, node, Kind::Constructor);
        }
        "explicit_constructor_invocation" => {
            let class = b.visit(node.field("constructor"));
            b.call(class, node.inside("arguments"));
        }
        "field_declaration" | "constant_declaration" | "local_variable_declaration" => {
            variables(b, node);
        }
        "enhanced_for_statement" => b.scoped(None, |b| {
            let collection = b.visit(node.field("value"));
            let declared = or(b.visit(node.field("type")), b.derive(collection, Expr::Element));
            let id = local(b, node.field("name"), node, declared);
            b.def(id).visible_from = b.def(id).header_end;
            b.walk_except(node, &["value", "type", "name"]);
        }),
        "resource" if node.field("name").is_some() => {
            let declared = or(b.visit(node.field("type")), b.visit(node.field("value")));
            local(b, node.field("name"), node, declared);
        }
        "catch_formal_parameter" | "type_pattern" | "record_pattern_component" => {
            let types = b.visit_all(node.children().filter(|part| part.kind() != "identifier"));
            let declared = b.union(types);
            local(b, node.child("identifier"), node, declared);
        }
        "annotation" | "marker_annotation" => annotation(b, node),
        "switch_expression" => switch(b, node),
        "return_statement" => _ = b.returned(node.first()),
        "block" | "for_statement" | "catch_clause" | "try_with_resources_statement" => {
            b.block(node);
        }
        _ => _ = b.walk(node),
    }
    UNKNOWN
}

fn with_dimensions(b: &mut Builder<'_>, element: ExprId, node: Node<'_>) -> ExprId {
    let brackets = node.fields("dimensions").flat_map(Node::tokens);
    brackets.filter(|token| token.kind() == "[").fold(element, |of, _| b.builtin("[]", &[of]))
}

fn binary(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let (left, right) = (b.visit(node.field("left")), b.visit(node.field("right")));
    let is_wider = |expr: ExprId| {
        matches!(b.model.exprs[expr], Expr::Builtin("String" | "long" | "double" | "float", _))
    };
    match b.text(node.field("operator")) {
        "==" | "!=" | "<" | ">" | "<=" | ">=" | "&&" | "||" => b.builtin("boolean", &[]),
        _ if is_wider(right) && !is_wider(left) => right,
        _ => left,
    }
}

fn invocation(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let Some(name) = node.field("name") else { return b.walk(node) };
    let of = node.field("object").map(|object| b.visit(object));
    let callee = b.refer(of, name.span(), Space::Method);
    let types = b.visit_all(node.inside("type_arguments"));
    let callee = b.generic(callee, types);
    b.call(callee, node.inside("arguments"))
}

fn creation(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    b.walk_except(node, &["type", "arguments", "class_body"]);
    let class = b.visit(node.field("type"));
    let instance = b.call(class, node.inside("arguments"));
    node.child("class_body").map_or(instance, |body| anonymous_class(b, body, class))
}

fn anonymous_class(b: &mut Builder<'_>, body: Node<'_>, base: ExprId) -> ExprId {
    let id = b.define(None, Kind::Class, body);
    b.def(id).supers.push(base);
    b.scoped(Some(id), |b| b.walk(body));
    b.add(Expr::Def(id))
}

fn lambda(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    let id = b.define(None, Kind::Function, node);
    b.function(id, expected, |b| {
        let single = node.field("parameters").filter(|only| only.kind() == "identifier");
        for child in single.into_iter().chain(node.inside("parameters")) {
            if child.kind() == "identifier" {
                let value = b.expected_parameter(expected);
                b.parameter(child, child, value, Arity::One);
            } else {
                parameter(b, child);
            }
        }
        b.returned(node.field("body"));
    })
}

fn local(b: &mut Builder<'_>, name: Option<Node<'_>>, whole: Node<'_>, value: ExprId) -> DefId {
    let id = b.bind(name, Kind::Variable, whole, value);
    b.def(id).visible_from = b.def(id).span.end;
    id
}

fn variables(b: &mut Builder<'_>, node: Node<'_>) {
    b.visit(node.child("modifiers"));
    let declared = b.visit(node.field("type"));
    for declarator in node.fields("declarator") {
        let declared = with_dimensions(b, declared, declarator);
        let value = or(declared, b.expect(declarator.field("value"), declared));
        if node.kind() == "local_variable_declaration" {
            local(b, declarator.field("name"), node, value);
        } else {
            b.bind(declarator.field("name"), Kind::Field, node, value);
        }
    }
}

fn parameter(b: &mut Builder<'_>, node: Node<'_>) -> DefId {
    if let Some(declarator) = node.child("variable_declarator") {
        let types = b.visit_all(node.children().filter(|part| part.kind() != declarator.kind()));
        let array = b.builtin("[]", &[types.last().copied().unwrap_or(UNKNOWN)]);
        return b.parameter(declarator.field("name"), node, array, Arity::Many);
    }
    b.visit(node.child("modifiers"));
    let declared = b.visit(node.field("type"));
    let declared = with_dimensions(b, declared, node);
    b.parameter(node.field("name"), node, declared, Arity::One)
}

fn method(b: &mut Builder<'_>, node: Node<'_>, kind: Kind) {
    let id = b.define(node.field("name"), kind, node);
    b.def(id).is_declaration = node.field("body").is_none();
    b.function(id, UNKNOWN, |b| {
        type_parameters(b, node, id);
        let result = b.visit(node.field("type"));
        b.declare_result(result);
        node.inside("parameters").for_each(|child| _ = parameter(b, child));
        b.walk_except(node, &["name", "type", "parameters", "type_parameters"]);
    });
}

fn type_parameters(b: &mut Builder<'_>, node: Node<'_>, owner: DefId) {
    for parameter in node.inside("type_parameters") {
        let id = b.type_parameter(owner, parameter.child("type_identifier"), parameter);
        let bounds = parameter.child("type_bound").into_iter().flat_map(Node::children);
        b.def(id).supers = b.visit_all(bounds);
    }
}

fn class(b: &mut Builder<'_>, node: Node<'_>, kind: Kind) {
    let id = b.define(node.field("name"), kind, node);
    b.scoped(None, |b| {
        type_parameters(b, node, id);
        let lists =
            node.inside("interfaces").chain(node.child("extends_interfaces").and_then(Node::first));
        b.def(id).supers =
            b.visit_all(node.inside("superclass").chain(lists.flat_map(Node::children)));
        if kind == Kind::Enum {
            let this = b.add(Expr::Def(id));
            let base = b.builtin("Enum", &[this]);
            b.def(id).supers.push(base);
        }
        b.visit(node.child("modifiers"));
        b.visit(node.field("permits"));
        b.scoped(Some(id), |b| {
            for component in node.inside("parameters") {
                let declared = b.visit(component.field("type"));
                let field = b.bind(component.field("name"), Kind::Field, component, declared);
                b.def(field).is_property = true;
            }
            b.visit_all(node.inside("body"));
        });
    });
}

fn enum_constant(b: &mut Builder<'_>, node: Node<'_>) {
    let class = b.current_type().map_or(UNKNOWN, |id| b.add(Expr::Def(id)));
    b.bind(node.field("name"), Kind::Variant, node, class);
    b.visit(node.child("modifiers"));
    b.call(class, node.inside("arguments"));
    if let Some(body) = node.field("body") {
        anonymous_class(b, body, class);
    }
}

fn annotation(b: &mut Builder<'_>, node: Node<'_>) {
    let class = node.field("name").map_or(UNKNOWN, |name| path(b, name, None, Space::Type));
    for argument in node.inside("arguments") {
        b.member(class, argument.field("key"), Space::Method);
        b.visit(argument.field("value").unwrap_or(argument));
    }
}

fn switch(b: &mut Builder<'_>, node: Node<'_>) {
    let subject = b.visit(node.field("condition"));
    b.scoped(None, |b| {
        for child in node.inside("body").flat_map(Node::children) {
            if child.kind() != "switch_label" {
                b.visit(child);
                continue;
            }
            for label in child.children() {
                match label.kind() {
                    // The resolver looks the name up as a constant if the subject is not an enum.
                    "identifier" => b.member(subject, label, Space::Field),
                    _ => b.visit(label),
                };
            }
        }
    });
}

/// Lowers a qualified name whose first part is a member of `root`, or else in the current scope.
fn path(b: &mut Builder<'_>, node: Node<'_>, root: Option<ExprId>, space: Space) -> ExprId {
    match node.field("scope") {
        Some(scope) => {
            let of = path(b, scope, root, Space::Type);
            b.member(of, node.field("name"), space)
        }
        None => b.refer(root, node.span(), space),
    }
}

fn import(b: &mut Builder<'_>, node: Node<'_>) {
    let Some(name) = node.first() else { return };
    let root = b.module("");
    let target = path(b, name, Some(root), Space::Any);
    if node.has("asterisk") {
        b.import_all(target);
    } else {
        b.bind(name.field("name"), Kind::Import, node, target);
    }
}
